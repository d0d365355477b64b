namespace Iridium.Simulator.Model;

/// <param name="IsRequired">Whether it, or another step, must happen. Otherwise it only may.</param>
internal readonly record struct Step(Subject Next, bool IsRequired);

/// <summary>What can happen next to a subject without an operation. No fault adds to this.</summary>
internal static class Steps
{
    public static IEnumerable<Step> Of(Subject state, TimeSpan now)
    {
        // An active instance is upgraded at the deploy, and a passivated one when it is next used.
        if (state.Instance is not null)
            yield return new(state with { Instance = state.Ready }, IsRequired: false);
        if (state.IsPaused)
            yield break;
        Delivery? first = state.Waiting.FirstOrDefault(one => one.IsInLine || InInstance(state, one).Any());

        // An event creates its instance before its handler starts, so a discard or a deploy can come in between.
        // One that was on its way during a deploy does so even if its handler has become plain.
        if ((first is not null || state.Waiting.Any(one => one.IsStale)) && state.Instance is null)
            yield return new(state with { Instance = state.Ready }, IsRequired: false);
        foreach (Step step in state.Waiting.SelectMany(one => Deliver(state, one, first)))
            yield return step;

        // A timer never waits for an event that running code keeps from starting.
        bool isStuck = first is not null && MayBeBlocked(state, first);
        foreach (Run run in state.Runs.Where(run => run.Timer?.Earliest <= now))
        {
            Window due = run.Timer!.Value;
            if (!run.IsOfInstance || (!state.IsHeld && (isStuck || !HasEventBefore(due.Earliest))))
                yield return new(state.Fire(run), IsRequired: due.Latest < now);
        }

        TimeSpan? expiry = state.Instance?.UsedAt + state.Timing.Expiry - state.Timing.Skew;
        bool isInUse = state.Runs.Any(run =>
            run.IsOfInstance && (run.Timer is not null || run.Status == RunStatus.Failed)
        );
        if (expiry <= now && !isInUse && !HasEventBefore(expiry.Value))
            yield return new(state with { Instance = null }, IsRequired: false);

        bool HasEventBefore(TimeSpan deadline) =>
            state.Waiting.Any(one => one.IsInLine && one.Acknowledged.Latest < deadline);
    }

    private static IEnumerable<Step> Deliver(Subject state, Delivery delivery, Delivery? first)
    {
        bool isFirst = delivery == first;
        Event logged = state[delivery.Event];
        Handler[] deployed = state.HandlersOf(logged);
        Handler[] plain = [.. deployed.Where(one => one.IsPlain && IsOwed(state, delivery, one))];
        Handler[] ordered = [.. InInstance(state, delivery)];
        bool isHeldUp = state.IsHeld || state.Waiting.TakeWhile(one => one != delivery).Contains(first);
        bool mustStartPlain = !logged.IsAmbiguous && !(delivery.AwaitsSubject && isHeldUp);
        foreach (Handler handler in plain)
        {
            Subject started = Start(state, delivery, handler, isOfInstance: false);
            yield return new(started, mustStartPlain);
            if (KeepQueued(started) is { } kept)
                yield return kept;
        }

        // A plain handler's own instance can predate the deploy too. If it rejects that, its own handler runs.
        Seq<Handler> replaced = state.Deployed.IsRejected ? delivery.Replaced : [];
        foreach (Handler own in replaced.Where(one => IsOwed(state, delivery, one)))
            yield return new(Start(state, delivery, own, isOfInstance: false), IsRequired: false);

        // A timer that waits for a redelivered event also waits for those before it.
        TimeSpan earliest = state.Waiting.SkipWhile(one => one != delivery).Min(one => one.Acknowledged.Earliest);
        bool isAfterTimer = state.Runs.Any(run => run.IsOfInstance && run.Timer?.Latest < earliest);
        bool hasTurn = isFirst && !state.IsHeld && !isAfterTimer;
        bool mustGoOn = hasTurn && !MayBeBlocked(state, delivery);
        foreach (Handler handler in ordered.Take(logged.IsAmbiguous ? ordered.Length : 1))
        {
            if (!hasTurn || IsBlocked(state, handler))
                continue;
            Subject started = Start(state, delivery, handler, isOfInstance: true);
            yield return new(started, mustGoOn);
            bool hasPlainRun = state.Runs.Any(run => run.Event == logged.Id && !run.IsOfInstance);
            if (hasPlainRun && KeepQueued(started) is { } kept)
                yield return kept;
        }

        // An event that no handler wants any more is skipped, but not before its turn: a rollback can still come.
        bool isWanted = deployed.Any(one => IsOwed(state, delivery, one) && !one.IsPlain);
        bool isDone =
            plain.Length == 0
            && (delivery.IsInLine ? hasTurn && ordered.Length == 0 : !isWanted || ordered.Length == 0);
        if (isDone || logged.IsAmbiguous)
            yield return new(state.Close(delivery), IsRequired: mustGoOn);
        if (isDone && hasTurn)
            yield return new(state.Close(delivery) with { Instance = state.Ready }, IsRequired: false);

        // The handlers of an instance that stays behind get runs, which a redelivery repeats if they never start.
        if (isFirst && state.Ready.Release != state.Deployed)
        {
            string owed = Subject.Set(delivery.Purposes.Concat(ordered.Select(one => one.Purpose)));
            Seq<Delivery> waiting = state.Waiting.Change(one => one == delivery, one => one with { Purposes = owed });
            yield return new(state with { Waiting = waiting }, IsRequired: false);
        }

        // To an event, an instance that stays behind is like a rollback.
        int changes = Subject.CountChanges(deployed, state.Ready.Release.For(logged));
        if (
            state.Ready.Release != state.Deployed
            && logged.Purposes.Length > 1
            && changes > 0
            && changes + logged.Changes > 1
        )
            yield return new(state.Change(logged.Id, one => one with { IsAmbiguous = true }), IsRequired: false);

        // A handler with another name and form can be a new one, so the old one's run stays queued until its turn.
        Step? KeepQueued(Subject started)
        {
            if (!delivery.IsStale || logged.Changes != 2 || started.Waiting.Count == state.Waiting.Count)
                return null;
            Seq<Delivery> kept = state.Waiting.Change(one => one == delivery, one => one with { Purposes = "" });
            return new(started with { Waiting = kept }, IsRequired: false);
        }
    }

