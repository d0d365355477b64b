using System.Diagnostics;
using Iridium.Actors;
using Iridium.Actors.Client;
using Iridium.Benchmarks.Durable;

namespace Iridium.Benchmarks.Operations;

/// <summary>Retries workflows that have failed after a step, beside the time that they took to fail.</summary>
internal sealed class RetryBenchmark : IBenchmark
{
    private const int Callers = 32;

    private const string Bug = """raise KeyError("sku")""";

    private const string Order = $$"""
        import asyncio
        from iridium import call, instance

        status = "new"

        def charge(cents):
            return cents

        async def place(cents):
            global status
            status = "charging"
            await call(instance("order", f"payments-{cents % 16}").charge, cents)
            {{Bug}}
            status = "shipped"
            return status
        """;

    public string Verb => "retry";

    public string Summary => "10,000 failed workflows are retried on a fix, and run to their ends";

    public IEnumerable<Figure> Run(BenchmarkOptions options)
    {
        int count = Math.Max(20, options.Scaled(10_000));
        using var store = new BenchmarkStore();
        using var node = new BenchmarkNode(settings => settings.Store.Location = store.Location);
        IridiumClient client = node.Client;
        client.DeployAsync("order", new ProgramSource(Order, "order.py")).Wait();
        var failed = new ProgramQuery { Status = ProgramStatus.Failing };
        double failing = Seconds(count, key => client.GetProgram("order", $"{key}").SendAsync("place", [key]));
        SpinWait.SpinUntil(() => client.CountProgramsAsync(failed).Result == count);
        var fix = new ProgramSource(Order.Replace(Bug, "pass"), "order.py");
        client.DeployAsync("order", fix, new DeployOptions { SkipPlan = true }).Wait();
        double retrying = Seconds(count, async key =>
        {
            RetryResult retry = await client.GetProgram("order", $"{key}").RetryAsync();
            if (await client.GetResultAsync<string>(retry.Call!) != "shipped")
                throw new InvalidOperationException($"Order {key} has a wrong result.");
        });
        yield return Duel.Once($"placing {count} workflows", "s", () => failing);
        yield return Duel.Once($"retrying {count} workflows, to their results", "s", () => retrying, "120 for 10,000");
    }

    private static double Seconds(int count, Func<int, Task> work)
    {
        long began = Stopwatch.GetTimestamp();
        var options = new ParallelOptions { MaxDegreeOfParallelism = Callers };
        Parallel.ForAsync(0, count, options, async (key, _) => await work(key)).Wait();
        return Stopwatch.GetElapsedTime(began).TotalSeconds;
    }
}
