using Iridium.Vm.Execution;

namespace Iridium.Actors;

/// <summary>An item of <c>IProgramHandle.SubscribeAsync</c>.</summary>
public abstract record ProgramUpdate
{
    private protected ProgramUpdate() { }
}

/// <summary>Text that a program printed. Chunks can end anywhere except within a surrogate pair.</summary>
/// <param name="Offset">The position of its first UTF-16 code unit in all that the program has printed.</param>
/// <param name="Timestamp">When it was printed.</param>
/// <param name="Text">The text, which is untrusted and may contain control characters.</param>
/// <param name="IsError">Whether it was written to standard error.</param>
public sealed record OutputChunk(long Offset, DateTimeOffset Timestamp, string Text, bool IsError) : ProgramUpdate
{
    /// <summary>The offset from which to continue after this chunk.</summary>
    public long End => Offset + Text.Length;
}

/// <summary>The subscription reached the program, for the first time or after it moved to another process.</summary>
/// <param name="Node">The alias of its owner node.</param>
/// <param name="ProcessId">That node's process id.</param>
public sealed record ProgramAttached(string Node, int ProcessId) : ProgramUpdate;

/// <summary>The script waits for a line, and all its earlier output has been delivered.</summary>
public sealed record InputRequested : ProgramUpdate;

/// <summary>The script was started again.</summary>
/// <param name="Run">The number of the new run; the first restart is run 2.</param>
public sealed record ProgramRestarted(int Run) : ProgramUpdate;

/// <summary>A run ended, and all its output has been delivered.</summary>
/// <param name="Exit">How it ended.</param>
public sealed record ProgramExited(ProgramExit Exit) : ProgramUpdate;

/// <summary>How one run of a program ended.</summary>
/// <param name="Status">
/// <see cref="ProgramStatus.Completed"/>, <see cref="ProgramStatus.Failed"/>, <see cref="ProgramStatus.Terminated"/> or
/// <see cref="ProgramStatus.Lost"/>. A deleted program counts as terminated.
/// </param>
/// <param name="Code">The exit code, or the code of the fault.</param>
/// <param name="Fuel">The fuel used, over all runs.</param>
/// <param name="Run">The number of the run, from 1.</param>
public sealed record ProgramExit(ProgramStatus Status, int Code, long Fuel, int Run)
{
    /// <summary>How the machine stopped; <see langword="null"/> if that is no longer known.</summary>
    public RunResult? Result { get; init; }

    /// <summary>
    /// The machine at the moment of a crash or an uncaught exception; otherwise <see langword="null"/>.
    /// </summary>
    public CrashReport? Crash { get; init; }

    /// <summary>The delay before the next run; <see langword="null"/> if there is none.</summary>
    public TimeSpan? RestartsIn { get; init; }
}
