using Iridium.Actors.Store.Sql;

namespace Iridium.Actors.Store;

/// <summary>Watches. Adding one and ending a program both lock the program's row, so no end is missed.</summary>
internal sealed class WatchTable(SqlDatabase database)
{
    /// <summary>The largest arguments that are read together with a page of due watches.</summary>
    private const int MaxSmallBytes = 4 << 10;

    /// <summary>Bounds the memory of a list of watches, each of which can have large arguments.</summary>
    private const int MaxListedBytes = 1 << 20;

    private static readonly SqlText IsDue = $"w.is_due = 1 AND w.suspension IS NULL";

    private static readonly SqlText Select = $"""
        SELECT w.key, t.name AS tenant, w.watched, w.target, w.function, w.arguments
        FROM iridium_watch w JOIN iridium_tenant t ON t.id = w.tenant AND t.deleted_by IS NULL
        """;

    /// <summary>
    /// Adds a watch unless its key exists. It is due at once if the watched program has ended or does not exist.
    /// </summary>
    /// <param name="caller">The named program that asks for it. If that has been deleted, nothing is added.</param>
    /// <exception cref="QuotaExceededException">The tenant would store more than it may.</exception>
    public async Task AddAsync(WatchRecord watch, long? caller = null, long? maxStoredBytes = null)
    {
        long bytes = 300 + watch.Arguments.Length;
        await database
            .Storage.RequireRoomAsync(watch.Watched.Tenant, bytes, maxStoredBytes, "The watch")
            .ConfigureAwait(false);
        await InsertAsync(watch, caller).ConfigureAwait(false);
        database.Storage.Add(watch.Watched.Tenant, bytes);
    }

    private Task<bool> InsertAsync(WatchRecord watch, long? caller) => database.WriteAsync("watch", async transaction =>
        {
            if (caller is null)
                TenantTable.Create(transaction, watch.Watched.Tenant);
            (string, SqlValue)[] columns = ColumnsOf(watch);
            SqlText callerExists =
                $"AND EXISTS (SELECT 1 FROM iridium_program WHERE instance = {caller} AND {CatalogTable.IsVisible})";
            SqlText insert = $"""
                INSERT INTO iridium_watch ({columns:names}, tenant, is_due)
                SELECT {columns:values}, t.id, CASE WHEN (
                    SELECT {StoredStatus.IsAlive(
                    "iridium_program"
                )} FROM iridium_program WHERE tenant = t.id AND name = {watch.Watched.Name} {Db.Lock})
                    THEN 0 ELSE 1 END
                FROM iridium_tenant t WHERE t.name = {watch.Watched.Tenant}
                    {SqlText.If(caller is not null, callerExists)} {Db.Share}
                ON CONFLICT DO NOTHING
                """;
            return await transaction.ExecuteAsync(insert) > 0;
        });

    /// <summary>Makes the watches of a program's calls due. That of a call which continues is put back.</summary>
    public static void WakeCallers(SqlTransaction transaction, ProgramId callee) =>
        transaction.Add(
            $"""
            UPDATE iridium_watch SET is_due = 1
            WHERE tenant = {TenantTable.IdOf(callee.Tenant)} AND watched = {callee.Name} AND is_due = 0
                AND length(function) = 0
            """
        );

    /// <summary>Makes a page of the watches of the programs that a job will delete due.</summary>
    /// <returns>Whether there may be more.</returns>
    public async Task<bool> MakeDueForDeletionAsync(JobRecord job)
    {
        // Bounds each transaction when a deletion ends many watched programs.
        const int PageSize = 10_000;
        SqlText update = $"""
            UPDATE iridium_watch SET is_due = 1 WHERE key IN (
                SELECT w.key FROM iridium_watch w WHERE w.tenant = {job.TenantId} AND w.is_due = 0 AND EXISTS (
                    SELECT 1 FROM iridium_program p {Db.ByName}
                        JOIN iridium_origin o ON o.id = p.origin
                    WHERE p.tenant = {job.TenantId} AND p.name = w.watched AND o.deleted_by = {job.Id})
                LIMIT {PageSize})
            """;
        return await database.DeleteAsync(update).ConfigureAwait(false) == PageSize;
    }

    /// <summary>Adds a watch, or changes whether it is due.</summary>
    /// <param name="condition">What follows the condition on <c>iridium_tenant</c>; null for nothing.</param>
    public static void Put(SqlTransaction transaction, WatchRecord watch, bool isDue, SqlText? condition = null)
    {
        (string, SqlValue)[] columns = ColumnsOf(watch);
        transaction.Add(
            $"""
            INSERT INTO iridium_watch ({columns:names}, tenant, is_due)
            SELECT {columns:values}, id, {(isDue ? 1 : 0)} FROM iridium_tenant WHERE name = {watch.Watched.Tenant}
                {condition ?? SqlText.Empty} {Db.Share}
            ON CONFLICT (key) DO UPDATE SET is_due = excluded.is_due
            """
        );
    }

