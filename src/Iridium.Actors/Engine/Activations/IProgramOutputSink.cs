namespace Iridium.Actors.Engine.Activations;

/// <summary>
/// Receives the output of every program that runs on this node. Register implementations as singletons.
/// </summary>
internal interface IProgramOutputSink
{
    /// <summary>
    /// Called on the program's thread, before any later reply or call of that program is sent. It must return quickly.
    /// Output that was not yet stored when a node failed is delivered again, with the same offset.
    /// </summary>
    void Write(ProgramId program, OutputChunk chunk);
}
