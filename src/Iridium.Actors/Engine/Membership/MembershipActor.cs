using Akka.Actor;
using Akka.Cluster;
using Akka.Event;
using Iridium.Actors.Engine.Protocol;

namespace Iridium.Actors.Engine.Membership;

/// <summary>
/// Tracks the cluster's members, exchanges profiles with them by Hello and HelloAck, and detects alias conflicts. It
/// publishes each view before the event that describes the change, so a subscriber can rely on what an event says.
/// </summary>
internal sealed class MembershipActor : ReceiveActor, IWithTimers
{
    /// <summary>A busy machine often misses heartbeats for a moment. Only a longer silence is worth an event.</summary>
    private static readonly TimeSpan UnreachableEventDelay = TimeSpan.FromSeconds(2);

    private readonly ClusterMembership _membership;
    private readonly NodeOptions _options;
    private readonly Akka.Cluster.Cluster _cluster = Akka.Cluster.Cluster.Get(Context.System);
    private readonly ILoggingAdapter _log = Context.GetLogger();
    private readonly StallClock _stalls = StallAwareFailureDetector.ClockOf(Context.System.EventStream);
    private readonly MemberTable _members;
    private PendingJoin? _join;
    private bool _isLeaving;

    public MembershipActor(ClusterMembership membership, NodeOptions options)
    {
        _membership = membership;
        _options = options;
        _members = new MemberTable(_cluster.SelfUniqueAddress, Alias, options.Role);
        Receive<StartCluster>(_ => OnStartCluster());
        Receive<JoinCluster>(OnJoinCluster);
        Receive<JoinActor.Accepted>(accepted => _join = _join is null ? null : _join with { Through = accepted.Peer });
        Receive<JoinActor.Failed>(CompleteJoin);
        Receive<Hello>(OnHello);
        Receive<HelloAck>(OnHelloAck);
        Receive<SendHello>(_ => OnSendHello());
        Receive<Tick>(_ => OnTick());
        Receive<ClusterEvent.IMemberEvent>(OnMemberEvent);
        Receive<ClusterEvent.UnreachableMember>(unreachable => OnReachability(unreachable.Member, isReachable: false));
        Receive<ClusterEvent.ReachableMember>(reachable => OnReachability(reachable.Member, isReachable: true));
        Receive<StillUnreachable>(still => Publish(MemberChange.Unreachable, still.Member));
        Receive<ClusterEvent.LeaderChanged>(OnLeaderChanged);
    }

    public sealed record StartCluster;

    /// <param name="IsExact">
    /// Whether the peer is known to call itself <paramref name="Host"/>, so that no other name is tried.
    /// </param>
    /// <param name="Timeout">Replaces <see cref="NodeOptions.JoinTimeout"/> if it is shorter.</param>
    public sealed record JoinCluster(string Host, int Port, bool IsExact = false, TimeSpan? Timeout = null);

    /// <summary>Sends Hello to the members that have not acknowledged the current profile.</summary>
    public sealed record SendHello : IDeadLetterSuppression;

    private sealed record Tick : IDeadLetterSuppression;

    private sealed record StillUnreachable(Member Member);

    /// <param name="Joiner">The <see cref="JoinActor"/>; null if this node forms a cluster.</param>
    private sealed record PendingJoin(IActorRef ReplyTo, IActorRef? Joiner, Address? Through);

    public ITimerScheduler Timers { get; set; } = null!;

    private string Alias => _membership.Alias;

    private NodeProfile Profile => _membership.View.Self.Profile;

    private long Uid => _cluster.SelfUniqueAddress.Uid;

    private bool IsLeaving => _isLeaving || _cluster.IsTerminated;

    protected override void PreStart()
    {
        _membership.Attach(Self);
        _cluster.Subscribe(
            Self,
            ClusterEvent.SubscriptionInitialStateMode.InitialStateAsEvents,
            typeof(ClusterEvent.IMemberEvent),
            typeof(ClusterEvent.IReachabilityEvent),
            typeof(ClusterEvent.LeaderChanged)
        );
        Timers.StartPeriodicTimer("hello", new SendHello(), _options.HelloInterval);
    }

