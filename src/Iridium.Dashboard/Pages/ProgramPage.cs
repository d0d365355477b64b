using System.Collections.Immutable;
using Iridium.Runtime.Debugger;
using static Iridium.Dashboard.Pages.Parts;

namespace Iridium.Dashboard.Pages;

/// <summary>One program. A durable one is read from its history, so looking at it does not activate it.</summary>
internal static class ProgramPage
{
    /// <summary>Kept small, because timeline entries come from a replay of the program's history.</summary>
    private const int TimelinePage = 25;

    /// <summary>Keeps the card brief. The page of pending calls has the full list.</summary>
    private const int ShownPendingCalls = 10;

    /// <summary>The script refreshes a page sooner while it has this.</summary>
    private static readonly Html Loading = $"""<p class="empty" data-loading>Loading from the program's history…</p>""";

    private sealed record State(
        VariablePage Variables,
        ImmutableArray<ProgramTimer> Timers,
        ImmutableArray<ProgramFrame> Frames
    )
    {
        public static State None { get; } = new(new VariablePage([], 0), [], []);
    }

    public static async Task<Html> RenderAsync(Visit visit)
    {
        ProgramDescription program = await visit.Program.DescribeAsync(visit.Cancellation);
        int skip = visit.Count("skip") ?? 0;
        // Null while it is loading.
        State? state = State.None;
        List<TimelineEntry>? timeline = [];
        Html problem = None;
        int? laterVersion = null;
        Html settled = None;
        try
        {
            state = await ReadStateAsync(visit, program);
            // The timeline uses the history that was loaded for the state.
            if (program.IsDurable)
                timeline = state is null ? null : await ReadTimelineAsync(visit, program, skip);
            if (program.LastFailure is not null)
                laterVersion = await FindLaterVersionAsync(visit, program.Id, program.LastFailure);
            if (program is { LastFailure: not null, IsDurable: true })
                settled = await RunView.SettledBadgeAsync(visit, program.Id.Name, program.LastFailure.Time);
        }
        catch (IridiumException unreadable)
        {
            // An operator must be able to delete or resume a program whose state cannot be read.
            problem = Problem(visit.Wording.Of(unreadable));
        }
        Html variables = state is null
            ? Loading
            : new VariablesView(visit, program).Render(state.Variables, "There are no variables to show.");
        state ??= State.None;
        Html waiting = await WaitingCardAsync(visit, program, state);
        Html buttons = await ProgramActions.ButtonsAsync(visit, program);
        Html heading = Breadcrumb(visit, "programs", "Programs", program.Id.Name);
        Html lastFailure = program.LastFailure is { } failure
            ? FailureNotice(visit, program, failure, settled, isOld: laterVersion == program.Version)
            : None;
        Html content = $"""
            {TitleBar(heading, Status(program.Status), buttons)}
            <div id="result" data-keep aria-live="polite"></div>
            {Facts(visit, program)}
            <div>{problem}{lastFailure}
              {RejectionNotice(visit, program)}</div>
            <div class="columns">
              <div>{Card("Timeline", timeline is null ? Loading : Timeline(visit, program, timeline, skip))}
                {await OutputView.RenderAsync(visit, program)}
                <div class="late">{ProgramActions.RestoreForm(visit, program, timeline ?? [])}</div></div>
              <div><div class="early">{waiting}</div>
                <div class="early">{Card("Variables", variables)}</div>
                <div>{await ProgramActions.FormsAsync(visit, program)}</div>
                {ProgramActions.QueryForm(visit, program)}</div>
            </div>
            """;
        return Layout.Render(visit, program.Id.Name, "programs", content, isLive: true);
    }

