using Iridium.Actors.Persistence.Sql;

namespace Iridium.Actors.Persistence;

/// <summary>Watches. Adding one and ending a program both lock the program's row, so no end is missed.</summary>
internal static class WatchTable
{
    /// <summary>The largest arguments that are read together with a page of due watches.</summary>
    private const int MaxSmallBytes = 4 << 10;

    private const int MaxListedBytes = 1 << 20;

    private const string IsDue = "w.is_due = 1 AND w.suspension IS NULL";

    private const string Select = """
        SELECT w.key, t.name, w.watched, w.target, w.function, w.arguments
        FROM iridium_watch w JOIN iridium_tenant t ON t.id = w.tenant
        """;

    public static Task AddAsync(SqlDatabase database, WatchRecord watch, long? caller, long? maxStoredBytes) =>
        database.WriteAsync("watch", async transaction =>
        {
            if (caller is null)
                TenantTable.Create(transaction, watch.Watched.Tenant);
            SqlStatement insert = transaction.Add(
                $$"""
                INSERT INTO iridium_watch (key, tenant, watched, target, function, arguments, is_due)
                SELECT $1, t.id, $3, $4, $5, $6,
                    CASE WHEN (SELECT status FROM iridium_program WHERE tenant = t.id AND name = $3 {lock}) < $7
                    THEN 0 ELSE 1 END
                FROM iridium_tenant t WHERE t.name = $2 AND ($8 = 0 OR EXISTS (
                    SELECT 1 FROM iridium_program WHERE instance = $8 AND {{CatalogTable.IsVisible}})) {share}
                ON CONFLICT DO NOTHING
                """,
                ColumnCodec.Encode(watch.Key),
                watch.Watched.Tenant,
                watch.Watched.Name,
                ColumnCodec.Encode(watch.Target),
                ColumnCodec.Encode(watch.Function),
                watch.Arguments,
                StoredStatus.FirstFinal,
                caller ?? 0
            );
            await transaction.FlushAsync().ConfigureAwait(false);
            if (insert.Changes > 0)
                await TenantTable
                    .RequireRoomAsync(transaction, watch.Watched.Tenant, maxStoredBytes, "The watch")
                    .ConfigureAwait(false);
            return true;
        });

    public static void MakeDue(SqlTransaction transaction, ProgramId watched) =>
        transaction.Add(
            $"UPDATE iridium_watch SET is_due = 1 WHERE tenant = {TenantTable.IdByName} AND watched = $2 AND "
                + $"is_due = 0",
            watched.Tenant,
            watched.Name
        );

    /// <summary>Makes the watches of a program's calls due. That of a call which continues is put back.</summary>
    public static void WakeCallers(SqlTransaction transaction, ProgramId callee) =>
        transaction.Add(
            $"""
            UPDATE iridium_watch SET is_due = 1
            WHERE tenant = {TenantTable.IdByName} AND watched = $2 AND is_due = 0 AND length(function) = 0
            """,
            callee.Tenant,
            callee.Name
        );

    /// <summary>Makes a page of the watches of the programs that a job will delete due.</summary>
    /// <returns>Whether there may be more.</returns>
    public static Task<bool> MakeDueForDeletionAsync(SqlDatabase database, JobRecord job) =>
        database.DeleteAsync(async transaction =>
        {
            const int PageSize = 10_000;
            SqlStatement update = transaction.Add(
                """
                UPDATE iridium_watch SET is_due = 1 WHERE key IN (
                    SELECT w.key FROM iridium_watch w WHERE w.tenant = $1 AND w.is_due = 0 AND EXISTS (
                        SELECT 1 FROM iridium_program p {index iridium_program_name}
                            JOIN iridium_origin o ON o.id = p.origin
                        WHERE p.tenant = $1 AND p.name = w.watched AND o.deleted_by = $2)
                    LIMIT $3)
                """,
                job.TenantId,
                job.Id,
                PageSize
            );
            await transaction.FlushAsync().ConfigureAwait(false);
            return update.Changes == PageSize;
        });

    /// <summary>Adds a watch, or changes whether it is due.</summary>
    public static void Put(SqlTransaction transaction, WatchRecord watch, bool isDue) =>
        transaction.Add(
            """
            INSERT INTO iridium_watch (key, tenant, watched, target, function, arguments, is_due)
            SELECT $1, id, $3, $4, $5, $6, $7 FROM iridium_tenant WHERE name = $2 {share}
            ON CONFLICT (key) DO UPDATE SET is_due = excluded.is_due
            """,
            ColumnCodec.Encode(watch.Key),
            watch.Watched.Tenant,
            watch.Watched.Name,
            ColumnCodec.Encode(watch.Target),
            ColumnCodec.Encode(watch.Function),
            watch.Arguments,
            isDue
        );

