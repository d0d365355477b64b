using System.Diagnostics;

namespace Iridium.Benchmarks.Workers;

/// <summary>
/// What workers cost and what they protect, with the tool's ReadyToRun build and through its HTTP API.
/// </summary>
internal sealed class WorkersBenchmark : IBenchmark
{
    private const int Clients = 16;

    /// <summary>A node trims a worker that has been idle for ten seconds.</summary>
    private static readonly TimeSpan UntilTrimmed = TimeSpan.FromSeconds(12);

    public string Verb => "workers";

    public string Summary =>
        "tenants' workers: --filter start, first, idle, kill, hostile or many (for which a round takes a minute)";

    public IEnumerable<Figure> Run(BenchmarkOptions options)
    {
        (string Filter, Func<IEnumerable<Figure>> Measure)[] parts =
        [
            ("start", () => WorkerStarts.Measure(options)),
            ("first", () => FirstCalls(options, hasSpare: true)),
            ("first", () => FirstCalls(options, hasSpare: false)),
            ("idle", Idle),
            ("kill", () => Kill(options)),
            ("hostile", () => Hostile(options)),
            ("many", () => Many(options)),
        ];
        return parts.Where(part => options.Wants(part.Filter)).SelectMany(part => part.Measure());
    }

    private static IEnumerable<Figure> FirstCalls(BenchmarkOptions options, bool hasSpare)
    {
        using var node = new TenantNode(hasSpare ? "" : "iridium.isolation.keeps-spare = off");
        int calls = 0;

        // The node learns from a tenant's worker what kind of spare to keep.
        node.AddTenantAsync("earlier", isDedicated: true).Wait();
        node.AddAsync("earlier", key: 0, total: 1).Wait();
        string[] tenants = [.. Enumerable.Range(0, options.Rounds + 2).Select(number => $"tenant{number}")];
        foreach (string tenant in tenants)
            node.AddTenantAsync(tenant, isDedicated: true).Wait();
        FirstCall();
        yield return hasSpare
            ? Duel.Run("a tenant's first call, with a spare", "ms", options.Rounds, FirstCall, "50").Single()
            : Duel.Run("a tenant's first call, without a spare", "ms", options.Rounds, FirstCall, "400").Single();

        double FirstCall()
        {
            string tenant = tenants[calls++];
            if (hasSpare)
                node.WaitForSpare();
            return node.AddAsync(tenant, key: 0, total: 1).Result;
        }
    }

    /// <remarks>A worker's part of the shared pages depends on the number of workers.</remarks>
    private static IEnumerable<Figure> Idle()
    {
        const int Count = 10;
        using var node = new TenantNode();
        string[] tenants = [.. Enumerable.Range(0, Count).Select(number => $"tenant{number}")];
        foreach (string tenant in tenants)
        {
            node.AddTenantAsync(tenant, isDedicated: true).Wait();
            node.AddAsync(tenant, key: 0, total: 1).Wait();
        }
        Thread.Sleep(UntilTrimmed);
        yield return Duel.Once($"an idle worker's PSS, among {Count}", "MB", () => Median("Pss"), "30");
        yield return Duel.Once("of that, not shared", "MB", () => Median("Private_Dirty"));

        double Median(string kind) =>
            Duel.Median(tenants.Select(tenant => ProcessTree.Megabytes(node.WorkerOf(tenant).ProcessId, kind)));
    }

    private static IEnumerable<Figure> Kill(BenchmarkOptions options)
    {
        int count = options.Scaled(1000);
        List<double> untilAll = [];

        // A node delays the workers of a tenant that keeps losing them, so each round has a tenant of its own.
        using var node = new TenantNode();
        string[] tenants = [.. Enumerable.Range(0, options.Rounds + 1).Select(number => $"tenant{number}")];
        foreach (string tenant in tenants)
            node.AddTenantAsync(tenant, isDedicated: true).Wait();
        string name = $"kill -9 with {count} programs, to the next reply";
        yield return Duel.Run(name, "ms", options.Rounds, KillNext, "500").Single();
        yield return Duel.Once("the same, until all have replied", "ms", () => Duel.Median(untilAll.Skip(1)));

        double KillNext()
        {
            string tenant = tenants[untilAll.Count];
            ForEach(0, count, key => node.AddAsync(tenant, key, total: 1));
            node.WaitForSpare();
            WorkerRow worker = node.WorkerOf(tenant);
            if (worker.Programs != count)
                throw new InvalidOperationException($"The worker has {worker.Programs} programs instead of {count}.");
            using var process = Process.GetProcessById(worker.ProcessId);
            long start = Stopwatch.GetTimestamp();
            process.Kill();
            node.AddAsync(tenant, key: 0, total: 2).Wait();
            double next = Stopwatch.GetElapsedTime(start).TotalMilliseconds;
            ForEach(1, count, key => node.AddAsync(tenant, key, total: 2));
            untilAll.Add(Stopwatch.GetElapsedTime(start).TotalMilliseconds);
            return next;
        }
    }

