namespace Iridium.Simulator.Scenarios;

/// <summary>Events among calls, which the model of events does not have.</summary>
internal static class EventScenarios
{
    /// <summary>Each call's result depends on the event's place, so a replay that moves the event diverges.</summary>
    private const string Busy = """
        import time
        from iridium import on
        log = []
        def work():
            time.sleep(0.2)
            log.append("call")
            return len(log)
        @on("go", per="subject")
        def go(event): log.append("event")
        def events(): return log.count("event")
        """;

    public static Scenario[] All => [new("event-among-calls", AmongCallsAsync, "1")];

    /// <summary>The queue is never empty until the event has run.</summary>
    private static async Task<string[]> AmongCallsAsync(ScenarioRun run)
    {
        ScenarioProgram program = await run.StartAsync("busy", Busy);
        Queue<CallId> calls = [];
        while (calls.Count < 3)
            calls.Enqueue(await program.SendAsync("work"));
        await run.Client.PublishAsync(new IridiumEvent("go") { Id = "1" });
        while (run.World.Store.Read("SELECT COUNT(*) FROM iridium_inbox WHERE kind = 'event'") > 0)
        {
            await program.ResultAsync(calls.Dequeue());
            calls.Enqueue(await program.SendAsync("work"));
        }
        return [await program.CallAsync("events")];
    }
}
