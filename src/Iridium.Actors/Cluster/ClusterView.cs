using System.Collections.Immutable;
using Akka.Actor;
using Iridium.Actors.Protocol;

namespace Iridium.Actors.Cluster;

/// <summary>
/// An immutable picture of the cluster, as this node sees it. Each new one is also published on the event stream.
/// </summary>
/// <param name="Self">This node. It is reachable, and its address is local without clustering.</param>
internal sealed record ClusterView(Peer Self)
{
    /// <summary>Whether this node is, or was, a member of a cluster.</summary>
    public bool IsMember { get; init; }

    /// <summary>Whether this node's status has reached Up.</summary>
    public bool IsUp { get; init; }

    /// <summary>This node and every member that has said Hello and is not removed, the oldest first.</summary>
    public ImmutableArray<Peer> Nodes { get; init; } = [Self];

    /// <summary>Whether every reachable member that is Up and has Iridium's role has said Hello.</summary>
    public bool IsComplete { get; init; } = true;

    /// <summary>The addresses of all members, including those that have not said Hello.</summary>
    public ImmutableHashSet<string> MemberAddresses { get; init; } = [];

    /// <summary>The ids of the 1,000 nodes that were removed most recently.</summary>
    public ImmutableHashSet<long> Removed { get; init; } = [];

    /// <summary>The address of an older member that has this node's alias; otherwise null.</summary>
    public string? AliasHolder { get; init; }

    /// <summary>The node that does the cluster's background work: the oldest that can host programs.</summary>
    public Peer? Coordinator =>
        Nodes.FirstOrDefault(peer =>
            peer is { IsAvailable: true, Profile.AcceptsNamedPrograms: true }
            && !Self.Profile.RevokedNodes.Contains(peer.Profile.Id)
        );

    /// <summary>Finds a node by alias, preferring one that is reachable and not leaving, then the oldest.</summary>
    public Peer? Find(string alias) =>
        Nodes.FirstOrDefault(node => node.Profile.Alias == alias && node.IsAvailable)
        ?? Nodes.FirstOrDefault(node => node.Profile.Alias == alias);

    public Peer? Find(long id) => Nodes.FirstOrDefault(node => node.Profile.Id == id);
}

/// <summary>An Iridium node of the cluster.</summary>
/// <param name="Guardian">Its <c>/user/iridium</c> actor.</param>
/// <param name="IsLeaving">Whether its status is Leaving, Exiting or Down.</param>
internal sealed record Peer(
    NodeProfile Profile,
    Address Address,
    IActorRef Guardian,
    bool IsReachable = true,
    bool IsLeaving = false
)
{
    public bool IsAvailable => IsReachable && !IsLeaving;
}
