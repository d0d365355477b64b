using System.Collections.Immutable;

namespace Iridium.Actors.Engine.Membership;

/// <summary>
/// What one node has seen of the others over time. It is immutable, so a transaction can decide from it on any thread.
/// </summary>
/// <remarks>
/// Every duration counts only the time in which the observer itself was reaching the store. So an outage of the store,
/// or a pause of the observer, is never held against another node, and no two clocks are compared.
/// </remarks>
internal sealed record Observations
{
    private IReadOnlyDictionary<long, Sighting>? _nodes;
    private IReadOnlyDictionary<(long, long), BrokenLink> _links = new Dictionary<(long, long), BrokenLink>();

    /// <param name="Silence">How long its row has been unchanged.</param>
    /// <param name="EarlierSilence">How old that row was when the observer first read the table.</param>
    /// <param name="Unreachable">How long the observer has been unable to reach it.</param>
    public sealed record Sighting(
        DateTimeOffset RenewedAt,
        TimeSpan Silence,
        TimeSpan EarlierSilence,
        TimeSpan Unreachable
    )
    {
        public TimeSpan TotalSilence => EarlierSilence + Silence;
    }

    /// <param name="Duration">How long it has been broken while both ends held leases.</param>
    /// <param name="WhileOnTime">For how much of the end of that time both have renewed on time.</param>
    public sealed record BrokenLink(TimeSpan Duration, TimeSpan WhileOnTime);

    /// <summary>The results of the latest probes, by node id.</summary>
    public IReadOnlyDictionary<long, PortStatus> Ports { get; init; } = new Dictionary<long, PortStatus>();

    /// <summary>
    /// The nodes whose leases the observer has revoked since it last found their ports open. One that holds a lease
    /// again is running, so what refuses connections to it is a firewall.
    /// </summary>
    public ImmutableHashSet<long> Revoked { get; init; } = [];

    /// <summary>Returns whether two nodes hold leases, and one has reported that it cannot reach the other.</summary>
    /// <remarks>A node that is stopping has no heartbeats, and is about to return its lease anyway.</remarks>
    public static bool IsLinkBroken(NodeRecord one, NodeRecord other) =>
        one is { HasLease: true, IsStopping: false, IsRemoved: false }
        && other is { HasLease: true, IsStopping: false, IsRemoved: false }
        && (one.Unreachable.Contains(other.Id) || other.Unreachable.Contains(one.Id));

    /// <summary>Returns what is known about a row. One that has been renewed since it was seen is not silent.</summary>
    public Sighting Of(NodeRecord node)
    {
        Sighting? seen = _nodes?.GetValueOrDefault(node.Id);
        return seen?.RenewedAt == node.RenewedAt
            ? seen
            : new Sighting(node.RenewedAt, TimeSpan.Zero, TimeSpan.Zero, seen?.Unreachable ?? TimeSpan.Zero);
    }

    /// <returns>Null if the link was not broken at the latest reading.</returns>
    public BrokenLink? Of(NodeRecord one, NodeRecord other) => _links.GetValueOrDefault(KeyOf(one, other));

    /// <summary>Adds a reading of the table.</summary>
    /// <param name="elapsed">The time since the previous reading; zero if the store was out meanwhile.</param>
    public Observations After(
        IReadOnlyList<NodeRecord> nodes,
        ClusterView view,
        TimeSpan elapsed,
        MembershipOptions options
    )
    {
        return this with
        {
            Revoked = Revoked.Intersect(nodes.Select(node => node.Id)),
            _nodes = nodes.ToDictionary(node => node.Id, NextSighting),
            _links = (
                from one in nodes
                from other in nodes
                where one.Id < other.Id && IsLinkBroken(one, other)
                select KeyValuePair.Create(KeyOf(one, other), NextLink(one, other))
            ).ToDictionary(),
        };

        Sighting NextSighting(NodeRecord node)
        {
            if (_nodes?.GetValueOrDefault(node.Id) is not { } before)
                return new Sighting(node.RenewedAt, default, _nodes is null ? node.Age : default, default);
            // Until both have joined they cannot be in contact. If that time counted, a node that has waited long
            // would be removed between its join and its Hello.
            bool isUnreachable = view.IsMember && node.Member.Uid != 0 && !view.IsInContact(node);
            TimeSpan unreachable = isUnreachable ? before.Unreachable + elapsed : TimeSpan.Zero;
            return before.RenewedAt == node.RenewedAt
                ? before with
                {
                    Silence = before.Silence + elapsed,
                    Unreachable = unreachable,
                }
                : new Sighting(node.RenewedAt, default, default, unreachable);
        }

        BrokenLink NextLink(NodeRecord one, NodeRecord other)
        {
            if (Of(one, other) is not { } before)
                return new BrokenLink(TimeSpan.Zero, TimeSpan.Zero);
            // The observer reads when it renews, so its own row is always new. Only the time between its readings shows
            // that it is late itself, or may have missed that another was.
            bool areOnTime =
                elapsed > TimeSpan.Zero && new[] { elapsed, one.Age, other.Age }.Max() <= options.MaxRenewalDelay;
            return new BrokenLink(before.Duration + elapsed, areOnTime ? before.WhileOnTime + elapsed : TimeSpan.Zero);
        }
    }

    private static (long, long) KeyOf(NodeRecord one, NodeRecord other) =>
        (Math.Min(one.Id, other.Id), Math.Max(one.Id, other.Id));
}
