using System.Collections.Immutable;
using System.Data.Common;
using System.Net.Sockets;
using Akka.Actor;
using Akka.Event;
using Iridium.Actors.Engine.Diagnostics;
using Iridium.Actors.Engine.Membership;
using Iridium.Actors.Engine.Protocol;
using Iridium.Actors.Engine.Store.Sql;

namespace Iridium.Actors.Engine.Store;

/// <summary>
/// Keeps the node's lease on its store. It passes each message to its <see cref="LeaseMachine"/>, which makes all
/// decisions, and performs the effects that the machine asks for.
/// </summary>
internal sealed class StoreActor : ReceiveActor, IWithTimers, ILeaseHost
{
    /// <summary>Keeps each transaction short when a node gives up many programs with its lease.</summary>
    private const int ReleasePage = 500;

    /// <summary>The lease's deadlines are checked on ticks, so this must be well below its duration.</summary>
    private static readonly TimeSpan TickInterval = TimeSpan.FromMilliseconds(500);

    private readonly Parts _parts;
    private readonly LeaseMachine _machine;
    private readonly IActorRef _nodeTable;

    public StoreActor(Parts parts)
    {
        _parts = parts;
        _machine = new LeaseMachine(parts.Options, this);
        _nodeTable = Context.ActorOf(Props.Create(() => new NodeTableActor(parts)), "nodes");
        Receive<RunRound>(run => _machine.Request(run.Round, run.Done));
        Receive<Demand>(demand => _machine.Demand(demand.Done));
        Receive<Resume>(resume => Apply(resume, _machine.Resume));
        Receive<Drain>(drain => Apply(drain, () => _machine.Drain(drain.IsStopping)));
        Receive<CommitFailed>(_ => _machine.OnCommitFailed());
        Receive<Refresh>(_ => _machine.Request(LeaseRound.Refresh));
        Receive<ClusterView>(_ => _machine.Request(LeaseRound.Refresh));
        Receive<Tick>(_ => _machine.OnTick());
        Receive<Opened>(opened => _machine.OnOpened(opened.StoreId));
        Receive<ActivationsDropped>(_ => _machine.OnDropped());
        Receive<Rewound>(_ => OnRewound());
        Receive<NodeReading>(_machine.OnTableRead);
        Receive<Returned>(_ => _machine.OnReturned());
        Receive<Probed>(probed => _machine.OnProbed(probed.Failure));
        Receive<Status.Failure>(failure => OnFailed(Unwrap(failure.Cause)));
    }

    /// <summary>What performs the effects of this actor and its child.</summary>
    /// <param name="NodeActor">Receives <see cref="DropActivations"/>.</param>
    public sealed record Parts(
        StoreSession Session,
        ProgramStore Store,
        LeaseOptions Options,
        ClusterMembership Membership,
        IClusterNetwork Network,
        IActorRef NodeActor,
        ClusterClock Clock
    );

    /// <summary>A message from the <see cref="StoreSession"/>, whose caller waits.</summary>
    public abstract record Command
    {
        public TaskCompletionSource<bool> Done { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);
    }

    public sealed record RunRound(LeaseRound Round) : Command;

    public sealed record Demand : Command;

    public sealed record Resume : Command;

    public sealed record Drain(bool IsStopping) : Command;

    public sealed record CommitFailed;

    private sealed record Refresh;

    private sealed record Tick;

    private sealed record Opened(string StoreId);

    private sealed record Rewound;

    private sealed record Returned;

    private sealed record Probed(string? Failure);

    public ITimerScheduler Timers { get; set; } = null!;

    TimeSpan ILeaseHost.Now => _parts.Clock.Environment.Elapsed;

    ClusterView ILeaseHost.View => _parts.Membership.View;

    string? ILeaseHost.JoinProblem => _parts.Membership.JoinProblem;

    bool ILeaseHost.HasGoneBack => _parts.Store.Database.HasGoneBack;

    private LeaseTable Leases => _parts.Store.Leases;

    private long NodeId => _parts.Membership.View.Self.Profile.Id;

    protected override void PreStart()
    {
        Context.System.EventStream.Subscribe<ClusterView>(Self);
        Self.Tell(new Refresh());
        Timers.StartPeriodicTimer(nameof(Tick), new Tick(), TickInterval);
    }