    protected override void PostStop()
    {
        _cluster.Unsubscribe(Self);
        _join?.ReplyTo.Tell(new JoinActor.Failed(JoinFailure.Leaving, Alias));
    }

    private void OnTick()
    {
        _stalls.Tick(Environment.TickCount64);
        if (!_cluster.IsTerminated && _members.Detect(_cluster.FailureDetector.IsAvailable))
            UpdateView();
    }

    private void OnStartCluster()
    {
        if (_members.IsMember)
            Sender.Tell(new JoinResult($"{_cluster.SelfAddress}", WasMember: true));
        else if (CheckCanJoin() is { } reason)
            Sender.Tell(new JoinActor.Failed(reason, Alias));
        else
        {
            _join = new PendingJoin(Sender, Joiner: null, _cluster.SelfAddress);
            _cluster.Join(_cluster.SelfAddress);
        }
    }

    private void OnJoinCluster(JoinCluster join)
    {
        bool isValid = !string.IsNullOrWhiteSpace(join.Host) && join.Port is > 0 and <= 65535;
        if ((isValid ? CheckCanJoin() : JoinFailure.InvalidEndpoint) is { } reason)
        {
            Sender.Tell(new JoinActor.Failed(reason, $"{join.Host}:{join.Port}"));
            return;
        }
        IActorRef joiner = Context.ActorOf(Props.Create(() => new JoinActor(_options, Profile, join)));
        _join = new PendingJoin(Sender, joiner, Through: null);
    }

    private JoinFailure? CheckCanJoin() =>
        IsLeaving ? JoinFailure.Leaving
        : _members.IsMember ? JoinFailure.AlreadyMember
        : _join is not null ? JoinFailure.Busy
        : null;

    private void CompleteJoin(object reply)
    {
        _join?.ReplyTo.Tell(reply);
        if (_join?.Joiner is { } joiner)
            Context.Stop(joiner);
        _join = null;
    }

    private void OnHello(Hello hello)
    {
        if (hello.Profile is not { } profile)
            return;
        if (
            hello.IsJoining
            && JoinPolicy.Check(profile.Alias, Sender.Path.Address, Alias, _members.Known(), IsLeaving) is { } rejected
        )
            Sender.Tell(rejected, Context.Parent);
        else if (hello.IsJoining || RecordProfile(profile, hello.Uid) is not null)
            Sender.Tell(new HelloAck(Profile, Uid, profile.Id, profile.Revision), Context.Parent);
    }

    private void OnHelloAck(HelloAck ack)
    {
        if (RecordProfile(ack.Profile, ack.Uid) is { } member && ack.AcknowledgedId == Profile.Id)
            _members.Acknowledge(member, ack.AcknowledgedRevision);
    }

    /// <returns>
    /// The sender as a member; null if gossip has not reported it yet, in which case it repeats its Hello.
    /// </returns>
    private Member? RecordProfile(NodeProfile? profile, long uid)
    {
        if (profile is not { HostFunctions.IsDefault: false } || !NodeAlias.IsValid(profile.Alias))
            return null;
        if (_members.Find(Sender.Path.Address, uid) is not { } member)
            return null;
        bool isFirst = !_members.HasProfile(member);
        if (_members.SetProfile(member, profile))
            UpdateView();
        if (isFirst)
            Publish(MemberChange.Hello, member);
        return member;
    }

    private void OnSendHello()
    {
        if (_cluster.IsTerminated)
            return;
        var hello = new Hello(Profile, Uid, IsJoining: false);
        foreach (Address address in _members.AwaitingHello(hello.Profile.Revision))
            Context.ActorSelection(ClusterMembership.GuardianAt(address)).Tell(hello, Context.Parent);
    }

