using Iridium.Actors.Engine.Store.Sql;
using Iridium.Actors.Features.Pauses;

namespace Iridium.Actors.Engine.Store;

/// <summary>Counts the programs that are not in memory by their status, and by the line at which they wait.</summary>
internal static class CatalogSummary
{
    private const ProgramStatus Active = ProgramStatus.Running;

    /// <param name="query">Its status must not be set.</param>
    /// <returns>Counts that are to be added up. A status can occur several times, and be negative.</returns>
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
        SqlQuery<Group> placed = GroupRows(new CatalogFilter(query), narrow ?? "waiting");
        // Counting a range of an index is several times faster than grouping its rows.
        (ProgramStatus Status, SqlQuery<long> Rows)[] ranges = narrow is null
            ?
            [
                .. StoredStatus
                    .Matching(query)
                    .Where(stored => stored != Active)
                    .Select(stored => (stored, Count(stored))),
            ]
            : [];
        SqlText isSuspended = $"{PauseTable.OfProgram} IS NOT NULL AND {StoredStatus.CanRun("p")}";
        List<Group> suspended = hasPause
            ? GroupRows(new CatalogFilter(query).Where(isSuspended), narrow ?? "origin").Rows
            : [];
        await transaction.FlushAsync();
        IEnumerable<Group> all = narrow is null
            ? ranges.Select(range => new Group(null, range.Status, range.Rows.Rows[0]))
            : placed.Rows;
        IEnumerable<StatusCount> statuses = all.Concat(suspended.Select(Negate))
            .Select(group => new StatusCount(StoredStatus.Described(group.Status), group.Count))
            .Concat(suspended.Select(group => new StatusCount(ProgramStatus.Suspended, group.Count)));
        IEnumerable<Group> atLines = placed.Rows.Where(group => group.Place is { Line: > 0 });
        return ([.. statuses], [.. atLines.Select(group => new LineCount(group.Place!, group.Count))]);

        SqlQuery<long> Count(ProgramStatus stored)
        {
            CatalogFilter filter = Restrict(new CatalogFilter(query), "origin").Where($"p.status = {stored}");
            return transaction.Add<long>($"SELECT COUNT(*) {filter.Rows("origin")}");
        }

        SqlQuery<Group> GroupRows(CatalogFilter filter, string index)
        {
            if (index == "waiting")
                filter.Where($"p.waits_at IS NOT NULL");
            // Without a narrow index the ranges have the statuses, and the rows of one line are adjacent.
            bool isByLine = narrow is null && index == "waiting";
            SqlText status = SqlText.Raw(isByLine ? "MIN(p.status)" : "p.status");
            SqlText groups = SqlText.Raw(isByLine ? "1" : "1, 2");
            SqlText rows = Restrict(filter, index).Where($"{Db.Unindexed("p.status")} <> 'running'").Rows(index);
            return transaction.Add(
                $"SELECT p.waits_at, {status} AS status, COUNT(*) AS programs {rows} GROUP BY {groups}",
                row => new Group(
                    StoredStatus.ReadPlace(row.BytesOrNull("waits_at")),
                    row.Named<ProgramStatus>("status"),
                    row.Long("programs")
                )
            );
        }

        CatalogFilter Restrict(CatalogFilter filter, string index) =>
            CatalogQueries.RestrictToOrigins(filter, tenant, query, index);
    }

    private static Group Negate(Group group) => group with { Count = -group.Count };

    private sealed record Group(SourceLocation? Place, ProgramStatus Status, long Count);
}
