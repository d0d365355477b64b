namespace Iridium.Actors;

/// <summary>Compiled Python or assembly. The worker that runs an image verifies it first.</summary>
/// <param name="File">The file name that lists and tracebacks show.</param>
/// <param name="Bytes">The image.</param>
internal sealed record ProgramImage(string File, ReadOnlyMemory<byte> Bytes);

/// <summary>Options for a one-shot program.</summary>
public sealed record SpawnOptions
{
    /// <summary>
    /// Makes the script durable, under this name: it is a deployment with one instance, and needs a store. By default
    /// the script is unnamed, and ends with its node.
    /// </summary>
    public string? Name { get; init; }

    /// <summary>
    /// The alias of the node to run on. The default is this node for an unnamed script, and any node for a durable one.
    /// </summary>
    public string? Node { get; init; }

    /// <summary>The program's arguments. In Python they follow the file name in <c>sys.argv</c>.</summary>
    public IReadOnlyList<string> Arguments { get; init; } = [];

    /// <summary>Environment variables, each as <c>NAME=value</c>.</summary>
    public IReadOnlyList<string> Environment { get; init; } = [];

    /// <summary>When the script is started again after it ends.</summary>
    public RestartPolicy Restart { get; init; }

    /// <summary>Whether the script's input is at its end from the start, so that it never waits for a line.</summary>
    public bool IsInputClosed { get; init; }
}
