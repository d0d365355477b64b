namespace Iridium.Actors.Engine.Membership;

/// <summary>
/// The time by which a node judges the silence of other members. It leaves out the time in which the node itself did
/// not run, and almost stops for a while afterwards: a node that is starved of CPU cannot tell a failed member from its
/// own slowness, and the others are probably starved too. It is thread-safe.
/// </summary>
/// <remarks>All times are milliseconds, and the arguments are readings of a monotonic clock.</remarks>
internal sealed class StallClock
{
    /// <summary>How often <see cref="Tick"/> must be called.</summary>
    public const long TickInterval = 100;

    /// <summary>A longer time without a tick or a reading is a stall.</summary>
    private const long MaxGap = 300;

    /// <summary>
    /// A stall slows the clock for this many times its own length, so it stays slow while the node is stalled for a
    /// fifth of the time.
    /// </summary>
    private const long SlowTimePerStall = 4;

    /// <summary>This bounds how much later a node that was paused once notices that the others have left it.</summary>
    private const long MaxSlowTime = 5000;

    /// <summary>
    /// The clock does not stop, so that even a node that is always starved marks a lost machine as unreachable.
    /// </summary>
    private const double SlowRate = 0.05;

    private readonly Lock _lock = new();
    private long? _readAt;
    private long _slowTime;
    private double _omitted;

    /// <summary>Shows that the node runs. Before the first tick, the clock is the monotonic clock.</summary>
    public void Tick(long now)
    {
        lock (_lock)
        {
            _readAt ??= now;
            Advance(now);
        }
    }

    public long Read(long now)
    {
        lock (_lock)
        {
            Advance(now);
            return (_readAt ?? now) - (long)_omitted;
        }
    }

    private void Advance(long now)
    {
        if (_readAt is not { } before || now <= before)
            return;
        long gap = now - before;
        _readAt = now;
        if (gap <= MaxGap)
        {
            long slowed = Math.Min(gap, _slowTime);
            _slowTime -= slowed;
            _omitted += slowed * (1 - SlowRate);
            return;
        }
        _omitted += gap - TickInterval * SlowRate;
        _slowTime = Math.Min(_slowTime + SlowTimePerStall * gap, MaxSlowTime);
    }
}
