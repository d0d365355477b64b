using System.Text.Json;
using Iridium.Actors.Store.Sql;

namespace Iridium.Actors.Store;

/// <param name="Tenant">Null for the whole limit. A tenant's row has only its rate and its concurrency.</param>
internal sealed record StoredRateLimit(string Name, string? Tenant, RateLimit Limit);

/// <param name="Number">The host call's number in its program.</param>
internal sealed record WaitingCall(string Limit, string Tenant, long Instance, long Number);

/// <summary>The row of a waiting call.</summary>
internal sealed record QueuePlace(string Limit, bool IsSummoned);

internal sealed record WaitingCount(string Limit, string Tenant, long Calls);

/// <param name="Calls">How many calls will now ask for their permits.</param>
/// <param name="HasMore">Whether more of the tenant's calls wait for the limit.</param>
internal sealed record Summoned(int Calls, bool HasMore);

/// <summary>The rate limits that operators have set, and the host calls that wait for a limit.</summary>
/// <remarks>
/// A waiting call's row is its place in its tenant's queue. When its turn is near, it is <i>summoned</i>: the row gets
/// an expiry, and a due watch tells the program. The row stays, so that a call which misses its turn keeps its place.
/// The commit in which the program stops waiting deletes it, and the expiry covers every other end.
/// </remarks>
internal sealed class RateLimitTable(SqlDatabase database)
{
    private const string Operation = "rate-limit";

    /// <summary>Lets a call that misses its turn keep its place, but removes one that never returns.</summary>
    private static readonly TimeSpan SummonedRetention = TimeSpan.FromMinutes(10);

    // With one lane each, a burst of calls delays no commit and takes at most one of the store's readers.
    private readonly Batcher<WaitingCall, bool> _additions = new(database, lanes: 1, calls =>
        InsertAsync(database, calls)
    );
    private readonly Batcher<(long Instance, long Number), SqlQuery<QueuePlace>> _lookups = new(
        database,
        lanes: 1,
        calls => database.ReadEachAsync(nameof(FindSummons), calls, FindSummons)
    );

    public static void Settle(SqlTransaction transaction, long instance, long[] numbers) =>
        transaction.Add($"DELETE FROM iridium_waiting WHERE instance = {instance} AND number IN {numbers}");

    public static void DeleteAll(SqlTransaction transaction, long instance) =>
        transaction.Add($"DELETE FROM iridium_waiting WHERE instance = {instance}");

    public Task<IReadOnlyList<StoredRateLimit>> ListAsync() =>
        database.QueryAsync(
            $"""
            SELECT l.name, t.name AS tenant, l.definition
            FROM iridium_rate_limit l LEFT JOIN iridium_tenant t ON t.id = l.tenant WHERE t.deleted_by IS NULL
            """,
            row => new StoredRateLimit(
                row.Text("name"),
                row.TextOrNull("tenant"),
                JsonSerializer.Deserialize<RateLimit>(row.Text("definition"))!
            )
        );

    /// <param name="limit">Null to delete it.</param>
    /// <param name="deletesTenants">Whether the values of all tenants go with the whole limit.</param>
    /// <returns>Whether there was a row before.</returns>
    public Task<bool> SetAsync(string name, string? tenant, RateLimit? limit, bool deletesTenants) =>
        database.WriteAsync(Operation, async transaction =>
        {
            long? id = null;
            if (tenant is not null && limit is not null)
                id = await TenantTable.CreateAndLockAsync(transaction, tenant).ConfigureAwait(false);
            // This also makes changes take turns, so that no limit gets two rows.
            Revisions.Advance(transaction, tenant ?? "");
            SqlText scope = SqlText.If(tenant is null, $"tenant IS NULL", $"tenant = {TenantTable.IdOf(tenant)}");
            SqlStatement deletion = transaction.Add($"DELETE FROM iridium_rate_limit WHERE name = {name} AND {scope}");
            if (deletesTenants)
                transaction.Add($"DELETE FROM iridium_rate_limit WHERE name = {name}");
            if (limit is not null)
                transaction.Add(
                    $"""
                    INSERT INTO iridium_rate_limit (name, tenant, definition)
                    VALUES ({name}, {id}, {JsonSerializer.Serialize(limit)})
                    """
                );
            await transaction.FlushAsync().ConfigureAwait(false);
            return deletion.Changes > 0;
        });

    /// <summary>Adds a call to its queue. One that has a row keeps its place, and is no longer summoned.</summary>
    /// <returns>Whether it is the first of its queue in its transaction, and so must tell the keeper.</returns>
    public Task<bool> AddAsync(WaitingCall call) => _additions.RunAsync(call);

    /// <returns>Null if the call has no row.</returns>
    public async Task<QueuePlace?> FindAsync(long instance, long number) =>
        (await _lookups.RunAsync((instance, number)).ConfigureAwait(false)).Rows.FirstOrDefault();

