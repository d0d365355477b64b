using System.Text.Json.Serialization;

namespace Iridium.Actors;

/// <summary>How a webhook tells its sender's requests from forged ones.</summary>
/// <remarks>It is not a record, so that no <c>ToString</c> shows its keys.</remarks>
public sealed class WebhookOptions
{
    /// <summary>
    /// The sender's scheme: <c>standard</c>, <c>github</c>, <c>stripe</c>, <c>slack</c>, <c>shopify</c>, <c>twilio</c>,
    /// <c>gitlab</c>, <c>meta</c>, <c>microsoft-graph</c>, <c>zoom</c>, <c>asana</c>, <c>monday</c>,
    /// <c>monday-board</c>, <c>trello</c>, <c>hmac</c> or <c>none</c>.
    /// </summary>
    public required string Verify { get; init; }

    /// <summary>The signing key, or two during a rotation. <c>none</c> and <c>monday-board</c> take none.</summary>
    public IReadOnlyList<string>? Keys { get; init; }

    /// <summary>For <c>meta</c>: the text with which Meta confirms the URL.</summary>
    public string? VerifyToken { get; init; }

    /// <summary>For <c>hmac</c>: the header that has the signature. The default is <c>X-Signature</c>.</summary>
    public string? Header { get; init; }

    /// <summary>For <c>hmac</c>: what precedes each signature in the header, such as <c>sha256=</c>.</summary>
    public string? Prefix { get; init; }

    /// <summary>For <c>hmac</c>: <c>hex</c>, which is the default, or <c>base64</c>.</summary>
    public string? Encoding { get; init; }

    /// <summary>For <c>hmac</c>: <c>sha256</c>, which is the default, <c>sha1</c> or <c>sha512</c>.</summary>
    public string? Algorithm { get; init; }

    /// <summary>For <c>hmac</c>: what precedes a Unix time in the header. Then <c>TIME.BODY</c> is signed.</summary>
    public string? TimestampPrefix { get; init; }
}

/// <summary>A webhook without its keys. Its deliveries are events of the type <c>webhook.NAME</c>.</summary>
public sealed record WebhookDescription
{
    /// <summary>The webhook's name.</summary>
    public required string Name { get; init; }

    /// <summary>
    /// Where its sender delivers. Without a key it is a credential, which the HTTP API shows only to the
    /// role <c>deploy</c>. In C#, it is <see langword="null"/> if the node does not know the address of its HTTP API;
    /// see <see cref="NodeOptions.PublicUrl"/>.
    /// </summary>
    public string? Url { get; init; }

    /// <inheritdoc cref="WebhookOptions.Verify"/>
    public required string Verify { get; init; }

    /// <summary>The header that has the signature, if the scheme has one.</summary>
    public string? Header { get; init; }

    /// <summary>What precedes each signature in that header, if anything does.</summary>
    public string? Prefix { get; init; }

    /// <summary>How the signature is written: <c>hex</c>, <c>base64</c> or <c>base64url</c>.</summary>
    public string? Encoding { get; init; }

    /// <summary>The signature's hash function, such as <c>sha256</c>.</summary>
    public string? Algorithm { get; init; }

    /// <summary>What precedes the signed time in that header, if there is one.</summary>
    public string? TimestampPrefix { get; init; }

    /// <summary>When it was last set.</summary>
    public required DateTimeOffset UpdatedAt { get; init; }

    /// <summary>What has arrived; <see langword="null"/> in the result of setting it.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public WebhookActivity? Activity { get; init; }
}

/// <summary>What has arrived at a webhook. What other nodes have received is counted a few seconds later.</summary>
public sealed record WebhookActivity
{
    /// <summary>Shows whether deliveries arrive, while the stored activity stays small.</summary>
    private const int MaxRecent = 10;

    /// <summary>The deliveries that have become events.</summary>
    public long Accepted { get; init; }

    /// <summary>The authentic deliveries whose ids were known, so that nothing has run.</summary>
    public long Duplicates { get; init; }

    /// <summary>The requests that were not authentic, or were over a limit.</summary>
    public long Rejected { get; init; }

    /// <summary>Why the latest of those was rejected; <see langword="null"/> if none was.</summary>
    public string? LastRejection { get; init; }

    /// <summary>The latest 10 authentic deliveries, including duplicates, the newest first.</summary>
    public IReadOnlyList<WebhookDelivery> Recent { get; init; } = [];

    internal static WebhookActivity Of(WebhookDelivery delivery) =>
        delivery.IsDuplicate
            ? new() { Duplicates = 1, Recent = [delivery] }
            : new() { Accepted = 1, Recent = [delivery] };

    internal WebhookActivity Add(WebhookActivity later) =>
        new()
        {
            Accepted = Accepted + later.Accepted,
            Duplicates = Duplicates + later.Duplicates,
            Rejected = Rejected + later.Rejected,
            LastRejection = later.LastRejection ?? LastRejection,
            Recent = [.. later.Recent.Concat(Recent).OrderByDescending(one => one.Time).Take(MaxRecent)],
        };
}

/// <summary>An authentic request that has arrived at a webhook.</summary>
public sealed record WebhookDelivery
{
    /// <summary>The id of its event, or the start of a long one.</summary>
    public required string Id { get; init; }

    /// <summary>When it arrived.</summary>
    public required DateTimeOffset Time { get; init; }

    /// <summary>The size of its body.</summary>
    public required int Bytes { get; init; }

    /// <summary>Whether its id was known, so that nothing has run.</summary>
    public required bool IsDuplicate { get; init; }
}
