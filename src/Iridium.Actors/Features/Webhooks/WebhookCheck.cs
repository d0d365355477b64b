using System.Buffers.Text;
using System.Globalization;
using System.Runtime.InteropServices;
using System.Security.Cryptography;
using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using Iridium.Actors.Features.Secrets;

namespace Iridium.Actors.Features.Webhooks;

/// <summary>What a webhook shares with its sender. It is not a record, so that no <c>ToString</c> shows it.</summary>
internal sealed class WebhookSecrets(IReadOnlyList<string> keys, string? verifyToken = null)
{
    /// <summary>One key, two during a rotation, or none if the sender does not sign.</summary>
    public IReadOnlyList<string> Keys => keys;

    /// <summary>Null unless the sender <see cref="WebhookSender.HasVerifyToken"/>.</summary>
    public string? VerifyToken => verifyToken;

    /// <summary>Reads what <see cref="ToText"/> has written.</summary>
    public static WebhookSecrets Parse(string text)
    {
        string[] parts = text.Split('\t');
        return new(parts[0].Split('\n', StringSplitOptions.RemoveEmptyEntries), parts.ElementAtOrDefault(1));
    }

    /// <summary>Returns the text that is encrypted. No key or token has a control character.</summary>
    public string ToText() => string.Join('\n', keys) + (verifyToken is null ? "" : $"\t{verifyToken}");
}