    /// <summary>Adds an imported watch, which is not delivered until its target is resumed.</summary>
    public static void InsertSuspended(
        SqlTransaction transaction,
        long tenant,
        WatchRecord watch,
        bool isDue,
        long import
    )
    {
        (string, SqlValue)[] columns = ColumnsOf(watch);
        transaction.Add(
            $"""
            INSERT INTO iridium_watch ({columns:names}, tenant, is_due, suspension)
            VALUES ({columns:values}, {tenant}, {(isDue ? 1 : 0)}, {import}) ON CONFLICT DO NOTHING
            """
        );
    }

    /// <param name="tenant">An expression for the id of the tenant.</param>
    public static void MakeDue(SqlTransaction transaction, SqlText tenant, string watched) =>
        transaction.Add(
            $"UPDATE iridium_watch SET is_due = 1 WHERE tenant = {tenant} AND watched = {watched} AND is_due = 0"
        );

    /// <param name="tenant">An expression for the id of the tenant.</param>
    public static void DeleteByTarget(SqlTransaction transaction, SqlText tenant, string target) =>
        transaction.Add($"DELETE FROM iridium_watch WHERE tenant = {tenant} AND target = {target:encoded}");

    /// <summary>Returns the tenants that have due watches, and are not suspended.</summary>
    /// <remarks>It steps from one tenant to the next in the index, so it does not read their watches.</remarks>
    public Task<IReadOnlyList<string>> ListDueTenantsAsync()
    {
        SqlText first = $"SELECT MIN(w.tenant) FROM iridium_watch w {Db.Index("iridium_watch_due")} WHERE {IsDue}";
        return database.QueryAsync<string>(
            $"""
            WITH RECURSIVE due (id) AS (
                SELECT ({first})
                UNION ALL SELECT ({first} AND w.tenant > due.id) FROM due WHERE due.id IS NOT NULL)
            SELECT t.name FROM due JOIN iridium_tenant t ON t.id = due.id WHERE t.is_suspended = FALSE
            """
        );
    }

    /// <summary>Reads the due watches of a tenant, ordered by key. A suspended tenant has none.</summary>
    public Task<IReadOnlyList<DueWatch>> ListDueAsync(string tenant, string? after, int limit) =>
        database.QueryAsync(
            $"""
            SELECT length(w.arguments) AS size, w.key, CAST({tenant} AS TEXT) AS tenant, w.watched, w.target,
                w.function, CASE WHEN length(w.arguments) <= {MaxSmallBytes} THEN w.arguments END AS arguments
            FROM iridium_watch w {Db.Index("iridium_watch_due")}
            WHERE w.tenant = (SELECT id FROM iridium_tenant WHERE name = {tenant} AND is_suspended = FALSE)
                AND {IsDue} AND w.key > {after ?? "":encoded} ORDER BY w.key LIMIT {limit}
            """,
            ReadDue
        );

    public Task<WatchRecord?> FindAsync(string key) =>
        database.FindAsync($"{Select} WHERE w.key = {key:encoded}", Read);

    /// <summary>Reads the watches that will call a program, as far as their arguments fit into a megabyte.</summary>
    public Task<IReadOnlyList<WatchRecord>> ListAsync(ProgramId target, int limit) =>
        database.QueryAsync(
            $"""
            {Select} WHERE w.key IN (
                SELECT key FROM (
                    SELECT key, SUM(size) OVER (ORDER BY size, key) AS total FROM (
                        SELECT key, length(arguments) AS size FROM iridium_watch
                        WHERE tenant = {TenantTable.IdOf(target.Tenant)} AND target = {target.Name:encoded}
                        AND length(function) > 0
                        LIMIT {limit}) sizes) totals
                WHERE total <= {MaxListedBytes})
            """,
            Read
        );

    public Task RemoveAsync(string key) =>
        database.ExecuteAsync("watch", $"DELETE FROM iridium_watch WHERE key = {key:encoded}");

    public static WatchRecord Read(SqlRow row) =>
        new(
            row.Decoded("key"),
            new ProgramId(row.Text("tenant"), row.Text("watched")),
            row.Decoded("target"),
            row.Decoded("function"),
            row.Bytes("arguments")
        );

    private static (string, SqlValue)[] ColumnsOf(WatchRecord watch) =>
        [
            ("key", ColumnCodec.Encode(watch.Key)),
            ("watched", watch.Watched.Name),
            ("target", ColumnCodec.Encode(watch.Target)),
            ("function", ColumnCodec.Encode(watch.Function)),
            ("arguments", watch.Arguments),
        ];

    private static DueWatch ReadDue(SqlRow row) =>
        new(row.Decoded("key"), row.Long("size") > MaxSmallBytes ? null : Read(row));
}
