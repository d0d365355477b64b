using Iridium.Actors.Persistence.Sql;

namespace Iridium.Actors.Persistence;

/// <summary>
/// The snapshots at which a program's history could begin. A sequence number of 0 is the program's start.
/// </summary>
/// <param name="Previous">The one before the latest, which recovery falls back to.</param>
/// <param name="BySize">The earliest from which the history fits the size limit; null if none does.</param>
/// <param name="ByAge">The latest that is older than the age limit.</param>
/// <param name="NextAt">The time of the earliest that is within the age limit, unless that is the latest.</param>
/// <param name="Cutoff">The age limit.</param>
internal sealed record HistoryBounds(
    long Previous,
    long? BySize,
    long ByAge,
    DateTimeOffset? NextAt,
    DateTimeOffset Cutoff
)
{
    public long Start => Math.Min(Previous, Math.Max(BySize ?? Previous, ByAge));

    /// <summary>The start of all history since the cutoff; null if that exceeds the size limit.</summary>
    public long? WholeStart => BySize <= ByAge ? ByAge : null;
}

/// <summary>
/// Prunes history by size and age. Its queries start at the oldest snapshot and stop at the first one that is kept.
/// </summary>
internal static class HistoryRetention
{
    /// <summary>The pins of the instance $1 that have not passed the age limit $3.</summary>
    private const string Pins =
        "FROM iridium_snapshot pin WHERE pin.instance = $1 AND pin.written_at >= $3 AND pin.pinned_after IS NOT NULL";

    public static DateTimeOffset Cutoff(DateTimeOffset now, TimeSpan retention) =>
        now - DateTimeOffset.MinValue > retention ? now.ToUniversalTime() - retention : DateTimeOffset.MinValue;

    /// <summary>
    /// Keeps the history up to a new snapshot until that passes the age limit, unless too much is pinned already.
    /// </summary>
    /// <param name="after">The snapshot at which the pinned history begins.</param>
    /// <remarks>Earlier pins win, because the first of a series of failures is the one that shows its cause.</remarks>
    public static void Pin(
        SqlTransaction transaction,
        long instance,
        long after,
        long snapshot,
        long maxBytes,
        DateTimeOffset cutoff
    ) =>
        transaction.Add(
            $"""
            UPDATE iridium_snapshot SET pinned_after = $4 WHERE instance = $1 AND sequence = $2 AND $5 > (
                SELECT COALESCE(SUM(pin.bytes_before + length(pin.data) - COALESCE((SELECT s.bytes_before
                    FROM iridium_snapshot s WHERE s.instance = $1 AND s.sequence = pin.pinned_after), 0)), 0) {Pins})
            """,
            instance,
            snapshot,
            cutoff,
            after,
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
            row => new HistoryBounds(row.Long(), row.LongOrNull(), row.Long(), row.TimeOrNull(), cutoff),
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
        long start = Math.Min(bounds.Start, waiting?.WholeStart ?? long.MaxValue);
        const string OldSnapshots = $"""
            FROM iridium_snapshot WHERE instance = $1 AND sequence < $2
                AND NOT EXISTS (SELECT 1 {Pins} AND iridium_snapshot.sequence BETWEEN pin.pinned_after AND pin.sequence)
            """;
        const string OldEntries = $"""
            FROM iridium_journal WHERE instance = $1 AND sequence <= $2
                AND NOT EXISTS (SELECT 1 {Pins} AND pin.sequence >= iridium_journal.sequence
                AND pin.pinned_after < iridium_journal.sequence)
            """;
        transaction.Add(
            $"""
            UPDATE iridium_program SET oldest_at = COALESCE(
                    CASE WHEN oldest_at IS NULL OR $4 < oldest_at THEN $4 ELSE oldest_at END,
                    (SELECT MIN(pin.written_at) {Pins})),
                unbilled_bytes = unbilled_bytes
                    - (SELECT COALESCE(SUM({StoredBytes.OfRow}), 0) {OldSnapshots})
                    - (SELECT COALESCE(SUM({StoredBytes.OfRow}), 0) {OldEntries} AND +sequence <= billed_sequence)
            WHERE instance = $1
            """,
            instance,
            start,
            bounds.Cutoff,
            start < bounds.Start ? waiting!.NextAt : bounds.NextAt
        );
        if (start == 0)
            return;
        transaction.Add($"DELETE {OldEntries}", instance, start, bounds.Cutoff);
        transaction.Add($"DELETE {OldSnapshots}", instance, start, bounds.Cutoff);
    }
}
