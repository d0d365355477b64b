using Iridium.Benchmarks.Durable;

namespace Iridium.Benchmarks.Instances;

/// <summary>What a counter costs in the store, and how long a new process takes for its first call.</summary>
internal sealed class StoreBenchmark : IBenchmark
{
    private const int Sequential = 200;

    public string Verb => "store";

    public string Summary =>
        "bytes and write commits per instance, and the first call after a start: --filter bytes, commits or first";

    public IEnumerable<Figure> Run(BenchmarkOptions options)
    {
        (string Name, Func<BenchmarkOptions, IEnumerable<Figure>> Run)[] parts =
        [
            ("bytes", Bytes),
            ("commits", _ => Commits()),
            ("first", FirstCalls),
        ];
        return parts.Where(part => options.Wants(part.Name)).SelectMany(part => part.Run(options));
    }

    private static IEnumerable<Figure> Bytes(BenchmarkOptions options)
    {
        int count = options.Scaled(20_000);
        using var store = new BenchmarkStore();
        using var node = new IridiumService(
            new ServerSettings(store.Location) { PassivateAfter = TimeSpan.FromSeconds(2) }
        );
        node.Deploy();
        long before = store.Bytes();
        node.Create(CounterService.Clients, count);
        node.WaitUntilPassivated();
        yield return Duel.Once(
            $"a passivated counter, {BenchmarkStore.Kind}",
            "bytes",
            () => (store.Bytes() - before) / (double)count,
            "600 on SQLite"
        );
    }

    private static IEnumerable<Figure> Commits()
    {
        using var store = new BenchmarkStore();
        using var node = new IridiumService(
            new ServerSettings(store.Location) { PassivateAfter = TimeSpan.FromSeconds(5) }
        );
        node.Deploy();
        yield return Count("create and call", () => node.Create(1, Sequential), "2");
        yield return Count("call", () => node.Call(1, Sequential, call => call), "1");
        yield return Count("passivate", node.WaitUntilPassivated, null);
        yield return Count("activate and call", () => node.Call(1, Sequential, call => call), "2");

        Figure Count(string name, Action work, string? target)
        {
            long before = node.GetStatus().Transactions;
            work();
            return Duel.Once(
                $"write commits to {name}",
                "commits",
                () => (node.GetStatus().Transactions - before) / (double)Sequential,
                target
            );
        }
    }

    private static IEnumerable<Figure> FirstCalls(BenchmarkOptions options)
    {
        using var store = new BenchmarkStore();
        var settings = new ServerSettings(store.Location);
        int created = 1;
        using (var node = new IridiumService(settings))
        {
            node.Deploy();
            node.Create(1, created);
            node.Stop();
        }
        yield return Measure("new", node => node.Create(1, 1));
        yield return Measure("passivated", node => node.Call(1, 1, _ => 0));

        Figure Measure(string kind, Func<IridiumService, Load> call) =>
            Duel.Run(
                    $"first call after ready, {kind} instance",
                    "s",
                    options.Rounds,
                    () =>
                    {
                        using var node = new IridiumService(settings) { Created = created++ };
                        double seconds = call(node).MedianMilliseconds / 1000;
                        node.Stop();
                        return seconds;
                    },
                    "0.3"
                )
                .Single();
    }
}
