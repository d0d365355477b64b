using System.Text;
using System.Text.Json;
using Iridium.Actors.Features.Runs;
using Iridium.Palladium.Errors;
using static Iridium.Dashboard.Pages.Parts;

namespace Iridium.Dashboard.Pages;

/// <summary>What has happened: the latest events or runs, or the timeline of one subject.</summary>
/// <remarks>
/// Each query follows an index and has a limit. What needs the tenant's worker is loaded by the script afterward.
/// </remarks>
internal sealed class ActivityPage(Visit visit, List<Deployment> automations, IReadOnlyList<Recipe> recipes)
{
    /// <summary>The automations that the filter offers, and that can explain why an event has no run.</summary>
    private const int MaxAutomations = 200;

    /// <summary>The runs that a page of events shows together.</summary>
    private const int MaxRuns = 500;

    /// <summary>The forms of recent subjects that are tried when a search has found nothing.</summary>
    private const int MaxGuesses = 5;

    private const int MaxDataLength = 20_000;

    /// <summary>The results of <see cref="RunView.ExplainLossAsync"/>, by the number of the run.</summary>
    private readonly Dictionary<long, string?> _losses = [];

    /// <summary>The statuses that the filter offers.</summary>
    private RunStatus?[] Statuses =>
        visit.SeesCluster
            ? [null, .. Enum.GetValues<RunStatus>()]
            : [null, RunStatus.Failed, RunStatus.Waiting, RunStatus.Queued];

    /// <summary>Whether the list is limited to one automation or program.</summary>
    private bool IsScoped => (visit.Text("automation") ?? visit.Text("program")) is not null;

    /// <summary>Whether an operator has asked for the tenant's calls and timers too.</summary>
    private bool ListsAllRuns => visit.Text("show") == "runs";

    private long After => visit.Number("after") ?? 0;

    public static async Task<Html> RenderAsync(Visit visit)
    {
        // The page shows neither of these, which would be most of what it holds.
        List<Deployment> automations = await visit
            .Client.ListDeploymentsAsync(visit.Cancellation)
            .Take(MaxAutomations)
            .Select(one => one with { Settings = [], Warnings = [] })
            .ToListAsync(visit.Cancellation);
        IReadOnlyList<Recipe> recipes = await visit.Client.ListRecipesAsync(visit.Cancellation);
        return await new ActivityPage(visit, automations, recipes).RenderAsync();
    }

    public static async Task<Html> RenderDataAsync(Visit visit)
    {
        JsonElement? data = await visit.Client.Events.ReadDataAsync(visit.Number("number") ?? 0, visit.Cancellation);
        string text = data is { } json
            ? Excerpt.Of(ProgramActions.Indent(json), MaxDataLength)
            : T("It has no data that can be shown.");
        return $"""<li><pre tabindex="0">{text}</pre></li>""";
    }

    /// <summary>Says how far back the log reaches, so that an empty list does not claim that nothing has run.</summary>
    public static async Task<Html> ReachAsync(Visit visit) =>
        H(
            $"The log reaches back to {Period.Clock(await visit.Client.Events.FindReachAsync(visit.Cancellation))}. "
                + $"What had ended by then may have been removed."
        );

    private async Task<Html> RenderAsync()
    {
        string? subject = visit.Text("subject")?.Trim() is [_, ..] typed ? typed : null;
        RunStatus? status = Array.Find(Statuses, one => $"{one}" == visit.Text("status"));
        if (status is null && visit.Text("status") is not null)
            throw new BadHttpRequestException($"'status' must be one of {string.Join(", ", Statuses[1..])}.");
        bool isTimeline = (subject ?? visit.Text("event") ?? visit.Text("run")) is not null;
        Html body =
            isTimeline ? await TimelineAsync(subject)
            : status == RunStatus.Queued ? await WaitingEventsAsync()
            : status is null && !IsScoped && !ListsAllRuns ? await LatestEventsAsync()
            : await LatestRunsAsync(status);
        string? name = isTimeline
            ? Invisible.Escape(TitleOf(subject ?? (visit.Text("run") is null ? T("One event") : T("One run"))))
            : null;
        Html heading = name is null ? H($"Activity") : Breadcrumb(visit, "activity", T("Activity"), name);
        Html content = $"""
            {TitleBar(heading, None, Search(subject))}{Outcome}
            <div>{(isTimeline ? None : await FiltersAsync(status))}</div>
            <div>{body}</div>
            """;
        return Layout.Render(visit, name ?? T("Activity"), "activity", content, isLive: true);
    }

