namespace Iridium.Actors;

/// <summary>An event that has been published, and that one of its handlers has not accepted yet.</summary>
public sealed record WaitingEvent
{
    /// <summary>The <see cref="Reason"/> of an event that no attempt has found an obstacle for.</summary>
    internal const string OnItsWay = "it is being delivered";

    /// <summary>Ascends in the order of publication. An event has a number for each of its handlers.</summary>
    public required long Number { get; init; }

    /// <inheritdoc cref="IridiumEvent.Id"/>
    public required string Id { get; init; }

    /// <inheritdoc cref="IridiumEvent.Type"/>
    public required string Type { get; init; }

    /// <inheritdoc cref="IridiumEvent.Source"/>
    public required string Source { get; init; }

    /// <inheritdoc cref="IridiumEvent.Subject"/>
    public string? Subject { get; init; }

    /// <summary>When it happened.</summary>
    public required DateTimeOffset Time { get; init; }

    /// <summary>The instance that gets it, which may not exist yet.</summary>
    public required string Program { get; init; }

    /// <summary>The name of the function that gets it.</summary>
    public required string Handler { get; init; }

    /// <summary>Why the instance's first event could not be delivered, or that it is on its way.</summary>
    public required string Reason { get; init; }
}

/// <summary>Selects waiting events. Each property that is set must match.</summary>
public sealed record EventQuery
{
    /// <summary>The id of the event.</summary>
    public string? Id { get; init; }

    /// <summary>The deployment whose handler gets it.</summary>
    public string? Deployment { get; init; }

    /// <summary>The instance that gets it, such as <c>rules/ticket-7</c>.</summary>
    public string? Program { get; init; }

    /// <summary>Only events with a higher <see cref="WaitingEvent.Number"/>.</summary>
    public long After { get; init; }
}
