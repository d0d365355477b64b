using Iridium.Actors.Engine.Store;

namespace Iridium.Actors.Tests.Client;

/// <summary>What a status says, and the lists and totals by status.</summary>
public sealed class StatusTests : IDisposable
{
    private const string Order = """
        import asyncio, time
        approved = asyncio.Event()
        async def place(fails):
            if fails: raise KeyError("sku")
            await approved.wait()
        def approve(): approved.set()
        def nap(): time.sleep(3600)
        def ping(): return "pong"
        """;

    private static readonly SourceLocation Approval = new("order.py", 5);

    private readonly TestStore _store = new();

    public void Dispose() => _store.Dispose();

    [Fact]
    public async Task Statuses_lists_and_totals_are_the_same_in_memory_and_in_the_store()
    {
        await using (TestNode first = await TestNode.StartAsync(_store.Location))
        {
            await first.DeployAsync("order", Order);
            await OrderOf(first, "failed").SendAsync("place", [true]);
            await OrderOf(first, "sleeping").SendAsync("nap", []);
            await OrderOf(first, "waiting").SendAsync("place", [false]);
            // A caller has seen this failure.
            await Assert.ThrowsAnyAsync<Exception>(() => OrderOf(first, "idle").Call("place", true));
            await TestNode.Until(OrderOf(first, "failed"), order => order.Status == ProgramStatus.Failed);
            await TestNode.Until(OrderOf(first, "sleeping"), order => order.WaitingAt?.Line == 7);
            await TestNode.Until(OrderOf(first, "waiting"), order => order.WaitingAt == Approval);
            await TestNode.Until(OrderOf(first, "idle"), order => order.Status == ProgramStatus.Idle);
            await AssertListsAsync(first);
        }
        await using TestNode node = await TestNode.StartAsync(_store.Location);

        await AssertListsAsync(node);
        Assert.All(await node.Client.ListProgramsAsync().ToListAsync(), order => Assert.Null(order.Node));
        Assert.Equal([0, 0, 1, 1], await node.Client.ListProgramsAsync().Select(order => order.Pending).ToListAsync());

        await node.Client.ExportAsync(Stream.Null, new ExportOptions { Move = true });
        Assert.Equal(
            [new StatusCount(ProgramStatus.Suspended, 4)],
            (await node.Client.SummarizeProgramsAsync()).Statuses.ToArray()
        );
    }

    [Fact]
    public async Task A_failed_service_serves_calls_and_is_failed_until_it_is_dismissed()
    {
        await using TestTenant tenant = await TestTenant.CreateAsync();
        ProgramHandle order = await tenant.DeployAsync("order", Order);
        await order.SendAsync("place", [true]);
        await order.SendAsync("place", [true]);
        await TestNode.Until(order, described => described.OpenFailures == 2);

        Assert.Equal("pong", await order.Call<string>("ping"));
        Assert.True(await order.DescribeAsync() is { Status: ProgramStatus.Failed, HasEnded: false });
        Assert.Equal(2, await order.DismissFailuresAsync());
        Assert.Equal(0, await order.DismissFailuresAsync());
        await TestNode.Until(order, described => described is { Status: ProgramStatus.Idle, LastFailure: not null });

        await order.SendAsync("place", [true]);
        await TestNode.Until(order, described => described is { Status: ProgramStatus.Failed, OpenFailures: 1 });
        await order.TerminateAsync();
        Assert.True((await order.DescribeAsync()).HasEnded);
        // A redelivery could still start the send anew.
        Assert.Equal(1, await order.DismissFailuresAsync());
        await Assert.ThrowsAsync<ProgramRejectedException>(() => order.DismissFailuresAsync());
    }

    [Fact]
    public async Task A_dismissal_outlasts_the_replay_of_its_failure_and_passivation()
    {
        await using (TestNode first = await TestNode.StartAsync(_store.Location))
        {
            ProgramHandle failing = await first.DeployAsync("order", Order);
            await failing.SendAsync("place", [false]);
            await failing.SendAsync("place", [true]);
            await TestNode.Until(failing, described => described.OpenFailures == 1);
            await failing.DismissFailuresAsync();
            await first.CrashAsync();
        }
        _store.ExpireLeases();
        await using TestNode node = await TestNode.StartAsync(_store.Location, configure: options =>
            options.Node.PassivateAfter = TimeSpan.FromMilliseconds(1)
        );
        ProgramHandle order = node.Client.GetProgram("order");
        await order.Call("ping");
        await TestNode.Until(order, described => described is { Node: null, Status: ProgramStatus.Waiting });
        await UntilStoredAsync(ProgramStatus.Waiting);

        await order.SendAsync("place", [true]);
        await TestNode.Until(order, described => described is { Node: null, OpenFailures: 1 });
        await UntilStoredAsync(ProgramStatus.Failing);
        await order.DismissFailuresAsync();
        await UntilStoredAsync(ProgramStatus.Waiting);
        await AssertListAsync(node, new ProgramQuery { Status = ProgramStatus.Failing });

        // The scheduler can still activate the program once more, because of the crash.
        Task UntilStoredAsync(ProgramStatus status) =>
            TestNode.Until(async () =>
                await node.Client.ListProgramsAsync(new ProgramQuery { Status = status }).ToListAsync()
                    is [{ Node: null }]
            );
    }

    private static ProgramHandle OrderOf(ITestTenant tenant, string key) => tenant.Client.GetProgram("order", key);

    private static async Task AssertListsAsync(ITestTenant tenant)
    {
        foreach (ProgramQuery all in (ProgramQuery[])[new(), new() { Deployment = "order" }])
        {
            ProgramSummary summary = await tenant.Client.SummarizeProgramsAsync(all);
            Assert.Equal(
                [new(ProgramStatus.Waiting, 2), new(ProgramStatus.Idle, 1), new StatusCount(ProgramStatus.Failed, 1)],
                summary.Statuses.ToArray()
            );
            Assert.Equal([new(Approval, 1), new LineCount(Approval with { Line = 7 }, 1)], summary.Lines.ToArray());
            Assert.Equal(1, (await tenant.Client.SummarizeProgramsAsync(all with { WaitingAt = Approval })).Total);
            Assert.Equal(1, (await tenant.Client.SummarizeProgramsAsync(all with { NamePrefix = "order/s" })).Total);
            await AssertListAsync(tenant, all, "failed", "idle", "sleeping", "waiting");
            await AssertListAsync(tenant, all with { Status = ProgramStatus.Failing }, "failed");
            await AssertListAsync(tenant, all with { Status = ProgramStatus.Idle }, "idle");
            await AssertListAsync(tenant, all with { Status = ProgramStatus.Waiting }, "sleeping", "waiting");
            await AssertListAsync(tenant, all with { Status = ProgramStatus.Running });
            await AssertListAsync(tenant, all with { WaitingAt = Approval }, "waiting");
            await AssertListAsync(tenant, all with { WaitingAt = Approval, Status = ProgramStatus.Failing });
            await AssertListAsync(tenant, all with { CreatedBefore = DateTimeOffset.UnixEpoch });
            await AssertListAsync(
                tenant,
                all with
                {
                    CreatedSince = DateTimeOffset.UnixEpoch,
                    After = "order/t",
                },
                "waiting"
            );
        }
    }

    private static async Task AssertListAsync(ITestTenant tenant, ProgramQuery query, params string[] keys)
    {
        Assert.Equal(keys, await tenant.Client.ListProgramsAsync(query).Select(one => one.Id.Key).ToArrayAsync());
        Assert.Equal(keys.Length, await tenant.Client.CountProgramsAsync(query));
    }
}
