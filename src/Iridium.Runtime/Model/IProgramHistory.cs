using System.Collections.Immutable;
using Iridium.Vm.Execution;

namespace Iridium.Actors;

/// <summary>
/// A time-travel debugger: a copy of a durable program that moves backward and forward through its retained history.
/// </summary>
/// <remarks>
/// Positions are amounts of fuel used since the program was created, so they stay valid in another copy and on another
/// node. The copy calls nothing outside itself. The methods compute, and a search can take seconds. This type is not
/// thread-safe.
/// </remarks>
internal interface IProgramHistory
{
    /// <summary>The oldest retained position.</summary>
    long Start { get; }

    /// <summary>The latest known position, at which a new copy stands.</summary>
    long End { get; }

    /// <summary>The current position.</summary>
    long Position { get; }

    /// <summary>The deployment's version that the program runs at the current position.</summary>
    int Version { get; }

    /// <summary>Whether the program waits for a line of input at the current position.</summary>
    bool IsWaitingForInput { get; }

    /// <summary>For assembly, the machine at the current position; <see langword="null"/> for Python.</summary>
    AssemblyState? Assembly { get; }

    /// <summary>
    /// The end of what the program had printed at the current position. It starts at the snapshot that the position was
    /// replayed from.
    /// </summary>
    string Output { get; }

    /// <summary>
    /// The active calls of Python functions, innermost first, without those of the library. It is empty between calls.
    /// </summary>
    ImmutableArray<ProgramFrame> Frames { get; }

    /// <summary>The earliest timers at the current position, at most 100.</summary>
    ImmutableArray<ProgramTimer> Timers { get; }

    /// <summary>Moves to a position, or to the first instruction after it.</summary>
    /// <param name="position">The position; it is clamped to <see cref="Start"/> and <see cref="End"/>.</param>
    void GoTo(long position);

    /// <summary>
    /// Moves to the first line of a timeline entry or, if it failed, to the line that raised its exception.
    /// </summary>
    /// <param name="entry">An entry of <see cref="GetTimeline"/>.</param>
    /// <param name="cancellationToken">Cancels the search, which leaves the position undefined.</param>
    void GoTo(TimelineEntry entry, CancellationToken cancellationToken = default);

    /// <summary>Steps forward or backward. In assembly, every step is one instruction.</summary>
    /// <param name="kind">What one step is.</param>
    /// <param name="count">The number of steps; negative to step backward.</param>
    /// <param name="cancellationToken">Cancels the search, which leaves the position undefined.</param>
    /// <returns>
    /// <see langword="false"/> if the history ended first, or the distance was too great. The position is then as far
    /// as the search got.
    /// </returns>
    bool Step(StepKind kind, int count = 1, CancellationToken cancellationToken = default);

    /// <summary>Runs forward or backward to the nearest breakpoint.</summary>
    /// <param name="breakpoints">Where to stop.</param>
    /// <param name="backward">Whether to run backward.</param>
    /// <param name="cancellationToken">Cancels the search, which leaves the position undefined.</param>
    /// <returns>As for <see cref="Step"/>.</returns>
    bool RunToBreakpoint(
        IReadOnlyCollection<Breakpoint> breakpoints,
        bool backward = false,
        CancellationToken cancellationToken = default
    );

    /// <summary>
    /// Runs backward to the line that last changed a variable or anything that it contains, and stops before that line.
    /// </summary>
    /// <param name="path">A <see cref="ProgramVariable.Path"/>.</param>
    /// <param name="frame">
    /// The index in <see cref="Frames"/> of a local variable's frame; <see langword="null"/> for a variable of the main
    /// module.
    /// </param>
    /// <param name="cancellationToken">Cancels the search, which leaves the position undefined.</param>
    /// <returns>
    /// The change; <see langword="null"/> if none was found, in which case the position is unchanged.
    /// </returns>
    /// <exception cref="ArgumentException">The path is malformed, or there is no such frame.</exception>
    /// <remarks>
    /// A large value is compared at intervals, so a change that is undone a few lines later can be missed.
    /// </remarks>
    VariableChange? RunBackToChange(string path, int? frame = null, CancellationToken cancellationToken = default);

    /// <summary>Returns variables, or the children of one, at the current position.</summary>
    /// <param name="query">The variable, and the range of its children.</param>
    /// <param name="frame">As for <see cref="RunBackToChange"/>.</param>
    /// <exception cref="ArgumentException">There is no such frame.</exception>
    VariablePage GetVariables(VariableQuery? query = null, int? frame = null);

    /// <summary>
    /// Lists what the program did, latest first. An entry is ordered by its end, so a call precedes its host calls.
    /// </summary>
    /// <param name="cancellationToken">Cancels the enumeration, which replays the history as it goes.</param>
    IEnumerable<TimelineEntry> GetTimeline(CancellationToken cancellationToken = default);

    /// <summary>Lists the first lines of its own code that a run has taken. It leaves the position undefined.</summary>
    /// <param name="run">The run's key.</param>
    /// <param name="start">Where the run started.</param>
    /// <param name="end">Where it ended; <see langword="null"/> if it has not.</param>
    /// <param name="cancellationToken">Cancels the replay.</param>
    ImmutableArray<TakenLine> ReadLines(long run, long start, long? end, CancellationToken cancellationToken = default);
}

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
