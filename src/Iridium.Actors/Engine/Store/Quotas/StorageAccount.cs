using Iridium.Actors.Engine.Diagnostics;
using Iridium.Actors.Engine.Store.Sql;
using Iridium.Actors.Features.Events;
using Iridium.Actors.Features.Failures;
using Microsoft.Extensions.Logging;

namespace Iridium.Actors.Engine.Store;

/// <summary>
/// What one node knows about the bytes of one tenant: the last count, and what the node has added since that began.
/// It is thread-safe.
/// </summary>
/// <remarks>
/// <para>
/// Their sum admits a write, but only a fresh count refuses one, because what was added may have become history.
/// </para>
/// <para>
/// A node does not see what the others add. It counts before it admits more than a quarter of the limit, so a tenant
/// overshoots by at most that much for each node, plus what is being written during a count.
/// </para>
/// <para>A tenant far below its limit to which this node adds little has no timer, and is not counted.</para>
/// </remarks>
internal sealed class StorageAccount(string tenant, SqlDatabase database, FairSemaphore<string> scans, ILogger logger)
{
    /// <summary>Keeps a tiny limit, or an event now and then, from having every commit counted.</summary>
    private const long MinShareBytes = 64 << 10;

    /// <summary>Lets a run above the ceiling make the few small requests with which it would end.</summary>
    private const long MaxGrowthBytes = 16 << 10;

    /// <summary>Beyond this many sizes, all are forgotten, which lets each program grow a little more.</summary>
    private const int MaxSizes = 100_000;

    /// <summary>Each time that a count has read this many rows, the pause after it is a second longer.</summary>
    private const double RowsPerSecond = 20_000;

    /// <summary>The pauses after which even a small change is counted. Usage is sampled once a minute.</summary>
    private const int MaxPauses = 60;

    private static readonly TimeSpan MinPause = TimeSpan.FromSeconds(1);

    private readonly Lock _gate = new();
    private StorageCount _count;
    private TimeSpan? _countedAt;
    private TimeSpan? _routineAt;
    private Task? _counting;
    private TenantLimits? _limits;
    private long? _defaultLimit;

    /// <summary>
    /// The count in the tenant's row, which may be another node's, and older or newer than this one's.
    /// </summary>
    private StorageCount _observed;

    private long _added;
    private long _addedHistory;

    /// <summary>
    /// Unlike <see cref="_added"/>, it includes writes in flight, so that they cannot all take the same room.
    /// </summary>
    private long _admitted;

    /// <summary>Whether rows have been deleted or have become history. Only a count can tell how many.</summary>
    private bool _hasShrunk;

    private bool _isWatching;

    /// <summary>What each program stored when it first ran above the ceiling; null below that.</summary>
    private Dictionary<long, long>? _sizes;

    /// <inheritdoc cref="FindCeiling"/>
    private long? _ceiling;

    /// <param name="Budget">For history; null if the tenant has the default.</param>
    private sealed record TenantRow(long Id, long StoredBytes, long HistoryBytes, long? Budget, long? Ceiling);

    /// <summary>This node's last count; zero if it has made none.</summary>
    public StorageCount Count
    {
        get
        {
            lock (_gate)
                return _count;
        }
    }

    /// <summary>The last count, as if all that this node has added since were of each kind that has a limit.</summary>
    public StorageCount Estimate
    {
        get
        {
            lock (_gate)
            {
                long growth = Math.Max(0, _observed.Stored - _count.Stored) + Uncounted;
                return _count with
                {
                    Stored = _count.Stored + growth,
                    Code = _count.Code + growth,
                    History = Math.Max(_count.History, _observed.History) + _added + _addedHistory,
                };
            }
        }
    }

    public bool MayBeNearlyFull => Estimate.Stored * 100 / HealthSweep.NearlyFullPercent >= _limits?.MaxStoredBytes;

    /// <summary>By how much its programs have passed the ceiling, apart from what they had stored before.</summary>
    public long? Overshoot =>
        _limits?.MaxStoredBytes is { } limit && Count is var count
            ? count.Stored - count.Queued - Math.Max(StorageCount.CeilingOf(limit), _ceiling ?? count.Stored)
            : null;

