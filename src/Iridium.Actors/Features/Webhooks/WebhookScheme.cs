using Iridium.Actors.Features.HttpRequests;

namespace Iridium.Actors.Features.Webhooks;

/// <summary>The settings of a webhook: its <see cref="WebhookSender"/>, and how that writes a signature.</summary>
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
    public static readonly string[] Encodings = ["hex", "base64"];

    public static readonly string[] Algorithms = ["sha256", "sha1", "sha512"];

    /// <summary>Bounds the signing keys that are stored and cached with each webhook.</summary>
    private const int MaxKeyLength = 1024;

    /// <summary>Bounds the header name and prefixes that are stored and cached with each webhook.</summary>
    private const int MaxTextLength = 100;

    public static string[] All => [.. WebhookSender.All.Select(sender => sender.Preset.Verify)];

    public static string[] Signed => [.. from one in WebhookSender.All where !one.IsUnsigned select one.Preset.Verify];

    /// <summary>Validates the settings, and returns them with those of their preset and the defaults.</summary>
    /// <remarks>No message shows an argument, because a caller can pass a key in the wrong place.</remarks>
    public WebhookScheme Complete(WebhookSecrets secrets)
    {
        Require(All.Contains(Verify), $"'verify' must be one of {string.Join(", ", All)}.");
        var sender = WebhookSender.Of(this);
        IReadOnlyList<string> keys = secrets.Keys;
        string? setting = Header ?? Prefix ?? Encoding ?? Algorithm ?? TimestampPrefix;
        Require(Verify == "hmac" || setting is null, "Only the scheme hmac takes further settings.");
        Require(
            sender.IsUnsigned ? keys.Count == 0 : keys.Count is 1 or 2,
            "A webhook needs one signing key, or two during a rotation. With none or monday-board, it takes no key."
        );
        string form = $"must be 1 to {MaxKeyLength:N0} characters, without a line break or a space at either end.";
        Require(keys.All(IsKey), $"A key {form}");
        Require(
            sender.HasVerifyToken == (secrets.VerifyToken is not null),
            "The scheme meta needs 'verifyToken' (--verify-token), a text that you also give to Meta. "
                + "No other scheme takes it."
        );
        Require(secrets.VerifyToken is null || IsKey(secrets.VerifyToken), $"'verifyToken' {form}");
        Require(
            keys.All(key => sender.KeyBytes(key).Length > 0),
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
        WebhookScheme preset = sender.Preset;
        return new(
            Verify,
            Header ?? preset.Header,
            Prefix ?? preset.Prefix,
            Encoding ?? preset.Encoding,
            Algorithm ?? preset.Algorithm,
            TimestampPrefix ?? preset.TimestampPrefix
        );
    }

    /// <summary>Returns whether a header has credentials, or would let its reader replay the delivery.</summary>
    public bool Conceals(string header) =>
        header is "authorization" or "proxy-authorization" or "cookie"
        || header.Equals(Header, StringComparison.OrdinalIgnoreCase)
        || header == WebhookSender.Of(this).OtherHeader;

    private static bool IsKey(string? key) =>
        key is { Length: > 0 and <= MaxKeyLength } && key == key.Trim() && !key.Any(char.IsControl);

    private static void Require(bool isValid, string rule)
    {
        if (!isValid)
            throw new ArgumentException(rule);
    }
}
