using Iridium.Actors.Cluster;
using Iridium.Actors.Protocol;

namespace Iridium.Actors.Persistence;

/// <summary>
/// The world of a <see cref="LeaseMachine"/>. No method blocks or calls the machine back. An operation on the store
/// ends with the input that it names, or with <see cref="LeaseMachine.OnFailed"/>.
/// </summary>
internal interface ILeaseHost
{
    /// <summary>A monotonic clock.</summary>
    TimeSpan Now { get; }

    ClusterView View { get; }

    /// <inheritdoc cref="IProgramStore.HasGoneBack"/>
    bool HasGoneBack { get; }

    /// <summary>Opens the store, and calls <see cref="LeaseMachine.OnOpened"/>.</summary>
    void Open();

    /// <summary>Continues from a store that has gone back, and calls <see cref="LeaseMachine.OnRewound"/>.</summary>
    void AcceptRewind();

    /// <summary>Calls <see cref="LeaseMachine.OnDeploymentsFound"/>.</summary>
    void FindDeployments();

    /// <summary>Calls <see cref="LeaseMachine.OnLeases"/>.</summary>
    void ReadLeases();

    /// <summary>Renews a lease that is not older than a bound, and calls <see cref="LeaseMachine.OnLeases"/>.</summary>
    void Extend(TimeSpan maxAge);

    /// <summary>Takes a new lease, and calls <see cref="LeaseMachine.OnLeases"/>.</summary>
    /// <param name="check">Null if the node need not look for another cluster first.</param>
    void Register(RivalCheck? check);

    /// <summary>Ends another node's lease, and calls <see cref="LeaseMachine.OnRevoked"/> even if that fails.</summary>
    void Revoke(NodeRecord node);

    /// <summary>Releases a page of this node's rows, and calls <see cref="LeaseMachine.OnReleased"/>.</summary>
    void ReleasePrograms();

    /// <summary>Tries a large write, and calls <see cref="LeaseMachine.OnProbed"/> even if that fails.</summary>
    void Probe();

    /// <summary>Ends activations without a commit, and calls <see cref="LeaseMachine.OnDropped"/>.</summary>
    void Drop(Forfeiture programs);

    /// <summary>
    /// Calls <see cref="LeaseMachine.Request"/> for a refresh after a delay. It replaces the last one.
    /// </summary>
    void ScheduleRefresh(TimeSpan delay);

    /// <inheritdoc cref="ClusterClock.Synchronize"/>
    void SynchronizeClock(DateTimeOffset databaseTime, TimeSpan roundTrip);

    /// <inheritdoc cref="Membership.UpdateProfile"/>
    void Advertise(Func<NodeProfile, NodeProfile> change);

    void Publish(StoreStatus status);

    /// <summary>Tells operators about a new problem, or with null that it is over.</summary>
    void Report(string? problem);

    /// <summary>Ends the wait of someone who has requested a round.</summary>
    void Complete(object waiter, bool hasSucceeded);
}

/// <summary>What a <see cref="LeaseMachine"/> can do with the store. It does one at a time.</summary>
internal enum LeaseRound
{
    /// <summary>Opens the store if necessary, and takes or renews the lease if the node wants it.</summary>
    Refresh,

    /// <summary>Reads the registered nodes without taking a lease.</summary>
    Peek,

    /// <summary>Gives up the lease, and the rows that still name this node.</summary>
    Return,
}

/// <summary>
/// Looks for another cluster among the leases. It is immutable, because it runs inside the store's transaction.
/// </summary>
internal sealed record RivalCheck(OutageDiscount Discount, ClusterView View)
{
    /// <param name="now">The node's monotonic clock.</param>
    public NodeRecord? FindRival(IReadOnlyList<NodeRecord> nodes, TimeSpan now) =>
        LeasePolicy.FindRival(Discount.Apply(nodes, now), View);
}
