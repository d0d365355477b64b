using Iridium.Actors.Features.Deployments;
using Iridium.Runtime.Debugger;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Time.Testing;

namespace Iridium.Actors.Tests.Deployments;

/// <summary>
/// Versions, plans, rollbacks and restores on a node. The rules of the merge itself are tested with the compiler.
/// </summary>
public sealed class UpgradeTests : IDisposable
{
    private const string Migration = """

        from iridium import migration
        @migration
        def to_cents(old):
            global total
            total = int(old["total"]) * 100
        """;

    private readonly TestStore _store = new();
    private readonly FakeTimeProvider _time = new(DateTimeOffset.UtcNow);

    public void Dispose() => _store.Dispose();

    private static string Counter(int factor) =>
        $"""
            from iridium import info
            total = 0
            def add(number):
                global total
                total += number * {factor}
                return total
            def put(value):
                global total
                total = value
            def version(): return info().version
            """;

    private static Task<Deployment> DeployAsync(
        ITestTenant tenant,
        string source,
        DeployOptions? options = null,
        params (string, string)[] modules
    ) => tenant.Client.DeployAsync("counter", TestNode.Source(source, "counter.py", modules), options);

    private static ProgramHandle Instance(ITestTenant tenant, object key) =>
        tenant.Client.GetProgram("counter", $"{key}");

    private static async Task<string> UsageAsync(ITestTenant tenant) =>
        string.Join(
            ", ",
            (await tenant.Client.GetDeploymentHandle("counter").GetStatusAsync()).Versions.Select(used =>
                $"v{used.Version}: {used.Instances} ({used.Rejected})"
            )
        );

    [Fact]
    public async Task An_active_instance_keeps_its_state_through_a_deploy_and_a_rollback()
    {
        await using TestTenant tenant = await TestTenant.CreateAsync();
        ProgramHandle counter = await tenant.DeployAsync("counter", Counter(1));
        await counter.Call("add", 5);

        Deployment second = await DeployAsync(tenant, Counter(2));
        Assert.Equal((2, 1L, 1L), (second.Version, second.Plan!.Tried, second.Plan.Instances));
        Assert.EndsWith(
            "Replayed 1 recent call: 1 different\n  counter  add(5)  5 -> 10",
            second.Plan.ToText(),
            StringComparison.Ordinal
        );
        Assert.Equal(7, await counter.Call<int>("add", 1));
        Assert.False((await DeployAsync(tenant, Counter(2))).IsNew);

        Deployment third = await tenant.Client.GetDeploymentHandle("counter").RollbackAsync();
        Assert.Equal((3, 1), (third.Version, third.RolledBackTo));
        Assert.Equal(
            (8, 3, 3),
            (
                await counter.Call<int>("add", 1),
                await counter.Call<int>("version"),
                (await counter.DescribeAsync()).Version
            )
        );
        Assert.Equal(
            [1, 2, 3],
            (await tenant.Client.GetDeploymentHandle("counter").ListVersionsAsync()).Select(one => one.Version)
        );
    }

    [Fact]
    public async Task A_task_on_old_code_survives_upgrades_in_quick_succession_and_is_described_by_its_own_source()
    {
        const string Dunning = """
            import asyncio
            async def run():
                for days in (1, 3):
                    await asyncio.sleep(days * 86400)
                    print("v1")
            def version(): return "v1"
            """;
        await using TestTenant tenant = await TestTenant.CreateAsync();
        ProgramHandle program = await tenant.DeployAsync("dunning", Dunning);
        await program.SendAsync("run", []);
        await TestNode.Until(program, described => described.Tasks.Length == 1);

        foreach (string version in (string[])["v2", "v3"])
        {
            await tenant.DeployAsync(
                "dunning",
                "def unrelated():\n    return 1\n" + Dunning.Replace("v1", version, StringComparison.Ordinal)
            );
            Assert.Equal(version, await program.Call<string>("version"));
        }

        ProgramTask task = Assert.Single((await program.DescribeAsync()).Tasks);
        Assert.Equal((4, "await asyncio.sleep(days * 86400)"), (task.Line, task.Source));
    }

