using System.Globalization;
using Iridium.Actors.Features.Deployments;
using Iridium.AspNetCore.Http;
using Iridium.AspNetCore.Responses;
using static Iridium.AspNetCore.Http.ApiRoute;

namespace Iridium.AspNetCore.Routes;

/// <summary>The <see cref="RedeliveryOptions"/> of a request.</summary>
/// <param name="Since">An ISO 8601 time, or a duration that is counted back from now.</param>
internal sealed record RedeliveryRequest(
    string? Since = null,
    string? Subject = null,
    string? Event = null,
    bool Again = false,
    int? Rate = null
);

/// <summary>Lists runs, and delivers the events that have missed theirs.</summary>
internal static class RunRoutes
{
    private const string Redeliver = "/deployments/{deployment}/redeliver";

    private static readonly ApiParameter Deployment = new("deployment", "string", "Only runs of this deployment.");

    private static readonly ApiParameter Program = new("program", "string", "Only runs of this instance.");

    private static readonly ApiParameter Subject = new("subject", "string", "Only runs of this subject.");

    private static readonly ApiParameter Event = new("event", "string", "Only runs of the event with this id.");

    private static readonly ApiParameter Status = new("status", "string", "Only runs with this status.");

    public static ApiRoute[] All =>
        [
            Get("listRuns", "/runs", IridiumRoles.Read)
                .WithSummary("Lists the runs of events, calls and timers, the newest first.")
                .WithParameters(Deployment, Program, Subject, Event, Status)
                .ReturnsPage(ListAsync, run => $"{run.Number}"),
            Get("listRunSteps", "/runs/{number}/steps", IridiumRoles.Read)
                .WithSummary("Replays a run, and lists its effects, its waits, the lines that it took and its output.")
                .AsCostly()
                .Returns(ListStepsAsync),
            Post("redeliver", Redeliver, IridiumRoles.Operate)
                .WithSummary("Starts a job that delivers the logged events that the deployment has missed.")
                .WithStatus(StatusCodes.Status202Accepted)
                .Returns<RedeliveryRequest, JobDescription>(StartAsync),
            Post("previewRedelivery", $"{Redeliver}/preview", IridiumRoles.Operate)
                .WithSummary("Counts the events that a redelivery would deliver, and changes nothing.")
                .AsCostly()
                .Returns<RedeliveryRequest, RedeliveryPreview>(PreviewAsync),
        ];

    private static IAsyncEnumerable<RunDescription> ListAsync(ApiRequest request)
    {
        RunStatus[] statuses = Enum.GetValues<RunStatus>();
        var query = new RunQuery
        {
            Deployment = request.Text(Deployment),
            Program = request.Text(Program),
            Subject = request.Text(Subject),
            Event = request.Text(Event),
            Status = request.Text(Status) is { } status ? ApiRequest.Choose(status, Status.Name, statuses) : null,
            Before = request.Number(Page.After, 0, long.MaxValue),
        };
        return request.Client.ListRunsAsync(query, request.Cancellation);
    }

    private static Task<IReadOnlyList<RunStep>> ListStepsAsync(ApiRequest request) =>
        long.TryParse(request.Segment("number"), NumberStyles.None, CultureInfo.InvariantCulture, out long number)
            ? request.Client.ListRunStepsAsync(number, request.Cancellation)
            : throw ApiProblem.BadRequest("A run is named by its number, which GET /runs lists.");

    private static async Task<JobDescription> StartAsync(ApiRequest request, RedeliveryRequest body)
    {
        JobDescription job = await TargetOf(request)
            .StartRedeliveryAsync(OptionsOf(request, body), request.Cancellation);
        request.Context.Response.Headers.Location = $"{request.BasePath}/jobs/{job.Id}";
        return job;
    }

    private static Task<RedeliveryPreview> PreviewAsync(ApiRequest request, RedeliveryRequest body) =>
        TargetOf(request).PreviewRedeliveryAsync(OptionsOf(request, body), request.Cancellation);

    private static DeploymentHandle TargetOf(ApiRequest request) =>
        request.Client.GetDeploymentHandle(request.Segment("deployment"));

    private static RedeliveryOptions OptionsOf(ApiRequest request, RedeliveryRequest body) =>
        new()
        {
            Since = request.PastTime(EventRoutes.Since, body.Since),
            Subject = body.Subject,
            Event = body.Event,
            Again = body.Again,
            Rate = body.Rate,
        };
}
