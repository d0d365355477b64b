using System.Text.Json;
using Iridium.Actors.Engine.Store;
using Iridium.Actors.Engine.Store.Sql;
using Iridium.Actors.Features.Events;
using Iridium.Actors.Features.Pauses;

namespace Iridium.Actors.Features.RateLimits;

/// <param name="Tenant">Null for the whole limit. A tenant's row has only its rate and its concurrency.</param>
internal sealed record StoredRateLimit(string Name, string? Tenant, RateLimit Limit);

/// <param name="Number">The host call's number in its program.</param>
internal sealed record WaitingCall(string Limit, string Tenant, long Instance, long Number);

/// <summary>The row of a waiting call.</summary>
internal sealed record QueuePlace(string Limit, bool IsWoken);

internal sealed record WaitingCount(string Limit, string Tenant, long Calls);

/// <param name="Calls">How many calls will now ask for their permits.</param>
/// <param name="HasMore">Whether more of the tenant's calls wait for the limit.</param>
internal sealed record WokenCalls(int Calls, bool HasMore);

/// <summary>The rate limits that operators have set, and the host calls that wait for a limit.</summary>
/// <remarks>
/// A waiting call's row in the inbox is its place in its tenant's queue. When it can start soon, it is woken:
/// the row becomes due. It stays after its delivery, so that a call which asks too late keeps its place. The commit
/// in which the program stops waiting deletes it.
/// </remarks>
internal sealed class RateLimitTable(SqlDatabase database)
{
    private const string Operation = "rate-limit";

    private static readonly SqlText Waiting = $"""
        FROM iridium_inbox n {Db.Index("iridium_inbox_awaits")} WHERE n.state = 'waiting' AND n.kind = 'permit'
        """;

    // With one lane each, a burst of calls delays no commit and takes at most one of the store's readers.
    private readonly Batcher<WaitingCall, bool> _additions = new(database, lanes: 1, (shared, calls) =>
        InsertAsync(database, shared, calls)
    );
    private readonly Batcher<(long Instance, long Number), SqlQuery<QueuePlace>> _lookups = new(
        database,
        lanes: 1,
        (shared, calls) => database.ReadEachAsync(shared, nameof(FindQueuePlace), calls, FindQueuePlace)
    );

    public static void Settle(SqlTransaction transaction, ProgramId program, long[] numbers) =>
        transaction.Add($"{DeletionOf(program).All} AND call_number IN {numbers}");

    public static RowChange DeletionOf(ProgramId program) =>
        new(
            "iridium_inbox",
            SqlText.Empty,
            $"tenant = {TenantTable.IdOf(program.Tenant)} AND target = {program.Name} AND kind = 'permit'"
        );

