using System.Data.Common;
using System.Net.Sockets;
using Akka.Actor;
using Akka.Event;
using Iridium.Actors.Cluster;
using Iridium.Actors.Diagnostics;
using Iridium.Actors.Persistence.Sql;
using Iridium.Actors.Protocol;
using Microsoft.Extensions.Logging;

namespace Iridium.Actors.Persistence;

/// <summary>
/// Keeps the node's lease on its store. It passes each message to its <see cref="LeaseMachine"/>, which makes all
/// decisions, and performs the effects that the machine asks for.
/// </summary>
internal sealed class StoreActor : ReceiveActor, IWithTimers, ILeaseHost
{
    private const int ReleasePage = 500;

    private static readonly TimeSpan TickInterval = TimeSpan.FromMilliseconds(500);

    private readonly StoreSession _session;
    private readonly IProgramStore _store;
    private readonly Membership _membership;
    private readonly IActorRef _nodeActor;
    private readonly ClusterClock _clock;
    private readonly NodeEnvironment _environment;
    private readonly ILogger _logger;
    private readonly LeaseMachine _machine;

    public StoreActor(
        StoreSession session,
        IProgramStore store,
        LeaseOptions options,
        Membership membership,
        IActorRef nodeActor,
        ClusterClock clock,
        NodeEnvironment environment
    )
    {
        _session = session;
        _store = store;
        _membership = membership;
        _nodeActor = nodeActor;
        _clock = clock;
        _environment = environment;
        _logger = options.Logger;
        _machine = new LeaseMachine(options, this);
        Receive<RunRound>(run => _machine.Request(run.Round, run.Done));
        Receive<Demand>(demand => _machine.Demand(demand.Done));
        Receive<Resume>(resume => Apply(resume, _machine.Resume));
        Receive<Drain>(drain => Apply(drain, _machine.Drain));
        Receive<CommitFailed>(_ => _machine.OnCommitFailed());
        Receive<Refresh>(_ => _machine.Request(LeaseRound.Refresh));
        Receive<ClusterView>(_ => _machine.Request(LeaseRound.Refresh));
        Receive<Tick>(_ => _machine.OnTick());
        Receive<Opened>(opened => _machine.OnOpened(opened.StoreId, opened.HasDeployments));
        Receive<ActivationsDropped>(_ => _machine.OnDropped());
        Receive<Rewound>(_ => OnRewound());
        Receive<DeploymentsFound>(found => _machine.OnDeploymentsFound(found.HasDeployments));
        Receive<LeaseRenewal>(_machine.OnLeases);
        Receive<Revoked>(revoked => _machine.OnRevoked(revoked.IsRevoked));
        Receive<Released>(released => _machine.OnReleased(released.Programs));
        Receive<Probed>(probed => _machine.OnProbed(probed.Failure));
        Receive<Status.Failure>(failure => OnFailed(Unwrap(failure.Cause)));
    }

    /// <summary>A message from the <see cref="StoreSession"/>, whose caller waits.</summary>
    public abstract record Command
    {
        public TaskCompletionSource<bool> Done { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);
    }

    public sealed record RunRound(LeaseRound Round) : Command;

    public sealed record Demand : Command;

    public sealed record Resume : Command;

    public sealed record Drain : Command;

    public sealed record CommitFailed;

    private sealed record Refresh;

    private sealed record Tick;

    private sealed record Opened(string StoreId, bool HasDeployments);

    private sealed record Rewound;

    private sealed record DeploymentsFound(bool HasDeployments);

    private sealed record Revoked(bool IsRevoked);

    private sealed record Released(int Programs);

    private sealed record Probed(string? Failure);

    public ITimerScheduler Timers { get; set; } = null!;

    TimeSpan ILeaseHost.Now => _environment.Elapsed;

    ClusterView ILeaseHost.View => _membership.View;

    bool ILeaseHost.HasGoneBack => _store.HasGoneBack;

