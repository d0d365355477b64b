using Iridium.Actors.Store;
using Iridium.Actors.Tenants;
using Iridium.Palladium.Errors;
using Iridium.Runtime.Programs;
using static Iridium.Dashboard.Pages.Parts;

namespace Iridium.Dashboard.Pages;

/// <summary>The runs of a tenant, a deployment or a program, and one run.</summary>
internal static class RunsPage
{
    public static async Task<Html> RenderListAsync(Visit visit)
    {
        RunStatus?[] statuses = [null, .. Enum.GetValues<RunStatus>()];
        RunStatus? chosen = Array.Find(statuses, status => $"{status}" == visit.Text("status"));
        if (chosen is null && visit.Text("status") is not null)
            throw new BadHttpRequestException($"'status' must be one of {string.Join(", ", statuses[1..])}.");
        var query = new RunSelection(ShortPageSize + 1, visit.Text("deployment"), visit.Text("program"), chosen)
        {
            From = visit.Number("from"),
        };
        ListedRun[] runs = await visit.Client.Runs.ListAsync(query, visit.Cancellation);
        Html chips = Each(statuses, status =>
            $"""<a class="chip" href="{Link(status)}" aria-current="{status == chosen}">{NameOf(status)}</a>"""
        );
        Html rows = Each(runs.Take(ShortPageSize), run => Row(visit, run));
        Html empty = $"There are no such runs. Each event, call and timer appears here when it starts.";
        Html table = Table(rows, empty, "Started by", "Status", "~Result", "#~Duration", "#~Started");
        Html content = $"""
            <div class="title"><h1>Runs</h1>{ScopeChip(visit)}</div>
            <div>{await EventsPage.RenderProblemsAsync(visit, DateTimeOffset.UtcNow.AddDays(-1))}</div>
            <div class="totals"><div class="chips">{chips}</div></div>
            <section class="card" id="runs">{table}</section>
            {Pager(visit, "from", runs.Length > ShortPageSize ? runs[^1].Number : null)}
            <p class="muted">Every event and every failure is listed. Of the calls and timers that succeed, about
              {Tenant.RunsPerSecond} a second are. An instance keeps about {RunTable.MaxPerProgram:N0} runs.</p>
            """;
        return Layout.Render(visit, "Runs", "runs", content, isLive: true);

        static string NameOf(RunStatus? status) => status?.ToString() ?? "All";

        string Link(RunStatus? status) => visit.LinkWith(("status", status));
    }

    public static async Task<Html> RenderAsync(Visit visit)
    {
        var query = new RunSelection(1, Program: visit.Name) { From = visit.Number("id") };
        if (await visit.Client.Runs.ListAsync(query, visit.Cancellation) is not [var one] || one.Number != query.From)
            throw Visit.NotFound("This run is no longer kept.");
        (ProgramRun run, RunCause cause) = (one.Run, one.Run.Cause);
        ProgramDescription? program = await FindProgramAsync(visit, run);
        Html actions = None;
        if (program is not null && run.Status == RunStatus.Failed)
        {
            Html retry = RetryActions.RenderButtons(visit, program, run.Key);
            actions = $"{retry}{ProgramActions.DismissButton(visit, program)}";
        }
        Html instance = program is null
            ? Fact("Instance", Invisible.Escape(one.Program))
            : Fact("Instance", ProgramLink(visit, one.Program));
        Html output = program is null ? None : await OutputView.RenderAsync(visit, program, one);
        Html ofEvent = When(
            cause.EventType.Length > 0,
            $"""
            {Fact("Subject", cause.Subject is "" ? null : Invisible.Escape(cause.Subject))}
            {Fact("Event id", Invisible.Escape(cause.EventId))}
            """
        );
        Html siblings = LinkButton(visit.Link("runs", ("program", one.Program)), "Runs of this instance");
        string outcome = run.Traceback.Length > 0 ? visit.Wording.Of(run.Traceback) : OutcomeOf(visit, one);
        Html content = $"""
            {TitleBar(TitleOf(cause), StatusOf(run.Status), $"{siblings}{actions}")}
            <div id="result" data-keep aria-live="polite"></div>
            <dl class="card facts">{Fact("Started by", cause.Trigger)}{ofEvent}{Fact("Function", $"{cause.Function}()")}
              {instance}{Fact("Started", Time(run.StartedAt))}
              {Fact("Duration", DurationOf(run))}</dl>
            {TextCard(cause.EventType.Length > 0 ? "Data" : "Arguments", Invisible.Escape(cause.Input))}
            {TextCard(run.Status == RunStatus.Succeeded ? "Result" : $"{run.Status}", outcome)}
            {output}
            """;
        return Layout.Render(visit, TitleOf(cause), "runs", content, isLive: true);
    }

