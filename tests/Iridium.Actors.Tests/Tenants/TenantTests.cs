using Iridium.Actors.Engine.Node;
using Iridium.Actors.Engine.Routing;
using Iridium.Palladium;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;

namespace Iridium.Actors.Tests.Tenants;

/// <summary>Isolation, limits, usage, suspension and deletion of tenants, and the node's memory budget.</summary>
public sealed class TenantTests : IDisposable
{
    private const string Fat = """
        held = []
        def grow():
            while len(held) < 40: held.append(str(len(held)) + "x" * 50_000)
            return len(held)
        """;

    private readonly TestStore _store = new();

    public void Dispose() => _store.Dispose();

    [Fact]
    public async Task Tenants_share_no_names_and_no_values_and_a_deleted_tenant_leaves_nothing()
    {
        await using TestNode node = await TestNode.StartAsync(_store.Location, configure: options =>
            options.Modules.Kv = true
        );
        const string Source =
            "import kv\nfrom iridium import find, info\n"
            + "def visit(): return [info().tenant, kv.add('visits'), find('secret') is not None]";
        (ProgramHandle acme, ProgramHandle globex) = (
            await node.DeployAsync("site", Source, tenant: "acme"),
            await node.DeployAsync("site", Source, tenant: "globex")
        );
        await (await node.DeployAsync("secret", Sources.Counter, tenant: "acme")).StartAsync();
        await acme.Call("visit");

        Assert.Equal("""["acme",2,true]""", await VisitAsync(acme));
        Assert.Equal("""["globex",1,false]""", await VisitAsync(globex));

        Assert.True(await node.Tenants.DeleteAsync("acme"));
        Assert.Equal(["globex"], await node.Tenants.ListAsync().Select(tenant => tenant.Name).ToListAsync());
        await Assert.ThrowsAsync<ProgramNotFoundException>(() => acme.Call("visit"));
        Assert.Equal("""["acme",1,false]""", await VisitAsync(await node.DeployAsync("site", Source, tenant: "acme")));
        Assert.Equal("""["globex",2,false]""", await VisitAsync(globex));

        static async Task<string> VisitAsync(ProgramHandle site) =>
            (await site.Call<System.Text.Json.JsonElement>("visit")).GetRawText();
    }

    [Fact]
    public async Task Usage_survives_a_crash_and_excludes_replay()
    {
        TenantUsage before;
        await using (TestNode first = await TestNode.StartAsync(_store.Location))
        {
            ProgramHandle counter = await first.DeployAsync("counter", Sources.Counter, tenant: "acme");
            for (int count = 0; count < 10; count++)
                await counter.Call("add", 1);
            before = (await first.Tenants.GetAsync("acme"))!.Usage;
            await first.CrashAsync();
        }
        _store.ExpireLeases();
        await using TestNode node = await TestNode.StartAsync(_store.Location);
        await node.Client.ForTenant("acme").GetProgram("counter").GetVariablesAsync();

        TenantUsage after = (await node.Tenants.GetAsync("acme"))!.Usage;
        Assert.Equal((1, 10, before.Fuel), (after.Programs, after.Calls, after.Fuel));
        Assert.True(after is { Fuel: > 0, StoredBytes: > 0 });
    }

