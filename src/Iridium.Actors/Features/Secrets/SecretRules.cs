using System.Text;
using Iridium.Actors.Features.HttpRequests;
using Iridium.Palladium;

namespace Iridium.Actors.Features.Secrets;

/// <summary>Decides which secrets are valid, where one may go, and how a request carries it. It is pure.</summary>
internal static class SecretRules
{
    /// <summary>Leaves room for long tokens, but bounds what a secret adds to a header or a URL.</summary>
    public const int MaxValueLength = 8192;

    /// <summary>Bounds each setting that is stored and authenticated with a secret.</summary>
    private const int MaxTextLength = 500;

    /// <summary>Bounds the paths that each request with the secret is compared with.</summary>
    private const int MaxPaths = 20;

    /// <summary>A shorter password can be a filler after a key, as in <c>KEY:X</c> or <c>KEY:api_token</c>.</summary>
    private const int MinPasswordOfPublicUser = 16;

    /// <summary>What a segment of a path can have without escapes, besides letters and digits (RFC 3986).</summary>
    private const string SegmentPunctuation = "-._~!$&'()*+,;=:@";

    /// <summary>
    /// The fixed passwords that follow a key of Toggl and of GitHub. Any other could be real, however plain it looks.
    /// </summary>
    private static readonly string[] FillerPasswords = ["api_token", "x-oauth-basic"];

    /// <remarks>No message shows an argument, because a caller can pass the value in the wrong place.</remarks>
    /// <exception cref="ArgumentException">The secret is not valid.</exception>
    public static void Validate(string value, SecretUse use)
    {
        // A server would trim the spaces, and quote a value that the node does not know.
        bool isPrintable = OutgoingRequest.IsPrintable(value) && value == value.Trim();
        if (value.Length is < SecretScan.MinValueLength or > MaxValueLength || !isPrintable)
            throw new ArgumentException(
                $"A secret's value must be {SecretScan.MinValueLength} to {MaxValueLength:N0} printable ASCII "
                    + "characters, without a space at either end.",
                nameof(value)
            );
        if (FindProblem(use) is { } problem)
            throw new ArgumentException(problem, nameof(use));
        if (use.Sign is not null && !RequestSigner.AreKeys(value))
            throw new ArgumentException(
                "A signing key is whsec_ followed by at least 16 random bytes in Base64, as from `openssl rand -base64 "
                    + "32`. During a rotation, give two keys with a space between them.",
                nameof(value)
            );
        if (
            use.Segment is not null
            && !value.All(one => char.IsAsciiLetterOrDigit(one) || SegmentPunctuation.Contains(one))
        )
            throw new ArgumentException(
                $"A secret in a path is one segment, of letters, digits and {SegmentPunctuation}. Put what precedes it "
                    + "into the segment setting, as in /services/T01/B02/{value}.",
                nameof(value)
            );
    }

    /// <summary>Returns the parts of a value that no response may quote.</summary>
    public static string[] PrivatePartsOf(string value, SecretUse use)
    {
        if (use.Sign is not null)
            return [.. value.Split(' ').Select(RequestSigner.WithoutPrefix)];
        if (use.Basic != SecretUse.Placeholder || value.Split(':', 2) is not [var user, var password])
            return [value];
        if (password.Length >= MinPasswordOfPublicUser)
            return [password];
        string[] candidates = FillerPasswords.Contains(password) ? [user] : [user, password];
        string[] parts = Array.FindAll(candidates, part => part.Length >= SecretScan.MinValueLength);
        return parts.Length > 0 ? parts : [value];
    }

    /// <summary>Whether a secret is also sent to the target of a redirect.</summary>
    /// <remarks>With the segment <c>/{value}</c>, a redirect to <c>/login</c> must not be rewritten.</remarks>
    public static bool Follows(SecretUse use, Uri from, Uri to) =>
        Deny("", use, to) is null && (use.Segment is not { } segment || StandIn(from, segment) == StandIn(to, segment));

