namespace Iridium.Dashboard.Web;

/// <summary>
/// The content security policy. Pages show what programs printed and returned. Even if some of it were taken for
/// markup, it could run no script, and load nothing from another host.
/// </summary>
internal static class ContentPolicy
{
    /// <param name="isEditor">Whether the page has Monaco, which writes styles and has its icons in them.</param>
    public static string Of(IridiumDashboardOptions options, bool isEditor)
    {
        string images = options.LogoOrigin is { } host ? $"'self' {host}" : "'self'";
        string frames = options.FrameOrigins.Count == 0 ? "'none'" : string.Join(' ', options.FrameOrigins);
        string looks = isEditor
            ? $"style-src 'self' 'unsafe-inline'; img-src {images} data:; font-src data:"
            : $"style-src 'self'; img-src {images}";
        return $"default-src 'none'; script-src 'self'; {looks}; connect-src 'self'; form-action 'self'; "
            + $"base-uri 'none'; frame-ancestors {frames}";
    }
}
