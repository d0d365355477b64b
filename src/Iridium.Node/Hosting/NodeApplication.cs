using System.Net.Sockets;
using Akka.Actor;
using Akka.Cluster.Hosting;
using Akka.Configuration;
using Akka.Hosting;
using Akka.Remote.Hosting;
using Iridium.Actors;
using Iridium.Node.Demo;
using Iridium.Node.Endpoints;
using Iridium.Node.Options;
using Iridium.Node.Terminal;
using Iridium.Runtime.Confinement;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Serilog;

namespace Iridium.Node.Hosting;

/// <summary>Builds and runs the host of a node.</summary>
internal static class NodeApplication
{
    private const string ClusterEndpoint = "the cluster's endpoint";

    /// <summary>Nodes that start together compete for the default port, but not for long.</summary>
    private const int MaxBindAttempts = 5;

    /// <summary>How long a graceful shutdown may take. It usually takes a second or two.</summary>
    public static readonly TimeSpan LeaveTimeout = TimeSpan.FromSeconds(10);

    /// <exception cref="UserErrorException">The node could not start or join.</exception>
    public static async Task<ExitCode> Run(NodeSettings options)
    {
        // SQLite calls block their threads, and heartbeats must not wait for the pool to grow.
        ThreadPool.SetMinThreads(Environment.ProcessorCount + 2, 1);
        using NodeResources resources = new NodeResources(options, Environment.GetEnvironmentVariable);
        if (options.PublicHost is null && PublicAddress.IsNeeded(options.Server.Endpoint.Host))
        {
            options = options with { PublicHost = PublicAddress.Find() };
            resources.Notes.Add(
                $"Other nodes reach this one at {options.PublicHost}; --public-host sets another address."
            );
        }
        // The other nodes of `iridium dev` never outlive this one.
        resources.FormerMembers = options.DevNodes > 1 ? [] : await MemberFile.FindListening(resources);
        using IHost host = Start(options, resources);
        var result = host.Services.GetRequiredService<ShutdownResult>();
        await host.StartAsync();
        await result.Ending;
        StandardStreams.StopWaiting();
        await Task.WhenAny(host.StopAsync(), Task.Delay(LeaveTimeout));
        return result.Error is null ? result.Code ?? ExitCode.Ok : throw result.Error;
    }

    private static IHost Start(NodeSettings options, NodeResources resources)
    {
        for (int attempt = 1; ; attempt++)
        {
            int port = PortCheck.FreePort(options.Server, ClusterEndpoint);
            try
            {
                return Start(options, resources, port);
            }
            catch (Exception taken) when (IsTaken(taken) && attempt < MaxBindAttempts)
            {
                // Another process took the port after the check, if only for its own check.
            }
        }
    }

    private static IHost Start(NodeSettings options, NodeResources resources, int port)
    {
        Config config = NodeHocon.Of(options, resources.Alias, port, options.File.Config, resources.FormerMembers);
        if (RemotingSecurity.Check(config, PortCheck.IsLoopback) is { } open)
            throw new UserErrorException(open);
        NodeCertificate? certificate = options.Tls is null ? null : NodeCertificate.Load(options.Tls);
        HostApplicationBuilder builder = Host.CreateEmptyApplicationBuilder(settings: null);
        resources.Log ??= NodeLog.Open(
            resources.LogFile,
            options.LogLevel,
            Path.Combine(resources.Folder, $"audit-{resources.Alias}.log")
        );
        if (Telemetry.IsExported("LOGS"))
            Telemetry.AddLogsTo(builder, resources.Log, resources.Alias);
        else
            builder.Services.AddSerilog(resources.Log);
        IIridiumBuilder runtime = builder.Services.AddIridium(iridium =>
        {
            iridium.ReadHocon(config);
            iridium.Node.Api.Expect("/api");
            iridium.Node.DataFolder = resources.Folder;
            iridium.Store.Location = options.StoreIn(resources.Folder);
        });
        if (options.IsDemo || Environment.GetEnvironmentVariable(DemoShop.MemberVariable) is { Length: > 0 })
            DemoShop.AddTo(runtime);
        builder.Services.AddAkka(NodeHocon.SystemName, akka =>
        {
            akka.ConfigureLoggers(loggers => loggers.ClearLoggers().AddLoggerFactory())
                .AddHocon(config, HoconAddMode.Prepend)
                .WithRemoting()
                .WithClustering()
                .WithIridium()
                .WithStoreDowning()
                .WithActors((system, _, resolver) => system.ActorOf(resolver.Props<MemberFileActor>(), "member-file"));
            ClusterFeatures features = ClusterFeatures.From(config);
            if (features.FastFailover)
                akka.WithFastFailover();
            if (features.StoreMembership)
                akka.WithStoreMembership();
            if (certificate is not null)
                akka.AddSetup(certificate.ToSetup());
        });
        builder
            .Services.AddSingleton(options)
            .AddSingleton(resources)
            .AddSingleton(new HttpSecurity(options))
            .AddSingleton<ShutdownResult>()
            .AddSingleton<IHostLifetime, SignalLifetime>()
            .AddSingleton<Sessions>()
            .AddHostedService<NodeService>();
        IHost host = builder.Build();
        try
        {
            // Create the actor system now, so that its errors can be reported to the user.
            host.Services.GetRequiredService<ActorSystem>();
            return host;
        }
        catch (Exception failed) when (!IsTaken(failed))
        {
            host.Dispose();
            string advice =
                CauseOf(failed) is OutOfMemoryException && LinuxConfinement.AddressSpaceLimit is { } limit
                    ? $"raise the limit of the address space (ulimit -v), which is {limit >> 20:N0} MiB"
                    : "check the akka keys that you changed";
            throw new UserErrorException(
                $"the node's actor system did not start: {CauseOf(failed).Message}",
                options.ConfigFile ?? "options and variables",
                advice
            );
        }
    }

    // GetBaseException does not look inside the inner exceptions of an AggregateException.
    private static Exception CauseOf(Exception failure) =>
        failure.InnerException is { } inner ? CauseOf(inner) : failure;

    private static bool IsTaken(Exception? failure) =>
        failure is SocketException { SocketErrorCode: SocketError.AddressAlreadyInUse }
        || (failure is AggregateException many && many.InnerExceptions.Any(IsTaken))
        || (failure?.InnerException is { } inner && IsTaken(inner));
}
