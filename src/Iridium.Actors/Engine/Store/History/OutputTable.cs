using Iridium.Actors.Engine.Store.Sql;

namespace Iridium.Actors.Engine.Store;

/// <summary>What programs printed. When the last chunk is removed, the catalog keeps its end.</summary>
internal sealed class OutputTable(SqlDatabase database)
{
    /// <summary>An expression over a program <c>p</c>: the offset at which its output ends.</summary>
    public static readonly SqlText End = $"""
        COALESCE((SELECT MAX(end_offset) FROM iridium_output
            WHERE tenant = p.tenant AND instance = p.instance AND end_offset > p.output_end), p.output_end)
        """;

    public static void Append(SqlTransaction transaction, ProgramCommit commit, int maxCharacters)
    {
        long instance = commit.Program.Instance;
        foreach (OutputChunk chunk in commit.Output.Where(chunk => chunk.Text.Length > 0))
            Insert(transaction, instance, OutputRow.Of(instance, chunk), HistoryTables.LatestSequence(instance));
        // Only the first output changes the row. A commit with a state writes the time with that.
        if (commit.State is null)
            transaction.Add(
                $"""
                UPDATE iridium_program SET oldest_at = {TimeOf(commit)}
                WHERE instance = {instance} AND oldest_at IS NULL
                """
            );
        OutputChunk last = commit.Output[^1];
        bool keepsLast = last.Text.Length > 0 && maxCharacters > 0;
        if (!keepsLast)
            transaction.Add(SaveEnd(instance, $"{last.End}"));
        if (last.End > maxCharacters)
            transaction.Add(Deletion(instance, last.End - maxCharacters, MostEvicted(commit, maxCharacters)));
    }

    /// <summary>The most chunks that a commit removes to make room. Each can have a single character.</summary>
    public static int MostEvicted(ProgramCommit commit, int maxCharacters) =>
        commit.Output is [var first, ..] && commit.Output[^1].End is var end && end > maxCharacters
            ? (int)Math.Min(end - first.Offset + 1, TransactionSize.PageRows)
            : 0;

    /// <summary>Returns when a commit's output begins; null if it has none.</summary>
    public static DateTimeOffset? TimeOf(ProgramCommit commit) =>
        commit.Output is [var first, ..] ? first.Timestamp : null;

    /// <param name="sequence">That of the program's latest entry.</param>
    public static void Insert(SqlTransaction transaction, long instance, OutputRow row, SqlText sequence) =>
        transaction.Add(
            $"""
            INSERT INTO iridium_output (tenant, instance, sequence, {OutputRow.Columns})
            VALUES ({Owned.TenantOf(instance)}, {instance}, {sequence}, {row.StartOffset}, {row.EndOffset},
                {row.WrittenAt}, {row.IsError}, {row.Checksum}, {row.Data}) ON CONFLICT DO NOTHING
            """
        );

    /// <summary>
    /// Returns the start and time of the first chunk that was written at or after a time, if there is one.
    /// </summary>
    public static SqlQuery<(long Offset, DateTimeOffset Timestamp)> FindFirstSince(
        SqlTransaction transaction,
        long instance,
        DateTimeOffset time
    ) =>
        transaction.Add(
            $"""
            SELECT start_offset, written_at FROM iridium_output WHERE {Owned.By(instance)} AND written_at >= {time}
            ORDER BY end_offset LIMIT 1
            """,
            row => (row.Long("start_offset"), row.Time("written_at"))
        );

    /// <param name="limit">The most chunks to delete, from the first on.</param>
    public static void DeleteUpTo(
        SqlTransaction transaction,
        long instance,
        long offset,
        int limit = TransactionSize.PageRows
    )
    {
        transaction.Add($"{SaveEnd(instance, End)} AND {End} BETWEEN output_end + 1 AND {offset}");
        transaction.Add(Deletion(instance, offset, limit));
    }

    /// <summary>
    /// Reads the chunks that end after an offset, in order, until about <paramref name="maxCharacters"/> are reached.
    /// </summary>
    public Task<IReadOnlyList<OutputChunk>> ReadAsync(string tenant, long instance, long offset, int maxCharacters)
    {
        // The page is measured from the first chunk that is left, and ends with the chunk that crosses the limit.
        SqlText following = $"FROM iridium_output WHERE {Owned.By(instance)} AND end_offset";
        return database.QueryAsync(
            tenant,
            $"""
            SELECT start_offset, written_at, data, is_error {following} > {offset} AND end_offset <= COALESCE(
                (SELECT MIN(end_offset) {following} >= {Math.Max(1, maxCharacters)}
                    + (SELECT CASE WHEN start_offset > {offset} THEN start_offset
                        ELSE {offset} END {following} > {offset}
                    ORDER BY end_offset LIMIT 1)),
                {long.MaxValue})
            ORDER BY end_offset LIMIT {TransactionSize.PageRows:literal}
            """,
            row => new OutputChunk(
                row.Long("start_offset"),
                row.Time("written_at"),
                row.Decoded("data"),
                row.Bool("is_error")
            )
        );
    }

    private static SqlText SaveEnd(long instance, SqlText end) =>
        $"""
            UPDATE iridium_program AS p SET output_end = {end}, proven_sequence = {HistoryTables.Proven}
            WHERE instance = {instance}
            """;

    private static SqlText Deletion(long instance, long offset, int limit) =>
        Db.DeletePage("iridium_output", $"{Owned.By(instance)} AND end_offset <= {offset} ORDER BY end_offset", limit);
}
