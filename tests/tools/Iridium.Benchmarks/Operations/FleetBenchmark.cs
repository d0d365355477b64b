using System.Diagnostics;
using Iridium.Actors;
using Iridium.Actors.Client;
using Iridium.Benchmarks.Durable;

namespace Iridium.Benchmarks.Operations;

/// <summary>Lists with their totals, and the price of a label.</summary>
internal sealed class FleetBenchmark : IBenchmark
{
    private const int Callers = 32;

    private const int PageSize = 100;

    private const string Order = """
        import asyncio
        from iridium import label

        status, cents, items, changes = "new", 0, [], 0
        approved = asyncio.Event()

        async def place(amount):
            global status, cents
            cents = amount
            items.append({"sku": "tea", "cents": amount})
            if amount % 10 == 0:
                status = "waiting for approval"
                label(status="waiting")
                await approved.wait()
            status = "shipped"

        def change(is_labelled):
            global changes
            changes += 1
            if is_labelled:
                label(changes=str(changes))
        """;

    public string Verb => "fleet";

    public string Summary => "lists of a million orders, and labels: --filter lists or label";

    public IEnumerable<Figure> Run(BenchmarkOptions options)
    {
        (string Name, Func<BenchmarkOptions, IEnumerable<Figure>> Measure)[] parts =
        [
            ("label", Labels),
            ("lists", Lists),
        ];
        return parts.Where(part => options.Wants(part.Name)).SelectMany(part => part.Measure(options));
    }

    private static BenchmarkNode Open(BenchmarkStore store) =>
        new(settings => settings.Store.Location = store.Location);

    private static double Milliseconds(Func<Task> work)
    {
        long began = Stopwatch.GetTimestamp();
        work().Wait();
        return Stopwatch.GetElapsedTime(began).TotalMilliseconds;
    }

    private static async Task<List<T>> ReadAsync<T>(IAsyncEnumerable<T> items, Func<T, bool> isEnough)
    {
        List<T> read = [];
        await foreach (T item in items)
        {
            read.Add(item);
            if (isEnough(item))
                break;
        }
        return read;
    }

    /// <summary>Places orders, of which one in ten waits. They are passivated when their node stops.</summary>
    private static void Place(BenchmarkStore store, int count)
    {
        using BenchmarkNode node = Open(store);
        node.Client.DeployAsync("order", new ProgramSource(Order, "order.py")).Wait();
        Parallel
            .ForAsync(0, count, new ParallelOptions { MaxDegreeOfParallelism = Callers }, async (key, cancellation) =>
            {
                ProgramHandle order = node.Client.GetProgram("order", $"{key}");
                await order.SendAsync("place", [key], null, cancellation);
            })
            .Wait();
        var running = new ProgramQuery { Status = ProgramStatus.Running };
        SpinWait.SpinUntil(() => node.Client.CountProgramsAsync(running).Result == 0);
    }

    /// <summary>One program in ten waits, and has a label. The rows are copies, and have no state.</summary>
    private static IEnumerable<Figure> Lists(BenchmarkOptions options)
    {
        int count = Math.Max(10, options.Scaled(1_000_000));
        using var store = new BenchmarkStore();
        Place(store, 2);
        store.CopyCatalogRow("order/1", count);
        store.Execute(
            $"""
            UPDATE iridium_program SET (status, waits_at, labels) =
                (SELECT status, waits_at, labels FROM iridium_program WHERE name = 'order/0')
            WHERE instance <= {count} AND instance % 10 = 0
            """
        );
        store.Execute(
            $"""
            INSERT INTO iridium_label (instance, tenant, name, kind, term)
            SELECT p.instance, p.tenant, p.name, l.kind, l.term FROM iridium_label l CROSS JOIN iridium_program p
            WHERE l.name = 'order/0' AND p.instance <= {count} AND p.instance % 10 = 0
            """
        );
        if (BenchmarkStore.IsPostgreSql)
            store.Execute("VACUUM ANALYZE");
        using BenchmarkNode node = Open(store);
        var all = new ProgramQuery { Deployment = "order" };
        (string Name, ProgramQuery Query)[] queries =
        [
            ("label", all with { Labels = new Dictionary<string, string> { ["status"] = "waiting" } }),
            (
                "waiting line",
                all with
                {
                    WaitingAt = node.Client.GetProgram("order", "0").DescribeAsync().Result.WaitingAt,
                }
            ),
            ("status", all with { Status = ProgramStatus.Waiting }),
            ("deployment", all),
            ("time", all with { Order = ProgramOrder.Newest }),
        ];
        foreach ((string name, ProgramQuery query) in queries)
        {
            long total = node.Client.CountProgramsAsync(query).Result;
            yield return Duel.Run($"page and total by {name}, {total} of {count}", "ms", options.Rounds, Read, "200")
                .Single();

            double Read() =>
                Milliseconds(async () =>
                {
                    int listed = 0;
                    await ReadAsync(node.Client.ListProgramsAsync(query), isEnough: _ => ++listed == PageSize);
                    await node.Client.CountProgramsAsync(query);
                });
        }
    }

    private static IEnumerable<Figure> Labels(BenchmarkOptions options)
    {
        int calls = Math.Max(10, options.Scaled(1000));
        using var store = new BenchmarkStore();
        using BenchmarkNode node = Open(store);
        node.Client.DeployAsync("order", new ProgramSource(Order, "order.py")).Wait();
        ProgramHandle order = node.Client.GetProgram("order");
        yield return Duel.Run(
                "call that changes a label",
                "ms",
                options.Rounds,
                () => Call(isLabelled: true),
                "1.3 x",
                ("without", () => Call(isLabelled: false))
            )
            .Single();

        double Call(bool isLabelled) =>
            Milliseconds(async () =>
            {
                for (int call = 0; call < calls; call++)
                    await order.CallAsync<object?>("change", [isLabelled]);
            }) / calls;
    }
}
