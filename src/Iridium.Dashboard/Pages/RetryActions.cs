using static Iridium.Dashboard.Pages.Parts;

namespace Iridium.Dashboard.Pages;

/// <summary>Retries one program's latest failure. The user first sees what a dry run has found.</summary>
internal static class RetryActions
{
    public static Html RenderButton(Visit visit, ProgramDescription program) =>
        When(
            visit.Can(IridiumRoles.Operate) && program is { IsDurable: true, HasEnded: false, OpenFailures: > 0 },
            $"""
            <form method="post" action="{visit.Link("try-retry", program.Id)}"
              data-target="result"><button>Retry…</button></form>
            """
        );

    public static async Task<Html> TryAsync(Visit visit)
    {
        RetryResult trial = await visit.Program.RetryAsync(new RetryOptions { DryRun = true }, visit.Cancellation);
        string verdict = trial switch
        {
            { FailsAgain: true } => $"It would fail again: {visit.Wording.Of(trial.Outcome)}",
            { Outcome: { } value } => $"It would return {value}",
            _ => "It would continue.",
        };
        Html done = Rows(trial.Effects, "Not repeated", "");
        Html next = Rows(trial.Next, "Next", "info");
        Html callees = Rows(trial.Callees, "Also retried", "info");
        // Each preview has its own key, so a second click retries nothing.
        string retry = visit.Link("retry", visit.Program.Id, ("key", Guid.NewGuid()));
        return H(
            $"""
            <div class="notice {(trial.FailsAgain ? "warn" : "info")}"><div class="row">
              <span class="grow"><strong>{verdict}</strong><br>{trial.Function}() of {trial.Program}
                was retried on a copy. Nothing was changed.</span>
              <form method="post" action="{retry}"
                data-target="result"><button class="primary">Retry on version {trial.Version}</button></form></div>
              <ul class="plan">{done}{next}{callees}</ul></div>
            """
        );
    }

    public static async Task<Html> RetryAsync(Visit visit)
    {
        var options = new RetryOptions { IdempotencyKey = visit.Text("key") };
        RetryResult result = await visit.Program.RetryAsync(options, visit.Cancellation);
        visit.Histories.Invalidate(visit.Program.Id);
        return result.FailsAgain
            ? Problem($"{result.Function}() has failed again: {visit.Wording.Of(result.Outcome)}")
            : Done(H($"{result.Function}() was retried on version {result.Version}."));
    }

    private static Html Rows(IEnumerable<string> lines, string label, string tone) =>
        Each(lines, line => PlanView.Row(Badge(label, tone), H($"<pre>{line}</pre>")));
}
