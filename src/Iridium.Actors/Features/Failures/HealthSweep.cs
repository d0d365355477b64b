using Iridium.Actors.Engine.Diagnostics;
using Iridium.Actors.Engine.Store;
using Iridium.Actors.Engine.Store.Sql;
using Iridium.Actors.Features.Events;
using Iridium.Actors.Features.Pauses;
using Iridium.Runtime.Failures;
using Microsoft.Extensions.Logging;

namespace Iridium.Actors.Features.Failures;

/// <summary>Groups new failures, and publishes the changes of health as events.</summary>
/// <remarks>
/// <para>
/// A group is <c>closed</c> until it gets an open failure, <c>opened</c> until that is published, and then
/// <c>announced</c> until it has none left. Each change commits together with its event under the tenant's lock, so
/// neither a crash nor a second sweeping node can lose or repeat one.
/// </para>
/// <para>
/// A group has an open failure while a failed run names it. A failed run that has no group yet keeps all groups of its
/// deployment open, so <c>recovered</c> is never published while the deployment has one.
/// </para>
/// <para>
/// A failure of top-level code is open while an event waits for that code. Each attempt replaces the instance, so the
/// group remembers the event. It would otherwise recover and fail again with each attempt.
/// </para>
/// </remarks>
internal sealed class HealthSweep(ProgramStore store, ILogger logger)
{
    /// <summary>The share of <c>MaxStoredBytes</c> at which the alert IridiumTenantNearlyFull fires too.</summary>
    public const int NearlyFullPercent = 80;

    /// <summary>A tenant can have a thousand groups that keep changing, and the others must not wait.</summary>
    private const int MaxChangesOfTenant = 16;

    /// <summary>A condition on a group <c>f</c>, which unlike its health does not wait for the next pass.</summary>
    public static readonly SqlText HasOpenFailure = $"(f.health <> 'closed' AND {HasRunIn($"f.id")})";

    /// <summary>The first event that waits for a program <c>p</c> whose top-level code has failed, or null.</summary>
    private static readonly SqlText StrandedEvent = $"""
        CASE WHEN p.status = 'failed' AND p.ended_at IS NOT NULL THEN (
            SELECT n.event FROM iridium_inbox n {Db.Index("iridium_inbox_target")}
            WHERE n.tenant = p.tenant AND n.target = p.name AND n.kind = 'event' ORDER BY n.position LIMIT 1) END
        """;

    /// <param name="Kind"><c>ungrouped</c>, <c>full</c>, or the health of a group.</param>
    private sealed record Work(string Kind, long Tenant, long? Number);

    private sealed record Group(
        string Id,
        string Deployment,
        string Health,
        byte[] Type,
        byte[] Place,
        long Depth,
        long? OpenEvent
    );

    private sealed record Usage(long StoredBytes, long MaxStoredBytes);

    /// <summary>The effective limit of a tenant <c>t</c>; null for none.</summary>
    private SqlText Limit =>
        $"""
            COALESCE(t.max_stored_bytes,
                CASE WHEN t.name <> {ProgramId.DefaultTenant} THEN {store.DefaultMaxStoredBytes} END)
            """;

    /// <returns>Whether another pass may find more.</returns>
    public async Task<bool> SweepAsync(DateTimeOffset now)
    {
        await store.HealthNotices.RegisterAsync().ConfigureAwait(false);
        IReadOnlyList<Work> found = await FindWorkAsync(now).ConfigureAwait(false);
        bool hasMore = false;
        foreach (Work work in found.Where(IsUngrouped))
            hasMore |= await store
                .FailureInbox.GroupPageAsync(NodeTask.Housekeeping, work.Tenant)
                .ConfigureAwait(false);
        if (found.Any(IsUngrouped))
            found = await FindWorkAsync(now).ConfigureAwait(false);
        IEnumerable<Work> changes = found
            .Where(work => !IsUngrouped(work))
            .OrderBy(work => (work.Kind == "announced", work.Number))
            .GroupBy(work => work.Tenant)
            .SelectMany(ofTenant => ofTenant.Take(MaxChangesOfTenant));
        foreach (Work work in changes)
            hasMore |= await store
                .Database.WriteAsync(NodeTask.Housekeeping, "health", transaction => ApplyAsync(transaction, work, now))
                .ConfigureAwait(false);
        return hasMore;

        static bool IsUngrouped(Work work) => work.Kind == "ungrouped";
    }

