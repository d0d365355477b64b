using System.Diagnostics;
using Iridium.Benchmarks.Durable;

namespace Iridium.Benchmarks.Instances;

/// <summary>
/// Kills one of three nodes, and measures how long another one waits for the replies of the counters that ran there.
/// </summary>
internal sealed class FailoverBenchmark : IBenchmark
{
    // Enough for their homes to be spread over all nodes.
    private const int Counters = 12;

    public string Verb => "failover";

    public string Summary => "kill -9 to the next reply, with three nodes: --filter oldest, middle or youngest";

    public IEnumerable<Figure> Run(BenchmarkOptions options)
    {
        foreach (
            (int victim, string name) in ((string[])["oldest", "middle", "youngest"])
                .Index()
                .Where(one => options.Wants(one.Item))
        )
        {
            double[] seconds = [.. Enumerable.Range(0, options.Rounds).Select(_ => Measure(victim))];
            yield return Duel.Once($"kill -9 of the {name} node, median", "s", () => Duel.Median(seconds), "2");
            yield return Duel.Once($"kill -9 of the {name} node, worst", "s", seconds.Max, "2");
        }
    }

    private static double Measure(int victim)
    {
        using var store = new BenchmarkStore();
        List<IridiumService> nodes = [];
        try
        {
            int seed = CounterService.FreePort();
            for (int i = 0; i < 3; i++)
            {
                nodes.Add(
                    new IridiumService(
                        new ServerSettings(store.Location, $"node{i}")
                        {
                            Port = i == 0 ? seed : CounterService.FreePort(),
                            SeedPort = seed,
                        }
                    )
                );
            }
            foreach (IridiumService node in nodes)
                node.WaitForMembers(nodes.Count);
            IridiumService caller = nodes[(victim + 2) % 3];
            caller.Deploy();

            // Every node has run the program before, as in a cluster that has been in use.
            for (int i = 0; i < nodes.Count; i++)
                StartAndCall(caller, $"warm{i}", $"node{i}");
            string[] keys = [.. Enumerable.Range(0, Counters).Select(CounterService.Key)];
            foreach (string key in keys)
                StartAndCall(caller, key, $"node{victim}");

            long start = Stopwatch.GetTimestamp();
            nodes[victim].Kill();
            long[] totals = Task.WhenAll(keys.Select(key => caller.AddAsync(key))).Result;
            return totals.All(total => total == 2)
                ? Stopwatch.GetElapsedTime(start).TotalSeconds
                : throw new InvalidOperationException(
                    $"After two calls each, the counters are at {string.Join(", ", totals)}."
                );
        }
        finally
        {
            nodes.ForEach(node => node.Dispose());
        }
    }

    private static void StartAndCall(IridiumService caller, string key, string node)
    {
        if (caller.StartOn(key, node) is var actual && actual != node)
            throw new InvalidOperationException($"{key} runs on {actual} instead of {node}.");
        caller.AddAsync(key).Wait();
    }
}
