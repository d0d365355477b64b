using System.Diagnostics;
using Iridium.Actors;
using Iridium.Actors.Client;
using Iridium.Benchmarks.Durable;
using Iridium.Palladium;
using Microsoft.AspNetCore.Builder;

namespace Iridium.Benchmarks.Instances;

/// <summary>Workflows on one node with default settings.</summary>
internal sealed class WorkflowsBenchmark : IBenchmark
{
    private const string Source = """
        import asyncio
        from host import refund, slow, step
        from iridium import call
        status, total, approved = "new", 0, asyncio.Event()
        async def run(number):
            for _ in range(3):
                number = await call(step, number)
            return number
        async def fan_out(): await asyncio.gather(*(call(slow) for _ in range(20)))
        async def wait(): await asyncio.wait_for(approved.wait(), 3 * 24 * 3600)
        async def ask(): await call(refund, "A1", 1250)
        def add():
            global total
            total += 1
        """;

    /// <summary>
    /// Under load on two cores, .NET is still optimizing the hot code after 15 s. Both systems get the same time.
    /// </summary>
    private const int WarmUpSeconds = 18;

    public string Verb => "workflows";

    public string Summary =>
        "asyncio workflows; beside Restate under scripts/dev/restate: --filter gather, query, steps, waiting or pending";

    public static void AddFunctions(HostFunctions host) =>
        host.Add("step", (long number) => Task.FromResult(number))
            .Add("slow", () => Task.Delay(500))
            .Add(
                "refund",
                (string order, long cents) => Task.CompletedTask,
                new HostFunctionOptions { RequiresApproval = true }
            );

    /// <summary>
    /// Adds the routes to a <see cref="CounterServer"/>. Short times are measured there, without HTTP.
    /// </summary>
    public static void Map(WebApplication app, IridiumClient client)
    {
        ProgramHandle one = client.GetProgram("workflow", "one");
        int waiting = 0;
        app.MapPost("/workflow/deploy", () => client.DeployAsync("workflow", new ProgramSource(Source, "workflow.py")));
        app.MapPost("/workflow/gather", () => MedianAsync(1, () => one.CallAsync<object?>("fan_out", [])));
        app.MapPost("/workflow/call", () => MedianAsync(2000, () => one.CallAsync<object?>("add", [])));
        app.MapPost("/workflow/query", () => MedianAsync(2000, () => one.QueryAsync<string>("status")));
        app.MapPost("/workflow/pending", async () =>
        {
            int count = 0;
            await foreach (PendingCall _ in client.PendingCalls.ListAsync())
                count++;
            return count;
        });
        app.MapPost("/workflow/heap", () => GC.GetTotalMemory(forceFullCollection: true) / 1e6);
        app.MapPost("/workflow/wait", (string function, int count) =>
            Parallel.ForAsync(
                0,
                count,
                new ParallelOptions { MaxDegreeOfParallelism = CounterService.Clients },
                async (_, token) =>
                    await client
                        .GetProgram("workflow", CounterService.Key(-Interlocked.Increment(ref waiting)))
                        .SendAsync(function, [], null, token)
            )
        );
    }