    /// <summary>Returns why a secret may not be sent to a URL; null if it may.</summary>
    public static string? Deny(string name, SecretUse use, Uri url)
    {
        bool isOwnPort = use.Host.Contains(':', StringComparison.Ordinal) || url.IsDefaultPort;
        if (url.Scheme != Uri.UriSchemeHttps || !isOwnPort || !HostPattern.Matches(use.Host, url))
            return $"the secret '{name}' is sent only to https://{use.Host}; to change its host or port, set it again "
                + "with --host HOST:PORT";
        string path = url.AbsolutePath;
        if (use.Paths is { } paths && (CanClimb(path) || !paths.Any(prefix => IsBelow(path, prefix))))
            return $"the secret '{name}' is sent only to the paths {string.Join(", ", paths)}, and to those below "
                + "them; to add one, set it again with --path";
        if (use.Segment is { } segment && (CanClimb(path) || StandIn(url, segment) is null))
            return $"the secret '{name}' is a part of the path, so the URL must start with "
                + $"https://{use.Host}{segment.Replace(SecretUse.Placeholder, "SECRET")}";
        return null;
    }

    /// <summary>Returns the request with each credential in its place, instead of what the program put there.</summary>
    /// <exception cref="HostException">Two have the same place, or the path has no place for a segment.</exception>
    public static OutgoingRequest Place(OutgoingRequest request, IReadOnlyList<Credential> credentials, Attempt attempt)
    {
        Dictionary<string, string> taken = new(StringComparer.OrdinalIgnoreCase);
        // The signature comes last, so that no other secret can change what it covers.
        foreach (Credential credential in credentials.OrderBy(one => one.Use.Sign is not null))
        {
            (string name, SecretUse use) = (credential.Name, credential.Use);
            string place =
                use.Segment is not null ? "/"
                : use.Query is not null ? $"?{use.Query}"
                : use.Sign is not null ? RequestSigner.SignatureHeader
                : use.Header?.Replace('_', '-') ?? "Authorization";
            if (!taken.TryAdd(place, name))
                throw HostException.As(
                    "ValueError",
                    $"the secrets '{taken[place]}' and '{name}' have the same place in a request; pass only one"
                );
            if (use.Segment is { } segment && StandIn(request.Url, segment) is null)
                throw HostException.Denied(Deny(name, use, request.Url)!);
            request = use.Sign is null
                ? Place(request, use, credential.Value)
                : RequestSigner.Sign(request, credential.Value, attempt);
        }
        return request;
    }

    public static OutgoingRequest WithBasic(OutgoingRequest request, string credentials) =>
        request.With("Authorization", $"Basic {Convert.ToBase64String(Encoding.UTF8.GetBytes(credentials))}");

    private static OutgoingRequest Place(OutgoingRequest request, SecretUse use, string value)
    {
        if (use.Header is { } header)
            return request.With(header, use.Template?.Replace(SecretUse.Placeholder, value) ?? value);
        if (use.Basic == SecretUse.Placeholder)
            return WithBasic(request, value.Contains(':') ? value : $"{value}:");
        if (use.Basic is { } user)
            return WithBasic(request, $"{user}:{value}");
        if (use.Query is { } parameter)
            return WithParameter(request, parameter, value);
        if (use.Segment is { } segment)
            return WithSegment(request, segment, value);
        return request.With("Authorization", $"Bearer {value}");
    }

    /// <remarks>A server could join two parameters of one name, which would let the program pad the value.</remarks>
    private static OutgoingRequest WithParameter(OutgoingRequest request, string name, string value)
    {
        IEnumerable<string> others = request
            .Url.GetComponents(UriComponents.Query, UriFormat.UriEscaped)
            .Split('&', StringSplitOptions.RemoveEmptyEntries)
            .Where(pair =>
                !Uri.UnescapeDataString(pair.Split('=')[0]).Equals(name, StringComparison.OrdinalIgnoreCase)
            );
        string query = string.Join('&', others.Append($"{Uri.EscapeDataString(name)}={Uri.EscapeDataString(value)}"));
        var url = new Uri($"{request.Url.GetLeftPart(UriPartial.Path)}?{query}");
        return new OutgoingRequest(request.Method, url, request.Headers, request.Body);
    }

    private static OutgoingRequest WithSegment(OutgoingRequest request, string segment, string value)
    {
        string origin = request.Url.GetLeftPart(UriPartial.Authority);
        string rest = request.Url.PathAndQuery[StandIn(request.Url, segment)!.Length..];
        var url = new Uri(origin + segment.Replace(SecretUse.Placeholder, value) + rest);
        return new OutgoingRequest(request.Method, url, request.Headers, request.Body);
    }

    /// <summary>Returns the start of a path that a secret replaces, such as <c>/botSECRET</c>, or null.</summary>
    private static string? StandIn(Uri url, string segment)
    {
        string prefix = segment[..^SecretUse.Placeholder.Length];
        string path = url.AbsolutePath;
        if (!path.StartsWith(prefix, StringComparison.Ordinal))
            return null;
        int end = path.IndexOf('/', prefix.Length);
        return end < 0 ? path : path[..end];
    }

