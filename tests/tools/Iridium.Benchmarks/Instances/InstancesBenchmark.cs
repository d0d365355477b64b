using Iridium.Benchmarks.Durable;
using Iridium.Benchmarks.Operations;

namespace Iridium.Benchmarks.Instances;

/// <summary>
/// A tenant's durable counters, which <c>wrk</c> calls with a token through the HTTP API of the tool, beside Restate if
/// it runs under <c>scripts/dev/restate</c>.
/// </summary>
internal sealed class InstancesBenchmark : IBenchmark
{
    private const int Keys = 1000;

    /// <summary>
    /// Under load on two cores, .NET optimizes the hot code for this long. Both systems get the same time.
    /// </summary>
    private static readonly TimeSpan WarmUp = TimeSpan.FromSeconds(45);

    public string Verb => "instances";

    public string Summary =>
        "new instances and calls over HTTP; beside Restate under scripts/dev/restate: --filter new, calls, keyed or one";

    public IEnumerable<Figure> Run(BenchmarkOptions options)
    {
        using var store = new BenchmarkStore();
        using var iridium = new ToolService(store.Location, store.Folder, "node1");
        using RestateService? restate = RestateService.TryStart();
        iridium.WaitUntilReady();
        iridium.UseTenant(IridiumService.Customer);
        iridium.Deploy();
        iridium.Create(CounterService.Clients, Keys);
        restate?.Create(CounterService.Clients, Keys);

        // Creations are last, because the passivations that follow them would slow the other rounds.
        TimeSpan round = TimeSpan.FromSeconds(3) * options.Scale;
        (string Filter, string Name, string Target, Wrk Round)[] workloads =
        [
            (
                "calls",
                $"calls on {Keys} keys",
                BenchmarkStore.IsPostgreSql ? "8 x" : "12 x",
                new(CounterService.Clients, Keys, round)
            ),
            (
                "keyed",
                "calls with idempotency keys",
                "8 x",
                new(CounterService.Clients, Keys, round, HasIdempotencyKeys: true)
            ),
            ("one", "calls of one client", "6 x", new(Clients: 1, Keys: 1, round / 3)),
            ("new", "new instances", "4.5 x", new(CounterService.Clients, Keys: 0, round)),
        ];
        bool isWarm = false;
        foreach ((string filter, string name, string target, Wrk load) in workloads)
        {
            if (!options.Wants(filter))
                continue;
            List<Load> ours = [],
                theirs = [];
            Wrk warmUp = isWarm ? load : load with { Duration = WarmUp * options.Scale };
            isWarm = true;
            restate?.Run(warmUp);
            iridium.Run(warmUp);
            yield return Duel.Run(
                    $"{name}, {BenchmarkStore.Kind}",
                    "1/s",
                    options.Rounds,
                    () => Record(ours, iridium),
                    target,
                    restate is null ? [] : [("Restate", () => Record(theirs, restate))]
                )
                .Single();
            yield return Compare($"{name}, server CPU", one => one.CpuMilliseconds);
            yield return Compare($"{name}, p50", one => one.MedianMilliseconds);

            double Record(List<Load> loads, CounterService service)
            {
                loads.Add(service.Run(load));
                return loads[^1].PerSecond;
            }

            Figure Compare(string figure, Func<Load, double> value) =>
                new(
                    figure,
                    Duel.Median(ours.Skip(1).Select(value)),
                    "ms",
                    restate is null ? null : "Restate",
                    restate is null ? null : Duel.Median(theirs.Skip(1).Select(value)),
                    0
                );
        }
    }
}