/// <summary>Checks whether one request comes from a webhook's sender. It has no effects.</summary>
/// <remarks>
/// A <see cref="WebhookSender"/> chooses one of the methods whose names start with <c>Of</c>. Each is named after what
/// proves the request, and has the result of <see cref="FindFault"/>.
/// </remarks>
/// <param name="url">The webhook's URL as its sender knows it, without a query.</param>
internal sealed class WebhookCheck(
    WebhookScheme scheme,
    WebhookSecrets secrets,
    ReceivedRequest request,
    string url,
    DateTimeOffset now
)
{
    /// <summary>Limits replay attacks but allows for clock skew. The error text says "five minutes".</summary>
    private const int ToleranceSeconds = 300;

    private const string BodyHashParameter = "bodySHA256";

    private readonly WebhookSender _sender = WebhookSender.Of(scheme);

    /// <summary>Which of two keys the sender has signed with.</summary>
    private string? _matchedKey;

    public ReceivedRequest Request => request;

    private string? Header => request.Header(scheme.Header) ?? request.Header(_sender.OtherHeader);

    /// <summary>Returns what Twilio signs after the URL; null if the form has too many fields.</summary>
    /// <remarks>A body counts as a form unless the URL has its hash, because the content type is unsigned.</remarks>
    public static string? SignedFieldsOf(ReceivedRequest request)
    {
        if (request.Parameter(BodyHashParameter) is not null)
            return "";
        if (request.Form() is not { } fields)
            return null;
        var sorted = fields
            .Distinct()
            .OrderBy(field => field.Name, StringComparer.Ordinal)
            .ThenBy(field => field.Value, StringComparer.Ordinal);
        return string.Concat(sorted.Select(field => field.Name + field.Value));
    }

    /// <summary>Returns why the request is no authentic delivery, for the webhook's owner; null if it is one.</summary>
    public string? FindFault() =>
        request.Method == "GET"
            ? "A handshake lacked its challenge or the right verify token."
            : _sender.FindFault(this);

    public bool ShowsVerifyToken() =>
        request.Method == "GET"
        && request.Parameter("hub.mode") == "subscribe"
        && AreEqual(secrets.VerifyToken!, request.Parameter("hub.verify_token"));

    /// <summary><c>BODY</c> is signed, or <c>TIME.BODY</c> if the scheme has a time in its header.</summary>
    public string? OfBody()
    {
        if (scheme.TimestampPrefix is null)
            return FindMismatch("", request.Body.Span);
        string? time = PartsAfter(scheme.TimestampPrefix, ',').FirstOrDefault();
        return FindMismatch($"{time}.", request.Body.Span) ?? FindStaleness(time);
    }

    public string? OfIdTimeAndBody()
    {
        string? time = request.StandardHeader("timestamp");
        string start = $"{request.StandardHeader("id")}.{time}.";
        return FindMismatch(start, request.Body.Span, separator: ' ') ?? FindStaleness(time);
    }

    public string? OfVersionTimeAndBody()
    {
        string? time = request.Header(scheme.Header!.Replace("-Signature", "-Request-Timestamp"));
        return FindMismatch($"v0:{time}:", request.Body.Span) ?? FindStaleness(time);
    }

    public string? OfUrlAndFields()
    {
        string? hash = request.Parameter(BodyHashParameter);
        if (hash is not null && hash != Convert.ToHexStringLower(SHA256.HashData(request.Body.Span)))
            return $"The body did not match the parameter {BodyHashParameter}.";
        // Only decoded fields are signed. A replay could unescape one, and pass it off as a multipart form.
        if (hash is null && request.Body.Span.ContainsAny("\r\n"u8))
            return "The form had a line break that was not percent-encoded.";
        if (SignedFieldsOf(request) is not { } fields)
            return $"The form had more than {ReceivedRequest.MaxFields:N0} fields.";
        byte[] rest = Encoding.UTF8.GetBytes(request.Query.Length > 0 ? $"?{request.Query}{fields}" : fields);
        string settings = request.Header("x-twilio-webhooks-signature-settings") ?? "";
        string? algorithm = settings.Contains("=HMAC_SHA256", StringComparison.OrdinalIgnoreCase) ? "sha256" : null;
        if (!Uri.TryCreate(url, UriKind.Absolute, out Uri? address))
            return "The URL is signed, and the node does not know its own. Set its public URL.";
        // Some of Twilio's products sign the port and others do not, whether or not the URL has one.
        string origin = $"{address.Scheme}://{address.Host}";
        string? withPort = FindMismatch($"{origin}:{address.Port}{address.AbsolutePath}", rest, algorithm);
        string? withoutPort = FindMismatch(origin + address.AbsolutePath, rest, algorithm);
        return withPort is null || withoutPort is null
            ? null
            : $"{withPort} The URL is signed too, and the node's public URL starts with {origin}.";
    }

    public string? OfBodyAndUrl()
    {
        byte[] address = Encoding.UTF8.GetBytes(request.Query.Length > 0 ? $"{url}?{request.Query}" : url);
        return FindMismatch("", [.. request.Body.Span, .. address]) is { } fault
            ? $"{fault} The URL is signed too, so the node's public URL must be the one that the sender has."
            : null;
    }

    /// <summary>A JSON Web Token is signed, and not the body. Its own choice of an algorithm does not count.</summary>
    public string? OfToken()
    {
        if (Header?.Split(' ')[^1].Split('.') is not [var head, var payload, var signature])
            return $"The header {scheme.Header} was missing, or had no JSON Web Token.";
        if (FindKey([signature], $"{head}.{payload}", []) is null)
            return "The token matched no key.";
        try
        {
            JsonNode? claims = JsonNode.Parse(Base64Url.DecodeFromChars(payload));
            if ((double?)claims?["exp"] <= now.ToUnixTimeSeconds() - ToleranceSeconds)
                return "The token had expired five minutes ago or more.";
            // An app's key also signs the tokens for its other URLs. A proxy changes all of ours but its end.
            return $"{claims?["aud"]}" is [_, ..] audience && !audience.Contains(url[url.LastIndexOf('/')..])
                ? "The token was for another URL."
                : null;
        }
        catch (Exception invalid)
            when (invalid is JsonException or FormatException or InvalidOperationException or ArgumentException)
        {
            return "The token's claims were malformed.";
        }
    }

    /// <summary>Signs a text with the key that <see cref="FindFault"/> has found in use.</summary>
    public string SignAsSender(string text) => Sign(_matchedKey!, text, [], algorithm: null);

    public string? OfKeyInHeader() =>
        IsKey(Header) ? null : $"The header {scheme.Header} was missing, or matched no key.";

    public string? OfKeyInNotifications() =>
        GraphNotification.ReadAll(request.Body.Span) is [_, ..] all && all.TrueForAll(one => IsKey(one.ClientState))
            ? null
            : "The clientState of a notification was missing, or matched no key.";

    private static bool AreEqual(ReadOnlySpan<char> expected, ReadOnlySpan<char> given) =>
        CryptographicOperations.FixedTimeEquals(MemoryMarshal.AsBytes(expected), MemoryMarshal.AsBytes(given));

    private bool IsKey(string? given) => secrets.Keys.Any(key => AreEqual(key, given));

    private IEnumerable<string> PartsAfter(string prefix, char separator) =>
        from part in Header?.Split(separator, StringSplitOptions.TrimEntries) ?? []
        where part.StartsWith(prefix, StringComparison.Ordinal)
        select part[prefix.Length..].TrimEnd(',');

    private string? FindStaleness(string? time) =>
        long.TryParse(time, NumberStyles.None, CultureInfo.InvariantCulture, out long seconds)
        && Math.Abs(now.ToUnixTimeSeconds() - seconds) < ToleranceSeconds
            ? null
            : "The timestamp was missing, or five minutes or more off.";

    /// <summary>Compares the signatures in the header with the HMAC of a text and the bytes that follow it.</summary>
    /// <param name="algorithm">Null for that of the scheme.</param>
    private string? FindMismatch(string start, ReadOnlySpan<byte> rest, string? algorithm = null, char separator = ',')
    {
        // A sender signs with each of its keys, and may add versions that do not count, such as Stripe's v0.
        string[] signatures = [.. PartsAfter(scheme.Prefix ?? "", separator)];
        if (signatures.Length == 0)
            return $"The header {scheme.Header} was missing, or had no signature.";
        return FindKey(signatures, start, rest, algorithm) is null ? "The signature matched no key." : null;
    }

    private string? FindKey(string[] signatures, string start, ReadOnlySpan<byte> rest, string? algorithm = null)
    {
        foreach (string key in secrets.Keys)
        {
            string expected = Sign(key, start, rest, algorithm);
            if (signatures.Any(one => AreEqual(expected, scheme.Encoding == "hex" ? one.ToLowerInvariant() : one)))
                return _matchedKey = key;
        }
        return null;
    }

    private string Sign(string key, string start, ReadOnlySpan<byte> rest, string? algorithm)
    {
        var name = new HashAlgorithmName((algorithm ?? scheme.Algorithm!).ToUpperInvariant());
        byte[] hash = RequestSigner.Hash(name, _sender.KeyBytes(key), start, rest);
        return scheme.Encoding switch
        {
            "hex" => Convert.ToHexStringLower(hash),
            "base64" => Convert.ToBase64String(hash),
            _ => Base64Url.EncodeToString(hash),
        };
    }
}
