using Iridium.Actors.Persistence.Sql;

namespace Iridium.Actors.Persistence;

/// <summary>
/// The snapshots at which a program's history could begin. A sequence number of 0 is the program's start.
/// </summary>
/// <param name="Previous">The one before the latest, which recovery falls back to.</param>
/// <param name="BySize">The earliest from which the history fits the size limit; null if none does.</param>
/// <param name="ByAge">The latest that is older than the age limit.</param>
/// <param name="NextAt">The time of the earliest that is within the age limit, unless that is the latest.</param>
internal sealed record HistoryBounds(long Previous, long? BySize, long ByAge, DateTimeOffset? NextAt)
{
    public long Start => Math.Min(Previous, Math.Max(BySize ?? Previous, ByAge));
}

/// <summary>
/// Prunes history by size and age. Its queries start at the oldest snapshot and stop at the first one that is kept.
/// </summary>
internal static class HistoryRetention
{
    public static DateTimeOffset Cutoff(DateTimeOffset now, TimeSpan retention) =>
        now - DateTimeOffset.MinValue > retention ? now.ToUniversalTime() - retention : DateTimeOffset.MinValue;

    /// <summary>
    /// Exempts the history between a snapshot and the one before it from the size limit, unless too much is pinned
    /// already.
    /// </summary>
    /// <remarks>Earlier pins win, because the first of a series of failures is the one that shows its cause.</remarks>
    public static void Pin(SqlTransaction transaction, long instance, long snapshot, long maxBytes) =>
        transaction.Add(
            """
            UPDATE iridium_snapshot SET pinned_after = COALESCE((SELECT MAX(s.sequence) FROM iridium_snapshot s
                WHERE s.instance = $1 AND s.sequence < $2), 0)
            WHERE instance = $1 AND sequence = $2 AND $3 > (
                SELECT COALESCE(SUM(pin.bytes_before + length(pin.data) - COALESCE(s.bytes_before, 0)), 0)
                    FROM iridium_snapshot pin
                LEFT JOIN iridium_snapshot s ON s.instance = $1 AND s.sequence = pin.pinned_after
                WHERE pin.instance = $1 AND pin.pinned_after IS NOT NULL)
            """,
            instance,
            snapshot,
            maxBytes
        );

    /// <summary>Returns one row, or none if the program has no snapshot.</summary>
    public static SqlQuery<HistoryBounds> FindBounds(
        SqlTransaction transaction,
        long instance,
        long maxBytes,
        DateTimeOffset cutoff
    )
    {
        const string Earlier = "FROM iridium_snapshot s WHERE s.instance = $1 AND s.sequence < latest.sequence";
        const string FirstRecent = $"{Earlier} AND s.written_at >= $3 ORDER BY s.sequence LIMIT 1";
        return transaction.Add(
            $"""
            SELECT COALESCE((SELECT MAX(s.sequence) {Earlier}), 0),
                CASE WHEN latest.total <= $2 THEN 0
                    ELSE (SELECT s.sequence {Earlier} AND s.bytes_before >= latest.total - $2
                    ORDER BY s.sequence LIMIT 1) END,
                COALESCE((SELECT MAX(a.sequence) FROM iridium_snapshot a
                    WHERE a.instance = $1 AND a.sequence < COALESCE((SELECT s.sequence {FirstRecent}),
                        latest.sequence)), 0),
                (SELECT s.written_at {FirstRecent})
            FROM (SELECT sequence, bytes_before + length(data) AS total FROM iridium_snapshot WHERE instance = $1
                ORDER BY sequence DESC LIMIT 1) latest
            """,
            row => new HistoryBounds(row.Long(), row.LongOrNull(), row.Long(), row.TimeOrNull()),
            instance,
            maxBytes,
            cutoff
        );
    }

    /// <summary>Deletes what precedes the history's new start, and tells the sweep when to look again.</summary>
    /// <param name="waiting">
    /// The bounds for the start of the oldest call that waits. A retry needs the history from there, so it is kept if
    /// it fits their size limit.
    /// </param>
    public static void Prune(
        SqlTransaction transaction,
        long instance,
        List<HistoryBounds> found,
        HistoryBounds? waiting = null
    )
    {
        if (found is not [{ Previous: > 0 } bounds])
            return;
        long start = waiting?.BySize <= waiting?.ByAge ? Math.Min(bounds.Start, waiting!.ByAge) : bounds.Start;
        // A pin expires when its snapshot passes the age limit.
        const string Pins =
            "SELECT 1 FROM iridium_snapshot pin WHERE pin.instance = $1 AND pin.sequence > $3 AND "
            + "pin.pinned_after IS NOT NULL";
        const string OldSnapshots =
            $"FROM iridium_snapshot WHERE instance = $1 AND sequence < $2 AND NOT EXISTS ({Pins} AND "
            + $"iridium_snapshot.sequence IN (pin.pinned_after, pin.sequence))";
        const string OldEntries = $"""
            FROM iridium_journal WHERE instance = $1 AND sequence <= $2
                AND NOT EXISTS ({Pins} AND pin.sequence >= iridium_journal.sequence
                AND pin.pinned_after < iridium_journal.sequence)
            """;
        transaction.Add(
            $"""
            UPDATE iridium_program SET oldest_at = CASE WHEN oldest_at IS NULL OR $4 < oldest_at THEN $4
                ELSE oldest_at END,
                unbilled_bytes = unbilled_bytes
                    - (SELECT COALESCE(SUM({StoredBytes.OfRow}), 0) {OldSnapshots})
                    - (SELECT COALESCE(SUM({StoredBytes.OfRow}), 0) {OldEntries} AND +sequence <= billed_sequence)
            WHERE instance = $1
            """,
            instance,
            start,
            bounds.ByAge,
            start < bounds.Start ? waiting!.NextAt : bounds.NextAt
        );
        if (start == 0)
            return;
        transaction.Add($"DELETE {OldEntries}", instance, start, bounds.ByAge);
        transaction.Add($"DELETE {OldSnapshots}", instance, start, bounds.ByAge);
    }
}
