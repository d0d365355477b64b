using System.Collections.Immutable;

namespace Iridium.Actors;

/// <summary>One way in which a draft differs from the current version, and how often it does.</summary>
/// <param name="Function">As in the counts of effects. It comes from untrusted code, and so does the parameter.</param>
/// <param name="Parameter">The one that gets another argument; empty if it has no name.</param>
internal sealed record BacktestDifference(DifferenceKind Kind, bool IsAhead, string Function, string Parameter)
{
    private const int MaxKinds = 20,
        MaxExamples = 5;

    public long Count { get; init; } = 1;

    /// <summary>For an answer, how many asks of its hook were tried.</summary>
    public long Asks { get; init; }

    /// <summary>How much earlier or later the calls are at least, and <see cref="Most"/> at most.</summary>
    public TimeSpan Least { get; init; }

    public TimeSpan Most { get; init; }

    /// <summary>Each has a subject, the current version's value and the draft's.</summary>
    public ImmutableArray<string> Examples { get; init; } = [];

    /// <summary>Adds up those of one kind, and returns the most frequent, the past first.</summary>
    public static IEnumerable<BacktestDifference> Merge(IEnumerable<BacktestDifference> differences) =>
        differences
            .GroupBy(
                one => (one.Kind, one.IsAhead, one.Function, one.Parameter),
                (_, same) =>
                    same.First() with
                    {
                        Count = same.Sum(one => one.Count),
                        Least = same.Min(one => one.Least),
                        Most = same.Max(one => one.Most),
                        Examples = [.. same.SelectMany(one => one.Examples).Distinct().Take(MaxExamples)],
                    }
            )
            .OrderByDescending(one => one.Count)
            .Take(MaxKinds)
            .OrderBy(one => one.IsAhead);
}

/// <summary>What a <see cref="BacktestDifference"/> counts: calls, asks, runs or subjects.</summary>
internal enum DifferenceKind
{
    Added,
    Removed,
    Argument,
    Earlier,
    Later,
    Order,
    Answer,
    Failed,
    Inconclusive,
}
