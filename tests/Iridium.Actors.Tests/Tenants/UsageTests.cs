using Iridium.Actors.Engine.Store;
using Iridium.Actors.Engine.Workers;
using Iridium.Actors.Tests.Workers;
using Iridium.Runtime.Backtests;
using Iridium.Runtime.Debugger;

namespace Iridium.Actors.Tests.Tenants;

/// <summary>Whatever a tenant causes is in its usage, under the deployment that it concerns.</summary>
public sealed class UsageTests
{
    /// <summary>Less than what <c>work()</c> takes, and far more than anything else here.</summary>
    private const long Work = 1_000_000;

    private const string Source = """
        def work():
            total = 0
            for i in range(1_000_000): total += i
            return total
        def ping(): pass
        """;

    [Fact]
    public async Task A_query_is_billed_to_its_deployment_and_stays_so_after_a_restart()
    {
        using var store = new TestStore();
        TenantUsage before;
        await using (TestNode node = await TestNode.StartAsync(store.Location))
        {
            await (await node.DeployAsync("idle", Source)).Call("ping");
            ProgramHandle asked = await node.DeployAsync("asked", Source);
            await asked.Call("ping");

            await asked.QueryAsync<long>("work()");

            before = (await node.Tenants.GetAsync(ProgramId.DefaultTenant))!.Usage;
        }
        await using TestNode next = await TestNode.StartAsync(store.Location);
        TenantUsage after = (await next.Tenants.GetAsync(ProgramId.DefaultTenant))!.Usage;
        Assert.Equal([("asked", 1L, true), ("idle", 1L, false)], after.Deployments.Select(Summarize));
        Assert.Equal(before.Deployments.ToArray(), after.Deployments.ToArray());
        Assert.Equal((2, after.Deployments.Sum(one => one.Fuel)), (after.Calls, after.Fuel));

        static (string, long, bool) Summarize(DeploymentUsage used) => (used.Deployment, used.Calls, used.Fuel > Work);
    }

    [Fact]
    public async Task Each_replay_of_the_debugger_is_billed()
    {
        await using TestTenant tenant = await TestTenant.CreateAsync();
        ProgramHandle program = await tenant.DeployAsync("p", Source);
        await program.Call("work");
        HistoryHandle history = await program.OpenHistoryAsync();
        history.GoTo(history.Start);
        long before = await FuelAsync(tenant, "p");

        history.GoTo(history.End - 10);

        Assert.InRange(await FuelAsync(tenant, "p") - before, Work, long.MaxValue);
    }

    [Fact]
    public async Task A_compilation_is_billed_even_if_it_fails()
    {
        await using TestTenant tenant = await TestTenant.CreateAsync();
        await tenant.DeployAsync("p", Source);
        string source = string.Concat(Enumerable.Repeat("x = 1 + 2\n", 1000)) + "def broken(:";

        Assert.NotEmpty((await tenant.Client.CompileAsync(TestNode.Source(source, "draft.py"))).Errors);

        Assert.InRange(await FuelAsync(tenant, ""), 1000, long.MaxValue);
    }

    [Fact]
    public async Task Deleting_a_program_does_not_take_back_its_latest_work()
    {
        await using TestTenant tenant = await TestTenant.CreateAsync();
        ProgramHandle program = await tenant.DeployAsync("p", Source);
        await program.Call("ping");
        await program.Call("work");
        await program.QueryAsync<long>("work()");
        long before = await FuelAsync(tenant, "p");

        await program.DeleteAsync();

        await TestNode.Until(async () => await FuelAsync(tenant, "p") == before);
    }

