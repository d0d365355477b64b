using System.Security.Cryptography;
using System.Text;
using System.Text.Json.Nodes;
using Iridium.Actors.Features.HttpRequests;
using Iridium.Actors.Features.Secrets;

namespace Iridium.Actors.Features.Webhooks;

/// <summary>The response to an authentic request.</summary>
/// <param name="Text">The body; null for the event's id as JSON.</param>
/// <param name="MediaType">Anyone can choose a challenge, so a reply that repeats one must never be a page.</param>
internal sealed record WebhookReply(int Status, string? Text = null, string MediaType = "text/plain")
{
    /// <summary>Null for a handshake, which is no event.</summary>
    public string? EventId { get; init; }

    public (string Name, string Value)? Header { get; init; }
}

/// <summary>One kind of sender: what it signs, its ids, its handshake and the reply that it expects.</summary>
/// <param name="Preset">Its name, and where and how it writes its signature.</param>
/// <param name="FindFault">Returns why a request is not authentic, for the webhook's owner; null if it is.</param>
internal sealed record WebhookSender(WebhookScheme Preset, Func<WebhookCheck, string?> FindFault)
{
    public static readonly WebhookSender[] All =
    [
        new(new("standard", "webhook-signature", "v1,", "base64", "sha256"), check => check.OfIdTimeAndBody())
        {
            KeyBytes = RequestSigner.DecodeKey,
            OtherHeader = "svix-signature",
            Id = request => request.StandardHeader("id"),
        },
        new(new("github", "X-Hub-Signature-256", "sha256=", "hex", "sha256"), check => check.OfBody())
        {
            OtherHeader = "x-hub-signature",
        },
        new(new("stripe", "Stripe-Signature", "v1=", "hex", "sha256", "t="), check => check.OfBody())
        {
            Id = request => request.JsonText("id"),
        },
        new(new("slack", "X-Slack-Signature", "v0=", "hex", "sha256"), check => check.OfVersionTimeAndBody())
        {
            Id = request => request.JsonText("event_id"),
            Handshake = check => Plain(AnswerSlack(check)),
            // Slack would show a body to the user of a slash command.
            Reply = new(200, ""),
        },
        new(new("shopify", "X-Shopify-Hmac-Sha256", null, "base64", "sha256"), check => check.OfBody())
        {
            OtherHeader = "shopify-hmac-sha256",
            // This header is not signed. But orders/create and orders/paid can have one body, and both must run.
            Id = request => request.Header("x-shopify-webhook-id") ?? request.Header("shopify-webhook-id"),
            Reply = new(200),
        },
        new(new("twilio", "X-Twilio-Signature", null, "base64", "sha1"), check => check.OfUrlAndFields())
        {
            // The same fields in another order have the same signature, so a hash of the body would admit replays.
            // So has a delivery whose first field is moved into the query, so the two have no separator here either.
            Id = request => Hash(request.Query + WebhookCheck.SignedFieldsOf(request)),
            Reply = new(200, "<Response/>", "text/xml"),
        },
        new(new("gitlab", "X-Gitlab-Token"), check => check.OfKeyInHeader())
        {
            // Events that cause each other share their UUID.
            Id = request =>
                request.Header("idempotency-key")
                ?? Hash($"{request.Header("x-gitlab-event-uuid")} {Hash(request.Body.Span)}"),
            Reply = new(200),
        },
        new(new("meta", "X-Hub-Signature-256", "sha256=", "hex", "sha256"), check => check.OfBody())
        {
            OtherHeader = "x-hub-signature",
            HandshakeMethod = "GET",
            Handshake = check => check.ShowsVerifyToken() ? Plain(check.Request.Parameter("hub.challenge")) : null,
            Reply = new(200),
        },
        new(new("microsoft-graph"), check => check.OfKeyInNotifications())
        {
            Id = request => GraphNotification.ReadAll(request.Body.Span).Exists(one => one.IsUnique) ? null : NewId(),
            Handshake = check => Plain(check.Request.Parameter("validationToken")),
            ShownBody = GraphNotification.RemoveClientStates,
        },
        new(new("zoom", "X-Zm-Signature", "v0=", "hex", "sha256"), check => check.OfVersionTimeAndBody())
        {
            Handshake = AnswerZoom,
            Reply = new(200),
        },
        new(new("asana", "X-Hook-Signature", null, "hex", "sha256"), check => check.OfBody())
        {
            // Anyone can send this header, so it never becomes the key. Asana's API gives that to the webhook's owner.
            Handshake = check =>
                check.Request.Header("x-hook-secret") is { } secret && OutgoingRequest.IsPrintable(secret)
                    ? new(200, "") { Header = ("X-Hook-Secret", secret) }
                    : null,
            Reply = new(200),
        },
        new(new("monday", "Authorization", null, "base64url", "sha256"), check => check.OfToken())
        {
            Handshake = AnswerMonday,
            Reply = new(200),
        },
        // Only a webhook that an app has created is signed, and not one that a user has added to a board.
        new(new("monday-board"), _ => null)
        {
            Handshake = AnswerMonday,
            IsUnsigned = true,
            Reply = new(200),
        },
        new(new("trello", "X-Trello-Webhook", null, "base64", "sha1"), check => check.OfBodyAndUrl())
        {
            HandshakeMethod = "HEAD",
            Handshake = check => check.Request.Method == "HEAD" ? Plain("") : null,
            Reply = new(200),
        },
        new(new("hmac", "X-Signature", null, "hex", "sha256"), check => check.OfBody()),
        new(new("none"), _ => null) { Id = request => request.StandardHeader("id") ?? NewId(), IsUnsigned = true },
    ];

