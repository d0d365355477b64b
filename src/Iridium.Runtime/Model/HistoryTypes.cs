using System.Collections.Immutable;
using Iridium.Vm.Execution;

namespace Iridium.Actors;

/// <summary>A line that has run.</summary>
/// <param name="Position">Where it began.</param>
/// <param name="Text">Its source, shortened.</param>
internal sealed record TakenLine(long Position, string File, int Line, string Text);

/// <summary>The machine of an assembly program at one position of its history.</summary>
/// <param name="Result">Whether and how it has ended.</param>
/// <param name="Instruction">The next instruction, disassembled; empty if the program has ended.</param>
/// <param name="Registers">The integer registers.</param>
/// <param name="FloatRegisters">The float registers.</param>
internal sealed record AssemblyState(
    RunResult Result,
    string Instruction,
    ImmutableArray<int> Registers,
    ImmutableArray<double> FloatRegisters
);

/// <summary>What one step of a debugger is.</summary>
internal enum StepKind
{
    /// <summary>One instruction.</summary>
    Instruction,

    /// <summary>One line, in whichever function or task runs it.</summary>
    Into,

    /// <summary>
    /// One line of the current function, passing over the functions that it calls and the tasks that run while it
    /// awaits.
    /// </summary>
    Over,

    /// <summary>To the caller of the current function.</summary>
    Out,
}

/// <summary>A source line at which a debugger stops.</summary>
/// <param name="File">As in <see cref="ProgramFrame.File"/>.</param>
/// <param name="Line">The line's number, from 1.</param>
internal sealed record Breakpoint(string File, int Line);

/// <summary>An active call of a Python function.</summary>
/// <param name="Function">The function's qualified name.</param>
/// <param name="File">The file of its module.</param>
/// <param name="Line">The line that it is about to run or is in, from 1.</param>
/// <param name="Source">
/// The file, in the version that this call runs. For code from before an upgrade, the lines outside the function are
/// empty.
/// </param>
/// <param name="IsTopLevel">Whether it is a module's top-level code, which has no local variables.</param>
internal sealed record ProgramFrame(string Function, string File, int Line, string Source, bool IsTopLevel);

/// <summary>A change of a variable.</summary>
/// <param name="Before">Its earlier value, shortened; <see langword="null"/> if it did not exist.</param>
/// <param name="After">Its new value, shortened; <see langword="null"/> if it was deleted.</param>
/// <param name="IsByLine">
/// Whether the current line makes the change. Otherwise the value is an argument, or an upgrade or a restore has set
/// it.
/// </param>
internal sealed record VariableChange(string? Before, string? After, bool IsByLine)
{
    /// <summary>
    /// If the shortened values of the whole variable do not show the change, the path of the part that changed, which
    /// <see cref="Before"/> and <see cref="After"/> then describe; otherwise <see langword="null"/>.
    /// </summary>
    public string? Part { get; init; }
}

/// <summary>What a <see cref="TimelineEntry"/> records.</summary>
internal enum TimelineEntryKind
{
    /// <summary>A service's top-level code, or one run of a one-shot program.</summary>
    TopLevel,

    /// <summary>A call from a client or another program.</summary>
    Call,

    /// <summary>A call that one of the program's own timers made.</summary>
    Timer,

    /// <summary>The program waited for a host function.</summary>
    HostCall,

    /// <summary>
    /// The program called another program, or sent a call to one; see <see cref="TimelineEntry.Program"/>.
    /// </summary>
    ProgramCall,

    /// <summary>
    /// The program slept, or one of its 100 oldest tasks waited for an event, a lock, a queue or a condition. The name
    /// of a task's wait is its source line.
    /// </summary>
    Wait,

    /// <summary>A one-shot program read a line.</summary>
    Input,

    /// <summary>The program was upgraded to another version.</summary>
    Upgrade,

    /// <summary>
    /// The program continued on another node. The entry's name is <c>recovered</c> if the previous node had failed, and
    /// otherwise <c>moved</c>.
    /// </summary>
    Move,

    /// <summary>The program was restored to an earlier point.</summary>
    Restore,

    /// <summary>
    /// A failed call was retried. The call is listed again after it, with the steps that it then made.
    /// </summary>
    Retry,
}

/// <summary>One thing that a program did. All its texts are shortened, and are untrusted.</summary>
/// <param name="Kind">What it is.</param>
/// <param name="Name">The function's name, or a description of what has happened.</param>
/// <param name="Start">The position at which it began, or the oldest known position within it.</param>
/// <param name="End">The position at which it ended; <see langword="null"/> if it is still in flight.</param>
internal sealed record TimelineEntry(TimelineEntryKind Kind, string Name, long Start, long? End)
{
    /// <summary>The arguments, as Python would print them.</summary>
    public string Arguments { get; init; } = "";

    /// <summary>The result, as Python would print it; <see langword="null"/> if there is none.</summary>
    public string? Result { get; init; }

    /// <summary>How it failed; <see langword="null"/> if it did not.</summary>
    public ProgramFailure? Failure { get; init; }

    /// <summary>
    /// Relates a call or a timer to its steps, which have the same value. It is opaque, and <see langword="null"/> for
    /// top-level code, background tasks, upgrades and moves.
    /// </summary>
    public string? Call { get; init; }

    /// <summary>For a call to another program, the name of that program; otherwise <see langword="null"/>.</summary>
    public string? Program { get; init; }

    /// <summary>Whether it is a part of a call or a run: a host call, a call to another program, or a wait.</summary>
    public bool IsStep => Kind is TimelineEntryKind.HostCall or TimelineEntryKind.ProgramCall or TimelineEntryKind.Wait;

    /// <summary>Whether its name is that of a function, to which <see cref="Arguments"/> were passed.</summary>
    public bool HasArguments =>
        Kind is TimelineEntryKind.Call or TimelineEntryKind.Timer
        || (IsStep && (Kind != TimelineEntryKind.Wait || Arguments.Length > 0));

    /// <summary>For a step that sets a timer, when that is due; otherwise <see langword="null"/>.</summary>
    public DateTimeOffset? DueAt { get; init; }

    /// <summary>For a move, the alias of the new owner node; otherwise <see langword="null"/>.</summary>
    public string? Node { get; init; }

    /// <summary>When it began. For a call, this is when the program accepted it.</summary>
    public DateTimeOffset Time { get; init; }

    /// <summary>
    /// The time from then until the commit that recorded its end began, to the millisecond; <see langword="null"/> if
    /// that is unknown.
    /// </summary>
    public TimeSpan? Duration { get; init; }

    /// <summary>
    /// The number of the journal entry that recorded its end; <see langword="null"/> if there is none yet.
    /// </summary>
    public long? SequenceNr { get; init; }

    /// <summary>The deployment's version that it ended on.</summary>
    public int Version { get; init; }
}
