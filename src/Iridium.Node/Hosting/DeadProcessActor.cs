using Akka.Actor;
using Akka.Cluster;
using Akka.Event;

namespace Iridium.Node.Hosting;

/// <summary>Asks the hosts of unreachable nodes whether their processes are gone, and removes those that are. What
/// cannot be proved (a cut, a pause, a dead machine) is left to the split-brain resolver.</summary>
internal sealed class DeadProcessActor : ReceiveActor, IWithTimers
{
    private readonly Cluster _cluster = Cluster.Get(Context.System);
    private readonly ILoggingAdapter _log = Context.GetLogger();
    private readonly HashSet<Member> _unreachable = [];

    public DeadProcessActor()
    {
        Receive<ClusterEvent.UnreachableMember>(silent => OnUnreachable(silent.Member));
        Receive<ClusterEvent.ReachableMember>(heard => _unreachable.Remove(heard.Member));
        Receive<ClusterEvent.MemberRemoved>(removed => _unreachable.Remove(removed.Member));
        Receive<AskHosts>(_ => OnAskHosts());
        Receive<Answered>(OnAnswered);
    }

    private sealed record AskHosts;

    private sealed record Answered(Member Member, PortAnswer Answer);

    public ITimerScheduler Timers { get; set; } = null!;

    protected override void PreStart() => _cluster.Subscribe(
        Self, ClusterEvent.SubscriptionInitialStateMode.InitialStateAsEvents,
        typeof(ClusterEvent.IReachabilityEvent), typeof(ClusterEvent.MemberRemoved));

    protected override void PostStop() => _cluster.Unsubscribe(Self);

    private void OnUnreachable(Member member)
    {
        _unreachable.Add(member);
        OnAskHosts();
    }

    private void OnAskHosts()
    {
        foreach (Member member in _unreachable)
            PortProbe.Ask(member.Address).PipeTo(Self, success: answer => new Answered(member, answer));
        if (_unreachable.Count > 0) Timers.StartSingleTimer(nameof(AskHosts), new AskHosts(), PortProbe.Timeout);
    }

    private void OnAnswered(Answered answered)
    {
        Member member = answered.Member;
        ClusterEvent.CurrentClusterState state = _cluster.State;
        if (!_unreachable.Contains(member) || !DeadProcessRule.MayRemove(
            answered.Answer, state.Members.Count(IsForGood), state.Unreachable.Count(IsForGood))) return;
        _unreachable.Remove(member);
        _log.Warning("The process of {0} has ended: nobody listens on its port. It is removed.", member.Address);
        _cluster.Down(member.Address);
    }

    private static bool IsForGood(Member member) => member.Status is MemberStatus.Up or MemberStatus.Leaving;
}
