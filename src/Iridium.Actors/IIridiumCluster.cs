using System.Collections.Immutable;

namespace Iridium.Actors;

/// <summary>This node and its cluster: members, events, joining and draining.</summary>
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
    /// Lists the members as this node sees them, ordered by address. The list is empty without a cluster.
    /// </summary>
    /// <param name="cancellationToken">Cancels the wait.</param>
    Task<ImmutableArray<ClusterMember>> GetMembersAsync(CancellationToken cancellationToken = default);

    /// <summary>
    /// Subscribes to this node's events. The subscription starts when this method returns, before the enumeration does,
    /// and begins with the conditions that currently hold. A subscriber that falls 1,000 events behind loses the
    /// oldest.
    /// </summary>
    /// <param name="cancellationToken">Ends the subscription.</param>
    IAsyncEnumerable<NodeEvent> SubscribeAsync(CancellationToken cancellationToken = default);

    /// <summary>
    /// Forms a cluster of one. If a running cluster uses this node's store, the node joins that cluster instead.
    /// Durable programs are passivated first.
    /// </summary>
    /// <param name="cancellationToken">Cancels the wait.</param>
    /// <exception cref="JoinFailedException">
    /// The node has no cluster endpoint, or cannot join the cluster that uses its store.
    /// </exception>
    Task<JoinResult> StartClusterAsync(CancellationToken cancellationToken = default);

    /// <summary>
    /// Joins another node's cluster, after a Hello/HelloAck handshake. Durable programs are passivated first.
    /// </summary>
    /// <param name="host">A host name or address of any member.</param>
    /// <param name="port">That member's cluster port.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    /// <exception cref="JoinFailedException">The node did not join. It can try again.</exception>
    Task<JoinResult> JoinAsync(string host, int port, CancellationToken cancellationToken = default);

    /// <summary>
    /// Moves all durable programs off a node, and keeps named programs from being activated there until it restarts.
    /// </summary>
    /// <param name="node">The node's alias.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    /// <exception cref="NodeUnavailableException">
    /// The node is not a reachable member, or no other node can take its programs.
    /// </exception>
    Task DrainAsync(string node, CancellationToken cancellationToken = default);

    /// <summary>Checks the store's checksums, gaps, references and usage, while programs keep running.</summary>
    /// <param name="options">What to check and whether to repair; <see langword="null"/> to check everything.</param>
    /// <param name="cancellationToken">Cancels the verification. Repairs that have been made remain.</param>
    /// <exception cref="ProgramNotFoundException">There is no such tenant.</exception>
    /// <exception cref="StoreUnavailableException">The store cannot be reached.</exception>
    Task<StoreVerification> VerifyStoreAsync(
        VerifyOptions? options = null,
        CancellationToken cancellationToken = default
    );
}

/// <summary>Whether a node can serve calls, and what it hosts.</summary>
/// <param name="IsReady">
/// Whether the node can serve calls to named programs, or has no store and can run scripts.
/// </param>
/// <param name="Reason">Why the node is not ready; otherwise <see langword="null"/>.</param>
/// <param name="ActivePrograms">The number of programs in this node's memory.</param>
/// <param name="ReservedBytes">The memory that they have reserved.</param>
/// <param name="BudgetBytes">The node's memory budget.</param>
public sealed record NodeStatus(bool IsReady, string? Reason, int ActivePrograms, long ReservedBytes, long BudgetBytes)
{
    /// <summary>The node's worker processes, the oldest first.</summary>
    public ImmutableArray<WorkerDescription> Workers { get; init; } = [];

    /// <summary>
    /// Why the operating system does not confine the node's workers; <see langword="null"/> if it does, or none has
    /// started yet.
    /// </summary>
    public string? Unconfined { get; init; }
}

/// <summary>The outcome of forming or joining a cluster.</summary>
/// <param name="Address">
/// The Akka.NET address of the member that was joined; this node's own if it formed the cluster.
/// </param>
/// <param name="WasMember">Whether the node already was a member, so that nothing changed.</param>
public sealed record JoinResult(string Address, bool WasMember)
{
    /// <summary>Whether the node was asked to form a cluster, and has joined the one that uses its store.</summary>
    public bool HasJoinedInstead { get; init; }
}

/// <summary>A member of the cluster.</summary>
/// <param name="Alias">
/// Its alias; <see langword="null"/> if it is not an Iridium node or has not said Hello yet.
/// </param>
/// <param name="Address">Its Akka.NET address.</param>
/// <param name="Status">Its Akka.Cluster status, such as <c>Up</c>.</param>
/// <param name="Roles">Its cluster roles.</param>
/// <param name="IsReachable">Whether the failure detector considers it reachable.</param>
/// <param name="IsSelf">Whether it is this node.</param>
/// <param name="IsLeader">Whether it is the cluster's leader.</param>
public sealed record ClusterMember(
    string? Alias,
    string Address,
    string Status,
    ImmutableArray<string> Roles,
    bool IsReachable,
    bool IsSelf,
    bool IsLeader
);
