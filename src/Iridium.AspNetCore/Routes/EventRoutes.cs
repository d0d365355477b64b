using Iridium.AspNetCore.Http;
using Iridium.AspNetCore.Responses;
using Iridium.Client.Http;
using static Iridium.AspNetCore.Http.ApiRoute;

namespace Iridium.AspNetCore.Routes;

/// <summary>Publishes events, and lists and discards those that wait.</summary>
internal static class EventRoutes
{
    private static readonly ApiParameter Id = new("id", "string", "Only the event with this id.");

    private static readonly ApiParameter Deployment = new("deployment", "string", "Only those for this deployment.");

    private static readonly ApiParameter Program = new("program", "string", "Only those for this instance.");

    public static ApiRoute[] All =>
        [
            Post("publishEvent", "/events", IridiumRoles.Call)
                .WithSummary(
                    "Publishes a CloudEvent, and returns its id once it is committed. A repeated id is ignored. "
                        + "It also takes binary mode, and a batch, for which it returns an array."
                )
                .AsTraffic()
                .WithStatus(StatusCodes.Status202Accepted)
                .WithParameters(CloudEventReader.IdempotencyKey)
                .Accepts<EventBody>()
                .Writes<Published>(ReceiveAsync),
            Get("listEvents", "/events", IridiumRoles.Read)
                .WithSummary("Lists the events that handlers have yet to accept, the oldest first, with the reasons.")
                .WithParameters(Id, Deployment, Program)
                .ReturnsPage(ListAsync, waiting => $"{waiting.Number}"),
            Delete("discardEvents", "/events", IridiumRoles.Operate)
                .WithSummary("Drops waiting events for good. It needs an id, a deployment or a program.")
                .WithParameters(Id, Deployment, Program)
                .Returns(DiscardAsync),
        ];

    private static async Task ReceiveAsync(ApiRequest request)
    {
        var reader = new CloudEventReader(request);
        if (reader.IsBatch)
            await request.WriteAsync(await PublishAllAsync(request, await reader.ReadBatchAsync()));
        else
            await request.WriteAsync(await PublishAsync(request, await reader.ReadAsync()));
    }

    private static async Task<Published> PublishAsync(ApiRequest request, IridiumEvent published) =>
        new(await request.Client.PublishAsync(published, request.Cancellation));

    /// <summary>Stops at the first failure, so that no event overtakes one that its sender must repeat.</summary>
    private static async Task<List<Published>> PublishAllAsync(ApiRequest request, List<IridiumEvent> events)
    {
        List<Published> results = [];
        try
        {
            foreach (IridiumEvent published in events)
                results.Add(await PublishAsync(request, published));
        }
        catch (Exception failure) when (ApiProblem.From(failure) is { } problem)
        {
            throw CloudEventReader.InBatch(problem, results.Count, "Earlier events were published, and no later one.");
        }
        return results;
    }

    private static IAsyncEnumerable<WaitingEvent> ListAsync(ApiRequest request)
    {
        EventQuery query = QueryOf(request) with { After = request.Number(Page.After, 0, long.MaxValue) ?? 0 };
        return request.Client.ListEventsAsync(query, request.Cancellation);
    }

    private static async Task<Discarded> DiscardAsync(ApiRequest request)
    {
        long count = await request.Client.DiscardEventsAsync(QueryOf(request), request.Cancellation);
        request.AuditDetail = $"{count} events";
        return new Discarded(count);
    }

    private static EventQuery QueryOf(ApiRequest request) =>
        new()
        {
            Id = request.Text(Id),
            Deployment = request.Text(Deployment),
            Program = request.Text(Program),
        };
}
