namespace Iridium.Runtime.Execution;

/// <summary>
/// A snapshot and the journal entries up to the next one. A replay never crosses from one segment to the next.
/// </summary>
/// <param name="Snapshot">Null at the program's start.</param>
/// <param name="Position">The fuel used at its start.</param>
/// <param name="Steps">The <see cref="Progress.Steps"/> at its start.</param>
internal sealed record HistorySegment(
    ProgramContext Context,
    StoredEntry? Snapshot,
    IReadOnlyList<StoredEntry> Entries,
    long Position,
    long Steps
)
{
    /// <summary>When it starts.</summary>
    public DateTimeOffset Time => Snapshot?.Timestamp ?? Entries[0].Timestamp;

    /// <summary>The deployment's version that it runs. Reading it restores no machine.</summary>
    public int Version => Context.For(Identity!).Template.Version;

    /// <summary>The restore that ends it; null if none does.</summary>
    public VersionChange? FinalRestore => FinalRecords.LastOrDefault(record => record.Restored is not null)?.Restored;

    /// <summary>The upgrade that ends it; null if none does, or its entries were pruned.</summary>
    public VersionChange? FinalUpgrade => FinalRecords.LastOrDefault(record => record.Upgraded is not null)?.Upgraded;

    private Identity? Identity =>
        Snapshot is { } snapshot
            ? HistoryHeaders.OfSnapshot(snapshot.Data)
            : HistoryHeaders.OfFirstEntry(Entries[0].Data);

    private IEnumerable<JournalRecord> FinalRecords => Entries is [.., var last] ? last.Parse().Records : [];

    /// <exception cref="InvalidDataException">There is no history.</exception>
    public static List<HistorySegment> Split(ProgramContext context, StoredHistory stored)
    {
        IReadOnlyList<StoredEntry> snapshots = stored.Snapshots;
        List<HistorySegment> segments = [];
        var remaining = new Queue<StoredEntry>(stored.Entries);
        if (TakeBefore(0) is [{ SequenceNr: 1 }, ..] earliest)
            segments.Add(new HistorySegment(context, null, earliest, 0, 0));
        for (int index = 0; index < snapshots.Count; index++)
        {
            ProgramSnapshot state = ProgramSnapshot.Parser.ParseFrom(snapshots[index].Data.Span);
            (long position, long steps) = (state.Machine?.Fuel ?? 0, state.Progress?.Steps ?? 0);
            segments.Add(new HistorySegment(context, snapshots[index], TakeBefore(index + 1), position, steps));
        }
        return segments.Count > 0 ? segments : throw new InvalidDataException("The program has no history.");

        List<StoredEntry> TakeBefore(int snapshot)
        {
            List<StoredEntry> taken = [];
            long last = snapshot < snapshots.Count ? snapshots[snapshot].SequenceNr : long.MaxValue;
            while (remaining.TryPeek(out StoredEntry entry) && entry.SequenceNr <= last)
                taken.Add(remaining.Dequeue());
            return taken;
        }
    }

    /// <summary>Returns the first of the segments from which a replay leads to the last.</summary>
    public static int FindOldest(List<HistorySegment> segments)
    {
        int oldest = segments.Count - 1;
        while (oldest > 0 && segments[oldest - 1].LeadsTo(segments[oldest]))
            oldest--;
        return oldest;
    }

    /// <summary>Returns whether neither pruned entries nor a restore separate it from the next segment.</summary>
    public bool LeadsTo(HistorySegment next) =>
        (Snapshot?.SequenceNr ?? 0) + Entries.Count == next.Snapshot!.Value.SequenceNr
        && FinalRestore is not { Retry: null };

    public ProgramRuntime Restore() => ProgramRuntime.Recover(Context, new(Snapshot, Entries, OutputEnd: 0));
}
