using Iridium.Simulator.World;

namespace Iridium.Simulator.Model;

/// <summary>One thing that a handler does. Each has an effect of its name.</summary>
internal enum Chore
{
    Sleep,

    /// <summary>Awaits a host function behind a rate limit.</summary>
    Limited,

    /// <summary>Awaits a function of another deployment, which is disabled now and then.</summary>
    Call,

    /// <summary>Makes a request that gets 503 until the service is repaired.</summary>
    Fail,

    /// <summary>Awaits a task that it has cancelled, until the service is repaired.</summary>
    Stray,

    /// <summary>Makes a request to a forbidden host, until a deploy corrects that.</summary>
    Unsent,

    // The effects of these can follow the end of the handler.
    Send,
    FailingSend,
    Timer,
    FailingTimer,
    TimerToOther,

    /// <summary>Calls <c>end(me())</c>.</summary>
    End,
}

/// <summary>An event that lists what its handler does, and the rules that hold between its runs and effects.</summary>
/// <remarks>
/// Unlike a <see cref="Subject"/>, it predicts nothing, so any operations can race. The handler draws a number when it
/// starts. A retry keeps that, and a redelivery draws another.
/// </remarks>
internal sealed record Booking(string Id, Form Form, Chore[] Chores)
{
    /// <summary>Whether a restore may have taken its instance back, so that a run repeats or drops a step.</summary>
    public bool IsRestored { get; set; }

    /// <summary>Whether anyone has stopped a program that works for it.</summary>
    public bool MayBeCancelled { get; set; }

    /// <summary>Returns the rules that it breaks, if the system is at rest.</summary>
    /// <param name="history">The versions of each run of its tenant.</param>
    public IEnumerable<string> Audit(RunVersion[][] history, IEnumerable<Effect> all)
    {
        RunVersion[][] runs = [.. history.Where(run => Mentions(run, Id))];
        RunVersion[][] handlers = [.. runs.Where(run => run[^1].Handler is not null)];
        Effect[] effects = [.. all.Where(effect => effect.Item == Id)];
        ILookup<string, double> draws = effects.ToLookup(effect => effect.What, effect => effect.Draw);

        foreach (RunVersion run in runs.SelectMany(run => run).Where(run => run.Status == RunStatus.Cancelled))
        {
            if (IsTakenBack(run) ? !WasRetried(run.Program) : !MayBeCancelled || run.Outcome is "")
                yield return $"A run is cancelled only if someone has stopped it, and says who, but {run}";
        }
        foreach (var same in effects.GroupBy(effect => (effect.What, effect.Draw)))
        {
            // A deletion takes with it the proof that a send has arrived, and a redelivery then repeats that send.
            bool wasInDoubt = runs.Any(run =>
                Mentions(run, $"{same.First()}'")
                && run.Any(one => one.Outcome.StartsWith("It may have run.", StringComparison.Ordinal))
            );
            if (same.Count() > 1 && !IsRestored && !wasInDoubt)
                yield return $"A retry repeats no effect, but '{same.First()}' has happened twice";
        }
        if (
            draws["starts"].Distinct().Count() > 1 + Count(RunStatus.Failed) + Count(RunStatus.Cancelled)
            && !IsRestored
        )
            yield return $"Only a run that has failed or was cancelled has a successor, but {Id} has started again";
        if (draws["requests"].Except(draws[$"{Chore.Limited}"]).Any() && !IsRestored)
            yield return $"A request that waits for a rate limit is made, but that of {Id} never was";
        // A restore excuses repeated steps, but not those of a run that had ended.
        if (handlers.Max(run => (TimeSpan?)run[^1].At) is { } end && effects.Any(one => IsLate(one, end)))
            yield return $"A handler has no effect after its last run has ended, but that of {Id} has";

        double[] returned = [.. draws["returns"].Distinct()];
        int succeeded = Count(RunStatus.Succeeded);
        if (returned.Length < succeeded || (returned.Length > succeeded + Count(RunStatus.Cancelled) && !IsRestored))
            yield return $"A run that returns succeeds, but {returned.Length} of {Id} did, and {succeeded} have";
        foreach (Chore chore in succeeded > 0 && returned.Length > 0 ? Chores : [])
        {
            RunVersion[] own = [.. runs.Where(run => Mentions(run, $"{Id} {chore}'")).Select(run => run[^1])];
            bool isTimer = chore is Chore.Timer or Chore.FailingTimer or Chore.TimerToOther;
            bool isExcused = own.Any(run =>
                run.Status is RunStatus.Cancelled or RunStatus.Dismissed && !IsTakenBack(run)
            );
            if (!draws[$"{chore}"].Contains(returned[^1]) && !(isExcused && chore >= Chore.Send))
                yield return $"A succeeded run has all of its effects, but no run says why '{Id} {chore}' is missing";
            if (isTimer && !own.Any(run => run.HasEvent))
                yield return $"A timer is a run of the event that has set it, but '{Id} {chore}' is not";
        }

        // A retry rewinds its whole instance, and so also the handler of another event that overlaps the failed one.
        bool WasRetried(string program) =>
            history.SelectMany(run => run).Any(run => run.Program == program && run.Status == RunStatus.Retried);

        // A redelivery can use a row again, so this counts how often a run has got a status.
        int Count(RunStatus status) =>
            handlers.Sum(run =>
                run.Where((one, index) => one.Status == status && (index == 0 || run[index - 1].Status != status))
                    .Count()
            );
    }

    /// <summary>A retry can continue before the point at which a timer was set, and must then set it again.</summary>
    private static bool IsTakenBack(RunVersion run) =>
        run is { Handler: null, Outcome: "A retry has taken back its timer." };

    private static bool IsLate(Effect effect, TimeSpan end) =>
        effect.What == "returns" && effect.RequestedBy > end + TimeSpan.FromSeconds(1);

    private static bool Mentions(RunVersion[] run, string text) =>
        run.Any(one => one.Input.Contains(text, StringComparison.Ordinal));
}
