using System.Collections.Immutable;
using Akka.Actor;
using Iridium.Actors.Engine.Protocol;

namespace Iridium.Actors.Engine.Membership;

/// <summary>
/// An immutable picture of the cluster, as this node sees it. Each new one is also published on the event stream.
/// </summary>
/// <remarks>
/// Reachability is the verdict of this node's own failure detector. Gossip's aggregate would make a healthy third node
/// take both ends of a broken link for unreachable.
/// </remarks>
/// <param name="Self">This node. It is reachable, and its address is local without clustering.</param>
internal sealed record ClusterView(Peer Self)
{
    /// <summary>Whether this node is, or was, a member of a cluster.</summary>
    public bool IsMember { get; init; }

    /// <summary>Whether this node's status has reached Up.</summary>
    public bool IsUp { get; init; }

    /// <summary>This node and every member that has said Hello and is not removed, the oldest first.</summary>
    public ImmutableArray<Peer> Nodes { get; init; } = [Self];

    /// <summary>Whether every member that is Up and has Iridium's role has said Hello.</summary>
    public bool IsComplete { get; init; } = true;

    /// <summary>All members that are neither downed nor exiting, including those that have not said Hello.</summary>
    public ImmutableArray<GossipMember> Members { get; init; } = [];

    /// <summary>
    /// The ids of the nodes that held leases when this node last read the store. Its own is there until it expires.
    /// </summary>
    public ImmutableHashSet<long> Leases { get; init; } = [];

    /// <summary>
    /// The nodes that this one reaches only through the store: for a standby all others, and for those the standbys.
    /// They have no part in membership or placement.
    /// </summary>
    public ImmutableArray<Peer> Relayed { get; init; } = [];

    /// <summary>The <see cref="Nodes"/> and the <see cref="Relayed"/> ones: whom an announcement must reach.</summary>
    public ImmutableArray<Peer> Everyone => Relayed.IsEmpty ? Nodes : [.. Nodes, .. Relayed];

    /// <summary>Whether a node that this one reaches only through the store runs the programs.</summary>
    public bool HasRelayedHolder => Relayed.Any(HasLease);

    /// <summary>The members as people see them, by address. It is empty without a cluster.</summary>
    public ImmutableArray<ClusterMember> Descriptions { get; init; } = [];

    /// <summary>The address of an older member that has this node's alias; otherwise null.</summary>
    public string? AliasHolder { get; init; }

    /// <summary>This node's unique address, as its row in the store has it.</summary>
    public MemberId SelfMember => new($"{Self.Address}", IsMember ? Self.Uid : 0);

    /// <summary>
    /// The node that does the cluster's background work: the oldest that holds a lease and is not drained.
    /// </summary>
    public Peer? Coordinator => Nodes.FirstOrDefault(AcceptsPrograms);

    /// <summary>Whether this is the oldest such node that has the application's handler of health events.</summary>
    public bool DeliversHealth =>
        Nodes.FirstOrDefault(peer => peer.Profile.HasHealthHandler && AcceptsPrograms(peer))?.Profile.Id
        == Self.Profile.Id;

    /// <summary>The nodes on which this node can have named programs activated.</summary>
    public IEnumerable<Peer> Hosts => Nodes.Where(IsHost);

    /// <summary>The nodes to which this node can send a request for a named program.</summary>
    public IEnumerable<Peer> Destinations => Relayed.IsEmpty || Hosts.Any() ? Hosts : Relayed.Where(IsHost);

    public bool IsHost(Peer peer) => peer.IsAvailable && AcceptsPrograms(peer);

    public bool HasLease(Peer peer) => Leases.Contains(peer.Profile.Id);

    /// <summary>Returns whether a node has said Hello to this one, and is reachable.</summary>
    public bool Reaches(NodeRecord node) => Find(node.Id) is { IsReachable: true };

    /// <summary>Returns whether a member is reachable and, if it has written a row, has also said Hello.</summary>
    /// <remarks>
    /// Akka.Cluster ignores gossip from unknown members. So a node whose known members were all lost before they told
    /// it of the new ones keeps replying to heartbeats, but never to Hello. A member without a row need not be a node.
    /// </remarks>
    public bool IsInContact(NodeRecord node) =>
        Find(node.Member) is { IsReachable: true } && (node.RenewedAt == default || Find(node.Id) is not null);

    /// <summary>Finds a node by alias, preferring one that is reachable and not leaving, then the oldest.</summary>
    public Peer? Find(string alias) =>
        Nodes.FirstOrDefault(node => node.Profile.Alias == alias && node.IsAvailable)
        ?? Nodes.FirstOrDefault(node => node.Profile.Alias == alias);

    public Peer? Find(long id) => Nodes.FirstOrDefault(node => node.Profile.Id == id);

    /// <summary>Finds the node that a request names by its <see cref="Peer.Name"/>.</summary>
    /// <remarks>A standby can join while a request for it is repeated, so a member keeps its unique name.</remarks>
    public Peer? FindRecipient(string name) =>
        name == Self.Profile.Alias ? Self : Find(name) ?? Everyone.FirstOrDefault(node => node.UniqueName == name);

    /// <summary>Finds a member or a relayed node.</summary>
    public Peer? FindAny(long id) => Everyone.FirstOrDefault(node => node.Profile.Id == id);

    public GossipMember? Find(MemberId id) => Members.FirstOrDefault(member => member.Id == id);

    public bool AcceptsPrograms(Peer peer) => peer.Profile.AcceptsNamedPrograms && HasLease(peer);
}

/// <summary>A member of Akka.Cluster, which need not be an Iridium node.</summary>
/// <param name="IsLeaving">Whether its status is Leaving.</param>
internal sealed record GossipMember(MemberId Id, bool IsReachable, bool IsLeaving = false);

/// <summary>An Iridium node of the cluster, or one that shares its store.</summary>
/// <param name="IsLeaving">Whether its status is Leaving, Exiting or Down.</param>
internal sealed record Peer(NodeProfile Profile, Address Address, bool IsReachable = true, bool IsLeaving = false)
{
    /// <summary>The incarnation of its actor system; 0 without clustering.</summary>
    public long Uid { get; init; }

    public MemberId Member => new($"{Address}", Uid);

    public bool IsAvailable => IsReachable && !IsLeaving;

    /// <summary>Whether it is one of the <see cref="ClusterView.Relayed"/> nodes.</summary>
    public bool IsRelayed { get; init; }

    /// <summary>How a request names it. Only members have distinct aliases.</summary>
    public string Name => IsRelayed ? UniqueName : Profile.Alias;

    public string UniqueName => $"{Profile.Alias}#{Profile.Id:x}";
}
