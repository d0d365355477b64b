using System.Globalization;
using System.Runtime.InteropServices;
using System.Security.Cryptography;
using System.Text.Json;
using Iridium.Actors.HostModules;

namespace Iridium.Actors.Operations;

/// <summary>How the deliveries of a webhook are signed, and what identifies them. It is pure.</summary>
/// <param name="Verify">One of <see cref="All"/>. Only <c>hmac</c> takes the other settings.</param>
/// <param name="Prefix">What precedes each signature in the header.</param>
/// <param name="TimestampPrefix">What precedes a Unix time in the header. Then <c>TIME.BODY</c> is signed.</param>
internal record WebhookScheme(
    string Verify,
    string? Header = null,
    string? Prefix = null,
    string? Encoding = null,
    string? Algorithm = null,
    string? TimestampPrefix = null
)
{
    public static readonly string[] All = ["standard", "github", "stripe", "hmac", "none"];

    public static readonly string[] Encodings = ["hex", "base64"];

    public static readonly string[] Algorithms = ["sha256", "sha1", "sha512"];

    /// <summary>Limits replay attacks but allows for clock skew. The error text says "five minutes".</summary>
    private const int ToleranceSeconds = 300;

    /// <summary>Bounds the signing keys that are stored and cached with each webhook.</summary>
    private const int MaxKeyLength = 1024;

    /// <summary>Bounds the header name and prefixes that are stored and cached with each webhook.</summary>
    private const int MaxTextLength = 100;

    /// <summary>Validates the settings, and returns them with those of their preset and the defaults.</summary>
    /// <remarks>No message shows an argument, because a caller can pass a key in the wrong place.</remarks>
    public WebhookScheme Complete(IReadOnlyList<string> keys)
    {
        Require(All.Contains(Verify), $"'verify' must be one of {string.Join(", ", All)}.");
        string? setting = Header ?? Prefix ?? Encoding ?? Algorithm ?? TimestampPrefix;
        Require(Verify == "hmac" || setting is null, "Only the scheme hmac takes further settings.");
        Require(
            Verify == "none" ? keys.Count == 0 : keys.Count is 1 or 2,
            "A webhook needs one signing key, or two during a rotation. With the scheme none, it takes no key."
        );
        Require(
            keys.All(key =>
                key is { Length: > 0 and <= MaxKeyLength } && key == key.Trim() && !key.Any(char.IsControl)
            ),
            $"A key must be 1 to {MaxKeyLength:N0} characters, without a line break or a space at either end."
        );
        Require(
            keys.All(key => BytesOf(key).Length > 0),
            "A key of Standard Webhooks is Base64, usually after whsec_. Encode it if the sender uses it as text."
        );
        Require(Encodings.Contains(Encoding ?? "hex"), "'encoding' must be hex or base64.");
        Require(Algorithms.Contains(Algorithm ?? "sha256"), "'algorithm' must be sha256, sha1 or sha512.");
        Require(
            Header is null || (Header.Length <= MaxTextLength && OutgoingRequest.CanSet(Header)),
            "'header' must be the name of a header, such as X-Signature."
        );
        Require(
            $"{Prefix}{TimestampPrefix}" is { Length: <= MaxTextLength } prefixes && !prefixes.Contains(','),
            $"The prefixes can have {MaxTextLength} characters, and no comma, which separates the parts of the header."
        );
        return Verify switch
        {
            "standard" => new(Verify, "webhook-signature", "v1,", "base64", "sha256"),
            "github" => new(Verify, "X-Hub-Signature-256", "sha256=", "hex", "sha256"),
            "stripe" => new(Verify, "Stripe-Signature", "v1=", "hex", "sha256", "t="),
            "hmac" => new(
                Verify,
                Header ?? "X-Signature",
                Prefix,
                Encoding ?? "hex",
                Algorithm ?? "sha256",
                TimestampPrefix
            ),
            _ => new(Verify),
        };
    }

    /// <summary>Returns why a delivery is not authentic, for the webhook's owner alone; null if it is.</summary>
    /// <param name="headers">Their names are in lower case, and commas join the values of a repeated one.</param>
    public string? FindFault(
        string[] keys,
        Dictionary<string, string> headers,
        ReadOnlySpan<byte> body,
        DateTimeOffset now
    )
    {
        if (Header is null)
            return null;
        bool isStandard = Verify == "standard";
        string? header = isStandard
            ? Standard(headers, "signature")
            : headers.GetValueOrDefault(Header.ToLowerInvariant());
        // A sender signs with each of its keys, and may add versions that do not count, such as Stripe's v0.
        string[] parts = header?.Split(isStandard ? ' ' : ',', StringSplitOptions.TrimEntries) ?? [];
        string[] signatures =
        [
            .. After(Prefix ?? "", parts).Select(one => Encoding == "hex" ? one.ToLowerInvariant() : one),
        ];
        if (signatures.Length == 0)
            return $"The header {Header} was missing, or had no signature.";
        string start = "";
        if (isStandard || TimestampPrefix is not null)
        {
            string? time = isStandard
                ? Standard(headers, "timestamp")
                : After(TimestampPrefix!, parts).FirstOrDefault();
            bool isNumber = long.TryParse(time, NumberStyles.None, CultureInfo.InvariantCulture, out long seconds);
            if (!isNumber || Math.Abs(now.ToUnixTimeSeconds() - seconds) >= ToleranceSeconds)
                return "The timestamp was missing, or five minutes or more off.";
            start = isStandard ? $"{Standard(headers, "id")}.{time}." : $"{time}.";
        }
        bool isValid = false;
        foreach (string key in keys)
        {
            ReadOnlySpan<byte> expected = MemoryMarshal.AsBytes(Sign(key, start, body).AsSpan());
            foreach (string signature in signatures)
                isValid |= CryptographicOperations.FixedTimeEquals(expected, MemoryMarshal.AsBytes(signature.AsSpan()));
        }
        return isValid ? null : "The signature matched no key.";
    }

    /// <summary>Returns the id of an authentic delivery. It depends only on what is signed, if anything is.</summary>
    /// <remarks>
    /// A hash of the body stands for the signature, which differs if a delivery is repeated with the next key.
    /// </remarks>
    public string IdOf(Dictionary<string, string> headers, ReadOnlySpan<byte> body)
    {
        string? id = Verify switch
        {
            "standard" => Standard(headers, "id"),
            "stripe" => ReadTopLevelId(body),
            "none" => Standard(headers, "id") is [_, ..] given ? given : $"{Guid.NewGuid():N}",
            _ => null,
        };
        if (id is { Length: > 0 and <= Names.MaxBytes } && OutgoingRequest.IsPrintable(id))
            return id;
        return Convert.ToHexStringLower(SHA256.HashData(string.IsNullOrEmpty(id) ? body : Utf8(id)));
    }

    /// <summary>Returns whether a header has credentials, or would let its reader replay the delivery.</summary>
    public bool Conceals(string header) =>
        header is "authorization" or "proxy-authorization" or "cookie"
        || header.Equals(Header, StringComparison.OrdinalIgnoreCase)
        || (Verify, header) is ("standard", "svix-signature") or ("github", "x-hub-signature");

    /// <summary>Svix, from which the standard comes, sends its headers under its own name.</summary>
    private static string? Standard(Dictionary<string, string> headers, string name) =>
        headers.GetValueOrDefault($"webhook-{name}") ?? headers.GetValueOrDefault($"svix-{name}");

    private static IEnumerable<string> After(string prefix, string[] parts) =>
        from part in parts
        where part.StartsWith(prefix, StringComparison.Ordinal)
        select part[prefix.Length..].TrimEnd(',');

    /// <summary>It skips all other values, which takes linear time and no memory.</summary>
    private static string? ReadTopLevelId(ReadOnlySpan<byte> body)
    {
        var reader = new Utf8JsonReader(body);
        try
        {
            reader.Read();
            while (reader.Read() && reader.TokenType == JsonTokenType.PropertyName)
            {
                if (reader.ValueTextEquals("id"u8))
                    return reader.Read() ? reader.GetString() : null;
                reader.Skip();
            }
        }
        catch (Exception invalid) when (invalid is JsonException or InvalidOperationException) { }
        return null;
    }

    private static byte[] Utf8(string text) => System.Text.Encoding.UTF8.GetBytes(text);

    private static void Require(bool isValid, string rule)
    {
        if (!isValid)
            throw new ArgumentException(rule);
    }

    private string Sign(string key, string start, ReadOnlySpan<byte> body)
    {
        using var hmac = IncrementalHash.CreateHMAC(new HashAlgorithmName(Algorithm!.ToUpperInvariant()), BytesOf(key));
        hmac.AppendData(Utf8(start));
        hmac.AppendData(body);
        byte[] hash = hmac.GetHashAndReset();
        return Encoding == "hex" ? Convert.ToHexStringLower(hash) : Convert.ToBase64String(hash);
    }

    /// <summary>Stripe's keys start with <c>whsec_</c> too, but are text. Some senders show <c>v1,</c>.</summary>
    /// <returns>Nothing if the key is invalid.</returns>
    private byte[] BytesOf(string key)
    {
        if (Verify != "standard")
            return Utf8(key);
        string text = key.Split("whsec_", 2) is ["" or "v1,", var rest] ? rest : key;
        byte[] bytes = new byte[text.Length];
        string padded = text.PadRight((text.Length + 3) / 4 * 4, '=');
        return Convert.TryFromBase64String(padded, bytes, out int length) ? bytes[..length] : [];
    }
}
