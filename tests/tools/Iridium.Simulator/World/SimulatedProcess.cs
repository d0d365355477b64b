namespace Iridium.Simulator.World;

/// <summary>
/// The life and the clock of one process. Everything that it does is an event that goes through here, so a pause holds
/// all of it, and a crash drops all of it.
/// </summary>
internal sealed class SimulatedProcess(Timeline timeline, Random random) : TimeProvider
{
    /// <summary>The true time at the beginning of each run.</summary>
    public static readonly DateTimeOffset Origin = new(2030, 1, 1, 0, 0, 0, TimeSpan.Zero);

    private readonly TaskCompletionSource _ended = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly List<Action> _held = [];
    private int _pauses;
    private TimeSpan _timersWakeAt;

    public Task Ended => _ended.Task;

    public bool HasEnded => Ended.IsCompleted;

    public bool IsPaused => _pauses > 0;

    public bool IsRunning => !HasEnded && !IsPaused;

    public TimeSpan ResumedAt { get; private set; }

    /// <summary>How far its wall clock is from the true time.</summary>
    public TimeSpan ClockError { get; set; }

    public override long TimestampFrequency => TimeSpan.TicksPerSecond;

    public override DateTimeOffset GetUtcNow() => Origin + timeline.Now + ClockError;

    /// <remarks>A machine has been up for a while when its node starts.</remarks>
    public override long GetTimestamp() => timeline.Now.Ticks + TimeSpan.TicksPerHour;

    public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
    {
        var timer = new VirtualTimer(this, () => callback(state));
        timer.Change(dueTime, period);
        return timer;
    }

    public void Post(TimeSpan delay, Action action) => timeline.Schedule(delay, () =>
        {
            if (IsRunning)
                action();
            else if (!HasEnded)
                _held.Add(action);
        });

    /// <summary>
    /// Posts what a timer does. After a pause its thread can wake later than the others, which then act as if no time
    /// had passed.
    /// </summary>
    public void PostTimer(TimeSpan delay, Action action) => Post(delay, () =>
        {
            if (timeline.Now < _timersWakeAt)
                Post(_timersWakeAt - timeline.Now, action);
            else
                action();
        });

    /// <summary>Several faults can pause it at once, and each resumes it once.</summary>
    public void Pause() => _pauses++;

    public void Resume()
    {
        _pauses--;
        ResumedAt = timeline.Now;
        _timersWakeAt = timeline.Now + TimeSpan.FromMilliseconds(random.Pick(0, 50));
        foreach (Action action in _held)
            Post(TimeSpan.Zero, action);
        _held.Clear();
    }

    public void End() => _ended.TrySetResult();

    private sealed class VirtualTimer(SimulatedProcess process, Action fire) : ITimer
    {
        /// <summary>Counts the changes, so that an event which was scheduled before the latest has no effect.</summary>
        private int _changes;

        public bool Change(TimeSpan dueTime, TimeSpan period)
        {
            _changes++;
            int change = _changes;
            if (dueTime != Timeout.InfiniteTimeSpan)
                process.PostTimer(dueTime, () => Fire(change, period));
            return true;
        }

        public void Dispose() => _changes++;

        public ValueTask DisposeAsync()
        {
            Dispose();
            return default;
        }

        private void Fire(int change, TimeSpan period)
        {
            if (change != _changes)
                return;
            if (period > TimeSpan.Zero)
                Change(period, period);
            fire();
        }
    }
}
