using Iridium.Actors.Persistence;

namespace Iridium.Actors.Node;

/// <summary>Finds the activations on this node whose deployment or tenant has been deleted.</summary>
/// <remarks>
/// Only the store can tell them from those of a successor with the same name. A deletion affects all programs that its
/// deployment had at the time, and so always the one that was activated first. Only that one is looked up, unless it
/// has been deleted.
/// </remarks>
internal static class DeletedActivations
{
    private const int Page = 1000;

    /// <param name="named">The activations of named programs.</param>
    public static async Task<List<NodeActor.Child>> FindAsync(NodeServices node, NodeActor.Child[] named)
    {
        // A program whose creation is not committed has no row yet. The store fences its creation instead.
        IGrouping<(string Tenant, string Deployment), NodeActor.Child>[] deployments =
        [
            .. named
                .Where(child => child.Activation.IsStored)
                .GroupBy(child => (child.Activation.Id.Tenant, child.Activation.Template.Deployment)),
        ];
        if (deployments.Length == 0)
            return [];
        IProgramStore store = await node.Session.GetAsync().ConfigureAwait(false);
        IEnumerable<NodeActor.Child> oldest = deployments.Select(children => children.MinBy(child => child.Number)!);
        HashSet<NodeActor.Child> deleted = new(
            await FindAsync(store, oldest).ConfigureAwait(false),
            ReferenceEqualityComparer.Instance
        );
        IEnumerable<NodeActor.Child> suspects = deployments
            .Where(children => children.Any(deleted.Contains))
            .SelectMany(children => children);
        return await FindAsync(store, suspects).ConfigureAwait(false);
    }

    private static async Task<List<NodeActor.Child>> FindAsync(
        IProgramStore store,
        IEnumerable<NodeActor.Child> children
    )
    {
        List<NodeActor.Child> deleted = [];
        foreach (NodeActor.Child[] page in children.Chunk(Page))
        {
            long[] instances = [.. page.Select(child => child.Activation.Record.Instance)];
            HashSet<long> existing = [.. await store.FindInstancesAsync(instances).ConfigureAwait(false)];
            deleted.AddRange(page.Where(child => !existing.Contains(child.Activation.Record.Instance)));
        }
        return deleted;
    }
}
