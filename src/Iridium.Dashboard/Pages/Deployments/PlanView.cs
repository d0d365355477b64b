using static Iridium.Dashboard.Pages.Parts;

namespace Iridium.Dashboard.Pages;

/// <summary>
/// The plan of a deploy: its verdict, what changes, and the recent calls that would have gone differently.
/// </summary>
internal static class PlanView
{
    /// <summary>Matches the length of the lists in the text of a <c>DeploymentPlan</c>.</summary>
    private const int MaxShown = 10;

    /// <param name="isOfSettings">Whether only settings change, whose user need not have read the code.</param>
    public static Html Render(Visit visit, DeploymentPlan plan, bool isOfSettings = false)
    {
        (Html verdict, Html details) = Upgrade(visit, plan);
        Html backtest = BacktestView.Render(visit, plan);
        Html differences = Differences(visit, plan);
        if (isOfSettings && !plan.HasRejections)
            return $"""
                {verdict}{backtest}
                <details class="replayed"><summary>{T("What changes in the code")}</summary>
                  {details}{differences}</details>
                """;
        if (!visit.IsConsole || plan.Backtest is not { TotalSubjects: > 0 })
            return $"{verdict}{details}{differences}{backtest}";
        // The backtest says in a customer's terms what the replayed calls say too.
        Html folded =
            $"""<details class="replayed"><summary>{T("Single runs that differ")}</summary>{differences}</details>""";
        return $"{verdict}{backtest}{details}{When(!differences.IsEmpty, folded)}";
    }

    private static (Html Verdict, Html Details) Upgrade(Visit visit, DeploymentPlan plan)
    {
        if (plan.StartFailure is { } failure)
            return (Problem(T("The code outside the functions fails."), visit.Wording.Of(failure)), None);
        if (plan is { FromVersion: 0, HasFailures: true })
            return ($"{Verdict(plan, visit.Wording)}{Failures(visit, plan)}", None);
        Html warnings = Rows(plan.WarningLines.Select(line => visit.Wording.OfService(line)), T("Warning"), "warn");
        Html items = $"{warnings}{Items(visit, plan)}";
        if (plan.FromVersion == 0)
        {
            Html creates = visit.IsConsole
                ? H($"This creates the automation <code>{plan.Deployment}</code>.")
                : $"This creates the deployment <code>{plan.Deployment}</code>.";
            Html first = When(
                plan.Backtest is null && !visit.IsConsole,
                $" The first call to a key creates its instance."
            );
            return (Notice($"{creates}{first}"), $"""<ul class="plan">{items}</ul>""");
        }
        if (plan.FromVersion == plan.ToVersion)
            return (Notice(H($"Version {plan.FromVersion} has this code already.")), None);
        Html waiting = When(
            plan.WaitingEvents > 0,
            Row(Badge(T("Waiting"), ""), H($"{plan.WaitingEvents:# event|# events}, for the new version"))
        );
        Html changes = $"""<ul class="plan">{items}{waiting}{Rejections(visit, plan)}</ul>""";
        return ($"{Verdict(plan, visit.Wording)}{Failures(visit, plan)}", changes);
    }

    private static Html Rejections(Visit visit, DeploymentPlan plan) =>
        Each(plan.Rejections.GroupBy(rejection => rejection.Reason).Take(MaxShown), same =>
        {
            Html first = LinkTo(visit, same.First().Program);
            Html all = same.Count() > 1 ? H($"{first} and {same.Count() - 1} more") : first;
            string reason = visit.Wording.OfService(same.Key);
            return Row(Badge(T("Rejected"), "bad"), $"""{all}<pre class="error">{reason}</pre>""");
        });

    private static Html Differences(Visit visit, DeploymentPlan plan)
    {
        if (plan.Differences.IsEmpty)
            return None;
        long different = plan.FixedCalls + plan.ChangedCalls;
        Html rows = Each(plan.Differences.CountBy(difference => difference).Take(MaxShown), same =>
            Difference(visit, same.Key, same.Value)
        );
        string heading = visit.IsConsole
            ? T($"{different:N0} of {plan.ReplayedCalls:N0} recent runs would have gone differently")
            : Format($"{different:N0} of {plan.ReplayedCalls:N0} recent calls would have gone differently");
        return $"""<h3>{heading}</h3><ul class="plan">{rows}</ul>""";
    }

    public static Html Verdict(DeploymentPlan plan, Wording wording)
    {
        int version = plan.ToVersion;
        bool isPlain = wording.IsForConsole;
        string tried = Format($"{plan.Tried:N0} of {plan.Instances:N0} instances");
        Html fine = H($"Version {version} can be deployed.");
        string advice = T("Correct the code.");
        return plan switch
        {
            { Rejected: > 0 } when isPlain => Notice(
                "bad",
                H($"Version {version} cannot take over the variables of {plan.Rejected:# subject|# subjects}."),
                T("Change the code so that it fits them.")
            ),
            { Rejected: > 0 } => Notice(
                "bad",
                $"{plan.Rejected:N0} of {plan.Tried:N0} copies rejected version {version}.",
                "Change the code, or add a migration."
            ),
            { NewlyFailingCalls: > 0 } when isPlain => Notice("bad", H($"Version {version} makes runs fail."), advice),
            { NewlyFailingCalls: > 0 } => Notice("bad", $"Version {version} breaks calls.", advice),
            // The replayed calls are only those of living instances, so their counts would contradict the backtest's.
            { Backtest.NewlyFailingRuns: > 0 and var failing } => $"""
                <div class="notice bad"><strong>{T($"Version {version} fails on recent events.")}</strong>
                  {T($"{failing:# run|# runs} would newly fail.")} {advice}</div>
                """,
            { HasFailures: true } => Notice("bad", H($"Version {version} uses an undefined name."), advice),
            { Untried: > 0 } => Notice(
                "warn",
                H($"The plan is incomplete."),
                isPlain
                    ? T("There was no time to try everything, and the rest can still fail.")
                    : $"It was tried on only {tried}, and others can still fail."
            ),
            { Backtest.Failures: [_, ..] } => Notice("warn", fine, T("But some of its runs fail.")),
            { Tried: 0, Backtest.Subjects: > 0 } => Notice("good", fine, ""),
            { Tried: > 0 } when isPlain => Notice("good", fine, ""),
            { Tried: 0 } => Parts.Notice(H($"There was nothing to try version {version} on.")),
            _ => Notice("good", fine, $"It was tried on copies of {tried}."),
        };

        Html Notice(string tone, Html verdict, string detail) =>
            $"""<div class="notice {tone}"><strong>{verdict}</strong> {Counts(plan, wording)} {detail}</div>""";
    }

