using Iridium.Actors.Cluster;

namespace Iridium.Actors.Persistence;

/// <summary>
/// Decides which nodes are alive, and so whether a store is free for this cluster. A wrong decision costs availability,
/// never data: commits are fenced by their epochs.
/// </summary>
internal static class LeasePolicy
{
    public static readonly TimeSpan RenewInterval = TimeSpan.FromSeconds(1);

    public static readonly TimeSpan Duration = TimeSpan.FromSeconds(6);

    /// <summary>
    /// A younger lease is renewed without regard to other nodes. Another cluster could take an older one for expired
    /// before the renewal commits.
    /// </summary>
    public static readonly TimeSpan MaxExtensionAge = Duration - 2 * RenewInterval;

    /// <summary>
    /// Returns whether a registered node has ended. A member never has, even if its lease is revoked.
    /// </summary>
    public static bool IsDead(NodeRecord node, ClusterView view)
    {
        if (view.Find(node.Id) is not null)
            return false;
        // One port belongs to one process, so one of two at the same address has replaced the other. If the node still
        // renews its lease, it is the successor, and the view is out of date.
        bool isReplaced =
            node.Age > 2 * RenewInterval
            && view.Nodes.Any(peer => peer.Address.HasGlobalScope && peer.Address.ToString() == node.Address);
        return isReplaced
            || view.Removed.Contains(node.Id)
            || node.HasExited
            || (node.Age > Duration && !view.MemberAddresses.Contains(node.Address));
    }

    /// <summary>Returns a node of another cluster that holds the store; null if this node may use it.</summary>
    public static NodeRecord? FindRival(IReadOnlyList<NodeRecord> nodes, ClusterView view) =>
        IsHeldByOwnCluster(nodes, view) ? null : nodes.FirstOrDefault(node => IsHolder(node, view));

    /// <summary>Returns whether this node or a member holds the store, so that no other cluster can claim it.</summary>
    public static bool IsHeldByOwnCluster(IReadOnlyList<NodeRecord> nodes, ClusterView view) =>
        nodes
            .Where(node => IsHolder(node, view))
            .Any(node =>
                view.Find(node.Id) is { } peer ? peer.IsReachable : view.MemberAddresses.Contains(node.Address)
            );

    private static bool IsHolder(NodeRecord node, ClusterView view) => node.Age <= Duration && !IsDead(node, view);
}
