using Iridium.Actors.Engine.Store.Sql;

namespace Iridium.Actors.Engine.Store;

/// <summary>
/// Lets the operations of one kind that arrive while every lane is busy share the next transaction, so that a burst
/// does not cost one each. It is thread-safe.
/// </summary>
/// <remarks>
/// An operation never joins a transaction that has begun, so it sees every commit that preceded it. Tenants take turns,
/// so a program that sends to thousands of new names delays another tenant's lookup by one transaction.
/// </remarks>
/// <param name="lanes">How many transactions run at once. With one, a tenant's operations keep their order.</param>
/// <param name="run">Runs one transaction, and returns a result for each item.</param>
internal sealed class Batcher<TItem, TResult>(
    SqlDatabase database,
    int lanes,
    Func<SqlAccount, TItem[], Task<TResult[]>> run
)
{
    /// <summary>Keeps a shared transaction short, because each of its operations waits for all the others.</summary>
    private const int MaxBatch = 256;

    private readonly Lock _gate = new();
    private readonly FairQueue<string, Pending> _waiting = new();
    private int _busyLanes;

    /// <summary>Returns what an item writes. Null if all are small.</summary>
    public Func<TItem, long>? BytesOf { get; init; }

    /// <summary>The most that a transaction of several items costs; see <see cref="FairQueue.CostOf"/>.</summary>
    public long MaxCost { get; init; } = CommitQueue.MaxBatchBytes;

    public Task<TResult> RunAsync(string tenant, TItem item)
    {
        var pending = new Pending(tenant, item);
        lock (_gate)
        {
            _waiting.Add(tenant, pending, FairQueue.CostOf(rows: 1, BytesOf?.Invoke(item) ?? 0));
            if (_busyLanes == lanes)
                return pending.Task;
            _busyLanes++;
        }
        _ = RunLaneAsync();
        return pending.Task;
    }

    private async Task RunLaneAsync()
    {
        while (TakeBatchOrFreeLane() is { } batch)
            await RunBatchAsync(batch).ConfigureAwait(false);
    }

    private Pending[]? TakeBatchOrFreeLane()
    {
        lock (_gate)
        {
            if (_waiting.Count > 0)
                return [.. _waiting.TakeBatch(MaxBatch, MaxCost)];
            _busyLanes--;
            return null;
        }
    }

    private async Task RunBatchAsync(Pending[] batch)
    {
        try
        {
            SqlAccount shared = Array.ConvertAll(batch, pending => pending.Tenant);
            TResult[] results = await run(shared, Array.ConvertAll(batch, pending => pending.Item))
                .ConfigureAwait(false);
            foreach ((Pending pending, TResult result) in batch.Zip(results))
                pending.SetResult(result);
        }
        catch (Exception error) when (batch.Length > 1 && !IsOutage(error))
        {
            // One damaged row must not fail the operations of other programs.
            foreach (Pending pending in batch)
                await RunBatchAsync([pending]).ConfigureAwait(false);
        }
        catch (Exception error)
        {
            foreach (Pending pending in batch)
                pending.SetException(error);
        }
    }

    private bool IsOutage(Exception error) =>
        error is StoreUnavailableException && !database.IsRejection(error.InnerException);

    private sealed class Pending(string tenant, TItem item)
        : TaskCompletionSource<TResult>(TaskCreationOptions.RunContinuationsAsynchronously)
    {
        public string Tenant => tenant;

        public TItem Item => item;
    }
}
