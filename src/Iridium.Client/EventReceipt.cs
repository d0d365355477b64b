namespace Iridium.Actors;

/// <summary>Confirms that an event is stored, and says who gets it.</summary>
public sealed record EventReceipt
{
    /// <summary>The event's own id, or the one that it was given.</summary>
    public required string Id { get; init; }

    /// <summary>Whether the id was known. Such an event is delivered only if it has never had a run.</summary>
    public bool IsDuplicate { get; init; }

    /// <summary>The deployments that have a run for the event. It is empty if none subscribes.</summary>
    public IReadOnlyList<string> Deployments { get; init; } = [];
}
