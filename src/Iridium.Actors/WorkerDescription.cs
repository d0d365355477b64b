namespace Iridium.Actors;

/// <summary>
/// A process that runs programs for a node. Its figures are measured by the node, every few seconds at most.
/// </summary>
/// <param name="ProcessId">Its id in the operating system; 0 while it is about to start.</param>
/// <param name="Owner">Its tenant, or <c>shared:NAME</c>; <see langword="null"/> for the spare.</param>
/// <param name="MemoryBytes">The resident memory that it shares with no other process.</param>
/// <param name="CpuTime">The CPU time that it has used since it became ready.</param>
public sealed record WorkerDescription(int ProcessId, string? Owner, long MemoryBytes, TimeSpan CpuTime)
{
    /// <summary>Whether it serves compiles, plans, restores and the debugger instead of programs.</summary>
    public bool RunsTools { get; init; }

    /// <summary>The number of its active programs.</summary>
    public int Programs { get; init; }

    /// <summary>Whether it has finished starting.</summary>
    public bool IsReady { get; init; }

    /// <summary>Whether the operating system denies it files, the network and other processes.</summary>
    public bool IsConfined { get; init; }
}
