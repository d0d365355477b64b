namespace Iridium.Actors;

/// <summary>What a call may have beside its arguments by position.</summary>
public sealed record CallOptions
{
    internal static CallOptions Default { get; } = new();

    /// <summary>Arguments by name, as Python writes them.</summary>
    public IEnumerable<KeyValuePair<string, object?>>? Named { get; init; }

    /// <summary>How long the caller waits, 30 seconds unless it is set; a call that runs for longer is cut
    /// off.</summary>
    public TimeSpan Timeout { get; init; } = CallTimeout.Default;

    /// <summary>An idempotency key, such as the number of an order. A durable program runs a call once, however often
    /// and from wherever it comes under this id within a day; each gets the first one's answer.</summary>
    public string? Id { get; init; }
}
