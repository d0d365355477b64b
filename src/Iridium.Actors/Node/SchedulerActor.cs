using Akka.Actor;
using Akka.Event;
using Iridium.Actors.Cluster;
using Iridium.Actors.Delivery;
using Iridium.Actors.Diagnostics;
using Iridium.Actors.Persistence;
using Iridium.Actors.Protocol;

namespace Iridium.Actors.Node;

/// <summary>
/// Does the cluster's background work: it activates passivated programs for their timers, recovers the programs of
/// nodes that have failed or lost their leases, delivers watches, and applies retention. Only the oldest node with a
/// lease does this work. Everything is idempotent, so an overlap does no harm.
/// </summary>
/// <remarks>
/// It is not a cluster singleton, because the oldest member may have no store, and a node without a cluster needs it
/// too.
/// </remarks>
internal sealed class SchedulerActor : ReceiveActor, IWithTimers
{
    /// <summary>Programs are activated this long before their timers, which then fire on time.</summary>
    public static readonly TimeSpan ReadAhead = TimeSpan.FromSeconds(3);

    private const int Page = 500;

    private const long SweepMilliseconds = 2000;

    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(250);

    private static readonly TimeSpan WakeTimeout = TimeSpan.FromSeconds(5);

    private readonly NodeServices _node;
    private readonly DueQueue _due = new();
    private long _sweepAt = Environment.TickCount64 + SweepMilliseconds;
    private bool _isSurveying;
    private bool _isMaintaining;
    private bool _isSweeping;

    public SchedulerActor(NodeServices node)
    {
        _node = node;
        Receive<Tick>(_ => OnTick());
        Receive<ClusterView>(_ => OnTick());
        Receive<StoreSession.LeaseChanged>(_ => OnTick());
        Receive<Surveyed>(OnSurveyed);
        Receive<PageRead>(OnPage);
        Receive<Woken>(OnWoken);
        Receive<Maintained>(OnMaintained);
        Receive<Swept>(OnSwept);
    }

    private sealed record Tick;

    /// <param name="Earliest">The first due programs of all tenants.</param>
    /// <param name="Tenants">The tenants that have due programs, if there are more than those.</param>
    private sealed record Surveyed(IReadOnlyList<DueProgram> Earliest, IReadOnlyList<string> Tenants);

    private sealed record PageRead(DueQueue.Read Read, IReadOnlyList<DueProgram> Programs);

    private sealed record Woken(DueProgram Program, bool IsActive);

    private sealed record Maintained(bool HasMore);

    private sealed record Swept(bool HasMore);

    public ITimerScheduler Timers { get; set; } = null!;

    private bool IsResponsible => _node.Membership.View.Coordinator?.Profile.Id == _node.Id;

    protected override void PreStart()
    {
        Context.System.EventStream.Subscribe<ClusterView>(Self);
        Context.System.EventStream.Subscribe<StoreSession.LeaseChanged>(Self);
        Timers.StartPeriodicTimer(nameof(Tick), new Tick(), Interval);
    }

    private void OnTick()
    {
        if (_node.Session.Store is not { } store)
            return;
        // Timers, recovery and the sweep never wait for each other.
        if (IsResponsible)
        {
            Survey(store);
            bool deliversWatches = Environment.TickCount64 >= _sweepAt;
            Maintain(() => ReleaseAsync(store, deliversWatches));
            SweepIfDue(store);
        }
        else if (
            _node.Session is { IsStandalone: true, HasLease: false, IsDemanded: false }
            && Environment.TickCount64 >= _sweepAt
        )
        {
            _sweepAt = Environment.TickCount64 + SweepMilliseconds;
            Maintain(() => DemandLeaseForUnfinishedWorkAsync(store));
        }
    }

    private void Maintain(Func<Task<bool>> work)
    {
        if (_isMaintaining)
            return;
        _isMaintaining = true;
        Run(work, hasMore => new Maintained(hasMore));
    }

    private void SweepIfDue(IProgramStore store)
    {
        if (Environment.TickCount64 < _sweepAt)
            return;
        _sweepAt = Environment.TickCount64 + SweepMilliseconds;
        if (_isSweeping)
            return;
        _isSweeping = true;
        Run(() => store.SweepAsync(_node.Clock.Now), hasMore => new Swept(hasMore));
    }

    private void OnSwept(Swept swept)
    {
        _isSweeping = false;
        if (swept.HasMore)
            _sweepAt = 0;
    }

    /// <param name="report">Makes the message that says whether there is more to do.</param>
    private void Run(Func<Task<bool>> work, Func<bool, object> report)
    {
        Task.Run(work)
            .PipeTo(Self, success: report, failure: failure =>
            {
                // The store's session reports outages.
                if (
                    failure.GetBaseException() is not (StoreUnavailableException or ObjectDisposedException)
                    && failure is not StoreUnavailableException
                )
                    _node.Logger.OperationFailed(failure, "The scheduler's maintenance");
                return report(false);
            });
    }

