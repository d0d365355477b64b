using System.Collections.Immutable;
using Akka.Actor;
using Akka.Cluster;
using Akka.Event;

namespace Iridium.Actors;

/// <summary>
/// Keeps account of the cluster's members: greets those that come Up, tells the node actor who they are and the event
/// stream what happens to them, and says so when an older one has this node's alias.
/// </summary>
internal sealed class MembershipActor : ReceiveActor, IWithTimers
{
    /// <summary>Heartbeats are missed often, on a busy machine, and soon made up for: only a longer silence is news for
    /// people.</summary>
    private static readonly TimeSpan SilenceToTell = TimeSpan.FromSeconds(2);

    private readonly IridiumOptions _options;
    private readonly string _alias;
    private readonly Cluster _cluster = Cluster.Get(Context.System);
    private readonly ILoggingAdapter _log = Context.GetLogger();
    private readonly MemberView _view;
    private Joining? _joining;
    private ClusterMessages.AliasTaken? _taken;
    private bool _isLeaving;

    public MembershipActor(IridiumOptions options, string alias)
    {
        _options = options;
        _alias = alias;
        _view = new MemberView(_cluster.SelfUniqueAddress, alias);
        Receive<ClusterMessages.StartCluster>(_ => OnStart());
        Receive<ClusterMessages.JoinCluster>(OnJoin);
        Receive<JoinAccepted>(OnJoinAccepted);
        Receive<ClusterMessages.JoinFailed>(OnJoinFailed);
        Receive<ClusterMessages.ListMembers>(_ => Sender.Tell(new ClusterMessages.Members(_view.Rows())));
        Receive<ClusterMessages.GetAliasConflict>(_ => OnGetAliasConflict());
        Receive<ClusterMessages.Hello>(OnHello);
        Receive<ClusterMessages.HelloAck>(ack => OnGreeting(ack.Alias, ack.Uid));
        Receive<SayHello>(_ => OnSayHello());
        Receive<ClusterEvent.IMemberEvent>(OnMemberEvent);
        Receive<ClusterEvent.UnreachableMember>(unreachable => OnReachability(unreachable.Member, isReachable: false));
        Receive<ClusterEvent.ReachableMember>(reachable => OnReachability(reachable.Member, isReachable: true));
        Receive<StillUnreachable>(still => Publish(NodeChange.Unreachable, still.Member));
        Receive<ClusterEvent.LeaderChanged>(changed => _view.Leader = changed.Leader);
    }

    private sealed record SayHello;

    private sealed record StillUnreachable(Member Member);

    /// <param name="Joiner">Nobody if this node starts a cluster.</param>
    private sealed record Joining(IActorRef Asker, IActorRef Joiner, Address? Through);

    public ITimerScheduler Timers { get; set; } = null!;

    private long Uid => _cluster.SelfUniqueAddress.Uid;

    private bool IsLeaving => _isLeaving || _cluster.IsTerminated;

    protected override void PreStart()
    {
        _cluster.Subscribe(
            Self,
            ClusterEvent.SubscriptionInitialStateMode.InitialStateAsEvents,
            typeof(ClusterEvent.IMemberEvent),
            typeof(ClusterEvent.UnreachableMember),
            typeof(ClusterEvent.ReachableMember),
            typeof(ClusterEvent.LeaderChanged));
        Timers.StartPeriodicTimer("hello", new SayHello(), _options.HelloInterval);
    }

    protected override void PostStop() => _cluster.Unsubscribe(Self);

    private void OnStart()
    {
        if (_view.IsMember)
        {
            Sender.Tell(new ClusterMessages.ClusterStarted($"{_cluster.SelfAddress}", WasMember: true));
        }
        else if (Refusal() is { } reason)
        {
            Sender.Tell(new ClusterMessages.JoinFailed(reason, _alias));
        }
        else
        {
            _joining = new Joining(Sender, ActorRefs.Nobody, _cluster.SelfAddress);
            _cluster.Join(_cluster.SelfAddress);
        }
    }

    private void OnJoin(ClusterMessages.JoinCluster join)
    {
        JoinRefusal? reason = string.IsNullOrWhiteSpace(join.Host) || join.Port is not (> 0 and <= 65535)
            ? JoinRefusal.BadEndpoint
            : Refusal();
        if (reason is null)
        {
            _joining = new Joining(
                Sender, Context.ActorOf(Props.Create(() => new JoinActor(_options, _alias, join))), Through: null);
        }
        else
        {
            Sender.Tell(new ClusterMessages.JoinFailed(reason.Value, $"{join.Host}:{join.Port}"));
        }
    }

    private JoinRefusal? Refusal() =>
        IsLeaving ? JoinRefusal.Leaving
        : _view.IsMember ? JoinRefusal.AlreadyMember
        : _joining is not null ? JoinRefusal.Busy
        : null;

    private void OnJoinAccepted(JoinAccepted accepted)
    {
        if (_joining is not null) _joining = _joining with { Through = accepted.Peer };
    }

    private void OnJoinFailed(ClusterMessages.JoinFailed failed)
    {
        _joining?.Asker.Tell(failed);
        _joining = null;
    }

    // The first news of any member is the welcome: before it, a node hears of none.
    private void OnWelcome()
    {
        if (_joining is not { } joining) return;
        _joining = null;
        joining.Asker.Tell(joining.Joiner.IsNobody()
            ? new ClusterMessages.ClusterStarted($"{joining.Through}", WasMember: false)
            : new ClusterMessages.Joined($"{joining.Through}"));
        Context.Stop(joining.Joiner);
    }

