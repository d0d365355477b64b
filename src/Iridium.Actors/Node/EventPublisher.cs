using Iridium.Actors.Delivery;
using Iridium.Actors.Diagnostics;
using Iridium.Actors.Persistence;

namespace Iridium.Actors.Node;

/// <summary>
/// Stores events, and starts their delivery. Those that a tenant publishes during a transaction share the next one, in
/// their order. It is thread-safe.
/// </summary>
internal sealed class EventPublisher(
    StoreSession session,
    TenantRegistry tenants,
    LatestDeletion deletions,
    EventDelivery delivery,
    ClusterClock clock
)
{
    /// <summary>Writing a row for a handler takes as long as writing about this many bytes of its copy.</summary>
    private const int RowBytes = 16 << 10;

    /// <summary>A transaction takes no further event beyond this size, because it delays others on SQLite.</summary>
    private const int MaxBatchBytes = 4 << 20;

    /// <summary>What the copies of one event may take, including <see cref="RowBytes"/>.</summary>
    private const int MaxFanOutBytes = 64 << 20;

    /// <summary>The tenants that have a transaction in flight, each with the events for its next ones.</summary>
    private readonly Dictionary<string, Queue<Publication>> _queues = [];

    /// <summary>Completes when the event is committed, or its id is known.</summary>
    /// <param name="published">It must be valid. Only the node may give it a reserved type.</param>
    /// <exception cref="QuotaExceededException">The tenant would store more than it may.</exception>
    /// <exception cref="PayloadTooLargeException">It has too many handlers for its size.</exception>
    public Task PublishAsync(string tenant, StoredEvent published)
    {
        var publication = new Publication(published);
        lock (_queues)
        {
            if (!_queues.TryGetValue(tenant, out Queue<Publication>? queue))
            {
                _queues.Add(tenant, queue = []);
                _ = Task.Run(() => DrainAsync(tenant, queue));
            }
            queue.Enqueue(publication);
        }
        return publication.Task;
    }

    private async Task DrainAsync(string tenant, Queue<Publication> queue)
    {
        // The request that has started the loop must not wait for its turns on behalf of the later ones.
        RequestMeter.Exempt();
        while (TakeAll(tenant, queue) is { Count: > 0 } taken)
        {
            try
            {
                await WriteAsync(tenant, taken).ConfigureAwait(false);
            }
            catch (Exception failure)
            {
                taken.ForEach(publication => publication.TrySetException(failure));
            }
        }
    }

    private List<Publication> TakeAll(string tenant, Queue<Publication> queue)
    {
        lock (_queues)
        {
            List<Publication> taken = [.. queue];
            queue.Clear();
            if (taken.Count == 0)
                _queues.Remove(tenant);
            return taken;
        }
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
                StoredEvent published = taken[next].Event;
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
            foreach (var (row, before) in rows.Where(one => one.First is not { IsPostponed: true }))
                delivery.Nudge(new ProgramId(name, row.Route.Target), before is null ? (row, deletion) : null);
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

    private sealed class Publication(StoredEvent published)
        : TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously)
    {
        public StoredEvent Event => published;
    }
}