    /// <summary>Other nodes learn of growth only from a count, so one precedes the end of this node's share.</summary>
    private bool IsUrgent => _added > _limits?.MaxStoredBytes / 16 || Estimate.History > _limits?.MaxHistoryBytes;

    private bool IsWorthCounting =>
        _hasShrunk || _added + _addedHistory > MinShareBytes || IsUrgent || (_added > 0 && MayBeNearlyFull);

    private long Uncounted => Math.Max(_added, _admitted);

    private TimeSpan Pause => MinPause * (1 + _count.Rows / RowsPerSecond);

    private TimeSpan Age => database.Environment.Elapsed - _countedAt ?? TimeSpan.MaxValue;

    /// <summary>Takes note of the tenant's row.</summary>
    /// <param name="limits">Its effective limits.</param>
    /// <param name="defaultLimit">The limit of stored bytes that it has if its row has none.</param>
    public void Observe(TenantUsage usage, TenantLimits limits, long? defaultLimit)
    {
        bool hasNewBudget;
        lock (_gate)
        {
            hasNewBudget = limits.MaxHistoryBytes != _limits?.MaxHistoryBytes;
            _observed = new StorageCount(usage.StoredBytes, usage.HistoryBytes);
            _limits = limits;
            _defaultLimit = defaultLimit;
        }
        if (hasNewBudget && Estimate.History > limits.MaxHistoryBytes)
            NoteChange();
    }

    /// <summary>Has it counted again in the background, because rows were deleted or have become history.</summary>
    public void NoteChange()
    {
        lock (_gate)
            _hasShrunk = true;
        Add(0, 0);
    }

    /// <summary>Returns whether a program has grown since its tenant passed the ceiling.</summary>
    /// <remarks>The size outlasts the activation, or a program that sleeps between steps could grow on.</remarks>
    /// <param name="bytes">The size of its snapshot, and of its journal since then.</param>
    public bool IsOvergrown(long instance, long bytes)
    {
        lock (_gate)
        {
            if (_limits?.MaxStoredBytes is not { } limit || _count.HasRoom(StorageNeed.Progress, 0, limit))
            {
                _sizes = null;
                return false;
            }
            if (_sizes is not { Count: < MaxSizes })
                _sizes = [];
            _sizes.TryAdd(instance, bytes);
            return bytes - _sizes[instance] > MaxGrowthBytes;
        }
    }

    /// <summary>Counts bytes toward <see cref="IsOvergrown"/> that a program keeps outside its state.</summary>
    /// <remarks>Above the ceiling, each send to a new name fails, and its run keeps the arguments.</remarks>
    public void AddGrowth(long instance, long bytes)
    {
        lock (_gate)
        {
            if (_sizes?.ContainsKey(instance) == true)
                _sizes[instance] -= bytes;
        }
    }

    /// <summary>Notes about how much a transaction has added.</summary>
    public void Add(long storedBytes, long historyBytes = 0)
    {
        bool mustWatch;
        bool mustCount;
        lock (_gate)
        {
            _added += storedBytes;
            _addedHistory += historyBytes;
            mustWatch = !_isWatching && IsWorthCounting;
            _isWatching |= mustWatch;
            mustCount = _counting is null && _limits?.MaxStoredBytes is { } limit && _added > ShareOf(limit);
        }
        if (mustWatch)
            _ = WatchAsync();
        if (mustCount)
            _ = TryAsync(JoinCountAsync);
    }

