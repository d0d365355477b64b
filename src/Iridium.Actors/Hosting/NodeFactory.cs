using System.Globalization;
using Akka.Actor;
using Iridium.Actors.Client;
using Iridium.Actors.Engine.Activations;
using Iridium.Actors.Engine.Diagnostics;
using Iridium.Actors.Engine.Membership;
using Iridium.Actors.Engine.Node;
using Iridium.Actors.Engine.Routing;
using Iridium.Actors.Engine.Store;
using Iridium.Actors.Engine.Tenants;
using Iridium.Actors.Engine.Workers;
using Iridium.Actors.Features.Contracts;
using Iridium.Actors.Features.Deployments;
using Iridium.Actors.Features.Events;
using Iridium.Actors.Features.Failures;
using Iridium.Actors.Features.Hooks;
using Iridium.Actors.Features.Links;
using Iridium.Actors.Features.PendingCalls;
using Iridium.Actors.Features.RateLimits;
using Iridium.Actors.Features.Schedules;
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
internal sealed class NodeFactory(ClientContext clients, ILogger logger, IServiceProvider services)
{
    private readonly IridiumOptions _options = clients.Options;

    /// <summary>What the actor system must know by name, and who stops it.</summary>
    /// <remarks>
    /// The host stops the actor system after the services that use it. Akka.NET's own handler of SIGTERM would close
    /// the store under their requests, before the host has even seen the signal.
    /// </remarks>
    public static string Hocon =>
        string.Create(
            CultureInfo.InvariantCulture,
            $$"""
            akka.coordinated-shutdown.run-by-clr-shutdown-hook = off
            akka.actor {
              serializers.iridium = "{{NameOf<IridiumSerializer>()}}"
              serialization-bindings { "{{NameOf<IIridiumMessage>()}}" = iridium }
              serialization-identifiers { "{{NameOf<IridiumSerializer>()}}" = {{IridiumSerializer.Id}} }
            }
            """
        );

    public void Start(ActorSystem system)
    {
        RequireConfinement();
        var membership = new ClusterMembership(system, _options.Node, clients.Host.Names)
        {
            Events = clients.Node.Events,
        };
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
        if (
            OfflineChain.LacksDownloadLimit && system.Settings.Config.GetBoolean("akka.remote.dot-netty.tcp.enable-ssl")
        )
            logger.CertificatesCauseDownloads();
        NodeServices node = Start(system, cluster);
        system.RegisterOnTermination(node.Workers.Dispose);
        AddShutdownTasks(system, node, cluster.IsDowningProvider);
        if (!node.Session.IsConfigured)
            return;
        _ = Task.Run(() => ContractCheck.WatchAsync(clients));
        _ = Task.Run(async () =>
        {
            await clients.Node.Started.ConfigureAwait(false);
            await node.Hooks.PrepareRecentAsync().ConfigureAwait(false);
        });
    }

    /// <summary>Builds the node's parts in a container of their own, and starts its actors.</summary>
    public NodeServices Start(ActorSystem system, ClusterBinding cluster)
    {
        ClusterMembership membership = cluster.Membership;
        services
            .GetRequiredService<NodePorts>()
            .PublishTo(ports => membership.UpdateProfile(profile => profile with { Ports = ports }));
        ProgramStore? store = services.GetRequiredService<ConfiguredStore>().Store;
        bool hasHandler = services.GetRequiredService<IServiceProviderIsService>().IsService(typeof(HealthHandler));
        store?.HealthNotices.HasHandler = hasHandler;
        store?.Leases.Recipes = clients.Recipes.Versions;
        store?.DefaultMaxStoredBytes = _options.Limits.MaxStoredBytesPerTenant;
        membership.UpdateProfile(profile =>
            profile with
            {
                HasStore = store is not null,
                HasHealthHandler = hasHandler,
            }
        );
        IServiceProvider parts = AddParts(Configure(cluster, store).AddSingleton(system)).BuildServiceProvider();
        NodeServices node = parts.GetRequiredService<NodeServices>();
        store?.Database.CountRead = node.Tenants.CountRead;
        system.ActorOf(Props.Create(() => new GuardianActor(node, parts, clients)), ClusterMembership.GuardianName);
        return node;
    }

    /// <summary>Hands a node's programs and its lease back to the store, because the node stops.</summary>
    public static async Task VacateAsync(NodeServices node)
    {
        await node
            .Routes.LocalNode.Ask(new NodeActor.Vacate(IsStopping: true), Timeout.InfiniteTimeSpan)
            .ConfigureAwait(false);
        await node.Asks.FlushAsync().ConfigureAwait(false);
        await node.Session.SuspendAsync().ConfigureAwait(false);
    }

