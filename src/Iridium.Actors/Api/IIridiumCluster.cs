using System.Collections.Immutable;

namespace Iridium.Actors;

/// <summary>This node and its cluster: readiness and draining.</summary>
public interface IIridiumCluster
{
    /// <summary>This node's alias.</summary>
    string Alias { get; }

    /// <summary>This node's current readiness.</summary>
    NodeStatus Status { get; }

    /// <summary>
    /// Waits until the node can serve calls: it has joined its seed nodes, if any, reaches its store, and has warmed
    /// up.
    /// </summary>
    /// <param name="cancellationToken">Cancels the wait, which has no other time limit.</param>
    Task WaitUntilReadyAsync(CancellationToken cancellationToken = default);

    /// <summary>
    /// Moves all durable programs off a node, and keeps named programs from being activated there until it restarts.
    /// </summary>
    /// <param name="node">The node's alias.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    /// <exception cref="NodeUnavailableException">
    /// The node is not a reachable member, or no other node can take its programs.
    /// </exception>
    Task DrainAsync(string node, CancellationToken cancellationToken = default);
}

/// <summary>Whether a node can serve calls, and what it hosts.</summary>
public sealed record NodeStatus
{
    /// <summary>Whether the node can serve calls to named programs, or has no store and can run scripts.</summary>
    public required bool IsReady { get; init; }

    /// <summary>Why the node is not ready; otherwise <see langword="null"/>.</summary>
    public required string? Reason { get; init; }

    /// <summary>The number of programs in this node's memory.</summary>
    public required int ActivePrograms { get; init; }

    /// <summary>The memory that they have reserved.</summary>
    public required long ReservedBytes { get; init; }

    /// <summary>The node's memory budget.</summary>
    public required long BudgetBytes { get; init; }

    /// <summary>The node's worker processes, the oldest first.</summary>
    public ImmutableArray<WorkerDescription> Workers { get; init; } = [];

    /// <summary>
    /// Why the operating system does not confine the node's workers; <see langword="null"/> if it does, or none has
    /// started yet.
    /// </summary>
    public string? Unconfined { get; init; }

    /// <summary>
    /// Whether the node is a standby: it shares its store with a node that it cannot join. It serves all requests
    /// through the store, runs no named programs, and takes over when no node has a lease.
    /// </summary>
    public bool IsStandby { get; init; }

    /// <summary>
    /// Why the node is degraded: its host functions do not fit a version that is in use, or it is a standby although it
    /// was configured to join a cluster. Otherwise <see langword="null"/>.
    /// </summary>
    public string? Warning { get; init; }
}

/// <summary>The outcome of forming or joining a cluster.</summary>
/// <param name="Address">
/// The Akka.NET address of the member that was joined; this node's own if it formed the cluster.
/// </param>
/// <param name="WasMember">Whether the node already was a member, so that nothing changed.</param>
internal sealed record JoinResult(string Address, bool WasMember)
{
    /// <summary>Whether the node was asked to form a cluster, and has joined the one that uses its store.</summary>
    public bool HasJoinedInstead { get; init; }
}

/// <summary>A member of the cluster.</summary>
internal sealed record ClusterMember
{
    /// <summary>Its alias; <see langword="null"/> if it is not an Iridium node or has not said Hello yet.</summary>
    public required string? Alias { get; init; }

    /// <summary>Its Akka.NET address.</summary>
    public required string Address { get; init; }

    /// <summary>Its Akka.Cluster status, such as <c>Up</c>.</summary>
    public required string Status { get; init; }

    /// <summary>Its cluster roles.</summary>
    public required ImmutableArray<string> Roles { get; init; }

    /// <summary>Whether the failure detector considers it reachable.</summary>
    public required bool IsReachable { get; init; }

    /// <summary>Whether it is this node.</summary>
    public required bool IsSelf { get; init; }

    /// <summary>Whether it is the cluster's leader.</summary>
    public required bool IsLeader { get; init; }
}
