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
        ProgramEvent[] added = [.. recent.Entries.SelectMany(EventsOf)];
        int found = 0;
        int events = 0;
        while (true)
        {
            found += added.Count(happened => happened.IsCall);
            events += added.Length;
            bool isEnough = found >= calls || (found > 0 && events > CallReplay.MaxEvents);
            if (isEnough || recent.Snapshot is null || UpTo(end, recent.SequenceNr - 1) is not { } longer)
                return recent;
            added = [.. longer.Entries.Take(longer.Entries.Count - recent.Entries.Count).SelectMany(EventsOf)];
            if (added.Any(happened => happened.ReplacesState))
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
            ProgramEvent[] events = [.. EventsOf(entry.Data)];
            if (events.Any(happened => happened.Restored is not null))
                return null;
            if (events.Any(happened => happened.Upgraded is not null))
                upgrade = entry.SequenceNr;
            else if (events.Any(happened => happened.IsCall))
                return upgrade is null ? null : Recent(calls, upgrade.Value - 1);
        }
        return null;
    }

    private static IEnumerable<ProgramEvent> EventsOf(ReadOnlyMemory<byte> entry) =>
        JournalEntry.Parser.ParseFrom(entry.Span).Events;
}
