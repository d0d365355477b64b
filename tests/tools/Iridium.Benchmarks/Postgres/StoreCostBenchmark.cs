using System.Diagnostics;

namespace Iridium.Benchmarks.Postgres;

/// <summary>
/// What operations and idle nodes cost PostgreSQL. Statements exclude those that only begin, configure and end a
/// transaction. The write-ahead log has no images of whole pages, whose share depends on the time between checkpoints.
/// </summary>
internal sealed class StoreCostBenchmark : IBenchmark
{
    private const string Overhead = "^(BEGIN|COMMIT|ROLLBACK|SET |SELECT set_config)";
    private const int Clients = 64;

    public string Verb => "store-cost";

    public string Summary => "statements, round trips, WAL and CPU time of PostgreSQL: --filter operations or idle";

    public IEnumerable<Figure> Run(BenchmarkOptions options)
    {
        foreach (Figure figure in options.Wants("operations") ? Operations(options) : [])
            yield return figure;
        foreach (Figure figure in options.Wants("idle") ? Idle(1).Concat(Idle(3)).Concat(Idle(5)) : [])
            yield return figure;
    }

    private static ProxiedCluster Start(int nodes, string passivateAfter = "10m")
    {
        var cluster = new ProxiedCluster(nodes, $"iridium.node.passivate-after = {passivateAfter}");
        cluster.Server.ExecuteAsync("ALTER SYSTEM SET full_page_writes = off").Wait();
        cluster.Server.ExecuteAsync("ALTER SYSTEM SET autovacuum = off").Wait();
        cluster.Server.ExecuteAsync("SELECT pg_reload_conf()").Wait();
        return cluster;
    }

    private static IEnumerable<Figure> Idle(int nodes)
    {
        using ProxiedCluster cluster = Start(nodes);
        Cost idle = MeasureIdle(cluster);
        string name = $"idle cluster of {nodes}, per second";
        return [.. idle.Per(idle.Seconds).Report(name), Connections($"idle cluster of {nodes}", cluster)];
    }

    private static List<Figure> Operations(BenchmarkOptions options)
    {
        int count = options.Scaled(300);
        int many = 20 * count;
        List<Figure> figures = [];
        Cost idle;
        using (ProxiedCluster cluster = Start(1))
        {
            idle = MeasureIdle(cluster);
            WarmUp(cluster);
            Add("call", count, cluster, () => InTurn(_ => cluster.CallAsync(0, "hot")));
            Add("keyed call", count, cluster, () => InTurn(n => cluster.CallAsync(0, "hot", key: $"key{n}")), "2");
            Add("creation", count, cluster, () => InTurn(number => cluster.CallAsync(0, $"new{number}")), "2");
            Add($"call, {Clients} at once", many, cluster, () =>
                Concurrently(many, number => cluster.CallAsync(0, Warm(number)))
            );
            Add($"keyed call, {Clients} at once", many, cluster, () =>
                Concurrently(many, number => cluster.CallAsync(0, Warm(number), key: $"key{number}"))
            );
            figures.Add(Connections("a node under load", cluster));
        }

        // These figures include the passivation of their instances, which the ones above must not.
        using (ProxiedCluster cluster = Start(1, passivateAfter: "2s"))
        {
            WarmUp(cluster);
            WaitUntilPassivated(cluster);
            Add("workflow", count, cluster, () => CallUntilPassivated(cluster, "workflow"));
            Add("activation, call, passivation", count, cluster, () => CallUntilPassivated(cluster, "add"));
        }
        return figures;

        void Add(string name, int times, ProxiedCluster cluster, Action work, string? target = null) =>
            figures.AddRange(Measure(cluster, work).Without(idle).Per(times).Report(name, target));

        void InTurn(Func<int, Task> call)
        {
            for (int number = 0; number < count; number++)
                call(number).Wait();
        }

        void CallUntilPassivated(ProxiedCluster cluster, string function)
        {
            InTurn(number => cluster.CallAsync(0, $"flow{number}", function));
            WaitUntilPassivated(cluster);
        }
    }

    private static string Warm(int number) => $"warm{number % Clients}";

    /// <summary>Opens the connections, prepares the statements, and creates the instances that exist already.</summary>
    private static void WarmUp(ProxiedCluster cluster) =>
        Concurrently(2 * Clients, number => cluster.CallAsync(0, Warm(number), "workflow", key: $"warm{number}"));

    private static void WaitUntilPassivated(ProxiedCluster cluster)
    {
        while (cluster.Server.ScalarAsync("SELECT COUNT(*) FROM iridium_program WHERE owner IS NOT NULL").Result > 0)
            Thread.Sleep(250);
    }

    private static void Concurrently(int count, Func<int, Task> call) =>
        Parallel
            .ForAsync(0, count, new ParallelOptions { MaxDegreeOfParallelism = Clients }, async (number, _) =>
                await call(number)
            )
            .Wait();

    private static Figure Connections(string name, ProxiedCluster cluster) =>
        Duel.Once(name, "connections", () => cluster.Proxies.Sum(proxy => proxy.OpenConnections));

    private static Cost MeasureIdle(ProxiedCluster cluster)
    {
        // The work that follows a start is not part of the idle load.
        Thread.Sleep(TimeSpan.FromSeconds(2));
        return Measure(cluster, () => Thread.Sleep(TimeSpan.FromSeconds(10)));
    }

    private static Cost Measure(ProxiedCluster cluster, Action work)
    {
        Cost before = ReadTotals(cluster);
        work();
        return ReadTotals(cluster).Minus(before, 1);
    }

    private static Cost ReadTotals(ProxiedCluster cluster)
    {
        const string processes = """
            SELECT array_agg(pid) FROM pg_stat_activity
            WHERE backend_type <> 'client backend' OR application_name LIKE 'Iridium%'
            """;
        double cpu = 0;
        foreach (int id in (int[])cluster.Server.ExecuteAsync(processes).Result!)
        {
            using Process process = Process.GetProcessById(id);
            cpu += process.TotalProcessorTime.TotalMilliseconds;
        }
        return new Cost(
            cluster.Proxies.Sum(proxy => proxy.Count("") - proxy.Count(Overhead)),
            cluster.Proxies.Sum(proxy => proxy.RoundTrips),
            cluster.Server.ScalarAsync("SELECT pg_current_wal_insert_lsn() - '0/0'").Result,
            cpu,
            Stopwatch.GetElapsedTime(0).TotalSeconds
        );
    }

    private sealed record Cost(
        double Statements,
        double RoundTrips,
        double WalBytes,
        double CpuMilliseconds,
        double Seconds
    )
    {
        public Cost Minus(Cost other, double factor) =>
            new(
                Statements - factor * other.Statements,
                RoundTrips - factor * other.RoundTrips,
                WalBytes - factor * other.WalBytes,
                CpuMilliseconds - factor * other.CpuMilliseconds,
                Seconds - factor * other.Seconds
            );

        /// <summary>Subtracts what the cluster would have cost in the same time without any work.</summary>
        public Cost Without(Cost idle) => Minus(idle, Seconds / idle.Seconds);

        public Cost Per(double count) =>
            new(Statements / count, RoundTrips / count, WalBytes / count, CpuMilliseconds / count, Seconds / count);

        public Figure[] Report(string name, string? roundTripTarget = null) =>
            [
                Duel.Once(name, "statements", () => Statements),
                Duel.Once(name, "round trips", () => RoundTrips, roundTripTarget),
                Duel.Once(name, "WAL bytes", () => WalBytes),
                Duel.Once(name, "CPU ms", () => CpuMilliseconds),
            ];
    }
}
