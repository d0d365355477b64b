using Iridium.Actors.Engine.Store;

namespace Iridium.Actors.Engine.Jobs;

/// <summary>
/// Decides which due programs are read from the store and woken next. It has no I/O or clock: times are monotonic
/// readings in milliseconds that the caller passes in.
/// </summary>
/// <remarks>
/// Tenants take turns. A tenant with many due programs is read with a cursor of its own, only as fast as they are
/// woken, and a few activations are reserved for each tenant. So one tenant's backlog does not delay another's timers,
/// even if its programs are slow to activate.
/// </remarks>
internal sealed class DueQueue
{
    /// <summary>At most two pages of a tenant's due programs are queued, so a backlog stays in the store.</summary>
    public const int Page = 500;

    /// <summary>The activations in flight, which is what limits the rate of recovery.</summary>
    public const int MaxWaking = 256;

    /// <summary>The activations that a tenant may have in flight even when others have taken all of those.</summary>
    public const int ReservedPerTenant = 8;

    /// <summary>The delay before a failed activation is retried.</summary>
    private const long DeferMilliseconds = 1000;

    /// <summary>Bounds the concurrent queries on the store when many tenants have a backlog.</summary>
    private const int MaxReads = 4;

    private readonly Dictionary<string, TenantQueue> _queues = [];
    private readonly Queue<TenantQueue> _wakeTurns = [];
    private readonly Queue<TenantQueue> _readTurns = [];

    /// <summary>The programs that are queued, being woken or deferred.</summary>
    private readonly HashSet<long> _known = [];

    private readonly Queue<(long Instance, long Until)> _deferred = [];
    private int _waking;
    private int _reads;

    /// <summary>
    /// A page of one tenant's due programs that the caller must read, and pass to <see cref="AddPage"/>.
    /// </summary>
    public readonly record struct Read(string Tenant, DueProgram? After);

    /// <summary>Queues the programs that are not known yet, as far as their tenants' queues have room.</summary>
    public void Add(IEnumerable<DueProgram> programs, long now)
    {
        while (_deferred.TryPeek(out (long Instance, long Until) oldest) && oldest.Until <= now)
            _known.Remove(_deferred.Dequeue().Instance);
        foreach (DueProgram program in programs.Where(program => !_known.Contains(program.Instance)))
        {
            TenantQueue queue = QueueOf(program.Id.Tenant);
            if (queue.Due.Count >= 2 * Page)
                continue;
            _known.Add(program.Instance);
            queue.Due.Enqueue(program);
            Advance(queue);
        }
    }

    /// <summary>Starts a pass over each tenant's due programs, unless one is under way.</summary>
    public void StartPasses(IEnumerable<string> tenants)
    {
        foreach (TenantQueue queue in tenants.Select(QueueOf))
        {
            queue.IsInPass = true;
            Advance(queue);
        }
    }

    public Read? TakeRead()
    {
        if (_reads >= MaxReads || !_readTurns.TryDequeue(out TenantQueue? queue))
            return null;
        _reads++;
        return new Read(queue.Tenant, queue.Cursor);
    }

    /// <param name="page">Empty if the read has failed.</param>
    public void AddPage(Read read, IReadOnlyList<DueProgram> page, long now)
    {
        Add(page, now);
        TenantQueue queue = _queues[read.Tenant];
        _reads--;
        queue.HasReadTurn = false;
        queue.IsInPass = page.Count == Page;
        queue.Cursor = queue.IsInPass ? page[^1] : null;
        Advance(queue);
    }

    /// <summary>Returns a program to wake now. The caller must report the outcome to <see cref="Woken"/>.</summary>
    public DueProgram? TakeProgram()
    {
        for (int waiting = _wakeTurns.Count; waiting > 0; waiting--)
        {
            TenantQueue queue = _wakeTurns.Dequeue();
            int limit = queue.Waking < ReservedPerTenant ? 4 * MaxWaking : MaxWaking;
            if (_waking >= limit)
            {
                _wakeTurns.Enqueue(queue);
                continue;
            }
            _waking++;
            queue.Waking++;
            queue.HasWakeTurn = false;
            DueProgram program = queue.Due.Dequeue();
            Advance(queue);
            return program;
        }
        return null;
    }

    public void Woken(DueProgram program, bool isActive, long now)
    {
        if (isActive)
            _known.Remove(program.Instance);
        else
            _deferred.Enqueue((program.Instance, now + DeferMilliseconds));
        TenantQueue queue = _queues[program.Id.Tenant];
        _waking--;
        queue.Waking--;
        Advance(queue);
    }

    private TenantQueue QueueOf(string tenant)
    {
        if (_queues.TryGetValue(tenant, out TenantQueue? queue))
            return queue;
        queue = new TenantQueue(tenant);
        _queues.Add(tenant, queue);
        return queue;
    }

    /// <summary>Schedules a tenant's next read or activation, or removes its queue if it has no work.</summary>
    private void Advance(TenantQueue queue)
    {
        if (queue.Due.Count > 0 && !queue.HasWakeTurn)
        {
            queue.HasWakeTurn = true;
            _wakeTurns.Enqueue(queue);
        }
        if (queue.IsInPass && queue.Due.Count < MaxWaking && !queue.HasReadTurn)
        {
            queue.HasReadTurn = true;
            _readTurns.Enqueue(queue);
        }
        if (queue is { Due.Count: 0, Waking: 0, IsInPass: false })
            _queues.Remove(queue.Tenant);
    }

    private sealed class TenantQueue(string tenant)
    {
        public string Tenant => tenant;

        public Queue<DueProgram> Due { get; } = [];

        public int Waking { get; set; }

        public bool IsInPass { get; set; }

        public DueProgram? Cursor { get; set; }

        public bool HasWakeTurn { get; set; }

        /// <summary>Whether it waits for a read, or one is in flight.</summary>
        public bool HasReadTurn { get; set; }
    }
}
