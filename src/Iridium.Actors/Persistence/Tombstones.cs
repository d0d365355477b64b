using Iridium.Actors.Persistence.Sql;

namespace Iridium.Actors.Persistence;

/// <summary>
/// Purges the data of deleted programs, a bounded number of rows at a time. A tombstone stays until its program has no
/// rows left. Each method returns whether more work may be waiting.
/// </summary>
internal static class Tombstones
{
    private const int PageSize = 256;
    private const int MaxPurgedRows = 4096;

    private static readonly string[] DataTables =
    [
        "iridium_journal",
        "iridium_snapshot",
        "iridium_output",
        "iridium_call",
        "iridium_label",
        "iridium_pending",
        "iridium_outcome",
    ];

    private static readonly string HasNoData = string.Join(
        " AND ",
        DataTables.Select(table =>
            $"NOT EXISTS (SELECT 1 FROM {table} d WHERE d.instance = iridium_tombstone.instance)"
        )
    );

    public static Task<bool> PurgeAnyAsync(SqlDatabase database) =>
        PurgeAsync(database, "instance >= $1", long.MinValue);

    public static Task<bool> PurgeTenantAsync(SqlDatabase database, long tenant) =>
        PurgeAsync(database, "tenant = $1", tenant);

    public static Task<bool> PurgeProgramAsync(SqlDatabase database, long instance) =>
        PurgeAsync(database, "instance = $1", instance);

    private static async Task<bool> PurgeAsync(SqlDatabase database, string condition, long argument)
    {
        IReadOnlyList<long> page = await database
            .QueryAsync(
                $"SELECT instance FROM iridium_tombstone WHERE {condition} ORDER BY instance LIMIT $2",
                row => row.Long(),
                argument,
                PageSize
            )
            .ConfigureAwait(false);
        return page.Count > 0
            && await database.DeleteAsync(transaction => PurgeAsync(transaction, [.. page])).ConfigureAwait(false);
    }

    private static async ValueTask<bool> PurgeAsync(SqlTransaction transaction, long[] page)
    {
        // A job and the sweep can purge the same program. The lock makes them take turns instead of deadlocking.
        transaction.Add(
            "SELECT instance FROM iridium_tombstone WHERE instance {in $1} ORDER BY instance {lock}",
            _ => true,
            page
        );
        List<SqlStatement> deletions =
        [
            .. DataTables.Select(table =>
                transaction.Add(
                    $$"""DELETE FROM {{table}} WHERE {rows FROM {{table}} WHERE instance {in $1} LIMIT $2}""",
                    page,
                    MaxPurgedRows
                )
            ),
        ];
        transaction.Add($$"""DELETE FROM iridium_tombstone WHERE instance {in $1} AND {{HasNoData}}""", page);
        await transaction.FlushAsync().ConfigureAwait(false);
        return page.Length == PageSize || deletions.Exists(deletion => deletion.Changes == MaxPurgedRows);
    }
}
