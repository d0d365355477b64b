using System.Collections.Concurrent;
using Akka.Actor;
using Iridium.Palladium;
using Iridium.Runtime.Debugger;

namespace Iridium.Actors.Tests.Workers;

/// <summary>The life of real worker processes.</summary>
public sealed class WorkerTests
{
    private const string Hog = """
        def grow(count):
            return len([bytes(1000) for _ in range(count)])

        def spin():
            while True:
                pass
        """;

    [Fact]
    public async Task A_killed_worker_costs_its_callers_only_time_and_its_unnamed_scripts_their_state()
    {
        await using TestNode node = await WorkerNode.StartAsync();
        ProgramHandle counter = await node.DeployIsolatedAsync("counter", Sources.Counter);
        ProgramHandle script = await node.SpawnIsolatedAsync("input()");
        ProgramHandle idle = node.Client.ForTenant(WorkerNode.Tenant).GetProgram("counter", "idle");
        await idle.Call("add", 7);
        WorkerDescription first = node.WorkerOf()!;
        Assert.Equal((OperatingSystem.IsLinux(), 2), (first.IsConfined, first.Programs));
        await node.System.ActorSelection("/user/iridium/node/worker-1").ResolveOne(TestNode.Patience);

        Task<int>[] calls = [.. Enumerable.Range(0, 200).Select(_ => counter.Call<int>("add", 1))];
        await calls[0];
        await WorkerNode.KillAsync(first.ProcessId);

        Assert.Equal(Enumerable.Range(1, 200), (await Task.WhenAll(calls)).Order());
        await TestNode.Until(idle, program => program is { Node: null, NextWakeUp: null });
        Assert.Equal(8, await idle.Call<int>("add", 1));
        Assert.NotEqual(first.ProcessId, node.WorkerOf()!.ProcessId);
        ProgramDescription lost = await TestNode.Until(script, program => program.Status == ProgramStatus.Lost);
        Assert.Contains("its worker has ended", lost.LastFailure!.Message, StringComparison.Ordinal);
        Assert.Contains(
            $"{first.ProcessId} of tenant guest has ended",
            Assert.Single(node.Log, line => line.Contains("worker", StringComparison.OrdinalIgnoreCase)),
            StringComparison.Ordinal
        );

        int last = node.WorkerOf()!.ProcessId;
        await node.DisposeAsync();
        await TestNode.Until(() => !WorkerNode.IsAlive(last));
    }

    [Fact]
    [Trait("Category", "Long")]
    public async Task Compiles_plans_upgrades_queries_the_debugger_restores_and_the_prompt_work_in_workers()
    {
        const string Source = """
            import asyncio, hashlib, zlib
            from dataclasses import dataclass
            from host import echo

            @dataclass
            class Node:
                name: str
                children: list["Node"]

            total = 0

            async def add(number: int = 1) -> int:
                global total
                total += echo(number) + len(zlib.compress(hashlib.sha256(b"").digest())) * 0
                return total

            def count(tree: Node) -> int:
                return 1 + sum(count(child) for child in tree.children)
            """;
        await using TestNode node = await WorkerNode.StartAsync(
            options => options.Isolation.Default = "dedicated",
            iridium => iridium.AddHostFunctions(host => host.Add("echo", (int number, int extra = 0) => number + extra))
        );
        IridiumClient client = node.Client;
        Assert.Equal(1, Assert.Single((await client.CompileAsync(new ProgramSource("if", "bad.py"))).Errors).Line);
        ProgramHandle program = await node.DeployAsync("shop", Source);
        Assert.Equal(5, await program.Call<int>("add", 5));

        Deployment next = await client.DeployAsync("shop", new ProgramSource($"{Source}\nextra = 2", "shop.py"));
        Assert.Equal((1, 1), (next.Plan!.Tried, next.Plan.ReplayedCalls));
        Assert.Equal(7, await program.QueryAsync<int>("total + extra"));
        DeploymentInterface code = await client.GetDeploymentHandle("shop").GetInterfaceAsync();
        Assert.Contains(code.Functions, function => function is { Name: "count", Parameters: [{ IsRequired: true }] });
        using var tree = System.Text.Json.JsonDocument.Parse(
            """[{"name": "a", "children": [{"name": "b", "children": []}]}]"""
        );
        Assert.Equal(2, await program.Call<int>("count", new JsonArguments(tree.RootElement)));

        HistoryHandle history = await program.OpenHistoryAsync();
        TimelineEntry call = history.GetTimeline().Last(entry => entry.Name == "add");
        history.GoTo(call);
        await WorkerNode.KillAsync(node.Cluster.Status.Workers.Single(worker => worker.RunsTools).ProcessId);
        Assert.Contains(history.GetVariables().Variables, variable => variable is { Name: "total", Value: "0" });
        await program.RestoreAsync(RestorePoint.BeforeUpgrade);
        Assert.Equal(1, (await program.InspectAsync()).Description.Version);

        await using InteractiveSession session = await client.OpenSessionAsync();
        var evaluate = new PromptRequest.Evaluate(new PromptSource.Typed("x = 6 * 7", IsComplete: true), []);
        Assert.IsType<PromptOutcome.Started>((await session.AskAsync<PromptEvaluated>(evaluate)).Outcome);
        PromptViewed viewed = await session.AskAsync<PromptViewed>(new PromptRequest.View(VmPart.Variables));
        Assert.Equal([("x", "42")], Assert.IsType<VmView.Variables>(viewed.View).All.AsEnumerable());
    }