    /// <summary>Adds an imported watch, which is not delivered until its target is resumed.</summary>
    public static void InsertSuspended(
        SqlTransaction transaction,
        long tenant,
        WatchRecord watch,
        bool isDue,
        long import
    ) =>
        transaction.Add(
            """
            INSERT INTO iridium_watch (key, tenant, watched, target, function, arguments, is_due, suspension)
            VALUES ($1, $2, $3, $4, $5, $6, $7, $8) ON CONFLICT DO NOTHING
            """,
            ColumnCodec.Encode(watch.Key),
            tenant,
            watch.Watched.Name,
            ColumnCodec.Encode(watch.Target),
            ColumnCodec.Encode(watch.Function),
            watch.Arguments,
            isDue,
            import
        );

    public static void MakeDue(SqlTransaction transaction, long tenant, string watched) =>
        transaction.Add(
            "UPDATE iridium_watch SET is_due = 1 WHERE tenant = $1 AND watched = $2 AND is_due = 0",
            tenant,
            watched
        );

    public static void DeleteByTarget(SqlTransaction transaction, ProgramId target) =>
        transaction.Add(
            $"DELETE FROM iridium_watch WHERE tenant = {TenantTable.IdByName} AND target = $2",
            target.Tenant,
            ColumnCodec.Encode(target.Name)
        );

    public static void DeleteByTarget(SqlTransaction transaction, long tenant, string target) =>
        transaction.Add(
            "DELETE FROM iridium_watch WHERE tenant = $1 AND target = $2",
            tenant,
            ColumnCodec.Encode(target)
        );

    /// <remarks>It steps from one tenant to the next in the index, so it does not read their watches.</remarks>
    public static Task<IReadOnlyList<string>> ListDueTenantsAsync(SqlDatabase database)
    {
        const string First =
            $$"""SELECT MIN(w.tenant) FROM iridium_watch w {index iridium_watch_due} WHERE {{IsDue}}""";
        return database.QueryAsync(
            $"""
            WITH RECURSIVE due (id) AS (
                SELECT ({First})
                UNION ALL SELECT ({First} AND w.tenant > due.id) FROM due WHERE due.id IS NOT NULL)
            SELECT t.name FROM due JOIN iridium_tenant t ON t.id = due.id WHERE t.is_suspended = 0
            """,
            row => row.Text()
        );
    }

    public static Task<IReadOnlyList<DueWatch>> ListDueAsync(
        SqlDatabase database,
        string tenant,
        string? after,
        int limit
    ) =>
        database.QueryAsync(
            $$"""
            SELECT length(w.arguments), w.key, CAST($1 AS TEXT), w.watched, w.target, w.function,
                CASE WHEN length(w.arguments) <= $4 THEN w.arguments END
            FROM iridium_watch w {index iridium_watch_due}
            WHERE w.tenant = (SELECT id FROM iridium_tenant WHERE name = $1 AND is_suspended = 0)
                AND {{IsDue}} AND w.key > $2 ORDER BY w.key LIMIT $3
            """,
            ReadDue,
            tenant,
            ColumnCodec.Encode(after ?? ""),
            limit,
            MaxSmallBytes
        );

    public static Task<WatchRecord?> FindAsync(SqlDatabase database, string key) =>
        database.FindAsync($"{Select} WHERE w.key = $1", Read, ColumnCodec.Encode(key));

    public static Task<IReadOnlyList<WatchRecord>> ListAsync(SqlDatabase database, ProgramId target, int limit) =>
        database.QueryAsync(
            $"""
            {Select} WHERE w.key IN (
                SELECT key FROM (
                    SELECT key, SUM(size) OVER (ORDER BY size, key) AS total FROM (
                        SELECT key, length(arguments) AS size FROM iridium_watch
                        WHERE tenant = {TenantTable.IdByName} AND target = $2 AND length(function) > 0
                        LIMIT $3) sizes) totals
                WHERE total <= $4)
            """,
            Read,
            target.Tenant,
            ColumnCodec.Encode(target.Name),
            limit,
            MaxListedBytes
        );

    public static Task RemoveAsync(SqlDatabase database, string key) =>
        database.ExecuteAsync("watch", "DELETE FROM iridium_watch WHERE key = $1", ColumnCodec.Encode(key));

    public static WatchRecord Read(SqlRow row) =>
        new(
            ColumnCodec.DecodeText(row.Bytes()),
            new ProgramId(row.Text(), row.Text()),
            ColumnCodec.DecodeText(row.Bytes()),
            ColumnCodec.DecodeText(row.Bytes()),
            row.Bytes()
        );

    private static DueWatch ReadDue(SqlRow row)
    {
        if (row.Long() > MaxSmallBytes)
            return new DueWatch(ColumnCodec.DecodeText(row.Bytes()), Small: null);
        WatchRecord watch = Read(row);
        return new DueWatch(watch.Key, watch);
    }
}
