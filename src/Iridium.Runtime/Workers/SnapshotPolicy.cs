namespace Iridium.Runtime.Workers;

/// <summary>Decides when a snapshot is cheaper than the replay that it saves. Costs are in fuel.</summary>
internal sealed class SnapshotPolicy(TimeSpan interval, DateTimeOffset start)
{
    // Estimates of reading an entry and of writing a snapshot: a fixed part, and one for each byte.
    private const long EntryCost = 2000;

    private const long EntryByteCost = 4;

    private const long SnapshotCost = 100_000;

    private const long SnapshotByteCost = 2;

    /// <summary>An active program spends at most this fraction of its work on snapshots.</summary>
    private const int WorkPerSnapshot = 10;

    /// <summary>However large the program is, a replay should not take more than a few seconds.</summary>
    private const long MaxReplayCost = 300_000_000;

    /// <summary>The rate at which one program's snapshots may be written.</summary>
    private const double BytesPerSecond = 1 << 20;

    private DateTimeOffset _takenAt = start;
    private long _fuel;
    private long _bytes;
    private long _journalCost;

    /// <summary>Notes a snapshot that was taken or loaded.</summary>
    public void Snapshot(long fuel, int bytes, DateTimeOffset now)
    {
        _takenAt = now;
        _fuel = fuel;
        _bytes = bytes;
        _journalCost = 0;
    }

    public void Entry(long bytes) => _journalCost += EntryCost + EntryByteCost * bytes;

    public bool HasChanged(long fuel) => ReplayCost(fuel) > 0;

    public bool IsWorthItAtPassivation(long fuel, long liveBytes) => ReplayCost(fuel) > CostOf(liveBytes);

    public bool IsDue(long fuel, long liveBytes, DateTimeOffset now)
    {
        long threshold = Math.Min(WorkPerSnapshot * CostOf(liveBytes), MaxReplayCost);
        bool isLong = _journalCost >= threshold;
        if (!isLong && ReplayCost(fuel) < threshold)
            return false;
        TimeSpan pause = TimeSpan.FromSeconds(_bytes / BytesPerSecond) + (isLong ? TimeSpan.Zero : interval);
        // A clock that has gone back must not put off snapshots.
        return (now - _takenAt).Duration() >= pause;
    }

    private static long CostOf(long liveBytes) => SnapshotCost + SnapshotByteCost * liveBytes;

    private long ReplayCost(long fuel) => fuel - _fuel + _journalCost;
}
