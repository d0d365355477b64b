using System.Collections.Immutable;
using Akka;
using Akka.Actor;
using Akka.Cluster;
using Akka.Event;

namespace Iridium.Actors;

/// <summary>
/// Wakes the programs that have something to do and may have nobody who runs them: when a node has gone, when the
/// cluster begins, and now and then. Who runs already takes no notice. It also forgets what has ended long ago.
/// </summary>
internal sealed class WakerActor : ReceiveActor, IWithTimers
{
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(10);

    private readonly DurableHost _host;
    private readonly ProgramStore _store;
    private readonly string _self;
    private readonly TimeSpan _keepEnded;
    private readonly Cluster _cluster = Cluster.Get(Context.System);
    private readonly ILoggingAdapter _log = Context.GetLogger();
    private string[] _removed = [];
    private string? _trouble;
    private bool _isWarm;

    public WakerActor(DurableHost host)
    {
        (_host, _store, _keepEnded) = (host, host.Store, host.Options.Store.KeepEnded);
        _self = DurableHost.AddressOf(_cluster.SelfUniqueAddress);
        Receive<Look>(_ => OnLook());
        Receive<Renew>(_ => OnRenew());
        Receive<ClusterEvent.MemberRemoved>(OnRemoved);
        Receive<ClusterEvent.IClusterDomainEvent>(_ => OnLook());
        Receive<Found>(OnFound);
        Receive<InUse>(_ => OnInUse());
        Receive<Done>(_ => { });
        Receive<Renewed>(_ => _trouble = null);
        Receive<Status.Failure>(failure => OnFailure(failure.Cause.GetBaseException()));
    }

    private sealed record Look;

    private sealed record Renew;

    private sealed record Renewed;

    private sealed record InUse;

    private sealed record Found(ImmutableArray<string> Due, ImmutableArray<string> Ended);

    public ITimerScheduler Timers { get; set; } = null!;

    protected override void PreStart()
    {
        Timers.StartPeriodicTimer(nameof(Look), new Look(), Interval);
        Timers.StartPeriodicTimer(nameof(Renew), new Renew(), StoreLease.RenewInterval);
        _cluster.Subscribe(
            Self, ClusterEvent.SubscriptionInitialStateMode.InitialStateAsEvents,
            typeof(ClusterEvent.LeaderChanged), typeof(ClusterEvent.MemberRemoved));
    }

    protected override void PostStop() => _cluster.Unsubscribe(Self);

    /// <summary>One node is enough, and there is always one that leads. A node that is cut off leads as well,
    /// itself.</summary>
    private bool IsLeader =>
        _cluster.State is var state && _cluster.SelfAddress.Equals(state.Leader)
            && 2 * state.Unreachable.Count <= state.Members.Count;

    private static bool IsEnding => CoordinatedShutdown.Get(Context.System).ShutdownReason is not null;

    /// <summary>If it had the lease, it had it for this cluster.</summary>
    private void OnRemoved(ClusterEvent.MemberRemoved removed)
    {
        _removed =
            [.. _removed.TakeLast(_cluster.State.Members.Count), DurableHost.AddressOf(removed.Member.UniqueAddress)];
        OnRenew();
        OnLook();
    }

    private void OnRenew()
    {
        if (!_isWarm) LookForUse().PipeTo(Self);
        if (!IsLeader || IsEnding) return;
        _store.Claim(_self, [.. DurableHost.Members(_cluster), .. _removed]).PipeTo(Self, success: _ => new Renewed());
    }

    /// <summary>A node makes ready for durable programs as soon as its cluster has one.</summary>
    private async Task<object> LookForUse()
    {
        if (await _store.Due() is not [var name, ..] || await _store.Find(name) is not { } program)
            return Done.Instance;
        await _host.ImageOf(program);
        return new InUse();
    }

    private void OnInUse()
    {
        if (!_isWarm && !IsEnding) Context.ActorOf(Props.Create(() => new WarmUpActor(_store)));
        _isWarm = true;
    }

    private void OnFailure(Exception why)
    {
        if (why.Message == _trouble) return;
        _log.Warning("The store of durable programs: {0}", _trouble = why.Message);
        if (why is FileNotFoundException) Context.System.EventStream.Publish(new DurableMessages.NoStore(why.Message));
    }

    private void OnLook()
    {
        if (!IsLeader) return;
        Find().PipeTo(Self);

        async Task<Found> Find() => new(
            [.. await _store.Due()], [.. await _store.EndedBefore(DateTimeOffset.UtcNow - _keepEnded)]);
    }

    private void OnFound(Found found)
    {
        // A node that ends takes no programs, and would wait for those it has woken.
        if (IsEnding) return;
        foreach (string program in found.Due) Context.Parent.Tell(new DurableMessages.Wake(program), ActorRefs.Nobody);
        foreach (string program in found.Ended)
            Context.Parent.Tell(new DurableMessages.Remove(program), ActorRefs.Nobody);
    }
}
