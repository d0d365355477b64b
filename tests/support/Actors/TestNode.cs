using System.Collections.Concurrent;
using Akka.Actor;
using Akka.Cluster.Hosting;
using Akka.Hosting;
using Akka.Remote.Hosting;
using Iridium.Actors;
using Iridium.Actors.Client;
using Iridium.Actors.Engine.Node;
using Iridium.Actors.Engine.Tenants;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Iridium.Tests;

/// <summary>An application that hosts Iridium, set up as the documentation shows.</summary>
internal sealed class TestNode : ITestTenant, IAsyncDisposable, ILoggerProvider, ILogger
{
    /// <summary>Bounds every wait. No test depends on how long something takes.</summary>
    public static readonly TimeSpan Patience = TimeSpan.FromSeconds(60);

    private IHost _host = null!;
    private bool _isStopped;

    public IridiumClient Client => Get<IridiumClient>();

    public IridiumCluster Cluster => Get<IridiumCluster>();

    public IIridiumTenants Tenants => Get<IIridiumTenants>();

    public ActorSystem System => field ??= Get<ActorSystem>();

    /// <remarks>The node finishes starting on an actor's thread, shortly after its host.</remarks>
    public NodeServices Services => Get<NodeAccessor>().Started.WaitAsync(Patience).GetAwaiter().GetResult();

    public int Port => Akka.Cluster.Cluster.Get(System).SelfAddress.Port!.Value;

    /// <summary>Iridium's warnings and errors.</summary>
    public ConcurrentQueue<string> Log { get; } = [];

    /// <param name="store">Null for none.</param>
    /// <param name="alias">Null for a node without remoting and clustering.</param>
    public static async Task<TestNode> StartAsync(
        string? store,
        string? alias = null,
        Action<IridiumOptions>? configure = null,
        Action<IIridiumBuilder>? build = null,
        TimeProvider? time = null,
        string hocon = "",
        Action<AkkaConfigurationBuilder>? extend = null
    )
    {
        var node = new TestNode();
        HostApplicationBuilder builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Logging.AddProvider(node);
        if (time is not null)
            builder.Services.AddSingleton(time);
        IIridiumBuilder iridium = builder.Services.AddIridium(options =>
        {
            (options.Node.Alias, options.Store.Location, options.Limits.CallTimeout) = (
                alias ?? "local",
                store ?? "",
                Patience
            );
            options.Node.ListTimeout = Patience;
            options.Isolation.Default = TestIsolation.Default;
            options.Isolation.KeepsSpare = false;
            options.Isolation.Confinement = Confinement.Preferred;
            configure?.Invoke(options);
        });
        build?.Invoke(iridium);
        builder.Services.AddAkka("test", akka =>
        {
            akka.AddHocon(
                    """
                    akka.loglevel = OFF
                    akka.stdout-loglevel = OFF
                    akka.coordinated-shutdown.run-by-actor-system-terminate = off
                    akka.cluster.failure-detector.acceptable-heartbeat-pause = 3s
                    akka.cluster.split-brain-resolver.stable-after = 60s
                    """,
                    HoconAddMode.Prepend
                )
                .WithIridium();
            if (hocon.Length > 0)
                akka.AddHocon(hocon, HoconAddMode.Prepend);
            if (alias is not null)
                akka.WithRemoting("127.0.0.1", 0).WithClustering().WithFastFailover();
            extend?.Invoke(akka);
        });
        node._host = builder.Build();
        await node._host.StartAsync();
        // The actor system stays known after the host has been disposed.
        _ = node.System;
        return node;
    }

    /// <summary>Makes nodes one cluster, and waits until each knows all others and has settled on its store.</summary>
    public static async Task JoinAsync(params TestNode[] nodes)
    {
        await nodes[0].Cluster.StartClusterAsync();
        await Until(() => nodes[0].Services.Session.HasLease || !nodes[0].Services.Session.IsConfigured);
        foreach (TestNode node in nodes.Skip(1).Where(node => !node.Services.Membership.View.IsMember))
            await node.Cluster.JoinAsync("127.0.0.1", nodes[0].Port);
        await UntilUp([.. nodes.Select(node => node.System)]);
        await Until(() =>
            nodes.All(node =>
                node.Services.Membership.View is { IsUp: true } view
                && (node.Services.Session.HasLease || node.Services.Session.IsProblemLasting)
                && nodes.All(other =>
                    view.Find(other.Services.Id)?.Profile.Revision
                        == other.Services.Membership.View.Self.Profile.Revision
                    && (
                        !node.Services.Session.HasLease
                        || view.Leases.Contains(other.Services.Id) == other.Services.Session.HasLease
                    )
                )
            )
        );
    }

