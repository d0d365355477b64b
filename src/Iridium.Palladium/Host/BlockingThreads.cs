using System.Collections.Concurrent;

namespace Iridium.Palladium.Host;

/// <summary>
/// Runs synchronous host functions on dedicated, reused threads. A hundred blocked calls on the thread pool would stall
/// the whole application, because the pool adds only a few threads per second. Callers limit the number of concurrent
/// calls.
/// </summary>
internal static class BlockingThreads
{
    private static readonly TimeSpan IdleTimeout = TimeSpan.FromSeconds(20);
    private static readonly BlockingCollection<WorkItem> Queue = [];

    /// <summary>The threads that wait for work and that no queued item has claimed.</summary>
    private static int _idle;

    /// <summary>Runs a call in the caller's execution context, which carries <c>Activity.Current</c>.</summary>
    public static Task<object?> Run(Func<Task<object?>> call)
    {
        var item = new WorkItem(call, ExecutionContext.Capture());
        if (TryClaimIdleThread())
            Queue.Add(item);
        else
            new Thread(() => Work(item)) { IsBackground = true, Name = "Iridium host call" }.UnsafeStart();
        return item.Task;
    }

    private static void Work(WorkItem? item)
    {
        ExecutionContext empty = ExecutionContext.Capture()!;
        while (item is not null)
        {
            Task<object?> result = item.Invoke(empty);
            // Counted as idle first, so that the caller's next call finds this thread.
            Interlocked.Increment(ref _idle);
            item.Complete(result);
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

    private sealed class WorkItem(Func<Task<object?>> call, ExecutionContext? context)
        : TaskCompletionSource<object?>(TaskCreationOptions.RunContinuationsAsynchronously)
    {
        public Task<object?> Invoke(ExecutionContext fallback)
        {
            Task<object?> result = null!;
            try
            {
                ExecutionContext.Run(context ?? fallback, _ => result = call(), null);
                return result;
            }
            catch (Exception failure)
            {
                return System.Threading.Tasks.Task.FromException<object?>(failure);
            }
        }

        public void Complete(Task<object?> result) =>
            result.ContinueWith(
                SetFromTask,
                CancellationToken.None,
                TaskContinuationOptions.ExecuteSynchronously,
                TaskScheduler.Default
            );
    }
}
