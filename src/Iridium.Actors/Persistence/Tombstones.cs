using Iridium.Actors.Persistence.Sql;

namespace Iridium.Actors.Persistence;

/// <summary>
/// Purges the data of deleted programs, a bounded number of rows at a time. A tombstone stays until its program has no
/// rows left. Each method that purges returns whether more work may be waiting.
/// </summary>
/// <remarks>
/// A tombstone that has a sender also deletes the children that its program has started without a name. Those get such
/// tombstones in turn, so a family of any size goes in short transactions, and no crash leaves a part of it behind.
/// </remarks>
internal static class Tombstones
{
    /// <summary>
    /// A condition on a tombstone and a program <c>c</c>. An import can bring a deleted parent back with its children,
    /// and those are not the tombstone's.
    /// </summary>
    private static readonly SqlText IsOrphan = $"""
        c.tenant = iridium_tombstone.tenant AND c.parent_sender = iridium_tombstone.sender
        AND {ImportTable.IsPublished("c")}
        AND NOT EXISTS (SELECT 1 FROM iridium_program p WHERE p.tenant = c.tenant AND p.sender = c.parent_sender)
        """;

    /// <summary>A condition on a tombstone.</summary>
    public static readonly SqlText HasOrphans =
        $"(iridium_tombstone.sender IS NOT NULL AND EXISTS (SELECT 1 FROM iridium_program c WHERE {IsOrphan}))";

    private const int PageSize = 256;
    private const int MaxPurgedRows = 4096;

    private static readonly string[] DataTables =
    [
        .. StoreTable.All.Where(table => table.IsDeletedWithProgram).Select(table => table.Name),
    ];

    private static readonly SqlText HasNoData = SqlText.Join(
        " AND ",
        DataTables.Select(
            SqlText (table) =>
                $"NOT EXISTS (SELECT 1 FROM {SqlText.Raw(table)} d WHERE d.instance = iridium_tombstone.instance)"
        )
    );

    public static Task<bool> PurgeAnyAsync(SqlDatabase database) =>
        PurgeAsync(database, $"instance >= {long.MinValue}");

    public static Task<bool> PurgeTenantAsync(SqlDatabase database, long tenant) =>
        PurgeAsync(database, $"tenant = {tenant}");

    public static Task<bool> PurgeProgramAsync(SqlDatabase database, long instance) =>
        PurgeAsync(database, $"instance = {instance}");

    /// <summary>Has a new child without a name deleted, if its parent was deleted during its start.</summary>
    /// <remarks>
    /// The shared lock has a deletion wait until it can see the child. The update keeps a purge that cannot see
    /// the child from removing the tombstone.
    /// </remarks>
    public static void RenewIfDeleted(SqlTransaction transaction, long child, Parentage parent)
    {
        if (parent.Sender is null)
            return;
        transaction.Add(
            $"""
            INSERT INTO iridium_tombstone (instance, tenant, sender)
            SELECT {parent.Instance}, tenant, parent_sender FROM iridium_program
            WHERE instance = {child} AND NOT EXISTS (SELECT 1 FROM iridium_program
                WHERE instance = {parent.Instance} {Db.Share})
            ON CONFLICT (instance) DO UPDATE SET sender = excluded.sender
            """
        );
    }

    private static async Task<bool> PurgeAsync(SqlDatabase database, SqlText condition)
    {
        IReadOnlyList<long> page = await database
            .QueryAsync<long>(
                $"SELECT instance FROM iridium_tombstone WHERE {condition} ORDER BY instance LIMIT {PageSize}"
            )
            .ConfigureAwait(false);
        return page.Count > 0
            && await database.DeleteAsync(transaction => PurgeAsync(transaction, [.. page])).ConfigureAwait(false);
    }

    private static async ValueTask<bool> PurgeAsync(SqlTransaction transaction, long[] page)
    {
        DeletionLog.Hold(transaction);
        // A job and the sweep can purge the same program. The lock makes them take turns instead of deadlocking.
        transaction.Add<long>(
            $"SELECT instance FROM iridium_tombstone WHERE instance IN {page} ORDER BY instance {Db.Lock}"
        );
        bool hadOrphans = await DeleteOrphansAsync(transaction, page).ConfigureAwait(false);
        List<SqlStatement> deletions =
        [
            .. DataTables.Select(table => transaction.Add(Db.DeletePage(table, $"instance IN {page}", MaxPurgedRows))),
        ];
        transaction.Add($"DELETE FROM iridium_tombstone WHERE instance IN {page} AND {HasNoData} AND NOT {HasOrphans}");
        await transaction.FlushAsync().ConfigureAwait(false);
        return hadOrphans || page.Length == PageSize || deletions.Exists(deletion => deletion.Changes == MaxPurgedRows);
    }

    /// <returns>Whether there were any.</returns>
    private static async ValueTask<bool> DeleteOrphansAsync(SqlTransaction transaction, long[] page)
    {
        List<long> orphans = await transaction
            .QueryAsync<long>(
                $"""
                SELECT c.instance FROM iridium_tombstone CROSS JOIN iridium_program c
                WHERE iridium_tombstone.instance IN {page} AND {IsOrphan} LIMIT {PageSize}
                """
            )
            .ConfigureAwait(false);
        if (orphans.Count == 0)
            return false;
        List<LockedProgram> locked = await CatalogTable.LockAsync(transaction, orphans).ConfigureAwait(false);
        Deletions.DeleteWithChildren(transaction, locked);
        // Nodes find the activations of deleted programs with their next leases.
        IEnumerable<LockedProgram> active = locked.Where(program => program.Record.State.Owner is not null);
        foreach (string tenant in active.Select(program => program.Record.Id.Tenant).Distinct())
            Revisions.Advance(transaction, tenant);
        return true;
    }
}
