using System.Runtime.Serialization;
using Akka.Actor;
using Akka.Event;
using Iridium.Actors.Engine.Diagnostics;
using Iridium.Actors.Engine.Membership;
using Iridium.Actors.Engine.Protocol;
using Iridium.Actors.Engine.Store;
using Microsoft.Extensions.Logging;

namespace Iridium.Actors.Engine.Routing;

/// <summary>
/// Exchanges requests and replies with the <see cref="ClusterView.Relayed"/> nodes, through the store. Its
/// <see cref="RelayMachine"/> decides when.
/// </summary>
/// <remarks>
/// Each such node has a child here, which is the sender of its messages. So whoever replies, on any member, replies to
/// that child, and neither programs nor transmitters know how a message has traveled.
/// </remarks>
internal sealed class RelayActor : ReceiveActor, IWithTimers, IRelayHost
{
    private readonly Parts _parts;
    private readonly RelayMachine _machine;
    private readonly IridiumSerializer _serializer = new((ExtendedActorSystem)Context.System);
    private readonly Dictionary<long, IActorRef> _peers = [];

    public RelayActor(Parts parts)
    {
        _parts = parts;
        _machine = new RelayMachine(this);
        Receive<Send>(OnSend);
        Receive<Fetched>(OnFetched);
        Receive<Written>(written => _machine.OnWritten(written.Tenant, written.Bytes));
        Receive<PollDue>(_ => _machine.OnPollDue());
        Receive<Read>(OnRead);
        Receive<Polled>(polled => _machine.OnPolled(polled.HasMessages));
        Receive<ClusterView>(OnClusterChanged);
    }

    public sealed record Parts(
        StoreSession Session,
        ClusterMembership Membership,
        Routes Routes,
        Transmitter Transmitter,
        ILogger Logger
    );

    /// <param name="Node">The recipient's id.</param>
    public sealed record Send(long Node, IIridiumMessage Message);

    private sealed record Written(string Tenant, int Bytes);

    /// <param name="Whole">Null if the reply could not be fetched.</param>
    private sealed record Fetched(long Node, Written Room, Reply? Whole);

    private sealed record PollDue;

    private sealed record Read(ProgramStore Store, IReadOnlyList<MessagePiece> Messages);

    private sealed record Polled(bool HasMessages);

    public ITimerScheduler Timers { get; set; } = null!;

    bool IRelayHost.HasPeers => !_parts.Membership.View.Relayed.IsEmpty;

    long IRelayHost.Milliseconds => _parts.Session.Store?.Database.Environment.Milliseconds ?? 0;

    private long NodeId => _parts.Membership.View.Self.Profile.Id;

    protected override void PreStart()
    {
        Context.System.EventStream.Subscribe<ClusterView>(Self);
        _machine.OnPollDue();
    }

    private static string TenantOf(IIridiumMessage message) =>
        message switch
        {
            Request request => request.Program.Tenant,
            Reply reply => reply.Tenant,
            Deactivated deactivated => deactivated.Program.Tenant,
            _ => "",
        };

    private void OnSend(Send send)
    {
        string tenant = TenantOf(send.Message);
        if (_parts.Session.Store is not { } store || !_machine.HasRoom(tenant))
            return;
        if (send.Message is Reply { Body: LargeBody large })
        {
            Fetch(send.Node, tenant, large);
            return;
        }
        Coverage.Reach(RareBranch.MessageRelayed);
        byte[] data = _serializer.Encode(send.Message);
        _machine.OnWriting(tenant, data.Length);
        var written = new Written(tenant, data.Length);
        // The store's session reports outages, and the sender of a request repeats it.
        store
            .Messages.WriteAsync(tenant, NodeId, send.Node, data)
            .PipeTo(Self, success: () => written, failure: _ => written);
    }

    /// <summary>Gets a large reply from the member that has sent it, because the standby cannot.</summary>
    private void Fetch(long node, string tenant, LargeBody large)
    {
        _machine.OnWriting(tenant, large.Length);
        LargeBodies
            .Of(Context.System)
            .FetchAsync<Reply>(large)
            .PipeTo(Self, success: whole => new Fetched(node, new Written(tenant, large.Length), whole));
    }

    private void OnFetched(Fetched fetched)
    {
        _machine.OnWritten(fetched.Room.Tenant, fetched.Room.Bytes);
        if (fetched.Whole is { } reply)
            OnSend(new Send(fetched.Node, reply));
    }

    private void OnRead(Read read)
    {
        if (read.Messages.Count == 0)
        {
            _machine.OnPolled(hasMessages: false);
            return;
        }
        read.Store.Messages.DeleteAsync([.. read.Messages.Select(message => message.Number)])
            .PipeTo(Self, success: () => new Polled(HasMessages: true), failure: _ => new Polled(HasMessages: false));
        foreach (MessagePiece piece in read.Messages)
        {
            if (_machine.OnPiece(piece) is { } whole)
                Deliver(piece.Sender, whole);
        }
    }

    private void Deliver(long sender, byte[] whole)
    {
        object message;
        try
        {
            message = _serializer.FromBinary(whole, typeof(IIridiumMessage));
        }
        catch (SerializationException unknown)
        {
            _parts.Logger.OperationFailed(unknown, "Reading a message of another node from the store");
            return;
        }
        IActorRef peer = PeerOf(sender);
        if (message is Request)
        {
            _parts.Routes.LocalNode.Tell(message, peer);
            return;
        }
        // A transmitter ignores what is not about its own requests.
        foreach (IActorRef transmitter in _parts.Transmitter.Actors)
            transmitter.Tell(message, peer);
    }

    private IActorRef PeerOf(long node)
    {
        if (!_peers.TryGetValue(node, out IActorRef? peer))
        {
            peer = Context.ActorOf(Props.Create(() => new PeerActor(node)));
            _peers.Add(node, peer);
        }
        return peer;
    }

    private void OnClusterChanged(ClusterView view)
    {
        foreach (long gone in _peers.Keys.Except(view.Relayed.Select(peer => peer.Profile.Id)).ToArray())
        {
            Context.Stop(_peers[gone]);
            _peers.Remove(gone);
        }
        _machine.OnPollDue();
    }

    void IRelayHost.Poll()
    {
        var nothing = new Polled(HasMessages: false);
        if (_parts.Session.Store is { } store)
            store
                .Messages.ReadAsync(NodeId)
                .PipeTo(Self, success: page => new Read(store, page), failure: _ => nothing);
        else
            Self.Tell(nothing);
    }

    void IRelayHost.SchedulePoll(TimeSpan delay) => Timers.StartSingleTimer(nameof(PollDue), new PollDue(), delay);

    /// <summary>Stands for the actors of one other node.</summary>
    private sealed class PeerActor : ReceiveActor
    {
        public PeerActor(long node) =>
            Receive<IIridiumMessage>(message => Context.Parent.Tell(new Send(node, message)));
    }
}
