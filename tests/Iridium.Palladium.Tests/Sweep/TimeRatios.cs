namespace Iridium.Palladium.Tests.Sweep;

/// <summary>A measured time, divided by the time that its fuel pays for on a quiet machine.</summary>
internal readonly record struct TimeRatio(double Value, string Description)
{
    public override string ToString() => $"{Description} ({Value:F2} times its price)";
}

/// <summary>Judges the sweep's times, and remembers the latest ratio of each function and loop.</summary>
/// <param name="margin">The highest ratio that passes: 1 on a quiet machine.</param>
internal sealed class TimeRatios(double margin)
{
    private readonly Dictionary<string, TimeRatio> _latest = [];

    /// <summary>The ratios nearest to the margin, or furthest above it.</summary>
    public IEnumerable<TimeRatio> Worst => _latest.Values.OrderByDescending(ratio => ratio.Value).Take(5);

    /// <summary>
    /// Whether to measure again. Noise only adds time, so any lower ratio is accepted as an upper bound.
    /// </summary>
    public bool IsSuspect(double ratio) => ratio > 0.6 * margin;

    public bool IsTooHigh(TimeRatio ratio) => ratio.Value > margin;

    /// <returns>What is wrong, or null.</returns>
    public string? Judge(string name, TimeRatio ratio)
    {
        _latest[name] = ratio;
        return IsTooHigh(ratio) ? ratio.ToString() : null;
    }
}
