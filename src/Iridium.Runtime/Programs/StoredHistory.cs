namespace Iridium.Runtime.Programs;

/// <summary>A journal entry or a snapshot. Sequence numbers start at 1 and have no gaps.</summary>
internal readonly record struct StoredEntry(long SequenceNr, DateTimeOffset Timestamp, ReadOnlyMemory<byte> Data);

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
    /// <summary>
    /// The last sequence number that is known to have been written, whether or not its entry is intact.
    /// </summary>
    public long LastSequence { get; init; }

    /// <summary>The offset after the last stored output.</summary>
    public long OutputEnd { get; init; }

    /// <summary>What is damaged, and therefore left out; null if nothing is.</summary>
    public string? Damage { get; init; }
}
