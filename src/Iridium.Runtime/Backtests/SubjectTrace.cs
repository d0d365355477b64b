using System.Collections.Immutable;
using Iridium.Palladium.Exchange;
using Iridium.Runtime.Protocol;

namespace Iridium.Runtime.Backtests;

/// <param name="Step">Its index in the timeline.</param>
internal sealed record TracedEffect(DateTimeOffset At, Guid Request, string Function, int Step);

/// <param name="Trigger">Identifies its event in both versions; empty for a timer or a background task.</param>
internal sealed record TracedFailure(DateTimeOffset At, string Trigger, Failed Cause, DraftFailure Description);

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

    /// <summary>Returns whether it has an effect that the other version is known not to have in its place.</summary>
    public bool DepartsFrom(SubjectTrace? other)
    {
        int equal = Effects
            .Zip(other?.Effects ?? [])
            .TakeWhile(pair => (pair.First.At, pair.First.Request) == (pair.Second.At, pair.Second.Request))
            .Count();
        return equal < Effects.Count && (equal < other?.Effects.Count || !(Effects[equal].At >= other?.StoppedAt));
    }

    public VersionOutcome ToOutcome(SubjectTrace? other, bool hasSteps) =>
        new(
            Steps.Count(step => step.Kind == BacktestStepKind.Run),
            Failures.Count,
            StoppedAt is not null,
            SawToday,
            [.. Effects.CountBy(effect => effect.Function).Select(count => (count.Key, count.Value))],
            hasSteps ? Excerpt(MarkDifferences(other), other?.MarkDifferences(this) ?? []) : []
        );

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
            from == to ? [] : [new(steps[from].At, BacktestStepKind.Omitted, $"{to - from} more")];
    }

    private List<BacktestStep> MarkDifferences(SubjectTrace? other)
    {
        List<BacktestStep> steps = [.. Steps];
        if (other is null)
            return steps;
        var unmatched = other.Effects.CountBy(effect => (effect.At, effect.Request)).ToDictionary();
        foreach (TracedEffect effect in Effects.Where(effect => !(effect.At > other.StoppedAt)))
        {
            int count = unmatched.GetValueOrDefault((effect.At, effect.Request));
            unmatched[(effect.At, effect.Request)] = count - 1;
            steps[effect.Step] = steps[effect.Step] with { Differs = count <= 0 };
        }
        return steps;
    }
}
