using Iridium.Actors.Persistence.Sql;

namespace Iridium.Actors.Persistence;

/// <summary>Watches. Adding one and ending a program both lock the program's row, so no end is missed.</summary>
internal static class WatchTable
{
    public static Task AddAsync(SqlDatabase database, WatchRecord watch, long? caller) =>
        database.WriteAsync("watch", transaction =>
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
                (long)ProgramStatus.Completed,
                caller ?? 0
            );
            return ValueTask.FromResult(insert);
        });

    public static void MakeDue(SqlTransaction transaction, ProgramId watched) =>
        transaction.Add(
            $"UPDATE iridium_watch SET is_due = 1 WHERE tenant = {TenantTable.IdByName} AND watched = $2 AND "
                + $"is_due = 0",
            watched.Tenant,
            watched.Name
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

    public static void DeleteByTarget(SqlTransaction transaction, long tenant, string target) =>
        transaction.Add(
            "DELETE FROM iridium_watch WHERE tenant = $1 AND target = $2",
            tenant,
            ColumnCodec.Encode(target)
        );

    public static Task<IReadOnlyList<WatchRecord>> ListDueAsync(SqlDatabase database, string? after, int limit) =>
        database.QueryAsync(
            """
            SELECT w.key, (SELECT t.name FROM iridium_tenant t WHERE t.id = w.tenant), w.watched, w.target, w.function,
                w.arguments
            FROM iridium_watch w {index iridium_watch_due}
            WHERE w.is_due = 1 AND w.suspension IS NULL AND w.key > $1 AND (SELECT t.is_suspended FROM iridium_tenant t
                WHERE t.id = w.tenant) = 0 ORDER BY w.key LIMIT $2
            """,
            Read,
            ColumnCodec.Encode(after ?? ""),
            limit
        );

    public static Task<IReadOnlyList<WatchRecord>> ListAsync(SqlDatabase database, ProgramId target, int limit) =>
        database.QueryAsync(
            """
            SELECT w.key, t.name, w.watched, w.target, w.function, w.arguments
            FROM iridium_tenant t JOIN iridium_watch w ON w.tenant = t.id WHERE t.name = $1 AND w.target = $2 LIMIT $3
            """,
            Read,
            target.Tenant,
            ColumnCodec.Encode(target.Name),
            limit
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
}
