using Iridium.Actors.Delivery;
using Iridium.Actors.Persistence;
using Iridium.Actors.Protocol;

namespace Iridium.Actors.Node;

/// <summary>
/// Delivers the watches that are due, because a program or a call has ended or a pending call has been decided. The
/// node that has made one due does so at once, and the scheduler repeats what is left. A watch's key is the idempotency
/// key of its call, so several nodes may try. It is thread-safe.
/// </summary>
/// <remarks>
/// A pass reads one tenant's watches, so no tenant waits for another's. It leaves large arguments in the store. Those
/// are read for one watch of a tenant at a time, and the tenants take turns, which bounds the memory that they take.
/// </remarks>
internal sealed class WatchDelivery(StoreSession session, Transmitter transmitter, TimeSpan timeout, TimeProvider time)
{
    private const int Page = 200;

    private const int MaxInFlightPerTenant = 1000;

    private const int MaxLargeInFlight = 4;

    /// <summary>How long a pass waits for a page before it reads the next.</summary>
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(1);

    private readonly Dictionary<string, Lane> _lanes = [];
    private readonly SemaphoreSlim _largeTurns = new(MaxLargeInFlight);

    /// <summary>Starts a pass over a tenant's due watches, or has the running one followed by another.</summary>
    public void Nudge(string tenant)
    {
        Lane lane = Enter(tenant);
        if (Interlocked.Increment(ref lane.Nudges) == 1)
            _ = Task.Run(() => RunAsync(lane));
        else
            Leave(lane);
    }

    /// <summary>Starts a pass for each tenant that has due watches.</summary>
    public async Task NudgeAllAsync()
    {
        if (session.Store is not { } store)
            return;
        foreach (string tenant in await store.Watches.ListDueTenantsAsync().ConfigureAwait(false))
            Nudge(tenant);
    }

    /// <summary>Makes one pass over a tenant's due watches.</summary>
    public async Task DeliverAsync(string tenant)
    {
        Lane lane = Enter(tenant);
        try
        {
            string? after = null;
            while (session.Store is { } store && lane.InFlight.Count < MaxInFlightPerTenant)
            {
                IReadOnlyList<DueWatch> page = await store
                    .Watches.ListDueAsync(tenant, after, Page)
                    .ConfigureAwait(false);
                Task deliveries = Task.WhenAll(page.Select(watch => Start(lane, watch, store)));
                await deliveries.WaitAsync(Patience, time).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
                if (page.Count < Page)
                    return;
                after = page[^1].Key;
            }
        }
        catch (StoreUnavailableException)
        {
            // The watches stay due.
        }
        finally
        {
            Leave(lane);
        }
    }

    private async Task RunAsync(Lane lane)
    {
        for (int seen = 1; seen > 0; seen = Interlocked.Add(ref lane.Nudges, -seen))
            await DeliverAsync(lane.Tenant).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        Leave(lane);
    }

    /// <summary>Returns the delivery of a watch, which another pass may have started.</summary>
    private Task Start(Lane lane, DueWatch watch, ProgramStore store)
    {
        lock (_lanes)
        {
            if (lane.InFlight.TryGetValue(watch.Key, out Task? running))
                return running;
            lane.Users++;
            Task delivery = Task.Run(() => DeliverAsync(lane, watch, store));
            lane.InFlight.Add(watch.Key, delivery);
            return delivery;
        }
    }

    private async Task DeliverAsync(Lane lane, DueWatch watch, ProgramStore store)
    {
        try
        {
            if (watch.Small is { } small)
                await TrySendAsync(small, store).ConfigureAwait(false);
            else
                await DeliverLargeAsync(lane, watch.Key, store).ConfigureAwait(false);
        }
        finally
        {
            lock (_lanes)
                lane.InFlight.Remove(watch.Key);
            Leave(lane);
        }
    }

    private async Task DeliverLargeAsync(Lane lane, string key, ProgramStore store)
    {
        await lane.LargeTurn.WaitAsync().ConfigureAwait(false);
        try
        {
            // The pause keeps watches that cannot be delivered from being read at full speed again and again.
            if (!await TrySendLargeAsync(key, store).ConfigureAwait(false))
                await Task.Delay(Patience, time).ConfigureAwait(false);
        }
        finally
        {
            lane.LargeTurn.Release();
        }
    }

    private async Task<bool> TrySendLargeAsync(string key, ProgramStore store)
    {
        await _largeTurns.WaitAsync().ConfigureAwait(false);
        try
        {
            WatchRecord? watch = await store.Watches.FindAsync(key).ConfigureAwait(false);
            return watch is null || await TrySendAsync(watch, store).ConfigureAwait(false);
        }
        finally
        {
            _largeTurns.Release();
        }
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
            .SendAsync(request, timeout, CancellationToken.None)
            .ConfigureAwait(false);
        bool isFinal =
            response
            is Accepted
                or Done
                or Failed
                {
                    Kind: not (FailureKind.Faulted or FailureKind.NodeUnavailable or FailureKind.StoreUnavailable)
                };
        if (isFinal)
            await store.Watches.RemoveAsync(watch.Key).ConfigureAwait(false);
        return isFinal;
    }

    /// <summary>Returns a tenant's lane, which exists until everyone who has entered it has left it.</summary>
    private Lane Enter(string tenant)
    {
        lock (_lanes)
        {
            if (!_lanes.TryGetValue(tenant, out Lane? lane))
            {
                lane = new Lane(tenant);
                _lanes.Add(tenant, lane);
            }
            lane.Users++;
            return lane;
        }
    }

    private void Leave(Lane lane)
    {
        lock (_lanes)
        {
            lane.Users--;
            if (lane.Users == 0)
                _lanes.Remove(lane.Tenant);
        }
    }

    /// <summary>One tenant's passes and deliveries.</summary>
    private sealed class Lane(string tenant)
    {
        /// <summary>The nudges that no pass has begun after.</summary>
        public int Nudges;

        public string Tenant => tenant;

        public int Users { get; set; }

        public Dictionary<string, Task> InFlight { get; } = [];

        public SemaphoreSlim LargeTurn { get; } = new(1);
    }
}
