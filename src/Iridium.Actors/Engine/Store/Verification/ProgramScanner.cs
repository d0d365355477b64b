using System.Runtime.CompilerServices;
using Iridium.Actors.Engine.Store.Sql;
using Iridium.Actors.Features.Events;
using Iridium.Actors.Features.PendingCalls;

namespace Iridium.Actors.Engine.Store;

/// <summary>All rows of a program as one transaction saw them. None has been verified.</summary>
/// <param name="ProvenSequence">A sequence number that the catalog proves to have been written.</param>
internal sealed record ProgramRows(ProgramRecord Program, long ProvenSequence, long OutputEnd)
{
    public List<PackedEntry> Entries { get; } = [];

    public List<PackedEntry> Snapshots { get; } = [];

    public List<OutputRow> Output { get; } = [];

    /// <summary>
    /// Null if they are too many for one transaction. Use <see cref="ProgramScanner.ReadResultsAsync"/>.
    /// </summary>
    public List<ResultRow>? Results { get; set; }

    /// <summary>The watches that will call it.</summary>
    public List<(Notice Watch, bool IsDue)> Watches { get; } = [];

    /// <summary>Its host calls that run at most once, and have started.</summary>
    public List<HostCallRow> StartedHostCalls { get; } = [];

    /// <summary>Whether it waits for a pending call.</summary>
    public bool HasPendingCalls { get; set; }
}

/// <summary>
/// Reads whole programs while they run, for an export or a verification. Each program is read consistently, and small
/// ones share a transaction.
/// </summary>
internal sealed class ProgramScanner(SqlDatabase database, SqlAccount account)
{
    /// <summary>An expression over a row of <c>iridium_program</c>: the cost of reading its data.</summary>
    private static readonly SqlText Cost = SqlText.Join(
        " + ",
        StoreTable
            .All.Where(table => table.IsPartOfProgram)
            .Select(
                SqlText (table) =>
                    $"""
                        (SELECT CAST(COALESCE(SUM({FairQueue.CostOf(rows: 1, 0):literal} + {StoreTable.Expand(
                            table.Size
                        )}), 0) AS BIGINT)
                            FROM {SqlText.Raw(table.Name)} r WHERE {Owned.ByOuter})
                        """
            )
    );

    /// <summary>Bounds the memory of programs that are read together. A larger program is read alone.</summary>
    private const long MaxBatchBytes = 2 << 20;

    /// <summary>A chunk can have 24 KiB.</summary>
    private const int OutputPage = 256;

    private sealed record ResultOfEntry(long Sequence, ResultRow Result);

    /// <summary>Reads those of one tenant's programs that still exist, in the order given.</summary>
    public async IAsyncEnumerable<ProgramRows> ReadAsync(
        long[] instances,
        [EnumeratorCancellation] CancellationToken cancellationToken
    )
    {
        IReadOnlyList<(long Instance, long Bytes)> found = await database
            .QueryAsync(
                account,
                $"SELECT instance, {Cost} AS bytes FROM iridium_program WHERE instance IN {instances}",
                row => (row.Long("instance"), row.Long("bytes"))
            )
            .ConfigureAwait(false);
        Dictionary<long, long> sizes = found.ToDictionary();
        for (int start = 0; start < instances.Length; )
        {
            cancellationToken.ThrowIfCancellationRequested();
            int count = CountFitting(instances.Skip(start).Select(instance => sizes.GetValueOrDefault(instance)));
            long[] batch = instances[start..(start + count)];
            Task<Dictionary<long, ProgramRows>> reading =
                sizes.GetValueOrDefault(batch[0]) <= MaxBatchBytes
                    ? database.ReadAsync(account, transaction => ReadBatchAsync(transaction, batch, readsData: true))
                    : ReadLargeAsync(batch[0]);
            Dictionary<long, ProgramRows> programs = await reading.ConfigureAwait(false);
            foreach (long instance in batch.Where(programs.ContainsKey))
                yield return programs[instance];
            start += count;
        }
    }

    /// <summary>Reads a program's results in the order of their keys, except those of entries after its rows.</summary>
    public IAsyncEnumerable<ResultRow> ReadResultsAsync(ProgramRows rows, CancellationToken cancellationToken)
    {
        if (rows.Results is { } all)
            return all.ToAsyncEnumerable();
        long sequence = Math.Max(rows.ProvenSequence, rows.Entries.LastOrDefault()?.SequenceNr ?? 0);
        var results = Paging.ReadAllAsync<ResultOfEntry>(pageSize: 1, ReadAfter, cancellationToken);
        return results.Where(one => one.Sequence <= sequence).Select(one => one.Result);

        Task<IReadOnlyList<ResultOfEntry>> ReadAfter(ResultOfEntry? last)
        {
            byte[] after = last?.Result.Key ?? [];
            SqlText next =
                $"FROM iridium_call r WHERE {Owned.By(rows.Program.Instance)} AND key > {after} ORDER BY key";
            SqlText page = Db.Page("iridium_call", "r", next);
            return database.QueryAsync(
                account,
                $"SELECT sequence, {ResultRow.Columns} FROM iridium_call r WHERE {page} ORDER BY key",
                row => new ResultOfEntry(row.Long("sequence"), ResultRow.Read(row))
            );
        }
    }

