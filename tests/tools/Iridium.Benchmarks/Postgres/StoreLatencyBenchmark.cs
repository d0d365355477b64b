using System.Diagnostics;

namespace Iridium.Benchmarks.Postgres;

/// <summary>
/// What the distance to PostgreSQL costs. With latency, round trips and locks count, and CPU time does not.
/// </summary>
internal sealed class StoreLatencyBenchmark : IBenchmark
{
    public string Verb => "store-latency";

    public string Summary => "calls with latency to PostgreSQL: --filter keys or neighbor";

    public IEnumerable<Figure> Run(BenchmarkOptions options)
    {
        foreach (Figure figure in options.Wants("keys") ? Keys(options) : [])
            yield return figure;
        foreach (Figure figure in options.Wants("neighbor") ? Neighbor(options) : [])
            yield return figure;
    }

    private static IEnumerable<Figure> Keys(BenchmarkOptions options)
    {
        using var cluster = new ProxiedCluster(1);
        TimeSpan round = TimeSpan.FromSeconds(1.5) * options.Scale;
        // The JIT compilers finish their work without latency.
        Rate(32, hasKeys: true, 4 * round);
        cluster.SetLatency(2);
        foreach (int clients in (int[])[32, 1])
        {
            yield return Duel.Run(
                    $"keyed calls to one instance, 2 ms, {clients} at once",
                    "1/s",
                    options.Rounds,
                    () => Rate(clients, hasKeys: true, round),
                    "0.7 x",
                    ("without keys", () => Rate(clients, hasKeys: false, round))
                )
                .Single();
        }

        double Rate(int clients, bool hasKeys, TimeSpan duration)
        {
            long start = Stopwatch.GetTimestamp();
            Func<Task> call = () => cluster.CallAsync(0, "hot", key: hasKeys ? ProxiedCluster.NewKey() : null);
            var times = Task.WhenAll(Enumerable.Range(0, clients).Select(_ => RepeatAsync(call, duration))).Result;
            return times.Sum(own => own.Count) / Stopwatch.GetElapsedTime(start).TotalSeconds;
        }
    }

    private static IEnumerable<Figure> Neighbor(BenchmarkOptions options)
    {
        const int nodes = 3;
        const int creators = 12;
        // Passivations would continue into the rounds of the baseline, and slow it.
        using var cluster = new ProxiedCluster(nodes, "iridium.node.passivate-after = 10m");
        TimeSpan round = TimeSpan.FromSeconds(3) * options.Scale;
        cluster.Place("hot", 0, "other");
        cluster.SetLatency(40);
        yield return Duel.Run(
                "a call beside creations, 3 nodes, 40 ms",
                "ms",
                options.Rounds,
                () => MedianBeside(creators),
                "1.5 x",
                ("alone", () => MedianBeside(0))
            )
            .Single();

        double MedianBeside(int clients)
        {
            Task creations = Task.WhenAll(
                Enumerable
                    .Range(0, clients)
                    .Select(client =>
                        RepeatAsync(() => cluster.CallAsync(client % nodes, ProxiedCluster.NewKey()), round)
                    )
            );
            List<double> times = RepeatAsync(() => cluster.CallAsync(0, "hot", tenant: "other"), round).Result;
            creations.Wait();
            return Duel.Median(times);
        }
    }

    /// <returns>The milliseconds of each call.</returns>
    private static async Task<List<double>> RepeatAsync(Func<Task> call, TimeSpan duration)
    {
        List<double> times = [];
        for (long start = Stopwatch.GetTimestamp(); Stopwatch.GetElapsedTime(start) < duration; )
        {
            long sent = Stopwatch.GetTimestamp();
            await call();
            times.Add(Stopwatch.GetElapsedTime(sent).TotalMilliseconds);
        }
        return times;
    }
}
