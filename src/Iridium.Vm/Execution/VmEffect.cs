namespace Iridium.Vm.Execution;

/// <summary>A side effect that a program requests. The machine records it, and the host performs it.</summary>
public abstract record VmEffect
{
    private VmEffect()
    {
    }

    /// <summary>Writes text to the output without adding a newline.</summary>
    /// <param name="Text">The text to write.</param>
    public sealed record Print(string Text) : VmEffect
    {
        /// <summary>Whether the text is for standard error, if the host separates the two streams.</summary>
        public bool IsError { get; init; }
    }
}
