using Iridium.Actors.Engine.Diagnostics;
using Iridium.Actors.Engine.Membership;
using Iridium.Actors.Engine.Store;

namespace Iridium.Actors.Engine.Jobs;

/// <summary>
/// The world of a <see cref="SchedulerMachine"/>. No method blocks or calls the machine back. An operation ends with
/// the input that it names even if it fails, as if it had found nothing.
/// </summary>
internal interface ISchedulerHost
{
    /// <summary>A monotonic clock, in milliseconds.</summary>
    long Milliseconds { get; }

    ClusterView View { get; }

    StoreStatus Store { get; }

    /// <summary>
    /// Reads the first due programs of all tenants, and calls <see cref="SchedulerMachine.OnSurveyed"/>.
    /// </summary>
    void Survey();

    /// <summary>Calls <see cref="SchedulerMachine.OnPage"/>.</summary>
    void ReadPage(DueQueue.Read read);

    /// <summary>Activates a program, and calls <see cref="SchedulerMachine.OnWoken"/>.</summary>
    void Wake(DueProgram program);

    /// <summary>Tries a page of stalled programs, and calls <see cref="SchedulerMachine.OnRetried"/>.</summary>
    void RetryStalled(ProgramId? after);

    /// <summary>Releases a page of a node's programs, and calls <see cref="SchedulerMachine.OnReleased"/>.</summary>
    void Release(NodeRecord node);

    /// <summary>
    /// Delivers what is due in the inbox, and passes what else may be due to <see cref="SchedulerMachine.OnPolled"/>.
    /// </summary>
    void Poll(bool withHousekeeping);

    /// <summary>Has the node run the jobs that are in the store.</summary>
    void ReadJobs();

    /// <summary>Calls <see cref="SchedulerMachine.OnOccurrencesPublished"/>.</summary>
    void PublishOccurrences();

    /// <summary>Calls <see cref="SchedulerMachine.OnWorkFound"/>.</summary>
    void FindWork();

    /// <summary>Takes the lease, and calls <see cref="SchedulerMachine.OnMaintained"/>.</summary>
    void DemandLease();

    /// <summary>Applies retention to a page of rows, and calls <see cref="SchedulerMachine.OnSwept"/>.</summary>
    /// <param name="hasRows">False if the poll has found none.</param>
    void Sweep(bool hasRows);
}

/// <summary>
/// Decides the cluster's background work: it activates passivated programs for their timers, recovers the programs of
/// nodes that have lost their leases, delivers watches, runs schedules, and applies retention. It has no I/O,
/// clock or threads.
/// </summary>
/// <remarks>
/// Only the oldest node with a lease does this work. Everything is idempotent, so an overlap does no harm. Timers,
/// recovery and the sweep never wait for each other. One poll says which of them have work, so an idle node
/// runs no other query.
/// </remarks>
internal sealed class SchedulerMachine(ISchedulerHost host)
{
    /// <summary>Programs are activated this long before their timers, which then fire on time.</summary>
    public static readonly TimeSpan ReadAhead = TimeSpan.FromSeconds(3);

    /// <summary>Retention is less urgent than timers, so its queries do not run on every tick.</summary>
    private const long SweepMilliseconds = 2000;

    /// <summary>Every second tick, even if that is a little early.</summary>
    private const long PollMilliseconds = 400;

    private readonly DueQueue _due = new();
    private DueWork _work = DueWork.All;
    private long _pollAt;
    private bool _isPolling;
    private bool _isSweepWanted;
    private bool _isPollForSweep;
    private long _sweepAt = host.Milliseconds + SweepMilliseconds;
    private int _maintenanceInFlight;
    private bool _hasMoreToRelease;
    private bool _isSurveying;

    private bool _isPublishing;
    private bool _isSweeping;
    private bool _isRetrying;
    private bool _isInFullPass;
    private ProgramId? _retriedUpTo;

    /// <summary>The nodes that every stalled program is tried on, in the latest full pass.</summary>
    private long[] _triedHosts = [];

    private bool IsResponsible => host.View.Coordinator?.Profile.Id == host.View.Self.Profile.Id;

    /// <summary>Starts whatever is due. Call it regularly, and when the cluster or the lease has changed.</summary>
    public void OnTick()
    {
        StoreStatus store = host.Store;
        bool isIdleAlone = store is { IsStandalone: true, HasLease: false, IsDemanded: false };
        // The coordinator has no handler of health events, so it cannot deliver them.
        if (store.IsUsable && !IsResponsible && host.View.DeliversHealth)
            Poll();
        if (!store.IsUsable || !(IsResponsible || isIdleAlone))
            return;
        bool isSweepDue = host.Milliseconds >= _sweepAt;
        if (isSweepDue)
            _sweepAt = host.Milliseconds + SweepMilliseconds;
        if (IsResponsible)
        {
            Coordinate(store, isSweepDue);
        }
        else if (isSweepDue && _maintenanceInFlight == 0)
        {
            _maintenanceInFlight++;
            host.FindWork();
        }
    }

    /// <param name="earliest">The first due programs of all tenants.</param>
    /// <param name="tenants">The tenants that have due programs, if there are more than those.</param>
    public void OnSurveyed(IReadOnlyList<DueProgram> earliest, IReadOnlyList<string> tenants)
    {
        _isSurveying = false;
        _due.Add(earliest, host.Milliseconds);
        _due.StartPasses(tenants);
        WakeDue();
    }