    public Task<bool> HasSummonedCallAsync(long instance) =>
        database.FindAsync<bool>(
            $"SELECT 1 FROM iridium_waiting WHERE instance = {instance} AND expires_at IS NOT NULL LIMIT 1"
        );

    /// <summary>Summons the calls that have waited longest. Those of a suspended tenant keep their places.</summary>
    public Task<Summoned> SummonAsync(string limit, string tenant, int count, DateTimeOffset now) =>
        database.WriteAsync(Operation, async transaction =>
        {
            SqlText canRun = $"{StoredStatus.IsAlive("p")}";
            SqlText ofProgram = $"FROM iridium_program p WHERE p.instance = w.instance AND {canRun}";
            List<Row> first = await transaction.QueryAsync<Row>(
                $"""
                SELECT w.id, w.tenant, w.number, (SELECT p.name {ofProgram}) AS program,
                    (SELECT p.suspension {ofProgram}) AS suspension
                FROM iridium_waiting w {Db.Index("iridium_waiting_queue")}
                WHERE w.name = {limit} AND w.expires_at IS NULL
                    AND w.tenant = (SELECT id FROM iridium_tenant WHERE name = {tenant} AND is_suspended = FALSE)
                ORDER BY w.id LIMIT {count + 1} {Db.SkipLocked}
                """
            );
            long[] ids = [.. first.Take(count).Select(call => call.Id)];
            transaction.Add($"UPDATE iridium_waiting SET expires_at = {now + SummonedRetention} WHERE id IN {ids}");
            Row[] calls = [.. first.Take(count).Where(call => call.Program is not null)];
            foreach (Row call in calls)
            {
                // Each summons has a watch of its own, or the delivery of an earlier one could remove it.
                string key = $"{call.Id:x}-{database.Environment.NewAscendingId():x}";
                var watch = WatchRecord.OfHostCall(new ProgramId(tenant, call.Program!), call.Number, key);
                if (call.Suspension is { } move)
                    WatchTable.InsertSuspended(transaction, call.Tenant, watch, isDue: true, move);
                else
                    WatchTable.Put(transaction, watch, isDue: true);
            }
            return new Summoned(calls.Count(call => call.Suspension is null), first.Count > count);
        });

    public Task RemoveAsync(WaitingCall call) =>
        database.ExecuteAsync(
            Operation,
            $"DELETE FROM iridium_waiting WHERE instance = {call.Instance} AND number = {call.Number}"
        );

    /// <summary>Counts the calls that wait, and have not been summoned.</summary>
    public Task<IReadOnlyList<WaitingCount>> CountWaitingAsync() =>
        database.QueryAsync<WaitingCount>(
            $"""
            SELECT w.name AS "limit", t.name AS tenant, w.calls FROM (
                SELECT name, tenant, COUNT(*) AS calls FROM iridium_waiting {Db.Index("iridium_waiting_queue")}
                WHERE expires_at IS NULL GROUP BY name, tenant) w
            JOIN iridium_tenant t ON t.id = w.tenant AND t.deleted_by IS NULL
            """
        );

    /// <summary>Returns the limits for which programs wait.</summary>
    public Task<IReadOnlyList<(long Instance, string Limit)>> ListAwaitedAsync(long[] instances) =>
        database.QueryAsync(
            $"SELECT DISTINCT instance, name FROM iridium_waiting WHERE instance IN {instances} AND expires_at IS NULL",
            row => (row.Long("instance"), row.Text("name"))
        );

    private static Task<bool[]> InsertAsync(SqlDatabase database, WaitingCall[] calls) =>
        database.WriteAsync(Operation, transaction =>
        {
            foreach (WaitingCall call in calls)
                transaction.Add(
                    $"""
                    INSERT INTO iridium_waiting (tenant, instance, number, name)
                    SELECT tenant, instance, {call.Number}, {call.Limit} FROM iridium_program
                    WHERE instance = {call.Instance}
                    ON CONFLICT (instance, number) DO UPDATE SET name = excluded.name, expires_at = NULL
                    """
                );
            HashSet<(string Limit, string Tenant)> queues = [];
            return ValueTask.FromResult(Array.ConvertAll(calls, call => queues.Add((call.Limit, call.Tenant))));
        });

    private static SqlQuery<QueuePlace> FindSummons(SqlTransaction transaction, (long Instance, long Number) call) =>
        transaction.Add(
            $"""
            SELECT name, expires_at FROM iridium_waiting WHERE instance = {call.Instance} AND number = {call.Number}
            """,
            row => new QueuePlace(row.Text("name"), row.TimeOrNull("expires_at") is not null)
        );

    /// <param name="Program">Null if it has ended, or has been deleted.</param>
    private sealed record Row(long Id, long Tenant, long Number, string? Program, long? Suspension);
}