    private void OnMemberEvent(ClusterEvent.IMemberEvent memberEvent)
    {
        Member member = memberEvent.Member;
        bool isSelf = member.UniqueAddress.Equals(_cluster.SelfUniqueAddress);
        // When this node shuts down, Akka.Cluster reports all members as removed, although the others are still
        // running.
        if (!isSelf && memberEvent is ClusterEvent.MemberRemoved && _cluster.IsTerminated)
            return;
        MemberChanged? changed =
            _members.StatusOf(member.UniqueAddress) != member.Status && ChangeOf(memberEvent) is { } change
                ? Describe(change, member)
                : null;
        if (memberEvent is ClusterEvent.MemberRemoved)
        {
            _members.Remove(member.UniqueAddress);
            Timers.Cancel(member.UniqueAddress);
        }
        else
            _members.Set(member);
        _isLeaving |= isSelf && KnownMember.IsLeaving(member.Status);
        if (_members.IsMember && !Timers.IsTimerActive(nameof(Tick)))
            Timers.StartPeriodicTimer(nameof(Tick), new Tick(), TimeSpan.FromMilliseconds(StallClock.TickInterval));
        UpdateView();
        if (_join is not null && _members.IsMember)
            CompleteJoin(new JoinResult($"{_join.Through ?? member.Address}", WasMember: false));
        if (changed is not null)
            _membership.Events.Publish(changed);
        OnSendHello();
    }

    private void OnReachability(Member member, bool isReachable)
    {
        if (!_members.SetReachable(member.UniqueAddress, isReachable))
            return;
        UpdateView();
        if (!isReachable)
            Timers.StartSingleTimer(member.UniqueAddress, new StillUnreachable(member), UnreachableEventDelay);
        else if (Timers.IsTimerActive(member.UniqueAddress))
            Timers.Cancel(member.UniqueAddress);
        else
            Publish(MemberChange.Reachable, member);
        OnSendHello();
    }

    private void OnLeaderChanged(ClusterEvent.LeaderChanged changed)
    {
        _members.Leader = changed.Leader;
        UpdateView();
    }

    private void UpdateView()
    {
        string? holder = IsLeaving ? null : AliasConflict.LosesTo(Alias, _members.Known())?.Address.ToString();
        if (holder is not null && _membership.View.AliasHolder is null)
            _log.Error(
                "The alias {0} is taken by {1}, so this node accepts no programs. Restart it with another alias.",
                Alias,
                holder
            );
        _membership.Update(Change);
        _membership.Events.SetCondition(holder is null ? null : new AliasTaken(Alias, holder));

        ClusterView Change(ClusterView view)
        {
            Peer self = view.Self with { IsLeaving = IsLeaving };
            return view with
            {
                Self = self,
                IsMember = view.IsMember || _members.IsMember,
                IsUp = view.IsUp || _members.StatusOf(_cluster.SelfUniqueAddress) == MemberStatus.Up,
                Nodes = _members.Peers(self),
                IsComplete = _members.IsComplete,
                Members = _members.Members,
                Descriptions = _members.Describe(),
                AliasHolder = holder,
            };
        }
    }

    private static MemberChange? ChangeOf(ClusterEvent.IMemberEvent memberEvent) =>
        memberEvent switch
        {
            ClusterEvent.MemberJoined => MemberChange.Joining,
            ClusterEvent.MemberUp => MemberChange.Joined,
            ClusterEvent.MemberLeft => MemberChange.Leaving,
            ClusterEvent.MemberDowned => MemberChange.Downed,
            ClusterEvent.MemberRemoved { PreviousStatus: MemberStatus.Down } => MemberChange.Removed,
            ClusterEvent.MemberRemoved => MemberChange.Left,
            _ => null,
        };

    private void Publish(MemberChange change, Member member) => _membership.Events.Publish(Describe(change, member));

    private MemberChanged Describe(MemberChange change, Member member) =>
        new(change, _members.NameOf(member), $"{member.Address}", $"{member.Status}");
}
