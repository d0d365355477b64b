using System.Diagnostics;

namespace Iridium.Benchmarks.Automations;

/// <summary>The loads of many tenants on one build of the tool. Each meets a node that has just started.</summary>
internal sealed class Loads(Testbed testbed, BenchmarkOptions options, string tool)
{
    private const int ManyTenants = 2000;

    private readonly HashSet<Automation> _deployed = [];
    private string? _database;

    /// <summary>Reports each minute apart, because the first one starts most workers, and compiles the node.</summary>
    public IEnumerable<Figure> Tenants(int tenants)
    {
        int perMinute = Contender.Rate * options.Scaled(60);
        Automation[] targets = Automation.Draw(tenants, perMinute * (options.Minutes ?? 1));
        using Contender node = Start(targets);
        (double[] latencies, List<Usage> minutes) = Observe(node, targets, Contender.Rate, options.Scaled(60));
        List<Figure> figures = [];
        foreach ((int index, double[] ofMinute) in latencies.Chunk(perMinute).Index())
        {
            string name = $"{tenants} tenants, minute {index + 1}";
            figures.AddRange(Latencies.Describe(name, ofMinute));
            figures.AddRange(minutes[index].Costs.Describe($"{name}, an event", perMinute));
            figures.Add(Once($"{name}, started", "workers", minutes[index].Workers));
        }
        double[] busiest = [.. latencies.Where((_, index) => targets[index].Rank == 0)];
        double[] sizes = [.. ProcessTree.MembersOf(node.Processes[0]).Select(id => ProcessTree.Megabytes(id, "Pss"))];
        return
        [
            .. figures,
            .. Latencies.Describe($"{tenants} tenants, the busiest", busiest),
            Once($"{tenants} tenants, with events", "tenants", targets.DistinctBy(one => one.Rank).Count()),
            Once($"{tenants} tenants, the node", "MB", sizes[0]),
            Once($"{tenants} tenants, the median worker", "MB", Duel.Median(sizes.Skip(1).DefaultIfEmpty())),
        ];
    }

    /// <summary>Kills the node after a third of a minute, and starts it again. Clients repeat what it missed.</summary>
    public IEnumerable<Figure> Restart()
    {
        Automation[] targets = Automation.Draw(ManyTenants, Contender.Rate * options.Scaled(60));
        using Contender node = Start(targets);
        int repeats = testbed.Receiver.Repeats;
        Task<double[]> offered = node.OfferAsync(targets, grace: TimeSpan.FromMinutes(1));
        Thread.Sleep(TimeSpan.FromSeconds(options.Scaled(20)));
        var watch = Stopwatch.StartNew();
        node.Restart();
        return
        [
            Once("restart, until the node is ready", "s", watch.Elapsed.TotalSeconds),
            .. Latencies.Describe("restart", offered.Result),
            Once("restart, the slowest of those", "ms", offered.Result.Where(double.IsFinite).DefaultIfEmpty().Max()),
            Once("restart, repeated by handlers", "requests", testbed.Receiver.Repeats - repeats),
        ];
    }

    /// <summary>Overload must lower neither the rate of handled events nor that at which tenants get workers.</summary>
    public IEnumerable<Figure> Tenfold()
    {
        int seconds = options.Scaled(30);
        Figure[] normal = Offer("normal load", Contender.Rate);
        Figure[] tenfold = Offer("tenfold load", 10 * Contender.Rate);
        return
        [
            .. normal,
            .. tenfold,
            Once(
                "tenfold load, workers started",
                "x normal",
                normal[0].Median > 0 ? tenfold[0].Median / normal[0].Median : 0
            ),
        ];

        Figure[] Offer(string name, int rate)
        {
            Automation[] targets = Automation.Draw(ManyTenants, rate * seconds);
            targets = Array.ConvertAll(targets, one => one with { Form = Automation.Plain });
            using Contender node = Start(targets);
            (double[] latencies, List<Usage> all) = Observe(node, targets, rate, seconds, grace: TimeSpan.Zero);
            return
            [
                Once($"{name}, started", "workers/s", (double)all[0].Workers / seconds),
                Once($"{name}, handled", "events/s", (double)latencies.Count(double.IsFinite) / seconds),
            ];
        }
    }

    /// <summary>Sends one event at a time, so that none shares a transaction. Costs include the polls.</summary>
    public IEnumerable<Figure> SingleEvents()
    {
        Automation[] targets =
        [
            .. Enumerable.Range(0, 10 + options.Scaled(60)).Select(rank => new Automation(rank, Automation.Plain)),
        ];
        using Contender node = Start(targets);
        node.HandleInTurn([.. targets[..10], .. Enumerable.Repeat(targets[0], options.Scaled(150))]);
        return
        [
            .. Measure("single event, warm tenant", [.. Enumerable.Repeat(targets[0], options.Scaled(300))]),
            .. Measure("single event, cold tenant", targets[10..]),
        ];

        Figure[] Measure(string name, Automation[] events)
        {
            Costs before = testbed.ReadCosts(node);
            double median = Duel.Median(node.HandleInTurn(events));
            return
            [
                Once($"{name}, p50", "ms", median),
                .. (testbed.ReadCosts(node) - before).Describe(name, events.Length),
            ];
        }
    }

    private static Figure Once(string name, string unit, double value) => Duel.Once(name, unit, () => value);

    /// <summary>Starts a node on a store that has the targets, so that no tenant has a worker.</summary>
    private Contender Start(Automation[] targets)
    {
        if (targets.Where(_deployed.Add).ToArray() is [_, ..] missing)
        {
            // With dedicated workers, each tenant would start a process only to compile.
            using Contender deployer = testbed.StartTool(tool, _database, isolation: "shared:all");
            deployer.Deploy(missing);
            deployer.StopGracefully();
            _database = deployer.Database;
        }
        return testbed.StartTool(tool, _database);
    }

    /// <summary>Offers events, and returns what each period has used. The last one ends with its events.</summary>
    private (double[] Latencies, List<Usage> Periods) Observe(
        Contender node,
        Automation[] targets,
        int rate,
        int periodSeconds,
        TimeSpan? grace = null
    )
    {
        Process process = node.Processes[0];
        HashSet<int> seen = [.. ProcessTree.MembersOf(process)];
        Costs before = testbed.ReadCosts(node);
        var watch = Stopwatch.StartNew();
        Task<double[]> offered = node.OfferAsync(targets, rate, grace);
        List<Usage> periods = [];
        for (int end = periodSeconds; end * rate <= targets.Length; end += periodSeconds)
        {
            int started = 0;
            bool isLast = end * rate == targets.Length;
            while ((isLast || watch.Elapsed.TotalSeconds < end) && !offered.Wait(TimeSpan.FromMilliseconds(250)))
                started += ProcessTree.MembersOf(process).Count(seen.Add);
            Costs now = testbed.ReadCosts(node);
            periods.Add(new Usage(now - before, started));
            before = now;
        }
        return (offered.Result, periods);
    }

    /// <param name="Workers">Those that were started.</param>
    private sealed record Usage(Costs Costs, int Workers);
}
