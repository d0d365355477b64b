namespace Iridium.Simulator.World;

/// <summary>Virtual time, and everything that will happen in it.</summary>
/// <remarks>
/// The process has one pool thread, and the timeline runs on it. After each event it lets the pool run dry, so all the
/// continuations of an event run before the next event, and always in the same order. Nothing else adds work to the
/// pool, because the nodes' timers, mailboxes, database and workers are all events.
/// </remarks>
internal sealed class Timeline
{
    private readonly PriorityQueue<Action, (TimeSpan Time, long Number)> _events = new();
    private long _scheduled;

    /// <summary>The time since the run began.</summary>
    public TimeSpan Now { get; private set; }

    /// <summary>The number of events that have happened.</summary>
    public long Events { get; private set; }

    public void Schedule(TimeSpan delay, Action action)
    {
        _scheduled++;
        _events.Enqueue(action, (Now + delay, _scheduled));
    }

    public Task DelayAsync(TimeSpan delay)
    {
        var elapsed = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        Schedule(delay, elapsed.SetResult);
        return elapsed.Task;
    }

    /// <summary>Lets events happen until a condition holds, or none is left.</summary>
    public async Task RunAsync(Func<bool> until)
    {
        while (true)
        {
            while (ThreadPool.PendingWorkItemCount > 0)
                await Task.Yield();
            if (until() || !_events.TryDequeue(out Action? next, out (TimeSpan Time, long) due))
                return;
            Now = due.Time;
            Events++;
            next();
        }
    }
}
