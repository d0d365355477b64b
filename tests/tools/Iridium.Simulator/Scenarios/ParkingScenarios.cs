using Iridium.Actors.Client;

namespace Iridium.Simulator.Scenarios;

/// <summary>
/// Programs wait for host functions on a node with one worker, which another tenant keeps busy. No function may start
/// twice, and <c>host.slow</c> fails if it is interrupted.
/// </summary>
internal static class ParkingScenarios
{
    private const string Source = """
        import asyncio, host
        from iridium import call, end, instance, me
        def plain(item, seconds): return host.slow(item, seconds)
        def retried(): return host.slow_retry("plain", 40)
        async def awaited_retry(): return await call(host.slow_retry, "awaited", 40)
        async def timed(seconds):
            try: return await asyncio.wait_for(call(host.slow, f"{seconds}", seconds), 3)
            except TimeoutError: return "late"
        async def many(): return len(await asyncio.gather(*[call(host.slow, f"{n}", 2) for n in range(8)]))
        async def both():
            calls = call(host.slow, "own", 30), call(instance("p", "b").plain, "other", 20)
            return " ".join(await asyncio.gather(*calls))
        async def abandoning():
            try: await asyncio.wait_for(call(host.stubborn, "abandoned", 25), 1)
            except TimeoutError: return await call(host.slow, "next", 1)
        async def ending():
            end(me())
            return await call(host.slow, "a", 6)
        def version(): return 1
        """;

    public static Scenario[] All =>
        [
            Of("parked-call", CallAsync, "served in time|a|started a"),
            Of("parked-retry", RetryAsync, "plain|awaited|started awaited awaited plain plain"),
            Of("parked-timeout", TimeoutAsync, "2|late|started 2 60"),
            Of("parked-message", MessageAsync, "own other|started other own"),
            Of("parked-backlog", BacklogAsync, "2 without a worker|8|started 0 1 2 3 4 5 6 7"),
            Of("parked-pause", PauseAsync, "served in time|a|started a"),
            Of("parked-upgrade", UpgradeAsync, "a|2|started a"),
            Of("parked-abandoned", AbandonedAsync, "2 without a request|next|started abandoned next"),
            Of("parked-shutdown", ShutdownAsync, "a|started a"),
            Of("parked-end", EndAsync, "a|started a") with
            {
                Configure = options =>
                    (options.Isolation.MaxWorkers, options.Limits.CallTimeout) = (1, TimeSpan.FromSeconds(6)),
            },
        ];

    private static Scenario Of(string name, Func<Stage, Task<string[]>> play, string expected) =>
        new(name, run => PlayAsync(run, play), expected)
        {
            IsDisturbed = false,
            Configure = options => options.Isolation.MaxWorkers = 1,
        };

    private static async Task<string[]> PlayAsync(ScenarioRun run, Func<Stage, Task<string[]>> play)
    {
        IridiumClient rival = run.Client.ForTenant("rival");
        await rival.DeployAsync("r", new ProgramSource("def ping(): return 1", "r.py"));
        await run.DeployAsync("p", Source);
        await rival.GetProgram("r").StartAsync(ScenarioRun.HomeOfPrograms);
        foreach (string key in (string[])["a", "b"])
            await run.Client.GetProgram("p", key).StartAsync(ScenarioRun.HomeOfPrograms);
        var stage = new Stage(run, rival.GetProgram("r"));
        string[] outcome = await play(stage);
        await stage.StopRivalAsync();
        return [.. outcome, $"started {string.Join(" ", run.Payments.SlowStarts.Order(StringComparer.Ordinal))}"];
    }

    private static async Task<string[]> CallAsync(Stage stage)
    {
        Task<string> call = stage.A.CallAsync("plain", "a", 100);
        return [await stage.TakeWorkerAsync(afterStarts: 1), await call];
    }

    /// <summary>The journal does not show that a second attempt has begun.</summary>
    private static async Task<string[]> RetryAsync(Stage stage)
    {
        CallId[] calls = [await stage.A.SendAsync("retried"), await stage.B.SendAsync("awaited_retry")];
        await stage.TakeWorkerAsync(afterStarts: 4);
        await stage.Run.SleepAsync(45);
        return await Task.WhenAll(calls.Select(stage.A.ResultAsync));
    }

    /// <summary>Both timeouts pass during the wait for a worker, and one result has come before.</summary>
    private static async Task<string[]> TimeoutAsync(Stage stage)
    {
        CallId[] calls = [await stage.A.SendAsync("timed", 2), await stage.B.SendAsync("timed", 60)];
        await stage.TakeWorkerAsync(afterStarts: 2);
        await stage.Run.SleepAsync(20);
        return await Task.WhenAll(calls.Select(stage.A.ResultAsync));
    }

    private static async Task<string[]> MessageAsync(Stage stage)
    {
        CallId call = await stage.A.SendAsync("both");
        await stage.TakeWorkerAsync(afterStarts: 2);
        return [await stage.A.ResultAsync(call)];
    }

