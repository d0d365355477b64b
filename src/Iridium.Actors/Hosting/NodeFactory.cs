using System.Globalization;
using Akka.Actor;
using Iridium.Actors.Client;
using Iridium.Actors.Cluster;
using Iridium.Actors.Delivery;
using Iridium.Actors.HostModules;
using Iridium.Actors.Node;
using Iridium.Actors.Persistence;
using Iridium.Actors.Protocol;
using Iridium.Actors.Sharding;
using Iridium.Actors.Workers;
using Iridium.Palladium;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;

namespace Iridium.Actors.Hosting;

/// <param name="Store">Null if the options name none. The node disposes it when it shuts down.</param>
internal sealed record ConfiguredStore(IProgramStore? Store);

/// <summary>How a node reaches the other members: through Akka.Cluster, or through the simulator's network.</summary>
/// <param name="AwaitsCluster">Whether the node joins a cluster by itself.</param>
/// <param name="Outboxes">The number of its <see cref="OutboxActor"/>s.</param>
/// <param name="NodeOf">Returns the NodeActor of another member.</param>
/// <param name="StartShards">Returns the region that passes requests to the given entities, on any node.</param>
internal sealed record ClusterBinding(
    Membership Membership,
    bool AwaitsCluster,
    int Outboxes,
    Func<Peer, ICanTell> NodeOf,
    Func<Props, Task<IActorRef>> StartShards
);

