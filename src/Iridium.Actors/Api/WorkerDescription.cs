namespace Iridium.Actors;

/// <summary>
/// A process that runs programs for a node. Its figures are measured by the node, every few seconds at most.
/// </summary>
public sealed record WorkerDescription
{
    /// <summary>Its id in the operating system; 0 while it is about to start.</summary>
    public required int ProcessId { get; init; }

    /// <summary>Its tenant, or <c>shared:NAME</c>; <see langword="null"/> for the spare.</summary>
    public required string? Owner { get; init; }

    /// <summary>The resident memory that it shares with no other process.</summary>
    public required long MemoryBytes { get; init; }

    /// <summary>The CPU time that it has used since it became ready.</summary>
    public required TimeSpan CpuTime { get; init; }

    /// <summary>Whether it serves compiles, plans, restores and the debugger instead of programs.</summary>
    public bool RunsTools { get; init; }

    /// <summary>The number of its active programs.</summary>
    public int Programs { get; init; }

    /// <summary>Whether it is a native worker, which starts sooner than a managed one, but has no JIT.</summary>
    public bool IsNative { get; init; }

    /// <summary>Whether it has finished starting.</summary>
    public bool IsReady { get; init; }

    /// <summary>Whether the operating system denies it files, the network and other processes.</summary>
    public bool IsConfined { get; init; }
}
