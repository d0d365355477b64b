using System.Collections.Frozen;
using System.IO.Compression;
using System.Text;
using System.Text.Json;
using System.Text.RegularExpressions;
using Microsoft.Net.Http.Headers;

namespace Iridium.Dashboard.Web;

/// <summary>
/// Serves the style sheets, the scripts and the icon from the assembly, so that the host needs no static files.
/// </summary>
internal static partial class Assets
{
    private const string AccentFile = "accent.css";

    /// <summary>Small writes limit what the server buffers for a client that does not read.</summary>
    private const int PieceBytes = 8 << 10;

    /// <summary>Changes with every build, so that browsers can cache an asset for good.</summary>
    private static readonly string Version = typeof(Assets).Module.ModuleVersionId.ToString("N")[..8];

    /// <summary>Monaco has several megabytes, so each file is compressed once, when it is first asked for.</summary>
    private static readonly FrozenDictionary<string, Lazy<byte[]>> Compressed = typeof(Assets)
        .Assembly.GetManifestResourceNames()
        .ToFrozenDictionary(file => file, file => new Lazy<byte[]>(() => Compress(file)));

    /// <summary>The texts that the scripts pass to their function <c>t</c>.</summary>
    public static string[] Texts => field ??= [.. TextsOf("dashboard.js").Union(TextsOf("editor.js"))];

    /// <summary>Returns the request's translations of those as JSON.</summary>
    public static string TranslateTexts() =>
        JsonSerializer.Serialize(Texts.Where(text => Translate(text) != text).ToDictionary(text => text, Translate));

    /// <remarks>The version is a folder, because Monaco finds its files by relative paths.</remarks>
    public static string Link(string file) => $"assets/{Version}/{file}";

    public static string AccentLink(string color) => $"{Link(AccentFile)}?color={color[1..]}";

    /// <summary>Returns the name of one of Monaco's scripts without its extension. It ends in a hash.</summary>
    public static string MonacoModule(string name) =>
        Path.GetFileNameWithoutExtension(
            Compressed.Keys.Single(path => path.StartsWith($"monaco/{name}-", StringComparison.Ordinal))
        );

    public static async Task ServeAsync(HttpContext context, IridiumDashboardOptions options)
    {
        string file = context.Request.RouteValues["file"] as string ?? "";
        HttpResponse response = context.Response;
        string? accent = file == AccentFile ? options.AccentColor : null;
        if (accent is null && !Compressed.ContainsKey(file))
        {
            response.StatusCode = StatusCodes.Status404NotFound;
            return;
        }
        response.ContentType = Path.GetExtension(file) switch
        {
            ".css" => "text/css; charset=utf-8",
            ".js" => "text/javascript; charset=utf-8",
            _ => "image/svg+xml",
        };
        response.Headers.CacheControl = "private, max-age=31536000, immutable";
        response.Headers.Vary = HeaderNames.AcceptEncoding;
        if (accent is not null)
            await response.WriteAsync(StylesFor(accent), context.RequestAborted);
        else
        {
            bool isCompressed = AcceptsGzip(context.Request);
            if (isCompressed)
                response.Headers.ContentEncoding = "gzip";
            // Anyone can ask for an asset and not read it, and the server would keep a copy of all that it is given.
            var stored = new MemoryStream(Compressed[file].Value);
            await using Stream content = isCompressed ? stored : new GZipStream(stored, CompressionMode.Decompress);
            byte[] piece = new byte[PieceBytes];
            for (int length; (length = await content.ReadAsync(piece, context.RequestAborted)) > 0; )
                await response.Body.WriteAsync(piece.AsMemory(0, length), context.RequestAborted);
        }
    }

    /// <summary>The bounds on lightness keep text at the contrast that WCAG asks for, whatever the color is.</summary>
    private static string StylesFor(string accent) =>
        $$"""
            :root {
              --solid: oklch(from {{accent}} min(l, .5) c h);
              --accent: light-dark(
                oklch(from {{accent}} min(l, .45) c h), oklch(from {{accent}} max(l, .8) min(c, .12) h));
              --accent-soft: light-dark(
                oklch(from {{accent}} .96 min(c, .02) h), oklch(from {{accent}} .28 min(c, .05) h));
            }
            """;

    private static bool AcceptsGzip(HttpRequest request) =>
        request.GetTypedHeaders().AcceptEncoding.Any(encoding => encoding.Value == "gzip" && encoding.Quality != 0);

    private static IEnumerable<string> TextsOf(string script)
    {
        using var reader = new StreamReader(Open(script));
        return TranslatedText().Matches(reader.ReadToEnd()).Select(found => found.Value);
    }

    [GeneratedRegex(@"(?<=\bt\(')[^']+")]
    private static partial Regex TranslatedText();

    private static Stream Open(string resource)
    {
        Stream content = typeof(Assets).Assembly.GetManifestResourceStream(resource)!;
        if (!resource.StartsWith("monaco/editor.api-", StringComparison.Ordinal))
            return content;
        using var reader = new StreamReader(content);
        return new MemoryStream(Encoding.UTF8.GetBytes(ReplaceSanitizer(reader.ReadToEnd())));
    }

    /// <summary>Has Monaco use the DOMPurify that the page has loaded, which <c>package.json</c> pins.</summary>
    /// <remarks>Monaco bundles an older one that has public advisories, and NuGet has no later Monaco.</remarks>
    private static string ReplaceSanitizer(string monaco) =>
        BundledSanitizer().Count(monaco) == 1
            ? BundledSanitizer().Replace(monaco, "var ${instance}=self.DOMPurify;")
            : throw new InvalidOperationException("This version of Monaco bundles DOMPurify in another way.");

    /// <summary>From the library's license to the statement that creates its instance.</summary>
    [GeneratedRegex(
        @"/\*! @license DOMPurify .*?\.removeAllHooks=.*?var (?<instance>[\w$]+)=[\w$]+\(\);",
        RegexOptions.Singleline
    )]
    private static partial Regex BundledSanitizer();

    private static byte[] Compress(string resource)
    {
        using var compressed = new MemoryStream();
        using (Stream content = Open(resource))
        using (var gzip = new GZipStream(compressed, CompressionLevel.Optimal))
            content.CopyTo(gzip);
        return compressed.ToArray();
    }
}