    public void OnPage(DueQueue.Read read, IReadOnlyList<DueProgram> programs)
    {
        _due.AddPage(read, programs, host.Milliseconds);
        WakeDue();
    }

    public void OnWoken(DueProgram program, bool isActive)
    {
        if (!isActive)
            Coverage.Reach(RareBranch.WakeDeferred);
        _due.Woken(program, isActive, host.Milliseconds);
        WakeDue();
    }

    /// <summary>
    /// Stalled programs cost one page per sweep, however many there are. The next page follows at once only when there
    /// is hope: a node has joined, or the last page had a program that can run again.
    /// </summary>
    /// <param name="last">Null at the end of the stalled programs.</param>
    public void OnRetried(ProgramId? last, bool hasResumed)
    {
        _retriedUpTo = last;
        _isInFullPass &= last is not null;
        _isRetrying = last is not null && (hasResumed || _isInFullPass) && IsResponsible;
        if (_isRetrying)
            host.RetryStalled(_retriedUpTo);
    }

    /// <param name="programs">How many were released.</param>
    public void OnReleased(int programs)
    {
        if (programs > 0)
        {
            Coverage.Reach(RareBranch.NodeReleased);
            _hasMoreToRelease = true;
            _work |= DueWork.Programs;
            Survey();
        }
        OnMaintained();
    }

    /// <summary>
    /// A node without a cluster leaves the store to others, until that holds programs which must run and which no node
    /// runs.
    /// </summary>
    /// <param name="nodes">The registered nodes.</param>
    /// <param name="hasDueWork">Whether a program or a watch is due, or a job needs programs.</param>
    public void OnWorkFound(IReadOnlyList<NodeRecord> nodes, bool hasDueWork)
    {
        bool isAbandoned = !nodes.Any(node => node.HasLease);
        if (isAbandoned && (hasDueWork || nodes.Any(node => node.OwnsPrograms)))
            host.DemandLease();
        else
            OnMaintained();
    }

    public void OnPolled(DueWork work)
    {
        _isPolling = false;
        _work = work;
        if (!IsResponsible || !host.Store.IsUsable)
            return;
        Survey();
        if (work.HasFlag(DueWork.Jobs))
            host.ReadJobs();
        if (_isPollForSweep)
        {
            _isSweeping = true;
            host.Sweep(hasRows: work.HasFlag(DueWork.Housekeeping));
        }
    }

    public void OnOccurrencesPublished() => _isPublishing = false;

    public void OnMaintained()
    {
        Invariant.Require(_maintenanceInFlight > 0, "Maintenance ends only after it has been started.");
        _maintenanceInFlight--;
        if (_maintenanceInFlight == 0 && _hasMoreToRelease)
        {
            _hasMoreToRelease = false;
            OnTick();
        }
    }

    /// <remarks>
    /// A backlog is swept without a pause. Waiting for the next tick would cap the rate of retention, whereas the rate
    /// of writes grows with the cluster.
    /// </remarks>
    public void OnSwept(bool hasMore)
    {
        _isSweeping = hasMore && IsResponsible && host.Store.IsUsable;
        if (_isSweeping)
            host.Sweep(hasRows: true);
    }

    private void Coordinate(StoreStatus store, bool isSweepDue)
    {
        _isSweepWanted |= isSweepDue;
        Poll();
        Survey();
        if (_work.HasFlag(DueWork.Occurrences) && !_isPublishing)
        {
            _isPublishing = true;
            host.PublishOccurrences();
        }
        if (_maintenanceInFlight == 0)
            ReleaseNodes(store.Nodes);

        if (!_isRetrying)
            RetryStalled(isSweepDue);
    }

    private void RetryStalled(bool isSweepDue)
    {
        long[] hosts = [.. host.View.Hosts.Select(peer => peer.Profile.Id)];
        if (hosts.Except(_triedHosts).Any())
            (_triedHosts, _retriedUpTo, _isInFullPass) = (hosts, null, true);
        _isRetrying = (isSweepDue && _work.HasFlag(DueWork.StalledPrograms)) || _isInFullPass;
        if (_isRetrying)
            host.RetryStalled(_retriedUpTo);
    }

    private void ReleaseNodes(IReadOnlyList<NodeRecord> nodes)
    {
        _hasMoreToRelease = false;
        foreach (NodeRecord node in nodes.Where(node => node is { HasLease: false, OwnsPrograms: true }))
        {
            _maintenanceInFlight++;
            host.Release(node);
        }
    }

    private void Poll()
    {
        if (_isPolling || host.Milliseconds < _pollAt)
            return;
        _isPolling = true;
        _pollAt = host.Milliseconds + PollMilliseconds;
        _isPollForSweep = _isSweepWanted && !_isSweeping;
        _isSweepWanted = false;
        host.Poll(withHousekeeping: _isPollForSweep);
    }

    private void Survey()
    {
        if (_isSurveying || !_work.HasFlag(DueWork.Programs))
            return;
        _isSurveying = true;
        host.Survey();
    }

    private void WakeDue()
    {
        while (_due.TakeProgram() is { } program)
            host.Wake(program);
        while (host.Store.IsUsable && _due.TakeRead() is { } read)
            host.ReadPage(read);
    }
}
