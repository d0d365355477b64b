namespace Iridium.Dashboard.Web;

/// <summary>
/// Serves the style sheet, the scripts and the icon from the assembly, so that the host needs no static files.
/// </summary>
internal static class Assets
{
    /// <summary>Changes with every build, so that browsers can cache an asset for good.</summary>
    private static readonly string Version = typeof(Assets).Module.ModuleVersionId.ToString("N")[..8];

    public static string Link(string file) => $"assets/{file}?v={Version}";

    public static async Task ServeAsync(HttpContext context)
    {
        string file = (string)context.Request.RouteValues["file"]!;
        await using Stream? content = typeof(Assets).Assembly.GetManifestResourceStream(file);
        if (content is null)
        {
            context.Response.StatusCode = StatusCodes.Status404NotFound;
            return;
        }
        context.Response.ContentType = Path.GetExtension(file) switch
        {
            ".css" => "text/css; charset=utf-8",
            ".js" => "text/javascript; charset=utf-8",
            _ => "image/svg+xml",
        };
        context.Response.Headers.CacheControl = "private, max-age=31536000, immutable";
        await content.CopyToAsync(context.Response.Body, context.RequestAborted);
    }
}
