namespace Iridium.Actors.Features.Events;

/// <summary>A run that a deployment has for a logged event, and that no other has replaced.</summary>
/// <param name="HasStarted">Whether its handler may have had an effect.</param>
internal sealed record PastRun(long Number, string Program, string Handler, RunStatus Status, bool HasStarted)
{
    public long? Instance { get; init; }

    /// <summary>Whether it has failed, and holds the events and timers of its instance.</summary>
    public bool HoldsEvents { get; init; }

    /// <summary>The position of the first event that it holds, and that is not older than its own.</summary>
    public long? NextPosition { get; init; }
}

/// <summary>A delivery of a logged event to one handler.</summary>
/// <param name="Replaced">The run whose place it takes; null if the deployment has missed the event.</param>
internal sealed record Redelivery(EventRoute Route, PastRun? Replaced)
{
    /// <summary>Whether it closes a failure that holds events and timers. Those must still come after it.</summary>
    public bool KeepsPlace => Replaced is { HoldsEvents: true } && Replaced.Program == Route.Target;
}

/// <summary>Decides which handlers get a logged event. It is pure.</summary>
internal static class RedeliveryRules
{
    /// <param name="wanted">The handlers that would get a new event.</param>
    public static Redelivery[] Choose(EventRoute[] wanted, PastRun[] runs, RedeliveryScope scope)
    {
        if (runs.Length == 0)
            return scope.Run is null ? [.. wanted.Select(route => new Redelivery(route, Replaced: null))] : [];
        // A run that has succeeded keeps that status when it is repeated.
        runs = Array.FindAll(runs, run => run.Status != RunStatus.Succeeded || !WasRepeated(run));
        // While one of its runs needs a repair, or is being repaired, the others do not repeat their effects.
        bool repeatsAll =
            scope is { Event: not null, Run: null, Calls: 0, IsBeingRepaired: false }
            && runs.All(run => IsDone(run) && run.Number <= scope.LastRun);
        HashSet<string> served = [.. runs.Where(run => !IsOpen(run)).Select(run => run.Handler)];
        // If a handler that has had the event is gone, any other name can be that handler, as after a rollback.
        // A queued run keeps a former name until its turn.
        bool mayRepeat = runs.Any(run => run.Status != RunStatus.Queued && !IsOpen(run) && !IsWanted(run.Handler));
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
            (scope.Run ?? run.Number) == run.Number
            && (
                run is { Status: RunStatus.Skipped or RunStatus.Cancelled, HasStarted: false }
                || (run.Status is RunStatus.Failed or RunStatus.Cancelled && run.Number <= scope.LastRun)
                || repeatsAll
            );

        bool WasRepeated(PastRun run) => runs.Any(other => other.Number > run.Number && other.Handler == run.Handler);

        static bool IsDone(PastRun run) =>
            run.Status is RunStatus.Succeeded or RunStatus.Dismissed or RunStatus.Skipped;

        // A rename skips the run of a waiting event, and adds one for the new name.
        bool WasRerouted(PastRun run) =>
            run.Status == RunStatus.Skipped
            && runs.Any(other => other.Number > run.Number && other.Status != RunStatus.Skipped);
    }
}