    protected override void PostStop() => _parts.Session.NoteActorStopped();

    /// <remarks>A restart of the child would receive the outcomes of its predecessor's probes and verdicts.</remarks>
    protected override SupervisorStrategy SupervisorStrategy() => new OneForOneStrategy(_ => Directive.Escalate);

    private static void Apply(Command command, Action input)
    {
        input();
        command.Done.TrySetResult(true);
    }

    private static Exception Unwrap(Exception failure) => (failure as AggregateException)?.InnerException ?? failure;

    private void OnRewound()
    {
        _parts.Options.Logger.StoreWentBack(_parts.Store.Description);
        StoreMetrics.Rewinds.Add(1);
        _machine.OnRewound();
    }

    private void OnFailed(Exception failure)
    {
        bool isOutage =
            failure.InnerException
            is DbException { IsTransient: true }
                or TimeoutException
                or OperationCanceledException
                or SocketException;
        _machine.OnFailed(failure.Message, isOutage);
    }

    void ILeaseHost.Open()
    {
        OpenAsync(_parts.Store).PipeTo(Self, success: id => new Opened(id));

        static async Task<string> OpenAsync(ProgramStore store)
        {
            await StoreSettings.RequireAsync(store.Database).ConfigureAwait(false);
            return await store.OpenAsync().ConfigureAwait(false);
        }
    }

    void ILeaseHost.AcceptRewind() => _parts.Store.AcceptRewindAsync().PipeTo(Self, success: () => new Rewound());

    void ILeaseHost.ReadTable() => Leases.ReadAsync().PipeTo(Self);

    void ILeaseHost.Renew(NodeRecord self, bool registers) => Leases.RenewAsync(self, registers).PipeTo(Self);

    void ILeaseHost.Acquire(NodeRecord self, Func<IReadOnlyList<NodeRecord>, bool> isAllowed) =>
        Leases.AcquireAsync(self, isAllowed).PipeTo(Self);

    void ILeaseHost.Return()
    {
        ReturnAsync(Leases, NodeId, _parts.Clock).PipeTo(Self, success: () => new Returned());

        static async Task ReturnAsync(LeaseTable leases, long node, ClusterClock clock)
        {
            await leases.ReturnAsync(node).ConfigureAwait(false);
            while (await leases.ReleaseAsync(node, clock.Now, ReleasePage).ConfigureAwait(false) > 0)
                continue;
        }
    }

    void ILeaseHost.Probe() =>
        _parts
            .Store.Leases.ProbeAsync(NodeId)
            .PipeTo(Self, success: () => new Probed(null), failure: cause => new Probed(Unwrap(cause).Message));

    void ILeaseHost.Drop() => _parts.NodeActor.Tell(new DropActivations());

    void ILeaseHost.ScheduleRefresh(TimeSpan delay)
    {
        // A counter that appears only with its first event shows no increase.
        StoreMetrics.Rewinds.Add(0);
        Timers.StartSingleTimer(nameof(Refresh), new Refresh(), delay);
    }

    void ILeaseHost.SynchronizeClock(DateTimeOffset databaseTime, TimeSpan roundTrip) =>
        _parts.Clock.Synchronize(databaseTime, roundTrip);

    void ILeaseHost.Observe(IReadOnlyList<NodeRecord> table, TimeSpan elapsed) =>
        _nodeTable.Tell(new NodeTableActor.TableRead(table, elapsed));

    void ILeaseHost.Advertise(Func<NodeProfile, NodeProfile> change) => _parts.Membership.UpdateProfile(change);

    void ILeaseHost.Publish(StoreStatus status, ImmutableHashSet<long> leases, ImmutableArray<Peer> relayed)
    {
        StoreStatus before = _parts.Session.Publish(status);
        _parts.Membership.SetLeases(leases, relayed);
        if (before.Lease != status.Lease)
            Context.System.EventStream.Publish(new LeaseChanged(status.Lease));
    }

    void ILeaseHost.Report(string? problem)
    {
        if (_parts.Session.IsClosed)
            return;
        _parts.Membership.SetStoreProblem(problem);
        if (problem is not null)
            _parts.Options.Logger.StoreProblem(problem);
    }

    void ILeaseHost.Complete(object waiter, bool hasSucceeded) =>
        ((TaskCompletionSource<bool>)waiter).TrySetResult(hasSucceeded);
}
