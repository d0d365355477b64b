using static Iridium.Dashboard.Pages.Parts;

namespace Iridium.Dashboard.Pages;

/// <summary>The list of jobs, and the progress and outcomes of one.</summary>
internal static class JobsPage
{
    private const int PageSize = 50;

    public static async Task<Html> RenderListAsync(Visit visit)
    {
        IReadOnlyList<JobDescription> jobs = await visit.Client.Jobs.ListAsync(visit.Cancellation);
        Html rows = Each(jobs, job =>
            H(
                $"""
                <tr><td class="name"><a href="{visit.Link("job", ("id", job.Id))}">{TitleOf(job)}</a></td><td>{StatusOf(
                    job
                )}</td>
                  <td class="wide grow">{Meter(
                    job
                )} {job.Processed:N0} of {job.Total:N0}</td><td class="num wide">{job.Succeeded:N0}</td>
                  <td class="num {(
                    job.Failed > 0 ? "error" : ""
                )}">{job.Failed:N0}</td><td class="num wide">{job.Skipped:N0}</td>
                  <td class="wide">{Time(job.CreatedAt)}</td></tr>
                """
            )
        );
        Html empty = H($"There are no jobs. Batches, upgrades and deletions of many programs appear here.");
        Html table = Table(
            rows,
            empty,
            "Job",
            "Status",
            "~Progress",
            "#~Succeeded",
            "#Failed",
            "#~Skipped",
            "~Started"
        );
        return Layout.Render(
            visit,
            "Jobs",
            "jobs",
            H($"""<h1>Jobs</h1><section class="card">{table}</section>"""),
            isLive: true
        );
    }

    public static async Task<Html> RenderAsync(Visit visit)
    {
        JobDescription job = await FindAsync(visit);
        bool isDeletion = job.Action is JobAction.DeleteDeployment or JobAction.DeleteTenant;
        bool canCancel = job.Status == JobStatus.Running && !isDeletion && visit.CanRun(job.Action);
        Html cancel = canCancel
            ? Button(
                visit.Link("cancel-job", ("id", job.Id)),
                "Cancel",
                "Cancel this job? What it has done stays done.",
                "danger"
            )
            : None;
        Html content = H(
            $"""
            <div class="title"><h1><span class="muted wide"><a class="muted" href="{visit.Link(
                "jobs"
            )}">Jobs</a> / </span>{TitleOf(job)}</h1>
              {StatusOf(job)}<div class="row end grow">{cancel}</div></div>
            <div id="result" data-keep aria-live="polite"></div><div>{(
                job.Error is null ? None : Problem(visit.Wording.OfCluster(job.Error))
            )}</div>
            <dl class="card facts">{Fact("Progress", H($"{Meter(job)} {job.Processed:N0} of {job.Total:N0}"))}
              {Fact("Succeeded", H($"{job.Succeeded:N0}"))}{Fact("Failed", H($"{job.Failed:N0}"))}{Fact(
                "Skipped",
                H($"{job.Skipped:N0}")
            )}
              {Fact("Started", Time(job.CreatedAt))}{Fact(
                "Duration",
                Duration((job.EndedAt ?? DateTimeOffset.UtcNow) - job.CreatedAt)
            )}
              {Fact("Rate", job.Rate is { } rate ? Format($"{rate:N0} per second") : "No limit")}
              {(job.Filter is null ? None : Fact("Filter", job.Filter))}</dl>
            {(IsBatch(job) ? await OutcomesAsync(visit, job) : None)}
            """
        );
        return Layout.Render(visit, TitleOf(job), "jobs", content, isLive: job.Status == JobStatus.Running);
    }

    public static async Task<Html> CancelAsync(Visit visit)
    {
        JobDescription job = await FindAsync(visit);
        visit.RequireRoleFor(job.Action);
        bool isCancelled = await visit.Client.Jobs.CancelAsync(job.Id, visit.Cancellation);
        return Done(H($"{(isCancelled ? "The job was cancelled." : "The job had already ended.")}"));
    }

    public static Html OutcomeTable(Visit visit, IEnumerable<JobOutcome> outcomes)
    {
        Html rows = Each(outcomes, outcome =>
            H(
                $"""
                <tr><td class="name">{ProgramLink(visit, outcome.Program)}</td><td>{Badge(
                    $"{outcome.Status}",
                    ToneOf(outcome.Status)
                )}</td>
                  <td class="detail">{visit.Wording.Of(outcome.Detail)}</td></tr>
                """
            )
        );
        return Table(rows, H($"There are no such outcomes."), "Program", "Outcome", "Detail");
    }

    private static bool IsBatch(JobDescription job) => Batch.Actions.Contains(job.Action);

    private static string ToneOf(JobOutcomeStatus status) =>
        status switch
        {
            JobOutcomeStatus.Succeeded => "good",
            JobOutcomeStatus.Failed => "bad",
            _ => "",
        };

    private static async Task<Html> OutcomesAsync(Visit visit, JobDescription job)
    {
        (JobOutcomeStatus? Status, long Count)[] choices =
        [
            (null, job.Processed),
            (JobOutcomeStatus.Succeeded, job.Succeeded),
            (JobOutcomeStatus.Failed, job.Failed),
            (JobOutcomeStatus.Skipped, job.Skipped),
        ];
        JobOutcomeStatus? chosen = choices.FirstOrDefault(one => $"{one.Status}" == visit.Text("status")).Status;
        List<JobOutcome> outcomes = await visit
            .Client.Jobs.ListOutcomesAsync(job.Id, chosen, visit.Text("after"), visit.Cancellation)
            .Take(PageSize + 1)
            .ToListAsync(visit.Cancellation);
        Html chips = Each(choices.Where(one => one.Count > 0), one =>
        {
            string label = one.Status?.ToString() ?? "All";
            return H(
                $"""
                <a class="chip" href="{visit.Link("job", ("id", job.Id), ("status", one.Status))}"
                  aria-current="{one.Status == chosen}">{label} <strong>{one.Count:N0}</strong></a>
                """
            );
        });
        string After(JobOutcome last) => visit.Link("job", ("id", job.Id), ("status", chosen), ("after", last.Program));
        Html next = Pager(null, outcomes.Count > PageSize ? After(outcomes[PageSize - 1]) : null);
        Html table = OutcomeTable(visit, outcomes.Take(PageSize));
        return H($"""<div class="chips totals">{chips}</div><section class="card">{table}</section>{next}""");
    }

    private static async Task<JobDescription> FindAsync(Visit visit) =>
        await visit.Client.Jobs.GetAsync(visit.Text("id") ?? "", visit.Cancellation)
        ?? throw new BadHttpRequestException(
            "There is no such job. Only the latest jobs are kept.",
            StatusCodes.Status404NotFound
        );

    private static string TitleOf(JobDescription job) =>
        job.Action switch
        {
            JobAction.DeleteDeployment => $"Delete the deployment {job.Deployment}",
            JobAction.Call => $"Call {job.Function}() in programs of {job.Deployment}",
            _ => $"{job.Action} programs of {job.Deployment}",
        };

    private static Html Meter(JobDescription job) =>
        H($"""<meter value="{job.Processed}" max="{Math.Max(1, job.Total)}" aria-label="Progress"></meter>""");

    private static Html StatusOf(JobDescription job) =>
        Badge(
            $"{job.Status}",
            job.Status switch
            {
                JobStatus.Running => "info",
                JobStatus.Completed => job is { Failed: > 0 } or { Action: JobAction.Upgrade, Skipped: > 0 }
                    ? "warn"
                    : "good",
                JobStatus.Failed => "bad",
                _ => "",
            }
        );
}
