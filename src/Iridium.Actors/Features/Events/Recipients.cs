namespace Iridium.Actors.Features.Events;

/// <summary>A run that a handler has for a logged event, and that no other has replaced.</summary>
/// <param name="HasStarted">Whether its handler may have had an effect.</param>
internal sealed record PastRun(long Number, string Program, string Handler, RunStatus Status, bool HasStarted)
{
    public long? Instance { get; init; }

    /// <summary>Whether it has failed, and holds the events and timers of its instance.</summary>
    public bool HoldsEvents { get; init; }

    /// <summary>The position of the first event that it holds, and that is not older than its own.</summary>
    public long? NextPosition { get; init; }

    /// <summary>Whether it has ended without giving the event to its handler.</summary>
    public bool IsMissed => Status is RunStatus.Skipped or RunStatus.Cancelled && !HasStarted;
}

/// <summary>A handler that gets a logged event.</summary>
/// <param name="Replaced">The run whose place it takes; null if the handler is new to the event.</param>
internal sealed record Choice(EventRoute Route, PastRun? Replaced)
{
    /// <summary>Whether it closes a failure that holds events and timers. Those must still come after it.</summary>
    public bool KeepsPlace => Replaced is { HoldsEvents: true } && Replaced.Program == Route.Target;
}

/// <summary>Decides which handlers have had an event, for its turn and for its redelivery. It is pure.</summary>
internal static class Recipients
{
    /// <summary>Returns the run of each handler that says what has become of an event, in the source's order.</summary>
    /// <remarks>
    /// A discarded repetition does not undo a success. Numbers do not give the order, because a repair adds a later
    /// run, and an import begins with the queued ones. Indexes shift, so the version with most of them decides.
    /// </remarks>
    /// <param name="versions">The names of the handlers in the deployment's latest versions, the newest first.</param>
    public static PastRun[] Of(IEnumerable<PastRun> runs, List<string[]> versions) =>
        [
            .. from run in runs
            group run by run.Handler into same
            let fullest = versions.OrderByDescending(names => names.Intersect(runs.Select(one => one.Handler)).Count())
            orderby fullest.Select(names => Array.IndexOf(names, same.Key)).FirstOrDefault(index => index >= 0)
            select same.MaxBy(run => (run.Status == RunStatus.Queued, !run.IsMissed, run.Number)),
        ];

    /// <summary>Gives open runs to the present handlers, and adds the handlers that are new.</summary>
    /// <remarks>
    /// New names are paired with those of their form that are gone, in the order of the source. If a handler that has
    /// had the event is gone, any other name can be that handler. It then gets the event only if that would otherwise
    /// be lost: in place of a queued run, or of one that was cancelled or has failed under the same name.
    /// </remarks>
    /// <param name="wanted">The handlers that would get a new event.</param>
    /// <param name="runs">A result of <see cref="Of"/>.</param>
    /// <param name="isOpen">Whether a run may be replaced. The handler of any other does not get the event.</param>
    public static List<Choice> Choose(EventRoute[] wanted, PastRun[] runs, Predicate<PastRun> isOpen)
    {
        PastRun[] gone = FindGone(wanted, runs, isOpen);
        bool mayRepeat = !Array.TrueForAll(gone, isOpen);
        List<Choice> chosen = [];
        foreach (EventRoute route in wanted)
        {
            PastRun? own = Array.Find(runs, run => run.Handler == route.Function);
            PastRun? former = own ?? FindRenamed(route);
            bool isSafe = !mayRepeat || former?.Status == RunStatus.Queued || own is { Status: not RunStatus.Skipped };
            if (isSafe && (former is null || isOpen(former)))
                chosen.Add(new Choice(route, former));
        }
        return chosen;

        PastRun? FindRenamed(EventRoute route)
        {
            PastRun[] old = Array.FindAll(gone, run => EventNames.IsOwnName(run.Program) == route.IsPlain);
            EventRoute[] added = Array.FindAll(wanted, one =>
                one.IsPlain == route.IsPlain && runs.All(run => run.Handler != one.Function)
            );
            // An instance starts its handlers in order, so if the numbers differ, the last names have not run yet.
            return old.ElementAtOrDefault(Array.IndexOf(added, route) + (mayRepeat ? old.Length - added.Length : 0));
        }
    }

    /// <summary>Returns the handlers that get an event from a redelivery.</summary>
    public static Choice[] Redeliver(EventRoute[] wanted, PastRun[] runs, RedeliveryScope scope)
    {
        // While one of its runs needs a repair, or is being repaired, the others do not repeat their effects.
        bool repeatsAll =
            scope is { Event: not null, Run: null, Calls: 0, IsBeingRepaired: false }
            && runs.All(run => IsDone(run) && run.Number <= scope.LastRun);
        List<Choice> chosen = Choose(wanted, runs, IsOpen);
        // What is left has changed its form too, or is the run of an instance that stayed behind. Unless that is
        // replaced instead of the skipped one, its failure stays open.
        PastRun[] gone = FindGone(wanted, runs, IsOpen);
        foreach (PastRun left in gone.Where(run => IsOpen(run) && chosen.All(one => one.Replaced != run)).ToArray())
        {
            int index = chosen.FindIndex(one =>
                one.Replaced is not { } run
                || (WasRerouted(run, runs) && run.Number < left.Number && left.Status != RunStatus.Skipped)
            );
            if (index >= 0)
                chosen[index] = chosen[index] with { Replaced = left };
        }
        // A handler that was added does not make an event new.
        return [.. chosen.Where(one => one.Replaced is not null || (runs is [] && scope.Run is null))];

        bool IsOpen(PastRun run) =>
            (scope.Run ?? run.Number) == run.Number
            && (
                run.IsMissed
                || (run.Status is RunStatus.Failed or RunStatus.Cancelled && run.Number <= scope.LastRun)
                || repeatsAll
            );

        static bool IsDone(PastRun run) =>
            run.Status is RunStatus.Succeeded or RunStatus.Dismissed or RunStatus.Skipped;
    }

    /// <summary>Returns the runs whose handlers have been renamed or removed.</summary>
    /// <remarks>A queued run that is not open finds its present name in its own turn.</remarks>
    private static PastRun[] FindGone(EventRoute[] wanted, PastRun[] runs, Predicate<PastRun> isOpen) =>
        Array.FindAll(runs, run =>
            wanted.All(route => route.Function != run.Handler)
            && (run.Status == RunStatus.Queued ? isOpen(run) : !WasRerouted(run, runs))
        );

    /// <summary>Returns whether an instance that stayed behind may have got a run in place of a skipped one.</summary>
    private static bool WasRerouted(PastRun run, PastRun[] runs) =>
        run is { Status: RunStatus.Skipped, HasStarted: false }
        && runs.Any(other => other.Number > run.Number && other.Status != RunStatus.Skipped);
}
