using Iridium.Actors.Engine.Store.Sql;

namespace Iridium.Actors.Engine.Store;

/// <summary>
/// Reads one program's snapshots and entries, in as many transactions as their size needs, while the program runs.
/// </summary>
/// <remarks>
/// Retention removes whole segments, so the pages fit together as long as the end of the previous one still exists.
/// Otherwise a part of a segment is missing, which would look like damage, and the reading starts again.
/// </remarks>
internal sealed class HistoryPages(SqlDatabase database, SqlAccount account, long instance)
{
    /// <summary>A further condition on the snapshots, with its AND.</summary>
    public SqlText OfSnapshots { get; init; } = SqlText.Empty;

    /// <summary>A further condition on the entries, with its AND.</summary>
    public SqlText OfEntries { get; init; } = SqlText.Empty;

    /// <summary>In order.</summary>
    public List<PackedEntry> Snapshots { get; } = [];

    /// <summary>In order.</summary>
    public List<PackedEntry> Entries { get; } = [];

    /// <param name="readRest">Reads what must agree with the end of the history. It runs with each page.</param>
    /// <returns>What that has read with the last page.</returns>
    public async Task<T> ReadAsync<T>(Func<SqlTransaction, ValueTask<T>> readRest, string operation)
    {
        long after = -1;
        while (true)
        {
            var (page, isGone, rest) = await database
                .ReadAsync(account, Read, instance, operation)
                .ConfigureAwait(false);
            if (isGone?.Rows[0] == true)
            {
                Snapshots.Clear();
                Entries.Clear();
                after = -1;
                continue;
            }
            foreach ((bool isSnapshot, PackedEntry row) in page.Rows.OrderBy(one => one.Row.SequenceNr))
            {
                (isSnapshot ? Snapshots : Entries).Add(row);
                after = row.SequenceNr;
            }
            if (FairQueue.CostOf(page.Count, page.Rows.Sum(one => (long)one.Row.Data.Length)) < TransactionSize.Page)
                return rest;
        }

        async ValueTask<(SqlQuery<(bool, PackedEntry Row)>, SqlQuery<bool>?, T)> Read(SqlTransaction transaction)
        {
            transaction.KeepPlans();
            SqlText isEnd = $"WHERE {Owned.By(instance)} AND sequence = {after}";
            SqlText isGone = $"""
                SELECT NOT EXISTS (SELECT 1 FROM iridium_journal {isEnd})
                    AND NOT EXISTS (SELECT 1 FROM iridium_snapshot {isEnd})
                """;
            var page = transaction.Add(Page(after), row =>
                (row.Bool("is_snapshot"), HistoryTables.Read(row) with { PinnedAfter = row.LongOrNull("pinned_after") })
            );
            return (page, after < 0 ? null : transaction.Add<bool>(isGone), await readRest(transaction));
        }
    }

    private static SqlText Costs(SqlText rows) =>
        $"""
            SELECT * FROM (SELECT sequence, {FairQueue.CostOf(rows: 1, 0):literal} + length(data) AS cost {rows}
                ORDER BY sequence LIMIT {TransactionSize.PageRows:literal}) part
            """;

    /// <summary>Selects the rows after a sequence number, up to the one that fills a page.</summary>
    private SqlText Page(long after)
    {
        SqlText follows = $"WHERE {Owned.By(instance)} AND sequence > {after}";
        SqlText snapshots = $"FROM iridium_snapshot {follows} {OfSnapshots}";
        SqlText entries = $"FROM iridium_journal {follows} {OfEntries}";
        return $"""
            WITH page AS (SELECT MAX(sequence) AS up_to FROM (
                SELECT sequence, SUM(cost) OVER (ORDER BY sequence ROWS UNBOUNDED PRECEDING) - cost AS earlier
                FROM ({Costs(snapshots)} UNION ALL {Costs(entries)}) costs) sums
                WHERE earlier < {TransactionSize.Page:literal})
            SELECT TRUE AS is_snapshot, sequence, written_at, checksum, size, pinned_after, data
            {snapshots} AND sequence <= (SELECT up_to FROM page)
            UNION ALL SELECT FALSE, sequence, written_at, checksum, length(data), NULL, data
            {entries} AND sequence <= (SELECT up_to FROM page)
            """;
    }
}