    [Fact]
    public async Task Passivated_instances_wait_for_their_activation_and_keep_a_migration_from_being_dropped()
    {
        await using (TestNode first = await TestNode.StartAsync(_store.Location))
        {
            await DeployAsync(first, Counter(1));
            await Task.WhenAll(
                Instance(first, "a").Call("add", 1),
                Instance(first, "b").Call("add", 2),
                Instance(first, "c").Call("put", "many")
            );
        }
        await using TestNode node = await TestNode.StartAsync(_store.Location);
        DeploymentHandle deployment = node.Client.GetDeploymentHandle("counter");

        var rejected = await Assert.ThrowsAsync<DeploymentRejectedException>(() =>
            DeployAsync(node, Counter(1) + Migration)
        );
        Assert.Equal(
            ("counter/c", 1),
            (rejected.Plan!.Rejections.Single().Program, (await node.Client.GetDeploymentAsync("counter"))!.Version)
        );
        await DeployAsync(node, Counter(1) + Migration, new DeployOptions { Force = true });
        Assert.Equal("v1: 3 (0)", await UsageAsync(node));
        Assert.Equal(101, await Instance(node, "a").Call<int>("add", 1));
        // That call was accepted before the upgrade, and ran after it.
        Assert.DoesNotContain((await Instance(node, "a").OpenHistoryAsync()).GetTimeline(), entry => entry.End is null);
        Assert.Contains(
            "to_cents",
            (
                await Assert.ThrowsAsync<DeploymentRejectedException>(() =>
                    DeployAsync(node, Counter(3), new DeployOptions { Force = true })
                )
            ).Message
        );

        Assert.Equal(new UpgradeSummary(1, 1, 0), await node.Client.UpgradeAsync("counter"));
        Assert.Equal("v1: 1 (1), v2: 2 (0)", await UsageAsync(node));
        Assert.Contains("to_cents", (await deployment.GetStatusAsync()).Rejections.Single().Reason);
        await Instance(node, "c").Call("put", "3");
        Assert.Equal(1, await Instance(node, "c").Call<int>("version"));
        Assert.Equal(new UpgradeSummary(1, 0, 0), await node.Client.UpgradeAsync("counter"));

        Assert.Contains("goes back past the migration to_cents()", (await deployment.PlanRollbackAsync()).ToText());
        await DeployAsync(node, Counter(3));
        Assert.Equal(303, await Instance(node, "c").Call<int>("add", 1));
        Assert.Null((await Instance(node, "c").DescribeAsync()).Rejection);
    }

    [Fact]
    public async Task The_plan_for_unchanged_code_has_no_differences_even_at_the_limits()
    {
        const string Source = """
            import asyncio
            hoard = []
            async def fill(size):
                await asyncio.sleep(0)
                while True: hoard.append("x" * size)
            async def spin():
                while True: pass
            rounds = 0
            len("x" * (400_000 + rounds))
            def churn():
                global rounds
                len("x" * (200_000 + rounds))
                while True: rounds += 1
            def count(): return rounds
            """;
        await using TestNode node = await TestNode.StartAsync(_store.Location, configure: options =>
            (options.Vm.MaxHeapBytes, options.Vm.MaxCallFuel) = (1 << 20, 3_000_000)
        );
        ProgramHandle program = await node.DeployAsync("counter", Source);
        // Any upgrade drops the top-level code's garbage, whose collection takes fuel from this call.
        await Assert.ThrowsAsync<Palladium.LimitException>(() => program.Call("churn"));
        await program.Call("count");
        await Assert.ThrowsAsync<Palladium.LimitException>(() => program.Call("spin"));
        // Large requests raise MemoryError, and small ones abort. Both are undone.
        foreach (int size in (int[])[100_000, 10])
        {
            Assert.StartsWith(
                "counter.py:5  while True",
                (await Assert.ThrowsAsync<Palladium.LimitException>(() => program.Call("fill", size))).Traceback
            );
            Assert.Equal(0, await program.QueryAsync<int>("len(hoard)"));
        }

        Assert.EndsWith(
            "Replayed 5 recent calls: 5 the same",
            (
                await node.Client.GetDeploymentHandle("counter").PlanAsync(TestNode.Source($"\n{Source}", "counter.py"))
            ).ToText()
        );
        Assert.Equal(
            ["fill", "fill", "spin", "count", "churn"],
            (await program.OpenHistoryAsync())
                .GetTimeline()
                .Where(entry => entry.Kind == TimelineEntryKind.Call)
                .Select(entry => entry.Name)
        );
    }

