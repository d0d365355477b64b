namespace Iridium.Actors;

/// <summary>One call, one timer, or an event at one handler. Its texts are shortened.</summary>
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

    /// <summary>What has become of it.</summary>
    public required RunStatus Status { get; init; }

    /// <summary>The id of its event; <see langword="null"/> for a call or a timer.</summary>
    public string? Event { get; init; }

    /// <summary>The type of its event, if it has one.</summary>
    public string? EventType { get; init; }

    /// <summary>The subject of its event, if that has one.</summary>
    public string? Subject { get; init; }

    /// <summary>When it started, or when it was queued if it has not.</summary>
    public required DateTimeOffset StartedAt { get; init; }

    /// <summary>When it ended; <see langword="null"/> if it has not.</summary>
    public DateTimeOffset? EndedAt { get; init; }

    /// <summary>What it has returned, as Python would print it; <see langword="null"/> unless it succeeded.</summary>
    public string? Result { get; init; }

    /// <summary>Its error, what it waits for, or why it was skipped or cancelled.</summary>
    public string? Reason { get; init; }

    /// <summary>The traceback of its error, if it has one.</summary>
    public string? Traceback { get; init; }
}

/// <summary>Selects runs. Each property that is set must match.</summary>
public sealed record RunQuery
{
    /// <summary>The deployment of the run's program.</summary>
    public string? Deployment { get; init; }

    /// <summary>The subject of its event.</summary>
    public string? Subject { get; init; }

    /// <summary>The id of its event.</summary>
    public string? Event { get; init; }

    /// <summary>What has become of it.</summary>
    public RunStatus? Status { get; init; }

    /// <summary>Only runs with a lower <see cref="RunDescription.Number"/>.</summary>
    public long? Before { get; init; }
}