    private static Html Facts(Visit visit, ProgramDescription program)
    {
        Html deployment = $"{DeploymentLink(visit, program.Deployment)} {Muted($"v{program.Version}")}";
        Html pending = When(program.Pending > 0, $" completed, {program.Pending:N0} pending");
        return FactCard(
            ("Deployment", program.Deployment.Length == 0 ? program.File : deployment),
            ("Kind", $"{program.Kind}, {(program.IsDurable ? "durable" : "in memory")}"),
            ("Node", visit.SeesCluster ? program.Node ?? "–" : null),
            ("Calls", Format($"{program.Calls:N0}{pending}")),
            ("Fuel", Format($"{program.Fuel:N0}")),
            ("Created", Time(program.CreatedAt)),
            ("Labels", program.Labels.Count == 0 ? null : LabelLinks(visit, program)),
            ("Waits at", program.WaitingAt?.ToString()),
            ("Now", program.Detail is null ? null : DetailOf(visit, program))
        );
    }

    private static Html RejectionNotice(Visit visit, ProgramDescription program) =>
        program.Rejection is { } rejection
            ? $"""
                <div class="notice warn">
                  <strong>It rejected version {rejection.Version}, and stays on version {program.Version}.</strong>
                  <pre>{visit.Wording.Of(rejection.Reason)}</pre></div>
                """
            : None;

    private static async Task<Html> WaitingCardAsync(Visit visit, ProgramDescription program, State state)
    {
        Html calls = await PendingRowsAsync(visit, program);
        Html line = Each(state.Frames.Take(program.HasEnded ? 0 : 1), WaitingRow);
        Html tasks = Each(program.Tasks, task => TaskRow(visit, program, task));
        Html timers = Each(state.Timers.Take(10), timer => TimerRow(program, timer));
        Html rows = $"{calls}{line}{tasks}{timers}";
        return rows.IsEmpty ? None : Card("Waiting for", $"""<ul class="list">{rows}</ul>""");
    }

    private static async Task<State?> ReadStateAsync(Visit visit, ProgramDescription program)
    {
        if (program.IsDurable)
        {
            return await ReplayAsync(visit, program, "state", (history, _) =>
            {
                history.GoTo(history.End);
                return new State(history.GetVariables(), history.Timers, history.Frames);
            });
        }
        if (program.Node is null)
            return State.None;
        VariablePage variables = await visit.Program.BrowseVariablesAsync(new VariableQuery(), visit.Cancellation);
        return new State(
            variables,
            program.NextWakeUp is null ? [] : (await visit.Program.InspectAsync(0, visit.Cancellation)).Timers,
            []
        );
    }

    private static Task<List<TimelineEntry>?> ReadTimelineAsync(Visit visit, ProgramDescription program, int skip) =>
        ReplayAsync(visit, program, $"timeline {skip}", (history, cancellation) =>
            history.GetTimeline(cancellation).Skip(skip).Take(TimelinePage + 1).ToList()
        );

    /// <summary>Reads from a program's latest history, through <see cref="BackgroundReads"/>.</summary>
    /// <returns>Null while there is no result.</returns>
    private static Task<T?> ReplayAsync<T>(
        Visit visit,
        ProgramDescription program,
        string part,
        Func<HistoryHandle, CancellationToken, T> read
    )
        where T : class
    {
        IridiumClient client = visit.Client;
        HistoryCache histories = visit.Site.Histories;
        return visit.Site.Reads.ReadAsync(program, part, idle =>
            histories.UseAsync(client, program, null, history => read(history, idle), idle)
        );
    }

    private static Html FailureNotice(
        Visit visit,
        ProgramDescription program,
        ProgramFailure failure,
        Html settled,
        bool isOld
    )
    {
        Html function = When(failure.Function.Length > 0, $"in {failure.Function}(), ");
        Html version = When(isOld, $", before version {program.Version}");
        Html debug = LinkButton(visit.Link("debug", program.Id, ("do", "failure")), "Debug this failure");
        Html traceback = When(
            failure.Traceback.Length > 0,
            $"<details><summary>Traceback</summary><pre>{visit.Wording.Of(failure.Traceback)}</pre></details>"
        );
        return $"""
            <div class="notice {(isOld || !settled.IsEmpty ? "" : "bad")}"><div class="row">
              <span class="grow"><strong>{visit.Wording.Of(failure)}</strong>
                <span class="muted">{function}{Time(failure.Time)}{version}</span> {settled}</span>
              {(program.IsDurable ? debug : None)}</div>
              {traceback}</div>
            """;
    }

