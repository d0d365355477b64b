using System.Diagnostics;
using Iridium.Actors;
using Iridium.Benchmarks.Durable;
using Iridium.Palladium;

namespace Iridium.Benchmarks.Calls;

/// <summary>How much one tenant's busy programs slow the calls of another tenant on the same node.</summary>
internal sealed class TenantsBenchmark : IBenchmark
{
    private const string Target = "3 x, or + 5 ms";

    // It spends its time in the runtime's own functions instead of in instructions.
    private const string Chain = """
        from iridium import send

        def begin():
            for _ in range(100): send(work)

        def work():
            send(work)
            numbers = iter([1])
            for _ in range(200_000): numbers = map(int, numbers)
            return next(numbers)
        """;

    private const string Loop = """
        from iridium import send

        def begin(): send(work)

        def work():
            send(work)
            while True: pass
        """;

    // Each operation takes hundreds of milliseconds and cannot be interrupted.
    private const string Natives = """
        from iridium import send

        def begin(): send(work)

        def work():
            send(work)
            number = (1 << 1_500_000) // 7
            while True:
                number * (number + 1)
                (b"ab cd" * 2_000_000).title()
        """;

    // Without shorter operations in between, a thread that is not replaced stays busy for seconds.
    private const string Multiplications = """
        from iridium import send

        def begin(): send(work)

        def work():
            send(work)
            number = (1 << 2_000_000) - 12345
            while True: number * (number - 1)
        """;

    // A call of several slices needs turns, whereas the counter's can use the node's extra thread.
    private const string SlowCounter = """
        def add(step):
            total = 0
            for _ in range(30_000): total += step
            return total
        """;

    public string Verb => "tenants";

    public string Summary =>
        "a counter's latency beside another tenant's busy programs: --filter chain, loops, natives or hostile";

    public IEnumerable<Figure> Run(BenchmarkOptions options)
    {
        using var store = new BenchmarkStore();
        using var node = new BenchmarkNode(iridium => iridium.Store.Location = store.Location);
        node.Client.DeployAsync("counter", new ProgramSource(CallsBenchmark.Counter, "script.py")).Wait();
        IProgramHandle counter = node.Start("counter", "");
        TimeSpan round = TimeSpan.FromSeconds(2) * options.Scale;
        IIridiumClient[] one = [node.Client.ForTenant("busy")];
        IIridiumClient[] many =
        [
            .. Enumerable.Range(0, 40).Select(number => node.Client.ForTenant($"hostile{number}")),
        ];
        node.Client.DeployAsync("slow", new ProgramSource(SlowCounter, "script.py")).Wait();
        (string, IProgramHandle, IIridiumClient[], string, int)[] attacks =
        [
            ("longest call beside 8 programs in natives", counter, one, Natives, 8),
            ("longest call of several slices, 40 hostile tenants", node.Start("slow", ""), many, Multiplications, 1),
        ];
        foreach ((string name, IProgramHandle called, IIridiumClient[] tenants, string source, int count) in attacks)
        {
            if (!options.Wants(name))
                continue;
            yield return Duel.Run(
                    name,
                    "ms",
                    options.Rounds,
                    () => Beside(tenants, source, count, () => Latencies(called, round, omitsPauses: true).Max()),
                    "50 ms",
                    ("alone", () => Latencies(called, round, omitsPauses: true).Max())
                )
                .Single();
        }
        foreach (
            (string name, string source, int count) in ((string, string, int)[])
                [("a chain of iterators", Chain, 1), ("100 endless loops", Loop, 100)]
        )
        {
            if (!options.Wants(name))
                continue;
            yield return Duel.Run(
                    $"p50 beside {name}",
                    "ms",
                    options.Rounds,
                    () => Beside(one, source, count, () => Median(counter, round)),
                    Target,
                    ("alone", () => Median(counter, round))
                )
                .Single();
        }
    }

    /// <param name="count">The busy programs of each tenant.</param>
    private static double Beside(IIridiumClient[] tenants, string source, int count, Func<double> measure)
    {
        ProgramSource script = new ProgramSource(source, "busy.py");
        foreach (IIridiumClient tenant in tenants)
            tenant.DeployAsync("busy", script).Wait();
        IProgramHandle[] programs =
        [
            .. tenants.SelectMany(tenant =>
                Enumerable.Range(0, count).Select(number => tenant.GetProgram("busy", $"{number}"))
            ),
        ];
        Task.WaitAll(programs.Select(program => program.SendAsync("begin", [])));
        double result = measure();
        if (programs[0].DescribeAsync().Result is { Status: not ProgramStatus.Running, Pending: 0 } idle)
        {
            throw new InvalidOperationException($"The other tenant was not busy: {idle}");
        }
        Task.WaitAll(tenants.Select(tenant => tenant.DeleteDeploymentAsync("busy")));
        return result;
    }

    private static double Median(IProgramHandle counter, TimeSpan duration) =>
        Duel.Median(Latencies(counter, duration));

    /// <summary>
    /// The milliseconds of each call, without pauses for garbage collection if <paramref name="omitsPauses"/> is set.
    /// </summary>
    private static List<double> Latencies(IProgramHandle counter, TimeSpan duration, bool omitsPauses = false)
    {
        List<double> times = [];
        for (long start = Stopwatch.GetTimestamp(); Stopwatch.GetElapsedTime(start) < duration; )
        {
            (long sent, TimeSpan paused) = (Stopwatch.GetTimestamp(), GC.GetTotalPauseDuration());
            counter.CallAsync<long>("add", [1]).Wait();
            times.Add(
                (
                    Stopwatch.GetElapsedTime(sent) - (omitsPauses ? GC.GetTotalPauseDuration() - paused : default)
                ).TotalMilliseconds
            );
        }
        return times;
    }
}