    [Fact]
    public async Task Tenants_share_a_worker_only_by_name_and_the_least_recently_used_makes_room()
    {
        await using TestNode node = await WorkerNode.StartAsync(options => options.Isolation.MaxWorkers = 2);
        ProgramHandle pinned = await node.SpawnIsolatedAsync("print(input())", "pinned");
        ProgramHandle alone = await node.DeployIsolatedAsync("counter", Sources.Counter, "alone");
        ProgramHandle one = await node.DeployIsolatedAsync(
            "counter",
            Sources.Counter,
            "one",
            TenantIsolation.Shared("free")
        );
        ProgramHandle two = await node.DeployIsolatedAsync(
            "counter",
            Sources.Counter,
            "two",
            TenantIsolation.Shared("free")
        );
        await alone.Call("add", 1);
        int evicted = node.WorkerOf("alone")!.ProcessId;

        await Task.WhenAll(one.Call("add", 1), two.Call("add", 1));

        Assert.Equal(2, node.WorkerOf("shared:free")!.Programs);
        await TestNode.Until(() => !WorkerNode.IsAlive(evicted));
        await pinned.WriteLineAsync("alive");
        Assert.Equal("alive\n", await pinned.OutputAsync());
        await node.Tenants.SetIsolationAsync("one", TenantIsolation.InProcess);
        await TestNode.Until(() => node.WorkerOf("shared:free")!.Programs == 1);
        Assert.Equal(2, await one.Call<int>("add", 1));
        Assert.Equal(2, await alone.Call<int>("add", 1));
        Assert.DoesNotContain(node.Log, line => line.Contains("worker", StringComparison.OrdinalIgnoreCase));
    }

    [Fact]
    [Trait("Category", "Long")]
    public async Task A_program_that_keeps_ending_its_worker_is_quarantined_and_its_neighbors_are_not()
    {
        // One step may now run a whole call, which stands in for a hole in the metering.
        await using TestNode node = await WorkerNode.StartAsync(options =>
        {
            options.Vm.SliceFuel = int.MaxValue;
            options.Vm.MaxCallFuel = long.MaxValue / 4;
            options.Isolation.Deadline = TimeSpan.FromSeconds(1);
            options.Limits.CallTimeout = 3 * TestNode.Patience;
        });
        ProgramHandle hog = await node.DeployIsolatedAsync("hog", Hog);
        ProgramHandle neighbor = await node.DeployIsolatedAsync("counter", Sources.Counter);
        using var done = new CancellationTokenSource();
        Task load = Task.Run(async () =>
        {
            for (int count = 1; !done.IsCancellationRequested; count++)
                Assert.Equal(count, await neighbor.Call<int>("add", 1));
        });

        ProgramFaultedException fault = await Assert.ThrowsAsync<ProgramFaultedException>(() => hog.Call("spin"));
        await done.CancelAsync();
        await load;

        Assert.Contains("3 times while it was running alone", fault.Message, StringComparison.Ordinal);
        Assert.Contains("iridium.isolation.deadline", fault.Message, StringComparison.Ordinal);
        await hog.ResumeAsync(skip: true);
        Assert.Equal(3, await hog.Call<int>("grow", 3));
    }

