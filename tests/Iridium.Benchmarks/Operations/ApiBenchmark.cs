using Iridium.Benchmarks.Durable;
using Iridium.Benchmarks.Instances;

namespace Iridium.Benchmarks.Operations;

/// <summary>
/// Durable calls through the HTTP API of the <c>iridium</c> tool, with its default settings and so with metrics on.
/// </summary>
internal sealed class ApiBenchmark : IBenchmark
{
    private const int Keys = 1000;

    public string Verb => "api";

    public string Summary => "durable calls through the tool's HTTP API; beside Restate under scripts/restate";

    public IEnumerable<Figure> Run(BenchmarkOptions options)
    {
        using var store = new BenchmarkStore();
        using var iridium = new ToolService(store.Location, store.Folder, "node1");
        using RestateService? restate = RestateService.TryStart();
        iridium.WaitUntilReady();
        iridium.Deploy();
        iridium.Create(CounterService.Clients, Keys);
        restate?.Create(CounterService.Clients, Keys);
        TimeSpan round = TimeSpan.FromSeconds(3) * options.Scale;
        yield return Compare($"calls on {Keys} keys", "1/s", "4", service =>
            service.Call(CounterService.Clients, int.MaxValue, call => call % Keys, round).PerSecond
        );
        yield return Compare("median latency of one client", "ms", "0.25", service =>
            service.Call(1, int.MaxValue, _ => 0, round / 4).MedianMilliseconds
        );

        Figure Compare(string name, string unit, string target, Func<CounterService, double> measure) =>
            Duel.Run(
                    $"{name}, {BenchmarkStore.Kind}",
                    unit,
                    options.Rounds,
                    () => measure(iridium),
                    target,
                    restate is null ? [] : [("Restate", () => measure(restate))]
                )
                .Single();
    }
}
