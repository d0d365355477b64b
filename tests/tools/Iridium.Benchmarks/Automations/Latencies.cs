namespace Iridium.Benchmarks.Automations;

internal static class Latencies
{
    /// <param name="latencies">In milliseconds. That of an event that was not handled in time is infinite.</param>
    public static Figure[] Describe(string name, double[] latencies)
    {
        double[] handled = [.. latencies.Where(double.IsFinite).Order()];
        if (handled.Length == 0)
            return [Duel.Once($"{name}, in time", "%", () => 0)];
        return
        [
            Duel.Once($"{name}, in time", "%", () => 100.0 * handled.Length / latencies.Length),
            Duel.Once($"{name}, p50 of those", "ms", () => Duel.Median(handled)),
            Duel.Once($"{name}, p99 of those", "ms", () => handled[handled.Length * 99 / 100]),
        ];
    }
}
