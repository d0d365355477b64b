namespace Iridium.Actors.Engine.Workers;

/// <summary>
/// Decides when a worker must be ended, from what the node measures. It takes nothing on the worker's word.
/// </summary>
/// <remarks>
/// A worker runs its requests about in order, so the oldest unanswered one is running. Its deadline is in CPU time, so
/// that a busy machine never ends a worker. Time is counted in inspections, so that a node which is behind does not
/// either.
/// </remarks>
internal sealed class WorkerWatch(TimeSpan deadline)
{
    /// <summary>Trades how soon a runaway worker is noticed against the cost of measuring its process.</summary>
    public static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(250);

    /// <summary>
    /// How many further inspections must find a request overdue. After a stall, the node may inspect a worker before it
    /// has read an answer that came in time, or has written a cancellation.
    /// </summary>
    public const int Confirmations = 4;

    /// <summary>A plan or a restore replays much more than a step does.</summary>
    private const int ToolsFactor = 10;

    /// <summary>Gives a cancelled request some CPU time to stop before its whole worker is ended.</summary>
    private static readonly TimeSpan CancelledDeadline = TimeSpan.FromSeconds(2);

    /// <summary>Generous, because it is not CPU time, and a busy machine can be slow to start a process.</summary>
    private static readonly TimeSpan StartDeadline = TimeSpan.FromMinutes(2);

    /// <summary>Beside its heap, a process holds .NET's own data and compiled code.</summary>
    private const long NativeBytes = 256 << 20;

    private Worker.Load _watched;
    private TimeSpan _cpuAtStart;
    private TimeSpan _lastCpu;
    private TimeSpan _blocked;
    private TimeSpan _starting;
    private int _overdueInspections;

    /// <summary>Whether it must be ended for its memory, or for the CPU time of a request.</summary>
    public bool IsOverLimit { get; private set; }

    /// <summary>The oldest request at the latest inspection, and the CPU time since it was first seen.</summary>
    public (long Id, TimeSpan CpuTime) Running => (_watched.Oldest, _lastCpu - _cpuAtStart);

    /// <summary>Call it once per <see cref="Interval"/> while the worker is starting.</summary>
    /// <returns>Why it must be ended; null if it may continue.</returns>
    public string? InspectStart()
    {
        _starting += Interval;
        return _starting > StartDeadline ? $"it was not ready after {StartDeadline.TotalSeconds:0} s" : null;
    }

    /// <summary>
    /// Call it once per <see cref="Interval"/> while the worker has requests, and regularly otherwise.
    /// </summary>
    /// <param name="cpu">The CPU time that the process has used.</param>
    /// <returns>Why it must be ended; null if it may continue.</returns>
    public string? Inspect(WorkerRole role, long heapBytes, Worker.Load load, TimeSpan cpu, long privateBytes)
    {
        IsOverLimit = privateBytes > heapBytes + NativeBytes;
        if (IsOverLimit)
            return $"it used {privateBytes >> 20:N0} MiB of memory, and its heap's limit is {heapBytes >> 20:N0} MiB";
        bool isIdle = load.Oldest == 0;
        bool isSame = isIdle
            ? load == _watched
            : (load.Oldest, load.IsOldestCancelled) == (_watched.Oldest, _watched.IsOldestCancelled);
        bool isBlocked = isSame && !isIdle && !load.IsHeldUp && cpu == _lastCpu;
        _blocked = isBlocked ? _blocked + Interval : TimeSpan.Zero;
        _lastCpu = cpu;
        if (!isSame || load.IsHeldUp)
        {
            _watched = load;
            _cpuAtStart = cpu;
        }
        TimeSpan limit =
            load.IsOldestCancelled ? CancelledDeadline
            : role == WorkerRole.Tools && !isIdle ? ToolsFactor * deadline
            : deadline;
        if (_blocked > deadline)
            return $"it did nothing for {deadline.TotalSeconds:0.#} s although a request was waiting";
        _overdueInspections = cpu - _cpuAtStart > limit ? _overdueInspections + 1 : 0;
        if (_overdueInspections <= Confirmations)
            return null;
        IsOverLimit = !isIdle && !load.IsOldestCancelled;
        return isIdle ? $"it used {limit.TotalSeconds:0.#} s of CPU time without a request"
            : load.IsOldestCancelled ? "it continued a request that was cancelled"
            : $"one request took more than {limit.TotalSeconds:0.#} s of CPU time (iridium.isolation.deadline)";
    }
}