    /// <summary>Reads a program's history and output in pages, and none of its results.</summary>
    private async Task<Dictionary<long, ProgramRows>> ReadLargeAsync(long instance)
    {
        var history = new HistoryPages(database, account, instance);
        Dictionary<long, ProgramRows> found = await history
            .ReadAsync(transaction => ReadBatchAsync(transaction, [instance], readsData: false), nameof(ReadAsync))
            .ConfigureAwait(false);
        if (!found.TryGetValue(instance, out ProgramRows? rows))
            return found;
        rows.Snapshots.AddRange(history.Snapshots);
        rows.Entries.AddRange(history.Entries);
        // Output is removed from its start, so only pages that are read from its end leave no gap.
        IAsyncEnumerable<OutputRow> backward = database.EnumerateAsync<OutputRow>(account, Before, rows: OutputPage);
        rows.Output.AddRange(await backward.Reverse().ToListAsync().ConfigureAwait(false));
        return found;

        SqlText Before(OutputRow? later) =>
            $"""
                SELECT {OutputRow.Columns} FROM iridium_output
                WHERE {Owned.By(instance)} AND end_offset < {later?.EndOffset ?? rows.OutputEnd + 1}
                ORDER BY end_offset DESC
                """;
    }

    /// <summary>Returns how many of the first items fit in a batch, which is at least one.</summary>
    private static int CountFitting(IEnumerable<long> sizes)
    {
        int count = 0;
        long total = 0;
        foreach (long size in sizes)
        {
            total += size;
            if (count > 0 && total > MaxBatchBytes)
                break;
            count++;
        }
        return count;
    }

    private static async ValueTask<Dictionary<long, ProgramRows>> ReadBatchAsync(
        SqlTransaction transaction,
        long[] instances,
        bool readsData
    )
    {
        var programs = (await ReadCatalogAsync(transaction, instances)).ToDictionary(rows => rows.Program.Instance);
        long[] found = [.. programs.Keys];
        if (found.Length == 0)
            return programs;
        SqlText areOwned = $"tenant = {Owned.TenantOf(found[0])} AND instance IN {found}";
        SqlText notices = $"""
            FROM iridium_program p CROSS JOIN iridium_inbox n {Db.Index("iridium_inbox_target")}
            WHERE p.instance IN {found} AND n.tenant = p.tenant AND n.target = p.name AND n.kind <> 'health'
            """;
        Collect(
            $"""
            SELECT p.instance, {Notices.Columns}, n.state <> 'waiting' AS is_due {notices}
                AND n.kind IN ('watch', 'result')
            """,
            (rows, row) => rows.Watches.Add((Notices.Read(row, rows.Program.Id.Tenant), row.Bool("is_due")))
        );
        SqlText pending = $"FROM iridium_pending WHERE {areOwned}";
        Collect($"SELECT instance, number, id {pending} AND kind = 'start'", (rows, row) =>
            rows.StartedHostCalls.Add(new HostCallRow(rows.Program.Instance, row.Long("number"), row.Text("id")))
        );
        SqlText limited = $"SELECT p.instance {notices} AND n.kind = 'permit'";
        Collect($"SELECT instance {pending} AND is_settled = FALSE UNION {limited}", (rows, _) =>
            rows.HasPendingCalls = true
        );
        if (!readsData)
            return programs;
        SqlText ordered = $"WHERE {areOwned} ORDER BY instance";
        Collect($"{HistoryTables.SelectEntries} {ordered}, sequence", (rows, row) =>
            rows.Entries.Add(HistoryTables.Read(row))
        );
        Collect($"{HistoryTables.SelectSnapshots} {ordered}, sequence", (rows, row) =>
            rows.Snapshots.Add(HistoryTables.Read(row) with { PinnedAfter = row.LongOrNull("pinned_after") })
        );
        Collect($"SELECT instance, {OutputRow.Columns} FROM iridium_output {ordered}, end_offset", (rows, row) =>
            rows.Output.Add(row.As<OutputRow>())
        );
        foreach (ProgramRows rows in programs.Values)
            rows.Results = [];
        Collect($"SELECT instance, {ResultRow.Columns} FROM iridium_call {ordered}, key", (rows, row) =>
            rows.Results!.Add(ResultRow.Read(row))
        );
        return programs;

        void Collect(SqlText sql, Action<ProgramRows, SqlRow> add) => transaction.Add(sql, row =>
            {
                add(programs[row.Long("instance")], row);
                return true;
            });
    }

    private static ValueTask<List<ProgramRows>> ReadCatalogAsync(SqlTransaction transaction, long[] instances) =>
        transaction.QueryAsync(
            $"""
            SELECT t.name AS tenant, {CatalogTable.Columns}, {HistoryTables.Proven} AS proven_sequence,
                {OutputTable.End} AS output_end
            FROM iridium_program p
            JOIN iridium_origin o ON o.id = p.origin JOIN iridium_tenant t ON t.id = p.tenant
            WHERE p.instance IN {instances} AND o.deleted_by IS NULL
            """,
            row => new ProgramRows(
                CatalogTable.Read(row, row.Text("tenant")),
                row.Long("proven_sequence"),
                row.Long("output_end")
            )
        );
}