    /// <summary>Decides whether bytes may be added. It waits for a count if the last one leaves that open.</summary>
    /// <returns>The count that refuses them; null if they are admitted.</returns>
    public async Task<StorageCount?> AdmitAsync(StorageNeed need, long bytes, long limit)
    {
        for (bool hasCounted = false; ; hasCounted = true)
        {
            TimeSpan wait = TimeSpan.Zero;
            lock (_gate)
            {
                if (Age < Pause && !_count.HasRoom(need, bytes, limit))
                    return _count;
                // Programs can add faster than they are counted, so a request without bytes waits only once.
                if (hasCounted && bytes == 0)
                    return null;
                bool isWithinShare =
                    bytes == 0 || Uncounted == 0 || hasCounted && _admitted == 0 || Uncounted + bytes <= ShareOf(limit);
                bool fits =
                    Estimate.HasRoom(need, bytes, limit)
                    || hasCounted && _count.HasRoom(need, _admitted + bytes, limit);
                if (isWithinShare && fits)
                {
                    _admitted += bytes;
                    return null;
                }
                if (isWithinShare && Age < Pause)
                    wait = Pause - Age;
            }
            await CountAfterAsync(wait).ConfigureAwait(false);
        }
    }

    /// <summary>Starts a count in the background, unless the last one is fresh.</summary>
    public void Refresh()
    {
        lock (_gate)
        {
            if (_counting is not null || Age < Pause)
                return;
        }
        _ = TryAsync(JoinCountAsync);
    }

    /// <summary>Brings the tenant's row up to date for a reader, if the tenant is small enough to wait for.</summary>
    public Task CountIfSmallAsync(TenantUsage stored)
    {
        const int TypicalRowBytes = 200;
        double rows;
        lock (_gate)
            rows = _countedAt is null ? (stored.StoredBytes + stored.HistoryBytes) / TypicalRowBytes : _count.Rows;
        if (rows <= RowsPerSecond)
            return CountAsync();
        Refresh();
        return Task.CompletedTask;
    }

    /// <summary>Returns a count that has begun after this call.</summary>
    public async Task<StorageCount> CountAsync()
    {
        if (Volatile.Read(ref _counting) is { } earlier)
            await earlier.ConfigureAwait(false);
        await JoinCountAsync().ConfigureAwait(false);
        return Count;
    }

    /// <summary>Counts, and removes the oldest history, ids and deletions that exceed their limits.</summary>
    public async Task MaintainAsync()
    {
        StorageCount count = await CountAsync().ConfigureAwait(false);
        // The budget is read again, because this node may have missed that it was raised.
        if (await ReadTenantAsync().ConfigureAwait(false) is not { } row)
            return;
        if ((row.Budget ?? _defaultLimit) is { } budget && count.History > budget)
        {
            await new HistoryBudget(database, ScanOf(row)).EnforceAsync(budget).ConfigureAwait(false);
            await CountAsync().ConfigureAwait(false);
        }
        int most = database.Storage.MaxEventIds;
        await DeletionLog.TrimAsync(database, tenant, most).ConfigureAwait(false);
        // The age limit and erasures also leave ids behind, in a tenant that never reaches its budget.
        if (count.Rows + StorageScan.PageRows > most / EventLog.WebhookDivisor)
            await new EventLog(database).TrimIdsAsync(row.Id).ConfigureAwait(false);
    }

    private static long ShareOf(long limit) => Math.Max(limit / 4, MinShareBytes);

    /// <summary>
    /// Maintains the tenant for as long as it changes. After a failure, the next change starts it again.
    /// </summary>
    private async Task WatchAsync()
    {
        TimeSpan rested = TimeSpan.Zero;
        while (true)
        {
            await Task.Delay(MinPause, database.Environment.Time).ConfigureAwait(false);
            rested += MinPause;
            lock (_gate)
            {
                if (!IsMaintenanceDue(rested))
                    continue;
                _hasShrunk = false;
                _routineAt = null;
            }
            TimeSpan began = database.Environment.Elapsed;
            // A count that runs into the store's timeout must not occupy a reader again at once.
            bool hasSucceeded = await TryAsync(MaintainAsync).ConfigureAwait(false);
            if (!hasSucceeded)
                await Task.Delay(10 * (database.Environment.Elapsed - began), database.Environment.Time)
                    .ConfigureAwait(false);
            rested = TimeSpan.Zero;
            lock (_gate)
            {
                _isWatching = hasSucceeded && (_hasShrunk || _added + _addedHistory > 0) && IsWorthCounting;
                if (!_isWatching)
                    return;
            }
        }
    }

