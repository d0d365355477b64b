using System.Globalization;
using Akka.Actor;
using Iridium.Actors.Activations;
using Iridium.Actors.Events;
using Iridium.Actors.Membership;
using Iridium.Actors.Node;
using Iridium.Actors.Operations;
using Iridium.Actors.RateLimits;
using Iridium.Actors.Routing;
using Iridium.Actors.Store;
using Iridium.Actors.Tenants;
using Iridium.Actors.Workers;
using Iridium.Palladium;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;

namespace Iridium.Actors.Hosting;

/// <param name="Store">Null if the options name none. The node disposes it when it shuts down.</param>
internal sealed record ConfiguredStore(ProgramStore? Store);

/// <summary>A node's place among the others: in Akka.Cluster, or in the simulator.</summary>
/// <param name="IsDowningProvider">Whether the store decides removals.</param>
/// <param name="Transmitters">The number of its <see cref="TransmitterActor"/>s.</param>
internal sealed record ClusterBinding(
    ClusterMembership Membership,
    IClusterNetwork Network,
    Formation Formation,
    bool IsDowningProvider,
    int Transmitters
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
        var membership = new ClusterMembership(system, options.Node, host.Names);
        var cluster = new ClusterBinding(
            membership,
            new AkkaClusterNetwork(system, membership, Routes.NodeActorName),
            FormationOf(system, membership),
            IsDowningProvider: membership.HasClustering && StoreDowningProvider.IsSelected(system),
            Transmitters: Math.Clamp(Environment.ProcessorCount / 2, 1, 8)
        );
        if (cluster.IsDowningProvider && services.GetRequiredService<ConfiguredStore>().Store is null)
        {
            throw new InvalidOperationException(
                "WithStoreDowning() and WithStoreMembership() need a store. Call UsePostgreSql() or UseSqlite()."
            );
        }
        NodeServices node = Start(system, cluster);
        system.RegisterOnTermination(node.Workers.Dispose);
        AddShutdownTasks(system, node, cluster.IsDowningProvider);
        if (options.Isolation.Confinement == Confinement.Required)
            RequireConfinement(node);
        if (node.Session.IsConfigured)
            _ = Task.Run(() => ContractCheck.WatchAsync(services.GetRequiredService<ClientContext>()));
    }

    /// <summary>Builds the node's services, each from those that it needs, and starts its actors.</summary>
    public NodeServices Start(ActorSystem system, ClusterBinding cluster)
    {
        ClusterMembership membership = cluster.Membership;
        services
            .GetRequiredService<NodePorts>()
            .PublishTo(ports => membership.UpdateProfile(profile => profile with { Ports = ports }));
        NodeEnvironment environment = accessor.Environment;
        long id = membership.View.Self.Profile.Id;
        long budget = options.Node.EffectiveMemoryBudgetBytes;
        ProgramStore? store = services.GetRequiredService<ConfiguredStore>().Store;
        membership.UpdateProfile(profile => profile with { HasStore = store is not null });
        var lease = new LeaseOptions(
            store?.Description ?? "",
            cluster.Formation,
            cluster.IsDowningProvider,
            options.Membership,
            logger
        );
        var session = new StoreSession(store, lease, membership, environment);
        var clock = new ClusterClock(services.GetService<TimeProvider>(), environment);
        var transmitter = new Transmitter(id, cluster.Transmitters, environment)
        {
            LatestDeletion = new LatestDeletion(() => session.Store),
        };
        var catalog = new ProgramCatalog(session, environment.Time);
        var tenants = new TenantRegistry(system, session, options, environment);
        catalog.Tenants = tenants;
        var workers = new WorkerPool(options.Isolation, options.Vm, options.Node.MaxWorkerBytes, logger, environment)
        {
            StartProblemSet = pool =>
                membership.UpdateProfile(own => own with { CannotStartWorkers = pool.StartProblem is not null }),
        };
        var hosts = new TenantHosts(
            host,
            [.. services.GetServices<ITenantHostFunctions>()],
            catalog,
            workers,
            options.Limits.EffectiveHostCallTimeout,
            logger
        );
        var notifier = new PendingCallNotifier(
            new Lazy<IPendingCallSubscriber[]>(() => [.. services.GetServices<IPendingCallSubscriber>()]),
            options.Limits.EffectiveHostCallTimeout,
            clock.Provider,
            logger
        );
        var events = new EventDelivery(session, transmitter, environment.Time, logger);
        var rateLimits = new RateLimitCatalog([.. services.GetServices<StoredRateLimit>()], session, logger);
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
            Tenants = tenants,
            Permits = new NodePermits(rateLimits, membership, session, transmitter),
            Links = new LinkIssuer(session, tenants, clock, options.Node.Api),
            Routes = new Routes(membership, cluster.Network),
            Transmitter = transmitter,
            Watches = new WatchDelivery(session, transmitter, options.Limits.CallTimeout, environment.Time, logger),
            Events = events,
            Publisher = new EventPublisher(session, tenants, transmitter.LatestDeletion, events, clock, logger),
            Changes = new ChangeNotices(membership, transmitter, environment),
            CellRequests = new CellRequests(environment.Time),
            Upgrades = new UpgradeSource(session, catalog, hosts),
            Memory = new MemoryBudget(budget, options.Node.MaxActivePrograms, () => environment.Milliseconds),
            Workers = workers,
            ProgramLogger = services.GetService<ILoggerFactory>()?.CreateLogger(ProgramLog.Category) ?? logger,
            OutputSinks = [.. services.GetServices<IProgramOutputSink>()],
            Ledger = new LedgerServices(session, clock, options.Store, notifier, id),
        };
        ClientContext clients = services.GetRequiredService<ClientContext>();
        system.ActorOf(
            Props.Create(() => new GuardianActor(node, cluster.Network, clients)),
            ClusterMembership.GuardianName
        );
        return node;
    }

    /// <summary>Hands a node's programs and its lease back to the store, because the node stops.</summary>
    public static async Task VacateAsync(NodeServices node)
    {
        await node
            .Routes.LocalNode.Ask(new NodeActor.Vacate(IsStopping: true), Timeout.InfiniteTimeSpan)
            .ConfigureAwait(false);
        await node.Session.SuspendAsync().ConfigureAwait(false);
    }

    /// <summary>Starts a worker, which is the only way to learn whether this system confines one.</summary>
    private static void RequireConfinement(NodeServices node)
    {
        WorkerKey key = node.Tenants[ProgramId.DefaultTenant].WorkerFor(TenantIsolation.Dedicated);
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

    private Formation FormationOf(ActorSystem system, ClusterMembership membership)
    {
        if (!IridiumHostingExtensions.JoinsThroughStore(system))
        {
            return !membership.HasClustering ? Formation.Never
                : JoinsByItself(system) ? Formation.Automatic
                : Formation.OnRequest;
        }
        return membership.HasClustering && !HasSeedNodes(system)
            ? Formation.ThroughStore
            : throw new InvalidOperationException(
                "WithStoreMembership() needs WithClustering(), and replaces seed nodes. Remove akka.cluster.seed-nodes."
            );
    }

    /// <summary>
    /// A graceful exit needs every member to see it, so it cannot finish while one is unreachable. The node has handed
    /// its programs over by now, and has no reason to wait for that member's removal.
    /// </summary>
    private static void DownSelfIfBlocked(ActorSystem system)
    {
        var cluster = Akka.Cluster.Cluster.Get(system);
        bool isBlocked = cluster.State.Unreachable.Any(member =>
            member.Status is not (Akka.Cluster.MemberStatus.Down or Akka.Cluster.MemberStatus.Exiting)
        );
        if (isBlocked && !cluster.IsTerminated)
            cluster.Down(cluster.SelfAddress);
    }

    private void AddShutdownTasks(ActorSystem system, NodeServices node, bool isDowningProvider)
    {
        var vacated = new Lazy<Task<Akka.Done>>(async () =>
        {
            await accessor.Started.ConfigureAwait(false);
            await VacateAsync(node).ConfigureAwait(false);
            if (isDowningProvider)
                DownSelfIfBlocked(system);
            return Akka.Done.Instance;
        });
        var closed = new Lazy<Task<Akka.Done>>(async () =>
        {
            node.HasStopped = true;
            await node.Session.CloseAsync().ConfigureAwait(false);
            return Akka.Done.Instance;
        });
        CoordinatedShutdown shutdown = CoordinatedShutdown.Get(system);
        // Each of these standard phases has a timeout of a few seconds, and passivating a full node may need both.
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
