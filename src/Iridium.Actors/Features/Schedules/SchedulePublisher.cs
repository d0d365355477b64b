using System.Collections.Concurrent;
using Iridium.Actors.Engine.Diagnostics;
using Iridium.Actors.Engine.Store;
using Iridium.Actors.Engine.Tenants;
using Iridium.Actors.Features.Events;
using Microsoft.Extensions.Logging;

namespace Iridium.Actors.Features.Schedules;

/// <summary>Publishes the due occurrences of schedules, within their tenants' limits. It is thread-safe.</summary>
/// <remarks>
/// Each tenant has a pass of its own, with one transaction at a time, as it has for its other events. One whose
/// schedules occur faster than they can be published only falls behind itself.
/// </remarks>
internal sealed class SchedulePublisher(
    TenantRegistry tenants,
    EventPublisher publisher,
    ClusterClock clock,
    ILogger logger
)
{
    private const int Page = 256;

    /// <summary>When a deployment that cannot publish is tried again, like an event that was turned away.</summary>
    private static readonly TimeSpan Postponement = TimeSpan.FromSeconds(30);

    /// <summary>Thousands of tenants can be due at midnight, and must not all wait at the store.</summary>
    private readonly FairSemaphore<string> _turns = new(permits: 8);

    /// <summary>The passes that <see cref="StartDueAsync"/> has started, by the ids of their tenants.</summary>
    private readonly ConcurrentDictionary<long, Task> _passes = [];

    /// <summary>Starts a pass for each tenant that is due, unless its previous one is still running.</summary>
    public async Task StartDueAsync(ProgramStore store)
    {
        foreach (long ended in _passes.Where(pass => pass.Value.IsCompleted).Select(pass => pass.Key))
            _passes.TryRemove(ended, out _);
        await foreach (var ofTenant in ListDue(store, except: [.. _passes.Keys]).ConfigureAwait(false))
            _passes[ofTenant.Key] = ObserveAsync(PassAsync(store, ofTenant));

        // The store's session reports an outage, and the occurrences stay due.
        static async Task ObserveAsync(Task pass) => await pass.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    /// <summary>Makes one pass over the deployments that are due, and waits for it.</summary>
    /// <returns>Whether any was within its tenant's limits.</returns>
    public async Task<bool> PublishDueAsync(ProgramStore store)
    {
        bool hasPublished = false;
        await foreach (var ofTenant in ListDue(store, except: []).ConfigureAwait(false))
            hasPublished |= await PassAsync(store, ofTenant).ConfigureAwait(false);
        return hasPublished;
    }

    private static string? FindReachedLimit(Tenant tenant) =>
        tenant.IsFull(StorageNeed.NewData) ? nameof(TenantLimits.MaxStoredBytes)
        : tenant.FuelDelay > Postponement ? nameof(TenantLimits.MaxFuelPerSecond)
        : null;

    private IAsyncEnumerable<IGrouping<long, ScheduledDeployment>> ListDue(ProgramStore store, long[] except)
    {
        DateTimeOffset now = clock.Now;
        return Paging
            .ReadAllAsync<ScheduledDeployment>(
                Page,
                last => store.Schedules.ListDueAsync(now, last, Page, except),
                default
            )
            .GroupBy(one => one.TenantId);
    }

    private async Task<bool> PassAsync(ProgramStore store, IEnumerable<ScheduledDeployment> ofTenant)
    {
        bool hasPublished = false;
        foreach (ScheduledDeployment due in ofTenant)
        {
            using var turn = await _turns.TakeAsync(due.Tenant).ConfigureAwait(false);
            hasPublished |= await TryPublishAsync(store, due).ConfigureAwait(false);
        }
        return hasPublished;
    }

    private async Task<bool> TryPublishAsync(ProgramStore store, ScheduledDeployment due)
    {
        try
        {
            Tenant tenant = await tenants.GetAsync(due.Tenant).ConfigureAwait(false);
            await tenant.IsFullAsync(StorageNeed.NewData).ConfigureAwait(false);
            if (FindReachedLimit(tenant) is { } limit)
            {
                if (tenant.Log.Admits(logger, due.Tenant, limit))
                    logger.SchedulesWait(due.Name, due.Tenant, limit);
                await store.Schedules.PostponeAsync(due, clock.Now + Postponement).ConfigureAwait(false);
                return false;
            }
            if (tenant.FuelDelay > TimeSpan.Zero)
                return false;
            DateTimeOffset now = clock.Now;
            List<(StoredEvent Event, Publication Publication)> page;
            do
            {
                long latestDeletion = store.Database.LatestDeletion.Value ?? 0;
                page = await store.Schedules.PublishAsync(due, now).ConfigureAwait(false);
                page.ForEach(one => publisher.Deliver(store, tenant, one.Event, one.Publication, latestDeletion));
            } while (page.Count == ScheduleTable.MaxOccurrences);
            return true;
        }
        // One damaged row must not keep the schedules behind it from running.
        catch (Exception failure) when (failure is not (StoreUnavailableException or ObjectDisposedException))
        {
            logger.OperationFailed(failure, $"A schedule of '{due.Name}' of tenant {due.Tenant}");
            await store.Schedules.PostponeAsync(due, clock.Now + Postponement).ConfigureAwait(false);
            return false;
        }
    }
}
