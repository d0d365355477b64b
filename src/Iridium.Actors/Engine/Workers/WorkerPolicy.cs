namespace Iridium.Actors.Engine.Workers;

internal enum WorkerPhase
{
    /// <summary>It has no process yet.</summary>
    Waiting,
    Starting,
    Running,

    /// <summary>It has been evicted, and ends when its users have left.</summary>
    Leaving,
}

/// <summary>What the <see cref="WorkerPolicy"/> knows about a worker. Times are in monotonic milliseconds.</summary>
internal class WorkerState
{
    public WorkerPhase Phase { get; private set; }

    /// <summary>When its phase began. After crashes, a worker's wait begins in the future.</summary>
    public long Since { get; private set; }

    /// <summary>When it last had work. It is the current time for a worker that has some now.</summary>
    public long UsedAt { get; set; }

    /// <summary>Whether it has a request to answer, or is about to get its first.</summary>
    public bool IsComputing { get; set; }

    /// <summary>How long it has been running, without the time in which it waited for a core.</summary>
    public long Served { get; set; }

    public long Bytes { get; set; }

    public bool IsNative { get; set; }

    /// <summary>Whether it has an unnamed script, which an eviction would lose.</summary>
    public bool IsPinned { get; set; }

    public void Enter(WorkerPhase phase, long now) => (Phase, Since) = (phase, now);
}

/// <summary>Decides which workers start, and which are evicted to make room. It has no I/O, clock or threads.</summary>
/// <remarks>
/// Workers get room in the order in which they were needed, and those of one kind start in that order. A process counts
/// toward the limits until it has ended. A worker is evicted only when it is idle, or has had a whole turn.
/// </remarks>
/// <param name="maxBytes">The real memory that all workers together may use.</param>
/// <param name="maxStarts">How many managed workers may be starting at once.</param>
internal sealed class WorkerPolicy(int maxWorkers, long maxBytes, int maxStarts)
{
    /// <summary>
    /// How long a busy worker stays while others wait. It is several times what a start takes (benchmark `workers`),
    /// and a sixth of a call's default timeout.
    /// </summary>
    public const long TurnMilliseconds = 5000;

    /// <summary>Ends the turn of a worker that hardly gets a core, before a waiting call times out.</summary>
    public const long MaxTurnMilliseconds = 4 * TurnMilliseconds;

    /// <summary>A shorter pause may be the one between two requests of a deploy, or two events of a backlog.</summary>
    public const long IdleMilliseconds = 250;

    /// <summary>
    /// A managed worker counts as at least this large, because it is admitted before it can be measured, and then
    /// grows. The benchmark `automations` prints the size of a worker that handles events.
    /// </summary>
    public const long MinBytes = 48 << 20;

    /// <summary>The same for a native worker.</summary>
    public const long MinNativeBytes = 16 << 20;

    /// <summary>
    /// How many native workers may be starting for each managed one. They take little CPU time, but on a busy machine
    /// each waits long for a core, so one per core would not keep up with the queue (benchmark `automations`).
    /// </summary>
    public const int NativeStarts = 4;

    /// <summary>Moves workers to <see cref="WorkerPhase.Starting"/> and <see cref="WorkerPhase.Leaving"/>.</summary>
    /// <returns>The workers whose phase it has changed.</returns>
    public List<WorkerState> Decide(IReadOnlyList<WorkerState> workers, long now)
    {
        List<WorkerState> changed = [];
        List<WorkerState> queue =
        [
            .. workers.Where(one => one.Phase == WorkerPhase.Waiting && one.Since <= now).OrderBy(one => one.Since),
        ];
        while (FindStart(workers, queue, now) is { } start)
        {
            queue.Remove(start);
            Move(start, WorkerPhase.Starting);
        }
        int starts = queue.Count > 0 ? FreeStarts(workers, queue[0].IsNative, now) : 0;
        WorkerState[] next = [.. queue.Take(Math.Max(1, starts))];
        int wanted = Math.Max(next.Length, IndexOfStart(workers, queue, now) + 1);
        while (FindVictim(workers, next, wanted, now) is { } victim)
            Move(victim, WorkerPhase.Leaving);
        return changed;

        void Move(WorkerState worker, WorkerPhase phase)
        {
            worker.Enter(phase, now);
            changed.Add(worker);
        }
    }

    /// <summary>Returns whether one more process is within the limits.</summary>
    public bool HasRoom(IEnumerable<WorkerState> workers, long now) => Fits(Measure(workers, now), more: 1);

    private static bool IsIdle(WorkerState worker, long now) => now - worker.UsedAt >= IdleMilliseconds;

    private static bool HasLastedTurn(WorkerState worker, long now) => now - worker.Since >= TurnMilliseconds;

