using Iridium.Actors.Client;
using Iridium.Actors.Engine.Membership;
using Iridium.Actors.Engine.Routing;
using Iridium.Simulator.World;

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

    private const string Handled = "node2|Succeeded|'done'|one\ntwo\n|abc|1";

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
        // A small tenant's programs run on its home node, and only the second node can crash.
        IEnumerable<Peer> hosts = run.World.Nodes[0].Membership.View.Hosts;
        string tenant = Enumerable
            .Range(0, 100)
            .Select(number => $"shop{number}")
            .First(name => Rendezvous.HomeOf(name, hosts)!.Profile.Alias == ScenarioRun.HomeOfPrograms);
        IridiumClient client = run.Client.ForTenant(tenant);
        List<SimulatedNode> writers = [];
        run.World.Store.Appended += writers.Add;
        await client.DeployAsync("plain", new ProgramSource(Plain.Replace("PAUSE", pause), "plain.py"));
        await client.PublishAsync(new IridiumEvent("go") { Id = "1" });
        await run.World.UntilAsync("it has started", () =>
            isRead ? run.Payments.SlowStarts is [_, ..] : run.Payments.Has("a")
        );
        string name = (await client.ListRunsAsync().SingleAsync()).Program;
        ProgramHandle program = client.GetProgram(new ProgramId(tenant, name));
        if (isRead)
            await program.DescribeAsync();
        await run.World.UntilAsync("it has ended", () => run.World.Store.Read(Finished) > 0);
        RunDescription ended = await client.ListRunsAsync().SingleAsync();
        return
        [
            writers[0].Membership.Alias,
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