    /// <summary>Returns the bytes with which a key signs; none if it is invalid.</summary>
    public Func<string, byte[]> KeyBytes { get; private init; } = Encoding.UTF8.GetBytes;

    /// <summary>A second header that can have a signature, in lower case.</summary>
    public string? OtherHeader { get; private init; }

    /// <summary>Whether its handshake is a GET request with a token that the webhook's owner has chosen.</summary>
    public bool HasVerifyToken => HandshakeMethod == "GET";

    /// <summary>Whether it takes no key, so that its URL is a credential.</summary>
    public bool IsUnsigned { get; private init; }

    /// <summary>The method of its handshake, if no delivery can have that.</summary>
    public string? HandshakeMethod { get; private init; }

    /// <summary>Returns the answer to a handshake; null for any other request. Nothing is verified before it.</summary>
    public Func<WebhookCheck, WebhookReply?> Handshake { get; private init; } = _ => null;

    /// <summary>Returns the body that handlers get, which must not have the key.</summary>
    public Func<ReadOnlyMemory<byte>, ReadOnlyMemory<byte>> ShownBody { get; private init; } = body => body;

    public WebhookReply Reply { get; private init; } = new(202);

    /// <summary>Returns what a delivery has in common with its repetitions alone; null if that is its body.</summary>
    private Func<ReceivedRequest, string?> Id { get; init; } = _ => null;

    public static WebhookSender Of(WebhookScheme scheme) => All.First(one => one.Preset.Verify == scheme.Verify);

    /// <summary>Returns the id of an authentic delivery's event.</summary>
    /// <remarks>
    /// A hash of the body stands for the signature, which differs if a delivery is repeated with the next key.
    /// </remarks>
    public string IdOf(ReceivedRequest request)
    {
        if (Id(request) is not [_, ..] id)
            return Hash(ShownBody(request.Body).Span);
        return id.Length <= Names.MaxBytes && OutgoingRequest.IsPrintable(id) ? id : Hash(id);
    }

    private static string NewId() => $"{Guid.NewGuid():N}";

    private static string Hash(string text) => Hash(Encoding.UTF8.GetBytes(text));

    private static string Hash(ReadOnlySpan<byte> bytes) => Convert.ToHexStringLower(SHA256.HashData(bytes));

    private static WebhookReply? Plain(string? text) => text is null ? null : new(200, text);

    private static WebhookReply Json(JsonObject body) => new(200, body.ToJsonString(), "application/json");

    private static WebhookReply? AnswerMonday(WebhookCheck check) =>
        check.Request.JsonText("challenge") is { } challenge ? Json(new() { ["challenge"] = challenge }) : null;

    /// <summary>The answer signs the token, so a stranger could have <c>v0:TIME:BODY</c> signed.</summary>
    private static WebhookReply? AnswerZoom(WebhookCheck check) =>
        check.Request.JsonText("event") == "endpoint.url_validation"
        && check.Request.JsonText("payload", "plainToken") is { } token
        && check.FindFault() is null
            ? Json(new() { ["plainToken"] = token, ["encryptedToken"] = check.SignAsSender(token) })
            : null;

    /// <summary>Slack signs its challenge, but not the form with which it checks a certificate.</summary>
    private static string? AnswerSlack(WebhookCheck check)
    {
        ReceivedRequest request = check.Request;
        // The text of a message, which comes as JSON, can have the same characters as this field.
        if (request.Body.Span is not [(byte)'{', ..] && request.Form()?.Contains(("ssl_check", "1")) == true)
            return "";
        bool isChallenge = request.JsonText("type") == "url_verification" && check.FindFault() is null;
        return isChallenge ? request.JsonText("challenge") : null;
    }
}
