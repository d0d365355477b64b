using System.Globalization;
using Akka.Actor;
using Iridium.Actors.Cluster;
using Iridium.Actors.Delivery;
using Iridium.Actors.HostModules;
using Iridium.Actors.Node;
using Iridium.Actors.Persistence;
using Iridium.Actors.Protocol;
using Iridium.Actors.Workers;
using Iridium.Palladium;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;

namespace Iridium.Actors.Hosting;

/// <param name="Store">Null if the options name none. The node disposes it when it shuts down.</param>
internal sealed record ConfiguredStore(IProgramStore? Store);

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
        var clock = new ClusterClock(services.GetService<TimeProvider>() ?? TimeProvider.System);
        IProgramStore? store = services.GetRequiredService<ConfiguredStore>().Store;
        StoreMembership? registration = StoreMembershipExtensions.IsEnabled(system)
            ? Register(system, membership, store)
            : null;
        var session = new StoreSession(
            store,
            system,
            membership,
            clock,
            logger,
            awaitsCluster: membership.HasClustering && (registration is not null || JoinsByItself(system))
        );
        var catalog = new ProgramCatalog(session);
        var reader = new StoreReader(session, membership, catalog, options);
        catalog.Tenants = new TenantRegistry(system, session, reader, options);
        var node = new NodeServices
        {
            Options = options,
            Logger = logger,
            Clock = clock,
            Membership = membership,
            Session = session,
            Host = host,
            Hosts = new TenantHosts(
                host,
                [.. services.GetServices<ITenantHostFunctions>()],
                services.GetRequiredService<HttpModule>().AddTo,
                options.Limits.HostCallTimeout,
                logger
            ),
            Catalog = catalog,
            Reader = reader,
            Tenants = catalog.Tenants,
            Routes = new Routes(system, membership),
            Memory = new MemoryBudget(options.Node.EffectiveMemoryBudgetBytes, options.Node.MaxActivePrograms),
            Workers = new WorkerPool(options.Isolation, options.Vm, options.Node.MaxWorkerBytes, logger),
            ProgramLogger = services.GetService<ILoggerFactory>()?.CreateLogger(ProgramLog.Category) ?? logger,
            OutputSinks = [.. services.GetServices<IProgramOutputSink>()],
            Ledger = new LedgerServices(
                session,
                clock,
                options.Store,
                new PendingCallNotifier(
                    new Lazy<IPendingCallSubscriber[]>(() => [.. services.GetServices<IPendingCallSubscriber>()]),
                    options.Limits.HostCallTimeout,
                    clock.Provider,
                    logger
                ),
                membership.View.Self.Profile.Id
            ),
        };
        system.ActorOf(Props.Create(() => new GuardianActor(node, accessor)), Membership.GuardianName);
        system.RegisterOnTermination(node.Workers.Dispose);
        AddShutdownTasks(system, node, registration);
        if (options.Isolation.Confinement == Confinement.Required)
            RequireConfinement(node);
        registration?.Start();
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
            await node
                .Routes.LocalNode.Ask(new NodeActor.Vacate(IsStopping: true), Timeout.InfiniteTimeSpan)
                .ConfigureAwait(false);
            // The last node's shard region would wait in vain for another one to take its requests.
            if (node.Membership.View.Nodes.Length == 1)
                node.Routes.Entities = null;
            await node.Session.SuspendAsync().ConfigureAwait(false);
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