    /// <summary>Opens a group if an event waits for the top-level code of one of its new programs.</summary>
    public static void OpenIfEventWaits(SqlTransaction transaction, SqlText isGroup, long[] instances)
    {
        SqlText stranded = $"(SELECT MAX({StrandedEvent}) FROM iridium_program p WHERE p.instance IN {instances})";
        transaction.Add(
            $"""
            UPDATE iridium_failure SET health = 'opened', open_event = {stranded}, depth = 0
            WHERE {isGroup} AND {Db.Unindexed("health")} = 'closed' AND {stranded} IS NOT NULL
            """
        );
    }

    /// <summary>
    /// A failed ask needs no repair, so it keeps its group open for an hour, or until the next version.
    /// </summary>
    private static SqlText StaysOpen(DateTimeOffset now) =>
        $"""
            ({HasRunIn($"f.id, ''")} OR (f.ask_version IS NOT NULL AND f.last_at > {now.AddHours(-1)}
                AND NOT EXISTS (SELECT 1 FROM iridium_deployment d
                WHERE d.tenant = f.tenant AND d.name = f.deployment AND d.version > f.ask_version)))
            """;

    /// <summary>Returns the condition that a failed run, or the event that it remembers, keeps a group open.</summary>
    private static SqlText HasRunIn(SqlText groups) =>
        $"""
            ((SELECT 1 FROM iridium_run r {Db.Index("iridium_run_group")}
                WHERE r.tenant = f.tenant AND r.deployment = f.deployment AND r.failure_group IN ({groups})
                    AND r.status = 'failed' LIMIT 1) IS NOT NULL
            OR (SELECT 1 FROM iridium_run r {Db.Index("iridium_run_event")}
                WHERE r.tenant = f.tenant AND r.event = f.open_event AND {Db.Unindexed("r.deployment")} = f.deployment
                    AND {Db.Unindexed("r.status")} = 'queued' LIMIT 1) IS NOT NULL)
            """;

    private SqlText IsNearlyFull(DateTimeOffset now) =>
        $"""
            t.stored_bytes * 100 / {NearlyFullPercent:literal} >= {Limit} AND t.name IS NOT NULL
                AND NOT t.is_provisional AND (t.nearly_full_at IS NULL OR t.nearly_full_at <= {now.AddDays(-1)})
            """;

    private Task<IReadOnlyList<Work>> FindWorkAsync(DateTimeOffset now) =>
        store.Database.QueryAsync<Work>(NodeTask.Housekeeping, Sweepable(now));

    /// <summary>Returns the query by which the sweep finds its work.</summary>
    public SqlText Sweepable(DateTimeOffset now) =>
        $"""
            SELECT f.health AS kind, f.tenant, f.number FROM iridium_failure f {Db.Index("iridium_failure_last")}
            WHERE f.health IN ('opened', 'announced') AND (f.health = 'opened' OR NOT {StaysOpen(now)})
                AND NOT {PauseTable.IsFrozen($"f.tenant")}
            UNION ALL SELECT 'ungrouped', id, NULL FROM ({FailureInbox.Tenants}) ungrouped
            UNION ALL SELECT 'full', t.id, NULL FROM iridium_tenant t
                WHERE {IsNearlyFull(now)} AND NOT {PauseTable.IsFrozen($"t.id")}
            """;

    /// <returns>Whether anything has changed.</returns>
    private async ValueTask<bool> ApplyAsync(SqlTransaction transaction, Work work, DateTimeOffset now)
    {
        long tenant = work.Tenant;
        TenantTable.Lock(transaction, tenant);
        string? name = await transaction.FindAsync<string>(
            $"""
            SELECT name FROM iridium_tenant t
            WHERE id = {tenant} AND name IS NOT NULL AND NOT {PauseTable.IsFrozen($"t.id")}
            """
        );
        if (name is null)
            return false;
        (bool hasChanged, StoredEvent? published) = work.Number is { } group
            ? await AdvanceAsync(transaction, tenant, group, now)
            : await WarnAsync(transaction, tenant, now);
        if (published is not null)
            await PublishAsync(transaction, tenant, name, published, now);
        return hasChanged;
    }