    [Fact]
    public async Task The_plan_shows_the_part_of_a_long_value_that_differs_and_no_variables_of_imported_modules()
    {
        static string Report(int number) =>
            $$"""
                import host, tables
                log = []
                def page(): return {"title": "a", "body": "x" * 200 + "{{number}}"}
                def rows(): return [{"id": id} | ({"new": 0} if id == 90 and {{number}} == 2 else {}) for id in range(100)]
                def save(): host.save([0] * 200 + [{{number}}])
                """;
        (string, string) tables = ("tables", "first, second = [], []");
        await using TestTenant tenant = await TestTenant.CreateAsync(host => host.Add("save", (int[] numbers) => 0));
        ProgramHandle program = await tenant.DeployAsync("report", Report(1), modules: tables);
        foreach (string function in (string[])["page", "rows", "save"])
            await program.Call(function);

        DeploymentPlan plan = await tenant
            .Client.GetDeploymentHandle("report")
            .PlanAsync(TestNode.Source(Report(2), "report.py", tables));

        Assert.Equal("log, tables.*", plan.Items.Single(item => item.Kind == PlanItemKind.Kept).Text);
        string lead = new('x', 20);
        Assert.Equal(
            [
                $"result['body'][180:]: '{lead}1' -> '{lead}2'",
                "result[90]['new']: (missing) -> 0",
                "calls host.save() differently: args[0][200]: 1 -> 2",
            ],
            plan.Differences.Select(difference => difference.Description)
        );
    }

    [Fact]
    public async Task The_plan_replays_host_results_calls_nothing_and_is_charged()
    {
        static string Shop(string price) =>
            $"""
                import host, random, time
                def buy(item): return host.charge(item, {price})
                def stamp(): return [time.time(), random.random()]
                """;
        int charges = 0;
        await using TestTenant tenant = await TestTenant.CreateAsync(host =>
            host.Add("charge", (string item, int cents) => ++charges)
        );
        ProgramHandle shop = await tenant.DeployAsync("shop", Shop("1190"));
        foreach (string item in (string[])["tea", "jam"])
            await Task.WhenAll(shop.Call("stamp"), shop.Call("buy", item));
        ProgramSource draft = TestNode.Source(Shop("1200 if item == 'tea' else 1190"), "shop.py");
        long uncompiled = (await tenant.DescribeAsync()).Usage.Fuel;
        await tenant.Client.CompileAsync(draft);
        long fuel = (await tenant.DescribeAsync()).Usage.Fuel;

        DeploymentPlan plan = await tenant.Client.GetDeploymentHandle("shop").PlanAsync(draft);

        Assert.EndsWith(
            "Replayed 4 recent calls: 3 the same, 1 different\n"
                + "  shop  buy('tea')  calls charge('tea', 1200), was charge('tea', 1190)",
            plan.ToText()
        );
        Assert.Equal((2, 1), (charges, (await shop.DescribeAsync()).Version));
        Assert.True(plan.Fuel > 0);
        Assert.Equal(fuel + (fuel - uncompiled) + plan.Fuel, (await tenant.DescribeAsync()).Usage.Fuel);
    }

    [Theory]
    [InlineData("while True: pass", "fuel")]
    [InlineData("hoard = [bytes(1000) for _ in range(10**9)]", "")]
    [InlineData("from iridium import migration\n@migration\ndef broken(old): raise KeyError('x')", "broken")]
    [Trait("Category", "Long")]
    public async Task A_deploy_that_fails_changes_nothing(string addition, string word)
    {
        await using TestNode node = await TestNode.StartAsync(_store.Location, configure: options =>
            (options.Vm.MaxCallFuel, options.Vm.MaxHeapBytes) = (1_000_000, 1 << 20)
        );
        ProgramHandle counter = await node.DeployAsync("counter", Counter(1));
        await counter.Call("add", 5);

        Assert.Contains(
            word,
            (
                await Assert.ThrowsAsync<DeploymentRejectedException>(() =>
                    DeployAsync(node, $"{Counter(2)}\n{addition}")
                )
            ).Message
        );

        Assert.Equal(
            (6, 1),
            (await counter.Call<int>("add", 1), (await node.Client.GetDeploymentAsync("counter"))!.Version)
        );
    }

