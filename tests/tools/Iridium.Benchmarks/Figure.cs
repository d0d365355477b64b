using System.Globalization;
using System.Text.Json;

namespace Iridium.Benchmarks;

/// <summary>One measured number with its baseline.</summary>
/// <param name="Median">Iridium's median, in <paramref name="Unit"/>.</param>
/// <param name="Baseline">The baseline's name; null if there is none.</param>
/// <param name="BaselineMedian">The baseline's median in the same run and unit.</param>
/// <param name="Spread">
/// The interquartile range relative to the median: of the ratios if there is a baseline, and otherwise of Iridium's
/// values.
/// </param>
/// <param name="Target">The target as text, if there is one.</param>
internal sealed record Figure(
    string Name,
    double Median,
    string Unit,
    string? Baseline,
    double? BaselineMedian,
    double Spread,
    string? Target = null
)
{
    /// <summary>
    /// The median of the rounds' ratios. Noise that lasts longer than a round affects both sides of a ratio.
    /// </summary>
    public double? PairedRatio { get; init; }

    /// <summary>Iridium's value divided by the baseline's.</summary>
    public double? Ratio => PairedRatio ?? (BaselineMedian is { } other && other != 0 ? Median / other : null);
}

/// <summary>
/// Measures contenders in turn, several times each. On a shared machine, speed changes within seconds but is similar
/// within a round, so the ratio is the median of the rounds' ratios. Every other round runs in reverse order.
/// </summary>
internal static class Duel
{
    /// <param name="ours">Runs once, and returns its value in <paramref name="unit"/>.</param>
    /// <param name="baselines">Each yields one figure. Without any, Iridium's value is reported alone.</param>
    public static IEnumerable<Figure> Run(
        string name,
        string unit,
        int rounds,
        Func<double> ours,
        string? target = null,
        params (string Name, Func<double> Measure)[] baselines
    )
    {
        var oursSeen = new List<double>(rounds);
        var othersSeen = baselines.Select(_ => new List<double>(rounds)).ToArray();
        ours();
        foreach ((_, Func<double> measure) in baselines)
            measure();
        for (int round = 0; round < rounds; round++)
        {
            if (round % 2 == 0)
                oursSeen.Add(ours());
            for (int turn = 0; turn < baselines.Length; turn++)
            {
                int index = round % 2 == 0 ? turn : baselines.Length - 1 - turn;
                othersSeen[index].Add(baselines[index].Measure());
            }
            if (round % 2 == 1)
                oursSeen.Add(ours());
        }

        double median = Median(oursSeen);
        if (baselines.Length == 0)
            yield return new Figure(name, median, unit, null, null, Spread(oursSeen), target);
        for (int index = 0; index < baselines.Length; index++)
        {
            double[] ratios = [.. oursSeen.Zip(othersSeen[index], (mine, other) => mine / other)];
            yield return new Figure(
                name,
                median,
                unit,
                baselines[index].Name,
                Median(othersSeen[index]),
                Spread(ratios),
                target
            )
            {
                PairedRatio = double.IsFinite(Median(ratios)) ? Median(ratios) : null,
            };
        }
    }

    private static double Spread(IReadOnlyCollection<double> values)
    {
        double[] sorted = [.. values.Order()];
        double median = Median(sorted);
        double middle = sorted[sorted.Length - 1 - sorted.Length / 4] - sorted[sorted.Length / 4];
        return median == 0 || !double.IsFinite(middle) ? 0 : middle / median;
    }

    /// <summary>Measures once, without a warm-up, for slow work that varies little.</summary>
    public static Figure Once(string name, string unit, Func<double> ours, string? target = null) =>
        new(name, ours(), unit, null, null, 0, target);

    public static double Median(IEnumerable<double> values)
    {
        double[] sorted = [.. values.Order()];
        return sorted.Length % 2 == 1
            ? sorted[sorted.Length / 2]
            : (sorted[sorted.Length / 2 - 1] + sorted[sorted.Length / 2]) / 2;
    }
}

/// <summary>Prints figures as aligned lines, or as one JSON object a line for scripts.</summary>
internal sealed class FigureReport(TextWriter output, bool ndJson)
{
    private bool _headed;

    public void Add(Figure figure)
    {
        if (ndJson)
        {
            output.WriteLine(
                JsonSerializer.Serialize(
                    new
                    {
                        name = figure.Name,
                        median = figure.Median,
                        unit = figure.Unit,
                        baseline = figure.Baseline,
                        baselineMedian = figure.BaselineMedian,
                        ratio = figure.Ratio,
                        spread = figure.Spread,
                        target = figure.Target,
                    }
                )
            );
            return;
        }
        if (!_headed)
        {
            output.WriteLine(Line("figure", "median", "unit", "baseline", "its median", "ratio", "spread", "target"));
        }
        _headed = true;
        output.WriteLine(
            Line(
                figure.Name,
                Number(figure.Median),
                figure.Unit,
                figure.Baseline ?? "-",
                Number(figure.BaselineMedian),
                Number(figure.Ratio),
                $"{figure.Spread * 100:0} %",
                figure.Target ?? ""
            )
        );
    }

    private static string Line(
        string name,
        string median,
        string unit,
        string baseline,
        string theirs,
        string ratio,
        string spread,
        string target
    ) =>
        $"{name, -44} {median, 12} {unit, -12} {baseline, -16} {theirs, 12} {ratio, 8} {spread, 7}  {target}".TrimEnd();

    private static string Number(double? value) =>
        value switch
        {
            null => "-",
            >= 100_000 or <= -100_000 => value.Value.ToString("N0", CultureInfo.InvariantCulture),
            >= 100 or <= -100 => value.Value.ToString("0", CultureInfo.InvariantCulture),
            _ => value.Value.ToString("0.###", CultureInfo.InvariantCulture),
        };
}
