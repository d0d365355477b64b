using Iridium.AspNetCore.Access;
using Iridium.AspNetCore.Http;
using Iridium.AspNetCore.Responses;
using static Iridium.AspNetCore.Http.ApiRoute;

namespace Iridium.AspNetCore.Routes;

/// <summary>
/// Lists and cancels jobs, and has what the routes that start one share. A caller sees the jobs of the request's
/// tenant, and the deletions of tenants unless it is bound to one.
/// </summary>
internal sealed class JobRoutes(IServiceProvider services)
{
    private const string Job = "/jobs/{id}";

    /// <summary>Programs per second. No store is that fast, so a larger rate is a mistake.</summary>
    private const int MaxRate = 1_000_000;

    public static readonly ApiParameter Wait = new(
        "wait",
        "boolean",
        "Whether to wait until the job has ended, which is the default. With false, the response is 202 and the job."
    );

    public static readonly ApiParameter Rate = new(
        "rate",
        "integer",
        "The most programs to act on in a second. The default is 100 for an upgrade, and no limit for a deletion."
    );

    private static readonly ApiParameter NewRate = Rate with
    {
        Description = "The most programs to act on in a second. Without it, the job has no limit.",
    };

    public ApiRoute[] All =>
        [
            Get("listJobs", "/jobs", IridiumRoles.Read | IridiumRoles.Deploy | IridiumRoles.Operate)
                .WithSummary("Lists the jobs that are running or have ended recently, the newest first.")
                .WithParameters(Page.After, Page.Limit)
                .Returns(ListAsync),
            Get("describeJob", Job, IridiumRoles.Read | IridiumRoles.Deploy | IridiumRoles.Operate)
                .WithSummary("Returns a job's status and progress.")
                .Returns(async request => (await FindAsync(request)).Job),
            Put("setJobRate", $"{Job}/rate", IridiumRoles.Deploy | IridiumRoles.Operate)
                .WithSummary(
                    "Changes the rate of a running job. "
                        + "A batch needs the role that starts it, and other jobs need deploy."
                )
                .WithParameters(NewRate)
                .Returns(SetRateAsync),
            Delete("cancelJob", Job, IridiumRoles.Deploy | IridiumRoles.Operate)
                .WithSummary(
                    "Cancels a job. What it has done stays done. A batch needs the role that starts it, and other jobs "
                        + "need deploy. The deletion of a deployment or a tenant cannot be cancelled."
                )
                .Runs(CancelAsync),
        ];

    /// <summary>Starts a job, and responds with it if the caller does not want to wait.</summary>
    /// <param name="start">Gets the rate that the request asks for.</param>
    /// <returns>The job to wait for; null if the response has been written.</returns>
    public static async Task<JobDescription?> StartAsync(ApiRequest request, Func<int?, Task<JobDescription>> start)
    {
        bool waits = request.Text(Wait) is null || request.Flag(Wait);
        JobDescription job = await start((int?)request.Number(Rate, 1, MaxRate));
        request.Context.Response.Headers.Location = $"{request.BasePath}/jobs/{job.Id}";
        EventRoutes.ReportCancelled(request, job.CancelledEvents);
        if (waits)
            return job;
        request.Context.Response.StatusCode = StatusCodes.Status202Accepted;
        await request.WriteAsync(job);
        return null;
    }

    /// <exception cref="ApiProblem">The caller may not start or change a job with this action.</exception>
    public static void RequireRoleFor(ApiRequest request, JobAction action)
    {
        IridiumRoles role = IridiumAuthorization.RoleFor(action);
        if (!request.Caller.HasAny(role))
            throw ApiProblem.Forbidden($"A job with the action {action} needs the role {RoleNames.Of(role).Single()}.");
    }

    /// <summary>Starts a deletion, and waits for as long as it advances unless the caller does not want to.</summary>
    public static async Task DeleteAsync(ApiRequest request, IIridiumJobs jobs, Func<int?, Task<JobDescription>> start)
    {
        if (await StartAsync(request, start) is not { } job)
            return;
        try
        {
            var progress = new Reporter<JobDescription>(_ => request.RenewDeadline());
            await jobs.WaitAsync(job.Id, progress, request.Cancellation);
        }
        catch (JobNotFoundException)
        {
            // The deletion of the tenant has taken the job over.
        }
    }

    private IIridiumJobs[] VisibleTo(ApiRequest request) =>
        request.Caller.IsBound
            ? [request.Client.Jobs]
            : [request.Client.Jobs, services.GetRequiredService<IIridiumTenants>().Jobs];

    private async Task<Page<JobDescription>> ListAsync(ApiRequest request)
    {
        IReadOnlyList<JobDescription>[] lists = await Task.WhenAll(
            VisibleTo(request).Select(jobs => jobs.ListAsync(request.Cancellation))
        );
        string? after = request.Text(Page.After);
        IEnumerable<JobDescription> rest = lists
            .SelectMany(list => list)
            .Where(job => after is null || string.CompareOrdinal(job.Id, after) < 0)
            .OrderByDescending(job => job.Id, StringComparer.Ordinal);
        return await Page.TakeAsync(request, rest.ToAsyncEnumerable(), job => job.Id);
    }

    private async Task<(IIridiumJobs Jobs, JobDescription Job)> FindAsync(ApiRequest request)
    {
        string id = request.Segment("id");
        foreach (IIridiumJobs jobs in VisibleTo(request))
        {
            if (await jobs.GetAsync(id, request.Cancellation) is { } job)
                return (jobs, job);
        }
        throw ApiProblem.NotFound($"The tenant '{request.Client.Tenant}' has no job '{ApiRequest.Shorten(id)}'.");
    }

    private async Task<(IIridiumJobs Jobs, JobDescription Job)> FindToChangeAsync(ApiRequest request)
    {
        (IIridiumJobs jobs, JobDescription job) = await FindAsync(request);
        RequireRoleFor(request, job.Action);
        return (jobs, job);
    }

    private async Task<JobDescription> SetRateAsync(ApiRequest request)
    {
        (IIridiumJobs jobs, JobDescription job) = await FindToChangeAsync(request);
        return job.Status == JobStatus.Running
            ? await jobs.SetRateAsync(job.Id, (int?)request.Number(NewRate, 1, MaxRate), request.Cancellation)
            : throw ApiProblem.Conflict($"Job {job.Id} has already ended, so it has no rate to change.");
    }

    private async Task CancelAsync(ApiRequest request)
    {
        (IIridiumJobs jobs, JobDescription job) = await FindToChangeAsync(request);
        if (!await jobs.CancelAsync(job.Id, request.Cancellation))
            throw ApiProblem.Conflict($"Job {job.Id} has already ended, so there is nothing to cancel.");
    }
}
