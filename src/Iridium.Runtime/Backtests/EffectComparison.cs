namespace Iridium.Runtime.Backtests;

/// <summary>Pairs the effects that two versions have for one subject, and says how each pair differs.</summary>
/// <param name="was">Null if there is no current version, so that each effect is new.</param>
internal sealed class EffectComparison(SubjectTrace? was, SubjectTrace now)
{
    private readonly List<TracedEffect> _before = [.. was?.Effects.Where(one => now.Reaches(one.At)) ?? []];
    private readonly List<TracedEffect> _after = [.. now.Effects.Where(one => was?.Reaches(one.At) != false)];

    /// <summary>Also marks the effects that differ in both timelines.</summary>
    public List<BacktestDifference> Run()
    {
        List<(TracedEffect Old, TracedEffect New)> equal = Pair(one => (one.Request, one.At));
        was?.Mark(_before, now);
        now.Mark(_after, was);
        // The closest likeness goes first. Otherwise, dropping the first of three mails would change the other two.
        List<(TracedEffect Old, TracedEffect New)> alike =
        [
            .. Pair(one => one.Request),
            .. Pair(one => (one.Function, one.At)),
            .. Pair(one => one.Function),
        ];
        (TracedEffect? lastOld, TracedEffect? lastNew) = equal.LastOrDefault();
        return
        [
            .. alike.SelectMany(pair => Compare(pair.Old, pair.New)),
            .. _after.Where(one => IsLacking(one, lastNew, was)).Select(one => OfSingle(one, isNew: true)),
            .. _before.Where(one => IsLacking(one, lastOld, now)).Select(one => OfSingle(one, isNew: false)),
            .. from pair in equal.Zip(equal.Skip(1))
            where pair.Second.Old.Step < pair.First.Old.Step
            select Of(DifferenceKind.Order, pair.Second.New),
        ];
    }

    /// <summary>A version that has become inconclusive could still have had the effect afterward.</summary>
    private static bool IsLacking(TracedEffect effect, TracedEffect? lastEqual, SubjectTrace? other) =>
        !(effect.At >= other?.StoppedAt) || effect.Step < lastEqual?.Step;

    private static BacktestDifference Of(DifferenceKind kind, TracedEffect effect, string parameter = "") =>
        new(kind, effect.IsAhead, effect.Function, parameter);

    /// <summary>Takes the effects that agree in a key out of both lists, in order.</summary>
    private List<(TracedEffect Old, TracedEffect New)> Pair<TKey>(Func<TracedEffect, TKey> keyOf)
    {
        var left = _before
            .GroupBy(one => (one.Ask, keyOf(one)))
            .ToDictionary(same => same.Key, same => new Queue<TracedEffect>(same));
        List<(TracedEffect Old, TracedEffect New)> pairs = [];
        foreach (TracedEffect effect in _after)
        {
            if (left.GetValueOrDefault((effect.Ask, keyOf(effect))) is { Count: > 0 } olds)
                pairs.Add((olds.Dequeue(), effect));
        }
        HashSet<TracedEffect> paired = [.. pairs.Select(pair => pair.Old), .. pairs.Select(pair => pair.New)];
        _before.RemoveAll(paired.Contains);
        _after.RemoveAll(paired.Contains);
        return pairs;
    }

    private BacktestDifference OfSingle(TracedEffect effect, bool isNew) =>
        effect.Ask is null ? Of(isNew ? DifferenceKind.Added : DifferenceKind.Removed, effect)
        : isNew ? OfValue(effect, "", "None", effect.Arguments[""].Text)
        : OfValue(effect, "", effect.Arguments[""].Text, "None");

    private IEnumerable<BacktestDifference> Compare(TracedEffect old, TracedEffect effect)
    {
        TimeSpan shift = (effect.At - old.At).Duration();
        BacktestDifference moved = Of(effect.At < old.At ? DifferenceKind.Earlier : DifferenceKind.Later, effect);
        if (shift > TimeSpan.Zero)
            yield return moved with
            {
                Least = shift,
                Most = shift,
            };
        if (old.Request == effect.Request)
            yield break;
        IEnumerable<BacktestDifference> named =
            from name in effect.Arguments.Keys.Union(old.Arguments.Keys)
            let before = old.Arguments.GetValueOrDefault(name, (Hash: 0UL, Text: "None"))
            let after = effect.Arguments.GetValueOrDefault(name, (Hash: 0UL, Text: "None"))
            where before.Hash != after.Hash
            select OfValue(effect, name, before.Text, after.Text);
        BacktestDifference unnamed = OfValue(effect, "", was!.Steps[old.Step].Text, now.Steps[effect.Step].Text);
        foreach (BacktestDifference difference in named.DefaultIfEmpty(unnamed))
            yield return difference;
    }

    private BacktestDifference OfValue(TracedEffect effect, string parameter, string before, string after) =>
        Of(effect.Ask is null ? DifferenceKind.Argument : DifferenceKind.Answer, effect, parameter) with
        {
            // A value can be hidden, or shortened before the place where it differs.
            Examples = before == after ? [] : [$"{now.History.Name}: {before} -> {after}"],
        };
}
