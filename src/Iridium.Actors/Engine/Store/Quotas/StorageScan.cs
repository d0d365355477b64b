using Iridium.Actors.Engine.Store.Sql;

namespace Iridium.Actors.Engine.Store;

/// <summary>The size of some rows that have the same owner and, if they are history, about the same age.</summary>
/// <param name="Instance">The program that they are a part of; null if there is none.</param>
/// <param name="Period">The number of the period since 1970 that they are history of; null if they are not.</param>
internal sealed record StoredPortion(
    StorageKind Kind,
    string? Deployment,
    long? Instance,
    long? Period,
    long Bytes,
    long Rows
);

/// <summary>
/// Measures a tenant's rows as <see cref="StoreTable"/> declares, without reading their large values.
/// </summary>
/// <remarks>
/// Each page of programs has its own transaction, so a large tenant holds no snapshot for long. A row that exists
/// throughout the scan is measured once. One that is added or deleted meanwhile may or may not be.
/// </remarks>
/// <param name="permits">Keeps the scans of all tenants to one of the store's readers.</param>
internal sealed class StorageScan(SqlDatabase database, FairSemaphore<string> permits, long tenant, string name)
{
    private const int PageSize = 256;

    /// <summary>A count can omit this many rows without a size from <see cref="StorageCount.Rows"/>.</summary>
    public const int PageRows = 10_000;

    /// <summary>What the row of a blob takes besides its data, and what the link to a piece takes.</summary>
    private const int BlobRowBytes = 400;

    public long Tenant => tenant;

    public SqlAccount Account { get; } = SqlAccount.For(NodeTask.Housekeeping, name);

    public async Task<StorageCount> CountAsync()
    {
        Dictionary<string, long> deployments = [];
        Dictionary<StorageKind, long> kinds = [];
        long history = 0;
        long rows = 0;
        await foreach (List<StoredPortion> page in ReadAsync(TimeSpan.MaxValue).ConfigureAwait(false))
        {
            rows += page.Sum(portion => portion.Rows);
            history += page.Where(portion => portion.Period is not null).Sum(portion => portion.Bytes);
            foreach (StoredPortion portion in page.Where(portion => portion.Period is null))
            {
                kinds[portion.Kind] = kinds.GetValueOrDefault(portion.Kind) + portion.Bytes;
                if (portion.Deployment is { Length: > 0 } deployment)
                    deployments[deployment] = deployments.GetValueOrDefault(deployment) + portion.Bytes;
            }
        }
        return new StorageCount(kinds.Values.Sum(), history)
        {
            Code = kinds.GetValueOrDefault(StorageKind.Code),
            Queued = kinds.GetValueOrDefault(StorageKind.Queued),
            Rows = rows,
            Largest =
                deployments.Count == 0 ? null : deployments.Select(one => (one.Key, one.Value)).MaxBy(one => one.Value),
        };
    }

    /// <summary>Reads all of the tenant's portions, in pages.</summary>
    /// <param name="period">The length of the periods into which history is divided.</param>
    /// <param name="within">The only periods that are told apart. Others count as the one before or after them.</param>
    public async IAsyncEnumerable<List<StoredPortion>> ReadAsync(
        TimeSpan period,
        (long First, long Last)? within = null
    )
    {
        var periods = new Periods(period.Ticks, within);
        yield return await MeasureAsync(read => MeasureSharedAsync(read, periods)).ConfigureAwait(false);
        foreach (StoreTable table in StoreTable.All.Where(table => table.PagedBy is not null))
        {
            for (SqlText? after = SqlText.Empty; after is not null; )
            {
                SqlText start = after;
                (List<StoredPortion> page, after) = await MeasureAsync(read =>
                        MeasurePageAsync(read, table, periods, start)
                    )
                    .ConfigureAwait(false);
                yield return page;
            }
        }
        for (string? after = ""; after is not null; )
        {
            string start = after;
            (List<StoredPortion> page, after) = await MeasureAsync(read => MeasureProgramsAsync(read, periods, start))
                .ConfigureAwait(false);
            yield return page;
        }
    }

    private static StoredPortion Read(SqlRow row, string? deployment, long? instance = null) =>
        new(
            (StorageKind)row.Int("storage_kind"),
            deployment,
            instance,
            row.LongOrNull("period"),
            row.Long("bytes"),
            row.Long("row_count")
        );

