using System.Collections.Immutable;
using System.Text.RegularExpressions;
using Iridium.Actors.Features.Backtests;
using Iridium.AspNetCore.Http;
using static Iridium.Dashboard.Pages.Parts;

namespace Iridium.Dashboard.Pages;

/// <summary>What a draft would have done with logged events, beside what the current version does.</summary>
internal static partial class BacktestView
{
    /// <summary>The changed subjects without a timeline that are still named.</summary>
    private const int MaxNamed = 200;

    [GeneratedRegex("""^http\.([a-z]+)\(['"]([^'"]*)['"](?:, b'')?,?(.*)\)$""")]
    private static partial Regex HttpCall { get; }

    public static Html Render(Visit visit, DeploymentPlan plan)
    {
        if (plan.Backtest is not { } backtest)
            return None;
        if (backtest.TotalSubjects == 0)
            return Notice(H($"There are no recent events to try it on. In the editor, Run tries a sample."));
        string? current = backtest.Current is null ? null : T($"Version {plan.FromVersion}");
        Html Rows(bool isAhead) => Each(backtest.Compare(isAhead), row => $"""
                    <tr><th scope="row">{Plain(visit, row.Name) ?? (object)RunView.TypeOf(row.Name)}</th>
                      {When(current is not null, $"<td>{row.Current ?? 0:N0}</td>")}
                      <td class="{(row.Current == row.Draft ? "" : "differs")}">{row.Draft:N0}</td></tr>
                    """);
        Html ahead = $"""<tr><th scope="rowgroup" colspan="3">{T("If nothing else happens")}</th></tr>{Rows(true)}""";
        Html caveats = PlanView.Rows(backtest.ListCaveats().Select(one => Explain(visit, one)), T("Note"), "warn");
        string[] unlisted = [.. backtest.ChangedSubjects.Except(backtest.Timelines.Select(one => one.Subject))];
        string names = string.Join(", ", unlisted.Take(MaxNamed)) + (unlisted.Length > MaxNamed ? ", …" : "");
        string coverage =
            !visit.IsConsole ? $"Backtest of {backtest.Coverage}"
            : backtest.Subjects == backtest.TotalSubjects ? T($"Tried on {backtest.Events:# event|# events}")
            : T($"Tried on only a part of the activity: {backtest.Events:# event|# events}");
        int count = backtest.ChangedSubjects.Length;
        string changed =
            !visit.IsConsole ? $"{Count(count, "subject")} with {(current is null ? "" : "other ")}effects"
            : current is null ? T($"{count:# subject|# subjects} for which it would have done something")
            : T($"{count:# subject|# subjects} would have been handled differently");
        Html meaning = visit.IsConsole ? Remark(T("A subject is what events are about, such as one order.")) : None;
        return $"""
            <div class="backtest"><h3>{coverage}</h3>
            <p>{new BacktestSummary(Words.Of).Of(backtest)}</p>
            <table><thead><tr><td></td>{When(current is not null, $"<th>{current}</th>")}
              <th>{T("Draft")}</th></tr></thead>
              <tbody>{Rows(isAhead: false)}</tbody>
              <tbody>{When(backtest.Compare(isAhead: true).Any(), ahead)}</tbody></table>
            <ul class="plan">{Failures(visit, backtest)}{caveats}</ul>
            <h3>{changed}</h3>{meaning}
            <div class="subjects">{Each(backtest.Timelines.Index(), one => Subject(one.Item, isOpen: one.Index == 0))}
              {(unlisted.Length > 0 ? Remark(T($"Also {names}")) : None)}</div></div>
            """;

        Html Subject(BacktestTimelines subject, bool isOpen)
        {
            DateTimeOffset start = subject.Current.Concat(subject.Draft).Min(step => step.At);
            Html before = $"<div><strong>{current}</strong>{Timeline(visit, subject.Current, start)}</div>";
            Html badge =
                subject.Draft.Any(step => step.Kind == BacktestStepKind.Failure) ? Badge(T("Fails"), "bad")
                : backtest.ChangedSubjects.Contains(subject.Subject) ? None
                : Badge(visit.IsConsole ? T("Not tried to the end") : "Inconclusive", "warn");
            return $"""
                <details {(isOpen ? "open" : "")}>
                  <summary><code>{subject.Subject}</code> {Time(start)} {badge}</summary>
                <div class="versions">{When(current is not null, before)}
                  <div><strong>{T("Draft")}</strong>{Timeline(visit, subject.Draft, start)}</div></div></details>
                """;
        }
    }

