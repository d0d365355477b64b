using Google.Protobuf;
using Iridium.Runtime.Deployments;

namespace Iridium.Runtime.Execution;

/// <summary>A journal entry or a snapshot. Sequence numbers start at 1 and have no gaps.</summary>
internal readonly record struct StoredEntry(long SequenceNr, DateTimeOffset Timestamp, ReadOnlyMemory<byte> Data)
{
    /// <summary>Returns one that only a copy of a program reads.</summary>
    public static StoredEntry Of(IMessage unstored) => new(0, default, unstored.ToByteArray());

    public JournalEntry Parse() => JournalEntry.Parser.ParseFrom(Data.Span);
}

/// <summary>What recovery reads.</summary>
/// <param name="Snapshot">The latest intact snapshot; null to start from the first entry.</param>
/// <param name="Entries">All entries after it, in order.</param>
/// <param name="OutputEnd">The offset after the last stored output.</param>
internal sealed record StoredProgram(StoredEntry? Snapshot, IReadOnlyList<StoredEntry> Entries, long OutputEnd)
{
    /// <summary>The sequence number of the latest entry.</summary>
    public long SequenceNr => (Snapshot?.SequenceNr ?? 0) + Entries.Count;
}

/// <summary>
/// All retained snapshots and entries, each in order. The entries start at 1 or after a snapshot, and can have gaps
/// between snapshots.
/// </summary>
internal sealed record StoredHistory(IReadOnlyList<StoredEntry> Snapshots, IReadOnlyList<StoredEntry> Entries)
{
    /// <summary>With this offset, a copy takes all its output for stored, and reports none.</summary>
    private const long NoOutput = long.MaxValue / 2;

    /// <summary>
    /// The last sequence number that is known to have been written, whether or not its entry is intact.
    /// </summary>
    public long LastSequence { get; init; }

    /// <summary>The offset after the last stored output.</summary>
    public long OutputEnd { get; init; }

    /// <summary>What is damaged, and therefore left out; null if nothing is.</summary>
    public string? Damage { get; init; }

    /// <summary>What recovery would read; null if the program has been deleted.</summary>
    public StoredProgram? Latest => UpTo(long.MaxValue);

    /// <summary>Returns what leads to the state after an entry; null if that is not retained.</summary>
    /// <param name="snapshotAt">The latest sequence number that the snapshot may have, if that is earlier.</param>
    public StoredProgram? UpTo(long sequenceNr, long snapshotAt = long.MaxValue)
    {
        StoredEntry? snapshot = Snapshots
            .Where(one => one.SequenceNr <= Math.Min(sequenceNr, snapshotAt))
            .Cast<StoredEntry?>()
            .LastOrDefault();
        long start = snapshot?.SequenceNr ?? 0;
        long last = Math.Max(Entries.LastOrDefault().SequenceNr, Snapshots.LastOrDefault().SequenceNr);
        long end = Math.Min(sequenceNr, last);
        StoredEntry[] entries = [.. Entries.Where(entry => entry.SequenceNr > start && entry.SequenceNr <= end)];
        bool isRetained = entries.Length == end - start && (snapshot is not null || end > 0);
        return isRetained ? new StoredProgram(snapshot, entries, NoOutput) : null;
    }

    /// <summary>
    /// Returns the shortest span with this many calls, or the longest since the program's latest upgrade or restore. A
    /// span that has a call is not extended beyond what a plan replays.
    /// </summary>
    /// <param name="end">The sequence number of the span's last entry.</param>
    /// <returns>Null if that entry is not retained.</returns>
    public StoredProgram? Recent(int calls, long end = long.MaxValue)
    {
        if (UpTo(end) is not { } recent)
            return null;
        JournalRecord[] added = [.. recent.Entries.SelectMany(one => one.Parse().Records)];
        int found = 0;
        int records = 0;
        while (true)
        {
            found += added.Count(record => record.IsCall);
            records += added.Length;
            bool isEnough = found >= calls || (found > 0 && records > CallReplay.MaxRecords);
            if (isEnough || recent.Snapshot is not { } start || UpTo(end, start.SequenceNr - 1) is not { } longer)
                return recent;
            added =
            [
                .. longer
                    .Entries.Take(longer.Entries.Count - recent.Entries.Count)
                    .SelectMany(one => one.Parse().Records),
            ];
            if (added.Any(record => record.ReplacesState))
                return recent;
            recent = longer;
        }
    }

    /// <summary>
    /// Returns the span of the latest calls if the program has been upgraded since. Otherwise, or if it has been
    /// restored since, returns null.
    /// </summary>
    public StoredProgram? BeforeUpgrade(int calls)
    {
        long? upgrade = null;
        foreach (StoredEntry entry in Entries.Reverse())
        {
            JournalRecord[] records = [.. entry.Parse().Records];
            if (records.Any(record => record.Restored is not null))
                return null;
            if (records.Any(record => record.Upgraded is not null))
                upgrade = entry.SequenceNr;
            else if (records.Any(record => record.IsCall))
                return upgrade is null ? null : Recent(calls, upgrade.Value - 1);
        }
        return null;
    }
}
