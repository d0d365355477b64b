namespace Iridium.Palladium;

/// <summary>How programs call a host function.</summary>
public sealed record HostFunctionOptions
{
    /// <summary>
    /// Whether programs see the function as <c>async def</c>, and so await it. Otherwise calling it blocks the program,
    /// unless the program uses <c>iridium.call</c>. This is independent of whether the .NET method returns a task.
    /// </summary>
    public bool IsAsync { get; init; }

    /// <summary>When a failed call is repeated; <see langword="null"/>, the default, for never.</summary>
    public RetryPolicy? Retry { get; init; }

    /// <summary>
    /// Whether each call waits for an approval before the function runs. To approve only some calls, or to choose the
    /// description or the timeout, call <see cref="HostCallContext.RequireApprovalAsync"/> instead.
    /// </summary>
    public bool RequiresApproval { get; init; }

    /// <summary>
    /// Whether a call is never repeated, because the function is not idempotent. It excludes <see cref="Retry"/>. See
    /// <see cref="HostCallContext.StartAtMostOnceAsync"/>.
    /// </summary>
    public bool IsAtMostOnce { get; init; }

    /// <summary>
    /// Whether the function only reads, so that a further call does no harm. A backtest can then call it, and the retry
    /// of a failed run repeats its latest calls to get current answers. It excludes <see cref="RequiresApproval"/> and
    /// <see cref="IsAtMostOnce"/>.
    /// </summary>
    public bool IsReadOnly { get; init; }

    /// <summary>
    /// The name of the cluster's rate limit for which each call waits; <see langword="null"/>, the default, for none.
    /// Only a node applies it.
    /// </summary>
    public string? RateLimit { get; init; }

    /// <summary>Whether the function bounds its own time, in place of <see cref="HostFunctions.Timeout"/>.</summary>
    internal bool HasOwnTimeout { get; init; }
}