    private static SqlText KindOf(StoreTable table) =>
        $"""
            CASE WHEN {StoreTable.Expand(table.IsQueued)} THEN {(long)StorageKind.Queued:literal}
                WHEN {StoreTable.Expand(table.IsLog)} THEN {(long)StorageKind.Log:literal}
                ELSE {(long)table.Kind:literal} END AS storage_kind
            """;

    private async Task<T> MeasureAsync<T>(Func<SqlTransaction, ValueTask<T>> body)
    {
        using var permit = await permits.TakeAsync(name).ConfigureAwait(false);
        return await database.ReadAsync(Account, body).ConfigureAwait(false);
    }

    /// <summary>Measures the rows that are not part of a program.</summary>
    private async ValueTask<List<StoredPortion>> MeasureSharedAsync(SqlTransaction transaction, Periods periods)
    {
        List<SqlQuery<StoredPortion>> sums = [Add(Fold(SumBlobs()))];
        foreach (StoreTable table in StoreTable.All.Where(table => table is { IsPartOfProgram: false, PagedBy: null }))
            sums.Add(Add(Fold(Sum(table, table.Deployment, periods, SqlText.Empty))));
        await transaction.FlushAsync();
        return [.. sums.SelectMany(sum => sum.Rows)];

        SqlQuery<StoredPortion> Add(SqlText sum) => transaction.Add(sum, row => Read(row, row.TextOrNull("cause")));

        // A tenant can have any number of deployments, and only the largest is ever named.
        static SqlText Fold(SqlText sum) =>
            $"""
                SELECT CASE WHEN place <= 256 THEN cause END AS cause, period, storage_kind,
                    CAST(SUM(bytes) AS BIGINT) AS bytes, CAST(SUM(row_count) AS BIGINT) AS row_count
                FROM (SELECT *, ROW_NUMBER() OVER (ORDER BY bytes DESC) AS place FROM ({sum}) s) s GROUP BY 1, 2, 3
                """;
    }

    /// <returns>The portions, and the condition that a row is after them, if more may follow.</returns>
    private async ValueTask<(List<StoredPortion>, SqlText?)> MeasurePageAsync(
        SqlTransaction transaction,
        StoreTable table,
        Periods periods,
        SqlText after
    )
    {
        SqlText key = SqlText.Raw($"r.{table.PagedBy}");
        SqlText keys = $"SELECT {key} AS id FROM {SqlText.Raw(table.Name)} r WHERE r.tenant = {tenant} {after}";
        List<SqlText> ends = await transaction.QueryAsync(
            $"{keys} ORDER BY {key} LIMIT 1 OFFSET {PageRows - 1}",
            KeyOf
        );
        SqlText isInPage = ends is [var end] ? (SqlText)$"{after} AND {key} <= {end}" : after;
        List<StoredPortion> page = await transaction.QueryAsync(Sum(table, table.Deployment, periods, isInPage), row =>
            Read(row, row.TextOrNull("cause"))
        );
        // Rows that count for nothing have still cost time.
        if (ends is not [])
            page.Add(
                new StoredPortion(StorageKind.State, null, null, null, Bytes: 0, PageRows - page.Sum(one => one.Rows))
            );
        return (page, ends is [] ? null : (SqlText)$"AND {key} > {ends[0]}");

        SqlText KeyOf(SqlRow row) =>
            table.PagedBy is "key" ? (SqlText)$"{row.Text("id")}" : (SqlText)$"{row.Long("id")}";
    }

