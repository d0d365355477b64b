using System.Net;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Hosting;

namespace Iridium.AspNetCore.Http;

/// <summary>Puts the connections that Kestrel accepts into a <see cref="ConnectionTable"/>.</summary>
/// <remarks>
/// Kestrel's own limit rejects the newest connection, whoever it is from. It also applies only after a trip through the
/// thread pool, so a busy server accepts more connections than it may open files.
/// </remarks>
internal sealed class LimitedTransport(
    IConnectionListenerFactory sockets,
    ConnectionTable table,
    Func<EndPoint, bool> appliesTo
) : IConnectionListenerFactory, IConnectionListenerFactorySelector
{
    /// <summary>
    /// Accepting is cheaper than a handshake. After this many connections, the work that is queued goes first, or a
    /// flood would displace each connection before its request was read.
    /// </summary>
    private const int AcceptsPerTurn = 16;

    public bool CanBind(EndPoint endpoint) =>
        appliesTo(endpoint) && (sockets as IConnectionListenerFactorySelector)?.CanBind(endpoint) != false;

    public async ValueTask<IConnectionListener> BindAsync(
        EndPoint endpoint,
        CancellationToken cancellationToken = default
    ) => new Listener(await sockets.BindAsync(endpoint, cancellationToken), table);

    /// <summary>Closes an anonymous connection after its response, and throttles those that find no route.</summary>
    public sealed class Middleware(IServiceProvider services) : IStartupFilter
    {
        private readonly Admission _admission = new(services);

        public Action<IApplicationBuilder> Configure(Action<IApplicationBuilder> next) =>
            application => next(application.Use(ServeAsync));

        private Task ServeAsync(HttpContext context, RequestDelegate next) =>
            context.Features.Get<ConnectionTable.Entry>() is { IsAnonymous: true }
                ? ServeAnonymousAsync(context, next)
                : next(context);

        private async Task ServeAnonymousAsync(HttpContext context, RequestDelegate next)
        {
            // A client that kept the connection could send its next request just as the connection expires.
            if (HttpProtocol.IsHttp11(context.Request.Protocol))
                context.Response.OnStarting(CloseIfAnonymous, context);
            await next(context);
            if (context.GetEndpoint() is null && !context.Response.HasStarted)
                await _admission.ThrottleAsync(context, tenant: null);
        }

        private static Task CloseIfAnonymous(object state)
        {
            var context = (HttpContext)state;
            if (context.Features.Get<ConnectionTable.Entry>()!.IsAnonymous)
                context.Response.Headers.Connection = "close";
            return Task.CompletedTask;
        }
    }

    private sealed class Listener(IConnectionListener inner, ConnectionTable table) : IConnectionListener
    {
        private long _accepted;

        public EndPoint EndPoint => inner.EndPoint;

        public async ValueTask<ConnectionContext?> AcceptAsync(CancellationToken cancellationToken = default)
        {
            _accepted++;
            if (_accepted % AcceptsPerTurn == 0)
                await Task.Yield();
            ConnectionContext? connection = await inner.AcceptAsync(cancellationToken);
            if (connection is not null)
                table.Add(connection);
            return connection;
        }

        public ValueTask UnbindAsync(CancellationToken cancellationToken = default) =>
            inner.UnbindAsync(cancellationToken);

        public ValueTask DisposeAsync() => inner.DisposeAsync();
    }
}
