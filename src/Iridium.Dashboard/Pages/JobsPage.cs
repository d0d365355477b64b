using static Iridium.Dashboard.Pages.Parts;

namespace Iridium.Dashboard.Pages;

/// <summary>The list of jobs, and the progress and outcomes of one.</summary>
internal static class JobsPage
{
    public static async Task<Html> RenderListAsync(Visit visit)
    {
        IReadOnlyList<JobDescription> jobs = await visit.Client.Jobs.ListAsync(visit.Cancellation);
        Html table = Table(
            jobs,
            $"There are no jobs. Batches, upgrades and deletions of many programs appear here.",
            new("Job", job => Anchor(visit.Link("job", ("id", job.Id)), TitleOf(job)), "name"),
            new("Status", StatusOf),
            new("~Progress", ProgressOf, "grow"),
            new("#~Succeeded", job => job.Succeeded),
            new("#Failed", job => ErrorCount(job.Failed)),
            new("#~Skipped", job => job.Skipped),
            new("~Started", job => Time(job.CreatedAt))
        );
        Html content = $"""<h1>Jobs</h1><section class="card">{table}</section>""";
        return Layout.Render(visit, "Jobs", "jobs", content, isLive: true);
    }

    public static async Task<Html> RenderAsync(Visit visit)
    {
        JobDescription job = await FindAsync(visit);
        bool isDeletion = job.Action is JobAction.DeleteDeployment or JobAction.DeleteTenant;
        bool canCancel = job.Status == JobStatus.Running && !isDeletion && visit.CanRun(job.Action);
        const string Question = "Cancel this job? What it has done stays done.";
        Html cancel = canCancel ? Button(visit.Link("cancel-job", ("id", job.Id)), "Cancel", Question, "danger") : None;
        Html facts = FactCard(
            ("Progress", ProgressOf(job)),
            ("Succeeded", Format($"{job.Succeeded:N0}")),
            ("Failed", Format($"{job.Failed:N0}")),
            ("Skipped", Format($"{job.Skipped:N0}")),
            ("Started", Time(job.CreatedAt)),
            ("Duration", Duration((job.EndedAt ?? DateTimeOffset.UtcNow) - job.CreatedAt)),
            ("Rate", job.Rate is { } rate ? Format($"{rate:N0} per second") : "No limit"),
            ("Filter", job.Filter)
        );
        Html content = $"""
            {TitleBar(Breadcrumb(visit, "jobs", "Jobs", TitleOf(job)), StatusOf(job), cancel)}
            <div id="result" data-keep aria-live="polite"></div>
            <div>{(job.Error is null ? None : Problem(visit.Wording.OfCluster(job.Error)))}</div>
            {facts}{(IsBatch(job) ? await OutcomesAsync(visit, job) : None)}
            """;
        return Layout.Render(visit, TitleOf(job), "jobs", content, isLive: job.Status == JobStatus.Running);
    }

    public static async Task<Html> CancelAsync(Visit visit)
    {
        JobDescription job = await FindAsync(visit);
        visit.RequireRoleFor(job.Action);
        bool isCancelled = await visit.Client.Jobs.CancelAsync(job.Id, visit.Cancellation);
        return Done($"{(isCancelled ? "The job was cancelled." : "The job had already ended.")}");
    }

    public static Html OutcomeTable(Visit visit, IEnumerable<JobOutcome> outcomes) =>
        Table(
            outcomes,
            $"There are no such outcomes.",
            new("Program", outcome => ProgramLink(visit, outcome.Program), "name"),
            new("Outcome", outcome => Badge($"{outcome.Status}", ToneOf(outcome.Status))),
            new("Detail", outcome => visit.Wording.Of(outcome.Detail), "detail")
        );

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
        var list = visit.Client.Jobs.ListOutcomesAsync(job.Id, chosen, visit.Text("after"), visit.Cancellation);
        (List<JobOutcome> outcomes, Html next) = await ReadPageAsync(visit, list, PageSize, one => one.Program);
        Html chips = Each(choices.Where(one => one.Count > 0), one =>
            CountChip(
                visit.LinkWith(("status", one.Status)),
                one.Status?.ToString() ?? "All",
                one.Count,
                one.Status == chosen
            )
        );
        Html table = OutcomeTable(visit, outcomes);
        return $"""<div class="chips totals">{chips}</div><section class="card">{table}</section>{next}""";
    }

    private static async Task<JobDescription> FindAsync(Visit visit) =>
        await visit.Client.Jobs.GetAsync(visit.Text("id") ?? "", visit.Cancellation)
        ?? throw Visit.NotFound("There is no such job. Only the latest jobs are kept.");

    private static string TitleOf(JobDescription job) =>
        job.Action switch
        {
            JobAction.DeleteDeployment => $"Delete the deployment {job.Deployment}",
            JobAction.Call => $"Call {job.Function}() in programs of {job.Deployment}",
            _ => $"{job.Action} programs of {job.Deployment}",
        };

    private static Html ProgressOf(JobDescription job) =>
        $"""
            <meter value="{job.Processed}" max="{Math.Max(1, job.Total)}" aria-label="Progress"></meter>
            {job.Processed:N0} of {job.Total:N0}
            """;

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
