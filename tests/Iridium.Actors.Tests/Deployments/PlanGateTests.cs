using Iridium.Actors.Features.Deployments;
using Iridium.Palladium;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Time.Testing;

namespace Iridium.Actors.Tests.Deployments;

/// <summary>What a plan lets through, and what it rejects.</summary>
public sealed class PlanGateTests : IDisposable
{
    private const string Working = "def price(item): return {'tea': 3}[item]";
    private const string Broken = "def price(item): return {'tea': 3}[item.upper()]";

    private readonly TestStore _store = new();

    public void Dispose() => _store.Dispose();

    [Fact]
    public async Task A_newly_failing_call_rejects_a_deploy_unless_failures_are_allowed()
    {
        await using TestTenant tenant = await TestTenant.CreateAsync();
        ProgramHandle shop = await tenant.DeployAsync("shop", Working);
        await shop.Call("price", "tea");
        await shop.Call("price", "tea");

        foreach (DeployOptions options in (DeployOptions[])[new(), new() { Force = true }])
        {
            Assert.Equal(
                """
                shop: version 1 -> 2, tried on 1 of 1 instances; calls: 0 fixed, 2 newly failing, 0 changed
                  failing   shop.py:1  KeyError: 'TEA'
                            2 calls, such as shop  price('tea')
                  changed   price()
                Replayed 2 recent calls: 2 newly failing
                """,
                (await RejectedAsync(DeployAsync(tenant, Broken, options))).ToText()
            );
        }

        Assert.Equal(2, (await DeployAsync(tenant, Broken, new DeployOptions { AllowFailures = true })).Version);
    }

    [Fact]
    public async Task A_rollback_that_breaks_a_call_is_rejected()
    {
        await using TestTenant tenant = await TestTenant.CreateAsync();
        await DeployAsync(tenant, Broken);
        ProgramHandle shop = await tenant.DeployAsync("shop", Working);
        await shop.Call("price", "tea");
        DeploymentHandle deployment = tenant.Client.GetDeploymentHandle("shop");

        Assert.Equal(1, (await RejectedAsync(deployment.RollbackAsync())).NewlyFailingCalls);
        Assert.Equal(3, (await deployment.RollbackAsync(new DeployOptions { AllowFailures = true })).Version);
    }

    [Fact]
    public async Task A_deploy_right_after_another_is_checked_against_the_calls_before_both()
    {
        await using TestNode node = await TestNode.StartAsync(_store.Location);
        ProgramHandle shop = await node.DeployAsync("shop", Working);
        await shop.Call("price", "tea");
        await DeployAsync(node, $"{Working} + 1");
        await UpgradeIsStoredAsync(2);

        Assert.Equal(1, (await RejectedAsync(DeployAsync(node, Broken))).NewlyFailingCalls);

        // A failure that has been accepted is not new to the next version.
        await DeployAsync(node, Broken, new DeployOptions { AllowFailures = true });
        await UpgradeIsStoredAsync(3);
        Assert.Equal(4, (await DeployAsync(node, $"{Broken} + 1")).Version);

        // A plan reads the store, and a program describes its new version before it has committed the upgrade.
        Task UpgradeIsStoredAsync(int version) =>
            TestNode.Until(async () =>
            {
                var stored = await node.Services.Session.Store!.FindProgramAsync(shop.Id);
                return stored!.Origin.Version == version;
            });
    }

    [Fact]
    public async Task Calls_are_fixed_newly_failing_or_changed()
    {
        const string Prologue = "import asyncio, host\n";
        const string Background = "async def f(): asyncio.create_task(g())\nasync def g(): ";
        const string Timer = "from iridium import send\ndef f(): send(g, after=0.001)\ndef g(): host.done(); ";
        (string Before, string After, string Expected)[] cases =
        [
            ("def f(): return 1", "def f(): return 2", "changed"),
            ("def f(): return 1 / 0", "def f(): return 2", "fixed"),
            ("def f(): return 1", "def f(): raise ValueError('no')", "failing"),
            ("def f(): return 1", "def g(): return 1", "failing"),
            ("def f(): return 1", "def f():\n    while True: pass", "failing"),
            ("async def f(): await host.pay()", "async def f(): {}['x']; await host.pay()", "failing"),
            ("def f(): raise ValueError('no')", "def f(): raise KeyError('no')", "changed"),
            ("def f(): raise ValueError('no')", "def f(): return {}['x']", "failing"),
            ("def f(): return {}['x']", "def f(): raise ValueError('no')", "changed"),
            ("async def f(): await host.pay()", "async def f(): await host.pay(); 1 / 0", "failing"),
            ($"{Background}pass", $"{Background}1 / 0", "failing"),
            ($"{Background}1 / 0", $"{Background}pass", "fixed"),
            // The request has no recorded result, so the replay itself causes the timeout.
            (
                "async def f(): await asyncio.sleep(0.01)",
                "async def f(): await asyncio.wait_for(host.pay(), 0.001)",
                "changed"
            ),
            ($"{Timer}pass", $"{Timer}1 / 0", "failing"),
        ];
        var timerHasRun = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        await using TestNode node = await TestNode.StartAsync(
            _store.Location,
            configure: options => options.Vm.MaxCallFuel = 3_000_000,
            build: iridium =>
                iridium.AddHostFunctions(host =>
                    host.Add("pay", () => 0, new HostFunctionOptions { IsAsync = true })
                        .Add("done", () => timerHasRun.TrySetResult())
                )
        );
        List<string> outcomes = [];
        foreach ((int index, (string before, string after, _)) in cases.Index())
        {
            ProgramHandle program = await node.DeployAsync($"case{index}", $"{Prologue}{before}\ndef ping(): pass");
            await Record.ExceptionAsync(() => program.Call("f"));
            if (before.StartsWith(Timer, StringComparison.Ordinal))
                await timerHasRun.Task.WaitAsync(TestNode.Patience);
            await program.Call("ping");
            DeploymentPlan plan = await node
                .Client.GetDeploymentHandle($"case{index}")
                .PlanAsync(TestNode.Source($"{Prologue}{after}\ndef ping(): pass", $"case{index}.py"));
            string outcome = (plan.FixedCalls, plan.NewlyFailingCalls, plan.ChangedCalls) switch
            {
                (1, 0, 0) => "fixed",
                (0, 1, 0) => "failing",
                (0, 0, 1) => "changed",
                _ => plan.ToText(),
            };
            outcomes.Add($"{index} {outcome}");
        }

        Assert.Equal(
            string.Join('\n', cases.Select((one, index) => $"{index} {one.Expected}")),
            string.Join('\n', outcomes)
        );
    }