    /// <summary>Returns the handlers that the instance has yet to run, which are those of its own version.</summary>
    private static IEnumerable<Handler> InInstance(Subject state, Delivery delivery)
    {
        Event logged = state[delivery.Event];
        Handler[] deployed = state.HandlersOf(logged);
        return state
            .Ready.Release.For(logged)
            .Where(own =>
                deployed.FirstOrDefault(one => one.Purpose == own.Purpose) switch
                {
                    { IsPlain: true } when !logged.IsAmbiguous => false,
                    { IsPlain: false } => IsOwed(state, delivery, own),
                    // A plain handler that is gone can be taken for a new one, of another name and form.
                    _ => (!own.IsPlain || logged.IsAmbiguous)
                        && IsOwed(state, delivery with { Purposes = logged.Purposes }, own),
                }
            );
    }

    private static bool IsOwed(Subject state, Delivery delivery, Handler handler)
    {
        IEnumerable<Run> runs = state.Runs.Where(run => run.Event == delivery.Event);
        return state[delivery.Event].IsAmbiguous
            ? runs.All(run => run.Handler.Name != handler.Name)
            : delivery.Purposes.Contains(handler.Purpose) && runs.All(run => run.Handler.Purpose != handler.Purpose);
    }

    private static IEnumerable<Handler> RunningSerially(Subject state) =>
        from run in state.Runs
        where run is { IsSerial: true, Status: RunStatus.Waiting }
        select run.Handler;

    /// <summary>A serial handler gets one event at a time, under any name.</summary>
    private static bool IsBlocked(Subject state, Handler next) =>
        next.Form == Form.Serial && RunningSerially(state).Any(one => one.Purpose == next.Purpose && !one.IsPlain);

    /// <summary>A running serial handler that a deploy has changed can be taken for any other.</summary>
    private static bool MayBeBlocked(Subject state, Delivery delivery) =>
        RunningSerially(state)
            .Any(running =>
                InInstance(state, delivery).FirstOrDefault()?.Purpose == running.Purpose
                || !state.Ready.Release.Handlers.Contains(running)
                || state[delivery.Event].IsAmbiguous
            );

    private static Subject Start(Subject state, Delivery delivery, Handler handler, bool isOfInstance)
    {
        Event logged = state[delivery.Event];
        Delivery rest = delivery with { Purposes = Subject.Set(delivery.Purposes.Except([handler.Purpose])) };
        if (isOfInstance)
            rest = rest with { IsInLine = delivery.IsInLine && InInstance(state, delivery).Count() > 1 };
        Subject next = state.Start(logged, handler, isOfInstance, delivery.Acknowledged) with
        {
            Waiting = state.Waiting.Change(one => one == delivery, _ => rest),
        };
        int changes = isOfInstance
            ? Subject.CountChanges(state.HandlersOf(logged), state.Ready.Release.For(logged))
            : 0;
        next = next.NoteChanges(logged.Id, changes);
        bool isDone = rest.Purposes is "" && !logged.IsAmbiguous && state.Ready.Release == state.Deployed;
        // The handlers that an instance lacks are skipped, even if its own one ends it.
        bool skipsRest =
            isOfInstance
            && !logged.IsAmbiguous
            && state.Ready.Release != state.Deployed
            && InInstance(state, delivery).Count() == 1
            && !state.HandlersOf(logged).Any(one => one.IsPlain && IsOwed(state, rest, one));
        return isDone || skipsRest ? next.Close(rest) : next;
    }
}