    [Fact]
    public async Task Each_limit_rejects_with_its_name_and_a_rejected_call_has_no_effect()
    {
        await using TestTenant tenant = await TestTenant.CreateAsync();
        ProgramHandle counter = await tenant.DeployAsync(
            "counter",
            $"{Sources.Counter}\n{Fat}\ndef work(): return sum(i for i in range(100_000))"
        );
        await counter.Call("work");

        await tenant.SetLimitsAsync(new TenantLimits { MaxFuelPerCall = 100_000 });
        LimitException exceeded = await Assert.ThrowsAsync<LimitException>(() => counter.Call("work"));
        Assert.Equal("Fuel", exceeded.Limit);
        Assert.Equal(
            "work() was aborted: it needs more than 100,000 fuel (the tenant's max-fuel-per-call). "
                + "Make it do less, or raise the limit with "
                + $"`iridium tenants limits {tenant.Client.Tenant} max-fuel-per-call=N`.",
            exceeded.Message
        );
        Assert.Matches(@"^counter\.py:\d+  def work\(\).*\nwork\(\) was aborted", exceeded.Traceback);

        await tenant.SetLimitsAsync(new TenantLimits { MaxProgramMemoryBytes = 1 << 20 });
        Assert.Equal("Memory", (await Assert.ThrowsAsync<LimitException>(() => counter.Call("grow"))).Limit);

        await tenant.SetLimitsAsync(new TenantLimits { MaxStoredBytes = 1 });
        await RejectedAsync(() => counter.Call("add", 1), "MaxStoredBytes");

        await tenant.SetLimitsAsync(new TenantLimits { MaxCallsPerSecond = 1 });
        Task[] flood = [.. Enumerable.Range(0, 200).Select(_ => counter.Call("add", 1))];
        await RejectedAsync(() => Task.WhenAll(flood), "MaxCallsPerSecond");

        await tenant.SetLimitsAsync(new TenantLimits());
        Assert.Equal(flood.Count(call => call.IsCompletedSuccessfully), await counter.Call<int>("add", 0));
        Assert.Single(await tenant.Client.ListProgramsAsync().ToListAsync());

        static async Task RejectedAsync(Func<Task> call, string limit) =>
            Assert.Contains(
                limit,
                (await Assert.ThrowsAsync<QuotaExceededException>(call)).Message,
                StringComparison.Ordinal
            );
    }

    [Fact]
    public async Task Slow_host_calls_of_one_tenant_take_only_its_own_places()
    {
        using var opened = new ManualResetEventSlim();
        int inside = 0;
        await using TestNode node = await TestNode.StartAsync(_store.Location, build: iridium =>
            iridium.AddHostFunctions(host =>
                host.Add("block", () =>
                    {
                        Interlocked.Increment(ref inside);
                        opened.Wait();
                    })
                    .Add("quick", () => 1)
            )
        );
        const string Source = "from host import block, quick\ndef slow(): block()\ndef fast(): return quick()";
        await node.Tenants.SetLimitsAsync("hostile", new TenantLimits { MaxConcurrentHostCalls = 20 });
        await node.DeployAsync("caller", Source, tenant: "hostile");
        ProgramHandle[] hostile =
        [
            .. Enumerable.Range(0, 40).Select(key => node.Client.ForTenant("hostile").GetProgram("caller", $"{key}")),
        ];
        CallId[] calls = await Task.WhenAll(hostile.Select(program => program.SendAsync("slow", [])));
        await TestNode.Until(() => inside == 20);

        Assert.Equal(1, await (await node.DeployAsync("caller", Source)).Call<int>("fast"));
        Assert.Equal(20, inside);

        opened.Set();
        await Task.WhenAll(calls.Select(call => node.Client.ForTenant("hostile").GetResultAsync<object?>(call)));
    }

    [Fact]
    public async Task Many_busy_programs_of_one_tenant_get_no_more_than_one_of_another_and_can_be_suspended()
    {
        await using TestNode node = await TestNode.StartAsync(_store.Location, configure: options =>
            (options.Vm.Threads, options.Vm.Jit) = (1, false)
        );
        const string Hog = "def go():\n    while True: pass";
        ProgramHandle victim = await node.DeployAsync("hog", Hog, tenant: "victim");
        await node.DeployAsync("hog", Hog, tenant: "hostile");
        await Task.WhenAll(
            Enumerable
                .Range(0, 50)
                .Select(key => node.Client.ForTenant("hostile").GetProgram("hog", $"{key}").SendAsync("go", []))
        );
        await victim.SendAsync("go", []);

        (long hostile, long own) = (await FuelAsync("hostile"), await FuelAsync("victim"));
        await TestNode.Until(async () => await FuelAsync("hostile") - hostile > 100_000_000);
        // By programs, the victim would get a fiftieth.
        Assert.InRange(await FuelAsync("victim") - own, 20_000_000, long.MaxValue);

        await node.Tenants.SuspendAsync("hostile");
        await Assert.ThrowsAsync<TenantSuspendedException>(() =>
            node.Client.ForTenant("hostile").GetProgram("hog", "0").Call("go")
        );
        await TestNode.Until(() => node.Services.Memory.Programs == 1);
        hostile = await FuelAsync("hostile");
        await node.Tenants.UnsuspendAsync("hostile");
        await TestNode.Until(async () => await FuelAsync("hostile") > hostile);
        await node.Tenants.DeleteAsync("hostile");
        await TestNode.Until(() => node.Services.Memory.Programs == 1);

        async Task<long> FuelAsync(string tenant) => (await node.Tenants.GetAsync(tenant))!.Usage.Fuel;
    }

