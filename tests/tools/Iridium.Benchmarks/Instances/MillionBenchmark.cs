using Iridium.Actors;
using Iridium.Benchmarks.Durable;

namespace Iridium.Benchmarks.Instances;

/// <summary>
/// Creates a million instances on one node with default settings, and compares that node with one that has a thousand.
/// </summary>
internal sealed class MillionBenchmark : IBenchmark
{
    private const int Few = 1000;
    private const int Steps = 10;
    private const int CallsPerRound = 100;
    private const string Target = "2 x";

    private static readonly TimeSpan SamplingInterval = TimeSpan.FromSeconds(2);

    public string Verb => "million";

    public string Summary =>
        "a million instances on one node: time and memory (--filter create), then lists, restarts and calls";

    public IEnumerable<Figure> Run(BenchmarkOptions options)
    {
        int count = Math.Max(Few, options.Scaled(1_000_000 / Steps) * Steps);
        using BenchmarkStore large = new(),
            small = new();
        using (var node = new IridiumService(new ServerSettings(large.Location)))
        {
            node.Deploy();
            List<Load> loads = [];
            double peak = 0;
            for (int step = 0; step < Steps; step++)
            {
                Task<Load> creation = Task.Factory.StartNew(
                    () => node.Create(CounterService.Clients, count / Steps),
                    TaskCreationOptions.LongRunning
                );
                peak = Math.Max(peak, ProcessTree.PeakMegabytesAsync(node.Process, creation, SamplingInterval).Result);
                loads.Add(creation.Result);
                yield return Duel.Once($"creation up to {node.Created}", "1/s", () => loads[^1].PerSecond);
            }
            yield return Duel.Once(
                $"create {count}",
                "min",
                () => loads.Sum(load => count / Steps / load.PerSecond) / 60,
                "15 for a million"
            );
            yield return Duel.Once("server CPU per instance", "ms", () => loads.Average(load => load.CpuMilliseconds));
            yield return Duel.Once("peak PSS of the node and its workers", "MB", () => peak, "1500");
            if (options.Filter == "create")
                yield break;
            node.WaitUntilPassivated();
            yield return Duel.Once(
                $"size per instance, {BenchmarkStore.Kind}",
                "bytes",
                () => large.Bytes() / (double)count,
                "600 on SQLite"
            );
            node.Stop();
        }
        using (
            var node = new IridiumService(
                new ServerSettings(small.Location) { PassivateAfter = TimeSpan.FromSeconds(1) }
            )
        )
        {
            node.Deploy();
            node.Create(CounterService.Clients, Few);
            node.WaitUntilPassivated();
            node.Stop();
        }
        yield return Duel.Run(
                "restart to ready",
                "s",
                options.Rounds,
                () => Restart(large),
                Target,
                ($"with {Few}", () => Restart(small))
            )
            .Single();
        foreach (Figure figure in CompareRunning(large, count, small, options.Rounds))
            yield return figure;
    }

    private static double Restart(BenchmarkStore store)
    {
        using var node = new IridiumService(new ServerSettings(store.Location));
        node.Stop();
        return node.SecondsToReady;
    }

    private static IEnumerable<Figure> CompareRunning(
        BenchmarkStore largeStore,
        int count,
        BenchmarkStore smallStore,
        int rounds
    )
    {
        using IridiumService large = new(new ServerSettings(largeStore.Location)),
            small = new(new ServerSettings(smallStore.Location));

        // Each round needs counters that no earlier round has activated. They are spread over the whole store.
        int perRound = Math.Clamp(Few / (rounds + 1), 1, CallsPerRound);
        Dictionary<IridiumService, int> activated = new() { [large] = 0, [small] = 0 };
        yield return Compare("call to a passivated instance", node =>
        {
            int first = (activated[node] += perRound) - perRound;
            return node.Call(1, perRound, call =>
                (first + call) % Few * (node == large ? count / Few : 1)
            ).MedianMilliseconds;
        });
        yield return Compare("call to an active instance", node =>
            node.Call(1, 10 * CallsPerRound, _ => 0).MedianMilliseconds
        );
        (string Name, ProgramQuery Query)[] queries =
        [
            ("no filter", new()),
            ("after a name", new() { After = "counter/user-8" }),
            ("prefix", new() { NamePrefix = "counter/user-" }),
            ("deployment and version", new() { Deployment = "counter", Version = 1 }),
            ("idle", new() { Status = ProgramStatus.Idle }),
            ("faulted", new() { Status = ProgramStatus.Faulted }),
            ("with a failure", new() { HasFailure = true }),
        ];
        foreach ((string name, ProgramQuery query) in queries)
        {
            yield return Compare($"list: {name}", node =>
                Duel.Median(Enumerable.Range(0, 21).Select(_ => node.TimePage(query)))
            );
        }

        Figure Compare(string name, Func<IridiumService, double> measure) =>
            Duel.Run(name, "ms", rounds, () => measure(large), Target, ($"with {Few}", () => measure(small))).Single();
    }
}
