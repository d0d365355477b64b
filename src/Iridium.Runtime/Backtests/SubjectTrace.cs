using System.Collections.Immutable;
using Iridium.Palladium.Exchange;
using Iridium.Runtime.Protocol;

namespace Iridium.Runtime.Backtests;

/// <param name="Step">Its index in the timeline.</param>
/// <param name="Arguments">A hash and a preview of each, by name. An answer is one without a name.</param>
/// <param name="Ask">Identifies the ask that it answers; null for a request.</param>
internal sealed record TracedEffect(
    DateTimeOffset At,
    bool IsAhead,
    Guid Request,
    string Function,
    int Step,
    Dictionary<string, (ulong Hash, string Text)> Arguments,
    string? Ask
);

/// <param name="Trigger">Identifies its event in both versions; empty for a timer or a background task.</param>
internal sealed record TracedFailure(DateTimeOffset At, string Trigger, Failed Cause, DraftFailure Description)
{
    public bool IsAsk { get; init; }

    public bool IsAhead => Description.Excuse == Excuse.Ahead;
}

/// <summary>What one version does for one subject, and the recorded answers that it has left.</summary>
internal sealed class SubjectTrace(SubjectHistory history)
{
    /// <summary>The steps of a timeline that a person is shown.</summary>
    public const int MaxShown = 60;

    private readonly List<RecordedAnswer> _taken = [];
    private readonly Dictionary<Guid, List<RecordedAnswer>> _left = history
        .Answers.GroupBy(answer => answer.Request)
        .ToDictionary(equal => equal.Key, equal => equal.ToList());

    public SubjectHistory History => history;

    public Dictionary<Guid, HostResultData> Today { get; } =
        history.Today.DistinctBy(one => one.Request).ToDictionary();

    public List<BacktestStep> Steps { get; } = [];

    public List<TracedEffect> Effects { get; } = [];

    public List<TracedFailure> Failures { get; } = [];

    /// <summary>How often it has published each event, which makes the ids of equal ones differ.</summary>
    public Dictionary<Guid, int> Published { get; } = [];

    /// <summary>The real calls whose errors a copy was given, with that copy and the time.</summary>
    public Dictionary<Guid, (string Program, DateTimeOffset At)> Outages { get; } = [];

    public bool SawToday { get; set; }

    /// <summary>When it became inconclusive; otherwise null.</summary>
    public DateTimeOffset? StoppedAt { get; set; }

    /// <summary>Whether a limit has stopped it, so that the other version may have had more time.</summary>
    public bool IsCut { get; set; }

    /// <summary>The history, with its answers in the order in which this version has asked for them.</summary>
    public SubjectHistory Reordered => history with { Answers = [.. _taken, .. _left.Values.SelectMany(left => left)] };

    /// <summary>Takes the next answer to a request; null if there is none.</summary>
    /// <param name="run">
    /// Prefers the answers of this run. Plain handlers run side by side, so no journal says which of two asked first.
    /// </param>
    public RecordedAnswer? Take(Guid request, string? run)
    {
        if (_left.GetValueOrDefault(request) is not [_, ..] left)
            return null;
        int index = run is null ? 0 : Math.Max(0, left.FindIndex(answer => answer.Run == run));
        _taken.Add(left[index]);
        left.RemoveAt(index);
        return _taken[^1];
    }

    /// <summary>Returns whether it was not cut before a time. The versions are compared as far as both reach.</summary>
    public bool Reaches(DateTimeOffset time) => !(IsCut && time > StoppedAt);

    public void Mark(List<TracedEffect> different, SubjectTrace? other)
    {
        foreach (TracedEffect effect in different.Where(effect => other is not null && !(effect.At > other.StoppedAt)))
            Steps[effect.Step] = Steps[effect.Step] with { Differs = true };
    }

    /// <summary>Counts either the past or what lies ahead. Only the past's outcome has the timeline.</summary>
    public VersionOutcome ToOutcome(SubjectTrace? other, bool isAhead, bool hasSteps = false)
    {
        // An hourly and a daily schedule would have equal counts if each were counted up to its own limit.
        bool IsCounted(BacktestStep step) => step.IsAhead == isAhead && !(isAhead && other?.Reaches(step.At) == false);
        return new(
            Steps.Count(step => step.Kind == BacktestStepKind.Run && IsCounted(step)),
            Failures.Count(failure => failure.IsAhead == isAhead),
            StoppedAt is not null && Steps[^1].IsAhead == isAhead,
            SawToday,
            [
                .. Effects
                    .Where(effect => IsCounted(Steps[effect.Step]))
                    .CountBy(effect => effect.Function)
                    .Select(count => (count.Key, count.Value)),
            ],
            hasSteps ? Excerpt(Steps, other?.Steps ?? []) : []
        );
    }

    /// <summary>Cuts a long timeline to the part around the first remarkable step of either version.</summary>
    private static ImmutableArray<BacktestStep> Excerpt(List<BacktestStep> steps, List<BacktestStep> others)
    {
        if (steps.Count <= MaxShown)
            return [.. steps];
        DateTimeOffset? first = steps
            .Concat(others)
            .Where(step => step.Differs || step.Kind is BacktestStepKind.Failure or BacktestStepKind.Inconclusive)
            .Min(step => (DateTimeOffset?)step.At);
        int start = Math.Clamp(steps.Count(step => step.At < first) - MaxShown / 4, 0, steps.Count - MaxShown);
        return [.. Omit(0, start), .. steps.Slice(start, MaxShown), .. Omit(start + MaxShown, steps.Count)];

        BacktestStep[] Omit(int from, int to) =>
            from == to ? [] : [new(steps[from].At, BacktestStepKind.Omitted, $"{to - from} more", steps[from].IsAhead)];
    }
}