    [Theory, InlineData(true), InlineData(false)]
    public async Task Programs_that_together_exceed_a_budget_take_turns_in_memory(bool isTenants)
    {
        const long Budget = 20 << 20;
        await using TestNode node = await TestNode.StartAsync(_store.Location, configure: options =>
            options.Node.MemoryBudgetBytes = isTenants ? 0 : Budget
        );
        if (isTenants)
            await node.Tenants.SetLimitsAsync("acme", new TenantLimits { MaxMemoryBytes = Budget });
        await node.DeployAsync("fat", Fat, tenant: "acme");
        ProgramHandle counter = await node.DeployAsync("counter", Sources.Counter);

        for (int round = 1; round <= 2; round++)
        {
            Task<int[]> grown = Task.WhenAll(
                Enumerable
                    .Range(0, 12)
                    .Select(key => node.Client.ForTenant("acme").GetProgram("fat", $"{key}").Call<int>("grow"))
            );
            Assert.Equal(round, await counter.Call<int>("add", 1));
            Assert.All(await grown, count => Assert.Equal(40, count));
            await TestNode.Until(() => node.Services.Tenants["acme"].Memory.Used <= Budget);
        }
    }

    [Fact]
    public async Task Tenants_that_hold_every_place_on_a_node_do_not_keep_others_out()
    {
        await using TestNode node = await TestNode.StartAsync(_store.Location, configure: options =>
            options.Node.MaxActivePrograms = 2
        );
        foreach (string tenant in (string[])["hostile", "greedy"])
            await node.Client.ForTenant(tenant).SpawnAsync(TestNode.Source("input()", "script.py"));
        await TestNode.Until(() => node.Services.Memory.Programs == 2);
        await node.DeployAsync("counter", Sources.Counter);

        int[] totals = await Task.WhenAll(
            Enumerable.Range(0, 3).Select(key => node.Client.GetProgram("counter", $"{key}").Call<int>("add", 1))
        );

        Assert.Equal([1, 1, 1], totals);
    }

    [Fact]
    public async Task Calls_that_time_out_on_one_blocked_program_leave_room_for_calls_to_others()
    {
        await using TestNode node = await TestNode.StartAsync(_store.Location, configure: options =>
            (options.Limits.MaxPendingCalls, options.Limits.MaxQueuedCalls) = (8, 1)
        );
        ProgramHandle counter = await node.DeployAsync("counter", Sources.Counter);
        ProgramHandle blocked = await node.DeployAsync(
            "blocked",
            "import time\ndef block(): time.sleep(86400)\ndef ping(): return 1"
        );
        await blocked.SendAsync("block", []);

        var impatient = new CallOptions { Timeout = TimeSpan.FromMilliseconds(1) };
        Exception? last = null;
        for (int call = 0; call < 10; call++)
            last = await Record.ExceptionAsync(() => blocked.CallAsync<int>("ping", [], impatient));

        Assert.Contains("'blocked'", Assert.IsType<QuotaExceededException>(last).Message, StringComparison.Ordinal);
        Assert.Equal(1, await counter.Call<int>("add", 1));
        await blocked.TerminateAsync();
        await TestNode.Until(async () =>
            await Record.ExceptionAsync(() => blocked.Call("ping")) is ProgramEndedException
        );
    }

