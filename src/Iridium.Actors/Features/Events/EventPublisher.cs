using System.Runtime.CompilerServices;
using Iridium.Actors.Engine.Store;
using Iridium.Actors.Engine.Tenants;

namespace Iridium.Actors.Features.Events;

/// <summary>
/// Stores events, and starts their delivery. Those that a tenant publishes during a transaction share the next one, in
/// their order. It is thread-safe.
/// </summary>
internal sealed class EventPublisher(
    StoreSession session,
    TenantRegistry tenants,
    InboxDelivery delivery,
    ClusterClock clock
)
{
    /// <summary>A transaction takes no further event beyond these sizes, because it delays others on SQLite.</summary>
    private const int MaxBatchBytes = 4 << 20,
        MaxBatchEvents = EventFanout.MaxRoutes;

    /// <summary>About what writing the run and the inbox's row for one handler takes.</summary>
    private static readonly TimeSpan RouteTime = TimeSpan.FromMilliseconds(0.2);

    private static readonly TimeSpan MaxDebtOfClients = TimeSpan.FromSeconds(1);

    /// <summary>The longest that a client's event waits behind those that wait for fuel.</summary>
    private static readonly TimeSpan FuelPause = TimeSpan.FromMilliseconds(50);

    /// <summary>The events of each tenant that is being written for.</summary>
    private readonly Dictionary<string, List<Pending>> _queues = [];

    /// <summary>Completes when the event is committed, or its id is known.</summary>
    /// <param name="published">It must be valid. Only the node may give it a reserved type.</param>
    /// <param name="cancellationToken">Ends the wait. The event is dropped unless it is being written.</param>
    /// <exception cref="ProgramSuspendedException">The tenant has been moved.</exception>
    /// <exception cref="QuotaExceededException">The tenant would store more than it may.</exception>
    /// <exception cref="IdempotencyKeyConflictException">Its id is that of another event.</exception>
    public Task<Publication> PublishAsync(
        string tenant,
        StoredEvent published,
        CancellationToken cancellationToken = default
    ) => PublishAllAsync(tenant, [published], cancellationToken).FirstAsync(CancellationToken.None).AsTask();

    /// <summary>Publishes events in their order, in few transactions. None is stored after a rejected one.</summary>
    /// <inheritdoc cref="PublishAsync" path="/exception"/>
    public async IAsyncEnumerable<Publication> PublishAllAsync(
        string tenant,
        IEnumerable<StoredEvent> events,
        [EnumeratorCancellation] CancellationToken cancellationToken
    )
    {
        cancellationToken.ThrowIfCancellationRequested();
        Pending[] all =
        [
            .. events.Select(one => new Pending { Event = one, Bytes = EventLog.RowBytes + one.CalculateSize() }),
        ];
        for (int index = 1; index < all.Length; index++)
            all[index - 1].Next = all[index];
        bool isFirst;
        lock (_queues)
        {
            isFirst = _queues.TryAdd(tenant, []);
            _queues[tenant].AddRange(all);
        }
        if (isFirst)
            _ = Task.Run(() => DrainAsync(tenant), CancellationToken.None);
        try
        {
            foreach (Pending pending in all)
                yield return await pending.Task.WaitAsync(cancellationToken).ConfigureAwait(false);
        }
        finally
        {
            // While the store is slow, clients that give up and try again would otherwise fill the node's memory. The
            // lock keeps a batch from taking a later event without an earlier one.
            lock (_queues)
                Array.ForEach(all, pending => pending.Event = null);
        }
    }

    /// <summary>Admits the event that a deployment is enabled. Call it before the change that publishes it.</summary>
    /// <remarks>A full tenant can still deploy, but could queue runs without end by switching off and on.</remarks>
    /// <exception cref="QuotaExceededException">The tenant has reached its ceiling.</exception>
    public async Task AdmitEnablingAsync(ProgramStore store, string tenant, string deployment)
    {
        string subject = $"'{deployment}' was not enabled, because the event that reports it";
        if ((await tenants.GetAsync(tenant).ConfigureAwait(false)).Limits.MaxStoredBytes is { } limit)
            await store
                .Database.Storage.RequireRoomAsync(tenant, EventLog.RowBytes, StorageCount.CeilingOf(limit), subject)
                .ConfigureAwait(false);
    }

    /// <summary>Charges an event that has just been committed, and starts its delivery.</summary>
    /// <param name="latestDeletion">See <see cref="InboxPage.LatestDeletion"/>.</param>
    public void Deliver(
        ProgramStore store,
        Tenant owner,
        StoredEvent published,
        Publication publication,
        long latestDeletion
    )
    {
        // An event is unfinished work until its runs have ended, and history from then on.
        long size = published.CalculateSize() + EventLog.RowBytes * (1 + 2L * publication.Routes.Length);
        store.Database.Storage[owner.Name].Add(publication.Routes.Length > 0 ? size : 0, size);
        // A client does not wait for fuel, so its debt could otherwise stop the tenant's programs for hours.
        if (published.IsOccurrence)
            owner.Pay(RouteTime);
        else if (IsOfProgram(published) || !(owner.FuelRate?.Delay > MaxDebtOfClients))
            owner.Pay(publication.Routes.Length * RouteTime);
        delivery.Deliver(owner.Name, publication, latestDeletion);
    }

    private static bool IsOfProgram(StoredEvent published) =>
        published.Source.StartsWith(EventNames.ProgramSourcePrefix, StringComparison.Ordinal);

    /// <remarks>
    /// A run that publishes, or that waits for an event, must be able to finish, or such runs could fill the quota for
    /// good. The queued events count toward the ceiling, or a script or a client could add any number.
    /// </remarks>
    public static async Task RequireRoomAsync(ProgramStore store, Tenant owner, StoredEvent published)
    {
        if (owner.Limits.MaxStoredBytes is not { } limit)
            return;
        (string tenant, long bytes) = (owner.Name, EventLog.RowBytes + published.CalculateSize());
        try
        {
            await RequireAsync(IsOfProgram(published) ? StorageCount.CeilingOf(limit) : limit).ConfigureAwait(false);
        }
        catch (QuotaExceededException) when (!IsOfProgram(published))
        {
            if (!await store.Runs.HasWaitingAsync(tenant, published).ConfigureAwait(false))
                throw;
            await RequireAsync(StorageCount.CeilingOf(limit)).ConfigureAwait(false);
        }

        Task RequireAsync(long most) => store.Database.Storage.RequireRoomAsync(tenant, bytes, most, "The event");
    }

    private async Task DrainAsync(string tenant)
    {
        while (NextBatch(tenant) is [_, ..] batch)
        {
            try
            {
                await WaitForFuelAsync(tenants[tenant]).ConfigureAwait(false);
                await WriteAsync(tenant, batch).ConfigureAwait(false);
            }
            catch (Exception failure)
            {
                batch.ForEach(one => one.Pending.Fail(failure));
            }
        }
    }

    /// <summary>Holds back the events of programs until the fuel that their tenant owes now is paid off.</summary>
    /// <remarks>A hundred handlers can publish at once, and their fan-out is known only afterward.</remarks>
    private async Task WaitForFuelAsync(Tenant tenant)
    {
        TimeSpan owed = tenant.FuelRate?.Delay ?? TimeSpan.Zero;
        for (; owed > TimeSpan.Zero && tenant.FuelDelay > TimeSpan.Zero && !HasClient(); owed -= FuelPause)
            await Task.Delay(owed < FuelPause ? owed : FuelPause, tenant.Environment.Time).ConfigureAwait(false);

        bool HasClient()
        {
            lock (_queues)
                return _queues[tenant.Name].Exists(pending => pending.Event is { } one && !IsOfProgram(one));
        }
    }

    private List<(Pending Pending, StoredEvent Event)> NextBatch(string tenant)
    {
        List<(Pending, StoredEvent)> batch = [];
        lock (_queues)
        {
            List<Pending> queue = _queues[tenant];
            queue.RemoveAll(pending => pending.Task.IsCompleted || pending.Event is null);
            long bytes = 0;
            foreach (Pending pending in queue.TakeWhile(_ => bytes < MaxBatchBytes && batch.Count < MaxBatchEvents))
            {
                if (pending.Event is not { } published)
                    continue;
                batch.Add((pending, published));
                bytes += pending.Bytes;
            }
            if (batch.Count == 0)
                _queues.Remove(tenant);
        }
        return batch;
    }

    private async Task WriteAsync(string tenant, List<(Pending Pending, StoredEvent Event)> batch)
    {
        ProgramStore store = await session.GetAsync().ConfigureAwait(false);
        Tenant owner = await tenants.GetAsync(tenant).ConfigureAwait(false);
        foreach (
            (Pending pending, StoredEvent published) in batch.Where(one =>
                one.Pending is { IsAdmitted: false, Task.IsCompleted: false }
            )
        )
        {
            try
            {
                await RequireRoomAsync(store, owner, published).ConfigureAwait(false);
                pending.IsAdmitted = true;
            }
            catch (QuotaExceededException full)
            {
                pending.Fail(full);
            }
        }
        batch.RemoveAll(one => !one.Pending.IsAdmitted);
        if (batch.Count == 0)
            return;
        long latestDeletion = store.Database.LatestDeletion.Value ?? 0;
        store.Events.Subscribers.Offer(tenant, tenants.FindView(tenant));
        List<Publication> written = await store
            .Events.AppendAsync(tenant, batch.ConvertAll(one => one.Event), clock.Now)
            .ConfigureAwait(false);
        foreach (((Pending pending, StoredEvent published), Publication publication) in batch.Zip(written))
        {
            Deliver(store, owner, published, publication, latestDeletion);
            if (publication.Rejection is { } rejection)
                pending.Fail(rejection);
            else
                pending.SetResult(publication);
        }
    }

    private sealed class Pending()
        : TaskCompletionSource<Publication>(TaskCreationOptions.RunContinuationsAsynchronously)
    {
        public StoredEvent? Event { get; set; }

        public long Bytes { get; init; }

        public bool IsAdmitted { get; set; }

        /// <summary>The event that must not be stored without this one.</summary>
        public Pending? Next { get; set; }

        public void Fail(Exception failure)
        {
            if (!TrySetException(failure))
                return;
            for (Pending? later = Next; later is not null; later = later.Next)
                later.TrySetCanceled();
        }
    }
}