    private static IEnumerable<Figure> Hostile(BenchmarkOptions options)
    {
        const string Tenant = "bystander";
        const int Keys = 1000;
        const int CallsPerSecond = 100;
        TimeSpan round = TimeSpan.FromSeconds(Keys / CallsPerSecond) * Math.Min(1, options.Scale);
        int count = (int)(CallsPerSecond * round.TotalSeconds);
        using var node = new TenantNode();
        node.AddTenantAsync(Tenant, isDedicated: true).Wait();
        foreach ((string tenant, string source, _) in HostilePrograms.Tenants)
            node.AddTenantAsync(tenant, isDedicated: true, source).Wait();
        long total = 1;
        ForEach(0, count, key => node.AddAsync(Tenant, key, total));
        double[] alone = Round();
        foreach ((string tenant, _, int programs) in HostilePrograms.Tenants)
            ForEach(0, programs, key => node.BeginAsync(tenant, key));

        long start = Stopwatch.GetTimestamp();
        double cpu = ProcessTree.CpuMilliseconds(node.Process);
        double[] beside = [.. Enumerable.Range(0, options.Rounds).SelectMany(_ => Round())];
        double cores =
            (ProcessTree.CpuMilliseconds(node.Process) - cpu) / Stopwatch.GetElapsedTime(start).TotalMilliseconds;
        string name = $"beside {HostilePrograms.Tenants.Length} hostile tenants";
        yield return new Figure($"p99 {name}", P99(beside), "ms", "alone", P99(alone), 0, "50");
        yield return new Figure($"p50 {name}", Duel.Median(beside), "ms", "alone", Duel.Median(alone), 0);
        yield return Duel.Once("load of the node and its workers", "cores", () => cores);

        double[] Round()
        {
            total++;
            return PaceAsync(count, round, key => node.AddAsync(Tenant, key, total)).Result;
        }
    }

    private static IEnumerable<Figure> Many(BenchmarkOptions options)
    {
        const int SharedPerDedicated = 50;
        int dedicated = options.Scaled(100);
        int count = dedicated * (SharedPerDedicated + 1);

        // .NET takes three quarters of a container as its limit, and the node derives its budgets from that.
        using var node = new TenantNode(variables: ("DOTNET_GCHeapHardLimit", $"{3L << 30:X}"));
        ForEach(0, count, async number =>
        {
            await node.AddTenantAsync($"tenant{number}", IsDedicated(number));
            if (!IsDedicated(number))
                await node.AddAsync($"tenant{number}", key: 0, total: 1);
        });
        foreach (int number in Enumerable.Range(0, count).Where(IsDedicated))
            node.AddAsync($"tenant{number}", key: 0, total: 1).Wait();

        TimeSpan minute = TimeSpan.FromMinutes(1);
        for (int round = 1; round <= options.Rounds; round++)
        {
            long total = round + 1;
            double cpu = ProcessTree.CpuMilliseconds(node.Process);
            Task<double[]> calls = PaceAsync(count, minute, number => node.AddAsync($"tenant{number}", key: 0, total));
            double peak = ProcessTree.PeakMegabytesAsync(node.Process, calls, minute / 4).Result;
            double cores = (ProcessTree.CpuMilliseconds(node.Process) - cpu) / minute.TotalMilliseconds;
            double[] times = calls.Result;
            int kept = node.ListWorkers().Count(worker => worker.Owner is not (null or TenantNode.Shared));
            string name = $"{dedicated} dedicated and {count - dedicated} shared, minute {round}";
            yield return Duel.Once($"{name}: p99", "ms", () => P99(times), "100");
            yield return Duel.Once("p50", "ms", () => Duel.Median(times));
            yield return Duel.Once("p99 of the dedicated", "ms", () => P99(times.Where((_, at) => IsDedicated(at))));
            yield return Duel.Once("peak PSS of the node and its workers", "MB", () => peak, "4000");
            yield return Duel.Once("load of the node and its workers", "cores", () => cores);
            yield return Duel.Once("dedicated workers at the end", "processes", () => kept, $"{dedicated}");
        }

        static bool IsDedicated(int number) => number % (SharedPerDedicated + 1) == 0;
    }

    private static void ForEach(int first, int end, Func<int, Task> call) =>
        Parallel
            .ForAsync(first, end, new ParallelOptions { MaxDegreeOfParallelism = Clients }, async (number, _) =>
                await call(number)
            )
            .Wait();

    /// <summary>
    /// Spreads calls evenly over a time. None waits for an earlier one, so a stall counts for every call that meets it.
    /// </summary>
    private static Task<double[]> PaceAsync(int count, TimeSpan duration, Func<int, Task<double>> call) =>
        Task.WhenAll(
            Enumerable
                .Range(0, count)
                .Select(async number =>
                {
                    await Task.Delay(duration * number / count);
                    return await call(number);
                })
        );

    private static double P99(IEnumerable<double> times)
    {
        double[] sorted = [.. times.Order()];
        return sorted[(int)Math.Ceiling(0.99 * sorted.Length) - 1];
    }
}