    /// <summary>Adds the parts that need only other parts.</summary>
    private static IServiceCollection AddParts(IServiceCollection parts) =>
        parts
            .AddSingleton<TenantRegistry>()
            .AddSingleton<ProgramCatalog>()
            .AddSingleton<TenantHosts>()
            .AddSingleton<UpgradeSource>()
            .AddSingleton<Routes>()
            .AddSingleton<NodePermits>()
            .AddSingleton<InboxDelivery>()
            .AddSingleton<EventPublisher>()
            .AddSingleton<SchedulePublisher>()
            .AddSingleton<LinkIssuer>()
            .AddSingleton<HostFunctionCaller>()
            .AddSingleton<HookCatalog>()
            .AddSingleton<AskLog>()
            .AddSingleton<ProgramPlacer>()
            .AddSingleton<ScriptSpawner>()
            .AddSingleton<StoreReconciler>()
            .AddSingleton<NodeResources>()
            .AddSingleton<NodeServices>();

    /// <summary>Returns the settings, and the parts made from them or from the application's services.</summary>
    private IServiceCollection Configure(ClusterBinding cluster, ProgramStore? store)
    {
        ClusterMembership membership = cluster.Membership;
        NodeEnvironment environment = clients.Node.Environment;
        long id = membership.View.Self.Profile.Id;
        long budget = _options.Node.EffectiveMemoryBudgetBytes;
        var lease = new LeaseOptions(
            store?.Description ?? "",
            cluster.Formation,
            cluster.IsDowningProvider,
            _options.Membership,
            logger
        );
        var session = new StoreSession(store, lease, membership, environment);
        var clock = new ClusterClock(services.GetService<TimeProvider>(), environment);
        var deletion = new LatestDeletion(() => session.Store);
        var workers = new WorkerPool(_options.Isolation, _options.Vm, _options.Node.MaxWorkerBytes, logger, environment)
        {
            StartProblemSet = pool =>
                membership.UpdateProfile(own => own with { CannotStartWorkers = pool.StartProblem is not null }),
        };
        var notifier = new PendingCallNotifier(
            new Lazy<IPendingCallSubscriber[]>(() => [.. services.GetServices<IPendingCallSubscriber>()]),
            _options.Limits.EffectiveHostCallTimeout,
            clock.Provider,
            logger
        );
        IProgramOutputSink[] sinks = [.. services.GetServices<IProgramOutputSink>()];
        ILogger programLogger = services.GetService<ILoggerFactory>()?.CreateLogger(ProgramLog.Category) ?? logger;
        return new ServiceCollection()
            .AddSingleton(_options)
            .AddSingleton(_options.Limits)
            .AddSingleton(_options.Node.Api)
            .AddSingleton(clients.Host)
            .AddSingleton(clients.Requests)
            .AddSingleton(logger)
            .AddSingleton(environment)
            .AddSingleton(environment.Time)
            .AddSingleton(membership)
            .AddSingleton(cluster.Network)
            .AddSingleton(session)
            .AddSingleton(clock)
            .AddSingleton(deletion)
            .AddSingleton(workers)
            .AddSingleton<IReadOnlyList<ITenantHostFunctions>>([.. services.GetServices<ITenantHostFunctions>()])
            .AddSingleton(new Transmitter(id, cluster.Transmitters, environment) { LatestDeletion = deletion })
            .AddSingleton(new RateLimitCatalog([.. services.GetServices<StoredRateLimit>()], session, logger))
            .AddSingleton(new MemoryBudget(budget, _options.Node.MaxActivePrograms, () => environment.Milliseconds))
            .AddSingleton(
                new HealthHandlerCaller(services, _options.Limits.EffectiveHostCallTimeout, environment.Time, logger)
            )
            .AddSingleton(new LedgerServices(session, clock, _options.Store, notifier, id))
            .AddSingleton(parts => ActivatorUtilities.CreateInstance<ProgramOutlets>(parts, sinks, programLogger));
    }

    /// <summary>Starts a worker, which is the only way to learn whether this system confines one.</summary>
    /// <remarks>A node that runs programs in process by default learns it when a tenant first needs a worker.</remarks>
    private void RequireConfinement()
    {
        IsolationOptions isolation = _options.Isolation;
        if (isolation.Confinement != Confinement.Required || isolation.Default == $"{TenantIsolation.InProcess}")
            return;
        try
        {
            IridiumWorkers.CheckAsync(_options).GetAwaiter().GetResult();
        }
        catch (NodeUnavailableException failure)
        {
            throw new NodeUnavailableException($"The node does not start. {failure.Message}");
        }
    }

    private static bool HasSeedNodes(ActorSystem system) =>
        !Akka.Cluster.Cluster.Get(system).Settings.SeedNodes.IsEmpty;

    /// <remarks>
    /// Cluster Bootstrap is recognized by its configuration, because this package does not reference Akka.Management.
    /// </remarks>
    private bool JoinsByItself(ActorSystem system) =>
        _options.Node.AwaitCluster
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
            await clients.Node.Started.ConfigureAwait(false);
            if (!node.HasStopped)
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
