using Iridium.Actors.Cluster;

namespace Iridium.Actors.Persistence;

internal enum LeaseStatus
{
    /// <summary>The node has not taken the lease, has returned it, or was denied it.</summary>
    None,

    /// <summary>The node may activate programs.</summary>
    Held,

    /// <summary>
    /// The node has not renewed the lease in time. It activates nothing, but keeps its activations, because the store
    /// may be unavailable to all nodes.
    /// </summary>
    Expired,

    /// <summary>
    /// Other nodes take the programs. The node must drop its activations before it takes a new lease.
    /// </summary>
    Forfeited,
}

/// <summary>Which named programs a node must drop, without a commit.</summary>
internal enum Forfeiture
{
    None,

    /// <summary>
    /// Those that can continue on another node. An in-memory program cannot, so it stays with a member.
    /// </summary>
    Durable,

    All,
}

/// <summary>
/// What one node knows about its own lease and those of the others. It has no clock: each time is an argument, on the
/// node's monotonic clock.
/// </summary>
/// <remarks>
/// <code>
/// None --granted--> Held --not renewed for a lease--> Expired --revoked, or its row is gone--> Forfeited
///                     ^-----------------granted----------+-----------------------------------------+
/// </code>
/// An old lease proves nothing about its node unless the store was available meanwhile. So a node holds against others
/// only the time during which it has reached the store itself, and nothing moves after a general outage.
/// </remarks>
/// <param name="self">The id of this node.</param>
internal sealed class LeaseState(long self)
{
    /// <summary>For each node, its latest renewal and when this node first saw that, since the latest outage.</summary>
    private Dictionary<long, (DateTimeOffset RenewedAt, TimeSpan SeenAt)> _sightings = [];

    private TimeSpan _grantedAt;
    private TimeSpan _forfeitedAt;
    private Forfeiture _forfeited;
    private Forfeiture _untaken;

    public LeaseStatus Status { get; private set; }

    public OutageDiscount Discount { get; private set; } = new(self);

    /// <summary>Notes that an attempt to reach the store has failed.</summary>
    public void NoteFailure() => Discount = Discount with { HasFailed = true };

    /// <summary>
    /// Notes the leases that the store has reported. If this node's was taken from it, it is forfeited.
    /// </summary>
    public void Observe(IReadOnlyList<NodeRecord> nodes, TimeSpan now)
    {
        if (Discount.IsInOutage(now))
            _sightings.Clear();
        Discount = Discount.AfterReply(now);
        _sightings = nodes.ToDictionary(node => node.Id, node => (node.RenewedAt, SeenSince(node) ?? now));
        if (Status == LeaseStatus.None)
            return;
        // A node's row is deleted only after all its programs have been released.
        if (nodes.FirstOrDefault(node => node.Id == self) is not { } own)
            Forfeit(Forfeiture.All, now);
        else if (own.IsRevoked)
            Forfeit(Forfeiture.Durable, now);
    }

    /// <param name="began">
    /// When the renewal was started. The lease counts from then, because its reply may be late.
    /// </param>
    public void Grant(TimeSpan began)
    {
        if (Status == LeaseStatus.Forfeited && began < _forfeitedAt)
            return;
        Status = LeaseStatus.Held;
        _grantedAt = began;
        _forfeited = Forfeiture.None;
    }

    /// <summary>Notes that the node has returned the lease, or was denied it.</summary>
    public void Release()
    {
        Status = LeaseStatus.None;
        _forfeited = Forfeiture.None;
    }

    /// <summary>Notes that the node stops reading the leases for a while, which is not an outage.</summary>
    public void StopObserving()
    {
        Discount = Discount with { RepliedAt = null };
        _sightings.Clear();
    }

    /// <summary>Gives up programs, and the lease with them. The next renewal starts afresh.</summary>
    public void Forfeit(Forfeiture programs, TimeSpan now)
    {
        if (programs <= _forfeited)
            return;
        Status = LeaseStatus.Forfeited;
        _forfeitedAt = now;
        _forfeited = programs;
        _untaken = programs;
    }

    /// <summary>Returns what the node has forfeited since the previous call.</summary>
    public Forfeiture TakeForfeiture()
    {
        Forfeiture programs = _untaken;
        _untaken = Forfeiture.None;
        return programs;
    }

    /// <summary>
    /// Lets the lease expire. A node without the store learns from the other members that they have revoked it.
    /// </summary>
    public void Advance(ClusterView view, TimeSpan now)
    {
        if (Status == LeaseStatus.Held && now - _grantedAt > LeasePolicy.Duration)
            Status = LeaseStatus.Expired;
        if (Status == LeaseStatus.Expired && view.Nodes.Any(ReportsRevocation))
            Forfeit(Forfeiture.Durable, now);
    }

    /// <summary>
    /// Returns the members whose leases this node must revoke: it has watched them stay unchanged for a whole lease.
    /// That does not depend on the database's clock. An unreachable member is left to the split-brain resolver, because
    /// it could not be told.
    /// </summary>
    public IReadOnlyList<NodeRecord> FindLapsed(IReadOnlyList<NodeRecord> nodes, ClusterView view) =>
        view.Self.Profile.AcceptsNamedPrograms
            ?
            [
                .. nodes.Where(node =>
                    node.Id != self && HasLapsed(node) && view.Find(node.Id) is { IsReachable: true }
                ),
            ]
            : [];

    private bool HasLapsed(NodeRecord node) =>
        !node.IsRevoked && Discount.RepliedAt - SeenSince(node) > LeasePolicy.Duration;

    private bool ReportsRevocation(Peer peer) =>
        peer is { IsAvailable: true, Profile.AcceptsNamedPrograms: true } && peer.Profile.RevokedNodes.Contains(self);

    private TimeSpan? SeenSince(NodeRecord node) =>
        _sightings.TryGetValue(node.Id, out var sighting) && sighting.RenewedAt == node.RenewedAt
            ? sighting.SeenAt
            : null;
}