    [Fact]
    public async Task An_undefined_name_rejects_a_deploy_without_instances_and_without_a_plan()
    {
        const string Typo = "PRICE = 3\ndef price(): return PRICES";
        await using TestTenant tenant = await TestTenant.CreateAsync();

        foreach (DeployOptions options in (DeployOptions[])[new(), new() { Force = true, SkipPlan = true }])
        {
            Assert.Equal(
                "shop.py:2  NameError: name 'PRICES' is not defined; did you mean PRICE?",
                Assert.Single((await RejectedAsync(DeployAsync(tenant, Typo, options))).UndefinedNames)
            );
        }

        await DeployAsync(tenant, Typo, new DeployOptions { AllowFailures = true });
        await DeployAsync(tenant, Working);
        Assert.True((await RejectedAsync(tenant.Client.GetDeploymentHandle("shop").RollbackAsync())).HasFailures);
    }

    [Trait("Category", "Long")]
    [Fact]
    public async Task A_long_workflow_is_replayed_in_part_and_does_not_hide_the_calls_after_it()
    {
        const string Workflow = """
            import asyncio, host
            async def run():
                for _ in range(300):
                    await asyncio.gather(*(host.step() for _ in range(20)))

            """;
        await using TestTenant tenant = await TestTenant.CreateAsync(host =>
            host.Add("step", () => 0, new HostFunctionOptions { IsAsync = true })
        );
        ProgramHandle shop = await tenant.DeployAsync("shop", Workflow + Working);
        await shop.Call("run");
        DeploymentHandle deployment = tenant.Client.GetDeploymentHandle("shop");

        DeploymentPlan plan = await deployment.PlanAsync(TestNode.Source(Workflow + Broken, "shop.py"));
        Assert.Contains("too much work to be replayed in full", plan.ToText());
        Assert.Equal((1, 0, 0), (plan.ReplayedCalls, plan.NewlyFailingCalls, plan.ChangedCalls));

        await shop.Call("price", "tea");
        Assert.Equal(1, (await RejectedAsync(DeployAsync(tenant, Workflow + Broken))).NewlyFailingCalls);
    }

    [Fact]
    public async Task The_plan_says_so_if_the_state_before_the_calls_rejects_the_upgrade()
    {
        const string Source = "ready = []\ndef prepare(): ready.append(1)\n";
        const string Migration = "from iridium import migration\n@migration\ndef check(old): assert old['ready']";
        await using TestTenant tenant = await TestTenant.CreateAsync();
        ProgramHandle shop = await tenant.DeployAsync("shop", Source);
        await shop.Call("prepare");

        Deployment deployed = await DeployAsync(tenant, Source + Migration);

        Assert.Contains("the state before them would reject the upgrade", deployed.Plan!.ToText());
    }

    [Theory, InlineData(100, 2), InlineData(int.MaxValue, 5)]
    public async Task A_plan_that_runs_out_of_time_says_what_it_did_not_try(int instances, int tried)
    {
        var time = new FakeTimeProvider(DateTimeOffset.UtcNow);
        await using TestNode node = await TestNode.StartAsync(_store.Location, time: time);
        await DeployAsync(node, Working);
        foreach (int key in Enumerable.Range(0, 5))
            await node.Client.GetProgram("shop", $"{key}").Call("price", "tea");
        var options = new DeployOptions { PlanInstances = instances, Progress = new SlowProgress(time) };

        DeploymentPlan plan = await node
            .Client.GetDeploymentHandle("shop")
            .PlanAsync(TestNode.Source(Broken, "shop.py"), options);

        Assert.Equal((tried, tried, 5 - tried), (plan.Tried, plan.NewlyFailingCalls, plan.Untried));
        Assert.Equal(
            tried < 5,
            plan.ToText().Contains("did not try 3 of the picked instances", StringComparison.Ordinal)
        );
    }

    private static Task<Deployment> DeployAsync(ITestTenant tenant, string source, DeployOptions? options = null) =>
        tenant.Client.DeployAsync("shop", TestNode.Source(source, "shop.py"), options);

    private static async Task<DeploymentPlan> RejectedAsync(Task deploy) =>
        (await Assert.ThrowsAsync<DeploymentRejectedException>(() => deploy)).Plan!;

    /// <summary>Makes each instance take 11 seconds.</summary>
    private sealed class SlowProgress(FakeTimeProvider time) : IProgress<OperationProgress>
    {
        public void Report(OperationProgress value) => time.Advance(TimeSpan.FromSeconds(11));
    }
}