    /// <summary>Logs an event, and queues it for the application. The transaction holds the tenant's lock.</summary>
    public async ValueTask PublishAsync(
        SqlTransaction transaction,
        long tenant,
        string name,
        StoredEvent published,
        DateTimeOffset now
    )
    {
        // An id that could be guessed could be taken early, which would suppress the event.
        published.Id = Convert.ToHexStringLower(store.Database.Environment.NewSecret(16));
        published.At = now;
        store.Events.Fanout.Add(transaction, tenant, published, now);
        SqlStatement dropped = HealthNotices.Add(transaction, tenant, published);
        await transaction.FlushAsync();
        if (dropped.Changes > 0)
            logger.HealthEventMissed(name);
        store.Database.Storage[name].Add(storedBytes: 0, EventLog.RowBytes + published.CalculateSize());
    }

    private async ValueTask<(bool, StoredEvent?)> WarnAsync(SqlTransaction transaction, long tenant, DateTimeOffset now)
    {
        Usage? usage = await transaction.FindAsync<Usage>(
            $"""
            SELECT t.stored_bytes, {Limit} AS max_stored_bytes FROM iridium_tenant t
            WHERE t.id = {tenant} AND {IsNearlyFull(now)}
            """
        );
        if (usage is null)
            return (false, null);
        transaction.Add($"UPDATE iridium_tenant SET nearly_full_at = {now} WHERE id = {tenant}");
        return (true, HealthEvents.NearlyFull(usage.StoredBytes, usage.MaxStoredBytes));
    }

    private static async ValueTask<(bool, StoredEvent?)> AdvanceAsync(
        SqlTransaction transaction,
        long tenant,
        long number,
        DateTimeOffset now
    )
    {
        SqlText isGroup = $"tenant = {tenant} AND number = {number}";
        Group? group = await transaction.FindAsync<Group>(
            $"""
            SELECT id, deployment, health, type, place, depth, open_event FROM iridium_failure
            WHERE {isGroup} AND health <> 'closed'
            """
        );
        if (group is null)
            return (false, null);
        if (group.Health == "opened")
        {
            int depth = await FindDepthAsync(transaction, tenant, group);
            Set($"health = 'announced', depth = {depth}");
            SourceLocation place = StoredStatus.ReadPlace(group.Place) ?? SourceLocation.Unknown;
            string type = ColumnCodec.DecodeText(group.Type);
            return (true, HealthEvents.Failing(group.Deployment, group.Id, type, place, depth));
        }
        if (await FindStrandedAsync(transaction, tenant, group.Id) is { } stranded)
        {
            Set($"open_event = {stranded}");
            return (true, null);
        }
        // This is read last, so it sees each failure that was committed before the group's last one was closed.
        SqlText open = $"SELECT TRUE FROM iridium_failure f WHERE {isGroup} AND {StaysOpen(now)}";
        if (await transaction.FindAsync<bool>(open))
            return (false, null);
        Set($"health = 'closed', open_event = NULL, depth = NULL");
        return (true, await StallSweep.FindRecoveryAsync(transaction, tenant, group.Deployment, (int)group.Depth));

        void Set(SqlText columns) => transaction.Add($"UPDATE iridium_failure SET {columns} WHERE {isGroup}");
    }

    /// <remarks>Top-level code is as deep as a handler, or two scripts could alert each other for ever.</remarks>
    private static async ValueTask<int> FindDepthAsync(SqlTransaction transaction, long tenant, Group group)
    {
        if (group.OpenEvent is not { } number)
            return (int)group.Depth;
        byte[]? whole = await transaction.FindAsync<byte[]>(
            $"SELECT data FROM iridium_event WHERE tenant = {tenant} AND number = {number}"
        );
        return StoredEvent.Parser.ParseFrom(whole ?? []).Depth + 1;
    }

    private static ValueTask<long?> FindStrandedAsync(SqlTransaction transaction, long tenant, string group) =>
        transaction.FindAsync<long?>(
            $"""
            SELECT {StrandedEvent} FROM iridium_label l {Db.Index("iridium_label_term")} CROSS JOIN iridium_program p
            WHERE {LabelTable.IsInGroup(group)} AND l.tenant = {tenant}
                AND p.instance = l.instance AND {StrandedEvent} IS NOT NULL
            LIMIT 1
            """
        );
}
