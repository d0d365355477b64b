using System.Net;

namespace Iridium.Mcp.Client;

/// <summary>A server has rejected a request because it does not know the session. The request has not run.</summary>
internal sealed class SessionExpiredException(HttpStatusCode status)
    : HttpRequestException($"it does not know its own session (HTTP {(int)status})", inner: null, status);

/// <summary>Has each request find out by itself that its session has expired.</summary>
/// <remarks>
/// After the first 404, the SDK cancels all other requests, and nobody could tell which of them have run.
/// </remarks>
internal sealed class SessionHandler(Uri server) : DelegatingHandler(new OriginHandler(server))
{
    protected override async Task<HttpResponseMessage> SendAsync(
        HttpRequestMessage request,
        CancellationToken cancellationToken
    )
    {
        HttpResponseMessage response = await base.SendAsync(request, cancellationToken).ConfigureAwait(false);
        if (!request.Headers.Contains("Mcp-Session-Id"))
            return response;
        // A server without a route for the optional stream of notifications says 404 too.
        if (request.Method != HttpMethod.Post && response.StatusCode == HttpStatusCode.NotFound)
            response.StatusCode = HttpStatusCode.MethodNotAllowed;
        // The protocol asks for 404, but the examples of several SDKs send 400.
        string complaint =
            response.StatusCode == HttpStatusCode.BadRequest && request.Method == HttpMethod.Post
                ? await response.Content.ReadAsStringAsync(cancellationToken).ConfigureAwait(false)
                : "";
        bool namesSession = complaint.Contains("session", StringComparison.OrdinalIgnoreCase);
        if (response.StatusCode != HttpStatusCode.NotFound && !namesSession)
            return response;
        using (response)
            throw new SessionExpiredException(response.StatusCode);
    }
}
