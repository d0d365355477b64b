namespace Iridium.Runtime.Programs;

/// <summary>Finds the parts of a program's retained history that can be replayed.</summary>
internal sealed class HistorySpans(StoredHistory stored)
{
    /// <summary>A snapshot, or null for the program's start, and the entries that follow it.</summary>
    public sealed record Span(
        ReadOnlyMemory<byte>? Snapshot,
        long SequenceNr,
        IReadOnlyList<ReadOnlyMemory<byte>> Entries
    )
    {
        /// <summary>Returns a copy of the program at its start, which has yet to replay the entries.</summary>
        /// <param name="keepsOutput">Whether the copy reports what it prints, and does not take it for stored.</param>
        public ProgramRuntime Open(ProgramContext context, bool keepsOutput = false) =>
            ProgramRuntime.Recover(context, Snapshot, SequenceNr, Entries, keepsOutput ? 0 : long.MaxValue / 2);
    }

    /// <summary>What recovery would read; null if the program has been deleted.</summary>
    public Span? Latest => UpTo(long.MaxValue);

    /// <summary>Returns what leads to the state after an entry; null if that is not retained.</summary>
    /// <param name="snapshotAt">The latest sequence number that the snapshot may have, if that is earlier.</param>
    public Span? UpTo(long sequenceNr, long snapshotAt = long.MaxValue)
    {
        StoredEntry? snapshot = stored
            .Snapshots.Where(one => one.SequenceNr <= Math.Min(sequenceNr, snapshotAt))
            .Cast<StoredEntry?>()
            .LastOrDefault();
        long start = snapshot?.SequenceNr ?? 0;
        long end = Math.Min(
            sequenceNr,
            Math.Max(
                stored.Entries is [.., var last] ? last.SequenceNr : 0,
                stored.Snapshots is [.., var latest] ? latest.SequenceNr : 0
            )
        );
        ReadOnlyMemory<byte>[] entries =
        [
            .. stored
                .Entries.Where(entry => entry.SequenceNr > start && entry.SequenceNr <= end)
                .Select(entry => entry.Data),
        ];
        return entries.Length == end - start && (snapshot is not null || end > 0)
            ? new Span(snapshot?.Data, start, entries)
            : null;
    }

    /// <summary>
    /// Returns the shortest span with this many calls, or the longest since the program's latest upgrade or restore. A
    /// span that has a call is not extended beyond what a plan replays.
    /// </summary>
    /// <param name="end">The sequence number of the span's last entry.</param>
    /// <returns>Null if that entry is not retained.</returns>
    public Span? Recent(int calls, long end = long.MaxValue)
    {
        if (UpTo(end) is not { } recent)
            return null;
        JournalRecord[] added = [.. recent.Entries.SelectMany(RecordsOf)];
        int found = 0;
        int records = 0;
        while (true)
        {
            found += added.Count(record => record.IsCall);
            records += added.Length;
            bool isEnough = found >= calls || (found > 0 && records > CallReplay.MaxRecords);
            if (isEnough || recent.Snapshot is null || UpTo(end, recent.SequenceNr - 1) is not { } longer)
                return recent;
            added = [.. longer.Entries.Take(longer.Entries.Count - recent.Entries.Count).SelectMany(RecordsOf)];
            if (added.Any(record => record.ReplacesState))
                return recent;
            recent = longer;
        }
    }

    /// <summary>
    /// Returns the span of the latest calls if the program has been upgraded since. Otherwise, or if it has been
    /// restored since, returns null.
    /// </summary>
    public Span? BeforeUpgrade(int calls)
    {
        long? upgrade = null;
        foreach (StoredEntry entry in stored.Entries.Reverse())
        {
            JournalRecord[] records = [.. RecordsOf(entry.Data)];
            if (records.Any(record => record.Restored is not null))
                return null;
            if (records.Any(record => record.Upgraded is not null))
                upgrade = entry.SequenceNr;
            else if (records.Any(record => record.IsCall))
                return upgrade is null ? null : Recent(calls, upgrade.Value - 1);
        }
        return null;
    }

    private static IEnumerable<JournalRecord> RecordsOf(ReadOnlyMemory<byte> entry) =>
        JournalEntry.Parser.ParseFrom(entry.Span).Records;
}
