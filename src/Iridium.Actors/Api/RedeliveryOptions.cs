namespace Iridium.Actors;

/// <summary>Selects the logged events to deliver. It needs a time, a subject or an event.</summary>
public sealed record RedeliveryOptions
{
    /// <summary>Only events that Iridium has stored at this time or later.</summary>
    public DateTimeOffset? Since { get; init; }

    /// <summary>Only events with this subject.</summary>
    public string? Subject { get; init; }

    /// <summary>Only the event with this id. With <see cref="Again"/>, it runs even if it has succeeded.</summary>
    public string? Event { get; init; }

    /// <summary>Whether failed and cancelled runs start anew too, which repeats their effects.</summary>
    /// <remarks>That includes the failed timers and sends of the same time, subject or event.</remarks>
    public bool Again { get; init; }

    /// <summary>The most events to examine in a second; <see langword="null"/> for no limit.</summary>
    public int? Rate { get; init; }

    /// <summary>The number of the only run to start anew, for the dashboard. It needs <see cref="Again"/>.</summary>
    internal long? Run { get; init; }
}

/// <summary>What a redelivery would do.</summary>
public sealed record RedeliveryPreview
{
    /// <summary>How many events, timers and sends it would deliver.</summary>
    public long Count { get; init; }

    /// <summary>Whether all selected events were examined. A preview stops after 100,000.</summary>
    public bool IsComplete { get; init; }

    /// <summary>When the tenant's oldest logged event was stored; <see langword="null"/> if there is none.</summary>
    public DateTimeOffset? LogStartsAt { get; init; }

    /// <summary>Up to 100 subjects that would get an event although they have handled a later one.</summary>
    public IReadOnlyList<string> SubjectsWithLaterEvents { get; init; } = [];
}