    /// <returns>The portions, and the last program's name if more may follow.</returns>
    private async ValueTask<(List<StoredPortion>, string?)> MeasureProgramsAsync(
        SqlTransaction transaction,
        Periods periods,
        string after
    )
    {
        StoreTable catalog = StoreTable.Programs;
        List<(string Name, StoredPortion Row)> page = await transaction.QueryAsync(
            $"""
            SELECT r.name, r.instance, {StoreTable.Expand(catalog.Deployment)} AS cause, {KindOf(catalog)},
                {periods.Of(catalog)} AS period, {StoreTable.Expand(catalog.Size)} AS bytes, 1 AS row_count
            FROM iridium_program r {Db.ByName} WHERE r.tenant = {tenant} AND r.name > {after}
            ORDER BY r.name LIMIT {PageSize:literal}
            """,
            row => (row.Text("name"), Read(row, row.TextOrNull("cause"), row.Long("instance")))
        );
        Dictionary<long, StoredPortion> programs = page.ToDictionary(one => one.Row.Instance!.Value, one => one.Row);
        SqlText isInPage = $"AND r.instance IN {programs.Keys.ToArray()}";
        List<SqlQuery<StoredPortion>> sums = [];
        foreach (StoreTable table in StoreTable.All.Where(table => table.IsPartOfProgram))
            sums.Add(transaction.Add(Sum(table, "@instance", periods, isInPage), ReadPart));
        await transaction.FlushAsync();
        return (
            [.. programs.Values, .. sums.SelectMany(sum => sum.Rows)],
            page.Count == PageSize ? page[^1].Name : null
        );

        StoredPortion ReadPart(SqlRow row)
        {
            StoredPortion program = programs[row.Long("cause")];
            StoredPortion part = Read(row, program.Deployment, program.Instance);
            return part with { Period = part.Period ?? program.Period };
        }
    }

    /// <remarks>
    /// The limit keeps SQLite from merging the two queries, which would sort the rows with their data.
    /// </remarks>
    private SqlText Sum(StoreTable table, string cause, Periods periods, SqlText filter) =>
        $"""
            SELECT cause, period, storage_kind, CAST(SUM(bytes) AS BIGINT) AS bytes, COUNT(*) AS row_count FROM (
                SELECT {StoreTable.Expand(cause)} AS cause, {periods.Of(table)} AS period, {KindOf(table)},
                    {StoreTable.Expand(table.Size)} AS bytes
                FROM {SqlText.Raw(table.Name)} r
                WHERE r.tenant = {SqlText.If(table.HasTenantName, $"{name}", $"{tenant}")}
                    AND {StoreTable.Expand(table.IsCounted)} {filter}
                LIMIT {long.MaxValue:literal}) measured
            GROUP BY cause, period, storage_kind
            """;

    /// <summary>A tenant pays once for all of each blob that it uses, so its usage does not depend on others.</summary>
    private SqlText SumBlobs() =>
        $"""
            WITH wholes AS (
                SELECT hash, MAX(cause) AS cause FROM (
                    SELECT template AS hash, name AS cause FROM iridium_deployment WHERE tenant = {tenant}
                    UNION ALL SELECT image, name FROM iridium_deployment WHERE tenant = {tenant}
                    UNION ALL SELECT template, deployment FROM iridium_origin WHERE tenant = {tenant}
                    UNION ALL SELECT image, deployment FROM iridium_origin WHERE tenant = {tenant}
                    UNION ALL SELECT hash, NULL FROM iridium_blob_hold WHERE tenant = {tenant}) mentioned
                GROUP BY hash),
            used AS (
                SELECT hash, MAX(cause) AS cause, COUNT(*) AS uses FROM (
                    SELECT hash, cause FROM wholes
                    UNION ALL
                    SELECT l.piece, w.cause FROM wholes w CROSS JOIN iridium_blob_piece l WHERE l.whole = w.hash) parts
                GROUP BY hash)
            SELECT cause, CAST(NULL AS BIGINT) AS period, COUNT(*) AS row_count,
                {(long)StorageKind.Code:literal} AS storage_kind,
                CAST(SUM({BlobRowBytes:literal} * uses
                    + COALESCE((SELECT length(b.data) FROM iridium_blob b
                        WHERE b.hash = used.hash), 0)) AS BIGINT) AS bytes
            FROM used GROUP BY cause
            """;

    private sealed record Periods(long Ticks, (long First, long Last)? Within)
    {
        /// <summary>Returns an expression for the <see cref="StoredPortion.Period"/> of a row.</summary>
        public SqlText Of(StoreTable table)
        {
            if (table.History is not var (condition, time))
                return $"CAST(NULL AS BIGINT)";
            // Converting a time costs PostgreSQL more than the rest of a row, and a count has only one period.
            SqlText number = SqlText.If(Ticks == long.MaxValue, $"0", $"{Db.Ticks(StoreTable.Expand(time))} / {Ticks}");
            if (Within is var (first, last))
                number = $"""
                    CASE WHEN {number} < {first} THEN {first - 1} WHEN {number} > {last} THEN {last + 1}
                        ELSE {number} END
                    """;
            return $"CASE WHEN {StoreTable.Expand(condition)} THEN {number} END";
        }
    }
}
