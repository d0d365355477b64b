using Iridium.Vm.Execution;

namespace Iridium.Actors;

/// <summary>An item of <c>ProgramHandle.SubscribeAsync</c>.</summary>
internal interface IProgramUpdate;

/// <summary>Text that a program printed. Chunks can end anywhere except within a surrogate pair.</summary>
public sealed record OutputChunk : IProgramUpdate
{
    /// <summary>Creates a chunk of output.</summary>
    public OutputChunk(long offset, DateTimeOffset timestamp, string text, bool isError) =>
        (Offset, Timestamp, Text, IsError) = (offset, timestamp, text, isError);

    /// <summary>The position of its first UTF-16 code unit in all that the program has printed.</summary>
    public long Offset { get; init; }

    /// <summary>When it was printed.</summary>
    public DateTimeOffset Timestamp { get; init; }

    /// <summary>The text, which is untrusted and may contain control characters.</summary>
    public string Text { get; init; }

    /// <summary>Whether it was written to standard error.</summary>
    public bool IsError { get; init; }

    /// <summary>The offset from which to continue after this chunk.</summary>
    public long End => Offset + Text.Length;
}

/// <summary>The subscription reached the program, for the first time or after it moved to another process.</summary>
/// <param name="Node">The alias of its owner node.</param>
/// <param name="ProcessId">That node's process id.</param>
internal sealed record ProgramAttached(string Node, int ProcessId) : IProgramUpdate;

/// <summary>The script waits for a line, and all its earlier output has been delivered.</summary>
internal sealed record InputRequested : IProgramUpdate;

/// <summary>The script was started again.</summary>
/// <param name="Run">The number of the new run; the first restart is run 2.</param>
internal sealed record ProgramRestarted(int Run) : IProgramUpdate;

/// <summary>A run ended, and all its output has been delivered.</summary>
/// <param name="Exit">How it ended.</param>
internal sealed record ProgramExited(ProgramExit Exit) : IProgramUpdate;

/// <summary>How one run of a program ended.</summary>
/// <param name="Status">
/// <see cref="ProgramStatus.Completed"/>, <see cref="ProgramStatus.Failed"/>, <see cref="ProgramStatus.Terminated"/> or
/// <see cref="ProgramStatus.Lost"/>. A deleted program counts as terminated.
/// </param>
/// <param name="Code">The exit code, or the code of the fault.</param>
/// <param name="Fuel">The fuel used, over all runs.</param>
/// <param name="Run">The number of the run, from 1.</param>
internal sealed record ProgramExit(ProgramStatus Status, int Code, long Fuel, int Run)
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
