using System.Text;
using System.Text.Json.Serialization;
using Iridium.Actors.Store;
using Iridium.AspNetCore.Http;
using Iridium.AspNetCore.Responses;
using Iridium.Client.Http;
using static Iridium.AspNetCore.Http.ApiRoute;

namespace Iridium.AspNetCore.Routes;

/// <summary>The body that sets a webhook.</summary>
internal sealed record WebhookRequest(string Verify, IReadOnlyList<string>? Keys = null, string? VerifyToken = null)
    : WebhookScheme(Verify)
{
    /// <summary>Shows neither a key nor the token.</summary>
    public override string ToString() => Verify;
}

/// <param name="Url">Null if it is all that a sender needs, and the caller may not deploy.</param>
internal sealed record WebhookSummary(
    string Name,
    string? Url,
    string Verify,
    string? Header,
    string? Prefix,
    string? Encoding,
    string? Algorithm,
    string? TimestampPrefix,
    DateTimeOffset UpdatedAt,
    [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] WebhookActivity? Activity = null
);

/// <summary>Manages a tenant's webhooks, and receives their deliveries. No route returns a key.</summary>
internal sealed class WebhookRoutes(IServiceProvider services)
{
    private const string Named = "/webhooks/{name}";

    private const string Inbox = "/hooks";

    /// <summary>A webhook's definition holds only settings and keys. Deliveries have a separate limit.</summary>
    private const int MaxBodyBytes = 64 << 10;

    private const IridiumRoles Readers = IridiumRoles.Read | IridiumRoles.Deploy;

    private sealed record Sender(Webhook Webhook) : Guest(Webhook.Tenant, $"webhook {Webhook.Name}");

    public ApiRoute[] All =>
        [
            Get("listWebhooks", "/webhooks", Readers)
                .WithSummary("Lists the tenant's webhooks.")
                .ReturnsPageOfAll(ListAsync, webhook => webhook.Name),
            Get("describeWebhook", Named, Readers)
                .WithSummary("Describes a webhook, with its recent deliveries and the number of rejected ones.")
                .Returns(DescribeAsync),
            Put("setWebhook", Named, IridiumRoles.Deploy)
                .WithSummary("Creates a webhook, or replaces its scheme and keys without changing its URL.")
                .Accepts<WebhookRequest>()
                .Returns(SetAsync),
            Delete("deleteWebhook", Named, IridiumRoles.Deploy).WithSummary("Deletes a webhook.").Runs(DeleteAsync),
            (Get("confirmWebhook", $"{Inbox}/{{secret}}", IridiumRoles.None) with { Identify = IdentifyAsync })
                .WithSummary("Answers the handshake of the scheme meta with its challenge, as plain text.")
                .Writes(ConfirmAsync),
            .. ((string[])["Post", "Put", "Patch"]).Select(DeliveryBy),
        ];

    private Webhooks Webhooks => field ??= services.GetRequiredService<IridiumClient>().Context.Webhooks;

    private static WebhookSummary Summarize(ApiRequest request, string api, Webhook webhook)
    {
        (string verify, string? header, string? prefix, string? encoding, string? hash, string? time) = webhook.Scheme;
        string? url =
            verify != "none" || request.Caller.HasAny(IridiumRoles.Deploy) ? api + Inbox + webhook.Path : null;
        return new(webhook.Name, url, verify, header, prefix, encoding, hash, time, webhook.UpdatedAt);
    }

    private static ApiProblem Missing(ApiRequest request) =>
        ApiProblem.NotFound($"There is no webhook '{ApiRequest.Shorten(request.Segment("name"))}'.");

    private ApiRoute DeliveryBy(string method) =>
        new ApiRoute($"deliverBy{method}", method.ToUpperInvariant(), $"{Inbox}/{{secret}}", IridiumRoles.None)
        {
            Identify = IdentifyAsync,
        }
            .WithSummary("Verifies a webhook's delivery, and replies as its sender expects once it is committed.")
            .AsTraffic()
            .Accepts<Stream>()
            .WithStatus(StatusCodes.Status202Accepted)
            .Writes<Published>(ReceiveAsync);