    /// <summary>By the clock alone, a busy machine would end each turn before its first handler had run.</summary>
    private static bool HasHadTurn(WorkerState worker, long now) =>
        HasLastedTurn(worker, now) && (worker.Served >= TurnMilliseconds || now - worker.Since >= MaxTurnMilliseconds);

    /// <summary>.NET compiles a managed worker's code during its first requests, which prolongs its start.</summary>
    private static bool IsWarmingUp(WorkerState worker, long now) =>
        worker is { Phase: WorkerPhase.Running, IsNative: false, IsComputing: true, Served: < TurnMilliseconds / 2 }
        && !HasLastedTurn(worker, now);

    private static bool MayEvict(WorkerState worker, long now) =>
        worker is { Phase: WorkerPhase.Running, IsPinned: false } && (IsIdle(worker, now) || HasHadTurn(worker, now));

    /// <summary>Chooses the first worker whose kind may start, if that leaves room for those before it.</summary>
    /// <remarks>
    /// Each kind has its own bound, or a few tenants that need the JIT would hold up all cheap starts for seconds.
    /// </remarks>
    private WorkerState? FindStart(IReadOnlyList<WorkerState> workers, List<WorkerState> queue, long now)
    {
        int index = IndexOfStart(workers, queue, now);
        return index >= 0 && Fits(Measure(workers, now), more: index + 1) ? queue[index] : null;
    }

    /// <returns>The place in the queue of the first worker whose kind may start; -1 if there is none.</returns>
    private int IndexOfStart(IReadOnlyList<WorkerState> workers, List<WorkerState> queue, long now)
    {
        if (queue.Count == 0)
            return -1;
        bool mayStartNative = FreeStarts(workers, isNative: true, now) > 0;
        bool mayStartManaged = FreeStarts(workers, isNative: false, now) > 0;
        return queue.FindIndex(one => one.IsNative ? mayStartNative : mayStartManaged);
    }

    private int FreeStarts(IReadOnlyList<WorkerState> workers, bool isNative, long now) =>
        (isNative ? maxStarts * NativeStarts : maxStarts)
        - workers.Count(one =>
            one.IsNative == isNative && (one.Phase == WorkerPhase.Starting || IsWarmingUp(one, now))
        );

    /// <summary>
    /// Chooses the least recently used worker, or of busy ones the oldest. When workers have outgrown the memory, those
    /// with more than a quarter of it go first.
    /// </summary>
    /// <param name="next">The waiting workers for which a busy one may have to make room.</param>
    /// <param name="wanted">For how many idle workers make room: those, and any that the next start passes.</param>
    private WorkerState? FindVictim(IReadOnlyList<WorkerState> workers, WorkerState[] next, int wanted, long now)
    {
        // A long compilation or replay is not interrupted, and the queue must not wait for that one worker.
        var staying = Measure(workers.Where(one => one.Phase != WorkerPhase.Leaving || HasLastedTurn(one, now)), now);
        if (Fits(staying, wanted))
            return null;
        // A busy worker would have to start again, so the queue first waits a turn for one to become idle.
        bool takesBusy = !Fits(staying, next.Count(one => HasLastedTurn(one, now)));
        return workers
            .Where(one => MayEvict(one, now) && (takesBusy || IsIdle(one, now)))
            .OrderByDescending(one => staying.Bytes > maxBytes && one.Bytes > maxBytes / 4)
            .ThenBy(one => one.UsedAt)
            .ThenBy(one => one.Since)
            .FirstOrDefault();
    }

    /// <remarks>The next worker may be a managed one.</remarks>
    private bool Fits((int Count, long Bytes) used, int more) =>
        used.Count + more <= maxWorkers && used.Bytes + more * Charge(MinBytes) <= maxBytes;

    /// <remarks>
    /// Workers that stay pinned beyond their turn count for half of each limit at most. Otherwise a few tenants could
    /// keep all others waiting for ever.
    /// </remarks>
    private (int Count, long Bytes) Measure(IEnumerable<WorkerState> workers, long now)
    {
        ILookup<bool, long> byPinned = workers
            .Where(one => one.Phase != WorkerPhase.Waiting)
            .ToLookup(
                one => one is { IsPinned: true, Phase: WorkerPhase.Running } && HasHadTurn(one, now),
                one => Charge(Math.Max(one.Bytes, one.IsNative ? MinNativeBytes : MinBytes))
            );
        return (
            byPinned[false].Count() + Math.Min(byPinned[true].Count(), maxWorkers / 2),
            byPinned[false].Sum() + Math.Min(byPinned[true].Sum(), maxBytes / 2)
        );
    }

    /// <remarks>
    /// One worker counts for half of the memory at most. Its programs are passivated by their own budget, and would
    /// only fill its successor again. If the machine then runs out of memory, the kernel kills the largest worker.
    /// </remarks>
    private long Charge(long bytes) => Math.Min(bytes, maxBytes / 2);
}
