using Iridium.Palladium.Errors;
using static Iridium.Dashboard.Pages.Parts;

namespace Iridium.Dashboard.Pages;

/// <summary>What has not reached a program: events that wait, and calls and events that were rejected.</summary>
internal static class EventsPage
{
    /// <summary>A notice counts only the oldest events. One that is held soon becomes one of them.</summary>
    private const int MaxCounted = 200;

    /// <summary>Keeps a summary short when events wait or are rejected for many different reasons.</summary>
    private const int ShownReasons = 5;

    /// <remarks>It is not live, so that no event moves under the pointer of someone about to discard it.</remarks>
    public static async Task<Html> RenderAsync(Visit visit)
    {
        IAsyncEnumerable<LoggedEvent> list = ListAsync(visit, visit.Number("after") ?? 0);
        (List<LoggedEvent> events, Html pager) = await ReadPageAsync(visit, list, PageSize, one => one.Number);
        Html rows = Each(events, one => Row(visit, one));
        Html table = Table(rows, $"No event waits for its handler.", "Event", "~Waits because", "#~Published", "");
        bool canDiscardAll = events.Count > 0 && (visit.Text("program") ?? visit.Text("deployment")) is not null;
        Html discardAll = DiscardButton(visit, ScopeOf(visit), "Discard all", "all of these events, on every page");
        Html content = $"""
            {TitleBar("Waiting events", ScopeChip(visit), canDiscardAll ? discardAll : None)}
            <div id="result" aria-live="polite"></div><section class="card" id="events">{table}</section>{pager}
            """;
        return Layout.Render(visit, "Events", "events", content);
    }

    public static async Task<Html> DiscardAsync(Visit visit)
    {
        EventQuery query = QueryOf(visit) with { Id = visit.Text("id") };
        await visit.Client.DiscardEventsAsync(query, visit.Cancellation);
        if (visit.IsConsole)
            return Done($"The run was cancelled.");
        visit.SetLocation(visit.Link("events"));
        return None;
    }

    /// <summary>Renders a notice for the events that wait, and one for what has been rejected since a time.</summary>
    public static async Task<Html> RenderProblemsAsync(
        Visit visit,
        DateTimeOffset since,
        IReadOnlyList<NodeActivity>? activity = null
    )
    {
        activity ??= await visit.Client.GetActivityAsync(visit.Cancellation);
        IEnumerable<IGrouping<string, RecentRejection>> rejected = activity
            .SelectMany(node => node.Rejections)
            .Where(one => one.LastAt >= since)
            .OrderByDescending(one => one.LastAt)
            .GroupBy(one => one.What);
        Html rejections = Each(rejected.Take(ShownReasons), same => $"""
                <li>{Invisible.Escape(same.Key)}: {Count(same.Sum(one => one.Count), "time")}, most recently
                  {Time(same.First().LastAt)}. {Invisible.Escape(visit.Wording.Of(same.First().Reason))}</li>
                """);
        List<LoggedEvent> oldest = await ListAsync(visit, after: 0).Take(MaxCounted).ToListAsync(visit.Cancellation);
        DateTimeOffset overdue = DateTimeOffset.UtcNow.AddMinutes(-1);
        LoggedEvent[] held = [.. oldest.Where(one => one.Reason != LoggedEvent.OnItsWay || one.Time < overdue)];
        Html reasons = Each(held.CountBy(visit.Wording.Of).Take(ShownReasons), same =>
            $"<li>{same.Value:N0} because {same.Key}</li>"
        );
        string count = $"{(oldest.Count == MaxCounted ? "At least " : "")}{Count(held.Length, "event")}";
        Html waiting = When(
            held.Length > 0,
            $"""
            <div class="notice warn row" id="waiting"><div class="grow">
              <strong>{count} {(held.Length == 1 ? "waits" : "wait")}</strong><ul>{reasons}</ul></div>
              <a class="button small" href="{visit.Link("events", ScopeOf(visit))}">Show the events</a></div>
            """
        );
        Html notice = When(
            !rejections.IsEmpty,
            $"""<div class="notice bad" id="rejected"><strong>Rejected</strong><ul>{rejections}</ul></div>"""
        );
        return $"{notice}{waiting}";
    }

    private static EventQuery QueryOf(Visit visit) =>
        new() { Deployment = visit.Text("deployment"), Program = visit.Text("program") };

    private static IAsyncEnumerable<LoggedEvent> ListAsync(Visit visit, long after) =>
        visit.Client.ListEventsAsync(
            QueryOf(visit) with
            {
                After = after,
                Waiting = true,
                OmitsData = true,
            },
            visit.Cancellation
        );

    private static Html Row(Visit visit, LoggedEvent one)
    {
        string reason = visit.Wording.Of(one);
        string deployment = one.Program!.Split('/')[0];
        Html discard = DiscardButton(visit, [("id", one.Id), ("program", one.Program)], "Discard", "this event");
        return $"""
            <tr><td class="name"><a href="{visit.Link("events", ("program", one.Program))}"
              title="Show this instance's events">{one.Type} {Invisible.Escape(one.Subject ?? "")}</a>
              <small class="muted clip"><a class="muted" href="{visit.Link("events", ("deployment", deployment))}"
                title="Show this deployment's events">{deployment}</a>.{one.Handler}() ·
                Event {Invisible.Escape(one.Id)}</small><span class="narrow reason">{reason}</span></td>
              <td class="wide detail">{reason}</td><td class="num wide">{Time(one.Time)}</td><td>{discard}</td></tr>
            """;
    }

    private static Html DiscardButton(Visit visit, (string, object?)[] query, string text, string what) =>
        visit.Can(IridiumRoles.Operate)
            ? Button(visit.Link("discard", query), text, $"Discard {what}? This cannot be undone.", "small danger")
            : None;
}
