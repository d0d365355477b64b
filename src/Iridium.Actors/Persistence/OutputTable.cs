using Iridium.Actors.Persistence.Sql;

namespace Iridium.Actors.Persistence;

/// <summary>What programs printed. The catalog keeps the end offset, so that it outlives the chunks.</summary>
internal static class OutputTable
{
    private const string Before = "FROM iridium_output WHERE instance = $1 AND end_offset <= $2";

    public static void Append(
        SqlTransaction transaction,
        long instance,
        IReadOnlyList<OutputChunk> chunks,
        int maxCharacters
    )
    {
        long bytes = 0;
        foreach (OutputChunk chunk in chunks.Where(chunk => chunk.Text.Length > 0))
        {
            var row = OutputRow.Of(instance, chunk);
            bytes += StoredBytes.Of(row.Text.Length);
            Insert(transaction, instance, row);
        }
        long end = chunks[^1].End;
        transaction.Add(
            "UPDATE iridium_program SET output_end = $2, unbilled_bytes = unbilled_bytes + $3, oldest_at = "
                + $"COALESCE(oldest_at, $4), proven_sequence = {HistoryTables.LatestSequence} WHERE instance = $1",
            instance,
            end,
            bytes,
            chunks[0].Timestamp
        );
        if (end > maxCharacters)
            DeleteUpTo(transaction, instance, end - maxCharacters);
    }

    public static void Insert(SqlTransaction transaction, long instance, OutputRow row) =>
        transaction.Add(
            $"""
            INSERT INTO iridium_output (instance, {OutputRow.Columns}) VALUES ($1, $2, $3, $4, $5, $6, $7)
            ON CONFLICT DO NOTHING
            """,
            instance,
            row.Start,
            row.End,
            row.Timestamp,
            row.IsError,
            row.Checksum,
            row.Text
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
            "SELECT start_offset, written_at FROM iridium_output WHERE instance = $1 AND written_at >= $2 "
                + "ORDER BY end_offset LIMIT 1",
            row => (row.Long(), row.Time()),
            instance,
            time
        );

    public static void DeleteUpTo(SqlTransaction transaction, long instance, long offset)
    {
        transaction.Add(
            $"UPDATE iridium_program SET unbilled_bytes = unbilled_bytes - "
                + $"(SELECT COALESCE(SUM({StoredBytes.OfRow}), 0) {Before}) WHERE instance = $1",
            instance,
            offset
        );
        transaction.Add($"DELETE {Before}", instance, offset);
    }

    public static Task<IReadOnlyList<OutputChunk>> ReadAsync(
        SqlDatabase database,
        long instance,
        long offset,
        int maxCharacters
    )
    {
        // The page is measured from the first chunk that is left, and ends with the chunk that crosses the limit.
        const string Following = "FROM iridium_output WHERE instance = $1 AND end_offset";
        return database.QueryAsync(
            $"""
            SELECT start_offset, written_at, data, is_error {Following} > $2 AND end_offset <= COALESCE(
                (SELECT MIN(end_offset) {Following} >= $3
                    + (SELECT CASE WHEN start_offset > $2 THEN start_offset ELSE $2 END {Following} > $2
                    ORDER BY end_offset LIMIT 1)),
                $4)
            ORDER BY end_offset
            """,
            row => new OutputChunk(row.Long(), row.Time(), ColumnCodec.DecodeText(row.Bytes()), row.Bool()),
            instance,
            offset,
            Math.Max(1, maxCharacters),
            long.MaxValue
        );
    }
}
