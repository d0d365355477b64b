using System.Net.Sockets;
using Akka.Actor;
using Akka.Cluster;
using Iridium.Actors;
using Iridium.AspNetCore;
using Iridium.Dashboard;
using Iridium.Mcp;
using Iridium.Node.Options;
using Iridium.Node.Terminal;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Diagnostics.HealthChecks;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.AspNetCore.Server.Kestrel.Transport.Sockets;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;

namespace Iridium.Node.Endpoints;

/// <summary>
/// Serves the HTTP API, the dashboard, MCP, metrics and health checks, and the remote shell over plain TCP.
/// </summary>
/// <remarks>It is a host of its own, so that the prompt does not wait for ASP.NET Core to start.</remarks>
internal sealed class EndpointServer(WebApplication application) : IAsyncDisposable
{
    /// <summary>
    /// What Kestrel reads ahead on each connection. Its default of 1 MB would let idle requests hold gigabytes.
    /// </summary>
    private const int ReadBufferBytes = 32 << 10;

    /// <summary>Frees a connection with slow headers sooner than Kestrel's default of 30 seconds.</summary>
    private static readonly TimeSpan HeadersTimeout = TimeSpan.FromSeconds(10);

    /// <summary>How long requests in flight may take to complete when the node stops.</summary>
    private static readonly TimeSpan StopTimeout = TimeSpan.FromSeconds(2);

    /// <param name="node">The services of the node's own host.</param>
    /// <param name="http">A listening socket.</param>
    /// <param name="remote">A listening socket; null if there is no remote shell.</param>
    /// <param name="findStartupNotice">See <see cref="IridiumDashboardOptions.FindStartupNotice"/>.</param>
    public static async Task<EndpointServer> StartAsync(
        IServiceProvider node,
        Socket http,
        Socket? remote,
        RemoteShell shell,
        Func<string?> findStartupNotice
    )
    {
        var security = node.GetRequiredService<HttpSecurity>();
        WebApplicationBuilder builder = WebApplication.CreateEmptyBuilder(new WebApplicationOptions());
        IServiceCollection services = builder.Services;
        services
            .AddSingleton(node.GetRequiredService<ILoggerFactory>())
            .AddSingleton(node.GetRequiredService<IridiumClient>())
            .AddSingleton(node.GetRequiredService<IridiumCluster>())
            .AddSingleton(node.GetRequiredService<IridiumClient>().Context.Audit)
            .AddSingleton(node.GetRequiredService<IIridiumTenants>())
            .AddSingleton(node.GetRequiredService<IIridiumTokens>())
            .AddSingleton(node.GetRequiredService<IOptions<IridiumOptions>>())
            .AddSingleton<IHostLifetime, UnattendedLifetime>()
            .Configure<HostOptions>(options => options.ShutdownTimeout = StopTimeout)
            .Configure<IridiumApiOptions>(options =>
                options.MaxBodyBytes = node.GetRequiredService<IOptions<IridiumOptions>>().Value.Limits.MaxPayloadBytes
            )
            .AddRoutingCore()
            .AddHealthChecks()
            .AddIridium()
            .AddCheck("membership", () => CheckMembership(node));
        security.AddTo(services);
        if (!Telemetry.IsDisabled)
            Telemetry.AddTo(builder, node.GetRequiredService<IridiumCluster>().Alias);
        Listen(builder, security, http, remote, shell);

        WebApplication application = builder.Build();
        IEndpointConventionBuilder api = application.MapIridiumApi();
        IEndpointConventionBuilder dashboard = application.MapIridiumDashboard(
            "/",
            new IridiumDashboardOptions { AllowsTokenSignIn = true, FindStartupNotice = findStartupNotice }
        );
        IEndpointConventionBuilder mcp = application.MapIridiumMcp();
        IEndpointConventionBuilder? metrics = Telemetry.IsDisabled
            ? null
            : application.MapPrometheusScrapingEndpoint().RequireIridiumRole(IridiumRoles.Read | IridiumRoles.Monitor);
        if (security.IsOpenToNetwork)
        {
            api.AllowAnonymous();
            dashboard.AllowAnonymous();
            mcp.AllowAnonymous();
            metrics?.AllowAnonymous();
        }
        application.MapHealthChecks("/health/live", new HealthCheckOptions { Predicate = _ => false });
        application.MapHealthChecks(
            "/health/ready",
            new HealthCheckOptions { ResponseWriter = (context, report) => WriteHealthAsync(context, report, security) }
        );
        await application.StartAsync();
        return new EndpointServer(application);
    }

    public async ValueTask DisposeAsync()
    {
        await application.StopAsync();
        await application.DisposeAsync();
    }

    private static void Listen(
        WebApplicationBuilder builder,
        HttpSecurity security,
        Socket http,
        Socket? remote,
        RemoteShell shell
    )
    {
        builder.WebHost.UseKestrelCore();
        // The remote shell has a limit of its own.
        builder.Services.AddIridiumConnectionLimits(address => address.Equals(http.LocalEndPoint));
        if (security.UsesHttps)
            builder.WebHost.UseKestrelHttpsConfiguration();
        builder.Services.Configure<SocketTransportOptions>(options =>
        {
            options.CreateBoundListenSocket = address => address.Equals(http.LocalEndPoint) ? http : remote!;
            options.MaxReadBufferSize = ReadBufferBytes;
        });
        builder.Services.Configure<KestrelServerOptions>(options =>
        {
            options.AddServerHeader = false;
            // This encoding replaces a bad byte. Kestrel's own would reject a delivery for one header in Latin-1.
            options.RequestHeaderEncodingSelector = _ => System.Text.Encoding.UTF8;
            options.Limits.MaxRequestBufferSize = ReadBufferBytes;
            options.Limits.MaxRequestHeadersTotalSize = ReadBufferBytes / 2;
            options.Limits.RequestHeadersTimeout = HeadersTimeout;
            options.Listen(http.LocalEndPoint!, listen =>
            {
                listen.Protocols = HttpProtocols.Http1;
                security.AddTo(listen);
            });
            if (remote is not null)
                options.Listen(remote.LocalEndPoint!, listen => listen.Run(shell.Serve));
        });
    }

    /// <summary>
    /// The runtime does not know that the command line asked for a cluster, and would be ready without one.
    /// </summary>
    private static HealthCheckResult CheckMembership(IServiceProvider node) =>
        node.GetRequiredService<NodeSettings>() is { Join: null, StartCluster: false }
        || Cluster.Get(node.GetRequiredService<ActorSystem>()).SelfMember.Status == MemberStatus.Up
            ? HealthCheckResult.Healthy()
            : HealthCheckResult.Unhealthy("The node is not a member of its cluster.");

    /// <summary>
    /// The route is anonymous, and the reason can name the store's host, so other machines get only the status.
    /// </summary>
    private static Task WriteHealthAsync(HttpContext context, HealthReport report, HttpSecurity security)
    {
        string? reason = security.IsLoopback
            ? report.Entries.Values.Select(entry => entry.Description).FirstOrDefault(text => text is not null)
            : null;
        context.Response.ContentType = "text/plain; charset=utf-8";
        return context.Response.WriteAsync(reason is null ? $"{report.Status}" : $"{report.Status}: {reason}");
    }
}
