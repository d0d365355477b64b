using Iridium.AspNetCore.Http;
using Iridium.AspNetCore.Responses;
using static Iridium.AspNetCore.Http.ApiRoute;

namespace Iridium.AspNetCore.Routes;

/// <param name="Items">All groups that match, the most frequent first. A tenant has about 1,000 at most.</param>
internal sealed record FailureList(IReadOnlyList<FailureGroup> Items, int Total);

/// <summary>Lists the groups of failures, and follows new ones.</summary>
internal static class FailureRoutes
{
    private static readonly ApiParameter Since = new(
        "since",
        "string",
        "Only failures since this ISO 8601 time, or within this duration, such as 2h."
    );
    private static readonly ApiParameter Deployment = new("deployment", "string", "Only failures of this deployment.");
    private static readonly ApiParameter After = new(
        "after",
        "integer",
        "The 'number' of the group after which to begin. The default is that of the latest."
    );

    public static ApiRoute[] All =>
        [
            Get("listFailures", "/failures", IridiumRoles.Read)
                .WithSummary("Lists failures in groups by deployment, exception and line, the most frequent first.")
                .WithParameters(Since, Deployment)
                .Returns(ListAsync),
            Get("followFailures", "/failures/events", IridiumRoles.Read)
                .WithSummary("Streams each new group of failures, as 'group' events.")
                .WithParameters(After, EventStream.LastEventId)
                .Streams<FailureGroup>(FollowAsync),
            Get("describeFailure", "/failures/{id}", IridiumRoles.Read)
                .WithSummary("Describes a group of failures, with its counts over time.")
                .WithParameters(Since)
                .Returns(DescribeAsync),
        ];

    private static async Task<FailureList> ListAsync(ApiRequest request)
    {
        var query = new FailureQuery { Since = request.PastTime(Since), Deployment = request.Text(Deployment) };
        IReadOnlyList<FailureGroup> groups = await request.Client.Failures.ListAsync(query, request.Cancellation);
        return new FailureList(groups, groups.Count);
    }

    private static async Task<FailureGroup> DescribeAsync(ApiRequest request)
    {
        string id = request.Segment("id");
        return await request.Client.Failures.GetAsync(id, request.PastTime(Since), request.Cancellation)
            ?? throw ApiProblem.NotFound($"There is no group of failures '{ApiRequest.Shorten(id)}'.");
    }

    private static async Task FollowAsync(ApiRequest request)
    {
        IIridiumFailures failures = request.Client.Failures;
        // The start is fixed before the response begins, so a client misses nothing that happens after it has
        // connected.
        long after = request.Number(EventStream.LastEventId, 0, long.MaxValue)
            ?? request.Number(After, 0, long.MaxValue)
            ?? (await failures.ListAsync(null, request.Cancellation)).Max(group => (long?)group.Number)
            ?? 0;
        await EventStream.WriteAsync(
            request,
            "group",
            cancellation => failures.SubscribeAsync(after, cancellation),
            group => group.Number
        );
    }
}
