using Iridium.Actors.Engine.Store;
using Iridium.Actors.Engine.Store.Sql;
using Iridium.Actors.Features.PendingCalls;

namespace Iridium.Actors.Features.Events;

/// <summary>A row of the inbox that is not an event.</summary>
/// <param name="Key">Unique within the tenant. It is the idempotency key of a watch's call.</param>
internal sealed record Notice(InboxKind Kind, ProgramId Target, string Key)
{
    /// <summary>The program whose end or result it waits for; otherwise null.</summary>
    public string? Awaits { get; init; }

    public string? Function { get; init; }

    public byte[]? Arguments { get; init; }

    /// <inheritdoc cref="InboxRow.Call"/>
    public long? Call { get; init; }

    public static Notice OfWatch(ProgramId target, string key, string watched, string function, byte[] arguments) =>
        new(InboxKind.Watch, target, key)
        {
            Awaits = watched,
            Function = function,
            Arguments = arguments,
        };

    public static Notice OfResult(ProgramId callee, CallWatch call) =>
        new(InboxKind.Result, new ProgramId(callee.Tenant, call.Caller), $"call-{call.Sender:x}-{call.Number:x}")
        {
            Awaits = callee.Name,
            Call = call.Number,
        };

    public static Notice OfDecision(ProgramId program, HostCallRow row) =>
        new(InboxKind.Decision, program, $"decision-{row.Id}-{row.Instance:x}") { Call = row.Number };
}

/// <summary>Adds notices to the inbox, and makes them due.</summary>
/// <remarks>Adding a watch and ending a program both lock the program's row, so no end is missed.</remarks>
internal sealed class Notices(SqlDatabase database)
{
    /// <summary>Bounds the memory of a list of watches, each of which can have large arguments.</summary>
    private const int MaxListedBytes = 1 << 20;

    private const int MaxListed = 10_000;

    /// <summary>What <see cref="Read"/> needs from a row <c>n</c>.</summary>
    public static readonly SqlText Columns =
        $"n.kind, n.target, n.key, n.awaits, n.function, n.arguments, n.call_number";

    private static readonly SqlText AwaitsProgram = $"state = 'waiting' AND kind IN ('watch', 'result')";

    /// <summary>Adds a notice, or changes whether it is due.</summary>
    /// <param name="condition">What follows the condition on <c>iridium_tenant</c>; null for nothing.</param>
    public static void Put(SqlTransaction transaction, Notice notice, bool isDue, SqlText? condition = null) =>
        transaction.Add(
            $"""
            {Insert(notice, $"{isDue}")} {condition ?? SqlText.Empty} {Db.Share}
            ON CONFLICT (tenant, key) DO UPDATE
            SET state = excluded.state, due_at = excluded.due_at, attempts = 0, revision = iridium_inbox.revision + 1
            """
        );

    /// <summary>
    /// Has a program told that its failures were closed, if that can release its events or end it. No activation takes
    /// part in a dismissal.
    /// </summary>
    public static void AnnounceDismissal(SqlTransaction transaction, ProgramRecord program)
    {
        SqlText usesEvents = $"""
            AND EXISTS (SELECT 1 FROM iridium_deployment d WHERE d.tenant = iridium_tenant.id
                AND d.name = {program.Origin.Deployment} AND d.handlers IS NOT NULL)
            """;
        Put(
            transaction,
            new Notice(InboxKind.Dismissal, program.Id, $"dismissal-{program.Instance:x}"),
            isDue: true,
            usesEvents
        );
    }

    /// <summary>Makes everything due that waits for a program.</summary>
    /// <param name="onlyCallers">Whether to leave its watchers. A caller whose call continues waits again.</param>
    public static RowChange Waking(SqlText tenant, string awaited, bool onlyCallers = false) =>
        new(
            "iridium_inbox",
            Db.Index("iridium_inbox_awaits"),
            $"""
            {AwaitsProgram} AND tenant = {tenant} AND awaits = {awaited}
                {SqlText.If(onlyCallers, $"AND kind = 'result'")}
            """,
            InboxTable.MakeDue
        );

    /// <summary>Deletes the notices for a program, which a successor would otherwise get.</summary>
    public static RowChange DeletionOf(SqlText tenant, string target) =>
        new(
            "iridium_inbox",
            Db.Index("iridium_inbox_target"),
            $"""
            tenant = {tenant} AND target = {target} AND kind IN ('watch', 'result', 'decision', 'permit', 'dismissal')
            """
        );

