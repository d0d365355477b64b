using System.Diagnostics;
using Iridium.Runtime.Execution;

namespace Iridium.Runtime.Workers;

/// <summary>
/// A fixed number of threads, which tenants share by the time that they have used. It is thread-safe.
/// </summary>
/// <param name="handle">Gives an item a turn, and returns null if it needs another. It must not throw.</param>
/// <param name="resume">Queues such an item again.</param>
/// <param name="answer">Receives each answer, and whether further work is waiting. It must not throw.</param>
/// <param name="stopped">Ends the threads.</param>
internal sealed class WorkQueue<T>(
    Func<T, Answer?> handle,
    Action<T> resume,
    Action<Answer, bool> answer,
    CancellationToken stopped
)
    where T : class
{
    private readonly FairQueue<string, T> _queue = new() { MaxDebt = TimeSpan.TicksPerSecond };
    private readonly SemaphoreSlim _workArrived = new(0);
    private readonly Lock _lock = new();

    /// <summary>
    /// The threads that have had no work yet. They do not spin while they wait, and one is woken only if all the others
    /// are busy, so a worker with one request at a time uses one thread's stack.
    /// </summary>
    private readonly Stack<ManualResetEventSlim> _unused = [];

    private int _sleeping;

    /// <summary>Starts the threads, and returns when each of them has run <paramref name="prepare"/>.</summary>
    /// <remarks>It must precede <see cref="Add"/>.</remarks>
    public void Start(string name, int threads, Action? prepare = null)
    {
        for (int thread = 0; thread < threads; thread++)
        {
            var prepared = new ManualResetEventSlim(prepare is null, spinCount: 0);
            var needed = new ManualResetEventSlim(false, spinCount: 0);
            _unused.Push(needed);
            new Thread(() =>
            {
                prepare?.Invoke();
                prepared.Set();
                Serve(needed);
            })
            {
                Name = name,
                IsBackground = true,
            }.UnsafeStart();
            prepared.Wait(stopped);
        }
    }

    /// <summary>Queues an item. It does not block.</summary>
    public void Add(string tenant, T item)
    {
        lock (_lock)
        {
            _queue.Add(tenant, item);
            if (_sleeping == 0)
            {
                if (_unused.TryPop(out ManualResetEventSlim? needed))
                    needed.Set();
                return;
            }
            _sleeping--;
        }
        _workArrived.Release();
    }

    private void Serve(ManualResetEventSlim needed)
    {
        try
        {
            needed.Wait(stopped);
            while (!stopped.IsCancellationRequested)
            {
                if (!TryServeNext())
                    _workArrived.Wait(stopped);
            }
        }
        catch (OperationCanceledException) when (stopped.IsCancellationRequested)
        {
            // The threads have been stopped.
        }
    }

    /// <returns>False if there is no work. The thread is then counted as sleeping.</returns>
    private bool TryServeNext()
    {
        FairQueue<string, T>.Turn turn;
        lock (_lock)
        {
            if (_queue.Take() is not { } next)
            {
                _sleeping++;
                return false;
            }
            turn = next;
        }
        long began = Stopwatch.GetTimestamp();
        Answer? result = handle(turn.Item);
        bool hasMore;
        lock (_lock)
        {
            _queue.Complete(turn.Party, Stopwatch.GetElapsedTime(began).Ticks);
            hasMore = _queue.Count > 0;
        }
        if (result is null)
            resume(turn.Item);
        else
            answer(result, hasMore);
        return true;
    }
}
