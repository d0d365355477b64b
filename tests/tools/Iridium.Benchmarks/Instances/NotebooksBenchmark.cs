using System.Diagnostics;
using Iridium.Actors;
using Iridium.Actors.Operations;
using Iridium.Benchmarks.Durable;

namespace Iridium.Benchmarks.Instances;

/// <summary>Notebooks on one node with SQLite, beside an ordinary durable call.</summary>
internal sealed class NotebooksBenchmark : IBenchmark
{
    private const string Tenant = "default";

    private const string SmallCell = "total = sum(n * n for n in range(20))\nprint(total)\ntotal % 7";

    private const string WaitingCell = """
        order = lookup(id="A-1001")
        print(f"Refunding {order['id']}")
        receipt = refund(id=order["id"], amount=39.9, reason="arrived broken")
        """;

    private int _notebooks;

    public string Verb => "notebooks";

    public string Summary => "the time of a cell, and notebooks that wait for approval: --filter cells or waiting";

    public IEnumerable<Figure> Run(BenchmarkOptions options)
    {
        using var store = new BenchmarkStore();
        using var node = new BenchmarkNode(
            settings =>
            {
                settings.Store.Location = store.Location;
                if (options.Filter == "waiting")
                    settings.Node.PassivateAfter = TimeSpan.FromSeconds(1);
            },
            tools: new Tools()
        );
        yield return Duel.Once("the first cell of a node, with its compilation", "ms", () =>
            Time(Create(node), SmallCell)
        );
        if (options.Filter != "waiting")
        {
            yield return Duel.Once("the first cell of another tenant, with the start of its worker", "ms", () =>
                Time(node.Client.ForTenant("other").Notebooks.Get("n"), SmallCell)
            );
        }
        foreach (Figure figure in options.Filter == "waiting" ? Waiting(node, options) : Cells(node, options))
            yield return figure;
    }

    private static double Time(INotebook notebook, string code)
    {
        long start = Stopwatch.GetTimestamp();
        CellResult result = notebook.RunAsync(code).Result;
        return result.Status == CellStatus.Completed
            ? Stopwatch.GetElapsedTime(start).TotalMilliseconds
            : throw new InvalidOperationException(result.ToText());
    }

    private static double Median(int count, Func<double> measure) =>
        Duel.Median([.. Enumerable.Range(0, count).Select(_ => measure())]);

    /// <summary>
    /// Returns the time of cells 196 to 205 as a multiple of that of cells 6 to 15. Each leaves state.
    /// </summary>
    private static double Slowdown(INotebook notebook)
    {
        double[] times =
        [
            .. Enumerable
                .Range(1, 205)
                .Select(n =>
                    Time(notebook, $"def f{n}(x): return x + {n}\nv{n} = [f{n}(x) for x in range(20)]\nv{n}[-1]")
                ),
        ];
        return Duel.Median(times[195..]) / Duel.Median(times[5..15]);
    }

    private INotebook Create(BenchmarkNode node) =>
        node.Client.Notebooks.Get($"n{Interlocked.Increment(ref _notebooks)}");

    private IEnumerable<Figure> Cells(BenchmarkNode node, BenchmarkOptions options)
    {
        node.Client.DeployAsync("counter", new ProgramSource("def get(): return 1", "counter.py")).Wait();
        ProgramHandle counter = node.Start("counter", "one");
        INotebook active = Create(node);
        int count = options.Scaled(200);
        (string, Func<double>) call = ("a durable call", () => Median(count, TimeCall));
        return
        [
            .. Duel.Run(
                "a small cell",
                "ms",
                options.Rounds,
                () => Median(count, () => Time(active, SmallCell)),
                "15",
                call
            ),
            .. Duel.Run(
                "a cell that calls a tool",
                "ms",
                options.Rounds,
                () => Median(count, () => Time(active, "lookup(id='A')")),
                null,
                call
            ),
            .. Duel.Run(
                "the first cell of a notebook",
                "ms",
                options.Rounds,
                () => Median(count / 5 + 1, () => Time(Create(node), SmallCell)),
                "50",
                call
            ),
            .. Duel.Run(
                "the 200th cell, in times of the 10th",
                "x",
                options.Rounds,
                () => Slowdown(Create(node)),
                "1.5"
            ),
        ];

        double TimeCall()
        {
            long start = Stopwatch.GetTimestamp();
            counter.CallAsync<int>("get", []).Wait();
            return Stopwatch.GetElapsedTime(start).TotalMilliseconds;
        }
    }

    /// <summary>Measures the node's own process, because its worker holds nothing of a passivated notebook.</summary>
    private IEnumerable<Figure> Waiting(BenchmarkNode node, BenchmarkOptions options)
    {
        int count = options.Scaled(10_000);
        // The node is measured after it has compiled the code that it needs.
        (double Heap, double Process, long Stored) idle = AddAndMeasure(count / 20 + 1);
        (double Heap, double Process, long Stored) full = AddAndMeasure(count);
        yield return Duel.Once($"growth of the heap for {count:N0} waiting", "MB", () => full.Heap - idle.Heap, "30");
        yield return Duel.Once(
            $"growth of the process for {count:N0} waiting",
            "MB",
            () => full.Process - idle.Process,
            "30"
        );
        yield return Duel.Once("stored for each", "KB", () => (full.Stored - idle.Stored) / 1000.0 / count, "30");

        (double, double, long) AddAndMeasure(int more)
        {
            var patient = new CellOptions { Timeout = Timeout.InfiniteTimeSpan };
            Parallel
                .ForAsync(0, more, new ParallelOptions { MaxDegreeOfParallelism = 32 }, async (_, token) =>
                {
                    CellResult result = await Create(node).RunAsync(WaitingCell, patient, token);
                    if (result.Pending.Count != 1)
                        throw new InvalidOperationException(result.ToText());
                })
                .Wait();
            while (node.Client.Notebooks.ListAsync().ToBlockingEnumerable().Any(notebook => notebook.Node is not null))
                Thread.Sleep(500);
            GC.Collect(2, GCCollectionMode.Aggressive, blocking: true, compacting: true);
            double heap = GC.GetTotalMemory(forceFullCollection: true) / 1e6;
            long stored = node.Tenants.GetAsync(Tenant).Result!.Usage.StoredBytes;
            return (heap, ProcessTree.Megabytes(Environment.ProcessId, "Pss"), stored);
        }
    }

    private sealed class Tools : INotebookToolProvider
    {
        private static readonly NotebookTool Lookup = new("lookup", (arguments, _, _) => Task.FromResult(arguments))
        {
            IsIdempotent = true,
        };

        private static readonly NotebookTool Refund = Lookup with { Name = "refund", RequiresApproval = true };

        public ValueTask<IEnumerable<NotebookTool>> GetToolsAsync(
            NotebookContext notebook,
            CancellationToken cancellationToken
        ) => new([Lookup, Refund]);
    }
}
