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

    public string Summary =>
        "events of tenants: --filter baselines, single, tenants, restart, tenfold, idle or application";

    public IEnumerable<Figure> Run(BenchmarkOptions options)
    {
        using var testbed = new Testbed();
        string tool = options.Tool ?? Testbed.Installed("tool/iridium");
        Loads ours = new(testbed, options, tool);
        Loads? other = options.Baseline is { } baseline ? new(testbed, options, baseline) : null;
        (string Name, Func<IEnumerable<Figure>> Run)[] parts =
        [
            ("baselines", () => Baselines(testbed, options, tool)),
            ("single events", () => InTurns(loads => loads.SingleEvents())),
            ("10 tenants", () => InTurns(loads => loads.Tenants(10))),
            ("300 tenants", () => InTurns(loads => loads.Tenants(300))),
            ("2000 tenants", () => InTurns(loads => loads.Tenants(2000))),
            ("restart", () => InTurns(loads => loads.Restart())),
            ("tenfold", () => InTurns(loads => loads.Tenfold())),
            ("idle tool", () => Idle("the tool", testbed.StartTool(tool), testbed, options)),
            ("idle template", () => Idle("the template", testbed.StartTemplate(), testbed, options)),
            ("application on 1", () => Application(testbed, options, nodes: 1)),
            ("application on 3", () => Application(testbed, options, nodes: 3)),
        ];
        foreach (Figure figure in parts.Where(part => options.Wants(part.Name)).SelectMany(part => part.Run()))
            yield return figure;
        yield return Once("requests that a handler has repeated", "requests", testbed.Receiver.Repeats);

        IEnumerable<Figure> InTurns(Func<Loads, IEnumerable<Figure>> run) =>
            other is null ? run(ours) : Compare(run(ours), "the other build", [.. run(other)]);
    }

    private static IEnumerable<Figure> Compare(IEnumerable<Figure> ours, string baseline, Figure[] theirs) =>
        ours.Select(figure =>
            figure with
            {
                Baseline = baseline,
                BaselineMedian = Array.Find(theirs, one => (one.Name, one.Unit) == (figure.Name, figure.Unit))?.Median,
            }
        );

    private static IEnumerable<Figure> Baselines(Testbed testbed, BenchmarkOptions options, string tool)
    {
        Automation plain = new(0, Automation.Plain);
        Automation perSubject = new(0, Automation.PerSubject);
        using Contender node = testbed.StartTool(tool);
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
        Figure[] ours = Steady(node);
        foreach ((Contender baseline, Figure[] figures) in baselines.Zip(theirs))
        {
            foreach (Figure figure in Compare(ours, baseline.Name, figures))
                yield return figure;
        }

        Func<double> Round(Contender contender, Automation target) =>
            () => contender.Saturate(options.Scaled(RoundSeconds), target);

        Figure[] Steady(Contender contender)
        {
            string name = $"an event at {Contender.Rate}/s";
            int events = Contender.Rate * options.Scaled(15);
            Costs before = testbed.ReadCosts(contender);
            double[] latencies = contender.OfferAsync(Enumerable.Repeat(plain, events)).Result;
            return
            [
                .. Latencies.Describe(name, latencies),
                .. (testbed.ReadCosts(contender) - before).Describe(name, events),
            ];
        }
    }

    /// <summary>.NET optimizes the node's polls during its first minute, so that is reported apart.</summary>
    private static IEnumerable<Figure> Idle(string name, Contender started, Testbed testbed, BenchmarkOptions options)
    {
        using Contender node = started;
        yield return Once($"{name}, until it is ready", "CPU ms", testbed.ReadCosts(node).Cpu);
        int seconds = options.Scaled(60);
        foreach (int minute in Enumerable.Range(1, 2))
        {
            Costs before = testbed.ReadCosts(node);
            Thread.Sleep(TimeSpan.FromSeconds(seconds));
            Costs used = testbed.ReadCosts(node) - before;
            yield return Once($"{name} at rest, minute {minute}", "% of a core", used.Cpu / 10 / seconds);
            yield return Once($"{name} at rest, minute {minute}, SQL", "% of a core", used.DatabaseCpu / 10 / seconds);
        }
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
        foreach (
            Figure figure in Latencies.Describe($"{name} at {Contender.Rate}/s", application.OfferAsync(steady).Result)
        )
            yield return figure;
    }

    private static Figure Once(string name, string unit, double value) => Duel.Once(name, unit, () => value);
}
