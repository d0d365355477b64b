using System.Collections.Immutable;

namespace Iridium.Actors.Persistence;

/// <summary>A node that has registered in the store to find its cluster.</summary>
/// <param name="Node">Its identity, and the age of its heartbeat.</param>
/// <param name="IsAdmitted">Whether it is a member of the store's cluster. Otherwise it is still joining.</param>
/// <param name="Problem">Why it has not joined, for operators; otherwise null.</param>
internal sealed record MemberRecord(NodeRecord Node, bool IsAdmitted, string? Problem);

/// <summary>What a node knows when it writes its heartbeat.</summary>
/// <param name="WasAdmitted">Whether an earlier heartbeat found the node admitted.</param>
internal sealed record MemberSituation(NodeRecord Self, bool WasAdmitted)
{
    /// <summary>The addresses of its Akka.NET cluster, including its own; empty if it has joined none.</summary>
    public ImmutableHashSet<string> Cluster { get; init; } = [];

    /// <summary>The ids of the nodes that its cluster has removed.</summary>
    public ImmutableHashSet<long> Removed { get; init; } = [];

    /// <summary>The ids of the nodes whose cluster ports accepted a connection at the latest attempt.</summary>
    public ImmutableHashSet<long> Listening { get; init; } = [];

    /// <summary>How long it has reached the store without a failure, since it started or joined a cluster.</summary>
    public TimeSpan Observed { get; init; }
}

internal enum MemberAction
{
    /// <summary>The store's cluster is alive, and the node must join it.</summary>
    Join,

    /// <summary>The store has no live cluster, so the node's own becomes it.</summary>
    Found,

    /// <summary>The node is a member of the store's cluster.</summary>
    Stay,

    /// <summary>The store's cluster continues without the node, which must stop.</summary>
    Stop,

    /// <summary>The other side of a partition may decide first, so the node must ask again.</summary>
    Wait,
}

/// <param name="Evicted">The rows to delete.</param>
internal sealed record MemberDecision(MemberAction Action, IReadOnlyList<long> Evicted);

/// <summary>
/// Decides how a node enters the store's cluster. Decisions are made under one lock, and keep one invariant: all
/// admitted rows belong to the same cluster. A member whose row was deleted stops, so a wrong guess that a cluster is
/// dead costs a restart and never splits it.
/// </summary>
internal static class MembershipPolicy
{
    public static readonly TimeSpan HeartbeatInterval = TimeSpan.FromSeconds(1);

    /// <summary>
    /// After an outage of the store all heartbeats are old, and live members need this long to renew theirs.
    /// </summary>
    public static readonly TimeSpan Grace = 3 * HeartbeatInterval;

    /// <summary>
    /// How long a node that still listens may be silent. It can be starved of CPU, or be waiting for a dead connection
    /// to time out.
    /// </summary>
    public static readonly TimeSpan MaxSilence = TimeSpan.FromSeconds(40);

    public static MemberDecision Decide(MemberSituation situation, IReadOnlyList<MemberRecord> rows)
    {
        MemberRecord[] others = [.. rows.Where(row => row.Node.Id != situation.Self.Id)];
        if (rows.Any(row => row.Node.Id == situation.Self.Id && row.IsAdmitted))
            return Stay();
        if (situation.WasAdmitted)
            return new MemberDecision(MemberAction.Stop, []);
        MemberRecord[] members = [.. others.Where(row => row.IsAdmitted)];
        if (members.Any(row => IsInCluster(row, situation)))
            return Stay();
        if (members.All(row => IsDead(row.Node, situation)))
            return new MemberDecision(MemberAction.Found, [.. members.Select(row => row.Node.Id)]);
        // A node that has just joined discovers the members one by one.
        return new MemberDecision(
            !situation.Cluster.IsEmpty && situation.Observed > Grace ? MemberAction.Stop : MemberAction.Join,
            []
        );

        MemberDecision Stay() =>
            new(MemberAction.Stay, [.. others.Where(row => IsGone(row, situation)).Select(row => row.Node.Id)]);
    }

    /// <summary>Decides whether a node's side of a partition continues, by evicting the other side.</summary>
    /// <param name="self">The node's id.</param>
    /// <param name="unreachable">The addresses of the members on the other side.</param>
    /// <param name="givesWay">Whether a majority that reaches the store still has time to decide first.</param>
    public static MemberDecision DecidePartition(
        long self,
        IReadOnlySet<string> unreachable,
        bool givesWay,
        IReadOnlyList<MemberRecord> rows
    )
    {
        NodeRecord[] members = [.. rows.Where(row => row.IsAdmitted).Select(row => row.Node)];
        if (!members.Any(member => member.Id == self))
            return new MemberDecision(MemberAction.Stop, []);
        NodeRecord[] others = [.. members.Where(member => member.Id != self && unreachable.Contains(member.Address))];
        bool areOthersLiveMajority = 2 * others.Count(member => member.Age <= Grace) > members.Length;
        return givesWay && areOthersLiveMajority
            ? new MemberDecision(MemberAction.Wait, [])
            : new MemberDecision(MemberAction.Stay, [.. others.Select(member => member.Id)]);
    }

    private static bool IsInCluster(MemberRecord row, MemberSituation situation) =>
        row.Node.Address != situation.Self.Address
        && situation.Cluster.Contains(row.Node.Address)
        && !situation.Removed.Contains(row.Node.Id);

    private static bool IsGone(MemberRecord row, MemberSituation situation)
    {
        bool isPredecessor = row.IsAdmitted && row.Node.Address == situation.Self.Address;
        bool isSilent = row.Node.Age > MaxSilence && situation.Observed > Grace;
        bool isMember = row.IsAdmitted && IsInCluster(row, situation);
        return situation.Removed.Contains(row.Node.Id) || isPredecessor || (isSilent && !isMember);
    }

    /// <remarks>
    /// Having this node's address is no proof of death: two machines can both be configured with a loopback address.
    /// </remarks>
    private static bool IsDead(NodeRecord node, MemberSituation situation) =>
        situation.Removed.Contains(node.Id)
        || LocalProcesses.HasExited(node.Process)
        || (
            situation.Observed > Grace
            && node.Age > (situation.Listening.Contains(node.Id) ? MaxSilence : LeasePolicy.Duration)
        );
}
