using Iridium.AspNetCore.Http;
using Iridium.AspNetCore.Responses;
using Iridium.Client.Http;
using static Iridium.AspNetCore.Http.ApiRoute;

namespace Iridium.AspNetCore.Routes;

/// <param name="Events">How many were removed from the log.</param>
internal sealed record Erasure(long Events);

/// <summary>Publishes, lists, discards and erases events.</summary>
internal static class EventRoutes
{
    /// <summary>The header in which a deletion says how many events were waiting, if any were.</summary>
    public const string CancelledHeader = "Iridium-Cancelled-Events";

    public static readonly ApiParameter Since = new(
        "since",
        "string",
        "Only events that were stored since this ISO 8601 time, or within this duration, such as 2h."
    );

    private static readonly ApiParameter Subject = new("subject", "string", "Only events with this subject.");

    private static readonly ApiParameter Type = new("type", "string", "Only events of this type.");

    private static readonly ApiParameter Waiting = new(
        "waiting",
        "boolean",
        "Only events that a handler has yet to get, once for each such handler."
    );

    private static readonly ApiParameter NewestFirst = new("newestFirst", "boolean", "Begin with the latest event.");

    private static readonly ApiParameter Id = new("id", "string", "Only the event with this id.");

    private static readonly ApiParameter Deployment = new("deployment", "string", "Only those for this deployment.");

    private static readonly ApiParameter Program = new("program", "string", "Only those for this instance.");

    public static ApiRoute[] All =>
        [
            Post("publishEvent", "/events", IridiumRoles.Call)
                .WithSummary(
                    "Publishes a CloudEvent, and returns a receipt once it is committed. A repeated id is ignored. "
                        + "With a deployment, only that gets it. It also takes binary mode, and a batch, for which it "
                        + "returns an array."
                )
                .AsTraffic()
                .WithStatus(StatusCodes.Status202Accepted)
                .WithParameters(CloudEventReader.IdempotencyKey)
                .Accepts<EventBody>()
                .Writes<EventReceipt>(ReceiveAsync),
            Get("listEvents", "/events", IridiumRoles.Read)
                .WithSummary(
                    "Lists the logged events with their data, by default the oldest first. Waiting ones have a reason."
                )
                .WithParameters(Subject, Type, Id, Since, Waiting, Deployment, Program, NewestFirst)
                .ReturnsPage(ListAsync, logged => $"{logged.Number}"),
            Get("listEventTypes", "/event-types", IridiumRoles.Read | IridiumRoles.Deploy)
                .WithSummary("Lists the events that the application has declared, each with a first script.")
                .ReturnsPageOfAll(
                    request => request.Client.ListEventTypes().ToAsyncEnumerable(),
                    declared => declared.Type
                ),
            Delete("discardEvents", "/events", IridiumRoles.Operate)
                .WithSummary("Cancels the runs of waiting events. It needs an id, a deployment or a program.")
                .WithParameters(Id, Deployment, Program)
                .Returns(DiscardAsync),
            Delete("eraseSubject", "/subjects/{subject}", IridiumRoles.Admin)
                .WithSummary("Removes a subject's events, runs and instances. Repeat the request if it fails.")
                .Returns(EraseAsync),
        ];

    /// <summary>Has the response to a deletion say how many events were waiting when it began.</summary>
    public static void ReportCancelled(ApiRequest request, long count)
    {
        if (count > 0)
            request.Context.Response.Headers[CancelledHeader] = $"{count}";
    }

    private static async Task<Erasure> EraseAsync(ApiRequest request) =>
        new(await request.Client.EraseSubjectAsync(request.Segment("subject"), request.Cancellation));

    private static async Task ReceiveAsync(ApiRequest request)
    {
        var reader = new CloudEventReader(request);
        if (reader.IsBatch)
            await request.WriteAsync(await PublishAllAsync(request, await reader.ReadBatchAsync()));
        else
            await request.WriteAsync(await PublishAsync(request, await reader.ReadAsync()));
    }

    private static Task<EventReceipt> PublishAsync(ApiRequest request, IridiumEvent published) =>
        request.Client.PublishAsync(published, request.Cancellation);

    /// <summary>Stops at the first failure, so that no event overtakes one that its sender must repeat.</summary>
    private static async Task<List<EventReceipt>> PublishAllAsync(ApiRequest request, List<IridiumEvent> events)
    {
        List<EventReceipt> results = [];
        try
        {
            await request.Client.PublishAllAsync(events, results, request.Cancellation);
        }
        catch (Exception failure) when (ApiProblem.From(failure) is { } problem)
        {
            throw CloudEventReader.InBatch(problem, results.Count, "Earlier events were published, and no later one.");
        }
        return results;
    }

    private static IAsyncEnumerable<LoggedEvent> ListAsync(ApiRequest request)
    {
        EventQuery query = QueryOf(request) with
        {
            Subject = request.Text(Subject),
            Type = request.Text(Type),
            Since = request.PastTime(Since),
            Waiting = request.Flag(Waiting),
            NewestFirst = request.Flag(NewestFirst),
            After = request.Number(Page.After, 0, long.MaxValue) ?? 0,
        };
        return request.Client.ListEventsAsync(query, request.Cancellation);
    }

    private static async Task<Discarded> DiscardAsync(ApiRequest request) =>
        new(await request.Client.DiscardEventsAsync(QueryOf(request), request.Cancellation));

    private static EventQuery QueryOf(ApiRequest request) =>
        new()
        {
            Id = request.Text(Id),
            Deployment = request.Text(Deployment),
            Program = request.Text(Program),
        };
}