    private bool IsMaintenanceDue(TimeSpan rested)
    {
        if (_countedAt is not null && rested < (IsUrgent ? Pause : MaxPauses * Pause))
            return false;
        if (IsUrgent || MayBeNearlyFull)
            return true;
        _routineAt ??= database.Storage.ReserveRoutineCount();
        return database.Environment.Elapsed >= _routineAt;
    }

    private async Task<bool> TryAsync(Func<Task> work)
    {
        try
        {
            await work().ConfigureAwait(false);
            return true;
        }
        catch (Exception failure)
        {
            // The store's session reports outages.
            if (failure is not (StoreUnavailableException or ObjectDisposedException))
                logger.OperationFailed(failure, $"Counting the stored bytes of tenant {tenant}");
            return false;
        }
    }

    /// <summary>All who wait for the end of the same pause share one count.</summary>
    private async Task CountAfterAsync(TimeSpan wait)
    {
        TimeSpan? before;
        lock (_gate)
            before = _countedAt;
        await Task.Delay(wait, database.Environment.Time).ConfigureAwait(false);
        lock (_gate)
        {
            if (_countedAt != before)
                return;
        }
        await JoinCountAsync().ConfigureAwait(false);
    }

    /// <summary>Returns the count that is running, or starts one.</summary>
    private Task JoinCountAsync()
    {
        var started = new TaskCompletionSource<Task>();
        Task counting = started.Task.Unwrap();
        if (Interlocked.CompareExchange(ref _counting, counting, null) is { } running)
            return running;
        started.SetResult(CountOnceAsync());
        return counting;
    }

    private async Task CountOnceAsync()
    {
        (long Added, long History, long Admitted) before;
        lock (_gate)
            before = (_added, _addedHistory, _admitted);
        try
        {
            StorageCount count = default;
            long? ceiling = null;
            if (await ReadTenantAsync().ConfigureAwait(false) is { } row)
            {
                count = await ScanOf(row).CountAsync().ConfigureAwait(false);
                ceiling = FindCeiling(row.Ceiling, count);
                // On a full disk the count still holds for this node.
                if ((count.Stored, count.History, ceiling) != (row.StoredBytes, row.HistoryBytes, row.Ceiling))
                    await TryAsync(() => SaveAsync(row.Id, count, ceiling)).ConfigureAwait(false);
            }
            lock (_gate)
            {
                (_count, _ceiling) = (count, ceiling);
                _observed = count;
                _countedAt = database.Environment.Elapsed;
                _added -= before.Added;
                _addedHistory -= before.History;
                _admitted -= before.Admitted;
            }
        }
        finally
        {
            Volatile.Write(ref _counting, null);
        }
    }

    /// <summary>Returns up to how many bytes the tenant's programs may grow; null without a limit.</summary>
    /// <remarks>
    /// It follows a lower limit only as the stored bytes do, or an operator could stop all started runs. It never
    /// follows those bytes upward, and is stored, or each restart would give a hostile worker new room.
    /// </remarks>
    private long? FindCeiling(long? previous, StorageCount count) =>
        _limits is not { } limits ? previous
        : limits.MaxStoredBytes is not { } limit ? null
        : Math.Max(StorageCount.CeilingOf(limit), Math.Min(previous ?? long.MaxValue, count.Stored));

    private StorageScan ScanOf(TenantRow row) => new(database, scans, row.Id, tenant);

    private Task<TenantRow?> ReadTenantAsync() =>
        database.FindAsync<TenantRow>(
            SqlAccount.For(NodeTask.Housekeeping, tenant),
            $"""
            SELECT id, stored_bytes, history_bytes, COALESCE(max_history_bytes, max_stored_bytes) AS budget, ceiling
            FROM iridium_tenant WHERE name = {tenant}
            """
        );

    private Task<int> SaveAsync(long id, StorageCount count, long? ceiling) =>
        database.ExecuteAsync(
            SqlAccount.For(NodeTask.Housekeeping, tenant),
            "count",
            $"""
            UPDATE iridium_tenant SET stored_bytes = {count.Stored}, history_bytes = {count.History},
                ceiling = {ceiling} WHERE id = {id}
            """
        );
}
