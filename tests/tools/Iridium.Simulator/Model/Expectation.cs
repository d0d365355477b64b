namespace Iridium.Simulator.Model;

/// <summary>All states that a subject can be in, given the operations and what has been seen of it.</summary>
/// <remarks>
/// An operation takes effect at some moment before it returns. If a deploy races with an event, the states before and
/// after the event's start both get the deploy, and the next observation decides between them.
/// </remarks>
internal sealed class Expectation(Subject initial)
{
    /// <summary>Only a look at the runs rules states out. Without one, a seed can compute for minutes.</summary>
    public const int MaxStates = 100;

    public List<Subject> States { get; private set; } = [initial];

    /// <param name="attempts">How often it was tried. Those that have failed may have taken effect too.</param>
    public void Apply(Func<Subject, Subject> operation, TimeSpan now, int attempts = 1)
    {
        States = [.. Reach(now).Select(operation).Distinct()];
        for (int attempt = 1; attempt < attempts; attempt++)
            States = [.. States.Union(Reach(now).Select(operation))];
    }

    /// <summary>Drops the states that lack an effect which has happened.</summary>
    /// <returns>False, without a change, if no state has them all.</returns>
    public bool TryAllow(string[] effects, TimeSpan now) =>
        TryKeep(Reach(now).FindAll(state => Subtract(effects, state.Effects) is []));

    /// <summary>Keeps the states that have exactly these facts, if nothing more must happen in one of them.</summary>
    public bool TrySettle(string[] facts, TimeSpan now)
    {
        List<Subject> matching = States.FindAll(state => Distance(state, facts) == 0);
        if (!matching.Exists(state => IsAtRest(state, now)))
            return false;
        States = matching.ConvertAll(state => state.BoundTimers(now));
        if (States.Count > MaxStates)
            MergeAmbiguities();
        return true;
    }

    /// <summary>Whether a timer has yet to fire. One that is overdue in a state may be held in another.</summary>
    public bool AwaitsTimer(TimeSpan now) =>
        States.Exists(state =>
            IsAtRest(state, now) && state.Runs.Any(run => run.Timer is not null && !(run.IsOfInstance && state.IsHeld))
        );

    /// <summary>Compares facts with the nearest state in which nothing more must happen.</summary>
    public string Explain(string[] facts, TimeSpan now)
    {
        Subject nearest = Reach(now).Where(state => IsAtRest(state, now)).MinBy(state => Distance(state, facts))!;
        return $"Missing: {Subtract(nearest.Facts, facts)}. Unexpected: {Subtract(facts, nearest.Facts)}.";
    }

    private static bool IsAtRest(Subject state, TimeSpan now) => !Steps.Of(state, now).Any(step => step.IsRequired);

    private static int Distance(Subject state, string[] facts) =>
        Subtract(facts, state.Facts).Count + Subtract(state.Facts, facts).Count;

    /// <summary>Unlike <c>Except</c>, it keeps an effect that has happened once too often.</summary>
    private static Seq<string> Subtract(IEnumerable<string> facts, IEnumerable<string> others)
    {
        List<string> rest = [.. facts];
        foreach (string other in others)
            rest.Remove(other);
        return [.. rest];
    }

    /// <summary>Makes each finished event ambiguous in all states if it is so in one, which allows more.</summary>
    /// <remarks>No look at the runs tells those states apart, so each such event would multiply them.</remarks>
    private void MergeAmbiguities()
    {
        HashSet<string> ids =
        [
            .. States.SelectMany(state => state.Log).Where(one => one.IsAmbiguous).Select(one => one.Id),
        ];
        ids.ExceptWith(States.SelectMany(state => state.Waiting).Select(one => one.Event));
        States = [.. States.Select(state => ids.Aggregate(state, Blur)).Distinct()];

        static Subject Blur(Subject state, string id) =>
            state.Change(id, one => one with { IsAmbiguous = true, Changes = 2, Missed = "" });
    }

    private bool TryKeep(List<Subject> states)
    {
        if (states.Count > 0)
            States = states;
        return states.Count > 0;
    }

    private List<Subject> Reach(TimeSpan now)
    {
        HashSet<Subject> seen = [];
        List<Subject> reached = [.. States.Where(seen.Add)];
        for (int index = 0; index < reached.Count; index++)
            reached.AddRange(Steps.Of(reached[index], now).Select(step => step.Next).Where(seen.Add));
        return reached;
    }
}