    private void OnGetAliasConflict()
    {
        if (_taken is not null) Sender.Tell(_taken);
    }

    private void OnHello(ClusterMessages.Hello hello)
    {
        if (hello.Joining)
        {
            ClusterMessages.HelloRefused? refusal =
                JoinPolicy.Refusal(hello.Alias, Sender.Path.Address, _alias, _view.Known(), IsLeaving);
            Sender.Tell((object?)refusal ?? new ClusterMessages.HelloAck(_alias, Uid), Context.Parent);
        }
        else if (OnGreeting(hello.Alias, hello.Uid))
        {
            Sender.Tell(new ClusterMessages.HelloAck(_alias, Uid), Context.Parent);
        }
    }

    /// <returns>Whether it came from a member. Who is none yet in this node's eyes says hello again.</returns>
    private bool OnGreeting(string alias, long uid)
    {
        if (!Alias.IsValid(alias) || _view.Find(Sender.Path.Address, uid) is not { } member) return false;
        if (_view.Greet(member, alias, Sender))
        {
            // Whoever reads of it can have programs run there.
            OnChanged();
            Publish(NodeChange.Hello, member);
        }
        return true;
    }

    private void OnSayHello()
    {
        if (IsLeaving) return;
        foreach (Address address in _view.ToGreet())
        {
            Context.ActorSelection(NodeActor.PathAt(address))
                .Tell(new ClusterMessages.Hello(_alias, Uid, Joining: false), Context.Parent);
        }
    }

    private void OnMemberEvent(ClusterEvent.IMemberEvent happened)
    {
        Member member = happened.Member;
        bool isSelf = member.UniqueAddress.Equals(_cluster.SelfUniqueAddress);
        // At the end of this node the cluster takes leave of all members. The others have not gone.
        if (!isSelf && happened is ClusterEvent.MemberRemoved && _cluster.IsTerminated) return;
        ClusterMessages.NodeEvent? news =
            _view.StatusOf(member.UniqueAddress) != member.Status && ChangeOf(happened) is { } change
                ? News(change, member)
                : null;
        if (happened is ClusterEvent.MemberRemoved)
        {
            _view.Remove(member.UniqueAddress);
            Timers.Cancel(member.UniqueAddress);
        }
        else
        {
            _view.Set(member);
        }
        _isLeaving |= isSelf && member.Status is not (MemberStatus.Joining or MemberStatus.WeaklyUp or MemberStatus.Up);
        OnChanged();
        // Whoever hears of it can rely on what the node knows then.
        OnWelcome();
        if (news is not null) Context.System.EventStream.Publish(news);
        OnSayHello();
    }

    private void OnReachability(Member member, bool isReachable)
    {
        if (!_view.SetReachable(member.UniqueAddress, isReachable)) return;
        OnChanged();
        if (!isReachable) Timers.StartSingleTimer(member.UniqueAddress, new StillUnreachable(member), SilenceToTell);
        else if (Timers.IsTimerActive(member.UniqueAddress)) Timers.Cancel(member.UniqueAddress);
        else Publish(NodeChange.Reachable, member);
    }

    private void OnChanged()
    {
        KnownMember? holder = IsLeaving ? null : AliasConflict.LosesTo(_alias, _view.Known());
        bool isNews = holder is not null && _taken is null;
        if (holder is null) _taken = null;
        else if (isNews) _taken = new ClusterMessages.AliasTaken(_alias, $"{holder.Address}");
        Context.Parent.Tell(new NodesChanged(_view.Others(), RefusalOfPrograms()));
        // Whoever hears of it and then asks the node finds it so.
        if (isNews) PublishConflict(_taken!);
    }

    private void PublishConflict(ClusterMessages.AliasTaken taken)
    {
        _log.Error("The alias {0} is taken by {1}: this node takes no programs. Give it another one.",
            taken.Alias, taken.Holder);
        Context.System.EventStream.Publish(taken);
    }

    private NodeMessages.SpawnRefused? RefusalOfPrograms() =>
        IsLeaving ? new(SpawnRefusal.Leaving, _alias)
        : _taken is not null ? new(SpawnRefusal.AliasTaken, _taken.Holder)
        : null;

    private static NodeChange? ChangeOf(ClusterEvent.IMemberEvent happened) => happened switch
    {
        ClusterEvent.MemberJoined => NodeChange.Joining,
        ClusterEvent.MemberUp => NodeChange.Joined,
        ClusterEvent.MemberLeft => NodeChange.Leaving,
        ClusterEvent.MemberDowned => NodeChange.Downed,
        ClusterEvent.MemberRemoved { PreviousStatus: MemberStatus.Down } => NodeChange.Removed,
        ClusterEvent.MemberRemoved => NodeChange.Left,
        _ => null,
    };

    private void Publish(NodeChange change, Member member) => Context.System.EventStream.Publish(News(change, member));

    private ClusterMessages.NodeEvent News(NodeChange change, Member member) =>
        new(change, _view.NameOf(member), $"{member.Address}", $"{member.Status}");
}

/// <summary>Who else is in the cluster, and whether this node may take programs.</summary>
/// <param name="Nodes">The oldest first.</param>
/// <param name="Refusal">Why it may not.</param>
internal sealed record NodesChanged(ImmutableArray<OtherNode> Nodes, NodeMessages.SpawnRefused? Refusal)
{
    /// <summary>The node actor that decides for all; null if that is this node's own.</summary>
    public IActorRef? Oldest => Nodes.FirstOrDefault(node => node is { IsOlder: true, IsReachable: true })?.Node;
}
