using Akka.Actor;
using Akka.Cluster.Sharding;
using Iridium.Actors.Protocol;

namespace Iridium.Actors.Sharding;

/// <summary>
/// The parent of the <see cref="ProgramEntity"/>s on a node without a cluster, in place of the shard region. In a
/// cluster, it takes the requests that the shard region has not delivered.
/// </summary>
internal sealed class LocalRegion : ReceiveActor
{
    private readonly Dictionary<ProgramId, IActorRef> _entities = [];
    private readonly Dictionary<IActorRef, ProgramId> _programs = [];

    public LocalRegion(Props entities)
    {
        Receive<Request>(request =>
        {
            if (!_entities.TryGetValue(request.Program, out IActorRef? entity))
            {
                entity = Context.ActorOf(entities);
                _entities.Add(request.Program, entity);
                _programs.Add(entity, request.Program);
            }
            entity.Forward(request);
        });
        Receive<Passivate>(passivate =>
        {
            if (_programs.Remove(Sender, out ProgramId? program))
                _entities.Remove(program);
            Sender.Tell(passivate.StopMessage);
        });
    }
}