    [Theory]
    [InlineData(0)]
    [InlineData(10)]
    public async Task A_call_that_has_room_is_sent_although_its_timeout_passes_before_it_is_admitted(int burst)
    {
        await using TestNode node = await TestNode.StartAsync(
            _store.Location,
            configure: options => (options.Limits.MaxPendingCalls, options.Limits.MaxQueuedCalls) = (16, 1),
            build: iridium =>
                iridium.Services.AddSingleton(provider => new NodeAccessor(
                    provider.GetRequiredService<IOptions<IridiumOptions>>().Value,
                    new NodeEnvironment(new StallingClock(), Random.Shared)
                ))
        );
        const string Source = "import time\ndef block(): time.sleep(86400)\ndef ping(): return 1";
        ProgramHandle[] blocked = [await node.DeployAsync("first", Source), await node.DeployAsync("second", Source)];
        foreach (ProgramHandle program in blocked)
            await program.SendAsync("block", []);
        // A burst takes the shared permits, which leaves the reserve to the other program.
        var patient = new CallOptions { Timeout = Timeout.InfiniteTimeSpan };
        for (int call = 0; call < burst; call++)
            _ = blocked[0].CallAsync<int>("ping", [], patient);

        var late = new CallOptions { Timeout = StallingClock.Stall };
        for (int call = 0; call < 2; call++)
            await Assert.ThrowsAsync<CallTimeoutException>(() => blocked[1].CallAsync<int>("ping", [], late));
    }

    [Fact]
    public async Task A_burst_of_calls_to_one_blocked_program_leaves_room_for_calls_to_others()
    {
        await using TestNode node = await TestNode.StartAsync(_store.Location, configure: options =>
            (options.Limits.MaxPendingCalls, options.Limits.MaxQueuedCalls) = (16, 1)
        );
        ProgramHandle counter = await node.DeployAsync("counter", Sources.Counter);
        ProgramHandle blocked = await node.DeployAsync(
            "blocked",
            "import time\ndef block(): time.sleep(86400)\ndef ping(): return 1"
        );
        await blocked.SendAsync("block", []);

        Task[] burst =
        [
            .. Enumerable
                .Range(0, 100)
                .Select(_ =>
                    blocked.CallAsync<int>("ping", [], new CallOptions { Timeout = Timeout.InfiniteTimeSpan })
                ),
        ];

        Assert.Equal(
            Enumerable.Range(1, 50),
            await Task.WhenAll(Enumerable.Range(0, 50).Select(_ => counter.Call<int>("add", 1)).ToArray())
        );
        Assert.DoesNotContain(burst, call => call.IsCompleted);
        await blocked.TerminateAsync();
        foreach (Task call in burst)
            await Assert.ThrowsAsync<ProgramEndedException>(() => call);
    }

    [Fact]
    [Trait("Category", "Long")]
    public async Task A_change_of_limits_does_not_start_the_programs_that_wait_for_memory()
    {
        await using TestNode node = await TestNode.StartAsync(_store.Location, configure: options =>
            options.Node.MaxActivePrograms = 1
        );
        ProgramHandle script = await node.SpawnAsync("input()");
        await TestNode.Until(() => node.Services.Memory.Programs == 1);
        ProgramHandle counter = await node.DeployAsync("counter", Sources.Counter);
        Assert.IsType<Busy>(await StartUnlessBusyAsync());

        await node.Tenants.SetLimitsAsync(ProgramId.DefaultTenant, new TenantLimits { MaxConcurrentJobs = 100 });

        Assert.IsType<Busy>(await StartUnlessBusyAsync());
        await script.TerminateAsync();
        Assert.Equal(1, await counter.Call<int>("add", 1));

        Task<IResponse> StartUnlessBusyAsync() =>
            node.Services.Transmitter.SendAsync(
                new PendingRequest(counter.Id, new Invoke("", [], CallMode.Call)) { FailsWhenBusy = true },
                TestNode.Patience,
                CancellationToken.None
            );
    }

    /// <summary>
    /// Otherwise, more callers than places can passivate each other's programs between their attempts for ever.
    /// </summary>
    [Fact]
    [Trait("Category", "Long")]
    public async Task A_repeated_request_waits_for_the_memory_of_its_program()
    {
        await using TestNode node = await TestNode.StartAsync(_store.Location, configure: options =>
            options.Node.MaxActivePrograms = 1
        );
        ProgramHandle script = await node.SpawnAsync("input()");
        await TestNode.Until(() => node.Services.Memory.Programs == 1);
        ProgramHandle counter = await node.DeployAsync("counter", Sources.Counter);
        var start = new Invoke("", [], CallMode.Call);
        Assert.IsType<Busy>(
            await node.Services.Transmitter.SendAsync(
                new PendingRequest(counter.Id, start) { FailsWhenBusy = true },
                TestNode.Patience,
                CancellationToken.None
            )
        );
        var request = new Request(counter.Id, start)
        {
            Correlation = 1,
            Sender = 1,
            Number = 1,
            Creation = Creation.FromDeployment,
        };
        using var caller = Akka.Actor.Inbox.Create(node.System);

        caller.Send(node.Services.Routes.LocalNode, request with { Attempt = 2 });
        caller.Send(node.Services.Routes.LocalNode, request with { Attempt = 3 });

        var duplicate = (Reply)await caller.ReceiveAsync(TestNode.Patience);
        Assert.Equal((3, new Busy("waiting for memory") { HasMetProgram = true }), (duplicate.Attempt, duplicate.Body));
        await script.TerminateAsync();
        Assert.True(await caller.ReceiveAsync(TestNode.Patience) is Reply { Attempt: 2, Body: not Busy });
    }