    private string TitleOf(string name) =>
        automations.Find(one => one.Name == name) is { } found ? AutomationView.TitleOf(found, recipes) : name;

    /// <summary>Names an event. The subject of a report of health is the automation that it is about.</summary>
    private Html HeadlineOf(LoggedEvent logged)
    {
        string subject = logged.Subject ?? "";
        return RunView.HeadlineOf(logged.Type, EventNames.IsSystem(logged.Type) ? TitleOf(subject) : subject);
    }

    private Html Search(string? subject) =>
        $"""
            <form class="joined search" action="activity" role="search">
              <input type="search" name="subject" value="{subject}"
              placeholder="{T("What happened to…")}" aria-label="{T("What an event is about, or its id")}"
                autocomplete="off" required>{TenantField(visit)}<button>{T("Find")}</button></form>
            """;

    private async Task<Html> FiltersAsync(RunStatus? chosen)
    {
        string? automation = visit.Text("automation");
        Html options = Each(automations, one =>
            $"""<option value="{one.Name}" {When(one.Name == automation, $"selected")}>{TitleOf(one.Name)}</option>"""
        );
        Html chips = Each(Statuses, status =>
            status is null && visit.SeesCluster && !IsScoped
                ? $"{Chip(T("Events"), null, null)}{Chip(T("All runs"), null, "runs")}"
                : Chip(status is null ? T("All") : NameOf(status), status, null)
        );
        Html actions = chosen switch
        {
            RunStatus.Failed when automation is not null => await RepairActions.RenderButtonsAsync(visit, automation),
            RunStatus.Queued => WaitingEvents.RenderDiscardButton(visit),
            _ => None,
        };
        return $"""
            <div>{await DecisionsAsync()}</div>
            <div class="row totals"><form action="activity" data-filter>
              <select name="automation" aria-label="{T("Automation")}">
              <option value="">{T("All automations")}</option>{options}</select>
              <input type="hidden" name="status" value="{chosen}">{TenantField(visit)}</form>
              <div class="chips">{ScopeChip(visit)}{chips}</div><div class="row end grow">{actions}</div></div>
            """;

        Html Chip(string text, RunStatus? status, string? show) =>
            $"""
                <a class="chip" href="{visit.LinkWith(("status", status), ("show", show))}"
                  aria-current="{status == chosen && show == visit.Text("show")}">{text}</a>
                """;
    }

    /// <summary>Points to the calls that wait for this user's decision.</summary>
    private async Task<Html> DecisionsAsync()
    {
        bool canDecide = visit.Can(IridiumRoles.Approve) && visit.Site.Has("pending");
        bool isAwaited =
            canDecide
            && await visit
                .Client.PendingCalls.ListAsync(new PendingCallQuery(), visit.Cancellation)
                .AnyAsync(visit.Cancellation);
        Html review = LinkButton(visit.Link("pending"), T("Review"), "small");
        return When(
            isAwaited,
            Notice($"""<span class="grow">{T("Some runs wait for a decision.")}</span>{review}""", "warn row")
        );
    }

    private ValueTask<List<LoggedEvent>> ReadEventsAsync(EventQuery query, int count) =>
        visit.ListLatestEvents(query).Take(count).ToListAsync(visit.Cancellation);

    private Task<(List<LoggedEvent>, Html)> ReadPageAsync(IAsyncEnumerable<LoggedEvent> events) =>
        Parts.ReadPageAsync(visit, events, ShortPageSize, one => one.Number);

    private async Task<ILookup<long?, ListedRun>> ReadRunsAsync(IEnumerable<LoggedEvent> events)
    {
        var query = new RunSelection(MaxRuns) { EventNumbers = [.. events.Select(one => one.Number)] };
        ListedRun[] runs = query.EventNumbers is [] ? [] : await visit.Client.Runs.ListAsync(query, visit.Cancellation);
        return runs.OrderBy(run => run.Number).ToLookup(run => run.Event);
    }

