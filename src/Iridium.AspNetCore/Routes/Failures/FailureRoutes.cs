using Iridium.AspNetCore.Http;
using Iridium.AspNetCore.Responses;
using static Iridium.AspNetCore.Http.ApiRoute;

namespace Iridium.AspNetCore.Routes;

/// <param name="Items">All groups that match, the most frequent first. A tenant has about 1,000 at most.</param>
internal sealed record FailureList(IReadOnlyList<FailureGroup> Items, int Total);

/// <summary>Lists the groups of failures.</summary>
internal static class FailureRoutes
{
    private static readonly ApiParameter Since = new(
        "since",
        "string",
        "Only failures since this ISO 8601 time, or within this duration, such as 2h."
    );
    private static readonly ApiParameter Deployment = new("deployment", "string", "Only failures of this deployment.");

    public static ApiRoute[] All =>
        [
            Get("listFailures", "/failures", IridiumRoles.Read)
                .WithSummary("Lists failures in groups by deployment, exception and line, the most frequent first.")
                .WithParameters(Since, Deployment)
                .Returns(ListAsync),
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
}
