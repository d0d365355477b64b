using Iridium.Actors.Persistence.Sql;

namespace Iridium.Actors.Persistence;

/// <summary>Writes and reads the journal and the snapshots.</summary>
internal static class HistoryTables
{
    /// <summary>
    /// An expression over a row of <c>iridium_program</c>: a sequence number that its journal is known to have reached.
    /// </summary>
    public const string ProvenSequence =
        "CASE WHEN proven_sequence > billed_sequence THEN proven_sequence ELSE billed_sequence END";

    /// <summary>The sequence number of the latest entry of the program <c>$1</c>.</summary>
    public const string LatestSequence = "COALESCE((SELECT MAX(sequence) FROM iridium_journal WHERE instance = $1), 0)";

    private const string InsertEntry = "INSERT INTO iridium_journal (instance, sequence, written_at, checksum, data)";

    // A store that has gone back in time lacks the predecessor, and must not get a journal with a hole.
    private const string IfEpoch = $"""
        SELECT instance, $2, $3, $4, $5 FROM iridium_program WHERE instance = $1 AND epoch = $6 AND ($2 = 1
            OR EXISTS (SELECT 1 FROM iridium_journal j WHERE j.instance = $1 AND j.sequence = $2 - 1)
            OR EXISTS (SELECT 1 FROM iridium_snapshot s WHERE s.instance = $1 AND s.sequence = $2 - 1))
            AND {CatalogTable.IsVisible}
        """;
    private const string SelectEntries =
        "SELECT sequence, written_at, checksum, length(data), data FROM iridium_journal WHERE instance = $1";
    private const string SelectSnapshots =
        "SELECT sequence, written_at, checksum, size, data FROM iridium_snapshot WHERE instance = $1";

    public static void Insert(SqlTransaction transaction, long instance, PackedEntry entry) =>
        transaction.Add(
            $"{InsertEntry} VALUES ($1, $2, $3, $4, $5)",
            instance,
            entry.SequenceNr,
            entry.Timestamp,
            entry.Checksum,
            entry.Data
        );

    /// <summary>Inserts an entry if the program has the epoch, and the entry directly follows the last one.</summary>
    public static SqlStatement Append(SqlTransaction transaction, long instance, long epoch, PackedEntry entry) =>
        transaction.Add(
            $$"""{{InsertEntry}} {{IfEpoch}} {lock} ON CONFLICT DO NOTHING""",
            instance,
            entry.SequenceNr,
            entry.Timestamp,
            entry.Checksum,
            entry.Data,
            epoch
        );

    /// <summary>
    /// Like <see cref="Append"/>, for an activation's first entry. Since recovery read the journal, the previous
    /// activation may have written this sequence number and pruned it again. The snapshot that allowed the pruning
    /// reveals that.
    /// </summary>
    public static SqlStatement AppendAfterRecovery(
        SqlTransaction transaction,
        long instance,
        long epoch,
        long fuel,
        PackedEntry entry
    ) =>
        transaction.Add(
            $$"""
            {{InsertEntry}} {{IfEpoch}} AND NOT EXISTS (SELECT 1 FROM iridium_snapshot s WHERE s.instance = $1
            AND s.sequence >= $2) AND $7 IN (-1, fuel)
            {lock} ON CONFLICT DO NOTHING
            """,
            instance,
            entry.SequenceNr,
            entry.Timestamp,
            entry.Checksum,
            entry.Data,
            epoch,
            fuel
        );

    /// <summary>
    /// Locks a program's row, and counts it as changed, if it has the epoch and its history ends at a sequence number.
    /// </summary>
    /// <param name="end">0 for any.</param>
    public static SqlStatement CheckEnd(SqlTransaction transaction, long instance, long epoch, long fuel, long end) =>
        transaction.Add(
            $"""
            UPDATE iridium_program SET epoch = epoch WHERE instance = $1 AND epoch = $2 AND ($3 = 0 OR $3 = (
                SELECT MAX(sequence) FROM (
                    SELECT MAX(sequence) AS sequence FROM iridium_journal WHERE instance = $1
                    UNION ALL SELECT MAX(sequence) FROM iridium_snapshot WHERE instance = $1) latest))
                AND $4 IN (-1, fuel) AND {CatalogTable.IsVisible}
            """,
            instance,
            epoch,
            end,
            fuel
        );

    /// <summary>
    /// Gives a lost entry an empty row, so that a restore can append after it. The row fails its checksum, so the entry
    /// still counts as damaged.
    /// </summary>
    public static Task MarkLostAsync(SqlDatabase database, long instance, long sequenceNr) =>
        database.ExecuteAsync(
            "repair",
            $"""
            {InsertEntry} SELECT instance, $2, 0, $3, $4 FROM iridium_program WHERE instance = $1
            ON CONFLICT DO NOTHING
            """,
            instance,
            sequenceNr,
            long.MaxValue,
            Array.Empty<byte>()
        );

