using Iridium.Simulator.World;

namespace Iridium.Simulator.Scenarios;

/// <summary>What the cluster does by itself after crashes, lost workers and expiry, and how soon.</summary>
internal static class UpkeepScenarios
{
    private const string Source = """
        import host, itertools
        def ping(): return 1
        def look(name):
            for number in itertools.count():
                host.report("look", f"{name} {number}")
        """;

    private const string Order = "def place(): return 1 / 0";

    public static Scenario[] All =>
        [
            new("second-crash", SecondCrashAsync, "idle programs in time|the script in time|suspects in time")
            {
                IsDisturbed = false,
                Configure = options => options.Node.MaxActivePrograms = 200,
            },
            new("lost-workers", LostWorkersAsync, "version 2|Completed, 5 succeeded") { IsDisturbed = false },
            new("backlog", BacklogAsync, "the sweep in time") { IsDisturbed = false },
        ];

    /// <summary>Idle programs do not wait for suspects, and suspects do not wait for each other one by one.</summary>
    private static async Task<string[]> SecondCrashAsync(ScenarioRun run)
    {
        await run.DeployAsync("p", Source);
        await run.SpawnAsync("import host\nwhile True: host.charge(input())");
        string[] busy = [.. Enumerable.Range(0, 24).Select(key => $"busy{key}")];
        await Task.WhenAll(busy.Select(key => run.Client.GetProgram("p", key).SendAsync("look", [key])));
        await PingAllAsync();
        await CrashAllAsync();
        await PingAllAsync();
        await CrashAllAsync();

        TimeSpan began = run.World.Timeline.Now;
        string[] outcome = await Task.WhenAll(
            TimeAsync(run, "idle programs", seconds: 2, PingAllAsync),
            TimeAsync(run, "the script", seconds: 2, PassLineAsync),
            TimeAsync(run, "suspects", seconds: 40, () => run.World.UntilAsync("all look", () => busy.All(HasLooked)))
        );
        await Task.WhenAll(busy.Select(key => run.Client.GetProgram("p", key).DeleteAsync()));
        return outcome;

        Task PingAllAsync() =>
            Task.WhenAll(
                Enumerable.Range(0, 100).Select(key => run.Client.GetProgram("p", $"{key}").CallAsync<int>("ping", []))
            );

        async Task PassLineAsync()
        {
            await run.Client.GetProgram("script").WriteLineAsync("line");
            await run.UntilChargedAsync("line");
        }

        async Task CrashAllAsync()
        {
            await run.SleepAsync(5);
            run.World.Nodes.ForEach(node => node.Crash("crashes"));
            await run.UntilNodesAreUpAsync();
        }

        bool HasLooked(string key) =>
            run.World.Host.Reports.Any(report => report.Value >= began && report.Key.Contains($" {key} "));
    }

    private static async Task<string[]> LostWorkersAsync(ScenarioRun run)
    {
        await run.DeployAsync("order", Order);
        for (int key = 0; key < 5; key++)
            await ScenarioProgram.OutcomeOf(
                run.Client.GetResultAsync<object?>(
                    await run.Client.GetProgram("order", $"{key}").SendAsync("place", [])
                )
            );

        run.World.Nodes[0].DoomedRequests = 3;
        Deployment fix = await run.Client.DeployAsync(
            "order",
            new ProgramSource(Order.Replace('0', '1'), "program.py")
        );

        run.World.Nodes.ForEach(node => node.DoomedRequests = 6);
        var failed = new ProgramQuery { Deployment = "order", Status = ProgramStatus.Failing };
        JobDescription job = await run.Client.Jobs.StartAsync(new Batch(JobAction.Retry, failed));
        await run.World.UntilAsync("the batch ends", () =>
            run.World.Store.Read(Workloads.StoreChecks.RunningJobs) == 0
        );
        run.World.Nodes.ForEach(node => node.DoomedRequests = 0);
        job = (await run.Client.Jobs.GetAsync(job.Id))!;
        return [$"version {fix.Version}", $"{job.Status}, {job.Succeeded} succeeded"];
    }

    /// <summary>No pause between the pages of a sweep limits its rate.</summary>
    private static async Task<string[]> BacklogAsync(ScenarioRun run)
    {
        const int Results = 40_000;
        SimulatedStore store = run.World.Store;
        await run.StartAsync("p", Source);
        store.Read(
            $"""
            WITH RECURSIVE numbers(n) AS (SELECT 1 UNION ALL SELECT n + 1 FROM numbers WHERE n < {Results})
            INSERT INTO iridium_call (tenant, instance, key, expires_at, sequence, checksum, data)
            SELECT tenant, instance, CAST(n AS BLOB), n, 1, 0, x'00' FROM numbers, iridium_program
            """
        );
        return
        [
            await TimeAsync(run, "the sweep", seconds: 3, () =>
                run.World.UntilAsync("no result is left", () => store.Read("SELECT COUNT(*) FROM iridium_call") == 0)
            ),
        ];
    }

    private static async Task<string> TimeAsync(ScenarioRun run, string what, int seconds, Func<Task> work)
    {
        TimeSpan began = run.World.Timeline.Now;
        await work();
        double taken = (run.World.Timeline.Now - began).TotalSeconds;
        return taken <= seconds ? $"{what} in time" : $"{what} after {taken:0.0} s";
    }
}
