namespace Iridium.Actors;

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
    /// It has raised an exception that nobody has dealt with. If that was in a one-shot program or in top-level code,
    /// it has ended. A service whose sent call, timer or task has failed still serves calls, and has open failures.
    /// </summary>
    Failed = 9,

    /// <summary>It was stopped.</summary>
    Terminated = 10,

    /// <summary>It was an unnamed script, and its node or its worker failed.</summary>
    Lost = 11,

    /// <summary>It was imported or moved elsewhere, and does not run until it is resumed. It has not ended.</summary>
    Suspended = 12,

    /// <summary>A filter for the <see cref="Failed"/> programs that have not ended. No description has it.</summary>
    Failing = 13,
}

/// <summary>An asyncio task that waits.</summary>
public sealed record ProgramTask
{
    /// <summary>The task's name.</summary>
    public required string Name { get; init; }

    /// <summary>
    /// The id of the async call whose task it is, by which that can be cancelled; <see langword="null"/> for any other
    /// task.
    /// </summary>
    public required string? Call { get; init; }

    /// <summary>The innermost function that it is in, preferring the program's own code.</summary>
    public required string Function { get; init; }

    /// <summary>The file of that function; empty if the task runs only library code.</summary>
    public required string File { get; init; }

    /// <summary>The line that waits, from 1; 0 without a file.</summary>
    public required int Line { get; init; }

    /// <summary>The text of that line.</summary>
    public required string Source { get; init; }

    /// <summary>What it waits for, such as <c>Event approved</c> or <c>host function host.charge()</c>.</summary>
    public required string WaitsFor { get; init; }

    /// <summary>
    /// When its <c>sleep</c>, <c>wait</c>, <c>wait_for</c> or <c>timeout</c> ends at the latest; <see langword="null"/>
    /// if none has a deadline.
    /// </summary>
    public required DateTimeOffset? Until { get; init; }

    /// <summary>
    /// Identifies it among the program's waiting tasks, whose names need not be unique; see
    /// <see cref="VariableQuery.TaskId"/>.
    /// </summary>
    public string Id { get; init; } = "";
}

/// <summary>A failure that is kept with a program.</summary>
public sealed record ProgramFailure
{
    /// <summary>Creates a failure.</summary>
    public ProgramFailure(DateTimeOffset time, string function, string type, string message, string traceback) =>
        (Time, Function, Type, Message, Traceback) = (time, function, type, message, traceback);

    /// <summary>When it happened.</summary>
    public DateTimeOffset Time { get; init; }

    /// <summary>The function that failed; empty for top-level code and faults.</summary>
    public string Function { get; init; }

    /// <summary>
    /// The Python exception's class, the limit's name, <c>Crash</c>, <c>Skipped</c>, <c>Undelivered</c> or
    /// <c>Fault</c>.
    /// </summary>
    public string Type { get; init; }

    /// <summary>What happened.</summary>
    public string Message { get; init; }

    /// <summary>Where it happened; may be empty.</summary>
    public string Traceback { get; init; }
}

/// <summary>A call that a program has scheduled.</summary>
/// <param name="Due">When it fires.</param>
/// <param name="Program">The name of the program to call.</param>
/// <param name="Function">The function to call.</param>
internal sealed record ProgramTimer(DateTimeOffset Due, string Program, string Function);

/// <summary>
/// When a one-shot program that has ended is started again, within the limits of <c>RestartOptions</c>.
/// </summary>
public enum RestartPolicy
{
    /// <summary>The script runs once.</summary>
    Never = 0,

    /// <summary>After a crash or an uncaught exception.</summary>
    OnCrash = 1,

    /// <summary>After every exit.</summary>
    Always = 2,
}
