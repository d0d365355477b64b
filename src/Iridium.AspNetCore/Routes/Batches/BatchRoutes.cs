using System.Text.Json;
using Iridium.AspNetCore.Http;
using Iridium.AspNetCore.Responses;
using static Iridium.AspNetCore.Http.ApiRoute;

namespace Iridium.AspNetCore.Routes;

/// <summary>A batch. Its filters have the names and the forms of the query parameters of <c>/programs</c>.</summary>
internal sealed record BatchBody
{
    public required string Action { get; init; }

    public required string Deployment { get; init; }

    public IReadOnlyList<string>? Programs { get; init; }

    public int? Version { get; init; }

    public string? Prefix { get; init; }

    public string? Status { get; init; }

    public string? WaitingAt { get; init; }

    public IReadOnlyDictionary<string, string>? Labels { get; init; }

    public string? Failure { get; init; }

    public string? Parent { get; init; }

    public string? CreatedSince { get; init; }

    public string? CreatedBefore { get; init; }

    public bool HasFailure { get; init; }

    public bool HasRejectedUpgrade { get; init; }

    public string? Function { get; init; }

    /// <summary>An object of named arguments or an array of positional ones, as the body of a call.</summary>
    public JsonElement? Arguments { get; init; }

    public bool Skip { get; init; }

    public bool Waiting { get; init; }

    public bool RepeatStep { get; init; }

    public int? Rate { get; init; }
}

/// <summary>Previews and starts batches, and lists their outcomes.</summary>
internal static class BatchRoutes
{
    private static readonly ApiParameter DryRun = new(
        "dryRun",
        "boolean",
        "Whether to also try a call or a retry on copies of the first 1,000 programs."
    );

    private static readonly ApiParameter Status = new(
        "status",
        "string",
        "Only the programs whose outcome is succeeded, failed or skipped."
    );

    private static readonly ApiParameter IdempotencyKey = CallRoutes.IdempotencyKey with
    {
        Description = "Up to 256 bytes. Requests with the same key start one job, and return it.",
    };

    public static ApiRoute[] All =>
        [
            Post("startBatch", "/jobs", IridiumRoles.Operate)
                .WithSummary(
                    "Starts a job that calls, retries, dismisses, cancels, resumes, terminates or deletes each program "
                        + "of a deployment that matches the filters, exactly once. To call, terminate or delete, it "
                        + "needs the role admin."
                )
                .WithParameters(IdempotencyKey)
                .WithStatus(StatusCodes.Status202Accepted)
                .Returns<BatchBody, JobDescription>(StartAsync),
            Post("previewBatch", "/jobs/preview", IridiumRoles.Operate)
                .WithSummary(
                    "Returns the count and a sample of the programs that such a job would act on, and changes nothing."
                )
                .WithParameters(DryRun)
                .AsCostly()
                .AsTraffic()
                .Returns<BatchBody, BatchPreview>(PreviewAsync),
            Get("listJobOutcomes", "/jobs/{id}/outcomes", IridiumRoles.Read | IridiumRoles.Operate)
                .WithSummary("Lists what a batch has done to each program, ordered by name.")
                .WithParameters(Status)
                .ReturnsPage(ListOutcomesAsync, outcome => outcome.Program),
        ];

    private static IAsyncEnumerable<JobOutcome> ListOutcomesAsync(ApiRequest request)
    {
        JobOutcomeStatus? status = request.Text(Status) is { } text
            ? ApiRequest.Choose(text, Status.Name, Enum.GetValues<JobOutcomeStatus>())
            : null;
        string job = ApiRequest.Shorten(request.Segment("id"));
        return request.Client.Jobs.ListOutcomesAsync(job, status, request.Text(Page.After), request.Cancellation);
    }

    private static async Task<JobDescription> StartAsync(ApiRequest request, BatchBody body)
    {
        Batch batch = await ReadAsync(request, body) with { IdempotencyKey = request.Text(IdempotencyKey) };
        JobDescription job = await request.Client.Jobs.StartAsync(batch, request.Cancellation);
        request.Context.Response.Headers.Location = $"{request.BasePath}/jobs/{job.Id}";
        return job;
    }

    private static async Task<BatchPreview> PreviewAsync(ApiRequest request, BatchBody body)
    {
        bool dryRun = request.Flag(DryRun);
        Batch batch = await ReadAsync(request, body);
        // A dry run makes up to 1,000 trials, each with its own limits. It ends when the client disconnects.
        request.RemoveDeadline();
        return await request.Client.Jobs.PreviewAsync(batch, dryRun, request.Cancellation);
    }

    private static async Task<Batch> ReadAsync(ApiRequest request, BatchBody body)
    {
        JobAction action = ApiRequest.Choose(body.Action, "action", [.. Batch.Actions]);
        JobRoutes.RequireRoleFor(request, action);
        if (action == JobAction.Call && body.Function is null)
            throw ApiProblem.BadRequest("A batch of calls needs a 'function'.");
        if (action != JobAction.Call && (body.Function is not null || body.Arguments is not null))
            throw ApiProblem.BadRequest("Only the action call has a 'function' and 'arguments'.");
        if (body.Function is not null)
            await RequireFunctionAsync(request, body.Deployment, body.Function);
        return new Batch(action, ProgramFilters.Read(request, body))
        {
            Programs = body.Programs,
            Function = body.Function,
            Arguments = body.Function is null ? [] : [new JsonArguments(body.Arguments ?? default)],
            Skip = body.Skip,
            Waiting = body.Waiting,
            RepeatStep = body.RepeatStep,
            Rate = body.Rate,
        };
    }

    /// <summary>A mistake in a call is reported once, instead of failing in every program.</summary>
    private static async Task RequireFunctionAsync(ApiRequest request, string deployment, string function)
    {
        DeploymentInterface current = await request
            .Client.GetDeploymentHandle(deployment)
            .GetInterfaceAsync(null, request.Cancellation);
        if (!current.Functions.IsEmpty && !current.Functions.Any(one => one.Name == function))
            throw new ApiProblem(
                404,
                "function-not-found",
                $"The deployment '{deployment}' has no function '{ApiRequest.Shorten(function)}'."
            );
    }
}