    /// <summary>Says whether a program's latest failure has been retried or dismissed.</summary>
    /// <param name="failedAt">The time of that failure. One of a background task has no run, and gets no badge.</param>
    public static async Task<Html> SettledBadgeAsync(Visit visit, string program, DateTimeOffset failedAt)
    {
        var query = new RunSelection(1, Program: program) { HasFailed = true };
        ListedRun[] latest = program.Length == 0 ? [] : await visit.Client.Runs.ListAsync(query, visit.Cancellation);
        // A group dates a failure by the end of its step, which is a little later than the program's own time.
        return latest is [{ Run: { Status: not RunStatus.Failed } run }] && run.EndedAt > failedAt.AddSeconds(-5)
            ? StatusOf(run.Status)
            : None;
    }

    /// <returns>Null if the run has not started, or its program is gone. A successor's output is not its own.</returns>
    private static async Task<ProgramDescription?> FindProgramAsync(Visit visit, ProgramRun run)
    {
        if (run.Cause is { Trigger: "Event", Call: "" })
            return null;
        try
        {
            ProgramDescription program = await visit.Program.DescribeAsync(visit.Cancellation);
            // A program's own clock has only milliseconds.
            return program.CreatedAt > run.EndedAt?.AddMilliseconds(1) ? null : program;
        }
        catch (ProgramNotFoundException)
        {
            return null;
        }
    }

    private static Html Row(Visit visit, ListedRun one)
    {
        (ProgramRun run, RunCause cause) = (one.Run, one.Run.Cause);
        string link = visit.Link("run", ("name", one.Program), ("id", one.Number));
        string detail =
            cause.EventType.Length > 0
                ? $"{one.Program.Split('/')[0]}.{cause.Function}() · Event {cause.EventId}"
                : $"{cause.Trigger} · {one.Program}";
        string tone = run.Status == RunStatus.Failed ? "error" : "";
        Html outcome = $"""<code class="clip {tone}">{OutcomeOf(visit, one)}</code>""";
        return $"""
            <tr data-path="{one.Number}"><td class="name"><a href="{link}">{TitleOf(cause)}</a>
              <small class="muted clip">{Invisible.Escape(detail)}</small><span class="narrow">{outcome}</span></td>
              <td>{StatusOf(run.Status)}<span class="narrow">{Time(run.StartedAt)}</span></td>
              <td class="wide grow">{outcome}</td><td class="num wide">{DurationOf(run)}</td>
              <td class="num wide">{Time(run.StartedAt)}</td></tr>
            """;
    }

    private static string TitleOf(RunCause cause) =>
        Invisible.Escape(cause.EventType.Length > 0 ? $"{cause.EventType} {cause.Subject}" : $"{cause.Function}()");

    private static string OutcomeOf(Visit visit, ListedRun one) => one.WaitsFor ?? visit.Wording.Of(one.Run.Outcome);

    private static string DurationOf(ProgramRun run) =>
        Duration((run.EndedAt ?? DateTimeOffset.UtcNow) - run.StartedAt);

    private static Html TextCard(string title, string text) =>
        text.Length == 0 ? None : Card(title, $"""<pre class="cell" tabindex="0">{text}</pre>""");

    public static Html StatusOf(RunStatus status) =>
        Badge(
            $"{status}",
            status switch
            {
                RunStatus.Succeeded => "good",
                RunStatus.Running => "info",
                RunStatus.Waiting => "warn",
                RunStatus.Failed => "bad",
                _ => "",
            }
        );
}
