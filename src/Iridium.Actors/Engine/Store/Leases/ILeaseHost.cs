using System.Collections.Immutable;
using Iridium.Actors.Engine.Membership;
using Iridium.Actors.Engine.Protocol;

namespace Iridium.Actors.Engine.Store;

/// <summary>
/// The world of a <see cref="LeaseMachine"/>. No method blocks or calls the machine back. An operation on the store
/// ends with the input that it names, or with <see cref="LeaseMachine.OnFailed"/>.
/// </summary>
internal interface ILeaseHost
{
    /// <summary>A monotonic clock.</summary>
    TimeSpan Now { get; }

    ClusterView View { get; }

    /// <inheritdoc cref="ClusterMembership.JoinProblem"/>
    string? JoinProblem { get; }

    /// <inheritdoc cref="Sql.SqlDatabase.HasGoneBack"/>
    bool HasGoneBack { get; }

    /// <summary>Opens the store, and calls <see cref="LeaseMachine.OnOpened"/>.</summary>
    void Open();

    /// <summary>Continues from a store that has gone back, and calls <see cref="LeaseMachine.OnRewound"/>.</summary>
    void AcceptRewind();

    /// <summary>Calls <see cref="LeaseMachine.OnTableRead"/>.</summary>
    void ReadTable();

    /// <summary>Writes the node's heartbeat, and calls <see cref="LeaseMachine.OnTableRead"/>.</summary>
    /// <param name="registers">Whether a node that has no row gets one, without a lease.</param>
    void Renew(NodeRecord self, bool registers);

    /// <summary>Takes a lease, and calls <see cref="LeaseMachine.OnTableRead"/>.</summary>
    /// <param name="isAllowed">It runs inside the transaction, on another thread.</param>
    void Acquire(NodeRecord self, Func<IReadOnlyList<NodeRecord>, bool> isAllowed);

    /// <summary>Ends the lease, releases the node's rows, and calls <see cref="LeaseMachine.OnReturned"/>.</summary>
    void Return();

    /// <summary>Tries a large write, and calls <see cref="LeaseMachine.OnProbed"/> even if that fails.</summary>
    void Probe();

    /// <summary>
    /// Ends all named programs' activations without a commit, and calls <see cref="LeaseMachine.OnDropped"/>.
    /// </summary>
    void Drop();

    /// <summary>
    /// Calls <see cref="LeaseMachine.Request"/> for a refresh after a delay. It replaces the last one.
    /// </summary>
    void ScheduleRefresh(TimeSpan delay);

    /// <inheritdoc cref="ClusterClock.Synchronize"/>
    void SynchronizeClock(DateTimeOffset databaseTime, TimeSpan roundTrip);

    /// <summary>Passes a reading on to the <see cref="MembershipMachine"/>.</summary>
    /// <param name="elapsed">The time since the previous reading; zero if the store was out meanwhile.</param>
    void Observe(IReadOnlyList<NodeRecord> table, TimeSpan elapsed);

    /// <inheritdoc cref="ClusterMembership.UpdateProfile"/>
    void Advertise(Func<NodeProfile, NodeProfile> change);

    /// <param name="leases">The <see cref="ClusterView.Leases"/>.</param>
    /// <param name="relayed">The <see cref="ClusterView.Relayed"/> nodes.</param>
    void Publish(StoreStatus status, ImmutableHashSet<long> leases, ImmutableArray<Peer> relayed);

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
