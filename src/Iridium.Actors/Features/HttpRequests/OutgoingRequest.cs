using System.Buffers;
using System.Collections.Immutable;
using Iridium.Palladium;
using Iridium.Palladium.Errors;
using Headers = System.Collections.Immutable.ImmutableList<(string Name, string Value)>;

namespace Iridium.Actors.Features.HttpRequests;

/// <summary>A valid HTTP request that is being built. Only a <see cref="CheckedRequest"/> can be sent.</summary>
/// <remarks>It is not a record, so that no <c>ToString</c> shows a secret in it.</remarks>
/// <param name="url">An absolute URL, whose path is normalized.</param>
internal sealed class OutgoingRequest(HttpMethod method, Uri url, Headers headers, ReadOnlyMemory<byte> body)
{
    /// <summary>Bounds what a program can make the node parse and match against its grants.</summary>
    private const int MaxUrlLength = 16_384;

    /// <summary>Bounds the headers that a program can make the node validate and send.</summary>
    private const int MaxHeaders = 100;

    /// <summary>Bounds the total size of the headers, which a limit on their number does not.</summary>
    private const int MaxHeaderCharacters = 65_536;

    /// <summary>These headers control routing and framing, so programs cannot set them.</summary>
    private static readonly ImmutableHashSet<string> ReservedHeaders = ImmutableHashSet.Create(
        StringComparer.OrdinalIgnoreCase,
        "Host",
        "Expect",
        "Transfer-Encoding",
        "TE",
        "Trailer",
        "Upgrade"
    );

    /// <summary>Scripts often set these, but the node's own values are the only right ones.</summary>
    private static readonly ImmutableHashSet<string> IgnoredHeaders = ImmutableHashSet.Create(
        StringComparer.OrdinalIgnoreCase,
        "Accept-Encoding",
        "Connection",
        "Content-Length"
    );

    /// <summary>The characters of a method, and of a header's name (RFC 9110, section 5.6.2).</summary>
    private static readonly SearchValues<char> Token = SearchValues.Create(
        "!#$%&'*+-.^_`|~0123456789ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz"
    );

    public HttpMethod Method => method;

    public Uri Url => url;

    /// <summary>The URL as its program has written it; empty if a secret has changed it since.</summary>
    public string Text { get; private init; } = "";

    public Headers Headers => headers;

    public ReadOnlyMemory<byte> Body => body;

    /// <summary>Checks what a program has asked for.</summary>
    /// <exception cref="HostException">It is not a valid request.</exception>
    public static OutgoingRequest Parse(string method, string url, Dictionary<string, string> headers, byte[] body)
    {
        // CONNECT would make a tunnel of any proxy that the program can reach.
        if (!IsToken(method) || method.Equals("CONNECT", StringComparison.OrdinalIgnoreCase))
            throw Invalid($"'{Excerpt.Of(method)}' is not an HTTP method such as POST");
        if (url.Length > MaxUrlLength)
            throw Invalid($"a URL can have {MaxUrlLength:N0} characters; send the rest in the body");
        if (!Uri.TryCreate(url.Replace("\\", "%5C"), UriKind.Absolute, out Uri? target) || !IsHttp(target))
            throw Invalid($"'{Excerpt.Of(url)}' is not a URL that starts with https:// or http://");
        if (target.UserInfo.Length > 0)
            throw Invalid("a URL cannot have a user or a password; pass secret= or auth= instead");
        if (headers.Count > MaxHeaders || headers.Sum(one => one.Key.Length + one.Value.Length) > MaxHeaderCharacters)
            throw Invalid($"a request can have {MaxHeaders} headers, with {MaxHeaderCharacters:N0} characters in all");
        foreach ((string name, string value) in headers)
        {
            if (!IsToken(name))
                throw Invalid($"'{Excerpt.Of(name)}' is not a valid header name");
            if (ReservedHeaders.Contains(name))
                throw Invalid($"the header {name} is set by the node");
            if (!value.All(one => one is '\t' or (>= ' ' and <= '\xFF' and not '\x7F')))
                throw Invalid($"the header {name} contains a line break, or a character that is not printable Latin-1");
        }
        var given = headers.Where(one => !IgnoredHeaders.Contains(one.Key)).Select(one => (one.Key, one.Value));
        return new OutgoingRequest(HttpMethod.Parse(method), target, [.. given], body) { Text = url };
    }

