using System.Diagnostics;
using Iridium.Actors;
using Iridium.Actors.Client;
using Iridium.Benchmarks.Durable;

namespace Iridium.Benchmarks.Operations;

/// <summary>Deploys new code under workflows that wait, and moves them to it with a batch of retries.</summary>
internal sealed class MoveBenchmark : IBenchmark
{
    private const int Callers = 32;

    private const string Order = """
        import asyncio
        from iridium import call, instance, until

        is_approved = False

        def charge(cents):
            return cents

        def approve():
            global is_approved
            is_approved = True

        async def place(cents):
            await call(instance("order", f"payments-{cents % 16}").charge, cents)
            await asyncio.wait_for(until(lambda: is_approved), 7 * 86400)
            return "old"
        """;

    public string Verb => "move";

    public string Summary => "10,000 waiting workflows are moved to new code";

    public IEnumerable<Figure> Run(BenchmarkOptions options)
    {
        int count = Math.Max(20, options.Scaled(10_000));
        using var store = new BenchmarkStore();
        using var node = new BenchmarkNode(settings => settings.Store.Location = store.Location);
        IridiumClient client = node.Client;
        client.DeployAsync("order", new ProgramSource(Order, "order.py")).Wait();
        var calls = new CallId[count];
        ForAll(count, async key => calls[key] = await client.GetProgram("order", $"{key}").SendAsync("place", [key]));
        var orders = new ProgramQuery { Deployment = "order" };
        var waiting = orders with { WaitingAt = new SourceLocation("order.py", 15) };
        SpinWait.SpinUntil(() => client.CountProgramsAsync(waiting).Result == count);

        long began = Stopwatch.GetTimestamp();
        client.DeployAsync("order", new ProgramSource(Order.Replace("\"old\"", "\"new\""), "order.py")).Wait();
        double deploying = Stopwatch.GetElapsedTime(began).TotalSeconds;
        JobDescription job = client.Jobs.StartAsync(new Batch(JobAction.Retry, orders) { Waiting = true }).Result;
        job = client.Jobs.WaitAsync(job.Id).Result;
        double seconds = Stopwatch.GetElapsedTime(began).TotalSeconds;

        ForAll(count, async key =>
        {
            await client.GetProgram("order", $"{key}").SendAsync("approve", []);
            if (await client.GetResultAsync<string>(calls[key]) != "new")
                throw new InvalidOperationException($"Order {key} has ended on its old code: {job}");
        });
        yield return Duel.Once("deploying, with its plan", "s", () => deploying);
        yield return Duel.Once(
            $"deploying, and moving {count} waiting workflows",
            "s",
            () => seconds,
            "120 for 10,000"
        );
    }

    private static void ForAll(int count, Func<int, Task> work)
    {
        var options = new ParallelOptions { MaxDegreeOfParallelism = Callers };
        Parallel.ForAsync(0, count, options, async (key, _) => await work(key)).Wait();
    }
}
