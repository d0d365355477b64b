using Akka.Actor;
using Iridium.Actors.Engine.Membership;

namespace Iridium.Actors.Engine.Routing;

/// <summary>Where requests enter: the NodeActors.</summary>
internal sealed class Routes(ClusterMembership membership, IClusterNetwork network)
{
    public const string NodeActorName = "node";

    public IActorRef LocalNode { get; set; } = ActorRefs.Nobody;

    /// <summary>This node's JobActor, if it has a store.</summary>
    public IActorRef LocalJobs { get; set; } = ActorRefs.Nobody;

    public IActorRef LocalRateLimits { get; set; } = ActorRefs.Nobody;

    /// <summary>This node's <see cref="RelayActor"/>, if it has a store.</summary>
    public IActorRef Relay { get; set; } = ActorRefs.Nobody;

    public void Send(Peer node, Request request, IActorRef sender)
    {
        if (node.IsRelayed)
            Relay.Tell(new RelayActor.Send(node.Profile.Id, request), ActorRefs.NoSender);
        else if (node.Profile.Id == membership.View.Self.Profile.Id)
            LocalNode.Tell(request, sender);
        else
            network.NodeOf(node).Tell(request, sender);
    }
}
