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

    private readonly FairQueue<string, DueProgram> _due = new();

    /// <summary>The next page of each pass. A tenant has at most one, which waits or is being read.</summary>
    private readonly FairQueue<string, Read> _reads = new();

    /// <summary>The programs that are queued, being woken or deferred.</summary>
    private readonly HashSet<long> _known = [];

    private readonly Queue<(long Instance, long Until)> _deferred = [];

    /// <summary>
    /// A page of one tenant's due programs that the caller must read, and pass to <see cref="AddPage"/>.
    /// </summary>
    public readonly record struct Read(string Tenant, DueProgram? After);

    /// <summary>Queues the programs that are not known yet, as far as their tenants' queues have room.</summary>
    public void Add(IEnumerable<DueProgram> programs, long now)
    {
        while (_deferred.TryPeek(out (long Instance, long Until) oldest) && oldest.Until <= now)
            _known.Remove(_deferred.Dequeue().Instance);
        foreach (DueProgram program in programs)
        {
            if (_due.WaitingOf(program.Id.Tenant) < 2 * Page && _known.Add(program.Instance))
                _due.Add(program.Id.Tenant, program);
        }
    }

    /// <summary>Starts a pass over each tenant's due programs, unless one is under way.</summary>
    public void StartPasses(IEnumerable<string> tenants)
    {
        foreach (string tenant in tenants.Where(tenant => _reads.WaitingOf(tenant) + _reads.InFlightOf(tenant) == 0))
            _reads.Add(tenant, new Read(tenant, After: null));
    }

    public Read? TakeRead() =>
        _reads.InFlight < MaxReads ? _reads.Take((tenant, _) => _due.WaitingOf(tenant) < MaxWaking)?.Item : null;

    /// <param name="page">Empty if the read has failed.</param>
    public void AddPage(Read read, IReadOnlyList<DueProgram> page, long now)
    {
        Add(page, now);
        if (page.Count == Page)
            _reads.Add(read.Tenant, read with { After = page[^1] });
        _reads.Complete(read.Tenant);
    }

    /// <summary>Returns a program to wake now. The caller must report the outcome to <see cref="Woken"/>.</summary>
    public DueProgram? TakeProgram() =>
        _due.Take(
            (tenant, _) => _due.InFlight < (_due.InFlightOf(tenant) < ReservedPerTenant ? 4 : 1) * MaxWaking
        )?.Item;

    public void Woken(DueProgram program, bool isActive, long now)
    {
        if (isActive)
            _known.Remove(program.Instance);
        else
            _deferred.Enqueue((program.Instance, now + DeferMilliseconds));
        _due.Complete(program.Id.Tenant);
    }
}