    public static Notice Read(SqlRow row, string tenant) =>
        new(row.Named<InboxKind>("kind"), new ProgramId(tenant, row.Text("target")), row.Text("key"))
        {
            Awaits = row.TextOrNull("awaits"),
            Function = row.TextOrNull("function"),
            Arguments = row.BytesOrNull("arguments"),
            Call = row.LongOrNull("call_number"),
        };

    /// <summary>Adds a watch unless its key exists. It is due at once unless the watched program is alive.</summary>
    /// <param name="caller">The named program that asks for it. If that has been deleted, nothing is added.</param>
    /// <exception cref="QuotaExceededException">The tenant is full.</exception>
    public async Task WatchAsync(Notice watch, long? caller = null, long? maxStoredBytes = null)
    {
        string tenant = watch.Target.Tenant;
        long bytes = EventLog.RowBytes + watch.Arguments!.Length;
        await database
            .Storage.RequireRoomAsync(tenant, bytes, maxStoredBytes, "The watch", StorageNeed.Progress)
            .ConfigureAwait(false);
        SqlText hasEnded = $"""
            NOT COALESCE((SELECT {StoredStatus.IsAlive("p")} FROM iridium_program p
                WHERE p.tenant = iridium_tenant.id AND p.name = {watch.Awaits} {Db.Lock}), FALSE)
            """;
        SqlText callerExists = SqlText.If(
            caller is not null,
            $"AND EXISTS (SELECT 1 FROM iridium_program WHERE instance = {caller} AND {CatalogTable.IsVisible})"
        );
        await database
            .WriteAsync(watch.Target.Tenant, "watch", transaction =>
            {
                if (caller is null)
                    TenantTable.Create(transaction, tenant);
                return transaction.ExecuteAsync(
                    $"{Insert(watch, hasEnded)} {callerExists} {Db.Share} ON CONFLICT DO NOTHING"
                );
            })
            .ConfigureAwait(false);
        database.Storage[tenant].Add(bytes, 0);
    }

    /// <summary>Wakes what waits for programs that a job will delete, or that an archive has not brought.</summary>
    public async Task WakeStrandedAsync(string tenant)
    {
        SqlText page = $"""
            FROM iridium_inbox WHERE tenant = {TenantTable.IdOf(tenant)} AND {AwaitsProgram}
                AND (SELECT 1 FROM iridium_program p {Db.ByName} WHERE p.tenant = iridium_inbox.tenant
                    AND p.name = awaits AND {StoredStatus.IsAlive("p")} AND {CatalogTable.IsVisible}) IS NULL
            """;
        SqlText update = $"UPDATE iridium_inbox SET {InboxTable.MakeDue} WHERE {InboxTable.PageOf(page)}";
        while (await database.DeleteAsync(tenant, update).ConfigureAwait(false) > 0)
            continue;
    }

    /// <summary>Reads the watches that will call a program, as far as their arguments fit into a megabyte.</summary>
    public Task<IReadOnlyList<Notice>> ListWatchesAsync(ProgramId target) =>
        database.QueryAsync(
            target.Tenant,
            $"""
            SELECT {Columns} FROM iridium_inbox n WHERE n.tenant = {TenantTable.IdOf(target.Tenant)} AND n.key IN (
                SELECT key FROM (
                    SELECT key, SUM(size) OVER (ORDER BY size, key) AS total FROM (
                        SELECT key, length(arguments) AS size FROM iridium_inbox
                        WHERE tenant = {TenantTable.IdOf(target.Tenant)} AND target = {target.Name} AND kind = 'watch'
                        LIMIT {MaxListed}) sizes) totals
                WHERE total <= {MaxListedBytes})
            """,
            row => Read(row, target.Tenant)
        );

    private static SqlText Insert(Notice notice, SqlText isDue) =>
        $"""
            INSERT INTO iridium_inbox
                (tenant, key, kind, target, awaits, function, arguments, call_number, state, due_at)
            SELECT id, {notice.Key}, {notice.Kind}, {notice.Target.Name}, {notice.Awaits}, {notice.Function},
                {notice.Arguments}, {notice.Call}, CASE WHEN {isDue} THEN 'due' ELSE 'waiting' END,
                CASE WHEN {isDue} THEN {Db.Now} END
            FROM iridium_tenant WHERE name = {notice.Target.Tenant}
            """;
}
