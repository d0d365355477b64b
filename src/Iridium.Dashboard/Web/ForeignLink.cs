namespace Iridium.Dashboard.Web;

/// <summary>
/// Tells whether another site has sent the browser to a page. That site cannot read the page, but it chooses the
/// address and can measure how long the page takes, which reveals what a filter has found.
/// </summary>
internal static class ForeignLink
{
    /// <summary>Whether the request is a frame's, in a page that may show the dashboard.</summary>
    /// <remarks>A page can withhold its origin from the Referer header, but cannot put another there.</remarks>
    public static bool IsTrustedFrame(HttpRequest request, IridiumDashboardOptions options) =>
        IsFrame(request)
        && RefererOf(request) is { } parent
        && options.FrameOrigins.Contains(parent.GetLeftPart(UriPartial.Authority), StringComparer.OrdinalIgnoreCase);

    /// <summary>Whether a browser loads the page on speculation, which any site can ask it to.</summary>
    public static bool IsPrefetch(HttpRequest request) => request.Headers.ContainsKey("Sec-Purpose");

    /// <summary>Whether the user must confirm the request before it runs.</summary>
    public static bool NeedsConfirmation(HttpRequest request, IridiumDashboardOptions options)
    {
        if (!HttpMethods.IsGet(request.Method))
            return false;
        if (IsPrefetch(request))
            return true;
        string site = request.Headers["Sec-Fetch-Site"].ToString();
        if (site.Length == 0)
            return IsUnlabeledForeign(request);
        bool isShown =
            request.Headers["Sec-Fetch-Dest"] == "document" || (IsFrame(request) && options.FrameOrigins.Count > 0);
        return site is "cross-site" or "same-site" && isShown && !IsTrustedFrame(request, options);
    }

    /// <summary>
    /// Without HTTPS, a browser says where a request comes from only to loopback. Whatever it does not load for the
    /// dashboard's own host can then be another site's, an image too. A page cannot change its browser's name there.
    /// </summary>
    private static bool IsUnlabeledForeign(HttpRequest request) =>
        request.Headers.UserAgent.ToString().StartsWith("Mozilla/", StringComparison.Ordinal)
        && !string.Equals(RefererOf(request)?.Authority, request.Host.Value, StringComparison.OrdinalIgnoreCase);

    private static bool IsFrame(HttpRequest request) =>
        HttpMethods.IsGet(request.Method) && request.Headers["Sec-Fetch-Dest"] == "iframe";

    private static Uri? RefererOf(HttpRequest request) =>
        Uri.TryCreate(request.Headers.Referer, UriKind.Absolute, out Uri? referer) ? referer : null;
}
