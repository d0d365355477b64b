using System.Collections.Concurrent;
using System.Diagnostics;
using Iridium.Vm.Execution;

namespace Iridium.Actors.Node;

/// <summary>
/// The threads on which a node's programs run. A native function, a snapshot or an upgrade cannot be interrupted, so a
/// thread whose work item takes long is <em>long-running</em>: a new thread takes its place and its turn, and it exits
/// when the item ends. It is thread-safe.
/// </summary>
/// <remarks>
/// Every such thread is replaced. Memory is bounded by <see cref="LongWorkPermits"/> instead: a work item waits for a
/// permit when the VM announces <see cref="LongWork"/>, and keeps it until it ends. A thread that waits is replaced
/// like any other. Akka.NET's dedicated pool has a fixed size, and the .NET pool adds threads only after hundreds of
/// milliseconds.
/// </remarks>
internal sealed class VmThreadPool : IDisposable
{
    /// <summary>A work item that two consecutive inspections see is long-running, which is after 5 to 10 ms.</summary>
    private static readonly TimeSpan InspectionInterval = TimeSpan.FromMilliseconds(5);

    /// <summary>
    /// The watchdog sleeps after this many inspections without work, so that an idle node uses no CPU.
    /// </summary>
    private const int IdleInspections = 20;

    /// <summary>
    /// About 20 µs: a caller's next request usually arrives sooner than a sleeping thread would wake.
    /// </summary>
    private const int Spins = 40;

    [ThreadStatic]
    private static Worker? _current;

    private readonly ConcurrentQueue<IThreadPoolWorkItem> _queue = new();
    private readonly SemaphoreSlim _workArrived = new(0);
    private readonly ManualResetEventSlim _isWatched = new(false, spinCount: 0);
    private readonly Lock _inspection = new();
    private readonly TurnScheduler _turns;
    private readonly Worker[] _workers;
    private int _isSpinning;
    private int _sleeping;
    private volatile bool _isDisposed;

    /// <param name="hasWatchdog">False if the caller calls <see cref="Inspect"/> itself.</param>
    public VmThreadPool(int threads, TurnScheduler turns, bool hasWatchdog = true)
    {
        _turns = turns;
        _workers = [.. Enumerable.Range(0, threads).Select(_ => StartWorker())];
        if (hasWatchdog)
            new Thread(Watch) { Name = "iridium-vm-watchdog", IsBackground = true }.UnsafeStart();
    }

    /// <summary>The total time that the calling thread has waited for permits.</summary>
    public static TimeSpan TimeWaited => _current?.TimeWaited ?? TimeSpan.Zero;

    /// <summary>Names the program for which the calling thread runs its current work item.</summary>
    public static void RunsFor(TurnScheduler.Ticket ticket) => _current?.Ticket = ticket;

    /// <param name="work">It must not throw.</param>
    public void Enqueue(IThreadPoolWorkItem work)
    {
        _queue.Enqueue(work);
        Interlocked.MemoryBarrier();
        WakeWorker();
    }

    /// <summary>Replaces the threads that have been running one work item since the previous inspection.</summary>
    /// <returns>Whether any thread has worked since then.</returns>
    public bool Inspect()
    {
        bool hasWorked = false;
        lock (_inspection)
        {
            foreach (ref Worker worker in _workers.AsSpan())
            {
                long state = Volatile.Read(ref worker.State);
                bool isRunning = (state & 1) == 1;
                hasWorked |= isRunning || state != worker.InspectedState;
                if (isRunning && state == worker.InspectedState)
                    TryReplace(ref worker, state);
                else
                    worker.InspectedState = state;
            }
        }
        return hasWorked;
    }

    public void Dispose()
    {
        _isDisposed = true;
        _isWatched.Set();
        _workArrived.Release(_workers.Length);
    }

    private void TryReplace(ref Worker worker, long state)
    {
        if (Interlocked.CompareExchange(ref worker.State, Worker.LongRunning, state) != state)
            return;
        Worker replaced = worker;
        try
        {
            worker = StartWorker();
        }
        // The process is at its limit of threads. The thread finds that it is still in the pool, and stays.
        catch (Exception failure) when (failure is OutOfMemoryException or ThreadStartException)
        {
            replaced.State = state;
            return;
        }
        _turns.BeginLongRunning(replaced.LongRunningTicket = replaced.Ticket);
    }

