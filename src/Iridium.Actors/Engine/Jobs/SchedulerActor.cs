using Akka.Actor;
using Akka.Event;
using Iridium.Actors.Engine.Diagnostics;
using Iridium.Actors.Engine.Membership;
using Iridium.Actors.Engine.Routing;
using Iridium.Actors.Engine.Store;
using Iridium.Actors.Engine.Tenants;
using Iridium.Actors.Features.Events;
using Iridium.Actors.Features.Schedules;
using Microsoft.Extensions.Logging;

namespace Iridium.Actors.Engine.Jobs;

/// <summary>
/// Does the cluster's background work. It passes each message to its <see cref="SchedulerMachine"/>, which makes all
/// decisions, and performs the effects that the machine asks for.
/// </summary>
/// <remarks>
/// It is not a cluster singleton, because the oldest member may have no store, and a node without a cluster needs it
/// too.
/// </remarks>
internal sealed class SchedulerActor : ReceiveActor, IWithTimers, ISchedulerHost
{
    /// <summary>Keeps each transaction short when a lost node owned many programs.</summary>
    private const int ReleasePage = 500;

    /// <summary>Bounds the burst of activations, because a page of stalled programs is woken at once.</summary>
    private const int StalledPage = 100;

    private static readonly TimeSpan TickInterval = TimeSpan.FromMilliseconds(250);

    private readonly Parts _parts;
    private readonly SchedulerMachine _machine;
    private readonly BacklogGauges _gauges;

    public SchedulerActor(Parts parts)
    {
        _parts = parts;
        _gauges = new BacklogGauges(parts.Clock, parts.Options);
        _machine = new SchedulerMachine(this);
        Receive<Tick>(_ => _machine.OnTick());
        Receive<ClusterView>(_ => _machine.OnTick());
        Receive<LeaseChanged>(_ => _machine.OnTick());
        Receive<Surveyed>(surveyed => _machine.OnSurveyed(surveyed.Earliest, surveyed.Tenants));
        Receive<PageRead>(page => _machine.OnPage(page.Read, page.Programs));
        Receive<Woken>(woken => _machine.OnWoken(woken.Program, woken.IsActive));
        Receive<Retried>(retried => _machine.OnRetried(retried.Last, retried.HasResumed));
        Receive<Released>(released => _machine.OnReleased(released.Programs));
        Receive<WorkFound>(found => _machine.OnWorkFound(found.Nodes, found.HasDueWork));
        Receive<Maintained>(_ => _machine.OnMaintained());
        Receive<Polled>(polled => _machine.OnPolled(polled.Work));
        Receive<OccurrencesPublished>(_ => _machine.OnOccurrencesPublished());
        Receive<Swept>(swept => _machine.OnSwept(swept.HasMore));
    }

    /// <summary>What performs the effects.</summary>
    public sealed record Parts(
        StoreSession Session,
        ClusterMembership Membership,
        Transmitter Transmitter,
        Routes Routes,
        TenantRegistry Tenants,
        RequestBudget Requests,
        InboxDelivery Inbox,
        SchedulePublisher Schedules,
        ClusterClock Clock,
        IridiumOptions Options,
        ILogger Logger
    );

    private sealed record Tick;

    private sealed record Surveyed(IReadOnlyList<DueProgram> Earliest, IReadOnlyList<string> Tenants);

    private sealed record PageRead(DueQueue.Read Read, IReadOnlyList<DueProgram> Programs);

    private sealed record Woken(DueProgram Program, bool IsActive);

    private sealed record Retried(ProgramId? Last, bool HasResumed);

    private sealed record Released(int Programs);

    private sealed record WorkFound(IReadOnlyList<NodeRecord> Nodes, bool HasDueWork);

    private sealed record Maintained;

    private sealed record Polled(DueWork Work);

    private sealed record OccurrencesPublished;

    private sealed record Swept(bool HasMore);

    public ITimerScheduler Timers { get; set; } = null!;

    long ISchedulerHost.Milliseconds => _parts.Clock.Environment.Milliseconds;

    ClusterView ISchedulerHost.View => _parts.Membership.View;

    StoreStatus ISchedulerHost.Store => _parts.Session.Status;

    private DateTimeOffset Horizon => _parts.Clock.Now + SchedulerMachine.ReadAhead;

    protected override void PreStart()
    {
        Context.System.EventStream.Subscribe<ClusterView>(Self);
        Context.System.EventStream.Subscribe<LeaseChanged>(Self);
        Timers.StartPeriodicTimer(nameof(Tick), new Tick(), TickInterval);
    }

    protected override void PostStop() => _gauges.Dispose();