    /// <summary>A running program has its call as its detail. Any other has the reason why it is held back.</summary>
    private static string DetailOf(Visit visit, ProgramDescription program) =>
        program.Status is ProgramStatus.Running or ProgramStatus.Waiting or ProgramStatus.Failed
            ? program.Detail!
            : visit.Wording.OfCluster(program.Detail!);

    private static Html WaitingRow(ProgramFrame frame) =>
        $"""
            <li><code class="grow clip">{new SourceLines(frame.Source)[frame.Line - 1].Trim()}</code>
              <span class="muted">{frame.File}:{frame.Line}</span></li>
            """;

    private static Html TaskRow(Visit visit, ProgramDescription program, ProgramTask task)
    {
        Html place = When(task.Line > 0, $", {task.File}:{task.Line}");
        Html locals =
            task.Line > 0 ? new VariablesView(visit, program, TaskId: task.Id).RenderClosed("Local variables") : None;
        return $"""
            <li class="task">{Badge("Task", "")}<span class="grow"><code class="clip">{task.Source.Trim()}</code>
              <span class="muted clip">{task.Function}(){place} · {task.WaitsFor}</span></span>
              {(task.Until is null ? None : Time(task.Until))}{CancelButton(visit, task)}
              {locals}</li>
            """;
    }

    private static Html TimerRow(ProgramDescription program, ProgramTimer timer)
    {
        string function = timer.Program == program.Id.Name ? timer.Function : $"{timer.Program}.{timer.Function}";
        return $"""<li>{Badge("Timer", "")}<code class="grow">{function}()</code>{Time(timer.Due)}</li>""";
    }

    private static Html Timeline(Visit visit, ProgramDescription program, List<TimelineEntry> entries, int skip)
    {
        if (entries.Count == 0)
            return program.IsDurable
                ? Empty($"There is nothing here.")
                : Empty($"An unnamed script has no history. Spawn it with a name to record one.");
        Html newer = skip > 0 ? SoftButton(visit.LinkWith(("skip", Math.Max(0, skip - TimelinePage))), "Newer") : None;
        bool hasOlder = entries.Count > TimelinePage;
        Html older = hasOlder ? SoftButton(visit.LinkWith(("skip", skip + TimelinePage)), "Older") : None;
        return $"""
            {new Waterfall(visit, program, entries.Take(TimelinePage)).Render()}
            {When(!newer.IsEmpty || !older.IsEmpty, $"""<footer class="row end">{newer}{older}</footer>""")}
            """;
    }

    /// <summary>Renders the program's host calls that wait for a decision.</summary>
    private static async Task<Html> PendingRowsAsync(Visit visit, ProgramDescription program)
    {
        if (program.HasEnded || program.Id.Node is not null)
            return None;
        List<PendingCall> calls = await visit
            .Client.PendingCalls.ListAsync(new PendingCallQuery { Program = program.Id.Name }, visit.Cancellation)
            .Take(ShownPendingCalls)
            .ToListAsync(visit.Cancellation);
        string link = visit.Link("pending", ("program", program.Id.Name));
        return Each(calls, call => $"""
                <li>{Badge($"{call.Kind}", "warn")}<code class="grow clip">{call.Function}()</code>
                  {Time(call.CreatedAt)}<a class="button small" href="{link}">Review</a></li>
                """);
    }

    private static Html LabelLinks(Visit visit, ProgramDescription program) =>
        Each(program.Labels.Select(label => $"{label.Key}={label.Value}"), label =>
            $"""<a class="badge" href="{visit.Link("programs", ("label", label))}">{label}</a> """
        );

    private static Html CancelButton(Visit visit, ProgramTask task) =>
        task.Call is not null && visit.Can(IridiumRoles.Call | IridiumRoles.Operate)
            ? Button(
                visit.Link("cancel", ("call", task.Call)),
                "Cancel",
                $"Cancel this call? CancelledError is raised where {task.Function}() waits.",
                "small danger"
            )
            : None;
}
