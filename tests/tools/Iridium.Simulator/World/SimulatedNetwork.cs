using Akka.Actor;
using Akka.Dispatch.SysMsg;

namespace Iridium.Simulator.World;

/// <summary>Carries messages between nodes, in place of Akka.Remote. It can lose, repeat and delay them.</summary>
internal sealed class SimulatedNetwork(Timeline timeline, Random random)
{
    private static readonly TimeSpan ResendInterval = TimeSpan.FromMilliseconds(500);

    private readonly Dictionary<(SimulatedNode From, SimulatedNode To), TimeSpan> _lastArrivals = [];
    private readonly List<(SimulatedNode Node, IInternalActorRef Watcher, RemoteRef Watched)> _watches = [];

    /// <summary>The probability that a message is lost, and also that it is repeated, and that it is delayed.</summary>
    public double FaultRate { get; set; }

    /// <summary>The faults of the network that are in effect.</summary>
    public List<Cut> Cuts { get; } = [];

    /// <summary>Whether a firewall has ever refused a connection to a process that may be running.</summary>
    public bool HasRefused { get; private set; }

    /// <summary>The number of messages that nodes have sent to each other.</summary>
    public long Messages { get; private set; }

    /// <summary>Returns whether packets pass in both directions, as a connection or a reply needs.</summary>
    public bool AreConnected(SimulatedNode one, SimulatedNode other) => Passes(one, other) && Passes(other, one);

    public bool IsRefusing(SimulatedNode from, SimulatedNode to)
    {
        bool isRefusing = to.RefusesNewConnections || Cuts.Exists(cut => cut.IsRefusing && cut.Blocks(from, to));
        HasRefused |= isRefusing;
        return isRefusing;
    }

    /// <summary>Returns the reference by which one node addresses an actor of a node, which can be itself.</summary>
    public IActorRef Address(SimulatedNode from, SimulatedNode owner, IActorRef actor) =>
        from == owner ? actor : new RemoteRef(this, from, owner, (IInternalActorRef)actor);

    /// <summary>Tells a node's actors that those which they watch on a removed member have terminated.</summary>
    public void NoteRemoved(SimulatedNode observer, SimulatedNode removed)
    {
        foreach (var watch in _watches.Where(watch => watch.Node == observer && watch.Watched.Owner == removed))
            watch.Watcher.SendSystemMessage(new DeathWatchNotification(watch.Watched, false, addressTerminated: true));
    }

    private bool Passes(SimulatedNode from, SimulatedNode to) =>
        !from.IsMachineLost && !to.IsMachineLost && !Cuts.Exists(cut => cut.Blocks(from, to));

    private void Send(SimulatedNode from, SimulatedNode to, Action deliver)
    {
        Messages++;
        if (!Passes(from, to) || random.Chance(FaultRate))
            return;
        if (random.Chance(FaultRate))
            to.Process.Post(random.Between(0.001, 20), deliver);
        to.Process.Post(random.Chance(FaultRate) ? random.Between(0.01, 5) : NextInOrder(from, to), deliver);
    }

    /// <summary>Akka.Remote repeats its system messages until they are acknowledged.</summary>
    private void SendReliably(SimulatedNode from, SimulatedNode to, Action deliver)
    {
        if (AreConnected(from, to))
            to.Process.Post(NextInOrder(from, to), deliver);
        else
            from.Process.Post(ResendInterval, () => SendReliably(from, to, deliver));
    }

    /// <summary>Returns the delay of a message that overtakes none before it.</summary>
    private TimeSpan NextInOrder(SimulatedNode from, SimulatedNode to)
    {
        TimeSpan arrival = timeline.Now + random.Between(0.0001, 0.005);
        TimeSpan previous = _lastArrivals.GetValueOrDefault((from, to));
        _lastArrivals[(from, to)] = arrival > previous ? arrival : previous;
        return _lastArrivals[(from, to)] - timeline.Now;
    }

    /// <summary>Translates a reference that one node passes to another.</summary>
    private IActorRef? Pass(SimulatedNode from, SimulatedNode to, IActorRef? actor) =>
        actor switch
        {
            null => null,
            RemoteRef remote => Address(to, remote.Owner, remote.Target),
            _ => Address(to, from, actor),
        };

    private void Transmit(SimulatedNode from, RemoteRef to, ISystemMessage message)
    {
        switch (message)
        {
            case Watch watch:
                _watches.Add((from, watch.Watcher, to));
                var watcher = (IInternalActorRef)Pass(from, to.Owner, watch.Watcher)!;
                SendReliably(from, to.Owner, () => to.Target.SendSystemMessage(new Watch(to.Target, watcher)));
                break;
            case DeathWatchNotification death:
                var notification = new DeathWatchNotification(Pass(from, to.Owner, death.Actor), true, false);
                SendReliably(from, to.Owner, () => to.Target.SendSystemMessage(notification));
                break;
        }
    }

    /// <summary>An actor of another node. It has that actor's path, and so equals all other references to it.</summary>
    private sealed class RemoteRef(
        SimulatedNetwork network,
        SimulatedNode holder,
        SimulatedNode owner,
        IInternalActorRef target
    ) : MinimalActorRef
    {
        public SimulatedNode Owner => owner;

        public IInternalActorRef Target => target;

        public override ActorPath Path => target.Path;

        public override IActorRefProvider Provider => throw new NotSupportedException();

        public override void SendSystemMessage(ISystemMessage message) => network.Transmit(holder, this, message);

        protected override void TellInternal(object message, IActorRef sender)
        {
            IActorRef? passed = network.Pass(holder, owner, sender);
            network.Send(holder, owner, () => target.Tell(message, passed));
        }
    }
}
