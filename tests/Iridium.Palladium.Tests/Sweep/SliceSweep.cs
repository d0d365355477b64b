namespace Iridium.Palladium.Tests.Sweep;

/// <summary>
/// Estimates the longest slice of each function with the largest arguments that 64 MB and 10,000,000 fuel allow, by linear
/// extrapolation from a small size. It is a survey, not a test: run this assembly with the argument <c>slices</c>. It overestimates
/// functions that work in steps, and arguments whose size is capped.
/// </summary>
internal sealed class SliceSweep
{
    private const long Fuel = 10_000_000;
    private const long SliceFuel = 50_000;
    private const long Memory = 64 << 20;

    /// <summary>A string of this length and a copy of it almost fill the memory.</summary>
    private const int FullSize = 15 << 20;

    private const int Scale = 240;
    private const int SmallSize = FullSize / Scale;

    private static readonly TimeSpan MaxSlice = TimeSpan.FromMilliseconds(50);

    private readonly NativeSweep _sweep = new([SmallSize], isFull: false);

    public IEnumerable<SweptFunction> Instructions => _sweep.Instructions;

    public IEnumerable<string> Check(SweptFunction function)
    {
        (_sweep.Machine.Fuel, _sweep.Machine.SliceFuel) = (Fuel / 30, SliceFuel / 30);
        static bool IsSuspect((Sample[] Call, Cost Cost) tried) => tried.Cost.LongestSlice * GrowthOf(tried.Cost) > MaxSlice / 2;
        // The first call also compiles and initializes.
        (Sample[] Call, Cost Cost)[] suspects =
        [
            .. _sweep.Survey(function, SmallSize).Where(tried => tried.Call.Any(sample => sample?.IsLarge == true)).Where(IsSuspect)
                .Select(tried => (tried.Call, Cost: _sweep.Measure(function, tried.Call, SmallSize))).Where(IsSuspect)
                .OrderByDescending(tried => tried.Cost.LongestSlice * GrowthOf(tried.Cost)),
        ];
        foreach ((Sample[] call, Cost cost) in suspects.Take(3))
            yield return $"{(cost.LongestSlice * GrowthOf(cost)).TotalMilliseconds:F0} ms {cost.Fuel * GrowthOf(cost) / 1000:F0}k {NativeSweep.Describe(function, call, (int)(SmallSize * GrowthOf(cost)))}";
    }

    /// <summary>The factor by which the arguments can grow before the call exceeds a limit, if its cost is linear.</summary>
    private static double GrowthOf(Cost cost) => Math.Min(Scale, 0.95 * Math.Min((double)Fuel / cost.Fuel, (double)Memory / Math.Max(1, cost.Kept)));
}
