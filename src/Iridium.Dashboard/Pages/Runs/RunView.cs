using Iridium.Actors.Features.Pauses;
using Iridium.Actors.Features.Runs;
using Iridium.Palladium.Errors;
using Iridium.Runtime.Debugger;
using Iridium.Runtime.Runs;
using static Iridium.Dashboard.Pages.Parts;

namespace Iridium.Dashboard.Pages;

/// <summary>A run in the console: its outcome, what it has done, what it waits for, and its buttons.</summary>
internal static class RunView
{
    public static string Overtaken =>
        T("This run cannot continue, because the automation has since handled a later event about the same thing.");

    private static string HandlerGone =>
        T("This run cannot continue, because the automation no longer has its handler.");

    private static string NoHeir =>
        T("This run can only be dismissed, because no handler has taken the place of its own.");

    private static string ChildEnded =>
        T("This run can only be dismissed, because the child that it belongs to has ended.");

    /// <summary>Returns whether a deploy has renamed or removed a run's handler, which prevents its retry.</summary>
    public static bool HasLostHandler(ListedRun run, Deployment? current) =>
        run.Run.Cause is { Trigger: "Event" } cause
        && current?.Triggers.All(one => one.Handler != cause.Function) == true;

    /// <summary>Says that an open failure has lost its handler or its program, and what is left; or null.</summary>
    public static async Task<string?> ExplainLossAsync(Visit visit, ListedRun run, Deployment? current)
    {
        // A disabled automation has no preview, and its failures are being cancelled.
        if (current?.State != DeploymentState.Disabled && HasLostHandler(run, current))
            return await RedeliveryActions.CanStartAnewAsync(visit, run) ? HandlerGone : NoHeir;
        // A send starts anew in its target.
        bool isLost = run.Run.Target is null && await visit.Client.Runs.IsOfEndedChildAsync(run, visit.Cancellation);
        return isLost ? ChildEnded : null;
    }

    /// <summary>Links to the timeline that has a run.</summary>
    public static string LinkTo(Visit visit, ListedRun run) =>
        run.Run.Cause switch
        {
            { Subject: [_, ..] subject } => visit.Link("activity", ("subject", subject)),
            { EventId: [_, ..] id } => visit.Link("activity", ("event", id)),
            _ => visit.Link("activity", ("run", run.Number)),
        };

    /// <summary>Says what has started a run.</summary>
    public static Html CauseOf(ListedRun run) =>
        run.Run.Cause switch
        {
            { Trigger: "Timer" } cause => $"{H($"Timer <code>{cause.Function}()</code>")} {About(cause.Subject)}",
            { Trigger: "Send" } cause => $"{H($"Send <code>{cause.Function}()</code>")} {About(cause.Subject)}",
            { EventType: [_, ..] type, Subject: var subject } => HeadlineOf(type, subject),
            { Trigger: "Task", Function: var function } => H($"Background task <code>{function}()</code>"),
            { Function: var function } => H($"Call of <code>{function}()</code>"),
        };

    /// <summary>Names an event with its subject. Those of the service itself are said in words.</summary>
    public static Html HeadlineOf(string type, string subject)
    {
        Html about = About(subject);
        return type switch
        {
            EventNames.ScheduleType => H($"Schedule {about}"),
            EventNames.Enabled => H($"{about} was turned on"),
            EventNames.Failing => H($"{about} started to fail"),
            EventNames.Stalled => H($"{about} is stuck"),
            EventNames.Recovered => H($"{about} works again"),
            EventNames.NearlyFull => H($"Storage nearly full"),
            _ when EventNames.IsAsk(type) => H($"Asked {TypeOf(type)} {about}"),
            _ => $"{TypeOf(type)} {about}",
        };
    }

    /// <summary>Shows the type of an event, or the name of an ask's hook.</summary>
    public static Html TypeOf(string type) =>
        $"<code>{Invisible.Escape(EventNames.IsAsk(type) ? type[EventNames.HookPrefix.Length..] : type)}</code>";

    public static Html DebugButton(Visit visit, ListedRun run)
    {
        // A key is negative, and the numbers in an address are not.
        string link = visit.Link("debug", ("name", run.Program), ("do", "run"), ("run", ~run.Run.Key));
        return run.Run.HasStarted ? LinkButton(link, T("Debug"), "small") : None;
    }

    /// <param name="title">That of its automation.</param>
    /// <param name="obstacle">What is known to prevent a retry; null if nothing is.</param>
    public static Html Render(Visit visit, ListedRun listed, string title, string? obstacle)
    {
        ProgramRun run = listed.Run;
        Html target = When(
            run.Target is not null,
            $"""<span class="muted">{T($"to {Invisible.Escape(run.Target ?? "")}")}</span>"""
        );
        // The script loads the steps once, and again when this changes.
        string state = Format($"{listed.Number} {run.Status} {listed.WaitsFor} {listed.WaitsUntil:O}");
        Html steps = When(
            listed.Run.HasStarted && run.Status != RunStatus.Retried,
            $"""
            <div class="steps" data-keep data-once data-path="{state}"
              data-part="{visit.Link("steps", ("run", listed.Number))}">
              <p class="muted">{T("Loading what it did…")}</p></div>
            """
        );
        return $"""
            <li class="run" data-path="{listed.Number}"><div class="row">
              <a class="name" href="{visit.Link("automation", ("name", listed.Deployment))}">{title}</a>
              <code class="muted">{run.Cause.Function}()</code>{target}{Status(run.Status)}
              <div class="row end grow">{Buttons(visit, listed, title, obstacle)}</div></div>
              <div>{steps}</div><div>{OutcomeOf(visit, listed)}
                {(obstacle is not null && run.Status == RunStatus.Failed ? Remark(obstacle) : None)}</div>
              {When(visit.SeesCluster, Details(visit, listed))}</li>
            """;
    }

