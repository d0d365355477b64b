using Iridium.Vm.Execution;

namespace Iridium.Runtime.Execution;

/// <summary>
/// A program's view of time. The monotonic clock is the wall clock plus a skew that grows whenever the wall clock is
/// seen to go back, so sleeps and timers keep their length when a node's clock is corrected or the program moves.
/// </summary>
internal sealed class ProgramClock(ClockReading? restored)
{
    private long _wall = restored?.Wall ?? 0;
    private long _skew = restored?.Skew ?? 0;
    private long _recordedLag = restored?.TimerLag ?? 0;

    /// <summary>The monotonic clock in microseconds, which is the unit of deadlines.</summary>
    public long Monotonic => _wall + _skew;

    public DateTimeOffset Now => DateTimeOffset.UnixEpoch.AddTicks(_wall * TimeSpan.TicksPerMicrosecond);

    /// <summary>
    /// The number of the latest deletion that the journal has recorded. It dates the program's requests in the store's
    /// order; see <see cref="Protocol.Request.LatestDeletion"/>.
    /// </summary>
    public long LatestDeletion { get; private set; } = restored?.LatestDeletion ?? 0;

    /// <summary>
    /// Returns the time beyond which the timers of a live program wait for its events; null if they do not. It is not
    /// set during a replay, which follows the lag in each reading.
    /// </summary>
    public Func<DateTimeOffset?>? FindTimerLimit { get; set; }

    /// <summary>Is called when the monotonic clock has moved against the wall clock.</summary>
    public Action? SkewChanged { get; set; }

    /// <summary>The time up to which timers may fire, on the monotonic clock.</summary>
    public long TimerTime => Monotonic - TimerLag;

    /// <summary>How far <see cref="TimerTime"/> is behind, in microseconds.</summary>
    public long TimerLag =>
        FindTimerLimit is null ? _recordedLag
        : FindTimerLimit() is { } limit ? Math.Max(0, (Now - limit).Ticks / TimeSpan.TicksPerMicrosecond)
        : 0;

    public ClockReading Reading =>
        new()
        {
            Wall = _wall,
            Skew = _skew,
            TimerLag = TimerLag,
        };

    /// <summary>Returns the reading for a snapshot.</summary>
    public ClockReading Save() =>
        LatestDeletion == 0 ? Reading : new ClockReading(Reading) { LatestDeletion = LatestDeletion };

    /// <summary>Returns the reading for a record, which has the latest deletion only if that has changed.</summary>
    public ClockReading Read(long? latestDeletion)
    {
        ClockReading reading = Reading;
        if (latestDeletion is { } latest && latest != LatestDeletion)
            reading.LatestDeletion = LatestDeletion = latest;
        return reading;
    }

    public void Advance(DateTimeOffset now)
    {
        long wall = (now - DateTimeOffset.UnixEpoch).Ticks / TimeSpan.TicksPerMicrosecond;
        Set(wall, _skew + Math.Max(0, _wall - wall));
    }

    public void Replay(ClockReading reading)
    {
        Set(reading.Wall, reading.Skew);
        _recordedLag = reading.TimerLag;
        if (reading.HasLatestDeletion)
            LatestDeletion = reading.LatestDeletion;
    }

    /// <summary>Answers a machine that reads the wall clock or, by the index 1, the monotonic one.</summary>
    public HostReply ReplyTo(HostRequest request) =>
        new HostReply.Milliseconds((request.Index == 1 ? Monotonic : _wall) / 1000.0);

    public long After(TimeSpan delay) => Monotonic + Math.Max(0, delay.Ticks / TimeSpan.TicksPerMicrosecond);

    /// <summary>Returns the last microsecond of a Unix millisecond on the monotonic clock.</summary>
    public long EndOfMillisecond(long unixMilliseconds) =>
        (unixMilliseconds + 1) * TimeSpan.MicrosecondsPerMillisecond - 1 + _skew;

    public DateTimeOffset ToWall(long deadline) =>
        DateTimeOffset.UnixEpoch.AddTicks((deadline - _skew) * TimeSpan.TicksPerMicrosecond);

    /// <summary>Returns a Unix microsecond on the monotonic clock.</summary>
    public long ToMonotonic(long wall) => wall + _skew;

    private void Set(long wall, long skew)
    {
        bool hasMoved = skew != _skew;
        (_wall, _skew) = (wall, skew);
        if (hasMoved)
            SkewChanged?.Invoke();
    }
}