    private async Task<Html> LatestEventsAsync()
    {
        (List<LoggedEvent> events, Html pager) = await ReadPageAsync(visit.ListLatestEvents(new() { After = After }));
        ILookup<long?, ListedRun> runs = await ReadRunsAsync(events);
        Html rows = Each(events, one =>
        {
            string link = visit.Link("activity", one.Subject is null ? ("event", one.Id) : ("subject", one.Subject));
            Html silence = Each(ExplainSilence(one, runs[one.Number]), why =>
                $"""<div class="muted clip">{why.Text}</div>"""
            );
            return Row(one.Number, link, HeadlineOf(one), $"{Each(runs[one.Number], Brief)}{silence}", one.PublishedAt);
        });
        string purpose = T("Each event appears here, with what your automations did.");
        return List(rows, $"{T("There are no events.")} {await ReachAsync(visit)} {purpose}", pager);
    }

    private async Task<Html> WaitingEventsAsync()
    {
        (List<LoggedEvent> events, Html pager) = await ReadPageAsync(WaitingEvents.ListAsync(visit, After));
        Html rows = Each(events, one =>
        {
            string automation = one.Program!.Split('/')[0];
            Html outcome = $"""
                <div>{Status(RunStatus.Queued)} {TitleOf(automation)}
                  <span class="muted">{T($"because {visit.Wording.OfQueued(one.Reason!)}")}</span></div>
                """;
            return Row(
                one.Number,
                visit.Link("activity", ("event", one.Id)),
                HeadlineOf(one),
                outcome,
                one.PublishedAt
            );
        });
        return List(rows, H($"There are no queued runs."), pager);
    }

    private async Task<Html> LatestRunsAsync(RunStatus? status)
    {
        string? program = visit.Text("program");
        var query = new RunSelection(ShortPageSize + 1, visit.Text("automation"), program, status)
        {
            From = visit.Number("from"),
        };
        ListedRun[] runs = await visit.Client.Runs.ListAsync(query, visit.Cancellation);
        Html rows = Each(runs.Take(ShortPageSize), run =>
        {
            // All runs of a subject's program would lead to the same timeline.
            string link = program is null ? RunView.LinkTo(visit, run) : visit.Link("activity", ("run", run.Number));
            return Row(run.Number, link, RunView.CauseOf(run), Brief(run), run.Run.StartedAt);
        });
        return List(
            rows,
            status switch
            {
                RunStatus.Failed => H($"There are no failed runs."),
                RunStatus.Waiting => H($"There are no waiting runs."),
                RunStatus.Running => H($"There are no running runs."),
                _ => $"{T("There are no such runs.")} {await ReachAsync(visit)}",
            },
            Pager(visit, "from", runs.Length > ShortPageSize ? runs[^1].Number : null)
        );
    }

    private static Html List(Html rows, Html empty, Html pager)
    {
        Html list = rows.IsEmpty ? Empty(empty) : $"""<ul class="list">{rows}</ul>""";
        return $"""<section class="card" id="latest">{list}</section>{pager}""";
    }

    private static Html Row(long number, string link, Html title, Html outcome, DateTimeOffset time) =>
        $"""
            <li data-path="{number}"><a href="{link}"><span class="what">{title}</span>
              <div class="grow">{outcome}</div>{Time(time)}</a></li>
            """;

    private Html Brief(ListedRun run) =>
        $"""
            <div class="clip">{Status(run.Run.Status)} {TitleOf(run.Deployment)}
              <span class="muted">{RunView.SummaryOf(visit, run)}</span></div>
            """;

