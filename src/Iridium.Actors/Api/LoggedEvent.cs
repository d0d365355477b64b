using System.Text.Json;

namespace Iridium.Actors;

/// <summary>An event in a tenant's log, and what it waits for if a handler has yet to get it.</summary>
public sealed record LoggedEvent
{
    /// <summary>Its place in the list, for <see cref="EventQuery.After"/> of the same query.</summary>
    public required long Number { get; init; }

    /// <inheritdoc cref="IridiumEvent.Id"/>
    public required string Id { get; init; }

    /// <inheritdoc cref="IridiumEvent.Type"/>
    public required string Type { get; init; }

    /// <inheritdoc cref="IridiumEvent.Source"/>
    public required string Source { get; init; }

    /// <inheritdoc cref="IridiumEvent.Subject"/>
    public string? Subject { get; init; }

    /// <inheritdoc cref="IridiumEvent.Deployment"/>
    public string? Deployment { get; init; }

    /// <summary>When it happened.</summary>
    public required DateTimeOffset Time { get; init; }

    /// <summary>When Iridium stored it.</summary>
    public DateTimeOffset PublishedAt { get; init; }

    /// <summary>Its data, with bytes in Base64; <see langword="null"/> if JSON cannot represent it.</summary>
    public JsonElement? Data { get; init; }

    /// <summary>The instance that it waits for, which may not exist yet; <see langword="null"/> for none.</summary>
    public string? Program { get; init; }

    /// <summary>The function that it waits for; <see langword="null"/> if it does not wait.</summary>
    public string? Handler { get; init; }

    /// <summary>Why it waits, or that it is on its way; <see langword="null"/> if it does not wait.</summary>
    public string? Reason { get; init; }
}

/// <summary>Selects events. Each property that is set must match.</summary>
public sealed record EventQuery
{
    /// <summary>Only events that a handler has yet to get. Each is listed once for each such handler.</summary>
    public bool Waiting { get; init; }

    /// <summary>What the event is about.</summary>
    public string? Subject { get; init; }

    /// <summary>The exact type of the event.</summary>
    public string? Type { get; init; }

    /// <summary>The earliest <see cref="LoggedEvent.PublishedAt"/>.</summary>
    public DateTimeOffset? Since { get; init; }

    /// <summary>The id of the event.</summary>
    public string? Id { get; init; }

    /// <summary>The deployment whose handler gets it.</summary>
    public string? Deployment { get; init; }

    /// <summary>The instance that gets it, such as <c>rules/ticket-7</c>.</summary>
    public string? Program { get; init; }

    /// <summary>Only the events that are listed after the one with this <see cref="LoggedEvent.Number"/>.</summary>
    public long After { get; init; }

    /// <summary>
    /// Whether the list begins with the latest event. It cannot be combined with <see cref="Waiting"/>.
    /// </summary>
    public bool NewestFirst { get; init; }

    /// <summary>Whether to leave <see cref="LoggedEvent.Data"/> unread.</summary>
    internal bool OmitsData { get; init; }
}