    private static bool IsBelow(string path, string prefix) =>
        path.StartsWith(prefix, StringComparison.Ordinal)
        && (path.Length == prefix.Length || prefix.EndsWith('/') || path[prefix.Length] == '/');

    /// <summary>
    /// Whether some server might find <c>..</c> in a path from which <see cref="Uri"/> has removed the plain ones:
    /// after <c>%2F</c> or <c>%5C</c>, before <c>;</c>, encoded twice, split by a control character, or as wide dots.
    /// </summary>
    private static bool CanClimb(string path)
    {
        string decoded = Uri.UnescapeDataString(path);
        return decoded.Any(one => char.IsControl(one) || one is '%' or '\u2024' or '\u2025' or '\uFE52' or '\uFF0E')
            || decoded
                .Split('/', '\\', '\uFF0F', '\uFF3C')
                .Any(part => part.TrimStart().StartsWith("..", StringComparison.Ordinal));
    }

    private static string? FindProblem(SecretUse use)
    {
        if (!IsText(use.Host) || !HostPattern.IsValid(use.Host) || use.Host.StartsWith('*'))
            return "A secret's host must be one host without a scheme or a wildcard, such as api.example.com or "
                + "example.com:8443.";
        if (use.Paths is { } paths && (paths.Count is 0 or > MaxPaths || !paths.All(IsPath)))
            return $"A secret's paths must be 1 to {MaxPaths} paths such as /v1/refunds, as they are written in a URL, "
                + "without a query, a wildcard or dot segments. Leave them out to allow all paths.";
        object?[] places = [use.Header, use.Basic, use.Query, use.Segment, use.OAuth, use.Sign];
        if (places.Count(place => place is not null) != 1)
            return "A secret needs exactly one place: header, basic, query, segment, oauth or sign.";
        if (use.Sign is not (null or RequestSigner.Standard))
            return "A secret's sign must be \"standard\", which signs as Standard Webhooks specifies.";
        if (use.Header is { } header && !OutgoingRequest.CanSet(header))
            return "A secret's header must be one that programs can set, such as Authorization or X-Api-Key.";
        if (use.Template is { } template && (use.Header is null || !IsTemplate(template)))
            return "A secret's template needs a header, and must be printable ASCII that contains {value} once, such "
                + "as \"Bearer {value}\".";
        if (use.Basic is { } user && user.Length > 0 && (!IsText(user) || user.Contains(':')))
            return "A secret's basic must be a user name in printable ASCII without a colon, or {value}.";
        if (use.Query is { } parameter && !IsText(parameter))
            return "A secret's query must be the name of a parameter, such as api_key.";
        if (use.Segment is { } segment && !IsSegment(segment))
            return "A secret's segment must be the start of a path, and end with {value}, such as /bot{value}.";
        if (use.OAuth is { } client && !IsClient(client))
            return "A secret's oauth needs a tokenUrl that starts with https://, and a clientId. These, the scope and "
                + $"the audience can each have {MaxTextLength} printable ASCII characters.";
        return null;
    }

    private static bool IsText(string? text) =>
        text is { Length: > 0 and <= MaxTextLength } && OutgoingRequest.IsPrintable(text);

    private static bool IsTemplate(string text) => IsText(text) && text.AsSpan().Count(SecretUse.Placeholder) == 1;

    private static bool IsSegment(string text) =>
        text.EndsWith(SecretUse.Placeholder, StringComparison.Ordinal) && IsPath(text[..^SecretUse.Placeholder.Length]);

    /// <remarks>A path in any other form would match no request.</remarks>
    private static bool IsPath(string path) =>
        IsText(path)
        && !path.Contains('*')
        && Uri.TryCreate($"https://host{path}", UriKind.Absolute, out Uri? url)
        && url.AbsolutePath == path
        && !CanClimb(path);

    private static bool IsClient(OAuthClient client) =>
        IsText(client.TokenUrl)
        && Uri.TryCreate(client.TokenUrl, UriKind.Absolute, out Uri? url)
        && url is { Scheme: "https", UserInfo: "" }
        && OutgoingRequest.IsHttp(url)
        && IsText(client.ClientId)
        && (client.Scope is null || IsText(client.Scope))
        && (client.Audience is null || IsText(client.Audience));
}