    public static Html Render(Visit visit, EventTrial trial)
    {
        if (trial.Result.Timelines is not [{ Draft: [var first, ..] steps }])
            return Problem(T("The run needs more time, or more reads, than a trial has."));
        string input = trial.Input.Split(' ', 4) switch
        {
            ["A", "sample", "of", var sample] => T($"A sample of {sample}"),
            [_, "logged", _, var id] => T($"The logged event {id}"),
            _ => trial.Input,
        };
        return $"""
            <div class="backtest">{Remark(input)}{Timeline(visit, steps, first.At)}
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
                Muted(T($"This does not stop the deploy: {Explain(visit, failure.Excuse ?? "")}."))
            );
            return PlanView.Row(
                Badge(
                    failure.Runs == 1 ? T("Fails") : T($"{failure.Runs} fail"),
                    failure.Excuse is null ? "bad" : "warn"
                ),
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
        return $"""<a target="_blank" href="{link}">{T("Debug")}</a>""";
    }

    private static Html Timeline(Visit visit, ImmutableArray<BacktestStep> steps, DateTimeOffset start)
    {
        Html moments = Each(steps.GroupBy(step => Since(step, start)), same =>
            $"<dt>{same.Key}</dt>{Each(same, step => Step(visit, step))}"
        );
        return steps.IsEmpty ? Remark(T("Nothing runs.")) : $"<dl>{moments}</dl>";
    }

    private static Html Step(Visit visit, BacktestStep step)
    {
        string words = visit.Wording.Of(step.Text);
        Html text = step.Kind switch
        {
            BacktestStepKind.Inconclusive => $"{Explain(visit, step.Text)}",
            BacktestStepKind.Omitted when visit.IsConsole => H($"Further steps are not shown."),
            BacktestStepKind.Output => H($"prints <code>{words}</code>"),
            BacktestStepKind.Effect when words.Split(' ', 2) is ["answers", var answer] => H(
                $"answers <code>{answer}</code>"
            ),
            BacktestStepKind.Read when words.Split(' ', 2) is ["today's", var call] => H(
                $"looks up <code>{call}</code> in today's data"
            ),
            _ => $"<code>{(visit.IsConsole ? HttpCall.Replace(words, PlainRequest) : words)}</code>",
        };
        return $"""<dd data-kind="{step.Kind}">{(step.Differs ? (Html)$"<mark>{text}</mark>" : text)}</dd>""";
    }

    /// <summary>Keeps the body, which can be all that differs between the versions.</summary>
    private static string PlainRequest(Match call) =>
        Wording.RequestTo(call.Groups[1].Value, call.Groups[2].Value) + call.Groups[3];

    private static string Explain(Visit visit, string phrase) =>
        Plain(visit, phrase) ?? visit.Wording.OfService(phrase);

    /// <summary>Says a phrase of the backtest, which the command line prints as it is, in a customer's words.</summary>
    /// <returns>Null for any other text.</returns>
    private static string? Plain(Visit visit, string phrase)
    {
        return phrase switch
        {
            _ when !visit.IsConsole => null,
            "runs" => T("Runs"),
            "failed runs" => T("Failed runs"),
            "inconclusive subjects" => T("Not tried to the end"),
            "there is no earlier version to compare with" => T("there is no earlier version to compare with"),
            "the current version fails there too" => T("the current version fails there too"),
            "the current version is inconclusive by then" => T("the current version could not be tried that far"),
            "today's data may be the cause" => T("today's data may be the cause"),
            "the subject's history is incomplete" => T("some earlier events are missing"),
            "the event's type has changed since" => T("the event's type has changed since"),
            _ when Has("a request really failed") => T("a request really failed then, and is not repeated here"),
            _ when Has("it is yet to come") => T("it is yet to come, if nothing else happens"),
            _ when Has("the budget") => T("There was no time to try all subjects."),
            _ when Has("the log was") => T("Older events are left out, because there are too many."),
            _ when Has("only a sample") => T("Only some requests were tried, so more may be affected."),
            _ when Has("read-only") => T("The runs looked up today's data, and not that of their time."),
            _ when Has("an inconclusive") => T("What was not tried to the end is counted as far as it was tried."),
            _ when Has("The script uses") || Has("The script waits") => T(
                "The trial ends here, because the answer to this step is not known."
            ),
            _ when Has("The script ") || Has("That run") => T("The trial ends here, because it has reached a limit."),
            _ when Has("The event does") => T("The trial ends here, because the event does not fit this version."),
            _ => null,
        };

        bool Has(string start) => phrase.StartsWith(start, StringComparison.Ordinal);
    }

    private static string Since(BacktestStep step, DateTimeOffset start) =>
        step.IsAhead ? T($"after {InWords(step.At - start)}, if nothing else happens")
        : (step.At - start).TotalSeconds < 1 ? T("at once")
        : T($"after {InWords(step.At - start)}");
}