    [Theory]
    [InlineData("while True: pass", "fuel")]
    [InlineData("rate = {}['vat']", "KeyError: 'vat'")]
    public async Task A_top_level_that_fails_in_every_new_instance_is_not_deployed(string addition, string word)
    {
        await using TestNode node = await TestNode.StartAsync(_store.Location, configure: options =>
            options.Vm.MaxCallFuel = 1_000_000
        );

        Assert.Contains(
            word,
            (
                await Assert.ThrowsAsync<DeploymentRejectedException>(() =>
                    DeployAsync(node, $"{Counter(1)}\n{addition}")
                )
            ).Message
        );

        Assert.Equal(1, (await DeployAsync(node, $"{Counter(1)}\ntotal = int(info().key)")).Version);
        Assert.Equal(8, await Instance(node, 7).Call<int>("add", 1));
    }

    [Fact]
    public async Task A_plan_reserves_memory_and_stops_at_an_endless_migration()
    {
        await using TestNode node = await TestNode.StartAsync(_store.Location, configure: options =>
            options.Vm.MaxCallFuel = 1_000_000
        );
        await DeployAsync(node, Counter(1));
        await Task.WhenAll(Enumerable.Range(0, 5).Select(key => Instance(node, key).Call("add", 1)));
        DeploymentHandle deployment = node.Client.GetDeploymentHandle("counter");

        DeploymentPlan endless = await deployment.PlanAsync(
            TestNode.Source($"{Counter(1)}{Migration}\n    while True: pass", "counter.py")
        );
        Assert.Equal((1, 1, 5), (endless.Rejected, endless.Tried, endless.Instances));

        // The five instances just fit, so there is room for a copy only if one of them is passivated.
        await node.Tenants.SetLimitsAsync(
            ProgramId.DefaultTenant,
            new TenantLimits
            {
                MaxMemoryBytes = (await node.Services.Tenants.GetAsync(ProgramId.DefaultTenant)).Memory.Used + 1000,
            }
        );
        Assert.Equal(5, (await deployment.PlanAsync(TestNode.Source(Counter(2), "counter.py"))).Tried);
        await TestNode.Until(() => node.Services.Memory.Programs < 5);
    }

    [Fact]
    public async Task Of_two_deploys_that_planned_against_one_version_only_one_succeeds()
    {
        await using TestTenant tenant = await TestTenant.CreateAsync();
        await DeployAsync(tenant, Counter(1));

        Task<Deployment>[] deploys =
        [
            .. Enumerable
                .Range(2, 2)
                .Select(factor =>
                    Task.Run(() => DeployAsync(tenant, Counter(factor), new DeployOptions { ExpectedVersion = 1 }))
                ),
        ];
        await Task.WhenAll(deploys.ToArray<Task>())
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);

