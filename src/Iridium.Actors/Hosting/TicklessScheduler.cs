using Akka.Actor;
using Akka.Configuration;
using Akka.Dispatch;
using Akka.Event;

namespace Iridium.Actors.Hosting;

/// <summary>The scheduler of the actor systems that Iridium creates. It sleeps until a task is due.</summary>
/// <remarks>
/// Akka.NET's own wakes two threads for every tick of 10 ms, which is half the CPU time of an idle node (benchmark
/// <c>automations</c>). A longer tick would delay every short timer. This one keeps those ticks and their guarantees,
/// and skips the empty ones: tasks run one at a time, in their order, and never early.
/// </remarks>
internal sealed class TicklessScheduler : SchedulerBase, IDisposable
{
    public const string Hocon = """
        akka.scheduler.implementation = "Iridium.Actors.Hosting.TicklessScheduler, Iridium.Actors"
        """;

    /// <summary>Tasks that are due within one tick share their wake-up.</summary>
    private const long TickMilliseconds = 10;

    private readonly SortedSet<Entry> _entries = new(
        Comparer<Entry>.Create((one, other) => (one.Due, one.Number).CompareTo((other.Due, other.Number)))
    );

    private readonly Lock _running = new();
    private readonly TimeProvider _time;
    private readonly long _startedAt;
    private readonly ITimer _timer;
    private long _added;
    private long _wakeAt = long.MaxValue;
    private bool _isDisposed;

    public TicklessScheduler(Config config, ILoggingAdapter log)
        : this(config, log, TimeProvider.System) { }

    internal TicklessScheduler(Config config, ILoggingAdapter log, TimeProvider time)
        : base(config, log)
    {
        _time = time;
        _startedAt = time.GetTimestamp();
        _timer = time.CreateTimer(_ => RunUntil(Now), null, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
    }

    /// <param name="Interval">Null if it runs once.</param>
    private sealed record Entry(long Due, long Number, Action Task, TimeSpan? Interval, CancellationToken Token)
    {
        public CancellationTokenRegistration Removal { get; set; }
    }

    public override TimeSpan MonotonicClock => _time.GetElapsedTime(_startedAt);

    public override TimeSpan HighResMonotonicClock => MonotonicClock;

    protected override DateTimeOffset TimeNow => _time.GetUtcNow();

    private long Now => (long)MonotonicClock.TotalMilliseconds;

    /// <summary>Runs each remaining task once, as Akka.NET does, so that nobody waits for one for ever.</summary>
    public void Dispose()
    {
        lock (_entries)
            _isDisposed = true;
        _timer.Dispose();
        RunUntil(long.MaxValue);
    }

    protected override void InternalScheduleTellOnce(
        TimeSpan delay,
        ICanTell receiver,
        object message,
        IActorRef sender,
        ICancelable? cancelable
    ) => InternalScheduleOnce(delay, () => receiver.Tell(message, sender), cancelable);

    protected override void InternalScheduleTellRepeatedly(
        TimeSpan initialDelay,
        TimeSpan interval,
        ICanTell receiver,
        object message,
        IActorRef sender,
        ICancelable? cancelable
    ) => InternalScheduleRepeatedly(initialDelay, interval, () => receiver.Tell(message, sender), cancelable);

    protected override void InternalScheduleOnce(TimeSpan delay, IRunnable action, ICancelable? cancelable) =>
        InternalScheduleOnce(delay, action.Run, cancelable);

    protected override void InternalScheduleOnce(TimeSpan delay, Action action, ICancelable? cancelable) =>
        Schedule(delay, action, interval: null, cancelable);

    protected override void InternalScheduleRepeatedly(
        TimeSpan initialDelay,
        TimeSpan interval,
        IRunnable action,
        ICancelable? cancelable
    ) => InternalScheduleRepeatedly(initialDelay, interval, action.Run, cancelable);

    protected override void InternalScheduleRepeatedly(
        TimeSpan initialDelay,
        TimeSpan interval,
        Action action,
        ICancelable? cancelable
    ) => Schedule(initialDelay, action, interval, cancelable);

    /// <summary>Returns the first tick after a delay.</summary>
    private long After(TimeSpan delay) =>
        ((Now + (long)delay.TotalMilliseconds + 1) / TickMilliseconds + 1) * TickMilliseconds;

    private void Schedule(TimeSpan delay, Action task, TimeSpan? interval, ICancelable? cancelable)
    {
        if (!TryAdd(After(delay), task, interval, cancelable?.Token ?? default))
            throw new SchedulerException("The actor system has stopped, so the task would never run.");
    }

    private bool TryAdd(long due, Action task, TimeSpan? interval, CancellationToken token)
    {
        lock (_entries)
        {
            if (_isDisposed)
                return false;
            var entry = new Entry(due, ++_added, task, interval, token);
            _entries.Add(entry);
            // A cancelled timer of an hour must not keep its actor in memory.
            entry.Removal = token.UnsafeRegister(_ => Remove(entry), null);
            if (due < _wakeAt)
                WakeAt(due);
            return true;
        }
    }

    private void Remove(Entry entry)
    {
        lock (_entries)
            _entries.Remove(entry);
    }

    private void WakeAt(long due)
    {
        _wakeAt = due;
        // The system's timers take 49 days at most. One that fires early finds nothing due, and is set again.
        _timer.Change(TimeSpan.FromMilliseconds(Math.Clamp(due - Now, 1, int.MaxValue)), Timeout.InfiniteTimeSpan);
    }

    private void RunUntil(long time)
    {
        lock (_running)
        {
            foreach (Entry entry in TakeUntil(time).Where(entry => !entry.Token.IsCancellationRequested))
            {
                try
                {
                    entry.Task();
                    // It keeps its phase, so that it goes on sharing ticks, but does not make up for a stall.
                    if (entry.Interval is { } interval)
                        TryAdd(
                            Math.Max(entry.Due + (long)interval.TotalMilliseconds, After(default)),
                            entry.Task,
                            interval,
                            entry.Token
                        );
                }
                catch (Exception failure)
                {
                    Log.Error(failure, "A scheduled task has failed, and does not run again.");
                }
            }
        }
    }

    private Entry[] TakeUntil(long time)
    {
        lock (_entries)
        {
            List<Entry> due = [];
            while (_entries.Min is { } first && first.Due <= time)
            {
                _entries.Remove(first);
                first.Removal.Unregister();
                due.Add(first);
            }
            WakeAt(_entries.Min?.Due ?? long.MaxValue);
            return [.. due];
        }
    }
}
