using System.IO.Hashing;
using System.Text;

namespace Iridium.Actors.Engine.Membership;

/// <summary>A change that one node makes to the row of another, or to its own at the end of a broken link.</summary>
/// <param name="Node">The row as it was read. A renewal since then voids the verdict, unless it is a removal.</param>
internal abstract record Verdict(NodeRecord Node)
{
    /// <summary>Ends a lease, so that other nodes take its programs.</summary>
    /// <param name="HasCrashed">
    /// Whether the node seems to have ended, which one of its programs can have caused.
    /// </param>
    public sealed record Revoke(NodeRecord Node, bool HasCrashed) : Verdict(Node);

    /// <summary>Removes a node from the cluster. A lease that it has can no longer be renewed.</summary>
    /// <param name="Reason">Completes the sentence "It is removed because".</param>
    public sealed record Remove(NodeRecord Node, string Reason) : Verdict(Node);

    /// <summary>Deletes a row that nobody needs.</summary>
    public sealed record Forget(NodeRecord Node) : Verdict(Node);
}

/// <summary>
/// Decides who holds a lease and who is a member. It runs inside one transaction, under the lock that serializes all
/// such decisions, so two nodes never remove each other. It has no I/O, clock or state.
/// </summary>
/// <remarks>
/// A wrong decision costs availability, never data: commits are fenced by their epochs. The design follows Orleans'
/// membership table, in which a node stops when it reads that it is dead.
/// </remarks>
/// <param name="MayRemove">
/// Whether the store decides removals for this cluster. Otherwise the application's own resolver does.
/// </param>
internal sealed record MembershipPolicy(ClusterView View, Observations Seen, MembershipOptions Options, bool MayRemove)
{
    /// <summary>
    /// How long a removed node can read its removal. One that was paused for longer has no lease when it wakes, and
    /// stops because the others have quarantined it.
    /// </summary>
    private static readonly TimeSpan RemovalRetention = TimeSpan.FromMinutes(10);

    private long Self => View.Self.Profile.Id;

    /// <summary>Returns the table, with a row without a lease for each member that has none.</summary>
    public static IReadOnlyList<NodeRecord> WithAllMembers(IReadOnlyList<NodeRecord> table, ClusterView view)
    {
        return
        [
            .. table,
            .. from member in view.Members
            where member.Id != view.SelfMember && !table.Any(row => IsRowOf(member.Id, row))
            select new NodeRecord(IdOf(member.Id), AliasOf(member.Id), member.Id),
        ];

        // A founder takes its lease before it is a member, and writes its uid with the next renewal.
        static bool IsRowOf(MemberId member, NodeRecord row) =>
            row.Member == member || (row.HasLease && row.Member == member with { Uid = 0 });

        static long IdOf(MemberId member) =>
            (long)(XxHash64.HashToUInt64(Encoding.UTF8.GetBytes($"{member.Address}#{member.Uid}")) >> 1);

        string AliasOf(MemberId member) =>
            view.Nodes.FirstOrDefault(peer => peer.Member == member)?.Profile.Alias ?? "";
    }

    /// <summary>Returns whether the table has removed this node. A missing row never means that.</summary>
    public static bool IsRemoved(IReadOnlyList<NodeRecord> table, ClusterView view) =>
        view.IsMember && table.Any(row => row.IsRemoved && row.Member == view.SelfMember);

    /// <summary>
    /// Returns a lease holder that keeps this node from taking a lease; null if it may take one. A node must reach
    /// every holder, so two clusters never share a store, and a node behind a broken link costs nobody a place.
    /// </summary>
    public static NodeRecord? FindBlocker(IReadOnlyList<NodeRecord> table, ClusterView view) =>
        table.Any(row => row.Id == view.Self.Profile.Id && row.HasLease)
            ? null
            : table.FirstOrDefault(row => row.HasLease && !view.Reaches(row));

    public IReadOnlyList<Verdict> Decide(IReadOnlyList<NodeRecord> table)
    {
        if (IsRemoved(table, View))
            return [];
        IReadOnlyList<NodeRecord> nodes = WithAllMembers(table, View);
        // Only a holder has shown that it is on the side which continues, so the others only revoke.
        bool isHolder = nodes.Any(node => node.Id == Self && node.HasLease);
        List<Verdict> verdicts = [];
        foreach (NodeRecord node in nodes.Where(node => node.Id != Self))
        {
            Verdict? verdict =
                node.HasLease ? CheckLease(node, nodes, isHolder)
                : isHolder ? CheckMembership(node, nodes)
                : null;
            if (verdict is not null)
                verdicts.Add(verdict);
        }
        // A revocation changes which links count, so they are examined at the next reading.
        if (isHolder && MayRemove && !verdicts.OfType<Verdict.Revoke>().Any())
            verdicts.AddRange(PartitionPolicy.Decide(nodes, Seen, Options));
        return verdicts;
    }

