using Iridium.Actors.Engine.Diagnostics;
using Iridium.Actors.Engine.Store;
using Iridium.Actors.Engine.Tenants;
using Iridium.Actors.Features.Events;
using Microsoft.Extensions.Logging;

namespace Iridium.Actors.Features.Schedules;

/// <summary>Publishes the due occurrences of schedules, within their tenants' limits. It is thread-safe.</summary>
internal sealed class SchedulePublisher(
    TenantRegistry tenants,
    InboxDelivery delivery,
    ClusterClock clock,
    ILogger logger
)
{
    private const int Page = 256;

    /// <summary>The deployments of one tenant in a pass. The rest wait, and so delay no other tenant.</summary>
    private const int MaxOfTenant = 32;

    /// <summary>What an occurrence costs its tenant, like a program's timer.</summary>
    private const int Fuel = 1000;

    /// <summary>An event, its run and its row in the inbox.</summary>
    private const int Bytes = 3 * EventLog.RowBytes;

    /// <summary>When a deployment that cannot publish is tried again, like an event that was turned away.</summary>
    private static readonly TimeSpan Postponement = TimeSpan.FromSeconds(30);

    /// <summary>Makes one pass over the deployments that are due.</summary>
    /// <returns>Whether any was within its tenant's limits.</returns>
    public async Task<bool> PublishDueAsync(ProgramStore store)
    {
        DateTimeOffset now = clock.Now;
        Dictionary<long, int> turns = [];
        bool hasPublished = false;
        IAsyncEnumerable<ScheduledDeployment> due = Paging
            .ReadAllAsync<ScheduledDeployment>(Page, last => store.Schedules.ListDueAsync(now, last, Page), default)
            .Where(TakeTurn);
        await foreach (ScheduledDeployment[] some in due.Chunk(2 * store.Database.Lanes).ConfigureAwait(false))
        {
            bool[] results = await Task.WhenAll(some.Select(one => TryPublishAsync(store, one))).ConfigureAwait(false);
            hasPublished |= results.Contains(true);
        }
        return hasPublished;

        bool TakeTurn(ScheduledDeployment one)
        {
            turns[one.TenantId] = turns.GetValueOrDefault(one.TenantId) + 1;
            return turns[one.TenantId] <= MaxOfTenant;
        }
    }

    private static string? FindReachedLimit(Tenant tenant) =>
        tenant.IsFull(StorageNeed.NewData) ? nameof(TenantLimits.MaxStoredBytes)
        : tenant.FuelDelay > Postponement ? nameof(TenantLimits.MaxFuelPerSecond)
        : null;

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
            foreach (string? target in await store.Schedules.PublishAsync(due, clock.Now).ConfigureAwait(false))
            {
                tenant.FuelRate?.Spend(Fuel);
                store.Database.Storage.Add(due.Tenant, target is null ? 0 : Bytes, Bytes);
                if (target is not null)
                    delivery.NudgeEvents(new ProgramId(due.Tenant, target));
            }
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
