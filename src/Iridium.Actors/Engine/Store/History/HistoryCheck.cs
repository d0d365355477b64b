namespace Iridium.Actors.Engine.Store;

/// <summary>Finds the damage in a program's retained history, and what can still be used.</summary>
/// <remarks>
/// The intact snapshots divide a history into segments. Retention removes all entries of a segment, or else marks it
/// as <see cref="Pruned"/>. It leaves the last one, which is all that recovery needs.
/// </remarks>
internal sealed class HistoryCheck
{
    /// <summary>The checksum of the last entry of a segment that is being removed. No data has it.</summary>
    public const long Pruned = long.MinValue;

    /// <param name="snapshots">In order.</param>
    /// <param name="entries">In order.</param>
    /// <param name="proven">A sequence number that another row proves to have been written.</param>
    public HistoryCheck(long instance, List<PackedEntry> snapshots, List<PackedEntry> entries, long proven)
    {
        LastSequence = Math.Max(
            proven,
            Math.Max(snapshots.LastOrDefault()?.SequenceNr ?? 0, entries.LastOrDefault()?.SequenceNr ?? 0)
        );
        foreach (PackedEntry snapshot in snapshots)
        {
            if (snapshot.IsIntact(instance))
            {
                Snapshots.Add(snapshot);
                continue;
            }
            CorruptSnapshots.Add(snapshot.SequenceNr);
            Problems.Add($"Snapshot {snapshot.SequenceNr} is corrupt");
        }
        var remaining = new Queue<PackedEntry>(entries);
        HashSet<long> marked = [.. entries.Where(entry => entry.Checksum == Pruned).Select(entry => entry.SequenceNr)];
        long after = 0;
        foreach (PackedEntry snapshot in Snapshots)
        {
            while (marked.Contains(snapshot.SequenceNr) && remaining.Dequeue().SequenceNr < snapshot.SequenceNr)
                continue;
            bool isPruned = !remaining.TryPeek(out PackedEntry? next) || next.SequenceNr > snapshot.SequenceNr;
            if (!isPruned && CheckSegment(instance, remaining, after, snapshot.SequenceNr) < snapshot.SequenceNr)
                BrokenSegments.Add((after, snapshot.SequenceNr));
            after = snapshot.SequenceNr;
        }
        RecoverableSequence = CheckSegment(instance, remaining, after, LastSequence);
    }

    /// <summary>The last sequence number that is known to have been written.</summary>
    public long LastSequence { get; }

    /// <summary>The last sequence number that a replay from the latest intact snapshot reaches; 0 if none.</summary>
    public long RecoverableSequence { get; }

    public bool IsRecoverable => RecoverableSequence == LastSequence;

    /// <summary>
    /// Each is a sentence without its full stop. If the program cannot be recovered, the last says why.
    /// </summary>
    public List<string> Problems { get; } = [];

    /// <summary>The intact snapshots.</summary>
    public List<PackedEntry> Snapshots { get; } = [];

    /// <summary>The entries of each segment, up to its first damage.</summary>
    public List<PackedEntry> Entries { get; } = [];

    public List<long> CorruptSnapshots { get; } = [];

    /// <summary>The damaged segments, except the last.</summary>
    public List<(long After, long UpTo)> BrokenSegments { get; } = [];

    /// <summary>Takes the entries of one segment.</summary>
    /// <returns>The sequence number up to which they are intact.</returns>
    private long CheckSegment(long instance, Queue<PackedEntry> remaining, long after, long upTo)
    {
        long intact = after;
        string? problem = null;
        while (remaining.TryPeek(out PackedEntry? entry) && entry.SequenceNr <= upTo)
        {
            remaining.Dequeue();
            if (problem is not null)
                continue;
            if (entry.SequenceNr != intact + 1)
            {
                problem = CorruptSnapshots.Contains(entry.SequenceNr - 1)
                    ? $"The journal after snapshot {entry.SequenceNr - 1} has nothing to start from"
                    : $"Journal entry {intact + 1} is missing";
            }
            else if (!entry.IsIntact(instance))
            {
                problem = $"Journal entry {entry.SequenceNr} is corrupt";
            }
            else
            {
                Entries.Add(entry);
                intact++;
            }
        }
        if (intact < upTo)
            Problems.Add(problem ?? $"Journal entry {intact + 1} is missing");
        return intact;
    }
}