    private async Task<Html> TimelineAsync(string? subject)
    {
        if (visit.Number("run") is { } number)
        {
            ListedRun run = await visit.Client.Runs.FindAsync(number, visit.Cancellation)
                ?? throw Visit.NotFound(T("This run is no longer kept."));
            await ExplainLossesAsync([run]);
            return $"""<ol class="story">{Entry(run)}</ol>""";
        }
        var query = new EventQuery
        {
            Subject = subject,
            Id = visit.Text("event"),
            After = After,
        };
        List<LoggedEvent> found = await ReadEventsAsync(query, ShortPageSize + 1);
        if (found.Count == 0 && subject is not null)
            found = await ReadEventsAsync(new EventQuery { Id = subject }, ShortPageSize);
        // A schedule, or a timer that another timer has set, outlives the subject's events.
        ListedRun[] others =
            subject is not null && query is { Id: null, After: 0 }
                ? await visit.Client.Runs.ListAsync(new(ShortPageSize) { Subject = subject }, visit.Cancellation)
                : [];
        if (found.Count + others.Length == 0)
            return await NothingFoundAsync(subject);
        LoggedEvent[] events = [.. found.Take(ShortPageSize)];
        ILookup<long?, ListedRun> runs = await ReadRunsAsync(events);
        await ExplainLossesAsync(runs.SelectMany(same => same).Concat(others));
        List<(DateTimeOffset Time, Html Entry)> entries =
        [
            .. Enumerable
                .Reverse(events)
                .Select(one => (one.PublishedAt, Entry(one, runs[one.Number].Where(IsOfHandler), IsOvertaken))),
            .. runs.SelectMany(same => same)
                .Where(run => !IsOfHandler(run))
                .Concat(others)
                .OrderBy(run => run.Number)
                .Select(run => (TimeOf(run), Entry(run))),
        ];
        Html earlier =
            found.Count > ShortPageSize
                ? LinkButton(visit.LinkWith(("after", events[^1].Number)), T("Earlier events"))
                : $"""<p class="muted">{await ReachAsync(visit)}</p>""";
        Html latest = query.After > 0 ? LinkButton(visit.LinkWith(), T("Latest events")) : None;
        return $"""
            <div class="row pager">{earlier}{latest}</div>
            <ol class="story">{Each(entries.OrderBy(one => one.Time), one => one.Entry)}</ol>
            """;

        static bool IsOfHandler(ListedRun run) => run.Run.Cause.Trigger == "Event";

        // Only an event that has arrived after a failure prevents a retry. One that was already waiting does not.
        bool IsOvertaken(ListedRun run) =>
            !EventNames.IsAsk(run.Run.Cause.EventType)
            && events
                .Where(one => one.PublishedAt > run.Run.EndedAt)
                .SelectMany(one => runs[one.Number])
                .Any(later => later.Program == run.Program && later.Run.HasStarted);
    }

    /// <summary>
    /// Someone who types "invoice 7" or "7" is offered <c>invoice-7</c>, if recent subjects have that form.
    /// </summary>
    private async Task<Html> NothingFoundAsync(string? typed)
    {
        const string Digits = "0123456789";
        List<LoggedEvent> latest = await ReadEventsAsync(new EventQuery(), PageSize);
        string[] recent =
        [
            .. latest
                .Where(one => !EventNames.IsSystem(one.Type))
                .Select(one => one.Subject)
                .OfType<string>()
                .Distinct(),
        ];
        string number = typed?[typed.AsSpan().TrimEnd(Digits).Length..] ?? "";
        IEnumerable<string> guesses = recent
            .Select(one => $"{one.AsSpan().TrimEnd(Digits)}{number}")
            .Where(guess => number.Length > 0 && Encoding.UTF8.GetByteCount(guess) <= Names.MaxBytes);
        List<string> near = [];
        foreach (string guess in guesses.Distinct().Take(MaxGuesses))
        {
            if (await ReadEventsAsync(new EventQuery { Subject = guess }, 1) is [_])
                near.Add(guess);
        }
        Html links = Each(near.Count > 0 ? near : recent.Take(3), one =>
            $""" <a href="{visit.Link("activity", ("subject", one))}">{Invisible.Escape(one)}</a>"""
        );
        Html hint = When(
            !links.IsEmpty,
            $"<br>{(near.Count > 0 ? T("Did you mean:") : T("The name must be exact, as in:"))}{links}"
        );
        Html text = $"{T("Nothing was found.")} {await ReachAsync(visit)}{hint}";
        return $"""<section class="card">{Empty(text)}</section>""";
    }

    /// <summary>A timer that waits has its place in a timeline at the time when it is due.</summary>
    private static DateTimeOffset TimeOf(ListedRun run) =>
        run.Run is { EndedAt: null, DueAt: { } due } ? due : run.Run.StartedAt;

