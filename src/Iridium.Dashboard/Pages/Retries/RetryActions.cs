using Iridium.Actors.Features.Runs;
using static Iridium.Dashboard.Pages.Parts;
using static Iridium.Dashboard.Pages.PlanView;

namespace Iridium.Dashboard.Pages;

/// <summary>
/// Retries a run or a program's latest failure, or moves waiting calls. The user first sees what a dry run has found.
/// </summary>
internal static class RetryActions
{
    public static Html RenderButtons(Visit visit, ProgramDescription program)
    {
        bool mayRetry = visit.Can(IridiumRoles.Operate) && program is { IsDurable: true, HasEnded: false };
        bool hasFailed = program is { OpenFailures: > 0 } or { LastFailure.Type: "CancelledError", WaitingAt: null };
        bool waits = program is { Kind: ProgramKind.Service, WaitingAt: not null };
        Html retry = Button(visit.Link("try-retry", program.Id), "Retry…");
        Html move = Button(visit.Link("try-retry", program.Id, ("move", 1)), "Use new code…");
        return When(mayRetry, $"{(hasFailed ? retry : None)}{(waits ? move : None)}");
    }

    public static async Task<Html> TryAsync(Visit visit)
    {
        RetryOptions options = OptionsOf(visit) with { DryRun = true };
        RetryResult trial;
        try
        {
            trial = await visit.Program.RetryAsync(options, visit.Cancellation);
        }
        catch (RetryRejectedException rejected) when (rejected.Reason == RetryRejection.StepWouldRepeat)
        {
            options = options with { RepeatStep = true };
            trial = await visit.Program.RetryAsync(options, visit.Cancellation);
        }
        // Only a trial shows whether the history and the current code still allow a retry.
        catch (RetryRejectedException rejected) when (rejected.Reason != RetryRejection.NoFailure)
        {
            ListedRun? run = visit.Number("listed") is { } number
                ? await visit.Client.Runs.FindAsync(number, visit.Cancellation)
                : null;
            // A child that has ended gets no successor in which its call could start anew.
            bool isEndedChild =
                rejected.Reason == RetryRejection.NotRetryable && visit.Program.Id.Deployment != run?.Deployment;
            if (run is null || isEndedChild || !await RedeliveryActions.CanStartAnewAsync(visit, run))
                throw;
            Html why =
                rejected.Reason == RetryRejection.ProgramContinued
                    ? (Html)$"{RunView.Overtaken}"
                    : English(visit.Wording.OfService(rejected.Message));
            Html anew = RedeliveryActions.RenderAnewButton(visit, run, "primary");
            return Question(T("Start this run anew?"), $"<p>{why}</p>", anew);
        }
        string verdict = trial switch
        {
            { FailsAgain: true } => T($"It would fail again: {visit.Wording.Of(trial.Outcome)}"),
            _ when options.RepeatStep => T("A step would run again, and repeat what it has done."),
            { Outcome: "None" } => T("It would succeed."),
            { Outcome: { } value } => T($"It would return {value}"),
            _ => T("It would continue."),
        };
        Html steps = $"""
            <ul class="plan">{List(trial.Effects, T("Not repeated"), "")}{List(trial.Answers, T("Old answer"), "warn")}
              {List(trial.RepeatedSteps, T("Made anew"), "info")}{List(trial.RepeatedEffects, T("Repeated"), "warn")}
              {List(trial.Next, T("Next"), "info")}{List(trial.Callees, T("Also retried"), "info")}</ul>
            """;
        string label =
            options.RepeatStep ? T($"Repeat the step on version {trial.Version}")
            : options.Waiting ? T($"Continue on version {trial.Version}")
            : T($"Retry on version {trial.Version}");
        // Each preview has its own key, so a second click retries nothing.
        string retry = visit.Link(
            "retry",
            visit.Program.Id,
            ("key", Guid.NewGuid()),
            ("run", visit.Number("run")),
            ("move", options.Waiting ? 1 : null),
            ("repeat", options.RepeatStep ? 1 : null)
        );
        bool isRisky = trial.FailsAgain || options.RepeatStep;
        Html button = Button(retry, label, style: "primary");
        if (visit.IsConsole)
        {
            Html text = $"""
                <p>{T("It continues at the step that failed, with the current code. This was tried on a copy:")}</p>
                {Notice($"<strong>{verdict}</strong>", isRisky ? "warn" : "good")}
                {steps}
                """;
            return Question(T("Retry this run?"), text, button);
        }
        return $"""
            <div class="notice {(isRisky ? "warn" : "info")}"><div class="row">
              <span class="grow"><strong>{verdict}</strong><br>{trial.Function}() of {trial.Program}
                was retried on a copy. Nothing was changed.</span>
              {button}</div>
              {steps}</div>
            """;

        Html List(IEnumerable<string> calls, string label, string tone) =>
            Rows(calls.Select(call => visit.Wording.Of(call)), label, tone);
    }

    public static async Task<Html> RetryAsync(Visit visit)
    {
        RetryOptions options = OptionsOf(visit) with { IdempotencyKey = visit.Text("key") };
        RetryResult result = await visit.Program.RetryAsync(options, visit.Cancellation);
        visit.Site.Histories.Invalidate(visit.Program.Id);
        return result.FailsAgain
            ? Problem(T($"{result.Function}() has failed again: {visit.Wording.Of(result.Outcome)}"))
            : Done(H($"{result.Function}() was retried on version {result.Version}."));
    }

    private static RetryOptions OptionsOf(Visit visit) =>
        new()
        {
            Waiting = visit.Text("move") is not null,
            RepeatStep = visit.Text("repeat") is not null,
            // A key is negative, and the numbers in an address are not.
            Run = ~visit.Number("run"),
        };
}
