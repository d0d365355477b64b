namespace Iridium.Mcp.Client;

/// <summary>Sends requests only to the scheme, host and port that a server was configured with.</summary>
/// <remarks>A server could otherwise redirect the node, with the configured headers, into its own network.</remarks>
internal sealed class OriginHandler(Uri server)
    : DelegatingHandler(
        new SocketsHttpHandler
        {
            AllowAutoRedirect = false,
            SslOptions = { CertificateChainPolicy = OfflineChain.CreatePolicy() },
        }
    )
{
    private const int MaxRedirects = 10;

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
            HttpResponseMessage response = await base.SendAsync(request, cancellationToken).ConfigureAwait(false);
            // After 303, the server has acted on the request, which must not be repeated.
            if ((int)response.StatusCode is not (301 or 302 or 307 or 308) || response.Headers.Location is not { } next)
                return response;
            response.Dispose();
            request.RequestUri = new Uri(url, next);
        }
        throw new HttpRequestException($"it redirects more than {MaxRedirects} times; check its URL");
    }
}
