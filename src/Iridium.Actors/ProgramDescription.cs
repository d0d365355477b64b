using System.Collections.Immutable;
using Iridium.Vm.Execution;

namespace Iridium.Actors;

/// <summary>How a program is used.</summary>
public enum ProgramKind
{
    /// <summary>It runs to its end.</summary>
    Script = 0,

    /// <summary>It runs its top-level code once, then serves calls of its functions.</summary>
    Service = 1,

    /// <summary>It runs what is typed at a prompt; see <see cref="IInteractiveSession"/>.</summary>
    Interactive = 2,
}

/// <summary>What a program is doing.</summary>
public enum ProgramStatus
{
    /// <summary>It is computing, or waiting for a host function or another program.</summary>
    Running = 1,

    /// <summary>It is in memory, and waits for a call, a line or a timer.</summary>
    Waiting = 2,

    /// <summary>It is paused because it prints faster than its limit or its readers allow.</summary>
    Throttled = 3,

    /// <summary>It has exited, and is about to be started again.</summary>
    Restarting = 4,

    /// <summary>
    /// It waits for the store, for memory, for its tenant to be resumed, or for a node that has its host functions.
    /// </summary>
    Stalled = 5,

    /// <summary>It is not in memory. Its next call, line or timer activates it.</summary>
    Passivated = 6,

    /// <summary>
    /// It is quarantined because it crashed its node or its replay diverged, and does not run until it is resumed.
    /// </summary>
    Faulted = 7,

    /// <summary>It ran to its end.</summary>
    Completed = 8,

    /// <summary>It crashed or raised an exception: a script anywhere, or a service in its top-level code.</summary>
    Failed = 9,

    /// <summary>It was stopped.</summary>
    Terminated = 10,

    /// <summary>It was in memory only, and its node failed.</summary>
    Lost = 11,

    /// <summary>It was imported or moved elsewhere, and does not run until it is resumed. It has not ended.</summary>
    Suspended = 12,
}

/// <summary>A program's identity and status.</summary>
public sealed record ProgramDescription
{
    /// <summary>The program's id.</summary>
    public required ProgramId Id { get; init; }

    /// <summary>
    /// The deployment whose code it runs; empty for an unnamed script and the programs that it started.
    /// </summary>
    public string Deployment { get; init; } = "";

    /// <summary>The deployment's version; 0 without a deployment.</summary>
    public int Version { get; init; }

    /// <summary>
    /// The newer version that it rejected, and why; <see langword="null"/> once it has been upgraded.
    /// </summary>
    public UpgradeRejection? Rejection { get; init; }

    /// <summary>The file name of its main module.</summary>
    public string File { get; init; } = "";

    /// <summary>Whether it is a script or a service.</summary>
    public ProgramKind Kind { get; init; }

    /// <summary>Whether it survives the failure of its node.</summary>
    public bool IsDurable { get; init; }

    /// <summary>What it is doing.</summary>
    public ProgramStatus Status { get; init; }

    /// <summary>Why it is stalled, or the call that it is in and how many are queued.</summary>
    public string? Detail { get; init; }

    /// <summary>The alias of its owner node; <see langword="null"/> if it is not in memory.</summary>
    public string? Node { get; init; }

    /// <summary>The fuel that it has used, over all restarts.</summary>
    public long Fuel { get; init; }

    /// <summary>The number of calls that it has completed.</summary>
    public long Calls { get; init; }

    /// <summary>
    /// The number of calls and lines that it has accepted and not completed, and of its own sends that are not yet
    /// delivered.
    /// </summary>
    public int Pending { get; init; }

    /// <summary>How often it was restarted.</summary>
    public int Restarts { get; init; }

    /// <summary>The exit code, once it has ended.</summary>
    public int ExitCode { get; init; }

    /// <summary>When it was created.</summary>
    public DateTimeOffset CreatedAt { get; init; }

    /// <summary>When it ended; <see langword="null"/> if it has not.</summary>
    public DateTimeOffset? EndedAt { get; init; }

    /// <summary>When its next timer fires; <see langword="null"/> if it has none.</summary>
    public DateTimeOffset? NextWakeUp { get; init; }

    /// <summary>Its latest failed call or run, or fault.</summary>
    public ProgramFailure? LastFailure { get; init; }

    /// <summary>How many of its calls and runs have exceeded a limit, or failed while no caller was waiting.</summary>
    public long Failures { get; init; }

    /// <summary>
    /// The asyncio tasks of a service that wait for something, oldest first; at most 100. They are also known while it
    /// is passivated.
    /// </summary>
    public ImmutableArray<ProgramTask> Tasks { get; init; } = [];

    /// <summary>Whether it has completed, failed, was terminated or was lost.</summary>
    public bool HasEnded => Status is >= ProgramStatus.Completed and not ProgramStatus.Suspended;
}

