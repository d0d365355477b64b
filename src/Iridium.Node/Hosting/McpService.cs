using Iridium.Actors;
using Iridium.AspNetCore;
using Iridium.Mcp;
using Iridium.Node.Endpoints;
using Iridium.Node.Options;
using Iridium.Node.Terminal;
using Microsoft.Extensions.Hosting;

namespace Iridium.Node.Hosting;

/// <summary><c>iridium mcp</c>: serves MCP on the standard streams, and stops the node when its input ends.</summary>
internal sealed class McpService(NodeSettings settings, IServiceProvider services, ShutdownResult result)
    : BackgroundService
{
    /// <summary>Whoever starts the process owns its data, and so has every role.</summary>
    private static readonly IridiumCaller Owner = new("local user", IridiumRoles.Admin, ProgramId.DefaultTenant, []);

    /// <summary>Runs a node whose standard output carries nothing but MCP.</summary>
    public static Task<ExitCode> RunAsync(NodeSettings settings)
    {
        Console.SetOut(Console.Error);
        settings = settings with { ServesMcp = true, DaemonMode = true };
        // Each MCP client starts a process of its own, beside any other node. None may take another's store.
        if (settings is { Store: null, IsDataRootExplicit: false })
        {
            string shared = DataDirectory.Open(settings, Environment.GetEnvironmentVariable).Path;
            settings = settings.WithDataRoot(Path.Combine(shared, "mcp")) with { HasOwnStore = true };
        }
        return NodeApplication.Run(settings);
    }

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        // A read of standard input cannot be cancelled, so a signal ends only the wait for the server.
        await services
            .RunIridiumMcpAsync(
                StandardStreams.OpenInput(),
                Console.OpenStandardOutput(),
                Owner,
                EndpointServer.McpOptionsOf(settings),
                stoppingToken
            )
            .WaitAsync(stoppingToken);
        result.End(ExitCode.Ok);
    }
}
