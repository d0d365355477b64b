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

    public string Verb => "tenants";

    public string Summary => "a counter's latency beside another tenant's busy programs: --filter chain, loops or natives";

    public IEnumerable<Figure> Run(BenchmarkOptions options)
    {
        using var store = new BenchmarkStore();
        using var node = new BenchmarkNode(iridium => iridium.Store.Location = store.Location);
        node.Client.DeployAsync("counter", PythonScript.Compile(CallsBenchmark.Counter)).Wait();
        IProgramHandle counter = node.Start("counter", "");
        TimeSpan round = TimeSpan.FromSeconds(2) * options.Scale;
        if (options.Wants("natives"))
        {
            yield return Duel.Run(
                "longest call beside 8 programs in natives", "ms", options.Rounds,
                () => Beside(node.Client.ForTenant("busy"), Natives, 8, () => Latencies(counter, round, omitsPauses: true).Max()),
                "50 ms", ("alone", () => Latencies(counter, round, omitsPauses: true).Max())).Single();
        }
        foreach ((string name, string source, int count) in ((string, string, int)[])[("a chain of iterators", Chain, 1), ("100 endless loops", Loop, 100)])
        {
            if (!options.Wants(name)) continue;
            yield return Duel.Run(
                $"p50 beside {name}", "ms", options.Rounds, () => Beside(node.Client.ForTenant("busy"), source, count, () => Median(counter, round)),
                Target, ("alone", () => Median(counter, round))).Single();
        }
    }

    private static double Beside(IIridiumClient tenant, string source, int count, Func<double> measure)
    {
        tenant.DeployAsync("busy", tenant.Compile(source, "busy.py")).Wait();
        IProgramHandle[] programs = [.. Enumerable.Range(0, count).Select(number => tenant.GetProgram("busy", $"{number}"))];
        Task.WaitAll(programs.Select(program => program.SendAsync("begin", [])));
        double result = measure();
        if (programs[0].DescribeAsync().Result is { Status: not ProgramStatus.Running, Pending: 0 } idle)
        {
            throw new InvalidOperationException($"The other tenant was not busy: {idle}");
        }
        tenant.DeleteDeploymentAsync("busy").Wait();
        return result;
    }

    private static double Median(IProgramHandle counter, TimeSpan duration) => Duel.Median(Latencies(counter, duration));

    /// <summary>The milliseconds of each call, without pauses for garbage collection if <paramref name="omitsPauses"/> is set.</summary>
    private static List<double> Latencies(IProgramHandle counter, TimeSpan duration, bool omitsPauses = false)
    {
        List<double> times = [];
        for (long start = Stopwatch.GetTimestamp(); Stopwatch.GetElapsedTime(start) < duration;)
        {
            (long sent, TimeSpan paused) = (Stopwatch.GetTimestamp(), GC.GetTotalPauseDuration());
            counter.CallAsync<long>("add", [1]).Wait();
            times.Add((Stopwatch.GetElapsedTime(sent) - (omitsPauses ? GC.GetTotalPauseDuration() - paused : default)).TotalMilliseconds);
        }
        return times;
    }
}