    private static Html Counts(DeploymentPlan plan, Wording wording)
    {
        // The backtest below has a customer's numbers, which these would seem to contradict.
        if (wording.IsForConsole && plan.Backtest is { TotalSubjects: > 0 })
            return None;
        if (plan.ReplayedCalls == 0)
            return When(plan is { Tried: > 0, Backtest: null } && !wording.IsForConsole, $"No calls were replayed.");
        Html counts = H(
            $"{plan.FixedCalls:N0} fixed, {plan.NewlyFailingCalls:N0} newly failing, {plan.ChangedCalls:N0} changed"
        );
        return wording.IsForConsole ? H($"Recent runs: {counts}.") : $"Recent calls: {counts}.";
    }

    private static Html Items(Visit visit, DeploymentPlan plan)
    {
        if (!visit.IsConsole)
            return Each(plan.Items, item => Item(visit, item));
        // A customer cannot move waiting runs to the new code, and expects that variables are kept.
        IEnumerable<PlanItem> shown = plan.Items.Where(item =>
            item.Kind is not (PlanItemKind.OldCode or PlanItemKind.Kept)
        );
        Html waiting = Row(
            Badge(T("Waiting"), ""),
            H($"Runs that are already waiting finish with their earlier code.")
        );
        return $"{Each(shown, item => Item(visit, item))}{When(plan.WaitingOnOldCode > 0, waiting)}";
    }

    private static Html Failures(Visit visit, DeploymentPlan plan)
    {
        Html calls = Each(plan.NewFailures.Take(MaxShown), failure => Failure(visit, failure));
        Html names = Each(plan.UndefinedNames.Take(MaxShown), name =>
            Row(Badge(T("Undefined"), "bad"), $"""<pre class="error">{name}</pre>""")
        );
        return When(plan.HasFailures, $"""<ul class="plan">{calls}{names}</ul>""");
    }

    private static Html Failure(Visit visit, NewFailure failure)
    {
        Html example = $"{LinkTo(visit, failure.Program)} <code>{failure.Call}</code>";
        string error = $"{failure.Location}  {visit.Wording.Of(failure.Error)}".TrimStart();
        return Row(
            Badge(failure.Calls == 1 ? T("Fails") : T($"{failure.Calls} fail"), "bad"),
            $"""{example}<pre class="error">{error}</pre>"""
        );
    }

    private static Html Item(Visit visit, PlanItem item) =>
        Row(
            item.Kind switch
            {
                PlanItemKind.Changed or PlanItemKind.Migration => Badge(NameOf(item.Kind), "info"),
                PlanItemKind.New => Badge(NameOf(item.Kind), "good"),
                PlanItemKind.Removed or PlanItemKind.Warning => Badge(NameOf(item.Kind), "warn"),
                PlanItemKind.OldCode => Badge("Old code", ""),
                _ => Badge(NameOf(item.Kind), ""),
            },
            $"<pre>{visit.Wording.OfService(item.Text)}</pre>"
        );

    private static Html Difference(Visit visit, ReplayDifference difference, int count)
    {
        Html outcomes = Each(visit.Wording.Of(difference.Description).Split(" -> ", 2).Index(), Outcome);
        return Row(
            difference.IsFixed
                ? Badge(count == 1 ? T("Fixed") : T($"{count} fixed"), "good")
                : Badge(count == 1 ? T("Differs") : T($"{count} differ"), "warn"),
            $"{LinkTo(visit, difference.Program)} <code>{difference.Call}</code><pre>{outcomes}</pre>"
        );
    }

    /// <summary>The new outcome gets a line of its own, because the old one can be a long error message.</summary>
    private static Html Outcome((int Index, string Text) part) =>
        part.Index == 0 ? (Html)$"{part.Text}" : $"\n<strong>→ {part.Text}</strong>";

    public static Html Row(Html badge, Html content) => $"""<li>{badge}<div class="grow">{content}</div></li>""";

    public static Html Rows(IEnumerable<string> lines, string label, string tone) =>
        Each(lines, line => Row(Badge(label, tone), $"<pre>{line}</pre>"));

    /// <summary>The link opens a new tab, so that the plan stays in view.</summary>
    private static Html LinkTo(Visit visit, string program) =>
        visit.IsConsole
            ? (Html)$"{PlainName(program, title: T("Run"))}"
            : $"""<a target="_blank" href="{visit.Link("program", ("name", program))}">{program}</a>""";
}