    /// <summary>Returns whether a node has missed two renewals.</summary>
    public bool IsSilent(NodeRecord node) => Seen.Of(node).TotalSilence > Options.MaxRenewalDelay;

    /// <summary>Returns whether a member's port refuses this node, and a majority of the ports accept it.</summary>
    public bool IsDead(NodeRecord node, IReadOnlyList<NodeRecord> nodes)
    {
        int others = nodes.Count(other =>
            other.Id != Self
            && View.Find(other.Member) is { IsReachable: true }
            && Seen.Ports.GetValueOrDefault(other.Id) == PortStatus.Open
        );
        return View.Find(node.Member) is not null
            && DeadProcessRule.IsDead(Seen.Ports.GetValueOrDefault(node.Id), View.Members.Length, alive: others + 1);
    }

    private Verdict.Revoke? CheckLease(NodeRecord node, IReadOnlyList<NodeRecord> nodes, bool isHolder)
    {
        if (HasExited(node) || (isHolder && IsDead(node, nodes) && !Seen.Revoked.Contains(node.Id)))
            return new Verdict.Revoke(node, HasCrashed: true);
        return HasLapsed(node) ? new Verdict.Revoke(node, HasCrashed: !View.Reaches(node)) : null;
    }

    /// <summary>Decides about a node that has no lease. No program waits for this.</summary>
    private Verdict? CheckMembership(NodeRecord node, IReadOnlyList<NodeRecord> nodes)
    {
        GossipMember? member = View.Find(node.Member);
        bool hasLeft = node.IsStopping && member is null;
        if (MayRemove && !node.IsRemoved && node.Member.Uid != 0 && !hasLeft)
            return FindReasonToRemove(node, member, nodes) is { } reason ? new Verdict.Remove(node, reason) : null;
        bool isObsolete = node.IsRemoved ? node.Age > RemovalRetention : hasLeft || HasLapsed(node);
        return isObsolete && member is null && !node.OwnsPrograms ? new Verdict.Forget(node) : null;
    }

    private string? FindReasonToRemove(NodeRecord node, GossipMember? member, IReadOnlyList<NodeRecord> nodes)
    {
        if (HasExited(node))
            return "its process has ended";
        bool isUnreachable = member is not { IsReachable: true };
        if (isUnreachable && node.IsStopping)
            return "it has stopped";
        if (isUnreachable && nodes.Any(other => Replaces(other, node)))
            return "a new node has its alias";
        return !View.IsInContact(node) && Seen.Of(node).Unreachable >= Options.UnreachableTimeout
            ? $"it has no lease, and has been unreachable for {Options.UnreachableTimeout.TotalSeconds} s"
            : null;
    }

    /// <remarks>
    /// The holder may instead be the predecessor, whose lease has outlived it. A view that has waited for the lock can
    /// even reach that one still, and lack the new node. But the predecessor has not written its row since.
    /// </remarks>
    private bool Replaces(NodeRecord holder, NodeRecord node) =>
        holder.HasLease && holder.Alias == node.Alias && View.Reaches(holder) && holder.RenewedAt >= node.RenewedAt;

    private bool HasLapsed(NodeRecord node) => Seen.Of(node).Silence > Options.LeaseDuration;

    /// <remarks>
    /// Neither sign is enough without the silence. A firewall can refuse connections to a running node, and two
    /// machines can both be configured with a loopback address. Without remoting, all processes of an application have
    /// one address, so only the silence is left, and it must last for a whole lease.
    /// </remarks>
    private bool HasExited(NodeRecord node)
    {
        bool isReplaced = node.Member.Address == View.SelfMember.Address;
        if (!node.Member.HasEndpoint)
            return isReplaced && Seen.Of(node).TotalSilence > Options.LeaseDuration;
        return (isReplaced || Seen.Ports.GetValueOrDefault(node.Id).IsRefusal()) && IsSilent(node);
    }
}
