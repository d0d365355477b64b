using System.Net;

namespace Iridium.Mcp.Client;

/// <summary>Sends requests only to the scheme, host and port that a server was configured with.</summary>
/// <remarks>A server could otherwise redirect the node, with the configured headers, into its own network.</remarks>
internal sealed class OriginHandler(Uri server) : DelegatingHandler(CreateHandler(Timeout.InfiniteTimeSpan))
{
    private const int MaxRedirects = 10;

    private readonly HttpMessageInvoker _unpooled = new(CreateHandler(TimeSpan.Zero));

    /// <summary>Whether the server has answered in HTTP/1.1 or later, so that its connections can be reused.</summary>
    /// <remarks>
    /// An HTTP/1.0 server closes each connection without saying so, and .NET pools it. A call that is sent just before
    /// the close arrives would fail with an unknown outcome.
    /// </remarks>
    private volatile bool _keepsConnections;

    protected override async Task<HttpResponseMessage> SendAsync(
        HttpRequestMessage request,
        CancellationToken cancellationToken
    )
    {
        for (int redirects = 0; redirects <= MaxRedirects; redirects++)
        {
            Uri url = request.RequestUri!;
            if ((url.Scheme, url.IdnHost, url.Port) != (server.Scheme, server.IdnHost, server.Port))
                throw new HttpRequestException(
                    $"it redirects to {url.Scheme}://{url.Authority}; if you trust that address, configure it instead"
                );
            Task<HttpResponseMessage> sending = _keepsConnections
                ? base.SendAsync(request, cancellationToken)
                : _unpooled.SendAsync(request, cancellationToken);
            HttpResponseMessage response = await sending.ConfigureAwait(false);
            _keepsConnections = response.Version > HttpVersion.Version10;
            // After 303, the server has acted on the request, which must not be repeated.
            if ((int)response.StatusCode is not (301 or 302 or 307 or 308) || response.Headers.Location is not { } next)
                return response;
            response.Dispose();
            request.RequestUri = new Uri(url, next);
        }
        throw new HttpRequestException($"it redirects more than {MaxRedirects} times; check its URL");
    }

    protected override void Dispose(bool disposing)
    {
        if (disposing)
            _unpooled.Dispose();
        base.Dispose(disposing);
    }

    private static SocketsHttpHandler CreateHandler(TimeSpan connectionLifetime) =>
        new()
        {
            AllowAutoRedirect = false,
            PooledConnectionLifetime = connectionLifetime,
            SslOptions = { CertificateChainPolicy = OfflineChain.CreatePolicy() },
        };
}
