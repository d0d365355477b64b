using Iridium.Actors.Client;

namespace Iridium.Simulator.Scenarios;

/// <summary>Events among calls, which the model of events does not have, and each commit of a short run.</summary>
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

    /// <summary>Each charge names the receipt of the one before, so a lost entry gives its key a second item.</summary>
    private const string Plain = """
        import host, time
        from iridium import on
        @on("go")
        def go(event):
            print("one")
            first = host.charge("a")
            print("two")
            second = host.charge(f"b{first}")
            PAUSE
            host.charge(f"c{second}")
            return "done"
        """;

    private const string Handled = "Succeeded|'done'|one\ntwo\n|abc|1";

    public static Scenario[] All =>
        [
            new("event-among-calls", AmongCallsAsync, "1"),
            new("short-run", run => HandleAsync(run, "pass"), Handled),
            new("short-run-that-waits", run => HandleAsync(run, "time.sleep(10)"), Handled),
            new("short-run-that-is-read", run => HandleAsync(run, "host.stubborn('s', 1)", isRead: true), Handled),
        ];

    /// <param name="isRead">Whether the other node promotes the run during its pause.</param>
    private static async Task<string[]> HandleAsync(ScenarioRun run, string pause, bool isRead = false)
    {
        const string Finished = "SELECT COUNT(*) FROM iridium_run WHERE ended_at IS NOT NULL";
        await run.DeployAsync("plain", Plain.Replace("PAUSE", pause));
        // The node that publishes an event runs its plain handler, and may crash before it replies.
        _ = run.World.Nodes[1].Client.PublishAsync(new IridiumEvent("go") { Id = "1" });
        await run.World.UntilAsync("it has started", () =>
            isRead ? run.Payments.SlowStarts is [_, ..] : run.Payments.Has("a")
        );
        string name = (await run.Client.ListRunsAsync().SingleAsync()).Program;
        ProgramHandle program = run.Client.GetProgram(new ProgramId(run.Client.Tenant, name));
        if (isRead)
            await program.DescribeAsync();
        await run.World.UntilAsync("it has ended", () => run.World.Store.Read(Finished) > 0);
        RunDescription ended = await run.Client.ListRunsAsync().SingleAsync();
        return
        [
            $"{ended.Status}",
            $"{ended.Result}",
            string.Concat(await program.ReadOutputAsync().Select(chunk => chunk.Text).ToArrayAsync()),
            string.Concat(run.Payments.InOrder.Where(char.IsLetter)),
            $"{run.World.Store.Read("SELECT SUM(calls) FROM iridium_usage")}",
        ];
    }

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