        Assert.Contains(
            "Another deploy",
            deploys.Single(deploy => deploy.IsFaulted).Exception!.InnerException!.Message
        );
        Assert.Equal(2, (await tenant.Client.GetDeploymentAsync("counter"))!.Version);
    }

    [Fact]
    public async Task A_script_is_upgraded_while_it_waits_for_a_line()
    {
        static string Till(string word) =>
            $"def show(total): print('{word}', total)\ntotal = 0\nif __name__ == '__main__':\n"
            + $"    while (line := input()):\n        total += int(line)\n        show(total)";
        await using TestTenant tenant = await TestTenant.CreateAsync();
        ProgramHandle till = await tenant.SpawnAsync(Till("old"), new SpawnOptions { Name = "till" });
        await till.WriteLineAsync("1");
        await till.ReadOutputAsync(0, follow: true).FirstAsync();

        await tenant.SpawnAsync(Till("new"), new SpawnOptions { Name = "till" });
        await till.WriteLineAsync("2");
        await till.WriteLineAsync("");

        Assert.Equal("old 1\nnew 3\n", await till.OutputAsync());
    }

    [Fact]
    public async Task Children_are_upgraded_and_a_migration_sets_timers_and_watches()
    {
        const string Parent = """
            import worker
            from iridium import end, migration, send, start, watch
            child = start(worker, name="worker")
            received = []
            def add(number): return child.add(number)
            def receive(what): received.append(what)
            def stop(): end(child)
            def show(): return sorted(received)
            """;
        await using TestNode node = await TestNode.StartAsync(_store.Location, time: _time);
        await DeployAsync(node, Parent, null, ("worker", Counter(1)));
        await Instance(node, "a").Call("add", 5);

        await DeployAsync(
            node,
            $"{Parent}\n@migration\ndef listen(old):\n    send(receive, 'timer', after=60)\n"
                + $"    watch(child, receive, 'ended')",
            null,
            ("worker", Counter(2))
        );

        Assert.Equal(7, await Instance(node, "a").Call<int>("add", 1));
        Assert.Equal(9, await Instance(node, "b").Call<int>("add", 1));
        await Instance(node, "a").Call("stop");
        _time.Advance(TimeSpan.FromMinutes(2));
        await TestNode.Until(async () => await Instance(node, "a").Call<string[]>("show") is ["ended", "timer"]);
    }

    [Fact]
    public async Task A_restore_returns_code_and_state_and_keeps_what_callers_have_seen()
    {
        await using TestTenant tenant = await TestTenant.CreateAsync();
        ProgramHandle counter = await tenant.DeployAsync("counter", Counter(1));
        await counter.Call("add", 5);
        await DeployAsync(tenant, Counter(2) + Migration);
        var once = new CallOptions { IdempotencyKey = "once" };
        Assert.Equal(502, await counter.CallAsync<int>("add", [1], once));
        CallId delayed = await counter.SendAsync("add", [1], new CallOptions { Delay = TimeSpan.FromDays(1) });

        await counter.RestoreAsync(RestorePoint.BeforeUpgrade);

        Assert.Equal((6, 1), (await counter.Call<int>("add", 1), await counter.Call<int>("version")));
        Assert.Equal(502, await counter.CallAsync<int>("add", [1], once));
        Assert.Contains(
            "restored",
            (
                await Assert.ThrowsAsync<ProgramRejectedException>(() => tenant.Client.GetResultAsync<int>(delayed))
            ).Message
        );
        Assert.Equal(new UpgradeSummary(0, 0, 1), await tenant.Client.UpgradeAsync("counter"));
        HistoryHandle history = await counter.OpenHistoryAsync();
        history.GoTo(history.Start);
        history.GoTo(history.End);
        Assert.Equal(history.End, history.Position);
        Assert.Equal(
            [TimelineEntryKind.Restore, TimelineEntryKind.Upgrade],
            history.GetTimeline().Select(entry => entry.Kind).Where(kind => kind >= TimelineEntryKind.Upgrade)
        );
        await Assert.ThrowsAsync<ProgramRejectedException>(() => counter.RestoreAsync(RestorePoint.AtEntry(1000)));

        await DeployAsync(tenant, Counter(3) + Migration);
        Assert.Equal(603, await counter.Call<int>("add", 1));
    }

    [Fact]
    public async Task A_terminated_program_is_restored_to_a_time()
    {
        await using TestNode node = await TestNode.StartAsync(_store.Location, time: _time);
        ProgramHandle counter = await node.DeployAsync("counter", Counter(1));
        await counter.Call("add", 5);
        DateTimeOffset then = node.Services.Clock.Now.AddMinutes(1);
        _time.Advance(TimeSpan.FromHours(1));
        await counter.Call("add", 100);
        await counter.TerminateAsync();

        await counter.RestoreAsync(RestorePoint.AtTime(then));

        Assert.Equal(6, await counter.Call<int>("add", 1));
    }
}
