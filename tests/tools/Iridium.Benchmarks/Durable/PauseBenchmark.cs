using System.Diagnostics;
using Iridium.Actors;
using Iridium.Actors.Engine.Store;

namespace Iridium.Benchmarks.Durable;

/// <summary>Changes the state of a deployment whose instances wait, and are still in memory.</summary>
internal sealed class PauseBenchmark : IBenchmark
{
    private const string Source = """
        import asyncio
        from iridium import on

        @on("issued", per="subject")
        async def remind(event):
            await asyncio.sleep(7 * 24 * 3600)
        """;

    public string Verb => "pause";

    public string Summary => "pausing and disabling a deployment with 10,000 waiting instances on three nodes";

    public IEnumerable<Figure> Run(BenchmarkOptions options)
    {
        int count = options.Scaled(10_000);
        using var store = new BenchmarkStore();
        using var first = new BenchmarkNode(Configure);
        using var second = new BenchmarkNode(Configure, first);
        using var third = new BenchmarkNode(Configure, first);
        first.Client.DeployAsync("dunning", new ProgramSource(Source, "dunning.py")).Wait();
        Parallel
            .ForAsync(0, count, new ParallelOptions { MaxDegreeOfParallelism = 64 }, async (number, token) =>
                await first.Client.PublishAsync(new IridiumEvent("issued") { Subject = $"{number}" }, token)
            )
            .Wait();
        WaitFor("iridium_run WHERE status = 'waiting'", count);
        long active = Count("iridium_program WHERE owner IS NOT NULL");
        yield return Duel.Once(
            $"pause {count} instances, {active} in memory",
            "s",
            () => Set(DeploymentState.Paused),
            "2"
        );
        yield return Duel.Once(
            "then all have left memory after",
            "s",
            () => WaitFor("iridium_program WHERE owner IS NOT NULL", 0),
            ""
        );

        store.Execute("UPDATE iridium_program SET wake_at = created_at");
        ProgramStore tables = first.Client.Context.Node.Current!.Session.Store!;
        while (tables.Sweeper.SweepAsync(DateTimeOffset.UtcNow).Result)
            continue;
        foreach (Figure poll in Duel.Run("the scheduler's poll while all are due", "ms", options.Rounds, Poll))
            yield return poll;
        yield return Duel.Once("disable them", "s", () => Set(DeploymentState.Disabled), "");
        WaitFor("iridium_run WHERE status = 'cancelled'", count);

        void Configure(IridiumOptions iridium) =>
            (iridium.Store.Location, iridium.Node.PassivateAfter) = (store.Location, TimeSpan.FromHours(1));

        double Set(DeploymentState state) =>
            Time(() => second.Client.GetDeploymentHandle("dunning").SetStateAsync(state));

        double Poll() => 1000 * Time(() => tables.Catalog.ListDueProgramsAsync(DateTimeOffset.UtcNow, null, 100));

        long Count(string rows) => Convert.ToInt64(store.Execute($"SELECT COUNT(*) FROM {rows}"));

        double WaitFor(string rows, int expected) =>
            Time(async () =>
            {
                while (Count(rows) != expected)
                    await Task.Delay(250);
            });
    }

    private static double Time(Func<Task> operation)
    {
        long began = Stopwatch.GetTimestamp();
        operation().WaitAsync(TimeSpan.FromMinutes(10)).Wait();
        return Stopwatch.GetElapsedTime(began).TotalSeconds;
    }
}
