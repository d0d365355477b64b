using System.Collections.Concurrent;

namespace Iridium.Palladium.Host;

/// <summary>
/// Runs synchronous host functions on dedicated, reused threads. A hundred blocked calls on the thread pool would stall
/// the whole application, because the pool adds only a few threads per second. Callers limit the number of concurrent
/// calls.
/// </summary>
internal static class BlockingThreads
{
    /// <summary>Nothing but the call itself may hold a thread that is counted as idle afterwards.</summary>
    private const TaskCreationOptions Options =
        TaskCreationOptions.RunContinuationsAsynchronously | TaskCreationOptions.DenyChildAttach;

    /// <summary>Trades the memory of an idle thread against starting a new one for the next call.</summary>
    private static readonly TimeSpan IdleTimeout = TimeSpan.FromSeconds(20);
    private static readonly BlockingCollection<Task> Queue = [];

    /// <summary>The threads that wait for work and that no queued item has claimed.</summary>
    private static int _idle;

    /// <summary>Runs a call in the caller's execution context, which carries <c>Activity.Current</c>.</summary>
    public static Task<object?> Run(Func<Task<object?>> call)
    {
        var item = new Task<Task<object?>>(() => Invoke(call), Options);
        if (TryClaimIdleThread())
            Queue.Add(item);
        else
            new Thread(() => Work(item)) { IsBackground = true, Name = "Iridium host call" }.UnsafeStart();
        return item.Unwrap();
    }

    private static Task<object?> Invoke(Func<Task<object?>> call)
    {
        try
        {
            return call();
        }
        finally
        {
            // Counted as idle before the task completes, so that the caller's next call finds this thread.
            Interlocked.Increment(ref _idle);
        }
    }

    private static void Work(Task? item)
    {
        ExecutionContext empty = ExecutionContext.Capture()!;
        while (item is not null)
        {
            item.RunSynchronously(TaskScheduler.Default);
            ExecutionContext.Restore(empty);
            while (!Queue.TryTake(out item, IdleTimeout))
                if (TryClaimIdleThread())
                    return;
        }
    }

    private static bool TryClaimIdleThread()
    {
        for (int idle = Volatile.Read(ref _idle); idle > 0; idle = Volatile.Read(ref _idle))
            if (Interlocked.CompareExchange(ref _idle, idle - 1, idle) == idle)
                return true;
        return false;
    }
}