    private async IAsyncEnumerable<WebhookSummary> ListAsync(ApiRequest request)
    {
        string api = await request.GetPublicUrlAsync();
        foreach (var one in await Webhooks.ListAsync(request.Client.Tenant, request.Cancellation))
            yield return Summarize(request, api, one.Webhook) with
            {
                Activity = one.Activity,
            };
    }

    private async Task<WebhookSummary> DescribeAsync(ApiRequest request) =>
        await ListAsync(request).FirstOrDefaultAsync(one => one.Name == request.Segment("name"))
        ?? throw Missing(request);

    private async Task<WebhookSummary> SetAsync(ApiRequest request)
    {
        WebhookRequest body = await request.ReadAsync<WebhookRequest>(MaxBodyBytes, "MaxWebhookBodyBytes");
        (string tenant, string name) = (request.Client.Tenant, request.Segment("name"));
        var secrets = new WebhookSecrets(body.Keys ?? [], body.VerifyToken);
        Webhook webhook = await Webhooks.SetAsync(tenant, name, body, secrets, request.Cancellation);
        return Summarize(request, await request.GetPublicUrlAsync(), webhook);
    }

    private async Task DeleteAsync(ApiRequest request)
    {
        if (!await Webhooks.DeleteAsync(request.Client.Tenant, request.Segment("name"), request.Cancellation))
            throw Missing(request);
    }

    private async Task<Guest> IdentifyAsync(HttpContext context) =>
        new Sender(
            await Webhooks.FindAsync($"/{context.Request.RouteValues["secret"]}", context.RequestAborted)
                ?? throw ApiProblem.NotFound("There is no webhook at this URL.")
        );

    /// <summary>A crawler or the preview of a link sends GET too, and must not count as a delivery.</summary>
    private Task ConfirmAsync(ApiRequest request)
    {
        if (((Sender)request.Guest!).Webhook.Sender.HasVerifyToken)
            return ReceiveAsync(request);
        request.Context.Response.Headers.Allow = "POST, PUT, PATCH";
        throw new ApiProblem(405, "method-not-allowed", "This webhook takes POST, PUT and PATCH requests.");
    }

    private async Task ReceiveAsync(ApiRequest request)
    {
        WebhookReply reply = await DeliverAsync(request);
        request.Context.Response.StatusCode = reply.Status;
        if (reply.Text is null)
            await request.WriteAsync(new Published(reply.EventId!));
        else
            await request.WriteBodyAsync(Encoding.UTF8.GetBytes(reply.Text), $"{reply.MediaType}; charset=utf-8");
    }

    private async Task<WebhookReply> DeliverAsync(ApiRequest request)
    {
        Webhook webhook = ((Sender)request.Guest!).Webhook;
        HttpRequest http = request.Context.Request;
        WebhookReply? reply;
        try
        {
            ReadOnlyMemory<byte> body = await request.ReadBytesAsync(request.Options.MaxBodyBytes);
            var headers = http.Headers.ToDictionary(one => one.Key.ToLowerInvariant(), one => $"{one.Value}");
            string query = http.QueryString.Value is ['?', .. var rest] ? rest : "";
            string url = await request.GetPublicUrlAsync() + Inbox + webhook.Path;
            var received = new ReceivedRequest(http.Method, query, headers, body);
            reply = await Webhooks.DeliverAsync(webhook, url, received, request.Cancellation);
        }
        catch (Exception failure) when (ApiProblem.From(failure) is { } problem)
        {
            Webhooks.NoteRejection(webhook, problem.Message);
            // The node's own errors name the tenant, its usage or the store.
            const string Detail = "The delivery was not accepted. The webhook's owner can see why.";
            throw failure is IridiumException ? new ApiProblem(problem.ToBody() with { Detail = Detail }) : problem;
        }
        const string Forged = "The signature or token is missing or wrong, or the timestamp is five minutes off.";
        return reply ?? throw new ApiProblem(401, "unauthenticated", Forged);
    }
}
