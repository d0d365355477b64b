using System.Collections.Immutable;
using Iridium.Actors.Features.Backtests;
using Iridium.AspNetCore.Http;
using static Iridium.Dashboard.Pages.Parts;

namespace Iridium.Dashboard.Pages;

/// <summary>What a draft would have done with logged events, beside what the current version does.</summary>
internal static class BacktestView
{
    /// <summary>The changed subjects without a timeline that are still named.</summary>
    private const int MaxNamed = 200;

    private static readonly BacktestSummary Sentences = new(Words.Of);

    public static Html Render(Visit visit, DeploymentPlan plan)
    {
        if (plan.Backtest is not { } backtest)
            return None;
        if (backtest.TotalSubjects == 0)
            return Notice($"There are no recent events to try it on. In the editor, Run tries a sample.");
        string? current = backtest.Current is null ? null : $"Version {plan.FromVersion}";
        Html Rows(bool isAhead) => Each(backtest.Compare(isAhead), row => $"""
                    <tr><th scope="row">{row.Name}</th>{When(current is not null, $"<td>{row.Current ?? 0:N0}</td>")}
                      <td class="{(row.Current == row.Draft ? "" : "differs")}">{row.Draft:N0}</td></tr>
                    """);
        Html ahead = $"""<tr><th scope="rowgroup" colspan="3">{T("If nothing else happens")}</th></tr>{Rows(true)}""";
        Html caveats = PlanView.Rows(backtest.ListCaveats().Select(visit.Wording.OfService), "Note", "warn");
        string[] unlisted = [.. backtest.ChangedSubjects.Except(backtest.Timelines.Select(one => one.Subject))];
        string names = string.Join(", ", unlisted.Take(MaxNamed)) + (unlisted.Length > MaxNamed ? ", …" : "");
        string verb = current is null ? "with effects" : "with other effects";
        if (visit.IsConsole)
            verb = current is null ? "for which it would have done something" : "would have been handled differently";
        return $"""
            <div class="backtest"><h3>{(visit.IsConsole ? "Tried on" : "Backtest of")} {backtest.Coverage}</h3>
            <p>{Sentences.Of(backtest)}</p>
            <table><thead><tr><td></td>{When(current is not null, $"<th>{current}</th>")}<th>Draft</th></tr></thead>
              <tbody>{Rows(isAhead: false)}</tbody>
              <tbody>{When(backtest.Compare(isAhead: true).Any(), ahead)}</tbody></table>
            <ul class="plan">{Failures(visit, backtest)}{caveats}</ul>
            <h3>{Count(backtest.ChangedSubjects.Length, "subject")} {verb}</h3>
            <div class="subjects">{Each(backtest.Timelines.Index(), one => Subject(one.Item, isOpen: one.Index == 0))}
              {When(unlisted.Length > 0, $"""<p class="muted">Also {names}</p>""")}</div></div>
            """;

        Html Subject(BacktestTimelines subject, bool isOpen)
        {
            DateTimeOffset start = subject.Current.Concat(subject.Draft).Min(step => step.At);
            Html before = $"<div><strong>{current}</strong>{Timeline(visit, subject.Current, start)}</div>";
            Html badge =
                subject.Draft.Any(step => step.Kind == BacktestStepKind.Failure) ? Badge("Fails", "bad")
                : backtest.ChangedSubjects.Contains(subject.Subject) ? None
                : Badge("Inconclusive", "warn");
            return $"""
                <details {(isOpen ? "open" : "")}><summary><code>{subject.Subject}</code> {Time(
                    start
                )} {badge}</summary>
                <div class="versions">{When(current is not null, before)}
                  <div><strong>Draft</strong>{Timeline(visit, subject.Draft, start)}</div></div></details>
                """;
        }
    }

    public static Html Render(Visit visit, EventTrial trial)
    {
        if (trial.Result.Timelines is not [{ Draft: [var first, ..] steps }])
            return Problem("The run needs more time, or more reads, than a trial has.");
        return $"""
            <div class="backtest"><p class="muted">{trial.Input}</p>{Timeline(visit, steps, first.At)}
            <div class="row">{Each(DebugLinks(visit, trial.Result), link => link)}</div></div>
            """;
    }

    private static Html Failures(Visit visit, Backtest backtest) =>
        Each(backtest.Failures.Zip(DebugLinks(visit, backtest)), pair =>
        {
            (BacktestFailure failure, Html debug) = pair;
            string error = $"{failure.Location}  {visit.Wording.Of(failure.Error)}".TrimStart();
            Html excuse = When(
                failure.Excuse is not null,
                Muted($"This does not stop the deploy: {visit.Wording.OfService(failure.Excuse)}.")
            );
            return PlanView.Row(
                Badge(failure.Runs == 1 ? "Fails" : $"{failure.Runs} fail", failure.Excuse is null ? "bad" : "warn"),
                $"""<code>{failure.Subject}</code> {debug}<pre class="error">{error}</pre>{excuse}"""
            );
        });

    /// <summary>Returns one for each failure, which is empty if the debugger cannot open it.</summary>
    private static IEnumerable<Html> DebugLinks(Visit visit, Backtest backtest) =>
        visit.Site.Has("debug")
            ? visit.Site.FailedCopies.Keep(visit.Caller.Tenant, backtest).Select(key => DebugLink(visit, key))
            : backtest.Failures.Select(_ => None);

    /// <summary>The link opens a new tab, so that the draft stays in view.</summary>
    private static Html DebugLink(Visit visit, string? key)
    {
        if (key is null)
            return None;
        string link = visit.Link("debug", ("copy", key), ("do", "failure"));
        return $"""<a target="_blank" href="{link}">Debug</a>""";
    }

    private static Html Timeline(Visit visit, ImmutableArray<BacktestStep> steps, DateTimeOffset start)
    {
        Html moments = Each(steps.GroupBy(step => Since(step, start)), same =>
            $"<dt>{same.Key}</dt>{Each(same, step => Step(visit, step))}"
        );
        return steps.IsEmpty ? (Html)$"""<p class="muted">Nothing runs.</p>""" : $"<dl>{moments}</dl>";
    }

    private static Html Step(Visit visit, BacktestStep step)
    {
        bool isOfService = step.Kind == BacktestStepKind.Inconclusive;
        Html text = $"{(isOfService ? visit.Wording.OfService(step.Text) : visit.Wording.Of(step.Text))}";
        return $"""<dd data-kind="{step.Kind}">{(step.Differs ? (Html)$"<mark>{text}</mark>" : text)}</dd>""";
    }

    private static string Since(BacktestStep step, DateTimeOffset start) =>
        step.IsAhead ? T($"after {Sentences.Of(step.At - start)}, if nothing else happens")
        : (step.At - start).TotalSeconds < 1 ? T("at once")
        : T($"after {Sentences.Of(step.At - start)}");
}