/// <summary>Assembles a node in an actor system, and arranges its graceful shutdown.</summary>
internal sealed class NodeFactory(
    IridiumOptions options,
    HostFunctions host,
    NodeAccessor accessor,
    ILogger logger,
    IServiceProvider services
)
{
    /// <summary>What the actor system must know by name.</summary>
    public static string Hocon =>
        string.Create(
            CultureInfo.InvariantCulture,
            $$"""
            akka.actor {
              serializers.iridium = "{{NameOf<IridiumSerializer>()}}"
              serialization-bindings { "{{NameOf<IIridiumMessage>()}}" = iridium }
              serialization-identifiers { "{{NameOf<IridiumSerializer>()}}" = {{IridiumSerializer.Id}} }
            }
            """
        );

    public void Start(ActorSystem system)
    {
        var membership = new Membership(system, options.Node, host.Names);
        IProgramStore? store = services.GetRequiredService<ConfiguredStore>().Store;
        StoreMembership? registration = StoreMembershipExtensions.IsEnabled(system)
            ? Register(system, membership, store)
            : null;
        var cluster = new ClusterBinding(
            membership,
            AwaitsCluster: membership.HasClustering && (registration is not null || JoinsByItself(system)),
            Outboxes: Math.Clamp(Environment.ProcessorCount / 2, 1, 8),
            peer => system.ActorSelection(Membership.GuardianAt(peer.Address) / Routes.NodeActorName),
            entities => Task.Run(() => ProgramShards.StartAsync(system, entities, options.Node.Role))
        );
        NodeServices node = Start(system, cluster);
        system.RegisterOnTermination(node.Workers.Dispose);
        AddShutdownTasks(system, node, registration);
        if (options.Isolation.Confinement == Confinement.Required)
            RequireConfinement(node);
        registration?.Start();
    }

    /// <summary>Builds the node's services, each from those that it needs, and starts its actors.</summary>
    public NodeServices Start(ActorSystem system, ClusterBinding cluster)
    {
        Membership membership = cluster.Membership;
        NodeEnvironment environment = accessor.Environment;
        long id = membership.View.Self.Profile.Id;
        long budget = options.Node.EffectiveMemoryBudgetBytes;
        IProgramStore? store = services.GetRequiredService<ConfiguredStore>().Store;
        var lease = new LeaseOptions(
            id,
            store?.Description ?? "",
            cluster.AwaitsCluster,
            !membership.HasClustering,
            logger
        );
        var session = new StoreSession(store, lease, membership, environment);
        var clock = new ClusterClock(services.GetService<TimeProvider>(), environment);
        var outbox = new Outbox(id, cluster.Outboxes, environment)
        {
            LatestDeletion = new LatestDeletion(() => session.Store),
        };
        var catalog = new ProgramCatalog(session);
        var reader = new StoreReader(session, membership, catalog, outbox, options, environment.Time);
        var tenants = new TenantRegistry(system, session, reader, options, environment);
        catalog.Tenants = tenants;
        var hosts = new TenantHosts(
            host,
            [.. services.GetServices<ITenantHostFunctions>()],
            services.GetRequiredService<HttpModule>().AddTo,
            options.Limits.EffectiveHostCallTimeout,
            logger
        );
        var notifier = new PendingCallNotifier(
            new Lazy<IPendingCallSubscriber[]>(() => [.. services.GetServices<IPendingCallSubscriber>()]),
            options.Limits.EffectiveHostCallTimeout,
            clock.Provider,
            logger
        );
        var node = new NodeServices
        {
            Options = options,
            Logger = logger,
            Clock = clock,
            Membership = membership,
            Session = session,
            Host = host,
            Hosts = hosts,
            Catalog = catalog,
            Reader = reader,
            Tenants = tenants,
            Routes = new Routes(system, membership, cluster.NodeOf),
            Outbox = outbox,
            Watches = new WatchDelivery(session, outbox, options.Limits.CallTimeout, environment.Time),
            Upgrades = new UpgradeSource(session, catalog, tenants, hosts, host),
            Memory = new MemoryBudget(budget, options.Node.MaxActivePrograms, () => environment.Milliseconds),
            Workers = new WorkerPool(options.Isolation, options.Vm, options.Node.MaxWorkerBytes, logger, environment),
            ProgramLogger = services.GetService<ILoggerFactory>()?.CreateLogger(ProgramLog.Category) ?? logger,
            OutputSinks = [.. services.GetServices<IProgramOutputSink>()],
            Ledger = new LedgerServices(session, clock, options.Store, notifier, id),
        };
        ClientContext clients = services.GetRequiredService<ClientContext>();
        system.ActorOf(Props.Create(() => new GuardianActor(node, cluster, clients)), Membership.GuardianName);
        return node;
    }

    /// <summary>Hands a node's programs and its lease back to the store, because the node stops.</summary>
    public static async Task VacateAsync(NodeServices node)
    {
        await node
            .Routes.LocalNode.Ask(new NodeActor.Vacate(IsStopping: true), Timeout.InfiniteTimeSpan)
            .ConfigureAwait(false);
        // The last node's shard region would wait in vain for another one to take its requests.
        if (node.Membership.View.Nodes.Length == 1)
            node.Routes.Entities = null;
        await node.Session.SuspendAsync().ConfigureAwait(false);
    }

    /// <summary>Starts a worker, which is the only way to learn whether this system confines one.</summary>
    private static void RequireConfinement(NodeServices node)
    {
        WorkerKey key = node.Tenants[ProgramId.DefaultTenant].WorkerFor(TenantIsolation.Dedicated, WorkerRole.Programs);
        if (node.Workers.ProbeAsync(key).GetAwaiter().GetResult() is { } lost)
            throw new NodeUnavailableException(
                $"The node does not start, because its first worker has ended: {lost.Reason}."
            );
    }

    private static bool HasSeedNodes(ActorSystem system) =>
        !Akka.Cluster.Cluster.Get(system).Settings.SeedNodes.IsEmpty;

    /// <remarks>
    /// Cluster Bootstrap is recognized by its configuration, because this package does not reference Akka.Management.
    /// </remarks>
    private bool JoinsByItself(ActorSystem system) =>
        options.Node.AwaitCluster
        || HasSeedNodes(system)
        || system
            .Settings.Config.GetStringList("akka.extensions", [])
            .Any(name => name.Contains("ClusterBootstrap", StringComparison.Ordinal))
        || system.Settings.Config.HasPath("akka.management.cluster.bootstrap");

    private StoreMembership Register(ActorSystem system, Membership membership, IProgramStore? store)
    {
        if (store is null || !membership.HasClustering || HasSeedNodes(system))
        {
            throw new InvalidOperationException(
                "WithStoreMembership() needs a store and WithClustering(), and replaces seed nodes. "
                    + "Call UsePostgreSql(), and remove akka.cluster.seed-nodes."
            );
        }
        system.RegisterExtension(
            new StoreLease.OwnerProvider(new StoreLease.Owner(store.Members, membership.View.Self.Profile.Id))
        );
        var registration = new StoreMembership(system, membership, store.Members, logger);
        system.RegisterOnTermination(registration.Dispose);
        return registration;
    }

    private void AddShutdownTasks(ActorSystem system, NodeServices node, StoreMembership? registration)
    {
        var vacated = new Lazy<Task<Akka.Done>>(async () =>
        {
            await accessor.Started.ConfigureAwait(false);
            await VacateAsync(node).ConfigureAwait(false);
            return Akka.Done.Instance;
        });
        var closed = new Lazy<Task<Akka.Done>>(async () =>
        {
            node.HasStopped = true;
            if (registration is not null)
                await registration.StopAsync().ConfigureAwait(false);
            await node.Session.CloseAsync().ConfigureAwait(false);
            return Akka.Done.Instance;
        });
        CoordinatedShutdown shutdown = CoordinatedShutdown.Get(system);
        // Each phase has a timeout of a few seconds, and passivating a full node may need both.
        shutdown.AddTask(CoordinatedShutdown.PhaseBeforeClusterShutdown, "iridium-passivate", () => vacated.Value);
        shutdown.AddTask(CoordinatedShutdown.PhaseClusterShardingShutdownRegion, "iridium-passivate", () =>
            vacated.Value
        );
        shutdown.AddTask(CoordinatedShutdown.PhaseBeforeActorSystemTerminate, "iridium-close-store", () =>
            closed.Value
        );
        system.WhenTerminated.ContinueWith(_ => closed.Value, TaskScheduler.Default);
    }

    private static string NameOf<T>() => $"{typeof(T).FullName}, {typeof(T).Assembly.GetName().Name}";
}
