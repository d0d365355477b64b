using Iridium.Actors.Engine.Store;
using Iridium.Palladium;
using Microsoft.Extensions.Time.Testing;

namespace Iridium.Actors.Tests.Activations;

/// <summary>Async calls on one node: their descriptions, their limits and their host errors.</summary>
public sealed class WorkflowTests : IDisposable
{
    private const string Order = """
        import asyncio
        approved = asyncio.Event()
        async def place():
            try:
                await asyncio.wait_for(approved.wait(), 3600)
            except TimeoutError:
                return "expired"
            return "approved"
        async def review():
            async with asyncio.timeout(7200):
                await approved.wait()
        def approve(): approved.set()
        def block(): asyncio.run(approved.wait())
        async def others(): return len(asyncio.all_tasks()) - 1
        """;

    private const string Greedy = """
        import asyncio
        from host import hang
        from iridium import HostError, LimitExceeded, call, send
        async def exceed(start):
            started = []
            try:
                for _ in range(101): started.append(start())
            except LimitExceeded as error:
                return f"{len(started)}: {error}"
            finally:
                for item in started: item.cancel()
        async def tasks(): return await exceed(lambda: asyncio.create_task(asyncio.Event().wait()))
        async def timers(): return await exceed(lambda: asyncio.get_running_loop().call_later(3600, print))
        async def sends(): return await exceed(lambda: send(ping, after=3600))
        async def calls():
            started = [asyncio.create_task(call(hang)) for _ in range(4)]
            done, pending = await asyncio.wait(started, return_when=asyncio.FIRST_COMPLETED)
            for task in pending: task.cancel()
            try: done.pop().result()
            except LimitExceeded as error: return f"{len(pending)}: {error}"
        async def late(is_awaited):
            try: await call(hang) if is_awaited else hang()
            except HostError as error: return f"{type(error).__name__} {isinstance(error, TimeoutError)}"
        async def ping(): return "pong"
        """;

    private readonly TestStore _store = new();
    private readonly FakeTimeProvider _time = new(DateTimeOffset.UtcNow);

    public void Dispose() => _store.Dispose();

    [Fact]
    public async Task A_workflow_is_approved_cancelled_or_expires()
    {
        await using TestNode node = await TestNode.StartAsync(_store.Location, time: _time);
        await node.DeployAsync("order", Order);
        Dictionary<string, CallId> placed = [];
        foreach (string key in new[] { "approved", "cancelled", "expired" })
        {
            placed[key] = await node.Client.GetProgram("order", key).SendAsync("place", []);
            await TestNode.Until(node.Client.GetProgram("order", key), described => described.Tasks.Length == 1);
        }

        await node.Client.GetProgram("order", "approved").Call("approve");
        Assert.Equal("approved", await node.Client.GetResultAsync<string>(placed["approved"]));
        Assert.True(await node.Client.CancelAsync(placed["cancelled"]));
        Assert.Equal(
            "CancelledError",
            (
                await Assert.ThrowsAsync<UncaughtException>(() =>
                    node.Client.GetResultAsync<string>(placed["cancelled"])
                )
            ).Type
        );
        _time.Advance(TimeSpan.FromHours(2));
        Assert.Equal("expired", await node.Client.GetResultAsync<string>(placed["expired"]));
    }

    [Fact]
    public async Task A_passivated_workflow_describes_its_tasks_after_a_restart_and_continues()
    {
        CallId placed;
        await using (
            TestNode first = await TestNode.StartAsync(_store.Location, configure: options =>
                options.Node.PassivateAfter = TimeSpan.FromMilliseconds(1)
            )
        )
        {
            ProgramHandle waiting = await first.DeployAsync("order", Order);
            placed = await waiting.SendAsync("place", []);
            await waiting.SendAsync("review", []);
            await TestNode.Until(waiting, described => described is { Node: null, Tasks.Length: 2 });
        }
        await using TestNode node = await TestNode.StartAsync(_store.Location);
        ProgramHandle order = node.Client.GetProgram("order");

        ProgramDescription description = await order.DescribeAsync();
        Assert.Equal((ProgramStatus.Waiting, null), (description.Status, description.Node));
        Assert.Equal(
            [("place", "order.py", 5, "Event approved", 1.0), ("review", "order.py", 11, "Event approved", 2.0)],
            description.Tasks.Select(task =>
                (
                    task.Function,
                    task.File,
                    task.Line,
                    task.WaitsFor,
                    Math.Round((task.Until - description.CreatedAt)?.TotalHours ?? 0)
                )
            )
        );
        Assert.Equal(placed.ToString(), description.Tasks[0].Call);

        await order.Call("approve");
        Assert.Equal("approved", await node.Client.GetResultAsync<string>(placed));
        await TestNode.Until(order, described => described.Tasks.IsEmpty);
    }

