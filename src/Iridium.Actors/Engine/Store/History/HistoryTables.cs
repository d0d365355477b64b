using Iridium.Actors.Engine.Store.Sql;

namespace Iridium.Actors.Engine.Store;

/// <summary>Writes and reads the journal and the snapshots.</summary>
internal static class HistoryTables
{
    /// <summary>
    /// An assignment to a row of <c>iridium_program</c> that records how far its journal has reached.
    /// </summary>
    public static readonly SqlText ProveJournal = $"""
        proven_sequence = COALESCE(
            (SELECT MAX(sequence) FROM iridium_journal WHERE {Owned.ByOuter} AND sequence > proven_sequence),
            proven_sequence)
        """;

    /// <summary>
    /// An expression over a program <c>p</c>: the latest entry that its row, a result or its output proves to have been
    /// written. So neither of those can outlive the loss of its entry unnoticed.
    /// </summary>
    public static readonly SqlText Proven = $"""
        (SELECT MAX(sequence) FROM (
            SELECT p.proven_sequence AS sequence
            UNION ALL SELECT (SELECT sequence FROM iridium_call {Db.Index("iridium_call_sequence")}
                WHERE tenant = p.tenant AND instance = p.instance AND sequence > 0 ORDER BY sequence DESC LIMIT 1)
            UNION ALL SELECT (SELECT sequence FROM iridium_output
                WHERE tenant = p.tenant AND instance = p.instance ORDER BY end_offset DESC LIMIT 1)) proofs)
        """;

    /// <summary>The sequence number of the latest entry of a program.</summary>
    public static SqlText LatestSequence(long instance) =>
        $"COALESCE((SELECT MAX(sequence) FROM iridium_journal WHERE {Owned.By(instance)}), 0)";

    public static readonly SqlText InsertEntry =
        $"INSERT INTO iridium_journal (tenant, instance, sequence, written_at, checksum, data)";

    // A store that has gone back in time lacks the predecessor, and must not get a journal with a hole.
    private static SqlText InsertIfEpoch(long instance, long epoch, PackedEntry entry) =>
        $"""
            {InsertEntry} SELECT tenant, instance, {entry.SequenceNr}, {entry.Timestamp}, {entry.Checksum}, {entry.Data}
            FROM iridium_program WHERE instance = {instance} AND epoch = {epoch} AND ({entry.SequenceNr} = 1
                OR EXISTS (SELECT 1 FROM iridium_journal WHERE {Owned.ByOuter} AND sequence = {entry.SequenceNr - 1})
                OR EXISTS (SELECT 1 FROM iridium_snapshot WHERE {Owned.ByOuter} AND sequence = {entry.SequenceNr - 1}))
                AND closure IS NULL AND {CatalogTable.IsVisible}
            """;

    /// <summary>Selects rows of the journal for <see cref="Read"/>.</summary>
    public static readonly SqlText SelectEntries =
        $"SELECT instance, sequence, written_at, checksum, length(data) AS size, data FROM iridium_journal";

    /// <summary>Selects snapshots for <see cref="Read"/>.</summary>
    public static readonly SqlText SelectSnapshots =
        $"SELECT instance, sequence, written_at, checksum, size, pinned_after, data FROM iridium_snapshot";

    public static void Insert(SqlTransaction transaction, long instance, PackedEntry entry) =>
        transaction.AddIndependent(
            $"""
            {InsertEntry} VALUES ({Owned.TenantOf(
                instance
            )}, {instance}, {entry.SequenceNr}, {entry.Timestamp}, {entry.Checksum}, {entry.Data})
            """
        );

    /// <summary>Inserts an entry if the program has the epoch, and the entry directly follows the last one.</summary>
    public static SqlStatement Append(SqlTransaction transaction, long instance, long epoch, PackedEntry entry) =>
        transaction.Add($"{InsertIfEpoch(instance, epoch, entry)} {Db.Lock} ON CONFLICT DO NOTHING");

    /// <summary>
    /// Like <see cref="Append"/>, for an activation's first entry. Since recovery read the journal, the previous
    /// activation may have written this sequence number and pruned it again. The snapshot that allowed the pruning
    /// reveals that.
    /// </summary>
    public static SqlStatement AppendAfterRecovery(
        SqlTransaction transaction,
        ProgramCommit commit,
        PackedEntry entry
    ) =>
        transaction.Add(
            $"""
            {InsertIfEpoch(commit.Program.Instance, commit.PreviousEpoch, entry)}
                AND {commit.PreviousFuel} IN (-1, fuel)
                AND NOT EXISTS (SELECT 1 FROM iridium_snapshot WHERE {Owned.ByOuter}
                    AND sequence >= {entry.SequenceNr})
            {Db.Lock} ON CONFLICT DO NOTHING
            """
        );

    /// <summary>
    /// Locks a program's row, and returns it, if it has the epoch and its history ends at a sequence number.
    /// </summary>
    /// <param name="end">0 for any.</param>
    public static SqlStatement CheckEnd(SqlTransaction transaction, long instance, long epoch, long fuel, long end) =>
        transaction.Add<long>(
            $"""
            SELECT instance FROM iridium_program WHERE instance = {instance} AND epoch = {epoch}
                AND ({end} = 0 OR {end} = (
                SELECT MAX(sequence) FROM (
                    SELECT MAX(sequence) AS sequence FROM iridium_journal WHERE {Owned.By(instance)}
                    UNION ALL SELECT MAX(sequence) FROM iridium_snapshot WHERE {Owned.By(instance)}) latest))
                AND {fuel} IN (-1, fuel) AND closure IS NULL AND {CatalogTable.IsVisible} {Db.Lock}
            """
        );

    public static void PutSnapshot(SqlTransaction transaction, long instance, PackedEntry snapshot)
    {
        long sequence = snapshot.SequenceNr;
        SqlText snapshots = $"FROM iridium_snapshot WHERE {Owned.By(instance)}";
        SqlText previous = $"{snapshots} AND sequence < {sequence} ORDER BY sequence DESC LIMIT 1";
        transaction.Add($"DELETE {snapshots} AND sequence = {sequence}");
        SqlText bytesBefore = $"""
            COALESCE((SELECT bytes_before + length(data) {previous}), 0)
            + (SELECT COALESCE(SUM(length(data)), 0) FROM iridium_journal WHERE {Owned.By(instance)}
                AND sequence > COALESCE((SELECT sequence {previous}), 0) AND sequence <= {sequence})
            """;
        InsertSnapshot(transaction, instance, snapshot, bytesBefore);
    }

    /// <param name="bytesBefore">The size of the history that precedes the snapshot.</param>
    public static void InsertSnapshot(
        SqlTransaction transaction,
        long instance,
        PackedEntry snapshot,
        SqlText bytesBefore
    ) =>
        transaction.Add(
            $"""
            INSERT INTO iridium_snapshot (tenant, instance, sequence, written_at, checksum, size, pinned_after, data,
                bytes_before)
            VALUES ({Owned.TenantOf(
                instance
            )}, {instance}, {snapshot.SequenceNr}, {snapshot.Timestamp}, {snapshot.Checksum}, {snapshot.Size},
                {snapshot.PinnedAfter}, {snapshot.Data}, {bytesBefore})
            """
        );

    public static PackedEntry Read(SqlRow row) =>
        new(row.Long("sequence"), row.Time("written_at"), row.Long("checksum"), row.Long("size"), row.Bytes("data"));
}
