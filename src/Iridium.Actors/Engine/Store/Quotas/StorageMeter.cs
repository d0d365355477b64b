using System.Collections.Concurrent;
using Iridium.Actors.Engine.Store.Sql;
using Microsoft.Extensions.Logging;

namespace Iridium.Actors.Engine.Store;

/// <summary>This node's <see cref="StorageAccount"/> for each tenant. It is thread-safe.</summary>
internal sealed class StorageMeter(SqlDatabase database, ILogger logger)
{
    /// <summary>A count has about 25 statements, which is more than an event of a quiet tenant.</summary>
    private static readonly TimeSpan RoutineInterval = TimeSpan.FromMilliseconds(250);

    private readonly Lock _gate = new();
    private TimeSpan _nextRoutineAt;
    private readonly ConcurrentDictionary<string, StorageAccount> _accounts = [];
    private readonly FairSemaphore<string> _scans = new(permits: 1);

    /// <inheritdoc cref="StoreOptions.MaxEventIds"/>
    public int MaxEventIds { get; set; } = new StoreOptions().MaxEventIds;

    public StorageAccount this[string tenant] =>
        _accounts.TryGetValue(tenant, out StorageAccount? known)
            ? known
            : _accounts.GetOrAdd(tenant, new StorageAccount(tenant, database, _scans, logger));

    /// <summary>Admits a write before its transaction. Call <see cref="StorageAccount.Add"/> after that.</summary>
    /// <param name="subject">What is to be added, as the start of a sentence.</param>
    /// <exception cref="QuotaExceededException">A fresh count shows that the tenant has no room.</exception>
    public async Task RequireRoomAsync(
        string tenant,
        long bytes,
        long? maxStoredBytes,
        string subject,
        StorageNeed need = StorageNeed.NewData
    )
    {
        if (
            maxStoredBytes is { } limit
            && await this[tenant].AdmitAsync(need, bytes, limit).ConfigureAwait(false) is { } full
        )
            throw full.Refuse(
                $"{subject} was not stored: tenant {tenant} would store {full.Stored + bytes:N0} bytes",
                limit
            );
    }

    /// <summary>Counts now what the background would count soon, for a test that skips time.</summary>
    public Task CountNearlyFullAsync() =>
        Task.WhenAll(
            _accounts.Values.Where(account => account.MayBeNearlyFull).Select(account => account.CountAsync())
        );

    /// <summary>Returns when a count that no limit depends on may start. Those of all tenants take turns.</summary>
    public TimeSpan ReserveRoutineCount()
    {
        lock (_gate)
        {
            TimeSpan now = database.Environment.Elapsed;
            TimeSpan start = _nextRoutineAt > now ? _nextRoutineAt : now;
            _nextRoutineAt = start + RoutineInterval;
            return start;
        }
    }
}
