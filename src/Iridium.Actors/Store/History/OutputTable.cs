using Iridium.Actors.Store.Sql;

namespace Iridium.Actors.Store;

/// <summary>What programs printed. The catalog keeps the end offset, so that it outlives the chunks.</summary>
internal sealed class OutputTable(SqlDatabase database)
{
    public static void Append(
        SqlTransaction transaction,
        long instance,
        IReadOnlyList<OutputChunk> chunks,
        int maxCharacters
    )
    {
        foreach (OutputChunk chunk in chunks.Where(chunk => chunk.Text.Length > 0))
            Insert(transaction, instance, OutputRow.Of(instance, chunk));
        long end = chunks[^1].End;
        transaction.Add(
            $"""
            UPDATE iridium_program SET output_end = {end},
                oldest_at = COALESCE(oldest_at, {chunks[0].Timestamp}),
                {HistoryTables.ProveJournal} WHERE instance = {instance}
            """
        );
        if (end > maxCharacters)
            DeleteUpTo(transaction, instance, end - maxCharacters);
    }

    public static void Insert(SqlTransaction transaction, long instance, OutputRow row) =>
        transaction.Add(
            $"""
            INSERT INTO iridium_output (tenant, instance, {OutputRow.Columns})
            VALUES ({Owned.TenantOf(
                instance
            )}, {instance}, {row.StartOffset}, {row.EndOffset}, {row.WrittenAt}, {row.IsError}, {row.Checksum},
                {row.Data}) ON CONFLICT DO NOTHING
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

    public static void DeleteUpTo(SqlTransaction transaction, long instance, long offset) =>
        transaction.Add($"DELETE FROM iridium_output WHERE {Owned.By(instance)} AND end_offset <= {offset}");

    /// <summary>
    /// Reads the chunks that end after an offset, in order, until about <paramref name="maxCharacters"/> are reached.
    /// </summary>
    public Task<IReadOnlyList<OutputChunk>> ReadAsync(long instance, long offset, int maxCharacters)
    {
        // The page is measured from the first chunk that is left, and ends with the chunk that crosses the limit.
        SqlText following = $"FROM iridium_output WHERE {Owned.By(instance)} AND end_offset";
        return database.QueryAsync(
            $"""
            SELECT start_offset, written_at, data, is_error {following} > {offset} AND end_offset <= COALESCE(
                (SELECT MIN(end_offset) {following} >= {Math.Max(1, maxCharacters)}
                    + (SELECT CASE WHEN start_offset > {offset} THEN start_offset
                        ELSE {offset} END {following} > {offset}
                    ORDER BY end_offset LIMIT 1)),
                {long.MaxValue})
            ORDER BY end_offset
            """,
            row => new OutputChunk(
                row.Long("start_offset"),
                row.Time("written_at"),
                row.Decoded("data"),
                row.Bool("is_error")
            )
        );
    }
}