    public static void PutSnapshot(SqlTransaction transaction, long instance, PackedEntry snapshot)
    {
        const string Previous =
            "FROM iridium_snapshot WHERE instance = $1 AND sequence < $2 ORDER BY sequence DESC LIMIT 1";
        transaction.Add(
            $"""
            UPDATE iridium_program
            SET unbilled_bytes = unbilled_bytes + $3 - COALESCE((SELECT {StoredBytes.OfRow} FROM iridium_snapshot
                WHERE instance = $1 AND sequence = $2), 0)
            WHERE instance = $1
            """,
            instance,
            snapshot.SequenceNr,
            StoredBytes.Of(snapshot.Data.Length)
        );
        transaction.Add(
            "DELETE FROM iridium_snapshot WHERE instance = $1 AND sequence = $2",
            instance,
            snapshot.SequenceNr
        );
        transaction.Add(
            $"""
            INSERT INTO iridium_snapshot (instance, sequence, written_at, checksum, size, data, bytes_before)
                VALUES ($1, $2, $3, $4, $5, $6,
                COALESCE((SELECT bytes_before + length(data) {Previous}), 0) + (SELECT COALESCE(SUM(length(data)), 0)
                FROM iridium_journal
                    WHERE instance = $1 AND sequence > COALESCE((SELECT sequence {Previous}), 0) AND sequence <= $2))
            """,
            instance,
            snapshot.SequenceNr,
            snapshot.Timestamp,
            snapshot.Checksum,
            snapshot.Size,
            snapshot.Data
        );
    }

    /// <summary>Reads the latest snapshot before a sequence number, and all entries after that snapshot.</summary>
    public static HistoryRows ReadLatest(SqlTransaction transaction, long instance, long before) =>
        new(
            instance,
            ReadProgram(transaction, instance),
            transaction
                .Add($"{SelectSnapshots} AND sequence < $2 ORDER BY sequence DESC LIMIT 1", Read, instance, before)
                .Rows,
            transaction
                .Add(
                    $"""
                    {SelectEntries} AND sequence > COALESCE((SELECT MAX(sequence) FROM iridium_snapshot
                        WHERE instance = $1 AND sequence < $2), 0)
                    ORDER BY sequence
                    """,
                    Read,
                    instance,
                    before
                )
                .Rows
        );

    public static HistoryRows ReadAll(SqlTransaction transaction, long instance) =>
        new(
            instance,
            ReadProgram(transaction, instance),
            transaction.Add($"{SelectSnapshots} ORDER BY sequence", Read, instance).Rows,
            transaction.Add($"{SelectEntries} ORDER BY sequence", Read, instance).Rows
        );

    private static List<(long, long)> ReadProgram(SqlTransaction transaction, long instance) =>
        transaction
            .Add(
                $"SELECT {ProvenSequence}, output_end FROM iridium_program WHERE instance = $1",
                row => (row.Long(), row.Long()),
                instance
            )
            .Rows;

    public static PackedEntry Read(SqlRow row) => new(row.Long(), row.Time(), row.Long(), row.Long(), row.Bytes());
}

/// <summary>What one transaction read of a program's history, before it is verified.</summary>
/// <param name="Program">
/// Empty if the program has been deleted. Its journal reached at least the checkpoint's sequence number.
/// </param>
internal sealed record HistoryRows(
    long Instance,
    List<(long Checkpoint, long OutputEnd)> Program,
    List<PackedEntry> Snapshots,
    List<PackedEntry> Entries
)
{
    /// <summary>Returns the entries, which must be intact and consecutive.</summary>
    /// <param name="after">The sequence number before the first.</param>
    /// <param name="known">A sequence number that is known to have been written.</param>
    public List<StoredEntry> VerifyEntries(long after, long known)
    {
        List<StoredEntry> entries = new(Entries.Count);
        foreach (PackedEntry entry in Entries)
        {
            after++;
            if (entry.SequenceNr != after)
                throw Invalid($"Journal entry {after} is missing");
            entries.Add(entry.Unpack(Instance) ?? throw Invalid($"Journal entry {after} is corrupt"));
        }
        return after >= Math.Max(known, Program[0].Checkpoint)
            ? entries
            : throw Invalid($"Journal entry {after + 1} is missing");
    }

    public InvalidDataException Invalid(string problem) =>
        new(
            $"{problem} in the store (program instance {Instance}). "
                + "`iridium store verify` says to which event it can be restored."
        );
}
