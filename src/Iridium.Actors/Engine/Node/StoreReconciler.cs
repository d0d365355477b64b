using System.Diagnostics;
using Akka.Actor;
using Iridium.Actors.Engine.Activations;
using Iridium.Actors.Engine.Diagnostics;
using Iridium.Actors.Engine.Routing;
using Iridium.Actors.Engine.Store;
using Iridium.Actors.Engine.Tenants;
using Iridium.Actors.Features.Deployments;
using Microsoft.Extensions.Logging;

namespace Iridium.Actors.Engine.Node;

/// <summary>
/// Compares what a node has in memory with the store, for the <see cref="PlacementMachine"/>. It is thread-safe.
/// </summary>
internal sealed class StoreReconciler(
    StoreSession session,
    ProgramCatalog catalog,
    TenantRegistry tenants,
    UpgradeSource upgrades,
    Transmitter transmitter,
    ILogger logger
)
{
    /// <summary>Bounds the list of ids in one query, however many programs are active.</summary>
    private const int Page = 1000;

    /// <summary>Bounds the burst of activations when an audit finds many orphans.</summary>
    private const int MaxWaking = 256;

    /// <summary>
    /// How many idle programs a deploy upgrades at once. The others upgrade when they next have work, as passivated
    /// ones do. Otherwise 10,000 upgrades would keep the tenant's calls waiting for a minute (benchmark <c>move</c>).
    /// </summary>
    private const int MaxEagerUpgrades = 256;

    /// <summary>Reads a tenant's settings and deployments again.</summary>
    public Task ReloadAsync(string tenant)
    {
        tenants[tenant].AnnouncedAt = Stopwatch.GetTimestamp();
        tenants[tenant].Supplied.Invalidate();
        tenants[tenant].Invalidate();
        return tenants.ReloadAsync(tenants[tenant]);
    }

    /// <inheritdoc cref="Protocol.ConfirmRevision"/>
    public async Task ConfirmAsync()
    {
        await session.RefreshAsync().ConfigureAwait(false);
        await tenants.ApplyRevisionsAsync().ConfigureAwait(false);
        await session.RefreshAsync().ConfigureAwait(false);
    }

    /// <summary>Notes an announced deletion, so that this node's next request is one for the successor.</summary>
    public void NoteDeletion(string tenant, long number)
    {
        transmitter.LatestDeletion.Raise(number);
        NoteChange(tenant);
    }

    /// <inheritdoc cref="Tenant.Invalidate"/>
    public void NoteChange(string tenant) => tenants[tenant].Invalidate();

    /// <summary>Offers active programs the versions of their deployments.</summary>
    /// <returns>
    /// <see cref="Done"/> if their next requests wait for the upgrade, <see cref="Busy"/> if the store is unavailable,
    /// and <see cref="Failed"/> if a version is damaged.
    /// </returns>
    public async Task<IResponse> OfferUpgradesAsync(ActiveProgram[] programs)
    {
        try
        {
            var deployments = programs.GroupBy(one => (one.Id.Tenant, Name: one.Activation.Template.Deployment));
            foreach (var deployment in deployments.Where(group => group.Key.Name.Length > 0))
            {
                (string tenant, string name) = deployment.Key;
                // One read serves them all.
                if (await catalog.FindLatestAsync(tenant, name).ConfigureAwait(false) is not null)
                    await OfferInTurnAsync(tenants[tenant], deployment).ConfigureAwait(false);
            }
            return new Done();
        }
        catch (IridiumException passing) when (passing is StoreUnavailableException or ProgramNotFoundException)
        {
            return new Busy(passing.Message);
        }
        catch (Exception damage) when (damage is StoreDamagedException or InvalidDataException)
        {
            logger.OperationFailed(damage, "Reading a new version");
            return new Failed(FailureKind.Faulted, damage.Message);
        }

        // An announcement is repeated while it has no reply. Its copies wait here, and then find little left to do.
        async Task OfferInTurnAsync(Tenant tenant, IEnumerable<ActiveProgram> instances)
        {
            using var permit = await SemaphorePermit.TakeAsync(tenant.OfferPermit, default).ConfigureAwait(false);
            // Each copy must choose the same eager programs. It repeats the offers that are still in mailboxes, so a
            // count of its own offers would upgrade more programs with each copy.
            var byAge = instances.OrderBy(program => program.Activation.Number).Index();
            await Parallel
                .ForEachAsync(byAge, (one, _) => OfferAsync(one.Item, isEager: one.Index < MaxEagerUpgrades))
                .ConfigureAwait(false);
        }

        async ValueTask OfferAsync(ActiveProgram program, bool isEager)
        {
            Activation activation = program.Activation;
            Template current = activation.Template;
            // A rejected offer is renewed, because the watches and the host functions that it names may have changed.
            int offered = activation.Published.Rejection is null ? activation.Upgrade?.Version ?? 0 : 0;
            OfferedVersion? next = await upgrades
                .FindAsync(program.Id, current.Deployment, Math.Max(current.Version, offered))
                .ConfigureAwait(false);
            if (next is null)
                return;
            var actor = (IActorRef)program.Address;
            // During a release of the application, another node may serve what this one would have to reject.
            if (next.Obstacle is not null && next.Version > (activation.Published.Rejection?.Version ?? 0))
                actor.Tell(new ActivationCommand.Passivate(Passivation.Pressure), ActorRefs.NoSender);
            actor.Tell(new ActivationCommand.Offer(next, isEager), ActorRefs.NoSender);
        }
    }

    /// <summary>Finds the activations of deleted programs.</summary>
    /// <remarks>
    /// Only the store can tell them from those of a successor with the same name. Each is looked up, because an erasure
    /// or a batch deletes only some of a deployment's instances.
    /// </remarks>
    public async Task<List<ActiveProgram>> FindDeletedAsync(ActiveProgram[] named)
    {
        List<ActiveProgram> deleted = [];
        // A program whose creation is not committed has no row yet. The store fences its creation instead.
        ActiveProgram[] stored = Array.FindAll(named, program => program.Activation.IsStored);
        foreach (ActiveProgram[] page in stored.Chunk(Page))
        {
            ProgramStore store = await session.GetAsync().ConfigureAwait(false);
            long[] instances = [.. page.Select(program => program.Activation.Record.Instance)];
            HashSet<long> existing = [.. await store.Catalog.FindInstancesAsync(instances).ConfigureAwait(false)];
            deleted.AddRange(page.Where(program => !existing.Contains(program.Activation.Record.Instance)));
        }
        return deleted;
    }

    public async Task<IReadOnlyList<(long Instance, ProgramId Id)>> ListOwnedAsync(long node)
    {
        ProgramStore store = await session.GetAsync().ConfigureAwait(false);
        return await store.Leases.ListOwnedAsync(node).ConfigureAwait(false);
    }

    /// <returns>Whether each program was activated, or has ended.</returns>
    public async Task<bool> WakeAsync(ProgramId[] orphans)
    {
        bool isSettled = true;
        foreach (ProgramId[] page in orphans.Chunk(MaxWaking))
        {
            IResponse[] responses = await Task.WhenAll(page.Select(transmitter.WakeAsync)).ConfigureAwait(false);
            isSettled &= !responses.OfType<Busy>().Any();
        }
        return isSettled;
    }
}
