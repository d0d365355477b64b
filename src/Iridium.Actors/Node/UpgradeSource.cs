using Iridium.Actors.Persistence;

namespace Iridium.Actors.Node;

/// <summary>Finds the version that a program should be upgraded to.</summary>
internal static class UpgradeSource
{
    /// <summary>Watches beyond this number are not checked against the new version.</summary>
    private const int MaxWatches = 10_000;

    /// <param name="version">The version that the program is on.</param>
    /// <returns>Null if the program is up to date, or has no deployment.</returns>
    public static async ValueTask<OfferedVersion?> FindAsync(
        NodeServices node,
        ProgramId id,
        string deployment,
        int version
    )
    {
        if (
            deployment.Length == 0
            || await node.Catalog.FindRolloutAsync(id.Tenant, deployment).ConfigureAwait(false) is not { } rollout
            || rollout.For(id).Version <= version
        )
            return null;
        StoredVersion target = await node
            .Catalog.GetVersionAsync(id.Tenant, rollout.For(id).Template.Hex)
            .ConfigureAwait(false);
        return await OfferAsync(node, id, target).ConfigureAwait(false);
    }

    public static async Task<OfferedVersion> OfferAsync(NodeServices node, ProgramId id, StoredVersion target)
    {
        IProgramStore store = await node.Session.GetAsync().ConfigureAwait(false);
        IReadOnlyList<WatchRecord> watches = await store.ListWatchesAsync(id, MaxWatches).ConfigureAwait(false);
        Tenant tenant = await node.Tenants.GetAsync(id.Tenant).ConfigureAwait(false);
        IEnumerable<string> required = await node
            .Hosts.ListRequiredAsync(tenant, target.Template.HostFunctions)
            .ConfigureAwait(false);
        return new OfferedVersion(
            target,
            [
                .. watches.Select(watch => new Call
                {
                    Function = watch.Function,
                    Arguments = watch.Arguments.ToByteString(),
                }),
            ],
            required.Except(node.Host.Names).FirstOrDefault()
        );
    }

    /// <summary>
    /// Offers active programs the versions of their deployments. When the task completes, their next requests wait for
    /// the upgrade.
    /// </summary>
    public static async Task OfferAsync(NodeServices node, IReadOnlyList<NodeActor.Child> programs)
    {
        node.Catalog.InvalidateDeployments();
        foreach (
            IGrouping<(string Tenant, string Name), NodeActor.Child> deployment in programs.GroupBy(child =>
                (child.Activation.Id.Tenant, child.Activation.Template.Deployment)
            )
        )
        {
            // One read fills the cache for all.
            if (
                await node.Catalog.FindRolloutAsync(deployment.Key.Tenant, deployment.Key.Name).ConfigureAwait(false)
                is null
            )
                continue;
            await Parallel
                .ForEachAsync(deployment, async (child, _) =>
                {
                    Activation activation = child.Activation;
                    if (
                        await FindAsync(node, activation.Id, deployment.Key.Name, activation.Template.Version)
                            .ConfigureAwait(false)
                        is not { } offer
                    )
                        return;
                    activation.Offer(offer);
                    child.Actor.Tell(new VmActor.Continue(), Akka.Actor.ActorRefs.NoSender);
                })
                .ConfigureAwait(false);
        }
    }
}
