using System.Diagnostics;
using Iridium.Tests;

namespace Iridium.Benchmarks.Postgres;

/// <summary>How long work waits after a fault between a node and PostgreSQL. Each round forms a new cluster.</summary>
internal sealed class StoreFaultsBenchmark : IBenchmark
{
    private const int MaxRounds = 3;

    public string Verb => "store-faults";

    public string Summary => "recovery from faults of PostgreSQL: --filter stall, refused, blackhole or pause";

    public IEnumerable<Figure> Run(BenchmarkOptions options)
    {
        (string Filter, string Target, Func<(string Name, double Seconds)[]> Round)[] faults =
        [
            ("stall", "10", Stall),
            ("refused", "20", () => TakeOver("refused", proxy => proxy.Refuse())),
            ("blackhole", "20", () => TakeOver("blackhole", proxy => proxy.Blackhole())),
            ("pause", "10", Pause),
        ];
        foreach (var fault in faults.Where(fault => options.Wants(fault.Filter)))
        {
            var times = Enumerable
                .Range(0, Math.Min(options.Rounds, MaxRounds))
                .SelectMany(_ => fault.Round())
                .ToLookup(time => time.Name, time => time.Seconds);
            foreach (IGrouping<string, double> seconds in times)
                yield return Duel.Once($"{seconds.Key}, worst", "s", seconds.Max, fault.Target);
        }
    }

    /// <summary>A node loses power in the middle of a commit that creates a program, or that changes one.</summary>
    private static (string, double)[] Stall()
    {
        const int victim = 2;
        using var cluster = new ProxiedCluster(3);
        string[] tenants = ["default", "other"];
        foreach (string tenant in tenants)
        {
            for (int node = 0; node < 3; node++)
                cluster.Place($"on{node}", node, tenant);
        }

        Task creation = cluster.Proxies[victim].StallBeforeCommit("INSERT INTO iridium_program");
        Task<long> created = Task.FromResult(0L);
        while (!creation.IsCompleted)
        {
            created = cluster.AddWithRetriesAsync(0, ProxiedCluster.NewKey());
            Task.WaitAny(creation, created);
        }
        Task<double> others = TimeAsync(CallOthers());
        double retried = TimeAsync(created).Result;
        others.Wait();

        Task append = cluster.Proxies[victim].StallBeforeCommit("INSERT INTO iridium_journal");
        Task<long> held = cluster.AddWithRetriesAsync(0, $"on{victim}");
        if (Task.WaitAny(append, held) != 0)
            throw new InvalidOperationException("The program left its node before the second fault.");
        cluster.Proxies[victim].Blackhole();
        cluster.Kill(victim);
        Task<double> survivors = TimeAsync(CallOthers());
        double takenOver = TimeAsync(held).Result;
        return
        [
            ("stall: other nodes' calls", others.Result),
            ("stall: the stalled creation", retried),
            ("stall, kill: other nodes' calls", survivors.Result),
            ("stall, kill: the locked program", takenOver),
        ];

        Task CallOthers() =>
            Task.WhenAll(
                from tenant in tenants
                from node in Enumerable.Range(0, victim)
                select cluster.AddWithRetriesAsync(node, $"on{node}", tenant: tenant)
            );
    }

    /// <summary>The oldest node loses the store, and stays a member.</summary>
    private static (string, double)[] TakeOver(string name, Action<PostgresProxy> cut)
    {
        using var cluster = new ProxiedCluster(3);
        string[] instances = [.. Enumerable.Range(0, 12).Select(number => $"cut{number}")];
        foreach (string instance in instances.Append("alarm"))
            cluster.Place(instance, 0);
        cluster.Place("alarms", 1);
        cluster.CallAsync(1, "alarm", "arm", argument: 1).Wait();

        cut(cluster.Proxies[0]);
        Task<double> calls = TimeAsync(Task.WhenAll(instances.Select(key => cluster.AddWithRetriesAsync(1, key))));
        Task<double> timer = TimeAsync(RingsAsync());
        return [($"{name}: its programs run elsewhere", calls.Result), ($"{name}: its timers fire", timer.Result)];

        async Task RingsAsync()
        {
            using var patience = new CancellationTokenSource(TimeSpan.FromMinutes(1));
            using var checks = new PeriodicTimer(TimeSpan.FromMilliseconds(100));
            while (await cluster.AddWithRetriesAsync(1, "alarms", number: 0) == 0)
                await checks.WaitForNextTickAsync(patience.Token);
        }
    }

    /// <summary>Ten clients retry with their keys while the database pauses. Each then makes ten more calls.</summary>
    private static (string, double)[] Pause()
    {
        using var cluster = new ProxiedCluster(1);
        cluster.AddWithRetriesAsync(0, "busy").Wait();
        cluster.SetLatency(2);
        cluster.Proxies[0].Pause();
        Task clients = Task.WhenAll(
            Enumerable
                .Range(0, 10)
                .Select(async _ =>
                {
                    for (int call = 0; call <= 10; call++)
                        await cluster.AddWithRetriesAsync(0, "busy");
                })
        );
        Thread.Sleep(TimeSpan.FromSeconds(12));
        cluster.Proxies[0].Heal();
        return [("pause: retries and 100 new calls", TimeAsync(clients).Result)];
    }

    private static async Task<double> TimeAsync(Task work)
    {
        long start = Stopwatch.GetTimestamp();
        await work;
        return Stopwatch.GetElapsedTime(start).TotalSeconds;
    }
}
