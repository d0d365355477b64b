using System.Diagnostics;
using Iridium.Actors;
using Iridium.Benchmarks.Durable;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace Iridium.Benchmarks.Operations;

/// <summary>
/// An application in this process is the standby of a daemon. It measures requests that meet an idle pair, which is the
/// slowest case, and how long a call waits for the takeover.
/// </summary>
internal sealed class StandbyBenchmark : IBenchmark
{
    private const int Samples = 21;

    private const string Script = """
        import time
        from iridium import on

        delays = []

        @on("stamp", per="subject")
        def note(event):
            delays.append(time.time() - event.data)

        def ping(): pass
        """;

    public string Verb => "standby";

    public string Summary => "events, calls and the takeover on a standby; run it under scripts/postgres";

    public IEnumerable<Figure> Run(BenchmarkOptions options)
    {
        if (!BenchmarkStore.IsPostgreSql)
            throw new InvalidOperationException("This benchmark needs PostgreSQL. Run it under scripts/postgres.");
        Dictionary<string, double[]> rounds = new()
        {
            ["TERM"] = MeasureAsync("TERM").GetAwaiter().GetResult(),
            ["KILL"] = MeasureAsync("KILL").GetAwaiter().GetResult(),
            // The daemon's port refuses connections after kill -9. Without that sign, the standby waits for its lease.
            ["STOP"] = MeasureAsync("STOP").GetAwaiter().GetResult(),
        };
        yield return Duel.Once("an event, until its handler starts", "s", () => rounds["KILL"][0], "0.3");
        yield return Duel.Once("a call", "s", () => rounds["KILL"][1], "0.5");
        yield return Duel.Once("a call during the takeover after SIGTERM", "s", () => rounds["TERM"][2], "3");
        yield return Duel.Once("a call during the takeover after kill -9", "s", () => rounds["KILL"][2], "10");
        yield return Duel.Once("the same without a sign of the end", "s", () => rounds["STOP"][2], "10");
    }

    /// <returns>The median delays of events and calls, and the time until the standby itself has run a call.</returns>
    private static async Task<double[]> MeasureAsync(string signal)
    {
        using var store = new BenchmarkStore();
        using var daemon = new ToolService(store.Location, store.Folder, "daemon");
        daemon.WaitUntilReady();
        HostApplicationBuilder builder = Host.CreateEmptyApplicationBuilder(settings: null);
        builder.Services.AddIridium().UsePostgreSql(store.Location);
        using IHost host = builder.Build();
        await host.StartAsync();
        var cluster = host.Services.GetRequiredService<IIridiumCluster>();
        var client = host.Services.GetRequiredService<IIridiumClient>();
        await cluster.WaitUntilReadyAsync();
        await client.DeployAsync("clock", new ProgramSource(Script, "clock.py"));
        IProgramHandle program = client.GetProgram("clock", "a");

        List<double> calls = [];
        for (int sample = 0; sample < Samples; sample++)
        {
            await IdleAsync();
            long began = Stopwatch.GetTimestamp();
            await program.CallAsync<object?>("ping", []);
            calls.Add(Stopwatch.GetElapsedTime(began).TotalSeconds);
            await IdleAsync();
            double now = DateTimeOffset.UtcNow.ToUnixTimeMilliseconds() / 1000.0;
            await client.PublishAsync(new IridiumEvent("stamp", now) { Subject = "a" });
        }
        await ToolService.PollAsync(async () => await program.QueryAsync<int>("len(delays)") == Samples);
        double[] events = await program.QueryAsync<double[]>("delays");

        long signaled = Stopwatch.GetTimestamp();
        using (Process kill = Process.Start("kill", [$"-{signal}", $"{daemon.Process.Id}"]))
            await kill.WaitForExitAsync();
        for (bool isStandby = true; isStandby; )
        {
            await program.CallAsync<object?>("ping", []);
            isStandby = cluster.Status.IsStandby;
        }
        double takeover = Stopwatch.GetElapsedTime(signaled).TotalSeconds;
        daemon.Process.Kill();
        await host.StopAsync();
        return [Duel.Median(events), Duel.Median(calls), takeover];

        // Both nodes are back at their slowest polls by then, and the requests meet each phase of those.
        static Task IdleAsync() => Task.Delay(Random.Shared.Next(500, 600));
    }
}
