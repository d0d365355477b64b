using Iridium.Actors.Features.Schedules;
using Iridium.Palladium.Code;

namespace Iridium.Actors.Features.Events;

/// <summary>A run that a deployment has for a logged event, and that no other has replaced.</summary>
/// <param name="HasStarted">Whether its handler may have had an effect.</param>
internal sealed record PastRun(long Number, string Program, string Handler, RunStatus Status, bool HasStarted)
{
    public long Key { get; init; }

    public long? Instance { get; init; }

    /// <summary>Whether it has failed, and later events wait for its instance.</summary>
    public bool PrecedesWaiting { get; init; }

    /// <summary>Whether it has failed, and only earlier events wait for its instance.</summary>
    public bool FollowsWaiting { get; init; }

    /// <summary>If it has failed and its instance has not ended, how many open failures that has.</summary>
    public long OpenFailures { get; init; }
}

/// <summary>A delivery of a logged event to one handler.</summary>
/// <param name="Replaced">The run whose place it takes; null if the deployment has missed the event.</param>
internal sealed record Redelivery(EventRoute Route, PastRun? Replaced)
{
    /// <summary>Whether it must pass a failure or the events that it holds, which a row in the inbox cannot.</summary>
    public bool PassesInbox { get; init; }

    /// <summary>Whether it closes a failure that can hold timers. Those must still wait for the event.</summary>
    public bool KeepsTime => !Route.IsPlain && Replaced is { OpenFailures: > 0 };
}

/// <summary>Decides which handlers get a logged event. It is pure.</summary>
internal static class RedeliveryRules
{
    /// <summary>Returns the handler of a name, or the only one that has not had the event, or null.</summary>
    /// <param name="runs">The runs that the deployment has for the event.</param>
    public static string? FindSuccessor(
        string function,
        Handler[] handlers,
        IReadOnlyList<RunCause> runs,
        ScheduleState[] schedules
    )
    {
        if (runs.Count == 0 || handlers.Any(one => one.Function == function))
            return function;
        // All schedules have one type of event, so the type would also match an unrelated one.
        if (runs[0].EventType == EventNames.ScheduleType)
        {
            string? renamed = ScheduleState.FindName(schedules, function);
            return handlers.Any(one => one.Function == renamed) ? renamed : null;
        }
        IEnumerable<string> subscribed =
            from one in handlers
            where EventNames.Matches(one.Pattern, runs[0].EventType)
            select one.Function;
        return subscribed.Except(runs.Select(run => run.Function)).ToArray() is [var only] ? only : null;
    }

    /// <summary>Marks the deliveries that pass the inbox, in a page that is in the log's order.</summary>
    /// <remarks>
    /// A failed serial event stays ahead of the events that it holds. It also passes the failures that stay open, which
    /// would hold it. But it waits for those to be closed if it would otherwise overtake an earlier event.
    /// </remarks>
    public static List<ExaminedEvent> MarkPassing(List<ExaminedEvent> page)
    {
        ILookup<long?, PastRun> closed = page.SelectMany(logged => logged.Deliveries)
            .Select(delivery => delivery.Replaced!)
            .Where(run => run is { Status: RunStatus.Failed })
            .ToLookup(run => run.Instance);
        HashSet<string> queuedTargets = [];
        List<ExaminedEvent> marked = [];
        foreach (ExaminedEvent logged in page)
        {
            Redelivery[] deliveries = [.. logged.Deliveries.Select(one => one with { PassesInbox = Passes(one) })];
            queuedTargets.UnionWith(deliveries.Where(one => !one.PassesInbox).Select(one => one.Route.Target));
            marked.Add(logged with { Deliveries = deliveries });
        }
        return marked;

        bool Passes(Redelivery delivery)
        {
            if (delivery is not { Route: { IsSerial: true, IsPlain: false }, Replaced: { } run })
                return false;
            bool leavesFailures = run.OpenFailures > closed[run.Instance].Count();
            bool followsEarlier = run.FollowsWaiting || queuedTargets.Contains(delivery.Route.Target);
            return run.PrecedesWaiting || (leavesFailures && !followsEarlier);
        }
    }

    /// <param name="wanted">The handlers that would get a new event.</param>
    /// <param name="lastFailed">The highest number of a failed run that starts anew; 0 for none.</param>
    public static Redelivery[] Choose(EventRoute[] wanted, PastRun[] runs, long lastFailed)
    {
        if (runs.Length == 0)
            return [.. wanted.Select(route => new Redelivery(route, Replaced: null))];
        HashSet<string> served = [.. runs.Where(run => !IsOpen(run)).Select(run => run.Handler)];
        // If a handler that has had the event is gone, any other name can be that handler, as after a rollback.
        bool mayRepeat = !served.All(IsWanted);
        List<PastRun> open = [.. runs.Where(run => !served.Contains(run.Handler))];
        List<PastRun> renamed = open.FindAll(run => !mayRepeat && !IsWanted(run.Handler) && !WasRerouted(run));
        List<Redelivery> chosen = [];
        foreach (EventRoute route in wanted.Where(route => !served.Contains(route.Function)))
        {
            PastRun? replaced = open.FindLast(run => run.Handler == route.Function)
                ?? renamed.Find(run => EventNames.IsOwnName(run.Program) == route.IsPlain)
                ?? renamed.FirstOrDefault();
            if (replaced is null || (mayRepeat && replaced.Status == RunStatus.Skipped))
                continue;
            renamed.RemoveAll(run => run.Handler == replaced.Handler);
            chosen.Add(new Redelivery(route, replaced));
        }
        // An instance that stayed behind had a run under the old name in place of the skipped one. Unless that run is
        // replaced, its name counts as served and its failure stays open.
        foreach (PastRun own in renamed.Where(run => run.Status != RunStatus.Skipped))
        {
            int index = chosen.FindIndex(one => WasRerouted(one.Replaced!) && one.Replaced!.Number < own.Number);
            if (index >= 0)
                chosen[index] = chosen[index] with { Replaced = own };
        }
        return [.. chosen];

        bool IsWanted(string handler) => wanted.Any(route => route.Function == handler);

        bool IsOpen(PastRun run) =>
            run is { Status: RunStatus.Skipped or RunStatus.Cancelled, HasStarted: false }
            || (run.Status == RunStatus.Failed && run.Number <= lastFailed);

        // A rename skips the run of a waiting event, and adds one for the new name.
        bool WasRerouted(PastRun run) =>
            run.Status == RunStatus.Skipped
            && runs.Any(other => other.Number > run.Number && other.Status != RunStatus.Skipped);
    }
}
