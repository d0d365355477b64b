namespace Iridium.Actors;

/// <summary>A call, a timer, a send, or an event at one handler. Its texts are shortened.</summary>
public sealed record RunDescription
{
    /// <summary>Identifies the run. A later run has a higher number.</summary>
    public required long Number { get; init; }

    /// <summary>The deployment of its program.</summary>
    public required string Deployment { get; init; }

    /// <summary>The name of its program, which may not exist yet, or any longer.</summary>
    public required string Program { get; init; }

    /// <summary>The function that it calls, such as a handler.</summary>
    public required string Function { get; init; }

    /// <summary>The program to which it sends the call; <see langword="null"/> if its own program runs it.</summary>
    public string? Target { get; init; }

    /// <summary>What has become of it.</summary>
    public required RunStatus Status { get; init; }

    /// <summary>The id of its event, or of the event whose handler has set or sent it, if any.</summary>
    public string? Event { get; init; }

    /// <summary>The type of its event, if it has one.</summary>
    public string? EventType { get; init; }

    /// <summary>The subject of its event or of its instance, if it has one.</summary>
    public string? Subject { get; init; }

    /// <summary>When it started, or when it was queued or its timer was set if it has not.</summary>
    public required DateTimeOffset StartedAt { get; init; }

    /// <summary>When it ended; <see langword="null"/> if it has not.</summary>
    public DateTimeOffset? EndedAt { get; init; }

    /// <summary>What it has returned, as Python would print it; <see langword="null"/> unless it succeeded.</summary>
    public string? Result { get; init; }

    /// <summary>Its error, what it waits for, or why it is queued, or was skipped or cancelled.</summary>
    public string? Reason { get; init; }

    /// <summary>
    /// The line of source at which it waits; <see langword="null"/> unless it waits in an <c>await</c>.
    /// </summary>
    public string? WaitingLine { get; init; }

    /// <summary>
    /// When its timer is due, or its wait ends at the latest; <see langword="null"/> if it has no deadline.
    /// </summary>
    public DateTimeOffset? WaitsUntil { get; init; }

    /// <summary>The traceback of its error, if it has one.</summary>
    public string? Traceback { get; init; }
}

/// <summary>One thing that a run has done. Its texts are shortened, and come from the tenant's code.</summary>
public sealed record RunStep
{
    /// <summary>What kind of step it is.</summary>
    public required RunStepKind Kind { get; init; }

    /// <summary>
    /// A call with its arguments, such as <c>mail.send('ada', 7)</c>; a line of source; or printed text.
    /// </summary>
    public required string Text { get; init; }

    /// <summary>When it began; <see langword="null"/> for a line and for output.</summary>
    public DateTimeOffset? Time { get; init; }

    /// <summary>When the timer that it has set is due; <see langword="null"/> if it has set none.</summary>
    public DateTimeOffset? DueAt { get; init; }

    /// <summary>Whether it is a call or a wait that has not ended.</summary>
    public bool IsPending { get; init; }

    /// <summary>What a call has returned, as Python would print it; otherwise <see langword="null"/>.</summary>
    public string? Result { get; init; }

    /// <summary>
    /// The exception that a call has raised, which the script may have caught; otherwise <see langword="null"/>.
    /// </summary>
    public string? Error { get; init; }

    /// <summary>The place of a line; <see langword="null"/> for the other kinds.</summary>
    public SourceLocation? Location { get; init; }
}

/// <summary>What a <see cref="RunStep"/> is.</summary>
public enum RunStepKind
{
    /// <summary>What can change something outside: a host function, a request, an event, a send or a timer.</summary>
    Effect = 0,

    /// <summary>A call of a host function that is marked read-only.</summary>
    Read = 1,

    /// <summary>A sleep, or a wait for a condition.</summary>
    Wait = 2,

    /// <summary>A line of the script that the run has taken. The first 100 of its latest attempt are listed.</summary>
    Line = 3,

    /// <summary>
    /// What was printed from its start to its end, also by runs that share its variables. It comes last.
    /// </summary>
    Output = 4,
}

/// <summary>Selects runs. Each property that is set must match.</summary>
public sealed record RunQuery
{
    /// <summary>The deployment of the run's program.</summary>
    public string? Deployment { get; init; }

    /// <summary>The name of its program, such as <c>rules/ticket-7</c>.</summary>
    public string? Program { get; init; }

    /// <summary>The subject of its event or of its instance.</summary>
    public string? Subject { get; init; }

    /// <summary>The id of its event.</summary>
    public string? Event { get; init; }

    /// <summary>What has become of it.</summary>
    public RunStatus? Status { get; init; }

    /// <summary>Only runs with a lower <see cref="RunDescription.Number"/>.</summary>
    public long? Before { get; init; }
}