    /// <summary>Returns a URL's path and query, as they were written if only their escapes differ.</summary>
    /// <remarks><see cref="Uri"/> turns <c>%7E</c> into <c>~</c>, which breaks the signature of a signed URL.</remarks>
    public static string TargetOf(Uri url, string written)
    {
        string rest = written.Split('#')[0].Split("//", 2)[^1];
        string target = rest.AsSpan().IndexOfAny('/', '?') is >= 0 and var start ? rest[start..] : "";
        target = target.StartsWith('/') ? target : $"/{target}";
        bool isSame = Uri.UnescapeDataString(target) == Uri.UnescapeDataString(url.PathAndQuery);
        return isSame && IsPrintable(target) && !target.Contains(' ') ? target : url.PathAndQuery;
    }

    public static bool IsHttp(Uri url)
    {
        try
        {
            return url.Scheme is "http" or "https" && url.IdnHost.Length > 0;
        }
        // The host has no ASCII form.
        catch (UriFormatException)
        {
            return false;
        }
    }

    public static bool CanSet(string header) =>
        IsToken(header) && !ReservedHeaders.Contains(header) && !IgnoredHeaders.Contains(header);

    public static bool IsPrintable(string text) => !text.AsSpan().ContainsAnyExceptInRange(' ', '~');

    public bool Has(string header) => headers.Exists(one => Is(one.Name, header));

    /// <returns>Null if it has no such header.</returns>
    public string? Find(string header) => headers.Find(one => Is(one.Name, header)).Value;

    /// <summary>Returns the request with a header in place of any of that name.</summary>
    public OutgoingRequest With(string header, string value) =>
        new(method, url, headers.RemoveAll(one => Is(one.Name, header)).Add((header, value)), body) { Text = Text };

    public OutgoingRequest WithDefault(string header, string value) => Has(header) ? this : With(header, value);

    /// <summary>Returns where a response redirects; null if it does not, or if it would give up TLS.</summary>
    public (HttpMethod Method, Uri Url)? Follow(HttpReply response)
    {
        int status = response.Status;
        if (status is not (301 or 302 or 303 or 307 or 308) || response.Header("Location") is not { } location)
            return null;
        if (!Uri.TryCreate(url, location, out Uri? next) || !IsHttp(next))
            return null;
        if (next.Scheme != Uri.UriSchemeHttps && next.Scheme != url.Scheme)
            return null;
        bool becomesGet = status is 302 or 303 ? method != HttpMethod.Head : status == 301 && method == HttpMethod.Post;
        return (becomesGet ? HttpMethod.Get : method, next);
    }

    /// <summary>Whether a redirect stays at this origin, or only moves from port 80 to TLS on port 443.</summary>
    public bool SharesCredentialsWith(Uri next) =>
        next.IdnHost == url.IdnHost
        && ((next.Scheme, next.Port) == (url.Scheme, url.Port) || (next.IsDefaultPort && url.IsDefaultPort));

    /// <remarks>Servers in the tradition of CGI read <c>X_Original_URL</c> as <c>X-Original-URL</c>.</remarks>
    private static bool Is(string header, string other) =>
        header.Replace('_', '-').Equals(other.Replace('_', '-'), StringComparison.OrdinalIgnoreCase);

    private static bool IsToken(string text) =>
        text.Length is > 0 and <= 256 && !text.AsSpan().ContainsAnyExcept(Token);

    private static HostException Invalid(string message) => HostException.As("ValueError", message);
}
