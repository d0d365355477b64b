using Akka.Actor;
using Akka.Cluster;
using Akka.Event;
using Akka.Remote;

namespace Iridium.Actors.Cluster;

/// <summary>
/// Probes the port of a member that has dropped a connection or is unreachable, and downs the member if its process is
/// dead. What a probe cannot prove (a partition, a pause, a lost machine) is left to the split-brain resolver.
/// </summary>
internal sealed class DeadProcessActor : ReceiveActor, IWithTimers
{
    /// <summary>
    /// A dying process can close its connections before its listening socket, so one probe is not enough.
    /// </summary>
    private const int ProbesAfterDisconnect = 4;

    private static readonly TimeSpan DisconnectProbeInterval = TimeSpan.FromMilliseconds(50);

    private readonly Akka.Cluster.Cluster _cluster = Akka.Cluster.Cluster.Get(Context.System);
    private readonly ILoggingAdapter _log = Context.GetLogger();
    private readonly Dictionary<Address, int> _probesLeft = [];

    /// <summary>The cluster's state shows a member as Down only after a delay.</summary>
    private readonly HashSet<UniqueAddress> _downed = [];

    private bool _isProbing;

    public DeadProcessActor()
    {
        Receive<DisassociatedEvent>(disassociated => Suspect(disassociated.RemoteAddress));
        Receive<AssociationErrorEvent>(error => Suspect(error.RemoteAddress));
        Receive<ClusterEvent.UnreachableMember>(unreachable => Suspect(unreachable.Member.Address));
        Receive<Probe>(_ => OnProbe());
        Receive<Probed>(OnProbed);
    }

    private sealed record Probe : IDeadLetterSuppression;

    private sealed record Probed(Dictionary<UniqueAddress, PortStatus> Ports) : IDeadLetterSuppression;

    public ITimerScheduler Timers { get; set; } = null!;

    private IEnumerable<Member> Others =>
        _cluster.State.Members.Where(member =>
            !member.Address.Equals(_cluster.SelfAddress)
            && member.Status is not (MemberStatus.Down or MemberStatus.Exiting)
            && !_downed.Contains(member.UniqueAddress)
        );

    protected override void PreStart()
    {
        _cluster.Subscribe(
            Self,
            ClusterEvent.SubscriptionInitialStateMode.InitialStateAsEvents,
            typeof(ClusterEvent.UnreachableMember)
        );
        Context.System.EventStream.Subscribe(Self, typeof(DisassociatedEvent));
        Context.System.EventStream.Subscribe(Self, typeof(AssociationErrorEvent));
    }

    protected override void PostStop()
    {
        _cluster.Unsubscribe(Self);
        Context.System.EventStream.Unsubscribe(Self);
    }

    private static bool IsDead(PortStatus status) => status is PortStatus.Refused or PortStatus.RefusedLocally;

    /// <summary>
    /// Probes the suspects and, if one refuses, all other members. The failure detector is too slow to tell whether
    /// this node still has a majority: in a partition that resets connections, a lone node would down the others one by
    /// one.
    /// </summary>
    private static async Task<Probed> ProbeAsync(Member[] suspects, Member[] others)
    {
        PortStatus[] first = await Task.WhenAll(suspects.Select(member => PortProbe.ProbeAsync(member.Address)))
            .ConfigureAwait(false);
        if (!first.Any(IsDead))
            return new Probed([]);
        PortStatus[] rest = await Task.WhenAll(others.Select(member => PortProbe.ProbeAsync(member.Address)))
            .ConfigureAwait(false);
        return new Probed(
            suspects.Concat(others).Select(member => member.UniqueAddress).Zip(first.Concat(rest)).ToDictionary()
        );
    }

    private void Suspect(Address address)
    {
        if (!Others.Any(member => member.Address.Equals(address)))
            return;
        _probesLeft[address] = ProbesAfterDisconnect;
        OnProbe();
    }

    private void OnProbe()
    {
        if (_isProbing || _cluster.IsTerminated)
            return;
        ILookup<bool, Member> members = Others.ToLookup(member =>
            IsUnreachable(member) || _probesLeft.ContainsKey(member.Address)
        );
        foreach (Address address in _probesLeft.Keys.ToArray())
        {
            _probesLeft[address]--;
            if (_probesLeft[address] == 0)
                _probesLeft.Remove(address);
        }
        if (!members.Contains(true))
            return;
        _isProbing = true;
        ProbeAsync([.. members[true]], [.. members[false]]).PipeTo(Self, failure: _ => new Probed([]));
    }

    private void OnProbed(Probed probed)
    {
        _isProbing = false;
        if (_cluster.IsTerminated)
            return;
        Member[] voters =
        [
            .. _cluster.State.Members.Where(member => member.Status is MemberStatus.Up or MemberStatus.Leaving),
        ];
        int alive = voters.Count(member =>
            member.UniqueAddress.Equals(_cluster.SelfUniqueAddress)
            || StatusOf(member) == PortStatus.Open && !IsUnreachable(member)
        );
        foreach (
            Member member in Others.Where(member => DeadProcessRule.CanDown(StatusOf(member), voters.Length, alive))
        )
        {
            // A leaving member closes its port as part of a graceful exit, which gossip is about to report.
            if (member.Status != MemberStatus.Leaving || IsUnreachable(member))
                Down(member);
        }
        Timers.StartSingleTimer(
            nameof(Probe),
            new Probe(),
            _probesLeft.Count > 0 ? DisconnectProbeInterval : PortProbe.Timeout
        );

        PortStatus StatusOf(Member member) => probed.Ports.GetValueOrDefault(member.UniqueAddress);
    }

    private bool IsUnreachable(Member member) => _cluster.State.Unreachable.Contains(member);

    private void Down(Member member)
    {
        _downed.IntersectWith(_cluster.State.Members.Select(other => other.UniqueAddress));
        _downed.Add(member.UniqueAddress);
        _log.Warning(
            "The process of {0} has ended: nothing listens on its port. The member is downed.",
            member.Address
        );
        // The leader removes a downed member only once it is unreachable, which takes the failure detector over a
        // second. Akka.Cluster marks a quarantined member as terminated at once. That is not documented, so
        // FastFailoverTests checks it.
        Context.System.EventStream.Publish(new QuarantinedEvent(member.Address, member.UniqueAddress.Uid));
        _cluster.Down(member.Address);
    }
}
