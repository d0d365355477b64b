using Iridium.Actors.Features.Deployments;
using Iridium.AspNetCore.Http;
using Iridium.Client.Http;
using static Iridium.AspNetCore.Http.ApiRoute;

namespace Iridium.AspNetCore.Routes;

/// <param name="Text">The plan as <c>iridium deploy</c> prints it.</param>
internal sealed record PlanResult(DeploymentPlan Plan, string Text);

/// <summary>An event of a long operation. The last one has the result.</summary>
internal sealed record ProgressEvent<T>(long Completed, long Total, T? Result);

/// <summary>Lists versions, and rolls them out and back.</summary>
internal static class RolloutRoutes
{
    public const string ProgressNote =
        " With 'Accept: text/event-stream' it sends 'progress' events instead, the last of which has the result.";

    /// <summary>Paces an upgrade that specifies no rate, so that it leaves capacity for calls.</summary>
    private const int DefaultRate = 100;

    private const string Deployment = "/deployments/{deployment}";

    public static ApiRoute[] All =>
        [
            Get("listVersions", $"{Deployment}/versions", IridiumRoles.Read | IridiumRoles.Deploy)
                .WithSummary("Lists a deployment's versions, the oldest first.")
                .ReturnsPage(ListVersionsAsync, one => $"{one.Version}"),
            Get("getRollout", $"{Deployment}/rollout", IridiumRoles.Read | IridiumRoles.Deploy)
                .WithSummary("Counts the instances on each version, and lists those that rejected the latest.")
                .Returns(request => HandleOf(request).GetStatusAsync(request.Cancellation)),
            Post("planRollback", $"{Deployment}/rollback/plan", IridiumRoles.Draft | IridiumRoles.Deploy)
                .WithSummary($"Tries a rollback on copies of instances, and changes nothing.{ProgressNote}")
                .AsCostly()
                .Accepts<RolloutRequest>()
                .Writes<PlanResult>(PlanRollbackAsync),
            Post("rollback", $"{Deployment}/rollback", IridiumRoles.Deploy)
                .WithSummary("Deploys the previous source as a new version.")
                .AsCostly()
                .Returns<RolloutRequest, Deployment>(RollbackAsync),
            Post("upgrade", $"{Deployment}/upgrade", IridiumRoles.Deploy)
                .WithSummary(
                    $"Runs a job that upgrades the instances that are behind, including passivated ones.{ProgressNote}"
                )
                .WithParameters(JobRoutes.Wait, JobRoutes.Rate)
                .AsStartOfJob()
                .Writes<UpgradeSummary>(UpgradeAsync),
        ];

    public static DeployOptions OptionsOf(ApiRequest request, RolloutRequest body) =>
        body.ToOptions(request.Caller.Name) with
        {
            HidesEvents = !request.Caller.HasAny(IridiumRoles.Read),
        };

    public static DeploymentHandle HandleOf(ApiRequest request) =>
        request.Client.GetDeploymentHandle(request.Segment("deployment"));

    public static bool AcceptsEvents(ApiRequest request) =>
        request.Context.Request.Headers.Accept.ToString().Contains("text/event-stream", StringComparison.Ordinal);

    /// <summary>
    /// Runs a long operation, and responds with its result or, if the client accepts them, with events.
    /// </summary>
    public static async Task RespondAsync<T>(
        ApiRequest request,
        Func<IProgress<OperationProgress>, CancellationToken, Task<T>> operation
    )
    {
        if (AcceptsEvents(request))
            await EventStream.WriteAsync(request, "progress", cancellation =>
                ReportAsync(progress => operation(progress, cancellation))
            );
        else
            await request.WriteAsync(
                await operation(new Reporter<OperationProgress>(_ => request.RenewDeadline()), request.Cancellation)
            );
    }

    /// <summary>Responds with a plan, which is made with the options and the progress of this request.</summary>
    public static Task RespondWithPlanAsync(
        ApiRequest request,
        DeployOptions options,
        Func<DeployOptions, CancellationToken, Task<DeploymentPlan>> makePlan
    ) => RespondAsync(request, async (progress, cancellation) =>
        {
            DeploymentPlan plan = await makePlan(options with { Progress = progress }, cancellation);
            return new PlanResult(plan, plan.ToText());
        });

    private static async IAsyncEnumerable<ProgressEvent<T>> ReportAsync<T>(
        Func<IProgress<OperationProgress>, Task<T>> operation
    )
    {
        var (result, steps) = Reporter.Start(operation);
        var last = new ProgressEvent<T>(0, 0, default);
        await foreach (OperationProgress step in steps)
        {
            last = new(step.Completed, step.Total, default);
            yield return last;
        }
        yield return new(last.Completed, last.Total, await result);
    }

    private static IAsyncEnumerable<Deployment> ListVersionsAsync(ApiRequest request)
    {
        int after = (int)(request.Number(Page.After, 0, int.MaxValue) ?? 0);
        return HandleOf(request).ReadVersionsAsync(after, request.Cancellation);
    }

    private static async Task PlanRollbackAsync(ApiRequest request)
    {
        DeployOptions options = OptionsOf(request, await request.ReadAsync<RolloutRequest>());
        await RespondWithPlanAsync(request, options, (reporting, cancellation) =>
            HandleOf(request).PlanRollbackAsync(reporting, cancellation)
        );
    }

    private static async Task UpgradeAsync(ApiRequest request)
    {
        JobDescription? started = await JobRoutes.StartAsync(request, rate =>
            HandleOf(request).StartUpgradeAsync(rate ?? DefaultRate, request.Cancellation)
        );
        if (started is null)
            return;
        await RespondAsync(request, async (progress, cancellation) =>
        {
            var reporter = new Reporter<JobDescription>(job => progress.Report(new(job.Processed, job.Total)));
            return UpgradeSummary.Of(await request.Client.Jobs.WaitAsync(started.Id, reporter, cancellation));
        });
    }

    private static async Task<Deployment> RollbackAsync(ApiRequest request, RolloutRequest body) =>
        await HandleOf(request).RollbackAsync(OptionsOf(request, body), request.Cancellation);
}
