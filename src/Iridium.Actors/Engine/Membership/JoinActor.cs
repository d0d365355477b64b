using System.Collections.Immutable;
using Akka.Actor;
using Akka.Remote;
using Iridium.Actors.Engine.Protocol;

namespace Iridium.Actors.Engine.Membership;

/// <summary>Joins a peer's cluster, or tells the membership actor why it cannot.</summary>
/// <remarks>
/// <code>
///   Hello, repeated --HelloAck--> Cluster.Join, repeated --this node is a member--> stopped by the parent
///     |--HelloRejected, connection refused, timeout--> Failed; nothing was changed
/// </code>
/// A peer that is not an Iridium node has no guardian to reply. Identify detects that, and the peer is joined without a
/// handshake. The join is repeated because the first attempt of a restarted node only removes its previous incarnation.
/// </remarks>
internal sealed class JoinActor : ReceiveActor, IWithTimers
{
    private const string SystemProbe = "actor system";

    private readonly NodeOptions _options;
    private readonly NodeProfile _profile;
    private readonly MembershipActor.JoinCluster _join;
    private readonly TimeSpan _timeout;
    private readonly Akka.Cluster.Cluster _cluster = Akka.Cluster.Cluster.Get(Context.System);
    private readonly HashSet<Address> _refused = [];
    private Queue<Address> _peers = [];
    private Address? _accepted;

    public JoinActor(NodeOptions options, NodeProfile profile, MembershipActor.JoinCluster join)
    {
        _options = options;
        _profile = profile;
        _join = join;
        _timeout = join.Timeout < options.JoinTimeout ? join.Timeout.Value : options.JoinTimeout;
        Receive<PeersFound>(OnPeers);
        Receive<HelloAck>(_ => Join(Sender.Path.Address));
        Receive<HelloRejected>(OnRejected);
        Receive<ActorIdentity>(OnIdentity);
        Receive<AssociationErrorEvent>(OnConnectionError);
        Receive<Retry>(_ => OnRetry());
        Receive<TryNext>(_ => OnTryNext());
        Receive<TimedOut>(_ => Fail(JoinFailure.TimedOut, Endpoint));
    }

    /// <summary>The peer has no objection; Akka.Cluster's own handshake remains.</summary>
    public sealed record Accepted(Address Peer);

    public sealed record Failed(JoinFailure Reason, string Detail);

    private sealed record PeersFound(ImmutableArray<string> Hosts);

    private sealed record Retry;

    private sealed record TryNext;

    private sealed record TimedOut;

    public ITimerScheduler Timers { get; set; } = null!;

    private string AddressHost => _join.Host.Contains(':') ? $"[{_join.Host}]" : _join.Host;

    private string Endpoint => $"{AddressHost}:{_join.Port}";

    protected override void PreStart()
    {
        Context.System.EventStream.Subscribe(Self, typeof(AssociationErrorEvent));
        Timers.StartPeriodicTimer("retry", new Retry(), _options.HelloInterval);
        Timers.StartSingleTimer("timeout", new TimedOut(), _timeout);
        if (_join.IsExact)
            Self.Tell(new PeersFound([AddressHost]));
        else
            PeerHosts.FindAsync(_join.Host).PipeTo(Self, success: hosts => new PeersFound(hosts));
    }

    protected override void PostStop() => Context.System.EventStream.Unsubscribe(Self);

    private void OnPeers(PeersFound found)
    {
        Address self = _cluster.SelfAddress;
        _peers = new(found.Hosts.Select(host => new Address(self.Protocol, self.System, host, _join.Port)));
        if (_peers.Count == 0)
        {
            Fail(JoinFailure.CannotConnect, $"{Endpoint} (there is no such host)");
        }
        else if (_peers.Contains(self))
        {
            Fail(JoinFailure.InvalidEndpoint, Endpoint);
        }
        else
        {
            // The most likely name gets half of the time, because a busy machine can take seconds to reply.
            Timers.StartPeriodicTimer("next", new TryNext(), _timeout / 2, _timeout / 2 / _peers.Count);
            SendHello(_peers.Peek());
        }
    }

    private void SendHello(Address peer)
    {
        ActorSelection guardian = Context.ActorSelection(ClusterMembership.GuardianAt(peer));
        guardian.Tell(new Hello(_profile, _cluster.SelfUniqueAddress.Uid, IsJoining: true));
        guardian.Tell(new Identify($"{peer}"));
    }

    private void OnRetry()
    {
        if (_accepted is not null)
        {
            _cluster.Join(_accepted);
            return;
        }
        // An address that refused the connection may accept it now: two nodes are often started together.
        foreach (Address peer in _peers.Take(1).Union(_refused))
            SendHello(peer);
    }

    private void OnTryNext()
    {
        _peers.Enqueue(_peers.Dequeue());
        OnRetry();
    }

    // An unreachable address has no guardian either. Only a reply from /user proves that an actor system is there.
    private void OnIdentity(ActorIdentity identity)
    {
        if (_accepted is not null)
            return;
        bool isSystem = SystemProbe.Equals(identity.MessageId);
        if (identity.Subject is not null && isSystem)
        {
            Join(identity.Subject.Path.Address);
        }
        else if (identity.Subject is null && !isSystem)
        {
            Address peer = _peers.First(peer => $"{peer}".Equals(identity.MessageId));
            Context.ActorSelection(new RootActorPath(peer) / "user").Tell(new Identify(SystemProbe));
        }
    }

    private void Join(Address peer)
    {
        // A busy peer may have used most of the time to reply, and giving up now would abandon a join that is about to
        // succeed.
        if (_accepted is null)
            Timers.StartSingleTimer("timeout", new TimedOut(), _timeout);
        _accepted = peer;
        Context.Parent.Tell(new Accepted(peer));
        _cluster.Join(peer);
    }

    private void OnRejected(HelloRejected rejected) =>
        Fail(rejected.Reason, rejected.Reason == JoinFailure.AliasTaken ? rejected.Detail : Endpoint);

    private void OnConnectionError(AssociationErrorEvent error)
    {
        if (_accepted is not null || !_peers.Contains(error.RemoteAddress))
            return;
        if (!_refused.Add(error.RemoteAddress))
            return;
        if (_refused.Count == _peers.Count)
            Fail(JoinFailure.CannotConnect, Endpoint + Describe(error.Cause));
        else if (_peers.Peek().Equals(error.RemoteAddress))
            SendHelloToNext();
    }

    private void SendHelloToNext()
    {
        while (_refused.Contains(_peers.Peek()))
            _peers.Enqueue(_peers.Dequeue());
        SendHello(_peers.Peek());
    }

    private void Fail(JoinFailure reason, string detail)
    {
        Context.Parent.Tell(new Failed(reason, detail));
        Context.Stop(Self);
    }

    // Transports wrap the socket's error in different ways, but all keep the operating system's message.
    private static string Describe(Exception? cause)
    {
        for (; cause is not null; cause = cause.InnerException)
        {
            if (Mentions("refused"))
                return " (connection refused)";
            if (Mentions("unreachable") || Mentions("no route"))
                return " (no route to that host)";
        }
        return "";

        bool Mentions(string words) => cause.Message.Contains(words, StringComparison.OrdinalIgnoreCase);
    }
}