    /// <remarks>Normally one page has all due programs. Only a backlog is read tenant by tenant.</remarks>
    void ISchedulerHost.Survey() => Run(new Surveyed([], []), async store =>
        {
            DateTimeOffset until = Horizon;
            var earliest = await store.Catalog.ListDueProgramsAsync(until, null, DueQueue.Page).ConfigureAwait(false);
            return earliest.Count < DueQueue.Page
                ? new Surveyed(earliest, [])
                : new Surveyed(earliest, await store.Catalog.ListDueTenantsAsync(until).ConfigureAwait(false));
        });

    void ISchedulerHost.ReadPage(DueQueue.Read read) =>
        Run(new PageRead(read, []), async store => new PageRead(
            read,
            await store
                .Catalog.ListDueProgramsAsync(Horizon, read.After, DueQueue.Page, read.Tenant)
                .ConfigureAwait(false)
        ));

    void ISchedulerHost.Wake(DueProgram program) =>
        WakeAsync(program.Id).PipeTo(Self, success: response => new Woken(program, response is Done));

    void ISchedulerHost.RetryStalled(ProgramId? after) => Run(new Retried(null, false), async store =>
        {
            var page = await store.Catalog.ListStalledAsync(after, StalledPage).ConfigureAwait(false);
            var responses = await Task.WhenAll(page.Select(WakeAsync)).ConfigureAwait(false);
            return new Retried(page.Count < StalledPage ? null : page[^1], responses.OfType<Done>().Any());
        });

    void ISchedulerHost.Release(NodeRecord node) => Run(new Maintained(), async store =>
        {
            int programs = await store
                .Leases.ReleaseAsync(node.Id, _parts.Clock.Now, ReleasePage)
                .ConfigureAwait(false);
            if (node.HasCrashed && programs > 0)
                _parts.Logger.Recovering(programs, node.Alias is "" ? $"{node.Id:x}" : node.Alias);
            return new Released(programs);
        });

    /// <remarks>One damaged table fails the whole poll, and must not stop the work that the others have.</remarks>
    void ISchedulerHost.Poll(bool withHousekeeping) => Run(new Polled(DueWork.All), async store =>
        {
            var housekeeping = withHousekeeping ? store.Sweeper.Queries(_parts.Clock.Now, _parts.Clock.StoreNow) : null;
            return new Polled(await _parts.Inbox.PollAsync(Horizon, housekeeping).ConfigureAwait(false));
        });

    void ISchedulerHost.ReadJobs() => _parts.Routes.LocalJobs.Tell(new JobActor.ReadJobs());

    void ISchedulerHost.PublishOccurrences() => Run(new OccurrencesPublished(), async store =>
        {
            await _parts.Schedules.StartDueAsync(store).ConfigureAwait(false);
            return new OccurrencesPublished();
        });

    void ISchedulerHost.FindWork() => Run(new Maintained(), async store =>
        {
            if (!await _parts.Session.PeekAsync().ConfigureAwait(false))
                return new Maintained();
            (InboxRange[] inbox, DueWork work) = await store
                .Inbox.PollAsync(
                    Horizon,
                    withHealth: store.HealthNotices.HasHandler,
                    housekeeping:
                    [
                        store.Health.Sweepable(_parts.Clock.Now),
                        ClockCorrection.Sweepable,
                        EventFanout.Sweepable,
                    ]
                )
                .ConfigureAwait(false);
            bool hasDueWork = inbox.Length > 0 || (work & ~DueWork.Jobs) != DueWork.None;
            if (work.HasFlag(DueWork.Jobs))
                hasDueWork |= (await store.Jobs.ListRunningAsync().ConfigureAwait(false)).Any(job => !job.IsDeletion);
            return new WorkFound(_parts.Session.Status.Nodes, hasDueWork);
        });

    void ISchedulerHost.DemandLease() => _parts.Session.DemandAsync().PipeTo(Self, success: () => new Maintained());

    void ISchedulerHost.Sweep(bool hasRows) => Run(new Swept(HasMore: false), async store =>
        {
            try
            {
                return new Swept(
                    await store
                        .Sweeper.SweepAsync(_parts.Clock.Now, _parts.Clock.StoreNow, hasRows)
                        .ConfigureAwait(false)
                );
            }
            finally
            {
                // A damaged row or a full disk fails every sweep, and the alerts must not fall silent just then.
                await _gauges.RefreshAsync(store).ConfigureAwait(false);
            }
        });

    private Task<IResponse> WakeAsync(ProgramId program) =>
        _parts.Requests.RunInBackgroundAsync(_parts.Tenants[program.Tenant].Requests, () =>
            _parts.Transmitter.WakeAsync(program)
        );

    /// <summary>Runs an operation on the store, and sends its result to this actor.</summary>
    /// <param name="ifFailed">The message to send instead if it fails.</param>
    private void Run(object ifFailed, Func<ProgramStore, Task<object>> operation) =>
        _parts
            .Session.TryAsync(operation, _parts.Logger, "The scheduler's maintenance")
            .PipeTo(Self, success: result => result ?? ifFailed);
}
