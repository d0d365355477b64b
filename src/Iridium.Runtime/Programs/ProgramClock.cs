namespace Iridium.Runtime.Programs;

/// <summary>
/// A program's view of time. The monotonic clock is the wall clock plus a skew that grows whenever the wall clock is
/// seen to go back, so sleeps and timers keep their length when a node's clock is corrected or the program moves.
/// </summary>
internal sealed class ProgramClock(ClockReading? restored)
{
    private long _wall = restored?.Wall ?? 0;
    private long _skew = restored?.Skew ?? 0;

    public double WallMilliseconds => _wall / 1000.0;

    public double MonotonicMilliseconds => (_wall + _skew) / 1000.0;

    /// <summary>The monotonic clock in microseconds, which is the unit of deadlines.</summary>
    public long Monotonic => _wall + _skew;

    public DateTimeOffset Now => DateTimeOffset.UnixEpoch.AddTicks(_wall * TimeSpan.TicksPerMicrosecond);

    public ClockReading Reading => new() { Wall = _wall, Skew = _skew };

    public void Advance(DateTimeOffset now)
    {
        long wall = (now - DateTimeOffset.UnixEpoch).Ticks / TimeSpan.TicksPerMicrosecond;
        if (wall < _wall)
            _skew += _wall - wall;
        _wall = wall;
    }

    public void Replay(ClockReading reading)
    {
        _wall = reading.Wall;
        _skew = reading.Skew;
    }

    public long After(TimeSpan delay) => Monotonic + Math.Max(0, delay.Ticks / TimeSpan.TicksPerMicrosecond);

    /// <summary>Returns the last microsecond of a Unix millisecond on the monotonic clock.</summary>
    public long EndOfMillisecond(long unixMilliseconds) =>
        (unixMilliseconds + 1) * TimeSpan.MicrosecondsPerMillisecond - 1 + _skew;

    public DateTimeOffset ToWall(long deadline) =>
        DateTimeOffset.UnixEpoch.AddTicks((deadline - _skew) * TimeSpan.TicksPerMicrosecond);
}