    [Fact]
    [Trait("Category", "Long")]
    public async Task Skipped_occurrences_cost_fuel_and_stop_at_the_tenants_limit()
    {
        const string Source = """
            import asyncio
            from iridium import schedule
            async def wait(): await asyncio.Event().wait()
            def begin(): schedule(wait, every=0.001)
            """;
        await using TestNode node = await TestNode.StartAsync(_store.Location);
        ProgramHandle ticker = await node.DeployAsync("ticker", Source, tenant: "acme");
        await ticker.Call("begin");

        await TestNode.Until(async () => (await node.Tenants.GetAsync("acme"))!.Usage.Fuel > 200_000);
        await node.Tenants.SetLimitsAsync("acme", new TenantLimits { MaxFuelPerSecond = 1 });
        await TestNode.Until(async () =>
        {
            await ticker.SendAsync("begin", []);
            return (await ticker.DescribeAsync()).Status == ProgramStatus.Throttled;
        });
        DateTimeOffset? due = (await ticker.DescribeAsync()).NextWakeUp;
        for (int step = 0; step < 20; step++)
            await ticker.SendAsync("begin", []);

        Assert.Equal(due, (await TestNode.Until(ticker, one => one.Pending > 20)).NextWakeUp);
    }

    [Fact]
    public async Task A_throttled_program_continues_when_its_limit_is_raised()
    {
        // The check for idleness would wake the program too.
        await using TestNode node = await TestNode.StartAsync(_store.Location, configure: options =>
            options.Node.PassivateAfter = TimeSpan.FromHours(1)
        );
        ProgramHandle hog = await node.DeployAsync("hog", "def go():\n    while True: pass", tenant: "acme");
        await hog.StartAsync();
        await node.Tenants.SetLimitsAsync("acme", new TenantLimits { MaxFuelPerSecond = 1 });
        await hog.SendAsync("go", []);
        long fuel = (await TestNode.Until(hog, description => description.Status == ProgramStatus.Throttled)).Fuel;

        await node.Tenants.SetLimitsAsync("acme", new TenantLimits { MaxFuelPerSecond = 500_000 });

        // This is more than the new limit allows at once, so the program pauses again on the way.
        await TestNode.Until(hog, description => description.Fuel > fuel + 750_000);
    }

    [Fact]
    public async Task Unnamed_scripts_are_rejected_when_the_node_is_full()
    {
        await using TestNode node = await TestNode.StartAsync(_store.Location, configure: options =>
            options.Node.MaxActivePrograms = 2
        );
        ProgramHandle[] scripts = [await node.SpawnAsync("input()"), await node.SpawnAsync("input()")];
        await TestNode.Until(() => node.Services.Memory.Programs == 2);

        await Assert.ThrowsAsync<ProgramRejectedException>(() => node.SpawnAsync("pass"));

        await scripts[0].TerminateAsync();
        await TestNode.Until(() => node.Services.Memory.Programs == 1);
        await node.SpawnAsync("pass");
    }

    /// <summary>Fires a short timer before its creator continues, as if that thread had lost its core.</summary>
    private sealed class StallingClock : TimeProvider
    {
        public static readonly TimeSpan Stall = TimeSpan.FromMilliseconds(7);

        public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
        {
            if (dueTime == Stall && state is CancellationTokenSource)
                callback(state);
            return base.CreateTimer(callback, state, dueTime, period);
        }
    }
}
