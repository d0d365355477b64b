using System.Diagnostics;
using Iridium.Palladium;

namespace Iridium.Actors.Engine.Diagnostics;

/// <summary>
/// Measures what the node does for a client's request. It flows with the execution context, so it sees every
/// continuation of the request on any thread, and no handler has to report anything.
/// </summary>
internal abstract class RequestMeter
{
    /// <summary>
    /// Reading a thread's CPU time is a system call, too slow for every switch (benchmark <c>instances</c>). So a
    /// stretch shorter than this is timed by the wall clock, and a longer one is overcharged by at most this.
    /// </summary>
    private static readonly TimeSpan Precision = TimeSpan.FromMilliseconds(1);

    private static readonly AsyncLocal<RequestMeter?> Ambient = new(OnSwitch);

    [ThreadStatic]
    private static long _enteredAt;

    [ThreadStatic]
    private static (long At, TimeSpan ThreadTime) _reading;

    private volatile bool _hasEnded;

    /// <summary>The meter of the request that the calling code works for; null if there is none.</summary>
    /// <remarks>
    /// A timer or a loop that a request has started keeps its context, and must not be charged for good.
    /// </remarks>
    public static RequestMeter? Current => Ambient.Value is { _hasEnded: false } meter ? meter : null;

    /// <summary>Whether the request is running on a thread. It is approximate if the request uses several.</summary>
    public bool IsOnThread { get; protected set; }

    protected bool HasEnded => _hasEnded;

    /// <summary>Completes when the request has a permit, which lasts until it ends or waits.</summary>
    public abstract Task TakePermitAsync();

    /// <summary>Lets another request have its permit, because this one now waits for a program or its client.</summary>
    public abstract void ReleasePermit();

    /// <summary>Measures the rest of the calling async method, and everything that it starts.</summary>
    public void Measure() => Ambient.Value = this;

    /// <remarks>It must not throw, because .NET ends the process if it does.</remarks>
    /// <param name="used">The CPU time that the request has used since it came onto the thread.</param>
    protected abstract void Charge(TimeSpan used);

    protected void End()
    {
        if (Ambient.Value == this)
            Ambient.Value = null;
        _hasEnded = true;
    }

    private static void OnSwitch(AsyncLocalValueChangedArgs<RequestMeter?> change)
    {
        long now = Stopwatch.GetTimestamp();
        if (change.PreviousValue is { _hasEnded: false } left)
        {
            TimeSpan passed = Stopwatch.GetElapsedTime(_enteredAt, now);
            left.Charge(passed <= Precision ? passed : CpuTimeOf(passed, now));
            left.IsOnThread = false;
        }
        if (change.CurrentValue is not { _hasEnded: false } entered)
            return;
        entered.IsOnThread = true;
        _enteredAt = now;
        if (Stopwatch.GetElapsedTime(_reading.At, now) > Precision)
            _reading = (now, ThreadBackstop.ThreadTime);
    }

    /// <summary>
    /// A thread that was preempted, blocked or paused by the collector has used less than has passed.
    /// </summary>
    private static TimeSpan CpuTimeOf(TimeSpan passed, long now)
    {
        TimeSpan before = _reading.ThreadTime;
        _reading = (now, ThreadBackstop.ThreadTime);
        return TimeSpan.FromTicks(Math.Min(passed.Ticks, (_reading.ThreadTime - before).Ticks));
    }
}