    [Fact]
    [Trait("Category", "Long")]
    public async Task An_endless_plan_delays_no_other_tenant_and_ends_with_its_request()
    {
        await using TestNode node = await WorkerNode.StartAsync(options => options.Vm.MaxCallFuel = long.MaxValue / 4);
        ProgramHandle counter = await node.DeployIsolatedAsync("counter", Sources.Counter);
        await counter.Call("add", 1);
        using var gone = new CancellationTokenSource();
        var endless = new ProgramSource($"{Sources.Counter}\nwhile True:\n    pass", "counter.py");
        Task plan = node
            .Client.ForTenant(WorkerNode.Tenant)
            .GetDeploymentHandle("counter")
            .PlanAsync(endless, null, gone.Token);
        await TestNode.Until(() =>
            node.Cluster.Status.Workers.Any(worker => worker.RunsTools && worker.CpuTime.TotalSeconds > 3)
        );
        int planning = node.Cluster.Status.Workers.Single(worker => worker.RunsTools).ProcessId;

        await (await node.DeployAsync("other", Sources.Counter)).Call("add", 1);
        await node.DeployAsync("other", $"{Sources.Counter}\nextra = 1");
        Assert.Equal(2, await counter.Call<int>("add", 1));
        long fuel = (await node.Tenants.GetAsync(WorkerNode.Tenant))!.Usage.Fuel;
        await gone.CancelAsync();

        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => plan);
        Assert.InRange((await node.Tenants.GetAsync(WorkerNode.Tenant))!.Usage.Fuel, fuel + 1_000_000, long.MaxValue);
        Assert.True(WorkerNode.IsAlive(planning));
        Assert.Equal(3, await counter.Call<int>("add", 1));
    }

    [Fact]
    [Trait("Category", "Long")]
    public async Task A_worker_that_cannot_start_is_reported_and_never_replaced_by_the_node()
    {
        await using TestNode node = await WorkerNode.StartAsync(options =>
            options.Isolation.WorkerPath = "/nowhere/worker"
        );
        ProgramHandle counter = await node.DeployIsolatedAsync("counter", Sources.Counter);

        var unavailable = await Assert.ThrowsAsync<NodeUnavailableException>(() =>
            node.Client.ForTenant(WorkerNode.Tenant).CompileAsync(new ProgramSource("", "empty.py"))
        );
        Assert.Contains("/nowhere/worker", unavailable.Message, StringComparison.Ordinal);
        await Assert.ThrowsAsync<CallTimeoutException>(() =>
            counter.CallAsync<int>("add", [1], new() { Timeout = TimeSpan.FromSeconds(1) })
        );
        var required = new IridiumOptions { Isolation = { WorkerPath = "/nowhere/worker" } };
        await Assert.ThrowsAsync<NodeUnavailableException>(() => IridiumWorkers.CheckAsync(required));
    }

    [Fact]
    public async Task A_node_that_requires_confinement_rejects_a_worker_without_it()
    {
        await using TestNode node = await WorkerNode.StartAsync();
        var unconfined = new WorkerReady(Iridium.Runtime.Execution.Engine.Current.ToText(), "this is a test");

        Assert.Null(node.Services.Workers.FindObjection(unconfined));
        Assert.Contains(
            "not confined, because this is a test",
            Assert.Single(node.Log, line => line.Contains("worker", StringComparison.OrdinalIgnoreCase)),
            StringComparison.Ordinal
        );
        node.Services.Options.Isolation.Confinement = Confinement.Required;
        Assert.Contains("is required", node.Services.Workers.FindObjection(unconfined), StringComparison.Ordinal);
        Assert.Contains(
            "another build",
            node.Services.Workers.FindObjection(new("0.0.1", null)),
            StringComparison.Ordinal
        );
    }

    [Fact]
    [Trait("Category", "Long")]
    public async Task A_worker_that_dies_at_each_of_its_answers_repeats_no_effect_under_a_new_key_and_loses_none()
    {
        const string Source = """
            import asyncio
            from host import charge
            from iridium import call, instance

            orders = []

            def note(order):
                orders.append(order)

            async def buy(order):
                receipt = charge(order)
                await call(instance("shop", "ledger").note, receipt)
                return receipt
            """;
        ConcurrentDictionary<IdempotencyKey, int> charges = [];
        await using TestNode node = await WorkerNode.StartAsync(build: iridium =>
            iridium.AddHostFunctions(host =>
                host.Add("charge", (int order, IdempotencyKey key) => charges.GetOrAdd(key, order))
            )
        );
        await node.DeployIsolatedAsync("shop", Source);
        IridiumClient client = node.Client.ForTenant(WorkerNode.Tenant);
        int answersLeft = 0;
        node.Tamper(
            (_, answer) =>
                answer.Response is StepResult && Interlocked.Decrement(ref answersLeft) == 0
                    ? throw new IOException()
                    : WorkerNode.Encode(answer)
        );

        int orders = 0;
        do
        {
            orders++;
            answersLeft = orders;
            Assert.Equal(orders, await client.GetProgram("shop", $"{orders}").Call<int>("buy", orders));
        } while (Interlocked.Exchange(ref answersLeft, 0) <= 0);

        Assert.True(orders > 4, $"The workflow has only {orders - 1} steps.");
        Assert.Equal(Enumerable.Range(1, orders), charges.Values.Order());
        Assert.Equal(
            Enumerable.Range(1, orders),
            await client.GetProgram("shop", "ledger").QueryAsync<int[]>("orders")
        );
    }
}
