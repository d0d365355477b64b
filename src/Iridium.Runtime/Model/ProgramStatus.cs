namespace Iridium.Actors;

/// <summary>How a program is used.</summary>
public enum ProgramKind
{
    /// <summary>It runs to its end.</summary>
    Script = 0,

    /// <summary>It runs its top-level code once, then serves calls of its functions.</summary>
    Service = 1,

    /// <summary>It runs what is typed at a prompt; see <c>IInteractiveSession</c>.</summary>
    Interactive = 2,
}

/// <summary>What a program is doing. It does not depend on whether the program is in memory.</summary>
public enum ProgramStatus
{
    /// <summary>It is computing, or is in a call of a host function.</summary>
    Running = 1,

    /// <summary>
    /// It is in the middle of its work, and waits for an event, a sleep, an approval, a line or another program.
    /// </summary>
    Waiting = 2,

    /// <summary>It is paused because it prints faster than its limit or its readers allow.</summary>
    Throttled = 3,

    /// <summary>It has exited, and is about to be started again.</summary>
    Restarting = 4,

    /// <summary>
    /// It waits for the store, for memory, for its tenant to be resumed, or for a node that has its host functions.
    /// </summary>
    Stalled = 5,

    /// <summary>It has no work in progress. It continues with its next call or timer.</summary>
    Idle = 6,

    /// <summary>
    /// It is quarantined because it crashed its node or its replay diverged, and does not run until it is resumed.
    /// </summary>
    Faulted = 7,

    /// <summary>It ran to its end.</summary>
    Completed = 8,

    /// <summary>
    /// A script or the top-level code of a service has raised an exception, which ends the program. A service also has
    /// this status after a sent call, a timer or a background task has failed, until the failure is dismissed. It still
    /// serves calls then.
    /// </summary>
    Failed = 9,

    /// <summary>It was stopped.</summary>
    Terminated = 10,

    /// <summary>It was an unnamed script, and its node or its worker failed.</summary>
    Lost = 11,

    /// <summary>It was imported or moved elsewhere, and does not run until it is resumed. It has not ended.</summary>
    Suspended = 12,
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

/// <summary>A call that a program has scheduled.</summary>
/// <param name="Due">When it fires.</param>
/// <param name="Program">The name of the program to call.</param>
/// <param name="Function">The function to call.</param>
public sealed record ProgramTimer(DateTimeOffset Due, string Program, string Function);

/// <summary>When a script that has ended is started again, within the limits of <c>RestartOptions</c>.</summary>
public enum RestartPolicy
{
    /// <summary>The script runs once.</summary>
    Never = 0,

    /// <summary>After a crash or an uncaught exception.</summary>
    OnCrash = 1,

    /// <summary>After every exit.</summary>
    Always = 2,
}
