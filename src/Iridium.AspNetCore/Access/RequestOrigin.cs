using System.Net;

namespace Iridium.AspNetCore.Access;

/// <summary>Where a request comes from: this machine, a proxy, or another site's page in a browser.</summary>
internal static class RequestOrigin
{
    /// <summary>
    /// ASP.NET Core's middleware for forwarded headers renames the ones that it has applied to <c>X-Original-*</c>.
    /// </summary>
    private static readonly string[] ProxyHeaders =
    [
        "Forwarded",
        "Via",
        "X-Forwarded-For",
        "X-Forwarded-Host",
        "X-Forwarded-Proto",
        "X-Real-IP",
        "X-Original-For",
        "X-Original-Host",
        "X-Original-Proto",
    ];

    /// <summary>Why the request does not count as a loopback request; null if it does.</summary>
    public static string? WhyNotLoopback(HttpContext context)
    {
        if (context.Connection.RemoteIpAddress is not { } address || !IsLoopback(address))
            return "it comes from another machine";
        foreach (string header in ProxyHeaders)
            if (context.Request.Headers.ContainsKey(header))
                return $"a proxy forwarded it ({header})";
        // A page whose own name resolves to 127.0.0.1 (DNS rebinding) is same-origin, but cannot change the Host
        // header.
        string host = context.Request.Host.Host;
        return
            host.Equals("localhost", StringComparison.OrdinalIgnoreCase)
            || (IPAddress.TryParse(host, out IPAddress? named) && IsLoopback(named))
            ? null
            : "its Host header is not localhost or a loopback address";
    }

    /// <summary>
    /// Whether a browser sent the request for another origin's page. Browsers do not let pages change these headers.
    /// </summary>
    public static bool IsCrossSite(HttpRequest request, IList<string> allowed)
    {
        if (request.Headers.Origin.Count == 0)
            return request.Headers["Sec-Fetch-Site"].ToString() is "cross-site" or "same-site";
        string origin = request.Headers.Origin.ToString();
        // Behind a proxy that ends TLS, the scheme of the origin is not that of the request.
        return !origin.Equals($"https://{request.Host}", StringComparison.OrdinalIgnoreCase)
            && !origin.Equals($"{request.Scheme}://{request.Host}", StringComparison.OrdinalIgnoreCase)
            && !allowed.Contains(origin, StringComparer.OrdinalIgnoreCase);
    }

    /// <summary>Whether the browser uses HTTPS, even behind a proxy that ends TLS.</summary>
    /// <remarks>Anyone can send these headers, but they only make that sender's own cookie stricter.</remarks>
    public static bool IsHttpsInBrowser(HttpRequest request) =>
        request.IsHttps
        || $"{request.Headers.Origin}".StartsWith("https://", StringComparison.OrdinalIgnoreCase)
        || $"{request.Headers["X-Forwarded-Proto"]}".StartsWith("https", StringComparison.OrdinalIgnoreCase)
        || $"{request.Headers["Forwarded"]}".Contains("proto=https", StringComparison.OrdinalIgnoreCase);

    private static bool IsLoopback(IPAddress address) =>
        IPAddress.IsLoopback(address.IsIPv4MappedToIPv6 ? address.MapToIPv4() : address);
}
