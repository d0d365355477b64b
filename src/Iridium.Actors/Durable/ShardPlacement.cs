using System.Collections.Immutable;
using Akka.Actor;
using Akka.Cluster;
using Akka.Cluster.Sharding;

namespace Iridium.Actors;

/// <summary>Gives a new shard to the node with the fewest, and of several to the youngest: the oldest has the most
/// other work, and often somebody who types there. Which shards move later is for Akka.NET's own strategy to
/// say.</summary>
internal sealed class ShardPlacement(IShardAllocationStrategy standard) : IActorSystemDependentAllocationStrategy
{
    private Cluster? _cluster;

    public void Start(ActorSystem system)
    {
        _cluster = Cluster.Get(system);
        (standard as IActorSystemDependentAllocationStrategy)?.Start(system);
    }

    public Task<IActorRef> AllocateShard(
        IActorRef requester, string shardId, IImmutableDictionary<IActorRef, IImmutableList<string>> regions)
    {
        Dictionary<Address, Member> members = _cluster!.State.Members.ToDictionary(member => member.Address);
        IActorRef? best = regions
            .Select(region => (
                Region: region.Key, Shards: region.Value.Count,
                Member: members.GetValueOrDefault(AddressOf(region.Key))))
            .Where(one => one.Member?.Status is MemberStatus.Up)
            .OrderByDescending(one => one.Member!.AppVersion)
            .ThenBy(one => one.Shards)
            .ThenByDescending(one => one.Member, Member.AgeOrdering)
            .Select(one => one.Region)
            .FirstOrDefault();
        return best is null ? standard.AllocateShard(requester, shardId, regions) : Task.FromResult(best);
    }

    public Task<IImmutableSet<string>> Rebalance(
        IImmutableDictionary<IActorRef, IImmutableList<string>> regions, IImmutableSet<string> moving) =>
        standard.Rebalance(regions, moving);

    private Address AddressOf(IActorRef region) =>
        region.Path.Address.HasLocalScope ? _cluster!.SelfAddress : region.Path.Address;
}
