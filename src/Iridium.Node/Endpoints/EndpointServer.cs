using System.Net;
using System.Net.Sockets;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.AspNetCore.Server.Kestrel.Transport.Sockets;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace Iridium.Node.Endpoints;

/// <summary>Serves the node's endpoints: commands over HTTP, and the remote shell over TCP.</summary>
internal sealed class EndpointServer : IAsyncDisposable
{
    /// <summary>Idle connections are cheap, and time out.</summary>
    private const int MaxConnections = 20_000;

    private static readonly TimeSpan RequestTimeout = TimeSpan.FromSeconds(10);

    /// <summary>How long clients have to disconnect at shutdown.</summary>
    private static readonly TimeSpan StopTimeout = TimeSpan.FromSeconds(1);

    private readonly WebApplication _application;

    private EndpointServer(WebApplication application) => _application = application;

    /// <param name="commands">A listening socket.</param>
    /// <param name="shell">A listening socket; <see langword="null"/> for no remote shell.</param>
    public static async Task<EndpointServer> Start(
        Socket commands, PbmEndpoint pbm, Socket? shell = null, RemoteShell? remote = null)
    {
        WebApplicationBuilder builder = WebApplication.CreateEmptyBuilder(new WebApplicationOptions());
        builder.WebHost.UseKestrelCore();
        builder.Services.Configure<HostOptions>(options => options.ShutdownTimeout = StopTimeout);
        builder.Services.Configure<SocketTransportOptions>(options => options.CreateBoundListenSocket = at =>
            at.Equals(commands.LocalEndPoint) ? commands : shell!);
        builder.Services.Configure<KestrelServerOptions>(options =>
        {
            options.AddServerHeader = false;
            options.Limits.MaxConcurrentConnections = MaxConnections;
            options.Limits.MaxRequestBodySize = PbmProtocol.RequestBytes;
            options.Limits.RequestHeadersTimeout = RequestTimeout;
            options.Limits.KeepAliveTimeout = RequestTimeout;
            options.Listen(commands.LocalEndPoint!, listen => listen.Protocols = HttpProtocols.Http1);
            if (shell is not null) options.Listen(shell.LocalEndPoint!, listen => listen.Run(remote!.Serve));
        });
        WebApplication application = builder.Build();
        application.Run(context => pbm.Answer(context, application.Lifetime.ApplicationStopping));
        await application.StartAsync();
        return new EndpointServer(application);
    }

    public async ValueTask DisposeAsync()
    {
        await _application.StopAsync();
        await _application.DisposeAsync();
    }
}
