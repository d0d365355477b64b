namespace Iridium.Actors;

/// <summary>Options for one call.</summary>
public sealed record CallOptions
{
    /// <summary>Keeps the due time far inside the range of <c>DateTimeOffset</c>.</summary>
    private static readonly TimeSpan MaxDelay = TimeSpan.FromDays(100 * 365);

    /// <summary>Keyword arguments, by their Python names.</summary>
    public IReadOnlyDictionary<string, object?>? NamedArguments { get; init; }

    /// <summary>
    /// How long the caller waits. It never aborts the call. The default is <c>LimitOptions.CallTimeout</c> on a
    /// node, and <see cref="IridiumClientOptions.Timeout"/> over HTTP.
    /// </summary>
    public TimeSpan? Timeout { get; init; }

    /// <summary>
    /// Up to 256 bytes that identify the request, such as an order number. The program runs the call once, however
    /// often it is made with this key within <c>StoreOptions.ResultRetention</c>, and every caller gets the same
    /// result.
    /// </summary>
    public string? IdempotencyKey { get; init; }

    /// <summary>How long after it is committed the call runs, as a durable timer. The default is at once.</summary>
    public TimeSpan Delay { get; init; }

    internal static void Validate(string function, IReadOnlyList<object?> arguments, CallOptions? options)
    {
        Names.ValidateNonEmpty(function, nameof(function), "function's name");
        ArgumentNullException.ThrowIfNull(arguments);
        if (options?.IdempotencyKey is { } key)
            Names.ValidateNonEmpty(key, nameof(options), "idempotency key");
        // The results of events are history, which can be removed long before that of a call may.
        if (options?.IdempotencyKey is { } own && EventNames.IsOwnKey(own))
            throw new ArgumentException(
                $"Idempotency keys that start with '{EventNames.OwnKeyPrefix}' are reserved. Choose another.",
                nameof(options)
            );
        if (options?.Delay < TimeSpan.Zero || options?.Delay > MaxDelay)
            throw new ArgumentOutOfRangeException(nameof(options), "The delay must be between zero and 100 years.");
        if (options?.Timeout is { Ticks: <= 0 } timeout && timeout != System.Threading.Timeout.InfiniteTimeSpan)
            throw new ArgumentOutOfRangeException(
                nameof(options),
                "The timeout must be above zero, or Timeout.InfiniteTimeSpan."
            );
    }
}