    private Worker StartWorker()
    {
        var worker = new Worker();
        new Thread(() => Work(worker)) { Name = "iridium-vm", IsBackground = true }.UnsafeStart();
        return worker;
    }

    private void Work(Worker worker)
    {
        _current = worker;
        LongWork.Starting = () => AcquirePermit(worker);
        for (long state = 1; Take() is { } work; state += 2)
        {
            Interlocked.Exchange(ref worker.State, state);
            if (!_isWatched.IsSet)
                _isWatched.Set();
            work.Execute();
            ReleasePermit(worker);
            if (
                Interlocked.Exchange(ref worker.State, state + 1) == Worker.LongRunning
                && HasBeenReplaced(worker, state + 1)
            )
                return;
            worker.Ticket = null;
        }
    }

    /// <remarks>
    /// This cannot deadlock: a work item takes one permit at most, and never waits for another work item.
    /// </remarks>
    private void AcquirePermit(Worker worker)
    {
        if (worker.Permit is not null || worker.Ticket?.Account.Permits is not { } account)
            return;
        long began = Stopwatch.GetTimestamp();
        var granted = new TaskCompletionSource();
        _turns.Permits.Request(account, granted.SetResult);
        granted.Task.Wait();
        worker.TimeWaited += Stopwatch.GetElapsedTime(began);
        worker.Permit = (account, Stopwatch.GetTimestamp());
    }

    private void ReleasePermit(Worker worker)
    {
        if (worker.Permit is not var (account, grantedAt))
            return;
        worker.Permit = null;
        _turns.Permits.Release(account, Stopwatch.GetElapsedTime(grantedAt));
    }

    private bool HasBeenReplaced(Worker worker, long idleState)
    {
        lock (_inspection)
        {
            worker.State = idleState;
            if (_workers.Contains(worker))
                return false;
            _turns.EndLongRunning(worker.LongRunningTicket);
            return true;
        }
    }

    /// <returns>Null when the pool is disposed.</returns>
    private IThreadPoolWorkItem? Take()
    {
        while (!_isDisposed)
        {
            if (!_queue.TryDequeue(out IThreadPoolWorkItem? work) && Interlocked.Exchange(ref _isSpinning, 1) == 0)
            {
                for (SpinWait spin = default; spin.Count < Spins && !_queue.TryDequeue(out work); )
                    spin.SpinOnce(sleep1Threshold: -1);
                Interlocked.Exchange(ref _isSpinning, 0);
            }
            if (work is not null)
            {
                // Items that arrived while this thread was spinning woke no other.
                if (!_queue.IsEmpty)
                    WakeWorker();
                return work;
            }
            Interlocked.Increment(ref _sleeping);
            if (_queue.IsEmpty)
                _workArrived.Wait();
            Interlocked.Decrement(ref _sleeping);
        }
        return null;
    }

    private void WakeWorker()
    {
        if (Volatile.Read(ref _isSpinning) == 0 && Volatile.Read(ref _sleeping) > _workArrived.CurrentCount)
            _workArrived.Release();
    }

    private void Watch()
    {
        for (int idle = 0; !_isDisposed; )
        {
            Thread.Sleep(InspectionInterval);
            idle = Inspect() ? 0 : idle + 1;
            if (idle < IdleInspections)
                continue;
            _isWatched.Reset();
            if (!Inspect() && !_isDisposed)
                _isWatched.Wait();
            idle = 0;
        }
    }

    private sealed class Worker
    {
        public const long LongRunning = -2;

        /// <summary>
        /// Counts the starts and ends of work items, so it is odd during one. Reading a clock for each item would cost
        /// more.
        /// </summary>
        public long State;

        public long InspectedState { get; set; }

        public TurnScheduler.Ticket? Ticket { get; set; }

        public (LongWorkPermits.Account Account, long GrantedAt)? Permit { get; set; }

        public TimeSpan TimeWaited { get; set; }

        /// <summary>The ticket that the scheduler was told of.</summary>
        public TurnScheduler.Ticket? LongRunningTicket { get; set; }
    }
}
