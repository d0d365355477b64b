using Iridium.Actors.Engine.Store.Sql;

namespace Iridium.Actors.Engine.Store;

/// <summary>
/// The snapshots at which a program's history could begin. A sequence number of 0 is the program's start.
/// </summary>
/// <param name="Previous">The one before the latest, which recovery falls back to.</param>
/// <param name="BySize">The earliest from which the history fits the size limit; null if none does.</param>
/// <param name="ByAge">The latest that is older than the age limit.</param>
/// <param name="NextAt">The time of the earliest that is within the age limit, unless that is the latest.</param>
/// <param name="Cutoff">The age limit.</param>
/// <param name="Cost">Of all the history that the program has ever written; see <see cref="FairQueue.CostOf"/>.</param>
internal sealed record HistoryBounds(
    long Previous,
    long? BySize,
    long ByAge,
    DateTimeOffset? NextAt,
    DateTimeOffset Cutoff,
    long Cost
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
    /// <summary>The pins of a program that have not passed the age limit.</summary>
    private static SqlText Pins(long instance, DateTimeOffset cutoff) =>
        $"""
            FROM iridium_snapshot pin WHERE {Owned.By(instance)} AND pin.written_at >= {cutoff}
                AND pin.pinned_after IS NOT NULL
            """;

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
            UPDATE iridium_snapshot SET pinned_after = {after}
            WHERE {Owned.By(instance)} AND sequence = {snapshot} AND {maxBytes} > (
                SELECT COALESCE(SUM(pin.bytes_before + length(pin.data) - COALESCE((SELECT s.bytes_before
                    FROM iridium_snapshot s WHERE {Owned.By(instance)} AND s.sequence = pin.pinned_after), 0)), 0)
                {Pins(instance, cutoff)})
            """
        );

    /// <summary>Returns one row, or none if the program has no snapshot.</summary>
    public static SqlQuery<HistoryBounds> FindBounds(
        SqlTransaction transaction,
        long instance,
        long maxBytes,
        DateTimeOffset cutoff
    )
    {
        SqlText earlier = $"FROM iridium_snapshot s WHERE {Owned.By(instance)} AND s.sequence < latest.sequence";
        SqlText firstRecent = $"{earlier} AND s.written_at >= {cutoff} ORDER BY s.sequence LIMIT 1";
        return transaction.Add(
            $"""
            SELECT COALESCE((SELECT MAX(s.sequence) {earlier}), 0) AS previous,
                CASE WHEN latest.total <= {maxBytes} THEN 0
                    ELSE (SELECT s.sequence {earlier} AND s.bytes_before >= latest.total - {maxBytes}
                    ORDER BY s.sequence LIMIT 1) END AS by_size,
                COALESCE((SELECT MAX(a.sequence) FROM iridium_snapshot a
                    WHERE {Owned.By(instance)} AND a.sequence < COALESCE((SELECT s.sequence {firstRecent}),
                        latest.sequence)), 0) AS by_age,
                (SELECT s.written_at {firstRecent}) AS next_at, latest.sequence, latest.total
            FROM (SELECT sequence, bytes_before + length(data) AS total FROM iridium_snapshot
                WHERE {Owned.By(instance)}
                ORDER BY sequence DESC LIMIT 1) latest
            """,
            row => new HistoryBounds(
                row.Long("previous"),
                row.LongOrNull("by_size"),
                row.Long("by_age"),
                row.TimeOrNull("next_at"),
                cutoff,
                FairQueue.CostOf(row.Long("sequence"), row.Long("total"))
            )
        );
    }

    /// <summary>
    /// Deletes a page of the segments that begin before a time, even pinned ones, unless recovery or a waiting call
    /// needs them.
    /// </summary>
    public static async ValueTask DropBeforeAsync(SqlTransaction transaction, long instance, DateTimeOffset cutoff)
    {
        SqlText entries = $"FROM iridium_journal WHERE {Owned.By(instance)}";
        SqlText snapshots = $"FROM iridium_snapshot WHERE {Owned.By(instance)}";
        SqlText isOld = $"{Owned.ByOuter} AND written_at < {cutoff}";
        long start = await transaction.FindAsync<long>(
            $"""
            SELECT (SELECT MIN(sequence) FROM iridium_snapshot WHERE {Owned.ByOuter}
                AND sequence <= history_end AND (written_at >= {cutoff} OR sequence = history_end
                    OR sequence >= {EndOfPage(entries, snapshots)}))
            FROM iridium_program WHERE instance = {instance}
                AND (EXISTS (SELECT 1 FROM iridium_snapshot WHERE {isOld})
                    OR EXISTS (SELECT 1 FROM iridium_journal WHERE {isOld}))
            """
        );
        if (start == 0)
            return;
        DeleteEntries(transaction, instance, $"{Owned.By(instance)} AND sequence <= {start}");
        transaction.Add($"{Unfinished(instance)} AND EXISTS (SELECT 1 {entries} AND sequence <= {start})");
        transaction.Add($"DELETE {snapshots} AND sequence < {start}");
        transaction.Add(
            $"""
            UPDATE iridium_snapshot SET pinned_after = CASE WHEN sequence > {start} THEN {start} END
            WHERE {Owned.By(instance)} AND pinned_after < {start}
            """
        );
    }

    /// <summary>
    /// Makes all before the previous snapshot of an imported program history, unless one of its calls may wait.
    /// </summary>
    public static void MarkImported(SqlTransaction transaction, long instance) =>
        transaction.Add(
            $"""
            UPDATE iridium_program SET history_end = COALESCE(
                (SELECT sequence FROM iridium_snapshot WHERE {Owned.ByOuter} ORDER BY sequence DESC
                    LIMIT 1 OFFSET 1), 0)
            WHERE instance = {instance} AND waits_at IS NULL AND (wake_at IS NULL OR wake_at > {Db.Now})
            """
        );

    /// <summary>Deletes a page of what precedes the new start, and tells the sweep when to look again.</summary>
    /// <param name="waiting">
    /// The bounds for the start of the oldest call that waits. A retry needs the history from there, so it is kept if
    /// it fits their size limit.
    /// </param>
    /// <param name="hasRoom">False to leave the page to the sweep, or to the program's next snapshot.</param>
    public static void Prune(
        SqlTransaction transaction,
        long instance,
        List<HistoryBounds> found,
        HistoryBounds? waiting = null,
        bool hasRoom = true
    )
    {
        if (found is not [{ Previous: > 0 } bounds])
            return;
        long historyEnd = Math.Min(bounds.Previous, waiting?.WholeStart ?? long.MaxValue);
        DateTimeOffset? nextAt = historyEnd < bounds.Start ? waiting!.NextAt : bounds.NextAt;
        SqlText hasMore = hasRoom ? DeletePage(transaction, instance, bounds, historyEnd) : (SqlText)$"TRUE";
        transaction.Add(
            $"""
            UPDATE iridium_program SET oldest_at = CASE WHEN {hasMore} THEN {DateTimeOffset.UnixEpoch} ELSE COALESCE(
                CASE WHEN oldest_at IS NULL OR {nextAt} < oldest_at THEN {nextAt} ELSE oldest_at END,
                (SELECT MIN(pin.written_at) {Pins(instance, bounds.Cutoff)})) END, history_end = {historyEnd}
            WHERE instance = {instance}
            """
        );
    }

    /// <summary>Returns the statement that has the sweep continue with a program at once.</summary>
    public static SqlText Unfinished(long instance) =>
        $"UPDATE iridium_program SET oldest_at = {DateTimeOffset.UnixEpoch} WHERE instance = {instance}";

    /// <summary>Finds the end of the first segment that is marked as <see cref="HistoryCheck.Pruned"/>.</summary>
    public static SqlQuery<long> FindMarked(SqlTransaction transaction, long instance) =>
        transaction.Add<long>(
            $"""
            SELECT s.sequence FROM iridium_snapshot s WHERE {Owned.By(instance)} AND {HistoryCheck.Pruned} = (
                SELECT j.checksum FROM iridium_journal j WHERE {Owned.By(instance)} AND j.sequence = s.sequence)
            ORDER BY s.sequence LIMIT 1
            """
        );

    /// <summary>Deletes a page of a marked segment. Nothing can replay it, so no bound or pin protects it.</summary>
    public static void DeleteMarked(SqlTransaction transaction, long instance, long end)
    {
        SqlText rows = $"{Owned.By(instance)} AND sequence <= {end}";
        SqlText start = $"(SELECT COALESCE(MAX(sequence), 0) FROM iridium_snapshot WHERE {rows} AND sequence < {end})";
        transaction.Add(Db.DeletePage("iridium_journal", $"{rows} AND sequence > {start} ORDER BY sequence"));
    }

    /// <summary>Deletes a page of what the bounds allow, unless it is pinned or a waiting call needs it.</summary>
    /// <returns>The condition that entries are left.</returns>
    private static SqlText DeletePage(SqlTransaction transaction, long instance, HistoryBounds bounds, long historyEnd)
    {
        long start = Math.Min(bounds.Start, historyEnd);
        if (start == 0)
            return $"FALSE";
        SqlText pins = Pins(instance, bounds.Cutoff);
        SqlText oldSnapshots = $"""
            FROM iridium_snapshot WHERE {Owned.By(instance)} AND sequence < {start}
            AND NOT EXISTS (SELECT 1 {pins} AND iridium_snapshot.sequence BETWEEN pin.pinned_after AND pin.sequence)
            """;
        SqlText isOld = $"""
            {Owned.By(instance)} AND sequence <= {start} AND NOT EXISTS (SELECT 1 {pins}
                AND pin.sequence >= iridium_journal.sequence AND pin.pinned_after < iridium_journal.sequence)
            """;
        SqlText oldEntries = $"FROM iridium_journal WHERE {isOld}";
        SqlText end = $"""
            (SELECT COALESCE(MIN(s.sequence), {start}) FROM iridium_snapshot s
                WHERE {Owned.By(instance)} AND s.sequence >= {EndOfPage(oldEntries, oldSnapshots)})
            """;
        transaction.Add($"DELETE {oldSnapshots} AND sequence < {end}");
        SqlText kept = $"COALESCE((SELECT MIN(sequence) {oldSnapshots}), {start})";
        DeleteEntries(transaction, instance, $"{isOld} AND sequence <= {kept}");
        return $"EXISTS (SELECT 1 {oldEntries})";
    }

    /// <summary>Deletes a page of some segments, and marks the one in which it ends.</summary>
    private static void DeleteEntries(SqlTransaction transaction, long instance, SqlText condition)
    {
        transaction.Add(Db.DeletePage("iridium_journal", $"{condition} ORDER BY sequence"));
        transaction.Add(
            $"""
            UPDATE iridium_journal SET checksum = {HistoryCheck.Pruned}, written_at = {DateTimeOffset.UnixEpoch}
            WHERE {Owned.By(instance)} AND sequence = (SELECT MIN(sequence) FROM iridium_snapshot
                WHERE {Owned.By(instance)}
                    AND sequence >= (SELECT MIN(sequence) FROM iridium_journal WHERE {condition}))
                AND checksum <> {HistoryCheck.Pruned}
            """
        );
    }

    /// <summary>Returns where the first page of either kind of row ends.</summary>
    private static SqlText EndOfPage(SqlText entries, SqlText snapshots)
    {
        return $"(SELECT MIN(sequence) FROM ({Of(entries)} UNION ALL {Of(snapshots)}) both_kinds WHERE NOT fits)";

        static SqlText Of(SqlText from) =>
            $"SELECT * FROM {Db.Paged($"sequence", $"length(data)", $"{from} ORDER BY sequence")}";
    }
}
