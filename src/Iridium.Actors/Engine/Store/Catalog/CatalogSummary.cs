using Iridium.Actors.Engine.Store.Sql;
using Iridium.Actors.Features.Pauses;

namespace Iridium.Actors.Engine.Store;

/// <summary>Counts the programs that are not in memory by their status, and by the line at which they wait.</summary>
internal static class CatalogSummary
{
    private const ProgramStatus Active = ProgramStatus.Running;

    /// <param name="query">Its status must not be set.</param>
    /// <returns>Counts that are to be added up. A status can occur several times, and be negative.</returns>
    /// <remarks>Only the most frequent lines are read, because each program can wait at another.</remarks>
    public static async ValueTask<(List<StatusCount> Statuses, List<LineCount> Lines)> ReadAsync(
        SqlTransaction transaction,
        string tenant,
        ProgramQuery query
    )
    {
        if (!CatalogFilter.IsPossible(query))
            return ([], []);
        bool hasPause = await PauseTable.HasAnyAsync(transaction, tenant);
        string? narrow = new CatalogFilter(query).NarrowIndex;
        SqlQuery<LineCount> lines = transaction.Add(
            $"""
            SELECT p.waits_at, COUNT(*) AS programs {Passive($"p.waits_at IS NOT NULL", narrow ?? "waiting")}
            GROUP BY 1 ORDER BY 2 DESC, 1 LIMIT {TransactionSize.PageRows:literal}
            """,
            row => new LineCount(StoredStatus.ReadPlace(row.Bytes("waits_at"))!, row.Long("programs"))
        );
        // Counting a range of an index is several times faster than grouping its rows.
        List<StatusCount> grouped = narrow is null ? [] : ByStatus($"TRUE", narrow);
        (ProgramStatus Status, SqlQuery<long> Rows)[] ranges =
        [
            .. StoredStatus
                .Matching(query)
                .Where(stored => narrow is null && stored != Active)
                .Select(stored => (stored, Count(stored))),
        ];
        SqlText isSuspended = $"{PauseTable.OfProgram} IS NOT NULL AND {StoredStatus.CanRun("p")}";
        List<StatusCount> suspended = hasPause ? ByStatus(isSuspended, narrow ?? "origin") : [];
        await transaction.FlushAsync();
        IEnumerable<StatusCount> statuses = ranges
            .Select(range => new StatusCount(StoredStatus.Described(range.Status), range.Rows.Rows[0]))
            .Concat(grouped)
            .Concat(suspended.Select(group => group with { Count = -group.Count }))
            .Concat(suspended.Select(group => new StatusCount(ProgramStatus.Suspended, group.Count)));
        return ([.. statuses], [.. lines.Rows.Where(line => line.WaitingAt is { Line: > 0 })]);

        SqlQuery<long> Count(ProgramStatus stored)
        {
            CatalogFilter filter = Restrict(new CatalogFilter(query), "origin").Where($"p.status = {stored}");
            return transaction.Add<long>($"SELECT COUNT(*) {filter.Rows("origin")}");
        }

        List<StatusCount> ByStatus(SqlText condition, string index) =>
            transaction
                .Add(
                    $"SELECT p.status, COUNT(*) AS programs {Passive(condition, index)} GROUP BY 1",
                    row => new StatusCount(
                        StoredStatus.Described(row.Named<ProgramStatus>("status")),
                        row.Long("programs")
                    )
                )
                .Rows;

        SqlText Passive(SqlText condition, string index) =>
            Restrict(new CatalogFilter(query).Where(condition), index)
                .Where($"{Db.Unindexed("p.status")} <> 'running'")
                .Rows(index);

        CatalogFilter Restrict(CatalogFilter filter, string index) =>
            CatalogQueries.RestrictToOrigins(filter, tenant, query, index);
    }
}
