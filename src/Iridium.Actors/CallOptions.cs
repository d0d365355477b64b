namespace Iridium.Actors;

/// <summary>Options for one call.</summary>
public sealed record CallOptions
{
    /// <summary>Keyword arguments, by their Python names.</summary>
    public IReadOnlyDictionary<string, object?>? NamedArguments { get; init; }

    /// <summary>
    /// How long the caller waits. It never aborts the call. The default is <see cref="LimitOptions.CallTimeout"/>.
    /// </summary>
    public TimeSpan? Timeout { get; init; }

    /// <summary>
    /// Up to 256 bytes that identify the request, such as an order number. The program runs the call once, however
    /// often it is made with this key within <see cref="StoreOptions.ResultRetention"/>, and every caller gets the same
    /// result.
    /// </summary>
    public string? IdempotencyKey { get; init; }

    /// <summary>How long after it is committed the call runs, as a durable timer. The default is at once.</summary>
    public TimeSpan Delay { get; init; }
}
