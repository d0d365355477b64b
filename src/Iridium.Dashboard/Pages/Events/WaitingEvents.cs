using Iridium.Actors.Features.Events;
using static Iridium.Dashboard.Pages.Parts;

namespace Iridium.Dashboard.Pages;

/// <summary>The events that wait for their handlers, which Activity lists as queued runs.</summary>
internal static class WaitingEvents
{
    /// <summary>A notice counts only the oldest events. One that is held soon becomes one of them.</summary>
    private const int MaxCounted = 200;

    /// <summary>Keeps a notice short when events wait for many different reasons.</summary>
    private const int ShownReasons = 5;

    /// <summary>Lists those of the automation or the program that the address names, the oldest first.</summary>
    public static IAsyncEnumerable<LoggedEvent> ListAsync(Visit visit, long after) =>
        visit.Client.ListEventsAsync(
            QueryOf(visit) with
            {
                After = after,
                Waiting = true,
                OmitsData = true,
            },
            visit.Cancellation
        );

    /// <summary>Renders a notice that counts them by their reasons, unless all are on their way.</summary>
    public static async Task<Html> RenderNoticeAsync(Visit visit)
    {
        List<LoggedEvent> oldest = await ListAsync(visit, after: 0).Take(MaxCounted).ToListAsync(visit.Cancellation);
        DateTimeOffset overdue = DateTimeOffset.UtcNow.AddMinutes(-1);
        LoggedEvent[] held =
        [
            .. oldest.Where(one =>
                one.Reason is not (QueuedReason.OnItsWay or QueuedReason.Behind) || one.Time < overdue
            ),
        ];
        Html reasons = Each(held.CountBy(one => visit.Wording.OfQueued(one.Reason!)).Take(ShownReasons), same =>
            $"<li>{same.Value:N0} because {same.Key}</li>"
        );
        string count = $"{(oldest.Count == MaxCounted ? "At least " : "")}{Count(held.Length, "event")}";
        return When(
            held.Length > 0,
            $"""
            <div class="notice warn row" id="waiting"><div class="grow">
              <strong>{count} {(held.Length == 1 ? "waits" : "wait")}</strong><ul>{reasons}</ul></div>
              {LinkButton(visit.Link("activity", ("status", RunStatus.Queued)), "Show the events", "small")}</div>
            """
        );
    }

    /// <summary>Renders the button that discards all of an automation or a program, which only operators get.</summary>
    public static Html RenderDiscardButton(Visit visit)
    {
        EventQuery scope = QueryOf(visit);
        if (!visit.SeesCluster || !visit.Can(IridiumRoles.Operate) || (scope.Deployment ?? scope.Program) is null)
            return None;
        return Button(
            visit.Link("discard", ("automation", scope.Deployment), ("program", scope.Program)),
            T("Cancel all"),
            T("Cancel all of these queued runs, on every page? Their events are not handled."),
            "small danger"
        );
    }

    public static async Task<Html> DiscardAsync(Visit visit)
    {
        EventQuery query = QueryOf(visit) with { Id = visit.Text("id") };
        await visit.Client.DiscardEventsAsync(query, visit.Cancellation);
        return Done(query.Id is null ? H($"The queued runs were cancelled.") : H($"The run was cancelled."));
    }

    private static EventQuery QueryOf(Visit visit) =>
        new() { Deployment = visit.Text("automation"), Program = visit.Text("program") };
}
