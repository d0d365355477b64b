using Iridium.Actors.Routing;
using Iridium.Actors.Store;
using Iridium.Actors.Tenants;
using Microsoft.Extensions.Logging;

namespace Iridium.Actors.Events;

/// <summary>
/// Stores events, and starts their delivery. Those that a tenant publishes during a transaction share the next one, in
/// their order. It is thread-safe.
/// </summary>
internal sealed class EventPublisher(
    StoreSession session,
    TenantRegistry tenants,
    LatestDeletion deletions,
    EventDelivery delivery,
    ClusterClock clock,
    ILogger logger
)
{
    /// <summary>Writing a row for a handler takes as long as writing about this many bytes of its copy.</summary>
    private const int RowBytes = 16 << 10;

    /// <summary>A transaction takes no further event beyond this size, because it delays others on SQLite.</summary>
    private const int MaxBatchBytes = 4 << 20;

    /// <summary>What the copies of one event may take, including <see cref="RowBytes"/>.</summary>
    private const int MaxFanOutBytes = 64 << 20;

    /// <summary>The events for each tenant's next transactions.</summary>
    private readonly Dictionary<string, List<Publication>> _queues = [];
    private readonly KeyedRuns<string> _writes = new(logger);

    /// <summary>Completes when the event is committed, or its id is known.</summary>
    /// <param name="published">It must be valid. Only the node may give it a reserved type.</param>
    /// <param name="cancellationToken">Ends the wait. The event is dropped unless it is being written.</param>
    /// <exception cref="ProgramSuspendedException">The tenant has been moved.</exception>
    /// <exception cref="QuotaExceededException">The tenant would store more than it may.</exception>
    /// <exception cref="PayloadTooLargeException">It has too many handlers for its size.</exception>
    public async Task PublishAsync(string tenant, StoredEvent published, CancellationToken cancellationToken = default)
    {
        cancellationToken.ThrowIfCancellationRequested();
        var publication = new Publication { Event = published };
        lock (_queues)
        {
            if (_queues.TryGetValue(tenant, out List<Publication>? queue))
                queue.Add(publication);
            else
                _queues.Add(tenant, [publication]);
        }
        _ = _writes.Start(tenant, () => DrainAsync(tenant));
        try
        {
            await publication.Task.WaitAsync(cancellationToken).ConfigureAwait(false);
        }
        finally
        {
            // While the store is slow, clients that give up and try again would otherwise fill the node's memory.
            publication.Event = null;
        }
    }

    private async Task<bool> DrainAsync(string tenant)
    {
        List<Publication>? taken;
        lock (_queues)
            _queues.Remove(tenant, out taken);
        if (taken is null)
            return false;
        try
        {
            await WriteAsync(tenant, taken).ConfigureAwait(false);
        }
        catch (Exception failure)
        {
            taken.ForEach(publication => publication.TrySetException(failure));
        }
        return true;
    }

    /// <remarks>The subscribers are read after the events have arrived, so each deploy before that counts.</remarks>
    private async Task WriteAsync(string name, List<Publication> taken)
    {
        ProgramStore store = await session.GetAsync().ConfigureAwait(false);
        // Nobody can subscribe in a tenant that does not exist, and a late event must not bring back a deleted one.
        if (await store.Events.ReadSubscribersAsync(name).ConfigureAwait(false) is not var (id, subscribers))
        {
            taken.ForEach(publication => publication.SetResult());
            return;
        }
        long? maxStoredBytes = (await tenants.GetAsync(name).ConfigureAwait(false)).Limits.MaxStoredBytes;
        for (int next = 0; next < taken.Count; )
        {
            int first = next;
            DateTimeOffset now = clock.Now;
            List<(StoredEvent, EventRoute[])> batch = [];
            for (long bytes = 0; next < taken.Count && bytes < MaxBatchBytes; next++)
            {
                if (taken[next].Event is not { } published)
                    continue;
                EventRoute[] routes = EventPolicy.Route(published, subscribers, salt: now.UtcTicks);
                long copies = routes.Length * ((long)RowBytes + published.CalculateSize());
                bytes += RowBytes / 4 + copies;
                if (copies <= MaxFanOutBytes)
                    batch.Add((published, routes));
                else
                    taken[next].SetException(TooWide(published, routes.Length));
            }
            long deletion = deletions.Value ?? 0;
            var rows = await store.Events.AddAsync((id, name), batch, now, maxStoredBytes).ConfigureAwait(false);
            // An event behind one that is held follows when that is woken.
            foreach ((DeliveryRow row, _, long refusals) in rows.Where(added => added.Refusals <= 0))
                delivery.Nudge(new ProgramId(name, row.Route.Target), refusals < 0 ? (row, deletion) : null);
            taken[first..next].ForEach(publication => publication.TrySetResult());
        }
    }

    private static PayloadTooLargeException TooWide(StoredEvent published, int handlers) =>
        new(
            $"The event has {published.CalculateSize():N0} bytes and {handlers:N0} handlers. Each handler takes a "
                + $"copy and {RowBytes:N0} bytes, and the limit for all is {MaxFanOutBytes:N0}. Publish less data."
        )
        {
            Limit = "MaxEventFanOutBytes",
        };

    private sealed class Publication() : TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously)
    {
        public StoredEvent? Event { get; set; }
    }
}