    private long NodeId => _membership.View.Self.Profile.Id;

    protected override void PreStart()
    {
        Context.System.EventStream.Subscribe<ClusterView>(Self);
        Self.Tell(new Refresh());
        Timers.StartPeriodicTimer(nameof(Tick), new Tick(), TickInterval);
    }

    protected override void PostStop() => _session.NoteActorStopped();

    private static void Apply(Command command, Action input)
    {
        input();
        command.Done.TrySetResult(true);
    }

    private static Exception Unwrap(Exception failure) => (failure as AggregateException)?.InnerException ?? failure;

    private void OnRewound()
    {
        _logger.StoreWentBack(_store.Description);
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
        OpenAsync(_store).PipeTo(Self);

        static async Task<Opened> OpenAsync(IProgramStore store)
        {
            string id = await store.OpenAsync().ConfigureAwait(false);
            return new Opened(id, await store.HasDeploymentsAsync().ConfigureAwait(false));
        }
    }

    void ILeaseHost.AcceptRewind() => _store.AcceptRewindAsync().PipeTo(Self, success: () => new Rewound());

    void ILeaseHost.FindDeployments() =>
        _store.HasDeploymentsAsync().PipeTo(Self, success: found => new DeploymentsFound(found));

    void ILeaseHost.ReadLeases() => _store.ReadLeasesAsync().PipeTo(Self);

    void ILeaseHost.Extend(TimeSpan maxAge) => _store.ExtendLeaseAsync(NodeId, maxAge).PipeTo(Self);

    void ILeaseHost.Register(RivalCheck? check) =>
        _store
            .RenewLeaseAsync(
                NodeRecord.Of(_membership.View.Self),
                check is null ? null : nodes => check.FindRival(nodes, _environment.Elapsed) is null
            )
            .PipeTo(Self);

    /// <remarks>
    /// A renewal that is stuck in the store has locked its node's row, which is not an outage for this node.
    /// </remarks>
    void ILeaseHost.Revoke(NodeRecord node) =>
        _store
            .RevokeLeaseAsync(node)
            .PipeTo(Self, success: isRevoked => new Revoked(isRevoked), failure: _ => new Revoked(false));

    void ILeaseHost.ReleasePrograms() =>
        _store.ReleaseNodeAsync(NodeId, _clock.Now, ReleasePage).PipeTo(Self, success: count => new Released(count));

    void ILeaseHost.Probe() =>
        _store
            .ProbeAsync(NodeId)
            .PipeTo(Self, success: () => new Probed(null), failure: cause => new Probed(Unwrap(cause).Message));

    void ILeaseHost.Drop(Forfeiture programs) => _nodeActor.Tell(new DropActivations(programs));

    void ILeaseHost.ScheduleRefresh(TimeSpan delay)
    {
        // A counter that appears only with its first event shows no increase.
        StoreMetrics.Rewinds.Add(0);
        Timers.StartSingleTimer(nameof(Refresh), new Refresh(), delay);
    }

    void ILeaseHost.SynchronizeClock(DateTimeOffset databaseTime, TimeSpan roundTrip) =>
        _clock.Synchronize(databaseTime, roundTrip);

    void ILeaseHost.Advertise(Func<NodeProfile, NodeProfile> change) => _membership.UpdateProfile(change);

    void ILeaseHost.Publish(StoreStatus status)
    {
        StoreStatus before = _session.Publish(status);
        if (before.Lease != status.Lease)
            Context.System.EventStream.Publish(new LeaseChanged(status.Lease));
    }

    void ILeaseHost.Report(string? problem)
    {
        if (_session.IsClosed)
            return;
        _membership.SetStoreProblem(problem);
        if (problem is not null)
            _logger.StoreProblem(problem);
    }

    void ILeaseHost.Complete(object waiter, bool hasSucceeded) =>
        ((TaskCompletionSource<bool>)waiter).TrySetResult(hasSucceeded);
}