    public IEnumerable<Figure> Run(BenchmarkOptions options)
    {
        bool isWaiting = options.Filter == "waiting";
        bool isPending = options.Filter == "pending";
        using var store = new BenchmarkStore();
        using var iridium = new IridiumService(
            new ServerSettings(store.Location)
            {
                Tenant = IridiumService.Customer,
                PassivateAfter = isWaiting || isPending ? TimeSpan.FromSeconds(1) : null,
                // The heap of one process then has everything that a workflow could leave behind.
                Isolation = isWaiting ? $"{TenantIsolation.InProcess}" : null,
            }
        );
        iridium.Post("/workflow/deploy");
        iridium.Post("/workflow/call");
        if (options.Wants("gather"))
            yield return Duel.Run(
                    "20 host calls of 500 ms under gather",
                    "ms",
                    options.Rounds,
                    () => Ask("gather"),
                    "600"
                )
                .Single();
        if (options.Wants("query"))
            yield return Duel.Run(
                    "a query",
                    "ms",
                    options.Rounds,
                    () => Ask("query"),
                    "0.5 x",
                    ("a durable call", () => Ask("call"))
                )
                .Single();
        foreach (Figure figure in options.Wants("steps") ? Steps(iridium, options) : [])
            yield return figure;
        foreach (Figure figure in isPending ? Pending(iridium, options) : [])
            yield return figure;
        if (!isWaiting)
            yield break;
        for (int quarter = 1, count = options.Scaled(25_000); quarter <= 4; quarter++)
        {
            iridium.Post($"/workflow/wait?function=wait&count={count}");
            iridium.WaitUntilPassivated();
            yield return Duel.Once(
                $"heap with {quarter * count:N0} waiting workflows, in process",
                "MB",
                () => Ask("heap"),
                "no growth"
            );
        }

        double Ask(string what) => double.Parse(iridium.Post($"/workflow/{what}"));
    }

    /// <summary>Measures the node's own process, because its worker holds nothing of a passivated program.</summary>
    private static IEnumerable<Figure> Pending(IridiumService iridium, BenchmarkOptions options)
    {
        const int Batches = 20;
        int batch = options.Scaled(100_000 / Batches);
        (double Heap, double Process)? idle = null;
        for (int index = 0; index < Batches; index++)
        {
            iridium.Post($"/workflow/wait?function=ask&count={batch}");
            if (idle is not null)
                continue;
            // The node is measured after it has compiled the code that it needs, and has filled its caches.
            iridium.WaitUntilPassivated();
            idle = Measure();
        }
        iridium.WaitUntilPassivated();
        (double heap, double process) = Measure();
        int count = int.Parse(iridium.Post("/workflow/pending"));
        string growth = $"from {batch:N0} to {count:N0} pending calls";
        yield return Duel.Once($"growth of the heap {growth}", "MB", () => heap - idle!.Value.Heap, "30");
        yield return Duel.Once($"growth of the process {growth}", "MB", () => process - idle!.Value.Process, "30");

        (double, double) Measure() =>
            (double.Parse(iridium.Post("/workflow/heap")), ProcessTree.Megabytes(iridium.Process.Id, "Pss"));
    }

    private static IEnumerable<Figure> Steps(IridiumService iridium, BenchmarkOptions options)
    {
        using RestateService? restate = RestateService.TryStart();
        (List<double> ours, List<double> theirs) = ([], []);
        // Iridium comes last. Its warm-up's instances would otherwise reach their idle timeout, and be passivated,
        // during Restate's rounds.
        if (restate is not null)
            Run(restate, WarmUpSeconds);
        Run(iridium, WarmUpSeconds);
        yield return Duel.Run(
                "workflows of three steps",
                "1/s",
                options.Rounds,
                () => Rate(iridium, ours),
                "3 x",
                restate is null ? [] : [("Restate", () => Rate(restate, theirs))]
            )
            .Single();
        yield return new Figure(
            "the servers' CPU time for a workflow",
            Duel.Median(ours),
            "ms",
            restate is null ? null : "Restate",
            restate is null ? null : Duel.Median(theirs),
            0
        );

        double Rate(CounterService service, List<double> cpuTimes)
        {
            Load load = Run(service, seconds: 3);
            cpuTimes.Add(load.CpuMilliseconds);
            return load.PerSecond;
        }

        Load Run(CounterService service, int seconds)
        {
            service.IsWorkflow = true;
            return service.Create(CounterService.Clients, int.MaxValue, TimeSpan.FromSeconds(seconds) * options.Scale);
        }
    }

    private static async Task<double> MedianAsync(int count, Func<Task> request)
    {
        double[] times = new double[count];
        for (int index = 0; index < count; index++)
        {
            long start = Stopwatch.GetTimestamp();
            await request();
            times[index] = Stopwatch.GetElapsedTime(start).TotalMilliseconds;
        }
        return Duel.Median(times);
    }
}
