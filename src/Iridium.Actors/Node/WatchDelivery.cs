using System.Collections.Concurrent;
using Iridium.Actors.Delivery;
using Iridium.Actors.Persistence;
using Iridium.Actors.Protocol;

namespace Iridium.Actors.Node;

/// <summary>
/// Delivers the calls of watches whose programs have ended. The node on which a program ends does so at once, and the
/// scheduler repeats what is left. A watch's key is the idempotency key of its call, so several nodes may try. It is
/// thread-safe.
/// </summary>
internal sealed class WatchDelivery(StoreSession session, Outbox outbox)
{
    private const int Page = 200;

    private const int MaxInFlight = 2000;

    /// <summary>How long a pass waits for a page before it reads the next.</summary>
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(1);

    private readonly ConcurrentDictionary<string, Lazy<Task>> _inFlight = [];
    private int _nudges;

    /// <summary>Starts a pass, or has the running one followed by another.</summary>
    public void Nudge()
    {
        if (Interlocked.Increment(ref _nudges) == 1)
            _ = Task.Run(RunAsync);
    }

    /// <summary>Makes one pass over the due watches.</summary>
    public async Task DeliverAsync()
    {
        try
        {
            for (string? after = null; session.Store is { } store && _inFlight.Count < MaxInFlight; )
            {
                IReadOnlyList<WatchRecord> page = await store.ListDueWatchesAsync(after, Page).ConfigureAwait(false);
                Task deliveries = Task.WhenAll(
                    page.Select(watch =>
                        _inFlight.GetOrAdd(watch.Key, new Lazy<Task>(() => DeliverAsync(watch, store))).Value
                    )
                );
                await deliveries.WaitAsync(Patience).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
                if (page.Count < Page)
                    return;
                after = page[^1].Key;
            }
        }
        catch (StoreUnavailableException)
        {
            // The watches stay due.
        }
    }

    private async Task RunAsync()
    {
        for (int seen = 1; seen > 0; seen = Interlocked.Add(ref _nudges, -seen))
            await DeliverAsync().ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    private async Task DeliverAsync(WatchRecord watch, IProgramStore store)
    {
        try
        {
            var call = new Invoke(watch.Function, watch.Arguments, CallMode.OneWay)
            {
                IdempotencyKey = watch.IdempotencyKey,
            };
            // A watcher that was deleted is not created again.
            var request = new PendingRequest(new ProgramId(watch.Watched.Tenant, watch.Target), call)
            {
                Creation = null,
                FailsWhenBusy = true,
            };
            if (
                await outbox.Submit(request).Response.ConfigureAwait(false)
                is Accepted
                    or Failed
                    {
                        Kind: not (FailureKind.Faulted or FailureKind.NodeUnavailable or FailureKind.StoreUnavailable)
                    }
            )
                await store.RemoveWatchAsync(watch.Key).ConfigureAwait(false);
        }
        finally
        {
            _inFlight.TryRemove(watch.Key, out _);
        }
    }
}
