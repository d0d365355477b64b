using System.Diagnostics;

namespace Iridium.Benchmarks.Automations;

/// <summary>
/// Events are stored in PostgreSQL, and the handler of each posts to an HTTP API. Iridium runs from its packages, with
/// default settings. <c>--scale</c> changes every duration.
/// </summary>
internal sealed class AutomationsBenchmark : IBenchmark
{
    private const int FirstSeconds = 60;
    private const int RoundSeconds = 4;

    public string Verb => "automations";

    public string Summary => "events beside DBOS and Graphile Worker: --filter baselines, tenants or application";

    public IEnumerable<Figure> Run(BenchmarkOptions options)
    {
        using var testbed = new Testbed();
        IEnumerable<Figure> figures = options.Wants("baselines") ? Baselines(testbed, options) : [];
        IEnumerable<int> counts = ((int[])[10, 300, 2000]).Where(count => options.Wants($"{count} tenants"));
        figures = figures.Concat(counts.SelectMany(count => Tenants(testbed, options, count)));
        foreach (int nodes in ((int[])[1, 3]).Where(count => options.Wants($"application on {count}")))
            figures = figures.Concat(Application(testbed, options, nodes));
        foreach (Figure figure in figures)
            yield return figure;
        yield return Once("requests that a handler has repeated", "requests", testbed.Receiver.Repeats);
    }

    private static IEnumerable<Figure> Baselines(Testbed testbed, BenchmarkOptions options)
    {
        Automation plain = new(0, Automation.Plain);
        Automation perSubject = new(0, Automation.PerSubject);
        using Contender node = testbed.StartTool();
        node.Deploy(plain, perSubject);
        int first = options.Scaled(FirstSeconds);
        yield return Once($"plain handler, first {first} s", "events/s", node.Saturate(first, plain));

        using Contender dbos = testbed.StartBaseline("DBOS");
        using Contender graphile = testbed.StartBaseline("Graphile Worker");
        Contender[] baselines = [dbos, graphile];
        foreach (Contender baseline in baselines)
            baseline.Saturate(options.Scaled(RoundSeconds), plain);
        (string, Func<double>)[] rounds = [.. baselines.Select(one => (one.Name, Round(one, plain)))];
        foreach (
            Figure figure in Duel.Run(
                "plain handler, warm",
                "events/s",
                options.Rounds,
                Round(node, plain),
                null,
                rounds
            )
        )
            yield return figure;
        yield return Duel.Run("handler per subject, warm", "events/s", options.Rounds, Round(node, perSubject))
            .Single();

        // The node passivates the instances of those rounds 30 s later, which is no cost of the following events.
        Task passivated = Task.Delay(TimeSpan.FromSeconds(options.Scaled(33)));
        Figure[][] theirs = [.. baselines.Select(Steady)];
        passivated.Wait();
        foreach (Figure ours in Steady(node))
        {
            foreach ((Contender baseline, Figure[] figures) in baselines.Zip(theirs))
                yield return ours with
                {
                    Baseline = baseline.Name,
                    BaselineMedian = Array.Find(figures, one => (one.Name, one.Unit) == (ours.Name, ours.Unit))?.Median,
                };
        }

        Func<double> Round(Contender contender, Automation target) =>
            () => contender.Saturate(options.Scaled(RoundSeconds), target);

        Figure[] Steady(Contender contender)
        {
            string name = $"an event at {Contender.Rate}/s";
            int events = Contender.Rate * options.Scaled(15);
            var before = testbed.ReadCosts(contender);
            double[] latencies = contender.OfferAsync(Enumerable.Repeat(plain, events)).Result;
            return
            [
                .. Describe(name, latencies),
                .. before.Zip(testbed.ReadCosts(contender), (old, now) =>
                    Once(name, now.Unit, (now.Total - old.Total) / events)
                ),
            ];
        }
    }

    /// <summary>Offers events to a node that has just started, so that no tenant has a worker.</summary>
    private static Figure[] Tenants(Testbed testbed, BenchmarkOptions options, int tenants)
    {
        Automation[] targets = Automation.Draw(tenants, Contender.Rate * options.Scaled(30));
        // With dedicated workers, each tenant would start a process only to compile.
        using Contender deployer = testbed.StartTool(isolation: "shared:all");
        deployer.Deploy(targets);
        deployer.StopGracefully();

        using Contender node = testbed.StartTool(deployer.Database);
        Process process = node.Processes[0];
        Task<double[]> offered = node.OfferAsync(targets);
        HashSet<int> workers = [];
        while (!offered.Wait(TimeSpan.FromMilliseconds(250)))
            workers.UnionWith(ProcessTree.MembersOf(process).Skip(1));
        double[] sizes = [.. ProcessTree.MembersOf(process).Select(id => ProcessTree.Megabytes(id, "Pss"))];
        string name = $"{tenants} tenants at {Contender.Rate}/s";
        double[] busiest = [.. offered.Result.Where((_, index) => targets[index].Rank == 0)];
        return
        [
            .. Describe(name, offered.Result),
            .. Describe($"{name}, the busiest", busiest),
            Once($"{name}, with events", "tenants", targets.DistinctBy(one => one.Rank).Count()),
            Once($"{name}, started", "workers", workers.Count),
            Once($"{name}, the node", "MB", sizes[0]),
            Once($"{name}, the median worker", "MB", Duel.Median(sizes.Skip(1).DefaultIfEmpty())),
        ];
    }

    private static IEnumerable<Figure> Application(Testbed testbed, BenchmarkOptions options, int nodes)
    {
        Automation[] targets = [.. Enumerable.Range(0, 3).Select(rank => new Automation(rank, Automation.Hosted))];
        using Contender application = testbed.StartApplication(nodes);
        application.Deploy(targets);
        string name = $"application on {nodes}";
        int first = options.Scaled(FirstSeconds);
        yield return Once($"{name}, first {first} s", "events/s", application.Saturate(first, targets));
        yield return Once($"{name}, afterward", "events/s", application.Saturate(options.Scaled(10), targets));
        IEnumerable<Automation> steady = Enumerable
            .Range(0, Contender.Rate * options.Scaled(5))
            .Select(number => targets[number % targets.Length]);
        foreach (Figure figure in Describe($"{name} at {Contender.Rate}/s", application.OfferAsync(steady).Result))
            yield return figure;
    }

    private static Figure[] Describe(string name, double[] latencies)
    {
        double[] handled = [.. latencies.Where(double.IsFinite).Order()];
        if (handled.Length == 0)
            return [Once($"{name}, in time", "%", 0)];
        return
        [
            Once($"{name}, in time", "%", 100.0 * handled.Length / latencies.Length),
            Once($"{name}, p50 of those", "ms", Duel.Median(handled)),
            Once($"{name}, p99 of those", "ms", handled[handled.Length * 99 / 100]),
        ];
    }

    private static Figure Once(string name, string unit, double value) => Duel.Once(name, unit, () => value);
}