    [Theory, InlineData("ping"), InlineData("mark")]
    public async Task A_program_that_a_deletion_fences_is_billed_for_all_its_calls(string fenced)
    {
        await using TestNode node = await WorkerNode.StartAsync(WithoutSnapshots);
        ProgramHandle program = await node.DeployAsync(
            "p",
            $"from iridium import label\n{Source}\ndef mark(): label(usage='in this commit')"
        );
        ProgramStore store = node.Services.Session.Store!;
        await program.Call("ping");
        await program.Call("work");
        long before = (await node.Tenants.GetAsync(ProgramId.DefaultTenant))!.Usage.Fuel;
        await store.Deletions.DeleteProgramAsync((await store.FindProgramAsync(program.Id))!);

        await Record.ExceptionAsync(() => program.Call(fenced));

        await TestNode.Until(async () =>
            (await store.Tenants.FindAsync(ProgramId.DefaultTenant))!.Usage.Fuel >= before
        );
    }

    [Theory, InlineData(true), InlineData(false)]
    public async Task A_replay_is_billed_only_if_the_tenant_has_ended_its_worker(bool isOverLimit)
    {
        await using TestNode node = await WorkerNode.StartAsync(WithoutSnapshots);
        Worker? latest = null;
        node.Tamper(
            (worker, answer) =>
            {
                latest = worker;
                return WorkerNode.Encode(answer);
            }
        );
        ProgramHandle program = await node.DeployIsolatedAsync("p", Source);
        await program.Call("ping");
        await program.Call("work");
        long before = await ReadAsync();

        node.Services.Workers.Fail(
            latest!,
            "the test has ended it",
            isOverLimit ? WorkerEnd.OverLimit : WorkerEnd.Killed
        );
        await program.Call("ping");

        await TestNode.Until(async () => await ReadAsync() - before > Work == isOverLimit);

        async Task<long> ReadAsync() => (await node.Tenants.GetAsync(WorkerNode.Tenant))!.Usage.Fuel;
    }

    [Fact]
    public async Task A_hash_of_one_input_has_the_price_of_software()
    {
        await using TestTenant tenant = await TestTenant.CreateAsync();
        const string Hashing = """
            import hashlib
            data = bytes(200_000)
            def work():
                for _ in range(70): hashlib.sha256(data).digest()
            """;

        await (await tenant.DeployAsync("p", Hashing)).Call("work");

        Assert.InRange(await FuelAsync(tenant, "p"), Work, long.MaxValue);
    }

    [Fact]
    public async Task The_history_that_a_backtest_reads_counts_toward_its_tenants_memory()
    {
        const string Handler = """
            from iridium import on
            @on("tick", per="subject")
            def tick(event): pass
            def note(text): pass
            """;
        await using TestNode node = await WorkerNode.StartAsync();
        IridiumClient client = node.Client.ForTenant(WorkerNode.Tenant);
        await node.DeployAsync("p", Handler, WorkerNode.Tenant);
        await client.PublishAsync(new IridiumEvent("tick", 1) { Subject = "a" });
        await client.GetProgram("p", "a").Call("note", new string('x', 900_000));
        await node.Tenants.SetIsolationAsync(WorkerNode.Tenant, TenantIsolation.Dedicated);
        var memory = node.Services.Tenants[WorkerNode.Tenant].Memory;
        await TestNode.Until(() => memory.Programs == 0);
        long reserved = 0;
        node.Tamper(
            (_, answer) =>
            {
                if (answer.Response is AnswersRead)
                    reserved = memory.Used;
                return WorkerNode.Encode(answer);
            }
        );

        await client.GetDeploymentHandle("p").PlanAsync(TestNode.Source($"{Handler}\nlimit = 1", "p.py"));

        Assert.InRange(reserved, 900_000, long.MaxValue);
    }

    /// <summary>A snapshot would record the usage, and shorten the replay.</summary>
    private static void WithoutSnapshots(IridiumOptions options) =>
        options.Store.SnapshotInterval = TimeSpan.FromHours(1);

    private static async Task<long> FuelAsync(TestTenant tenant, string deployment) =>
        (await tenant.DescribeAsync())
            .Usage.Deployments.Where(one => one.Deployment == deployment)
            .Sum(one => one.Fuel);
}