    private void OnMaintained(Maintained maintained)
    {
        _isMaintaining = false;
        if (maintained.HasMore)
            OnTick();
    }

    private void Survey(IProgramStore store)
    {
        if (_isSurveying)
            return;
        _isSurveying = true;
        SurveyAsync(store, _node.Clock.Now + ReadAhead).PipeTo(Self, failure: _ => new Surveyed([], []));
    }

    /// <summary>Normally one page has all due programs. Only a backlog is read tenant by tenant.</summary>
    private static async Task<Surveyed> SurveyAsync(IProgramStore store, DateTimeOffset until)
    {
        IReadOnlyList<DueProgram> earliest = await store
            .ListDueProgramsAsync(until, null, DueQueue.Page)
            .ConfigureAwait(false);
        return earliest.Count < DueQueue.Page
            ? new Surveyed(earliest, [])
            : new Surveyed(earliest, await store.ListTenantsWithDueProgramsAsync(until).ConfigureAwait(false));
    }

    private void OnSurveyed(Surveyed surveyed)
    {
        _isSurveying = false;
        _due.Add(surveyed.Earliest, Environment.TickCount64);
        _due.StartPasses(surveyed.Tenants);
        WakeDue();
    }

    private void OnPage(PageRead page)
    {
        _due.AddPage(page.Read, page.Programs, Environment.TickCount64);
        WakeDue();
    }

    private void OnWoken(Woken woken)
    {
        _due.Woken(woken.Program, woken.IsActive, Environment.TickCount64);
        WakeDue();
    }

    private void WakeDue()
    {
        while (_due.TakeProgram() is { } program)
        {
            _node
                .Outbox.SendAsync(
                    new PendingRequest(program.Id, new Wake()) { FailsWhenBusy = true },
                    WakeTimeout,
                    CancellationToken.None
                )
                .PipeTo(
                    Self,
                    success: response => new Woken(program, response is Done),
                    failure: _ => new Woken(program, IsActive: false)
                );
        }
        while (_node.Session.Store is { } store && _due.TakeRead() is { } read)
        {
            store
                .ListDueProgramsAsync(_node.Clock.Now + ReadAhead, read.After, DueQueue.Page, read.Tenant)
                .PipeTo(Self, success: page => new PageRead(read, page), failure: _ => new PageRead(read, []));
        }
    }

    /// <returns>Whether there is more to do at once.</returns>
    private async Task<bool> ReleaseAsync(IProgramStore store, bool deliversWatches)
    {
        bool hasMore = false;
        ClusterView view = _node.Membership.View;
        foreach (
            NodeRecord dead in _node.Session.Nodes.Where(node => view.IsComplete && LeasePolicy.IsDead(node, view))
        )
        {
            int released = await store.ReleaseNodeAsync(dead.Id, _node.Clock.Now, Page).ConfigureAwait(false);
            if (released > 0)
                _node.Logger.Recovering(released, dead.Alias);
            else
                await _node.Session.RefreshAsync().ConfigureAwait(false);
            hasMore |= released > 0;
        }
        foreach (NodeRecord revoked in _node.Session.Nodes.Where(node => node.IsRevoked))
        {
            int released = await store.ReleaseRevokedAsync(revoked.Id, _node.Clock.Now, Page).ConfigureAwait(false);
            hasMore |= released > 0;
        }
        if (hasMore || deliversWatches)
            await _node.Watches.NudgeAllAsync().ConfigureAwait(false);
        return hasMore;
    }

    /// <summary>
    /// A node without a cluster leaves the store to others, until it holds programs that must run and that no node
    /// runs.
    /// </summary>
    private async Task<bool> DemandLeaseForUnfinishedWorkAsync(IProgramStore store)
    {
        IReadOnlyList<NodeRecord> nodes = await _node.Session.PeekAsync().ConfigureAwait(false);
        if (nodes.Any(node => !LeasePolicy.IsDead(node, _node.Membership.View)))
            return false;
        if (
            nodes.Count > 0
            || (await store.ListDueProgramsAsync(_node.Clock.Now + ReadAhead, null, 1).ConfigureAwait(false)).Count > 0
            || (await store.ListTenantsWithDueWatchesAsync().ConfigureAwait(false)).Count > 0
            || (await store.Jobs.ListRunningAsync().ConfigureAwait(false)).Any(job => !job.IsDeletion)
        )
            await _node.Session.DemandAsync().ConfigureAwait(false);
        return false;
    }
}
