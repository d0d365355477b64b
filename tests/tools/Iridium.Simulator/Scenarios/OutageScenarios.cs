using Iridium.Simulator.World;

namespace Iridium.Simulator.Scenarios;

/// <summary>What the clients of a node get while that cannot reach the store, or the store is slow.</summary>
internal static class OutageScenarios
{
    private const string Sleeper = """
        import asyncio
        async def nap():
            await asyncio.sleep(10)
            return "rested"
        """;

    private const string Caller = """
        from iridium import call, instance
        async def ask(): return await call(instance("sleeper").nap)
        """;

    public static Scenario[] All =>
        [
            new("result-without-store", ResultAsync, "rested") { IsDisturbed = false },
            new("slow-commits", SlowCommitsAsync, "rested")
            {
                IsDisturbed = false,
                Configure = options => options.Node.PassivateAfter = TimeSpan.FromMilliseconds(20),
            },
        ];

    /// <summary>Every commit takes longer than a program may stay idle, and holds back its call meanwhile.</summary>
    private static async Task<string[]> SlowCommitsAsync(ScenarioRun run)
    {
        await run.DeployAsync("sleeper", Sleeper);
        ScenarioProgram caller = await run.DeployAsync("caller", Caller);
        run.World.Store.CommitDelay = TimeSpan.FromMilliseconds(100);
        return [await caller.ResultAsync(await caller.SendAsync("ask"))];
    }

    /// <summary>The node that takes the program over gets its lease too late for the other to read that.</summary>
    private static async Task<string[]> ResultAsync(ScenarioRun run)
    {
        ScenarioProgram sleeper = await run.DeployAsync("sleeper", Sleeper);
        await sleeper.Handle.StartAsync(ScenarioRun.HomeOfPrograms);
        CallId nap = await sleeper.SendAsync("nap");
        SimulatedNode home = run.World.Nodes[1];
        Task<string> result = ScenarioProgram.OutcomeOf(home.Client.GetResultAsync<object?>(nap));
        await run.SleepAsync(1);
        home.StoreOutage = SimulatedStore.Outage.Silent;
        run.World.Nodes[0].Crash("crashes");
        string outcome = await result;
        home.StoreOutage = SimulatedStore.Outage.None;
        return [outcome];
    }
}
