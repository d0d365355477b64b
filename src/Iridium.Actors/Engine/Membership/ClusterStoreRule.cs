using Iridium.Actors.Engine.Protocol;

namespace Iridium.Actors.Engine.Membership;

/// <summary>
/// The founder's store is the cluster's. Each member learns its id from the others, and keeps it for life: if a member
/// with another store took over when the last proper one had gone, it would report every program as missing.
/// </summary>
internal static class ClusterStoreRule
{
    /// <summary>Returns the id of the cluster's store; null if this node does not know it yet.</summary>
    public static string? Find(ClusterView view)
    {
        NodeProfile self = view.Self.Profile;
        string? known = self.ClusterStoreId
            ?? view.Nodes.Select(peer => peer.Profile.ClusterStoreId).FirstOrDefault(id => id is not null);
        bool isFounder =
            view is { IsUp: true, IsComplete: true }
            && view.Nodes.FirstOrDefault(peer => peer.Profile.HasStore)?.Profile.Id == self.Id;
        return known ?? (isFounder ? self.StoreId : null);
    }
}
