using Akka.Actor;
using Iridium.Actors.Membership;

namespace Iridium.Actors.Routing;

/// <summary>Where requests enter: the NodeActors.</summary>
internal sealed class Routes(ClusterMembership membership, IClusterNetwork network)
{
    public const string NodeActorName = "node";

    public IActorRef LocalNode { get; set; } = ActorRefs.Nobody;

    /// <summary>This node's JobActor, if it has a store.</summary>
    public IActorRef LocalJobs { get; set; } = ActorRefs.Nobody;

    public IActorRef LocalRateLimits { get; set; } = ActorRefs.Nobody;

    public ICanTell NodeOf(Peer peer) =>
        peer.Profile.Id == membership.View.Self.Profile.Id ? LocalNode : network.NodeOf(peer);
}
