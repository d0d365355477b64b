using System.Diagnostics;
using Iridium.Actors;
using Iridium.Actors.Client;
using Iridium.Benchmarks.Durable;
using Iridium.Benchmarks.Workers;

namespace Iridium.Benchmarks.Calls;

/// <summary>
/// How much one tenant's busy programs slow the calls of another tenant in the same shared worker. The benchmark
/// <c>workers</c> measures tenants that have their own.
/// </summary>
internal sealed class TenantsBenchmark : IBenchmark
{
    private const string Target = "3 x, or + 5 ms";

    public string Verb => "tenants";

    public string Summary =>
        "a counter's latency beside another tenant of its shared worker: --filter chain, loops or natives";

    public IEnumerable<Figure> Run(BenchmarkOptions options)
    {
        using var store = new BenchmarkStore();
        using var node = new BenchmarkNode(iridium =>
        {
            iridium.Store.Location = store.Location;
            iridium.Isolation.Default = TenantNode.Shared;
        });
        node.Client.DeployAsync("counter", new ProgramSource(CallsBenchmark.Counter, "script.py")).Wait();
        ProgramHandle counter = node.Start("counter", "");
        TimeSpan round = TimeSpan.FromSeconds(2) * options.Scale;
        IridiumClient other = node.Client.ForTenant("busy");
        (string Name, string Source, int Count)[] attacks =
        [
            ("a chain of iterators", HostilePrograms.Chain, 1),
            ("100 endless loops", HostilePrograms.Loop, 100),
            ("8 programs in natives", HostilePrograms.Natives, 8),
        ];
        foreach ((string name, string source, int count) in attacks.Where(attack => options.Wants(attack.Name)))
        {
            yield return Duel.Run(
                    $"shared: p50 beside {name}",
                    "ms",
                    options.Rounds,
                    () => Beside(other, source, count, () => Median(counter, round)),
                    Target,
                    ("alone", () => Median(counter, round))
                )
                .Single();
        }
    }

    /// <param name="count">The number of busy programs.</param>
    private static double Beside(IridiumClient tenant, string source, int count, Func<double> measure)
    {
        tenant.DeployAsync("busy", new ProgramSource(source, "busy.py")).Wait();
        ProgramHandle[] programs =
        [
            .. Enumerable.Range(0, count).Select(number => tenant.GetProgram("busy", $"{number}")),
        ];
        Task.WaitAll(programs.Select(program => program.SendAsync("begin", [])));
        double result = measure();
        if (programs[0].DescribeAsync().Result is { Status: not ProgramStatus.Running, Pending: 0 } idle)
        {
            throw new InvalidOperationException($"The other tenant was not busy: {idle}");
        }
        tenant.DeleteDeploymentAsync("busy").Wait();
        return result;
    }

    private static double Median(ProgramHandle counter, TimeSpan duration)
    {
        List<double> times = [];
        long start = Stopwatch.GetTimestamp();
        while (Stopwatch.GetElapsedTime(start) < duration)
        {
            long sent = Stopwatch.GetTimestamp();
            counter.CallAsync<long>("add", [1]).Wait();
            times.Add(Stopwatch.GetElapsedTime(sent).TotalMilliseconds);
        }
        return Duel.Median(times);
    }
}
