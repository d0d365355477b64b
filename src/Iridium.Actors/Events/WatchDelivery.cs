using Iridium.Actors.Routing;
using Iridium.Actors.Store;
using Microsoft.Extensions.Logging;

namespace Iridium.Actors.Events;

/// <summary>
/// Delivers the watches that are due, because a program or a call has ended or a pending call has been decided. The
/// node that has made one due does so at once, and the scheduler repeats what is left. A watch's key is the idempotency
/// key of its call, so several nodes may try. It is thread-safe.
/// </summary>
/// <remarks>
/// A pass reads one tenant's watches, so no tenant waits for another's. It leaves large arguments in the store. Those
/// are read for one watch of a tenant at a time, and the tenants take turns, which bounds the memory that they take.
/// </remarks>
internal sealed class WatchDelivery(
    StoreSession session,
    Transmitter transmitter,
    LimitOptions limits,
    TimeProvider time,
    ILogger logger
)
{
    /// <summary>Bounds the large arguments that a node holds in memory for all tenants together.</summary>
    public const int MaxLargeInFlight = 4;

    /// <summary>How long a pass waits for the deliveries of a page.</summary>
    public static readonly TimeSpan PageTimeout = TimeSpan.FromSeconds(1);

    /// <summary>Bounds the deliveries that one read of the store starts at once.</summary>
    private const int Page = 200;

    /// <summary>A pass stops reading at this number, so a tenant's backlog stays in the store.</summary>
    private const int MaxInFlightPerTenant = 1000;

    private readonly KeyedRuns<string> _passes = new(logger);
    private readonly KeyedRuns<string> _watches = new(logger);
    private readonly KeyedTurns _ofTenant = new(MaxInFlightPerTenant);
    private readonly KeyedTurns _largeOfTenant = new(1);
    private readonly KeyedTurns _largeOfNode = new(MaxLargeInFlight);

    /// <summary>Starts a pass over a tenant's due watches, or has the running one followed by another.</summary>
    public void Nudge(string tenant) => _ = _passes.Start(tenant, () => DeliverAsync(tenant));

    /// <summary>Starts a pass for each tenant that has due watches.</summary>
    public async Task NudgeAllAsync()
    {
        if (session.Store is not { } store)
            return;
        foreach (string tenant in await store.Watches.ListDueTenantsAsync().ConfigureAwait(false))
            Nudge(tenant);
    }

    /// <summary>Makes one pass over a tenant's due watches.</summary>
    /// <returns>Whether it has got to the last of them.</returns>
    public async Task<bool> DeliverAsync(string tenant)
    {
        try
        {
            string? after = null;
            while (session.Store is { } store && _ofTenant.CountOf(tenant) < MaxInFlightPerTenant)
            {
                IReadOnlyList<DueWatch> page = await store
                    .Watches.ListDueAsync(tenant, after, Page)
                    .ConfigureAwait(false);
                Task deliveries = Task.WhenAll(
                    page.Select(due => _watches.Start(due.Key, () => DeliverAsync(tenant, due, store), follows: false))
                );
                await deliveries.WaitAsync(PageTimeout, time).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
                if (page.Count < Page)
                    return true;
                after = page[^1].Key;
            }
        }
        catch (StoreUnavailableException)
        {
            // The watches stay due.
        }
        return false;
    }

    private async Task<bool> DeliverAsync(string tenant, DueWatch watch, ProgramStore store)
    {
        using KeyedTurns.Turn turn = await _ofTenant.TakeAsync(tenant).ConfigureAwait(false);
        if (watch.Small is { } small)
            return await TrySendAsync(small, store).ConfigureAwait(false);
        using KeyedTurns.Turn large = await _largeOfTenant.TakeAsync(tenant).ConfigureAwait(false);
        if (await TrySendLargeAsync(watch.Key, store).ConfigureAwait(false))
            return true;
        // The pause keeps watches that cannot be delivered from being read at full speed again and again.
        await Task.Delay(PageTimeout, time).ConfigureAwait(false);
        return false;
    }

    private async Task<bool> TrySendLargeAsync(string key, ProgramStore store)
    {
        using KeyedTurns.Turn turn = await _largeOfNode.TakeAsync("").ConfigureAwait(false);
        WatchRecord? watch = await store.Watches.FindAsync(key).ConfigureAwait(false);
        return watch is null || await TrySendAsync(watch, store).ConfigureAwait(false);
    }

    /// <returns>False if the watch stays due.</returns>
    private async Task<bool> TrySendAsync(WatchRecord watch, ProgramStore store)
    {
        IRequest call = watch.Notice
            ?? new Invoke(watch.Function, watch.Arguments, CallMode.OneWay) { IdempotencyKey = watch.IdempotencyKey };
        var target = new ProgramId(watch.Watched.Tenant, watch.Target);
        if (call is FailuresClosed && await store.FindProgramAsync(target).ConfigureAwait(false) is { } row)
            call = new FailuresClosed(row.Instance, row.DismissedFailures);
        // A watcher that was deleted is not created again.
        var request = new PendingRequest(target, call) { Creation = null, FailsWhenBusy = true };
        IResponse response = await transmitter
            .SendAsync(request, limits.CallTimeout, CancellationToken.None)
            .ConfigureAwait(false);
        bool isTemporary =
            response is Failed
            {
                Kind: FailureKind.Faulted or FailureKind.NodeUnavailable or FailureKind.StoreUnavailable
            };
        bool isFinal = response is Accepted or Done or Failed && !isTemporary;
        if (isFinal)
            await store.Watches.RemoveAsync(watch.Key).ConfigureAwait(false);
        return isFinal;
    }
}