    /// <summary>Results that wait for a worker keep further calls from starting.</summary>
    private static async Task<string[]> BacklogAsync(Stage stage)
    {
        var limits = new TenantLimits { MaxConcurrentHostCalls = 2 };
        await stage.Run.World.Nodes[0].Tenants.SetLimitsAsync(ProgramId.DefaultTenant, limits);
        CallId call = await stage.A.SendAsync("many");
        await stage.TakeWorkerAsync(afterStarts: 2);
        await stage.Run.SleepAsync(4);
        return [$"{stage.Run.Payments.SlowStarts.Count} without a worker", await stage.A.ResultAsync(call)];
    }

    /// <summary>The result arrives during a pause, which keeps no worker either.</summary>
    private static async Task<string[]> PauseAsync(Stage stage)
    {
        CallId call = await stage.A.SendAsync("plain", "a", 60);
        await stage.Run.World.UntilAsync("the function starts", () => stage.Run.Payments.SlowStarts.Count == 1);
        await stage.Run.Client.GetDeploymentHandle("p").SetStateAsync(DeploymentState.Paused);
        string served = await stage.TakeWorkerAsync(afterStarts: 1);
        await stage.Run.SleepAsync(90);
        await stage.Run.Client.GetDeploymentHandle("p").SetStateAsync(DeploymentState.Active);
        return [served, await stage.A.ResultAsync(call)];
    }

    /// <summary>The version is offered to a worker that the program leaves before it can take it.</summary>
    private static async Task<string[]> UpgradeAsync(Stage stage)
    {
        CallId call = await stage.A.SendAsync("plain", "a", 60);
        await stage.Run.DeployAsync("p", Source.Replace("return 1", "return 2"));
        await stage.TakeWorkerAsync(afterStarts: 1);
        return [await stage.A.ResultAsync(call), await stage.A.CallAsync("version")];
    }

    /// <summary>The call waits for the slot of an abandoned function, whose end wakes nobody.</summary>
    private static async Task<string[]> AbandonedAsync(Stage stage)
    {
        var limits = new TenantLimits { MaxConcurrentHostCalls = 1 };
        await stage.Run.World.Nodes[0].Tenants.SetLimitsAsync(ProgramId.DefaultTenant, limits);
        CallId call = await stage.A.SendAsync("abandoning");
        await stage.TakeWorkerAsync(afterStarts: 1);
        await stage.Run.SleepAsync(60);
        return [$"{stage.Run.Payments.SlowStarts.Count} without a request", await stage.A.ResultAsync(call)];
    }

    /// <summary>The result waits for a worker for longer than the two seconds that a cancelled task has.</summary>
    private static async Task<string[]> EndAsync(Stage stage)
    {
        CallId call = await stage.A.SendAsync("ending");
        await stage.Run.SleepAsync(5);
        await stage.TakeWorkerAsync(afterStarts: 1);
        await stage.Run.SleepAsync(20);
        return [await stage.A.ResultAsync(call)];
    }

    /// <summary>The node stops gracefully while the result waits for a worker.</summary>
    private static async Task<string[]> ShutdownAsync(Stage stage)
    {
        CallId call = await stage.A.SendAsync("plain", "a", 6);
        await stage.Run.World.UntilAsync("the function starts", () => stage.Run.Payments.SlowStarts.Count == 1);
        await Task.WhenAll(stage.TakeWorkerAsync(afterStarts: 1), stage.Run.SleepAsync(6.1));
        await stage.Run.World.Nodes.Single(node => node.Alias == ScenarioRun.HomeOfPrograms).StopAsync();
        return [await stage.A.ResultAsync(call)];
    }

    private sealed class Stage(ScenarioRun run, ProgramHandle rival)
    {
        private Task _calls = Task.CompletedTask;
        private bool _isOver;

        public ScenarioRun Run => run;

        public ScenarioProgram A { get; } = new(run, "p", "a");

        public ScenarioProgram B { get; } = new(run, "p", "b");

        /// <summary>Has the other tenant call its program from now on, and waits for its first reply.</summary>
        public async Task<string> TakeWorkerAsync(int afterStarts)
        {
            await run.World.UntilAsync("the functions start", () => run.Payments.SlowStarts.Count >= afterStarts);
            TimeSpan began = run.World.Timeline.Now;
            await rival.CallAsync<int>("ping", []);
            TimeSpan waited = run.World.Timeline.Now - began;
            _calls = KeepCallingAsync();
            return waited.TotalSeconds < 4 ? "served in time" : $"served after {waited.TotalSeconds:0.0} s";
        }

        public Task StopRivalAsync()
        {
            _isOver = true;
            return _calls;
        }

        private async Task KeepCallingAsync()
        {
            for (; !_isOver; await run.SleepAsync(0.1))
                await rival.CallAsync<int>("ping", []);
        }
    }
}
