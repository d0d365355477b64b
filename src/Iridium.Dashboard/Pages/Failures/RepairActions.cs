using Iridium.Actors.Features.Runs;
using static Iridium.Dashboard.Pages.Parts;

namespace Iridium.Dashboard.Pages;

/// <summary>
/// Retries or dismisses all failed runs of an automation, as a batch. A retry is tried on copies first.
/// </summary>
internal static class RepairActions
{
    /// <summary>Each trial is a replay, and the user waits for them all.</summary>
    private const int MaxTried = 100;

    /// <summary>Each takes a query for its subject's later runs. With more failed runs, a retry is offered.</summary>
    private const int MaxExamined = 20;

    public static async Task<Html> RenderButtonsAsync(Visit visit, string name)
    {
        if (!visit.Can(IridiumRoles.Operate))
            return None;
        Html dismiss = Button(
            visit.Link("repair", ("name", name), ("do", JobAction.Dismiss)),
            T("Dismiss all"),
            T("Give up on all failed runs of this automation? They will not be completed."),
            "small"
        );
        Html retry = AskButton(visit.Link("try-repair", ("name", name)), T("Retry all…"), "small primary");
        return $"{dismiss}{(await CanNoneContinueAsync(visit, name) ? None : retry)}";
    }

    public static async Task<Html> AskAsync(Visit visit)
    {
        Batch batch = BatchOf(visit, JobAction.Retry);
        BatchPreview preview = await visit.Client.Jobs.PreviewAsync(batch, dryRun: false, visit.Cancellation);
        if (preview.Count == 0)
            return Notice(
                H($"None of these failed runs can be retried. To start them anew, use <b>Missed events</b>.")
            );
        if (preview.Count <= MaxTried)
            preview = await visit.Client.Jobs.PreviewAsync(batch, dryRun: true, visit.Cancellation);
        JobOutcome[] failing = [.. preview.Trials.Where(trial => trial.Status != JobOutcomeStatus.Succeeded)];
        Html tried = H(
            $"""
            <strong>Tried on copies, {failing.Length:N0} of {preview.Trials.Length:N0} would not get further.</strong>
            If the cause is in the code, correct it first. To start a run anew, use <b>Missed events</b>.
            """
        );
        Html verdict = failing is [var first, ..]
            ? Notice($"{tried} <pre>{visit.Wording.Of(first.Detail)}</pre>", "warn")
            : When(
                !preview.Trials.IsEmpty,
                Notice(H($"<strong>Tried on copies, none fails again.</strong> Nothing was changed or sent."), "good")
            );
        IReadOnlyList<OpenRuns> open = await visit.Client.Runs.CountOpenAsync(visit.Cancellation);
        long failed = open.Where(one => one.Deployment == visit.Name && one.Status == RunStatus.Failed)
            .Sum(one => one.Count);
        long left = failed - preview.Count;
        Html rest = H(
            $"{left:# run stays|# runs stay} failed, because only the latest run about the same thing can continue. "
                + $"To start the others anew, use <b>Missed events</b>."
        );
        string about = T(
            "Each continues at the step that failed, with the current code. What it has already done is not repeated."
        );
        Html text = $"<p>{about}</p>{When(left > 0, $"<p>{rest}</p>")}{verdict}";
        // Each preview has its own key, so a second click starts no second job.
        string link = visit.Link("repair", ("name", visit.Name), ("do", JobAction.Retry), ("key", Guid.NewGuid()));
        return Question(
            T($"Retry the failed runs of “{await AutomationView.ReadTitleAsync(visit, visit.Name)}”?"),
            text,
            Button(link, T($"Retry {preview.Count:# run|# runs}"), style: "primary")
        );
    }

    public static async Task<Html> StartAsync(Visit visit)
    {
        JobAction action = visit.Text("do") switch
        {
            nameof(JobAction.Retry) => JobAction.Retry,
            nameof(JobAction.Dismiss) => JobAction.Dismiss,
            _ => throw new BadHttpRequestException("'do' must be Retry or Dismiss."),
        };
        await visit.Client.Jobs.StartAsync(
            BatchOf(visit, action) with
            {
                IdempotencyKey = visit.Text("key"),
            },
            visit.Cancellation
        );
        return Done(
            action == JobAction.Retry
                ? H($"The failed runs are being retried.")
                : H($"The failed runs are being dismissed.")
        );
    }

    /// <summary>Returns whether each failed run has lost its handler, or a later event has overtaken it.</summary>
    private static async Task<bool> CanNoneContinueAsync(Visit visit, string name)
    {
        ListedRun[] failed = await ListAsync(new(MaxExamined + 1, name, Status: RunStatus.Failed));
        if (failed.Length > MaxExamined)
            return false;
        Deployment? current = await visit.Client.GetDeploymentAsync(name, visit.Cancellation);
        foreach (ListedRun last in failed.DistinctBy(run => run.Program))
        {
            if (RunView.HasLostHandler(last, current))
                continue;
            var succeeded = new RunSelection(1, Program: last.Program, Status: RunStatus.Succeeded);
            ListedRun[] latest = await ListAsync(succeeded);
            // An event that has started before the failure does not prevent a retry.
            if (!latest.Any(run => run.Event is not null && run.Run.StartedAt > last.Run.EndedAt))
                return false;
        }
        return true;

        Task<ListedRun[]> ListAsync(RunSelection runs) => visit.Client.Runs.ListAsync(runs, visit.Cancellation);
    }

    private static Batch BatchOf(Visit visit, JobAction action) =>
        new(action, new ProgramQuery { Deployment = visit.Name, Status = ProgramStatus.Failed });
}
