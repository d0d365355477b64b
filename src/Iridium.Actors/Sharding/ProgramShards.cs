using System.Collections.Immutable;
using Akka.Actor;
using Akka.Cluster;
using Akka.Cluster.Sharding;
using Akka.Configuration;
using Iridium.Actors.Protocol;

namespace Iridium.Actors.Sharding;

/// <summary>
/// Spreads the <see cref="ProgramEntity"/>s, and with them new activations, over the cluster with
/// Akka.Cluster.Sharding.
/// </summary>
internal static class ProgramShards
{
    private const string Name = "programs";

    /// <summary>Ten for each node of a cluster of ten. It cannot change while a cluster runs.</summary>
    private const int Shards = 100;

    /// <summary>These apply to this region only, and leave the application's own sharding as it is.</summary>
    private static readonly Config Settings = ConfigurationFactory.ParseString(
        """
        state-store-mode = ddata
        remember-entities = off
        # An entity passivates with its VmActor.
        passivate-idle-entity-after = off
        # By default all of up to five nodes must reply, so one that is starting would delay a shard's first program.
        # Two entities for one program are harmless: the catalog names its owner.
        distributed-data.majority-min-cap = 1
        updating-state-timeout = 1s
        coordinator-failure-backoff = 500ms
        """
    );

    /// <param name="role">The role of the members that run Iridium; empty for all.</param>
    public static Task<IActorRef> StartAsync(ActorSystem system, Props entities, string role)
    {
        // This comes first, because it adds the defaults to the configuration.
        ClusterSharding sharding = ClusterSharding.Get(system);
        Config config = Settings.WithFallback(system.Settings.Config.GetConfig("akka.cluster.sharding"));
        var settings = ClusterShardingSettings.Create(
            config,
            system.Settings.Config.GetConfig(config.GetString("coordinator-singleton"))
        );
        if (role.Length > 0)
            settings = settings.WithRole(role);
        return sharding.StartAsync(
            Name,
            _ => entities,
            settings,
            new ByProgram(),
            new YoungestFirst(sharding.DefaultShardAllocationStrategy(settings)),
            PoisonPill.Instance
        );
    }

    private sealed class ByProgram() : HashCodeMessageExtractor(Shards)
    {
        public override string? EntityId(object message) =>
            message is Request { Program: var program } ? $"{program.Tenant}:{program.Name}" : null;
    }

    /// <summary>
    /// Gives a new shard to the node with the fewest, and among equals to the youngest: the oldest runs the coordinator
    /// and the scheduler. Rebalancing is left to Akka.NET's strategy.
    /// </summary>
    private sealed class YoungestFirst(IShardAllocationStrategy standard) : IActorSystemDependentAllocationStrategy
    {
        private Akka.Cluster.Cluster? _cluster;

        public void Start(ActorSystem system)
        {
            _cluster = Akka.Cluster.Cluster.Get(system);
            (standard as IActorSystemDependentAllocationStrategy)?.Start(system);
        }

        public Task<IActorRef> AllocateShard(
            IActorRef requester,
            string shardId,
            IImmutableDictionary<IActorRef, IImmutableList<string>> regions
        )
        {
            ClusterEvent.CurrentClusterState state = _cluster!.State;
            IActorRef? best = regions
                .Select(region =>
                    (
                        Region: region.Key,
                        Shards: region.Value.Count,
                        Member: state.Members.LastOrDefault(member => member.Address == AddressOf(region.Key))
                    )
                )
                .Where(one => one.Member is { Status: MemberStatus.Up } member && !state.Unreachable.Contains(member))
                .OrderByDescending(one => one.Member!.AppVersion)
                .ThenBy(one => one.Shards)
                .ThenByDescending(one => one.Member, Member.AgeOrdering)
                .Select(one => one.Region)
                .FirstOrDefault();
            return best is null ? standard.AllocateShard(requester, shardId, regions) : Task.FromResult(best);
        }

        public Task<IImmutableSet<string>> Rebalance(
            IImmutableDictionary<IActorRef, IImmutableList<string>> regions,
            IImmutableSet<string> moving
        ) => standard.Rebalance(regions, moving);

        private Address AddressOf(IActorRef region) =>
            region.Path.Address.HasLocalScope ? _cluster!.SelfAddress : region.Path.Address;
    }
}
