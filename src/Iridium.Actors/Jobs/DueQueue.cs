using Iridium.Actors.Store;

namespace Iridium.Actors.Jobs;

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

    private readonly Dictionary<string, Line> _lines = [];
    private readonly Queue<Line> _wakeTurns = [];
    private readonly Queue<Line> _readTurns = [];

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
            Line line = LineOf(program.Id.Tenant);
            if (line.Due.Count >= 2 * Page)
                continue;
            _known.Add(program.Instance);
            line.Due.Enqueue(program);
            Advance(line);
        }
    }

    /// <summary>Starts a pass over each tenant's due programs, unless one is under way.</summary>
    public void StartPasses(IEnumerable<string> tenants)
    {
        foreach (Line line in tenants.Select(LineOf))
        {
            line.IsInPass = true;
            Advance(line);
        }
    }

    public Read? TakeRead()
    {
        if (_reads >= MaxReads || !_readTurns.TryDequeue(out Line? line))
            return null;
        _reads++;
        return new Read(line.Tenant, line.Cursor);
    }

    /// <param name="page">Empty if the read has failed.</param>
    public void AddPage(Read read, IReadOnlyList<DueProgram> page, long now)
    {
        Add(page, now);
        Line line = _lines[read.Tenant];
        _reads--;
        line.HasReadTurn = false;
        line.IsInPass = page.Count == Page;
        line.Cursor = line.IsInPass ? page[^1] : null;
        Advance(line);
    }

    /// <summary>Returns a program to wake now. The caller must report the outcome to <see cref="Woken"/>.</summary>
    public DueProgram? TakeProgram()
    {
        for (int waiting = _wakeTurns.Count; waiting > 0; waiting--)
        {
            Line line = _wakeTurns.Dequeue();
            int limit = line.Waking < ReservedPerTenant ? 4 * MaxWaking : MaxWaking;
            if (_waking >= limit)
            {
                _wakeTurns.Enqueue(line);
                continue;
            }
            _waking++;
            line.Waking++;
            line.HasWakeTurn = false;
            DueProgram program = line.Due.Dequeue();
            Advance(line);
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
        Line line = _lines[program.Id.Tenant];
        _waking--;
        line.Waking--;
        Advance(line);
    }

    private Line LineOf(string tenant)
    {
        if (_lines.TryGetValue(tenant, out Line? line))
            return line;
        line = new Line(tenant);
        _lines.Add(tenant, line);
        return line;
    }

    /// <summary>Queues a line for the turns that it needs, or removes it if it has nothing left to do.</summary>
    private void Advance(Line line)
    {
        if (line.Due.Count > 0 && !line.HasWakeTurn)
        {
            line.HasWakeTurn = true;
            _wakeTurns.Enqueue(line);
        }
        if (line.IsInPass && line.Due.Count < MaxWaking && !line.HasReadTurn)
        {
            line.HasReadTurn = true;
            _readTurns.Enqueue(line);
        }
        if (line is { Due.Count: 0, Waking: 0, IsInPass: false })
            _lines.Remove(line.Tenant);
    }

    private sealed class Line(string tenant)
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
