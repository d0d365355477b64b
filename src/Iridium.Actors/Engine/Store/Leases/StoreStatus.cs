using Iridium.Actors.Engine.Membership;

namespace Iridium.Actors.Engine.Store;

/// <remarks>
/// <code>
/// None --granted--> Held --not renewed in time--> Expired --revoked, or the store has gone back--> Lost
///                     ^-----------------granted-------+----------------------------------------------+
/// </code>
/// </remarks>
internal enum LeaseStatus
{
    /// <summary>The node has not taken the lease, has returned it, or was denied it by another cluster.</summary>
    None,

    /// <summary>The node may activate programs.</summary>
    Held,

    /// <summary>
    /// The node has not renewed the lease in time. It activates nothing and answers no query, but keeps its
    /// activations, because the store may be unavailable to all nodes.
    /// </summary>
    Expired,

    /// <summary>
    /// Other nodes take the programs. The node must drop its activations before it takes a new lease.
    /// </summary>
    Lost,
}

/// <summary>What a node knows about its store at one moment. The <see cref="LeaseMachine"/> publishes it.</summary>
internal sealed record StoreStatus
{
    /// <summary>Whether the store is open, and is not known to differ from the cluster's.</summary>
    public bool IsUsable { get; init; }

    public LeaseStatus Lease { get; init; }

    /// <summary>When the lease expires unless it is renewed, on the node's monotonic clock.</summary>
    public TimeSpan ExpiresAt { get; init; }

    /// <summary>Whether the node may activate programs.</summary>
    public bool HasLease => Lease == LeaseStatus.Held;

    /// <summary>Whether the node had a lease, and has failed to renew it.</summary>
    public bool IsCutOff => Lease is LeaseStatus.Expired or LeaseStatus.Lost;

    /// <summary>Whether a node without a cluster wants the lease.</summary>
    public bool IsDemanded { get; init; }

    /// <summary>Whether the node runs on its own: it is not a member, and is not about to become one.</summary>
    public bool IsStandalone { get; init; }

    /// <summary>Why the node cannot use the store at the moment; null if it can.</summary>
    public string? Problem { get; init; }

    /// <summary>
    /// Whether <see cref="Problem"/> needs an operator, so that callers should be told rather than wait.
    /// </summary>
    public bool IsProblemLasting { get; init; }

    /// <summary>
    /// Whether the node serves through the store, because it cannot reach the holder of a lease. It stays a standby
    /// until it runs programs itself, so that it is ready throughout a takeover.
    /// </summary>
    public bool IsStandby { get; init; }

    /// <summary>Why commits fail although the store answers; null if they are not known to.</summary>
    public string? WriteProblem { get; init; }

    /// <summary>The table of nodes, as it was last read.</summary>
    public IReadOnlyList<NodeRecord> Nodes { get; init; } = [];

    /// <summary>Which tenants have changed, as far as the latest reading shows.</summary>
    public Revisions Revisions { get; init; } = Revisions.None;
}

/// <summary>Published on the event stream when the status of the node's lease has changed.</summary>
internal sealed record LeaseChanged(LeaseStatus Status);

/// <summary>
/// Has the NodeActor end the activations of all named programs without a commit, because the node has lost its lease.
/// The reply is <see cref="ActivationsDropped"/>.
/// </summary>
internal sealed record DropActivations;

internal sealed record ActivationsDropped;
