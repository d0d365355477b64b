using Iridium.Actors.Protocol;

namespace Iridium.Actors.Persistence;

/// <summary>
/// Decides which store is the cluster's when its nodes were given different ones. Nodes with the same view reach the
/// same result.
/// </summary>
internal static class StoreElection
{
    /// <summary>
    /// The store that is in use stays the cluster's, unless another one is better in one respect and no worse in the
    /// other: more nodes use it, or it has deployments. So neither a misconfigured oldest member nor a misconfigured
    /// newcomer disables the other nodes.
    /// </summary>
    /// <param name="nodes">The members, the oldest first.</param>
    /// <returns>The nodes that use the cluster's store; empty if no node has a store.</returns>
    public static NodeProfile[] Elect(IEnumerable<NodeProfile> nodes)
    {
        NodeProfile[][] stores =
        [
            .. nodes
                .Where(node => node.StoreId is not null)
                .OrderByDescending(node => node.AcceptsNamedPrograms)
                .ThenBy(node => node.IsStoreRejected)
                .GroupBy(node => node.StoreId, (_, users) => users.ToArray()),
        ];
        return stores.Length == 0
            ? []
            : stores.Aggregate((incumbent, challenger) => IsBetter(challenger, incumbent) ? challenger : incumbent);
    }

    public static bool HasDeployments(NodeProfile[] users) => users.Any(node => node.StoreHasDeployments);

    private static bool IsBetter(NodeProfile[] challenger, NodeProfile[] incumbent)
    {
        int nodes = challenger.Length.CompareTo(incumbent.Length);
        int content = HasDeployments(challenger).CompareTo(HasDeployments(incumbent));
        return nodes >= 0 && content >= 0 && nodes + content > 0;
    }
}
