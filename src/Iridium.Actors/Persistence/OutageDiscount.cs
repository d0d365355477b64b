namespace Iridium.Actors.Persistence;

/// <summary>
/// When one node has last been without the store. An old lease proves nothing about its node unless the store was
/// available meanwhile. Times are on the node's monotonic clock.
/// </summary>
/// <param name="Self">The id of that node.</param>
internal sealed record OutageDiscount(long Self)
{
    /// <summary>
    /// A longer time between two replies of the store counts as an outage, even if nothing has failed.
    /// </summary>
    private static readonly TimeSpan MaxGap = LeasePolicy.Duration / 2;

    /// <summary>Whether an attempt to reach the store has failed since its latest reply.</summary>
    public bool HasFailed { get; init; }

    public TimeSpan? RepliedAt { get; init; }

    public TimeSpan? OutageEndedAt { get; init; }

    public bool IsInOutage(TimeSpan now) => HasFailed || now - RepliedAt > MaxGap;

    public OutageDiscount AfterReply(TimeSpan now) =>
        new(Self) { RepliedAt = now, OutageEndedAt = IsInOutage(now) ? now : OutageEndedAt };

    /// <summary>Returns the leases with their ages limited to the time since the latest outage.</summary>
    public IReadOnlyList<NodeRecord> Apply(IReadOnlyList<NodeRecord> nodes, TimeSpan now)
    {
        TimeSpan limit = IsInOutage(now) ? TimeSpan.Zero : now - OutageEndedAt ?? TimeSpan.MaxValue;
        return [.. nodes.Select(node => node.Id != Self && node.Age > limit ? node with { Age = limit } : node)];
    }
}