    /// <summary>Renders what a run has done. That takes a replay, so no page waits for it.</summary>
    public static async Task<Html> RenderStepsAsync(Visit visit)
    {
        long number = visit.Number("run") ?? 0;
        ListedRun run = await visit.Client.Runs.FindAsync(number, visit.Cancellation)
            ?? throw Visit.NotFound(T("This run is no longer kept."));
        IReadOnlyList<RunStep> steps;
        try
        {
            steps = await visit.Client.ListRunStepsAsync(number, visit.Cancellation);
        }
        catch (ProgramRejectedException)
        {
            return Remark(T("What it did cannot be shown. Contact support."));
        }
        if (steps.Count == 0)
            return Remark(T("This run is too old to show what it did."));
        // The run's own row says what it waits for.
        Html calls = Each(
            steps.Where(step =>
                step is not ({ Kind: RunStepKind.Line } or { Kind: RunStepKind.Wait, IsPending: true })
            ),
            step => Step(visit, step)
        );
        RunStep[] lines = [.. steps.Where(step => step.Kind == RunStepKind.Line)];
        bool isCut =
            steps.Count(step => step.Kind is not (RunStepKind.Line or RunStepKind.Output)) >= RunStepReader.MaxSteps;
        bool didNothing =
            run.Run.Status == RunStatus.Succeeded && !isCut && steps.All(step => step.Kind != RunStepKind.Effect);
        bool mayShareOutput =
            !EventNames.IsOwnName(run.Program)
            && steps.Any(step => step.Kind == RunStepKind.Wait)
            && steps.Any(step => step.Kind == RunStepKind.Output);
        Html notes = $"""
            {When(isCut, $"<p>{T($"Only its first {RunStepReader.MaxSteps} steps are shown.")}</p>")}
            {When(mayShareOutput, $"<p>{T("Other runs may have printed some of this while it waited.")}</p>")}
            """;
        Html source = Each(lines, line => $"""
                <div class="line"><span class="number" title="{line.Location}">{line.Location!.Line}</span>
                  <code>{line.Text}</code></div>
                """);
        string which =
            lines.Length < ProgramHistory.MaxLines
                ? T("The lines that it took")
                : T($"The first {lines.Length} lines that it took");
        return $"""
            <ul>{calls}</ul><div class="muted">{notes}</div>
            <details class="lines" {(didNothing ? "open" : "")}>
              <summary>{When(didNothing, $"{T("It sent nothing.")} ")}{which}</summary>
              <div class="source" data-python tabindex="0">{source}</div></details>
            """;
    }

    /// <summary>Says whether a program's latest failure has been retried or dismissed.</summary>
    /// <param name="failedAt">The time of that failure.</param>
    public static async Task<Html> SettledBadgeAsync(Visit visit, string program, DateTimeOffset failedAt)
    {
        var query = new RunSelection(1, Program: program) { HasFailed = true };
        ListedRun[] latest = program.Length == 0 ? [] : await visit.Client.Runs.ListAsync(query, visit.Cancellation);
        // A group dates a failure by the end of its step, which is a little later than the program's own time.
        return latest is [{ Run: { Status: not RunStatus.Failed } run }] && run.EndedAt > failedAt.AddSeconds(-5)
            ? Status(run.Status)
            : None;
    }

    /// <summary>Says in a few words why a run has not succeeded; empty if it has.</summary>
    public static Html SummaryOf(Visit visit, ListedRun listed) =>
        listed.Run.Status switch
        {
            _ when listed.WaitsUntil is { } until => H($"until {Period.Clock(until)}"),
            RunStatus.Failed or RunStatus.Retried or RunStatus.Dismissed => English(
                visit.Wording.Of(listed.Run.Outcome)
            ),
            RunStatus.Cancelled or RunStatus.Skipped or RunStatus.Waiting => ReasonOf(visit, listed.Run),
            _ => None,
        };

    private static Html About(string subject) => $"<b>{Invisible.Escape(subject)}</b>";

    private static Html ReasonOf(Visit visit, ProgramRun run) =>
        run.Outcome == DeploymentStates.WasDisabled
            ? H($"The automation was turned off.")
            : English(visit.Wording.OfService(run.Outcome));