    private Html Entry(ListedRun run) =>
        Entry($"run {run.Number}", RunView.CauseOf(run), TimeOf(run), None, Render(run, isOvertaken: false));

    private async Task ExplainLossesAsync(IEnumerable<ListedRun> runs)
    {
        foreach (ListedRun run in runs.Where(one => one.Run.IsOpenFailure))
        {
            Deployment? current = automations.Find(one => one.Name == run.Deployment);
            _losses[run.Number] = await RunView.ExplainLossAsync(visit, run, current);
        }
    }

    private Html Render(ListedRun run, bool isOvertaken)
    {
        string? obstacle = _losses.GetValueOrDefault(run.Number) ?? (isOvertaken ? RunView.Overtaken : null);
        return RunView.Render(visit, run, TitleOf(run.Deployment), obstacle);
    }

    private Html Entry(LoggedEvent logged, IEnumerable<ListedRun> runs, Func<ListedRun, bool> isOvertaken)
    {
        Html data = $"""
            <details class="data" data-once data-source="{visit.Link("event-data", ("number", logged.Number))}">
              <summary>{T("Data")}</summary>
              <ul data-keep></ul><p class="muted">{T($"Event {Invisible.Escape(logged.Id)}")}</p></details>
            """;
        Html silence = Each(ExplainSilence(logged, runs), why =>
        {
            Html action =
                why.Automation is { } missed ? RedeliveryActions.RenderButton(visit, missed, logged)
                : visit.Can(IridiumRoles.Deploy)
                    ? LinkButton(visit.Link("editor", ("event", logged.Type)), T("Write one"), "small")
                : None;
            return $"""<li class="run row silence"><span class="grow muted">{why.Text}</span>{action}</li>""";
        });
        Html outcomes = Each(runs, run => Render(run, isOvertaken(run)));
        return Entry(
            $"event {logged.Number}",
            EventNames.IsSystem(logged.Type) ? HeadlineOf(logged) : RunView.TypeOf(logged.Type),
            logged.PublishedAt,
            EventNames.IsSystem(logged.Type) ? None : data,
            $"{outcomes}{silence}"
        );
    }

    private static Html Entry(string id, Html title, DateTimeOffset time, Html data, Html runs) =>
        $"""
            <li data-path="{id}"><div class="row"><h2>{title}</h2>
              <span class="muted">{Period.Clock(time)} · {Time(time)}</span></div>
              {data}{When(!runs.IsEmpty, $"""<ul class="card">{runs}</ul>""")}</li>
            """;

    /// <summary>Says why the automations that subscribe to an event have no run for it, or that none does.</summary>
    private IEnumerable<(string Text, Deployment? Automation)> ExplainSilence(
        LoggedEvent logged,
        IEnumerable<ListedRun> runs
    )
    {
        // A schedule's event is for one handler, and a report of health is not for the automation that it is about.
        if (EventNames.IsSystem(logged.Type))
            yield break;
        // An ask is over with its answer, so no automation can catch up on it.
        if (EventNames.IsAsk(logged.Type))
        {
            if (!runs.Any())
                yield return (T("No automation was asked."), null);
            yield break;
        }
        Deployment[] subscribers =
        [
            .. automations.Where(one =>
                (logged.Deployment ?? one.Name) == one.Name
                && one.Triggers.Any(trigger =>
                    trigger.EventType is { } pattern && EventNames.Matches(pattern, logged.Type)
                )
            ),
        ];
        if (subscribers.Length == 0 && !runs.Any() && automations.Count < MaxAutomations)
            yield return (T("No automation handles this event."), null);
        foreach (Deployment missed in subscribers.ExceptBy(runs.Select(run => run.Deployment), one => one.Name))
        {
            bool isLater = missed.DeployedAt > logged.PublishedAt;
            string title = TitleOf(missed.Name);
            string why = missed switch
            {
                { Version: 1 } when isLater => T($"“{title}” was added after this event."),
                { State: DeploymentState.Disabled } => T($"“{title}” is turned off."),
                _ when !isLater => T($"“{title}” was turned off at the time."),
                _ => T($"“{title}” was turned off at the time, or did not handle this event yet."),
            };
            yield return (why, missed);
        }
    }
}
