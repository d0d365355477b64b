using System.Collections.Immutable;
using System.Globalization;
using Iridium.Actors.Features.Deployments;

namespace Iridium.Actors.Features.Backtests;

/// <summary>Reduces a backtest to numbers, for a caller who may not read the tenant's data.</summary>
/// <remarks>
/// A draft can put an event's data into any text that arises while it runs, even the name of an exception's class or
/// of a program that it calls. So only texts that were known before it ran are kept.
/// </remarks>
internal static class BacktestRedaction
{
    private const string Hidden = "(hidden)";

    public static Backtest Apply(Backtest backtest, Candidate candidate)
    {
        HashSet<string> known =
        [
            "publish",
            .. candidate
                .Template.ParsedHandlers.Concat(candidate.Previous?.Template.ParsedHandlers ?? [])
                .Where(one => one.IsHook)
                .Select(one => one.Pattern),
            .. candidate.Template.HostFunctions,
            .. candidate.Previous?.Template.HostFunctions ?? [],
        ];
        return backtest with
        {
            Draft = Redact(backtest.Draft, known),
            Current = backtest.Current is { } current ? Redact(current, known) : null,
            DraftAhead = Redact(backtest.DraftAhead, known),
            CurrentAhead = backtest.CurrentAhead is { } ahead ? Redact(ahead, known) : null,
            Differences =
            [
                .. from one in backtest.Differences
                let function = known.Contains(one.Function) ? one.Function : Hidden
                select one with
                {
                    Function = function,
                    Parameter = "",
                    Examples = [],
                },
            ],
            ChangedSubjects = [.. backtest.ChangedSubjects.Select(_ => Hidden)],
            Failures = [.. backtest.Failures.Select(failure => Redact(failure, $"{candidate.Template.File}:"))],
            Timelines = [],
        };
    }

    private static BacktestTotals Redact(BacktestTotals totals, HashSet<string> known) =>
        totals with
        {
            Effects = totals
                .Effects.AggregateBy(
                    one => known.Contains(one.Key) ? one.Key : Hidden,
                    0L,
                    (sum, one) => sum + one.Value
                )
                .ToImmutableSortedDictionary(StringComparer.Ordinal),
        };

    private static BacktestFailure Redact(BacktestFailure failure, string prefix)
    {
        bool isLine =
            failure.Location.StartsWith(prefix, StringComparison.Ordinal)
            && ushort.TryParse(
                failure.Location[prefix.Length..],
                NumberStyles.None,
                CultureInfo.InvariantCulture,
                out _
            );
        return new(
            isLine ? failure.Location : "",
            "Seeing the error needs the role read.",
            Hidden,
            failure.Runs,
            failure.Excuse
        );
    }
}
