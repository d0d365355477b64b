using System.Diagnostics.CodeAnalysis;
using Iridium.Actors.Diagnostics;
using Iridium.AspNetCore;
using Iridium.Mcp.Client;
using Iridium.Mcp.Server;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using ModelContextProtocol.Protocol;
using ModelContextProtocol.Server;

namespace Iridium.Mcp;

/// <summary>Serves the Model Context Protocol, and uses the tools of other MCP servers.</summary>
public static class IridiumMcpExtensions
{
    /// <summary>
    /// Maps an MCP server with the Streamable HTTP transport. It keeps no sessions, so any node can serve.
    /// </summary>
    /// <remarks>
    /// Access follows the rules of <see cref="IridiumWebExtensions.MapIridiumApi"/>: until it is configured, only
    /// loopback requests are served. A client needs the role <c>call</c>, and is asked for approvals only if it also
    /// has the role <c>approve</c>. The server is independent of any other MCP server of the application.
    /// </remarks>
    /// <param name="endpoints">The application.</param>
    /// <param name="pattern">The path at which it is served.</param>
    /// <param name="options">What it offers.</param>
    /// <returns>A builder for conventions, such as <c>RequireAuthorization()</c>.</returns>
    /// <exception cref="InvalidOperationException"><c>AddIridium()</c> was not called.</exception>
    public static IEndpointConventionBuilder MapIridiumMcp(
        this IEndpointRouteBuilder endpoints,
        [StringSyntax("Route")] string pattern = "/mcp",
        IridiumMcpOptions? options = null
    )
    {
        ArgumentNullException.ThrowIfNull(endpoints);
        ArgumentNullException.ThrowIfNull(pattern);
        IServiceProvider services = endpoints.ServiceProvider;
        if (services.GetService<IServiceProviderIsService>()?.IsService(typeof(IridiumClient)) == false)
            throw new InvalidOperationException(
                "MapIridiumMcp() needs Iridium's services. Call builder.Services.AddIridium() first."
            );
        ServerPorts.CloseToPrograms(services);
        IridiumMcpOptions valid = (options ?? new IridiumMcpOptions()).Validate(nameof(options));
        // The SDK is loaded by the first request, so that the host starts as fast as without it.
        var endpoint = new Lazy<HttpEndpoint>(() => new HttpEndpoint(services, valid));
        return endpoints.MapPost(pattern, context => endpoint.Value.ServeAsync(context)).ExcludeFromDescription();
    }

    /// <summary>Serves MCP to one client on a pair of streams, such as standard input and output.</summary>
    /// <param name="services">The services of a host that has called <c>AddIridium()</c>.</param>
    /// <param name="input">The client's messages, one on each line.</param>
    /// <param name="output">The server's messages. Nothing else may write to it.</param>
    /// <param name="caller">Who the client is, with its tenant and roles.</param>
    /// <param name="options">What the server offers.</param>
    /// <param name="cancellationToken">Stops the server. Calls that have started continue.</param>
    /// <returns>
    /// A task that completes when the input has ended and its requests are answered. Both streams are then closed.
    /// </returns>
    public static async Task RunIridiumMcpAsync(
        this IServiceProvider services,
        Stream input,
        Stream output,
        IridiumCaller caller,
        IridiumMcpOptions? options = null,
        CancellationToken cancellationToken = default
    )
    {
        ArgumentNullException.ThrowIfNull(services);
        ArgumentNullException.ThrowIfNull(caller);
        options = (options ?? new IridiumMcpOptions()).Validate(nameof(options));
        var loggers = services.GetRequiredService<ILoggerFactory>();
        AuditScope.Current = new AuditScope($"{caller.Name} over MCP");
        var deployments = new DeploymentTools(options.Deployments);
        IridiumClient client = services.GetRequiredService<IridiumClient>().ForTenant(caller.Tenant);
        var calls = new CallerCalls(client, caller, caller.Name, options);
        var server = new McpServerOptions();
        var tools = new ToolServer(calls, deployments, options, session: Guid.NewGuid().ToString("N"));
        tools.Configure(server);
        server.Handlers.NotificationHandlers = [new(NotificationMethods.CancelledNotification, tools.OnCancelledAsync)];
        var transport = new StreamTransport(input, output, server.ServerInfo!.Name, loggers);
        await using (transport.ConfigureAwait(false))
        {
            var session = McpServer.Create(transport, server, loggers);
            await using (session.ConfigureAwait(false))
                await session.RunAsync(cancellationToken).ConfigureAwait(false);
        }
    }

    /// <summary>Makes the tools of other MCP servers the functions of notebooks.</summary>
    /// <remarks>
    /// The node connects when it starts, and again after a server has ended. A call of a server that hangs or dies
    /// raises an exception in the cell.
    /// </remarks>
    /// <param name="builder">The result of <c>AddIridium()</c>.</param>
    /// <param name="servers">The servers.</param>
    /// <returns>The same builder.</returns>
    /// <exception cref="ArgumentException">
    /// Two servers have the same name, or one has not exactly one of a command and an HTTP URL.
    /// </exception>
    public static IIridiumBuilder AddMcpServers(
        this IIridiumBuilder builder,
        params IEnumerable<McpServerDefinition> servers
    )
    {
        ArgumentNullException.ThrowIfNull(builder);
        ArgumentNullException.ThrowIfNull(servers);
        McpServerDefinition[] all = [.. servers];
        if (all.DistinctBy(server => server.Name).Count() < all.Length)
            throw new ArgumentException("Two MCP servers have the same name.", nameof(servers));
        if (Array.Find(all, server => !HasOneAddress(server)) is { } invalid)
            throw new ArgumentException(
                $"The MCP server '{invalid.Name}' needs either a command, or an absolute HTTP or HTTPS URL.",
                nameof(servers)
            );
        foreach (McpServerDefinition server in all)
        {
            string prefix = all.Length > 1 ? $"{server.Name}_" : "";
            object key = new();
            builder.Services.AddKeyedSingleton(key, (services, _) =>
                new ServerTools(server, prefix, services.GetRequiredService<ILoggerFactory>())
            );
            Func<IServiceProvider, ServerTools> tools = services => services.GetRequiredKeyedService<ServerTools>(key);
            builder.Services.AddSingleton<INotebookToolProvider>(tools).AddSingleton<IHostedService>(tools);
        }
        return builder;
    }

    private static bool HasOneAddress(McpServerDefinition server) =>
        server.Url is null
            ? !string.IsNullOrWhiteSpace(server.Command)
            : server is { Command: null, Url: { IsAbsoluteUri: true, Scheme: "http" or "https" } };
}
