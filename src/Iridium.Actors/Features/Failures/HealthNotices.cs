using Google.Protobuf;
using Iridium.Actors.Engine.Store;
using Iridium.Actors.Engine.Store.Sql;
using Iridium.Actors.Features.Events;

namespace Iridium.Actors.Features.Failures;

/// <summary>The rows of the inbox that take health events to the application's handler.</summary>
/// <remarks>
/// Only the first row of a subject has a due time, so a recovery cannot overtake the failure before it. Rows are added
/// and removed under the tenant's lock. Each has a copy of its event, which the log can remove meanwhile.
/// </remarks>
internal sealed class HealthNotices(SqlDatabase database)
{
    /// <summary>
    /// No quota counts these rows, and an application can remove its handler for good. They outlast their deployment,
    /// so a limit for each subject would not stop a tenant that keeps deploying under new names.
    /// </summary>
    public const int MaxOfTenant = 10_000;

    private long? _registeredIn;

    /// <summary>Whether this node has a handler.</summary>
    public bool HasHandler { get; set; }

    /// <summary>Queues an event, unless no node of the store has ever had a handler.</summary>
    /// <returns>The statement that drops its subject's oldest queued event, if the tenant has too many.</returns>
    public static SqlStatement Add(SqlTransaction transaction, long tenant, StoredEvent published)
    {
        string key = $"health-{published.Id}";
        SqlText rows = RowsOf(tenant, published.Subject);
        transaction.Add(
            $"""
            INSERT INTO iridium_inbox (tenant, key, kind, target, state, arguments)
            SELECT {tenant}, {key}, 'health', {published.Subject}, 'queued', {published.ToByteArray()}
            FROM iridium_store WHERE has_health_handler
            """
        );
        // No index has all of a tenant's rows, but the first one of each subject leads to the others.
        SqlText surplus = $"""
            SELECT 1 FROM iridium_inbox head {Db.Index("iridium_inbox_range")}
                CROSS JOIN iridium_inbox n {Db.Index("iridium_inbox_target")}
            WHERE head.tenant = {tenant} AND head.state IN ('due', 'postponed') AND head.deployment IS NULL
                AND head.due_at IS NOT NULL AND head.kind = 'health'
                AND n.tenant = head.tenant AND n.target = head.target AND n.kind = 'health' AND n.key <> {key}
            LIMIT 1 OFFSET {MaxOfTenant - 1}
            """;
        SqlText oldest = $"{rows} AND state = 'queued' ORDER BY position, number LIMIT 1";
        SqlStatement dropped = transaction.Add(
            $"DELETE FROM iridium_inbox WHERE {Db.Rows(oldest)} AND ({surplus}) IS NOT NULL"
        );
        Advance(transaction, tenant, published.Subject);
        return dropped;
    }

    /// <summary>Has all nodes keep events for this node's handler, also while this node is down.</summary>
    public async Task RegisterAsync()
    {
        long generation = database.Generation;
        if (!HasHandler || _registeredIn == generation)
            return;
        await database
            .ExecuteAsync(
                NodeTask.Settings,
                "health",
                $"UPDATE iridium_store SET has_health_handler = TRUE WHERE NOT has_health_handler"
            )
            .ConfigureAwait(false);
        _registeredIn = generation;
    }

    /// <summary>Removes a row that has been handled, and makes the next one of its subject due.</summary>
    public Task<bool> CompleteAsync(InboxRow row) => database.DeleteAsync(row.Target.Tenant, async transaction =>
        {
            if (await TenantTable.LockAsync(transaction, row.Target.Tenant) is not { } tenant)
                return true;
            transaction.Add($"DELETE FROM iridium_inbox WHERE tenant = {tenant} AND key = {row.Key}");
            Advance(transaction, tenant, row.Target.Name);
            return true;
        });

    private static SqlText RowsOf(long tenant, string subject) =>
        $"""
            FROM iridium_inbox {Db.Index("iridium_inbox_target")}
            WHERE tenant = {tenant} AND target = {subject} AND kind = 'health'
            """;

    private static void Advance(SqlTransaction transaction, long tenant, string subject) =>
        transaction.Add(
            $"""
            UPDATE iridium_inbox SET {InboxTable.MakeDue} WHERE tenant = {tenant} AND state = 'queued'
                AND key = (SELECT key {RowsOf(tenant, subject)} ORDER BY position, number LIMIT 1)
            """
        );
}
