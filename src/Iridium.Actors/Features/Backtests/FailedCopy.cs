namespace Iridium.Actors.Features.Backtests;

/// <summary>What the debugger needs of a copy that has failed in a backtest.</summary>
/// <remarks>
/// An erasure on another node cannot reach this node's memory. So the copy names the rows that its data has come from,
/// and it opens only while the store has them all.
/// </remarks>
/// <param name="TenantId">Tells its tenant from a later one of that name; null if the store had no such tenant.</param>
/// <param name="Events">The number of the latest logged event of each subject that can have reached the copy.</param>
internal sealed record FailedCopy(RecordedHistory Journal, long? TenantId, long[] Events)
{
    /// <summary>What a journal's entry takes in memory besides its data.</summary>
    private const int EntryBytes = 100;

    /// <summary>The size of the draft, which the copies of one backtest share.</summary>
    public long CodeBytes =>
        Journal.Versions.Sum(code => 2L * code.Template.CalculateSize() + (code.Image?.Bytes.Length ?? 0));

    public long OwnBytes =>
        Journal.Stored.Entries.Sum(entry => (long)EntryBytes + entry.Data.Length) + sizeof(long) * Events.Length;
}