    /// <summary>Waits until every system sees all of them as Up.</summary>
    /// <remarks>A member can be Up in its own view while gossip has not yet told the others.</remarks>
    public static Task UntilUp(params ActorSystem[] systems)
    {
        Akka.Cluster.Cluster[] clusters = [.. systems.Select(Akka.Cluster.Cluster.Get)];
        return Until(() => clusters.All(observer => clusters.All(subject => SeesUp(observer, subject))));

        static bool SeesUp(Akka.Cluster.Cluster observer, Akka.Cluster.Cluster subject) =>
            observer.State.Members.Any(member =>
                member.UniqueAddress == subject.SelfUniqueAddress && member.Status == Akka.Cluster.MemberStatus.Up
            );
    }

    /// <summary>Waits for a condition that no event announces.</summary>
    public static async Task Until(Func<Task<bool>> condition)
    {
        using var patience = new CancellationTokenSource(Patience);
        using var poll = new PeriodicTimer(TimeSpan.FromMilliseconds(10));
        while (!await condition())
            await poll.WaitForNextTickAsync(patience.Token);
    }

    public static Task Until(Func<bool> condition) => Until(() => Task.FromResult(condition()));

    public static async Task<ProgramDescription> Until(ProgramHandle program, Func<ProgramDescription, bool> condition)
    {
        ProgramDescription description = null!;
        try
        {
            await Until(async () =>
            {
                description = await program.DescribeAsync();
                return condition(description);
            });
        }
        catch (OperationCanceledException)
        {
            throw new TimeoutException($"The condition has not held in time. The program was last {description}");
        }
        return description;
    }

    public T Get<T>()
        where T : notnull => _host.Services.GetRequiredService<T>();

    /// <summary>Deploys a module, and returns its singleton.</summary>
    public async Task<ProgramHandle> DeployAsync(
        string name,
        string source,
        string tenant = ProgramId.DefaultTenant,
        params (string Name, string Source)[] modules
    )
    {
        IridiumClient client = Client.ForTenant(tenant);
        await client.DeployAsync(name, Source(source, $"{name}.py", modules));
        return client.GetProgram(name);
    }

    public Task<ProgramHandle> SpawnAsync(
        string source,
        SpawnOptions? options = null,
        params (string Name, string Source)[] modules
    ) => Client.SpawnAsync(Source(source, "script.py", modules), options);

    public static ProgramSource Source(string source, string file, params (string Name, string Source)[] modules) =>
        new(source, file)
        {
            Modules = modules.ToDictionary(
                module => module.Name,
                module => new Palladium.PythonModule(module.Source, $"{module.Name}.py")
            ),
        };

    /// <summary>Ends the node as a crash would, as far as its store can tell: nothing more is committed.</summary>
    public async Task CrashAsync()
    {
        if (Get<Actors.Hosting.ConfiguredStore>().Store is { } store)
        {
            FaultyStore.Disconnect(store);
            await store.DisposeAsync();
        }
        ((ExtendedActorSystem)System).Abort();
        await System.WhenTerminated.WaitAsync(Patience);
        // Disposing the host waits for the termination, which must not be the task that this continues on.
        await Task.Yield();
        _isStopped = true;
    }

    public async ValueTask DisposeAsync()
    {
        if (!_isStopped)
            await _host.StopAsync().WaitAsync(Patience);
        _isStopped = true;
        _host.Dispose();
    }

    ILogger ILoggerProvider.CreateLogger(string categoryName) =>
        categoryName is "Iridium" or ProgramLog.Category
            ? this
            : Microsoft.Extensions.Logging.Abstractions.NullLogger.Instance;

    IDisposable? ILogger.BeginScope<TState>(TState state) => null;

    bool ILogger.IsEnabled(LogLevel logLevel) => logLevel >= LogLevel.Warning;

    void ILogger.Log<TState>(
        LogLevel logLevel,
        EventId eventId,
        TState state,
        Exception? exception,
        Func<TState, Exception?, string> formatter
    )
    {
        Log.Enqueue($"{formatter(state, exception)}{(exception is null ? "" : $" {exception}")}");
    }

    void IDisposable.Dispose() { }
}

internal static class ProgramHandles
{
    public static Task<T> Call<T>(this IProgramHandle program, string function, params object?[] arguments) =>
        program.CallAsync<T>(function, arguments);

    public static Task Call(this IProgramHandle program, string function, params object?[] arguments) =>
        program.CallAsync<object?>(function, arguments);

    /// <summary>Returns all that a program prints until it ends.</summary>
    public static async Task<string> OutputAsync(this ProgramHandle program, bool follow = true)
    {
        using var patience = new CancellationTokenSource(TestNode.Patience);
        return string.Concat(
            (await program.ReadOutputAsync(0, follow, patience.Token).ToListAsync(patience.Token)).Select(chunk =>
                chunk.Text
            )
        );
    }
}
