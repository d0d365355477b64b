using System.Text;
using Iridium.Actors.Features.Webhooks;
using Iridium.AspNetCore.Http;
using Iridium.AspNetCore.Responses;
using Iridium.Client.Http;
using static Iridium.AspNetCore.Http.ApiRoute;

namespace Iridium.AspNetCore.Routes;

/// <summary>Manages a tenant's webhooks, and receives their deliveries. No route returns a key.</summary>
internal sealed class WebhookRoutes(IServiceProvider services)
{
    private const string Named = "/webhooks/{name}";

    private const string Inbox = Webhook.Inbox;

    /// <summary>A webhook's definition holds only settings and keys. Deliveries have a separate limit.</summary>
    private static readonly BodyLimit Limit = new(64 << 10, "MaxWebhookBodyBytes");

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
                .Accepts<WebhookOptions>()
                .Returns(SetAsync),
            Delete("deleteWebhook", Named, IridiumRoles.Deploy).WithSummary("Deletes a webhook.").Runs(DeleteAsync),
            (Get("confirmWebhook", $"{Inbox}/{{secret}}", IridiumRoles.None) with { Identify = IdentifyAsync })
                .WithSummary("Answers the handshake of the scheme meta with its challenge, as plain text.")
                .Writes(ConfirmAsync),
            new ApiRoute("checkWebhook", "HEAD", $"{Inbox}/{{secret}}", IridiumRoles.None) { Identify = IdentifyAsync }
                .WithSummary("Answers the handshake of the scheme trello.")
                .AsTraffic()
                .Writes(ConfirmAsync),
            .. ((string[])["Post", "Put", "Patch"]).Select(DeliveryBy),
        ];

    private IridiumWebhooks Webhooks => field ??= services.GetRequiredService<IridiumClient>().Context.Webhooks;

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

    private static async IAsyncEnumerable<WebhookDescription> ListAsync(ApiRequest request)
    {
        string api = await request.GetPublicUrlAsync();
        bool showsCredentials = request.Caller.HasAny(IridiumRoles.Deploy);
        foreach (
            WebhookDescription one in await request.Client.ListWebhooksAsync(
                api,
                showsCredentials,
                request.Cancellation
            )
        )
            yield return one;
    }

    private static async Task<WebhookDescription> DescribeAsync(ApiRequest request) =>
        await ListAsync(request).FirstOrDefaultAsync(one => one.Name == request.Segment("name"))
        ?? throw Missing(request);

    private static async Task<WebhookDescription> SetAsync(ApiRequest request)
    {
        WebhookOptions body = await request.ReadAsync<WebhookOptions>(Limit);
        string api = await request.GetPublicUrlAsync();
        return await request.Client.SetWebhookAsync(request.Segment("name"), body, api, request.Cancellation);
    }

    private static async Task DeleteAsync(ApiRequest request)
    {
        if (!await request.Client.DeleteWebhookAsync(request.Segment("name"), request.Cancellation))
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
        if (((Sender)request.Guest!).Webhook.Sender.HandshakeMethod == request.Context.Request.Method)
            return ReceiveAsync(request);
        request.Context.Response.Headers.Allow = "POST, PUT, PATCH";
        throw new ApiProblem(405, "method-not-allowed", "This webhook takes POST, PUT and PATCH requests.");
    }

    private async Task ReceiveAsync(ApiRequest request)
    {
        WebhookReply reply = await DeliverAsync(request);
        request.Context.Response.StatusCode = reply.Status;
        if (reply.Header is var (name, value))
            request.Context.Response.Headers[name] = value;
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
            ReadOnlyMemory<byte> body = await request.ReadBytesAsync();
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