    public Task<IReadOnlyList<StoredRateLimit>> ListAsync() =>
        database.QueryAllAsync<StoredRateLimit>(
            NodeTask.Settings,
            last =>
                $"""
                    SELECT l.name, t.name AS tenant, l.definition
                    FROM iridium_rate_limit l LEFT JOIN iridium_tenant t ON t.id = l.tenant WHERE t.deleted_by IS NULL
                        AND (l.name, COALESCE(t.name, '')) > ({last?.Name ?? ""}, {last?.Tenant ?? ""})
                    ORDER BY 1, 2 NULLS FIRST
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
        database.WriteAsync(NodeTask.Settings, Operation, async transaction =>
        {
            long? id = null;
            if (tenant is not null && limit is not null)
                id = await TenantTable.CreateAndLockAsync(transaction, tenant).ConfigureAwait(false);
            // This also makes changes take turns, so that no limit gets two rows.
            Revisions.Advance(transaction, tenant ?? "");
            SqlText scope = SqlText.If(tenant is null, $"tenant IS NULL", $"tenant = {TenantTable.RowOf(tenant)}");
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

    /// <summary>Adds a call to its queue. One that has a row keeps its place, and is no longer woken.</summary>
    /// <returns>Whether it is the first of its queue in its transaction, and so must tell the issuer.</returns>
    public Task<bool> AddAsync(WaitingCall call) => _additions.RunAsync(call.Tenant, call);

    /// <returns>Null if the call has no row.</returns>
    public async Task<QueuePlace?> FindAsync(string tenant, long instance, long number) =>
        (await _lookups.RunAsync(tenant, (instance, number)).ConfigureAwait(false)).Rows.FirstOrDefault();

    public Task<bool> HasWokenCallAsync(ProgramRecord program) =>
        database.FindAsync<bool>(
            program.Id.Tenant,
            $"SELECT TRUE {PermitsOf([program.Instance])} AND n.state <> 'waiting' LIMIT 1"
        );

    /// <summary>Wakes the calls that have waited longest. Those of a suspended tenant keep their places.</summary>
    public Task<WokenCalls> WakeCallsAsync(string limit, string tenant, int count) =>
        database.WriteAsync(tenant, Operation, async transaction =>
        {
            SqlText isOwn = $"p.tenant = n.tenant AND p.name = n.target";
            List<Row> first = await transaction.QueryAsync<Row>(
                $"""
                SELECT n.tenant, n.key, EXISTS (SELECT 1 FROM iridium_program p
                    WHERE {isOwn} AND {StoredStatus.IsAlive("p")} AND {PauseTable.ProgramMayRun}) AS can_run
                {Waiting} AND n.awaits = {limit}
                    AND n.tenant = (SELECT id FROM iridium_tenant t
                        WHERE name = {tenant} AND NOT {PauseTable.IsSuspended($"t.id")})
                ORDER BY n.number LIMIT {count + 1} {Db.SkipLocked}
                """
            );
            foreach ((long id, string key, _) in first.Take(count))
                transaction.Add($"UPDATE iridium_inbox SET {InboxTable.MakeDue} WHERE tenant = {id} AND key = {key}");
            return new WokenCalls(first.Take(count).Count(call => call.CanRun), first.Count > count);
        });

    public Task RemoveAsync(WaitingCall call) =>
        database.ExecuteAsync(call.Tenant, Operation, $"DELETE {RowOf(call.Instance, call.Number)}");

    /// <summary>Counts the calls that wait, and have not been woken.</summary>
    public Task<IReadOnlyList<WaitingCount>> CountWaitingAsync() =>
        database.QueryAsync<WaitingCount>(
            NodeTask.Polling,
            $"""
            SELECT w.awaits AS "limit", t.name AS tenant, w.calls FROM (
                SELECT n.awaits, n.tenant, COUNT(*) AS calls {Waiting} GROUP BY n.tenant, n.awaits) w
            JOIN iridium_tenant t ON t.id = w.tenant AND t.deleted_by IS NULL
            """
        );

    /// <summary>Returns the limits for which programs wait.</summary>
    public Task<IReadOnlyList<(long Instance, string Limit)>> ListAwaitedAsync(string tenant, long[] instances) =>
        database.QueryAsync(
            tenant,
            $"SELECT DISTINCT p.instance, n.awaits {PermitsOf(instances)} AND n.state = 'waiting'",
            row => (row.Long("instance"), row.Text("awaits"))
        );

    private static Task<bool[]> InsertAsync(SqlDatabase database, SqlAccount shared, WaitingCall[] calls) =>
        database.WriteAsync(shared, Operation, transaction =>
        {
            foreach (WaitingCall call in calls)
                transaction.Add(
                    $"""
                    INSERT INTO iridium_inbox (tenant, key, kind, target, state, call_number, awaits)
                    SELECT tenant, {KeyOf(call.Instance, call.Number)}, 'permit', name, 'waiting', {call.Number},
                        {call.Limit}
                    FROM iridium_program WHERE instance = {call.Instance}
                    ON CONFLICT (tenant, key) DO UPDATE SET state = 'waiting', awaits = excluded.awaits, due_at = NULL,
                        revision = iridium_inbox.revision + 1
                    """
                );
            HashSet<(string Limit, string Tenant)> queues = [];
            return ValueTask.FromResult(Array.ConvertAll(calls, call => queues.Add((call.Limit, call.Tenant))));
        });

    private static SqlQuery<QueuePlace> FindQueuePlace(SqlTransaction transaction, (long Instance, long Number) call) =>
        transaction.Add($"SELECT awaits, state {RowOf(call.Instance, call.Number)}", row => new QueuePlace(
            row.Text("awaits"),
            row.Named<InboxState>("state") != InboxState.Waiting
        ));

    private static string KeyOf(long instance, long number) => $"permit-{instance:x}-{number:x}";

    private static SqlText RowOf(long instance, long number) =>
        $"FROM iridium_inbox WHERE tenant = {Owned.TenantOf(instance)} AND key = {KeyOf(instance, number)}";

    private static SqlText PermitsOf(long[] instances) =>
        $"""
            FROM iridium_program p CROSS JOIN iridium_inbox n {Db.Index("iridium_inbox_target")}
            WHERE p.instance IN {instances} AND n.tenant = p.tenant AND n.target = p.name AND n.kind = 'permit'
            """;

    private sealed record Row(long Tenant, string Key, bool CanRun);
}
