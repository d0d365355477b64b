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

    /// <summary>The watches of a program, and separately those that call it. Its end changes them at once.</summary>
    public const int MaxWatches = 10_000;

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

    /// <summary>Wakes the programs that await a program's calls. One whose call continues waits again.</summary>
    public static void WakeCallers(SqlTransaction transaction, ProgramId callee) =>
        transaction.Add($"{Wake(TenantTable.IdOf(callee.Tenant), callee.Name)} AND kind = 'result'");

    /// <summary>Makes everything due that waits for a program.</summary>
    public static SqlStatement AnnounceEnd(SqlTransaction transaction, SqlText tenant, string ended) =>
        transaction.AddIndependent(Wake(tenant, ended));

    public static void DeleteByTarget(SqlTransaction transaction, SqlText tenant, string target) =>
        transaction.Add(DeletionOf(tenant, target));

    /// <summary>Returns the statement that deletes the notices for a program.</summary>
    public static SqlText DeletionOf(SqlText tenant, string target) =>
        $"""
            DELETE FROM iridium_inbox WHERE tenant = {tenant} AND target = {target}
                AND kind IN ('watch', 'result', 'decision', 'permit', 'dismissal')
            """;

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
    /// <exception cref="QuotaExceededException">The tenant is full, or a program has too many watches.</exception>
    public async Task WatchAsync(Notice watch, long? caller = null, long? maxStoredBytes = null)
    {
        string tenant = watch.Target.Tenant;
        long bytes = EventLog.RowBytes + watch.Arguments!.Length;
        await database
            .Storage.RequireRoomAsync(tenant, bytes, maxStoredBytes, "The watch", StorageNeed.Progress)
            .ConfigureAwait(false);
        SqlText others = $"WHERE tenant = {TenantTable.IdOf(tenant)} AND kind = 'watch' AND key <> {watch.Key}";
        SqlText last = $"LIMIT 1 OFFSET {MaxWatches - 1:literal}";
        SqlText crowded = $"""
            SELECT COALESCE(
                (SELECT target FROM iridium_inbox {Db.Index("iridium_inbox_target")} {others}
                    AND target = {watch.Target.Name} {last}),
                (SELECT awaits FROM iridium_inbox {Db.Index("iridium_inbox_awaits")} {others}
                    AND state = 'waiting' AND awaits = {watch.Awaits} {last}), '') AS name
            """;
        if (await database.FindAsync<string>(tenant, crowded).ConfigureAwait(false) is [_, ..] name)
            throw new QuotaExceededException(
                $"The program '{name}' has {MaxWatches:N0} watches, which is its limit. Divide them among programs."
            );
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
        database.Storage.Add(tenant, bytes, 0);
    }

    /// <summary>Wakes what waits for programs that a job will delete, or that an archive has not brought.</summary>
    public async Task WakeStrandedAsync(string tenant)
    {
        SqlText page = $"""
            FROM iridium_inbox n WHERE n.tenant = {TenantTable.IdOf(tenant)}
                AND {AwaitsProgram} AND (SELECT 1 FROM iridium_program p {Db.ByName} WHERE p.tenant = n.tenant
                    AND p.name = n.awaits AND {StoredStatus.IsAlive("p")} AND {CatalogTable.IsVisible}) IS NULL
            LIMIT {TransactionSize.PageRows:literal}
            """;
        SqlText update = $"UPDATE iridium_inbox SET {InboxTable.MakeDue} WHERE {Db.Rows(page)}";
        while (await database.DeleteAsync(tenant, update).ConfigureAwait(false) > 0)
            continue;
    }

    /// <summary>Reads the watches that will call a program, as far as their arguments fit into a megabyte.</summary>
    public Task<IReadOnlyList<Notice>> ListWatchesAsync(ProgramId target, int limit = MaxWatches) =>
        database.QueryAsync(
            target.Tenant,
            $"""
            SELECT {Columns} FROM iridium_inbox n WHERE n.tenant = {TenantTable.IdOf(target.Tenant)} AND n.key IN (
                SELECT key FROM (
                    SELECT key, SUM(size) OVER (ORDER BY size, key) AS total FROM (
                        SELECT key, length(arguments) AS size FROM iridium_inbox
                        WHERE tenant = {TenantTable.IdOf(target.Tenant)} AND target = {target.Name} AND kind = 'watch'
                        LIMIT {limit}) sizes) totals
                WHERE total <= {MaxListedBytes})
            """,
            row => Read(row, target.Tenant)
        );

    private static SqlText Wake(SqlText tenant, string awaited) =>
        $"""
            UPDATE iridium_inbox {Db.Index("iridium_inbox_awaits")} SET {InboxTable.MakeDue}
            WHERE {AwaitsProgram} AND tenant = {tenant} AND awaits = {awaited}
            """;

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
