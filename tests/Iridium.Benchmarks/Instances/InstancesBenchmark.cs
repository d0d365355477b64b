using Iridium.Actors;
using Iridium.Benchmarks.Durable;

namespace Iridium.Benchmarks.Instances;

/// <summary>
/// A tenant's durable counters, called with a token through the HTTP API of one node, beside Restate if it runs under
/// <c>scripts/restate</c>.
/// </summary>
internal sealed class InstancesBenchmark : IBenchmark
{
    private const int Keys = 1000;

    public string Verb => "instances";

    public string Summary =>
        "new instances and calls over HTTP; beside Restate under scripts/restate: --filter new, calls, keyed or one";

    public IEnumerable<Figure> Run(BenchmarkOptions options)
    {
        using var store = new BenchmarkStore();
        using var iridium = new IridiumService(new ServerSettings(store.Location) { Tenant = IridiumService.Customer });
        using RestateService? restate = RestateService.TryStart();
        iridium.Deploy();
        iridium.Create(CounterService.Clients, Keys);
        restate?.Create(CounterService.Clients, Keys);

        bool isInProcess = BenchmarkIsolation.Choose() == $"{TenantIsolation.InProcess}";

        // Creations are last, because the passivations that follow them would slow the other rounds.
        TimeSpan round = TimeSpan.FromSeconds(3) * options.Scale;
        (string Filter, string Name, string? Target, Func<CounterService, Load> Round)[] workloads =
        [
            (
                "calls",
                $"calls on {Keys} keys",
                BenchmarkStore.IsPostgreSql ? "8 x"
                : isInProcess ? "12 x"
                : "10 x",
                service => service.Call(CounterService.Clients, int.MaxValue, call => call % Keys, round)
            ),
            ("keyed", "calls with idempotency keys", "8 x", service =>
                service.Call(CounterService.Clients, int.MaxValue, call => call % Keys, round, hasIdempotencyKeys: true)
            ),
            ("one", "calls of one client", "7 x", service => service.Call(1, int.MaxValue, _ => 0, round / 4)),
            ("new", "new instances", isInProcess ? "3 x" : "2.5 x", service =>
                service.Create(CounterService.Clients, int.MaxValue, round)
            ),
        ];
        foreach ((string filter, string name, string? target, Func<CounterService, Load> run) in workloads)
        {
            if (!options.Wants(filter))
                continue;
            List<Load> ours = [],
                theirs = [];

            // One more round than the duel's own warm-up, because the first ones measure the JIT compilers.
            run(iridium);
            if (restate is not null)
                run(restate);
            yield return Duel.Run(
                    $"{name}, {BenchmarkStore.Kind}",
                    "1/s",
                    options.Rounds,
                    () => Record(ours, iridium),
                    target,
                    restate is null ? [] : [("Restate", () => Record(theirs, restate))]
                )
                .Single();
            yield return Compare($"{name}, server CPU", load => load.CpuMilliseconds);
            yield return Compare($"{name}, p50", load => load.MedianMilliseconds);

            double Record(List<Load> loads, CounterService service)
            {
                loads.Add(run(service));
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
