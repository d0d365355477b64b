using Akka.Actor;
using Iridium.Actors.Cluster;

namespace Iridium.Actors.Delivery;

/// <summary>Where requests enter: the parent of the programs' entities, and the NodeActors.</summary>
/// <param name="remoteNodeOf">Returns the NodeActor of another member.</param>
internal sealed class Routes(ActorSystem system, Membership membership, Func<Peer, ICanTell> remoteNodeOf)
{
    public const string NodeActorName = "node";

    private volatile IActorRef? _entities;

    /// <summary>Published on the event stream when pending requests may now succeed.</summary>
    public sealed record Changed;

    public IActorRef LocalNode { get; set; } = ActorRefs.Nobody;

    /// <summary>The parent of entities on this node that do not depend on sharding.</summary>
    public IActorRef LocalEntities { get; set; } = ActorRefs.Nobody;

    /// <summary>This node's JobActor, if it has a store.</summary>
    public IActorRef LocalJobs { get; set; } = ActorRefs.Nobody;

    /// <summary>
    /// The shard region, or <see cref="LocalEntities"/> on a node without a cluster; null while the node is joining.
    /// </summary>
    public IActorRef? Entities
    {
        get => _entities;
        set
        {
            _entities = value;
            system.EventStream.Publish(new Changed());
        }
    }

    public ICanTell NodeOf(Peer peer) =>
        peer.Profile.Id == membership.View.Self.Profile.Id ? LocalNode : remoteNodeOf(peer);
}