    /// <summary>Renders what only an operator needs of a run.</summary>
    private static Html Details(Visit visit, ListedRun listed)
    {
        ProgramRun run = listed.Run;
        string name = Invisible.Escape(listed.Program);
        Html instance = listed.Run.HasStarted
            ? Anchor(visit.Link("program", ("name", listed.Program)), name)
            : $"{name}";
        string duration = Duration((run.EndedAt ?? DateTimeOffset.UtcNow) - run.StartedAt);
        Html input = When(
            run.Cause.Input.Length > 0,
            Fact(run.Cause.Trigger == "Event" ? T("Data") : T("Arguments"), Invisible.Escape(run.Cause.Input))
        );
        return $"""
            <details class="data"><summary>{T("Details")}</summary><dl class="facts">{Fact(T("Instance"), instance)}
              {Fact(T("Duration"), duration)}{input}</dl></details>
            """;
    }

    private static Html Step(Visit visit, RunStep step)
    {
        (string kind, string label) = step switch
        {
            { Error: not null } => ("Failed", T("Failed")),
            { Kind: RunStepKind.Output } => ("Printed", T("Printed")),
            { Kind: RunStepKind.Wait } => ("Waited", T("Waited")),
            { IsPending: true } => ("Doing", T("Doing")),
            { Kind: RunStepKind.Read } => ("Read", T("Read")),
            _ => ("Did", T("Did")),
        };
        Html result =
            step.Result is null or "None" || step.Kind == RunStepKind.Wait ? None
            : Wording.StatusOf(step.Text, step.Result) is { } status ? (Html)$": {status}"
            : $""" <span class="muted">→ {step.Result}</span>""";
        Html error = When(step.Error is not null, $""" <span class="error">{visit.Wording.Of(step.Error)}</span>""");
        Html text = step.DueAt is { } due
            ? H($"Set a timer for {Period.Clock(due)}")
            : $"{visit.Wording.Of(step.Text)}";
        return $"""
            <li data-kind="{kind}"><span class="kind">{label}</span>
              <pre class="grow">{text}{result}{error}</pre>
              {(step.Time is { } time ? Period.Clock(time) : None)}</li>
            """;
    }

    private static Html OutcomeOf(Visit visit, ListedRun listed)
    {
        ProgramRun run = listed.Run;
        Html traceback = When(
            run.Traceback.Length > 0,
            $"<details><summary>{T("Where it failed")}</summary><pre>{visit.Wording.Of(run.Traceback)}</pre></details>"
        );
        Html until =
            listed.WaitsFor?.Contains("rate limit", StringComparison.Ordinal) == true
                ? H($"Waits for its turn at another service")
            : listed.WaitsUntil is { } end ? H($"Waits until {Period.Clock(end)} ({Time(end)})")
            : H($"Waits");
        Html place = listed.WaitingLine is [_, ..] line
            ? (Html)$"<pre>{line}</pre>"
            : $"<div>{English(visit.Wording.OfService(listed.WaitsFor ?? run.Outcome))}</div>";
        return run.Status switch
        {
            RunStatus.Failed => Notice(
                $"<strong lang=\"en\">{visit.Wording.Of(run.Outcome)}</strong>{traceback}",
                "bad"
            ),
            RunStatus.Waiting => Notice($"<strong>{until}</strong>{place}", "warn"),
            RunStatus.Queued => Remark(H($"It has not started, because {visit.Wording.OfQueued(listed.WaitsFor!)}.")),
            RunStatus.Succeeded => run.Outcome is "" or "None"
                ? None
                : Remark(H($"Returned <code>{run.Outcome}</code>")),
            _ => Remark(SummaryOf(visit, listed)),
        };
    }

    private static Html Buttons(Visit visit, ListedRun run, string title, string? obstacle)
    {
        Html debug = run.Run.Status == RunStatus.Retried ? None : DebugButton(visit, run);
        if (!visit.Can(IridiumRoles.Operate))
            return debug;
        if (run.Run.Status == RunStatus.Queued)
        {
            string discard = visit.Link("discard", ("id", run.Run.Cause.EventId), ("program", run.Program));
            return Button(discard, T("Cancel"), T($"Keep “{title}” from handling this event?"), "small");
        }
        // The application has gone on without the answer of a failed ask, so there is nothing to repair.
        if (run.Run.Status != RunStatus.Failed || EventNames.IsAsk(run.Run.Cause.EventType))
            return debug;
        string question = EventNames.IsOwnName(run.Program)
            ? T("Give up on this run? It will not be completed.")
            : T($"Give up on the failed runs of {PlainName(run.Program, title)}? They will not be completed.");
        Html dismiss = When(
            run.Run.IsOpenFailure,
            Button(visit.Link("dismiss", ("name", run.Program)), T("Dismiss"), question, "small")
        );
        Html anew = When(
            obstacle != NoHeir && obstacle != ChildEnded,
            RedeliveryActions.RenderAnewButton(visit, run, "small")
        );
        // No retry continues a send.
        if (obstacle is not null || run.Run.Target is not null)
            return $"{debug}{dismiss}{anew}";
        Html retry = AskButton(
            visit.Link("try-retry", ("name", run.Program), ("run", ~run.Run.Key), ("listed", run.Number)),
            T("Retry…"),
            "small primary"
        );
        return $"{debug}{dismiss}{retry}";
    }
}