/// <summary>An asyncio task that waits.</summary>
/// <param name="Name">The task's name.</param>
/// <param name="Call">
/// The id of the async call whose task it is, by which that can be cancelled; <see langword="null"/> for any other
/// task.
/// </param>
/// <param name="Function">The innermost function that it is in, preferring the program's own code.</param>
/// <param name="File">The file of that function; empty if the task runs only library code.</param>
/// <param name="Line">The line that waits, from 1; 0 without a file.</param>
/// <param name="Source">The text of that line.</param>
/// <param name="WaitsFor">
/// What it waits for, such as <c>Event approved</c> or <c>host function host.charge()</c>.
/// </param>
/// <param name="Until">
/// When its <c>sleep</c>, <c>wait</c>, <c>wait_for</c> or <c>timeout</c> ends at the latest; <see langword="null"/> if
/// none has a deadline.
/// </param>
public sealed record ProgramTask(
    string Name,
    string? Call,
    string Function,
    string File,
    int Line,
    string Source,
    string WaitsFor,
    DateTimeOffset? Until
)
{
    /// <summary>
    /// Identifies it among the program's waiting tasks, whose names need not be unique; see
    /// <see cref="VariableQuery.TaskId"/>.
    /// </summary>
    public string Id { get; init; } = "";
}

/// <summary>A failure that is kept with a program.</summary>
/// <param name="Time">When it happened.</param>
/// <param name="Function">The function that failed; empty for top-level code and faults.</param>
/// <param name="Type">
/// The Python exception's class, the limit's name, <c>Crash</c>, <c>Skipped</c>, <c>Undelivered</c> or <c>Fault</c>.
/// </param>
/// <param name="Message">What happened.</param>
/// <param name="Traceback">Where it happened; may be empty.</param>
public sealed record ProgramFailure(
    DateTimeOffset Time,
    string Function,
    string Type,
    string Message,
    string Traceback
);

/// <summary>Filters for <see cref="IIridiumClient.ListProgramsAsync"/>. All that are set must match.</summary>
public sealed record ProgramQuery
{
    /// <summary>Only programs of this deployment.</summary>
    public string? Deployment { get; init; }

    /// <summary>Only programs on this version. It requires <see cref="Deployment"/>.</summary>
    public int? Version { get; init; }

    /// <summary>Only programs whose names start with this string.</summary>
    public string? NamePrefix { get; init; }

    /// <summary>Only programs in this status.</summary>
    public ProgramStatus? Status { get; init; }

    /// <summary>Only programs that have a <see cref="ProgramDescription.LastFailure"/>.</summary>
    public bool HasFailure { get; init; }

    /// <summary>
    /// Only programs that have a <see cref="ProgramDescription.Rejection"/>. It requires <see cref="Deployment"/>.
    /// </summary>
    public bool HasRejectedUpgrade { get; init; }

    /// <summary>Only names after this one. Pass the last name of a page to get the next.</summary>
    public string? After { get; init; }
}

/// <summary>The unnamed scripts of a cluster.</summary>
/// <param name="Scripts">The scripts, ordered by node and number.</param>
/// <param name="UnresponsiveNodes">The aliases of the nodes that did not reply in time.</param>
public sealed record ScriptList(ImmutableArray<ProgramDescription> Scripts, ImmutableArray<string> UnresponsiveNodes);

/// <summary>A view into an active program.</summary>
/// <param name="Description">Its identity and status.</param>
/// <param name="Functions">The functions that can be called.</param>
/// <param name="Timers">Its earliest timers, at most 100.</param>
/// <param name="Variables">The variables of its main module; empty for assembly.</param>
/// <param name="Trace">The traced instructions, one line each.</param>
/// <param name="Machine">Its position and registers, after the trace.</param>
public sealed record ProgramInspection(
    ProgramDescription Description,
    ImmutableArray<string> Functions,
    ImmutableArray<ProgramTimer> Timers,
    ImmutableArray<ProgramVariable> Variables,
    ImmutableArray<string> Trace,
    CrashReport Machine
);

/// <summary>A call that a program has scheduled.</summary>
/// <param name="Due">When it fires.</param>
/// <param name="Program">The name of the program to call.</param>
/// <param name="Function">The function to call.</param>
public sealed record ProgramTimer(DateTimeOffset Due, string Program, string Function);

/// <summary>A variable of a Python program.</summary>
/// <param name="Name">Its name.</param>
/// <param name="Value">Its value as Python would print it, shortened to one line.</param>
public sealed record ProgramVariable(string Name, string Value)
{
    /// <summary>
    /// Its path from the variable that contains it, such as <c>orders['a7'].lines[0]</c>; for a variable, its name.
    /// </summary>
    public string Path { get; init; } = Name;

    /// <summary>The name of its Python type.</summary>
    public string Type { get; init; } = "";

    /// <summary>The number of its items or attributes, or of the pieces of a long string.</summary>
    public int Count { get; init; }
}

/// <summary>Selects variables, or the items or attributes of one.</summary>
/// <param name="Path">A <see cref="ProgramVariable.Path"/>; empty for the variables themselves.</param>
/// <param name="Offset">The index of the first to return.</param>
/// <param name="Count">How many to return, up to <see cref="MaxCount"/>.</param>
public sealed record VariableQuery(string Path = "", int Offset = 0, int Count = 100)
{
    /// <summary>The largest page.</summary>
    public const int MaxCount = 10_000;

    /// <summary>
    /// A <see cref="ProgramTask.Id"/>, to select the local variables of that task's calls, innermost first, in place of
    /// a module's or a frame's.
    /// </summary>
    public string? TaskId { get; init; }
}

/// <summary>The result of a <see cref="VariableQuery"/>. It is empty if the path leads nowhere.</summary>
/// <param name="Variables">The requested range.</param>
/// <param name="Total">How many there are in all.</param>
public sealed record VariablePage(ImmutableArray<ProgramVariable> Variables, int Total);