    [Fact]
    public async Task A_workflow_that_recovers_from_a_crash_describes_its_tasks()
    {
        await using (TestNode first = await TestNode.StartAsync(_store.Location))
        {
            ProgramHandle waiting = await first.DeployAsync("order", Order);
            await waiting.SendAsync("place", []);
            await waiting.Call("others");
            await first.CrashAsync();
        }
        _store.ExpireLeases();
        await using TestNode node = await TestNode.StartAsync(_store.Location);
        ProgramHandle order = node.Client.GetProgram("order");
        await order.StartAsync();

        ProgramDescription description = await TestNode.Until(order, described =>
            described.Status == ProgramStatus.Waiting
        );

        Assert.Equal("Event approved", Assert.Single(description.Tasks).WaitsFor);
    }

    [Fact]
    public async Task A_plain_call_that_deadlocks_leaves_no_task_behind()
    {
        await using TestTenant tenant = await TestTenant.CreateAsync();
        ProgramHandle order = await tenant.DeployAsync("order", Order);

        Assert.Contains(
            "deadlock",
            (await Assert.ThrowsAsync<UncaughtException>(() => order.Call("block"))).Message,
            StringComparison.Ordinal
        );

        await TestNode.Until(async () => await order.Call<int>("others") == 0);
    }

    [Fact]
    public async Task Tasks_timers_and_host_calls_have_named_limits_that_can_be_caught()
    {
        await using TestNode node = await StartWithHangingHostAsync(options =>
            (options.Limits.MaxTasks, options.Limits.MaxTimers, options.Limits.MaxHostCallsInFlight) = (100, 100, 3)
        );
        ProgramHandle greedy = await node.DeployAsync("greedy", Greedy);

        Assert.Matches("^99: .*iridium.limits.max-tasks", await greedy.Call<string>("tasks"));
        Assert.Matches("^100: .*iridium.limits.max-timers", await greedy.Call<string>("timers"));
        Assert.Matches("^100: .*iridium.limits.max-timers", await greedy.Call<string>("sends"));
        Assert.Matches("^3: .*iridium.limits.max-host-calls-in-flight", await greedy.Call<string>("calls"));
        Assert.Equal("pong", await greedy.Call<string>("ping"));
    }

    [Fact]
    public async Task Results_that_arrive_during_a_blocked_call_have_a_named_limit()
    {
        TaskCompletionSource<string> page = new();
        await using TestNode node = await TestNode.StartAsync(
            _store.Location,
            configure: options => options.Limits.MaxUnclaimedResultBytes = 1500,
            build: iridium => iridium.AddHostFunctions(host => host.Add("fetch", () => page.Task))
        );
        // The blocked call runs no task, so both results stay unclaimed until it is cancelled.
        ProgramHandle reader = await node.DeployAsync(
            "reader",
            """
            import asyncio, time
            from host import fetch
            from iridium import call
            async def read():
                pages = await asyncio.gather(call(fetch), call(fetch), return_exceptions=True)
                return sorted(str(len(page)) if isinstance(page, str) else repr(page) for page in pages)
            def block(): time.sleep(3600)
            """
        );
        CallId read = await reader.SendAsync("read", []);
        await TestNode.Until(reader, described => described.Tasks.Length == 3);
        CallId blocked = await reader.SendAsync("block", []);
        await TestNode.Until(reader, described => described.NextWakeUp is not null);

        page.SetResult(new string('x', 1000));
        await TestNode.Until(async () => await CountResultsAsync(node, reader) == 2);
        await node.Client.CancelAsync(blocked);

        string[] pages = await node.Client.GetResultAsync<string[]>(read);
        Assert.Equal("1000", pages[0]);
        Assert.Matches("^LimitExceeded.*iridium.limits.max-unclaimed-result-bytes", pages[1]);
    }

    [Fact]
    public async Task A_late_host_function_raises_HostTimeout()
    {
        await using TestNode node = await StartWithHangingHostAsync(options =>
            options.Limits.HostCallTimeout = TimeSpan.FromMilliseconds(10)
        );
        ProgramHandle greedy = await node.DeployAsync("greedy", Greedy);

        Assert.Equal("HostTimeout True", await greedy.Call<string>("late", true));
        Assert.Equal("HostTimeout True", await greedy.Call<string>("late", false));
    }

    private static async Task<int> CountResultsAsync(TestNode node, ProgramHandle program)
    {
        ProgramStore store = node.Services.Session.Store!;
        StoredHistory history = await store.History.LoadAllAsync((await store.FindProgramAsync(program.Id))!);
        return history
            .Entries.SelectMany(entry => JournalEntry.Parser.ParseFrom(entry.Data.Span).Records)
            .Count(recorded => recorded.OperationCompleted is not null);
    }

    private Task<TestNode> StartWithHangingHostAsync(Action<IridiumOptions> configure) =>
        TestNode.StartAsync(_store.Location, configure: configure, build: iridium =>
            iridium.AddHostFunctions(host => host.Add("hang", () => new TaskCompletionSource().Task))
        );
}
