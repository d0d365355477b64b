using System.Collections.Concurrent;
using Iridium.Actors.Features.Contracts;
using Iridium.Actors.Features.Deployments;
using Iridium.Palladium;
using Microsoft.Extensions.DependencyInjection;

namespace Iridium.Actors.Tests.Contracts;

/// <summary>A release cannot serve a version that is in use.</summary>
public sealed class StallTests : IDisposable
{
    private const string Source = """
        import asyncio, desk
        from iridium import HostError
        go = asyncio.Event()
        def release(): go.set()
        async def later():
            await go.wait()
            try: return desk.note(7, "later")
            except HostError as error: return str(error)
        def now(): return desk.note(7, "now")
        """;

    private static readonly string Corrected = Source.Replace("note(7,", "note(7, 'ada',");

    private static readonly Delegate First = (int ticket, string text) => $"{ticket} {text}";

    private static readonly Delegate Second = (int ticket, string author, string text) => $"{ticket} {author} {text}";

    private static readonly CallOptions Keyed = new() { IdempotencyKey = "k" };

    private readonly TestStore _store = new();

    public void Dispose() => _store.Dispose();

    [Fact]
    public async Task A_corrected_deploy_upgrades_a_stalled_program_and_its_old_code_gets_HostError()
    {
        await RunFirstReleaseAsync();
        await using TestNode node = await StartAsync(Second);
        ProgramHandle app = node.Client.GetProgram("app");

        Task<string> waiting = app.Call<string>("now");
        Assert.Contains("the new required parameter author in desk.note()", (await UntilStalled(app)).Detail);
        await TestNode.Until(() => node.Cluster.Status.Warning is not null);
        Assert.Contains(node.Log, line => line.EndsWith("author breaks 1 deployment, with 1 instance"));

        await node.DeployAsync("app", Corrected);

        UpgradeSummary job = await node.Client.UpgradeAsync("app");
        Assert.Equal((0, 0), (job.Rejected, job.Skipped));
        Assert.Equal(2, (await app.DescribeAsync()).Version);
        Assert.Equal("7 ada now", await waiting);
        await app.Call("release");
        Assert.Contains("the new required parameter 'author'", await app.CallAsync<string>("later", [], Keyed));
        await TestNode.Until(() => node.Cluster.Status.Warning is null);
    }

    [Fact]
    public async Task An_event_waits_for_a_release_that_serves_its_handler_and_rejects_nothing()
    {
        const string Subscribe = "from iridium import on\n@on('go', per='subject')\n";
        await using (TestNode first = await StartAsync(First))
            await (await first.DeployAsync("app", $"{Subscribe}def old(event): pass")).StartAsync();
        await using (TestNode second = await StartAsync(Second))
            await second.DeployAsync("app", $"import desk\n{Subscribe}def new(event): desk.note(7, 'ada', 'hi')");

        await using (TestNode first = await StartAsync(First))
        {
            await first.Client.PublishAsync(new IridiumEvent("go"));
            await TestNode.Until(async () =>
                await first
                    .Client.ListEventsAsync(new() { Waiting = true })
                    .AnyAsync(one => one.Reason!.Contains("cannot serve version 2"))
            );
            Assert.Null((await first.Client.GetProgram("app").DescribeAsync()).Rejection);
        }

        await using TestNode node = await StartAsync(Second);
        await TestNode.Until(async () =>
            await node
                .Client.ListRunsAsync(new() { Status = RunStatus.Succeeded })
                .AnyAsync(run => run.Function == "new")
        );
    }

    [Fact]
    public async Task A_job_fails_a_program_that_stays_stalled_and_going_back_ends_the_stall()
    {
        await RunFirstReleaseAsync(laterSource: $"{Source}\nadded = 1");
        await using (TestNode broken = await StartAsync(Second))
        {
            UpgradeSummary job = await broken.Client.UpgradeAsync("app");

            Assert.Equal((0, 1, 0), (job.Upgraded, job.Rejected, job.Skipped));
            JobDescription shown = Assert.Single(await broken.Client.Jobs.ListAsync());
            Assert.Equal(JobStatus.Failed, shown.Status);
            Assert.StartsWith("1 of 1 instances could not be upgraded", shown.Error);
            await UntilStalled(broken.Client.GetProgram("app"));
        }

        await using TestNode node = await StartAsync(First);

        ProgramHandle app = node.Client.GetProgram("app");
        await TestNode.Until(app, described => described.Status == ProgramStatus.Waiting);
        await app.Call("release");
        Assert.Equal("7 later", await app.CallAsync<string>("later", [], Keyed));
    }

    [Fact]
    public async Task A_stalled_program_is_not_among_those_that_the_scheduler_keeps_waking()
    {
        await RunFirstReleaseAsync();
        await using TestNode node = await StartAsync(Second);
        ProgramHandle app = node.Client.GetProgram("app");

        await node.Services.Transmitter.WakeAsync(app.Id);

        Assert.Null((await UntilStalled(app)).NextWakeUp);
        Assert.Empty(
            await node.Services.Session.Store!.Catalog.ListDueProgramsAsync(DateTimeOffset.MaxValue, null, 10)
        );
        // Nothing asks for the program, so only the scheduler can find that it can run again.
        await node.DeployAsync("app", Corrected);
        await TestNode.Until(app, described => described.Version == 2);
    }

    [Fact]
    public async Task A_query_of_a_stalled_program_gives_only_the_reason_for_the_stall()
    {
        await RunFirstReleaseAsync();
        await using TestNode node = await StartAsync(Second);
        ProgramHandle app = node.Client.GetProgram("app");
        await node.Services.Transmitter.WakeAsync(app.Id);
        await UntilStalled(app);
        node.Services.Options.Limits.CallTimeout = TimeSpan.FromMilliseconds(100);
        string message = "";

        // A query can time out before it has learned the reason.
        await TestNode.Until(async () =>
        {
            message = (await Assert.ThrowsAsync<IridiumTimeoutException>(() => app.QueryAsync<int>("1"))).Message;
            return message.Contains("no node can serve");
        });

        Assert.DoesNotContain("computing", message);
    }

    [Fact]
    public async Task A_program_that_rejects_the_corrected_version_stalls_again_before_it_calls_the_host()
    {
        await RunFirstReleaseAsync();
        await using TestNode node = await StartAsync(Second);
        ProgramHandle app = node.Client.GetProgram("app");
        string failing = $"{Corrected}\nfrom iridium import migration\n@migration\ndef fail(old): raise ValueError";
        await node.Client.DeployAsync("app", TestNode.Source(failing, "app.py"), new DeployOptions { SkipPlan = true });

        Assert.Equal(1, (await node.Client.UpgradeAsync("app")).Rejected);
        Task<string> waiting = app.Call<string>("now");

        await TestNode.Until(app, described => described.Detail?.StartsWith("no node can serve") == true);
        Assert.False(waiting.IsCompleted);
    }

    [Fact]
    public async Task The_same_source_makes_a_new_version_only_if_that_repairs_it()
    {
        await RunFirstReleaseAsync(first: (int ticket, string text, bool isPublic = true) => "");
        await using TestNode node = await StartAsync(First);

        await node.DeployAsync("app", Source);
        ProgramHandle app = await node.DeployAsync("app", Source);

        Assert.Equal("7 now", await app.Call<string>("now"));
        Assert.Equal(2, (await app.DescribeAsync()).Version);
    }

    [Fact]
    public async Task Each_program_runs_on_the_release_that_serves_its_version_and_follows_a_deploy()
    {
        await using TestNode old = await StartAsync(First, "old"),
            fresh = await StartAsync(Second, "fresh");
        await TestNode.JoinAsync(old, fresh);
        await old.DeployAsync("app", Source);
        ProgramHandle[] programs = [.. Enumerable.Range(0, 8).Select(key => fresh.Client.GetProgram("app", $"{key}"))];

        foreach (ProgramHandle program in programs)
            Assert.Equal("7 now", await program.Call<string>("now"));
        await Assert.ThrowsAsync<ProgramRejectedException>(() => programs[0].MoveAsync("fresh"));
        await fresh.DeployAsync("app", Corrected);

        foreach (ProgramHandle program in programs)
            Assert.Equal("7 ada now", await program.Call<string>("now"));
    }

    [Fact]
    public async Task A_call_waits_while_a_module_that_is_supplied_for_its_tenant_does_not_fit()
    {
        var releases = new ConcurrentStack<Delegate>([First]);
        await using TestNode node = await TestNode.StartAsync(_store.Location, build: iridium =>
            iridium.Services.AddSingleton<ITenantHostFunctions>(
                new Supplier(host => host.Add("desk.note", releases.First()))
            )
        );
        ProgramHandle app = await node.DeployAsync("app", Source, tenant: "acme");
        await app.Call("now");

        releases.Push(Second);
        await node.Tenants.ReloadHostFunctionsAsync("acme");
        Task<string> waiting = app.Call<string>("now");
        Assert.Contains("the new required parameter author", (await UntilStalled(app)).Detail);

        releases.Push(First);
        await node.Tenants.ReloadHostFunctionsAsync("acme");
        Assert.Equal("7 now", await waiting);
    }

    [Fact]
    public async Task A_check_counts_the_versions_in_use_of_all_tenants()
    {
        await using TestNode node = await StartAsync(First);
        await (await node.DeployAsync("app", Source, tenant: "acme")).StartAsync();
        await node.Client.ForTenant("acme").GetProgram("app", "2").StartAsync();
        await node.Client.ForTenant("acme").GetProgram("app", "ended").StartAsync();
        await node.Client.ForTenant("acme").GetProgram("app", "ended").TerminateAsync();
        await node.DeployAsync("unused", "import desk\ndef f(): return 1");
        await node.DeployAsync("replaced", Source);
        await node.DeployAsync("replaced", "def f(): pass");
        await node.DeployAsync("idle", Source);

        HostContractReport report = await node.Cluster.CheckHostContractAsync(await ContractOfAsync(Second));

        Assert.Equal(4, report.Versions);
        BreakingChange change = Assert.Single(report.Changes);
        Assert.Equal(
            "desk.note: the new required parameter author breaks 2 deployments, with 2 instances",
            change.Message
        );
        Assert.Equal(["acme/app", "default/idle"], change.Deployments);
        Delegate renamed = [FormerName("note")] (string text, int ticket, bool isPublic = true) => "";
        Assert.Empty((await node.Cluster.CheckHostContractAsync(await ContractOfAsync(renamed, "desk.add"))).Changes);
        report = await node.Cluster.CheckHostContractAsync(await ContractOfAsync(First, "desk.add"));
        Assert.StartsWith("desk.note: the missing function breaks", Assert.Single(report.Changes).Message);
    }

    [Fact]
    public async Task A_check_takes_the_modules_of_a_tenant_from_the_file_or_else_from_the_node()
    {
        await using TestNode node = await TestNode.StartAsync(_store.Location, build: iridium =>
            iridium.Services.AddSingleton<ITenantHostFunctions>(new Supplier(host => host.Add("desk.note", First)))
        );
        await node.DeployAsync("app", Source, tenant: "acme");
        await node.DeployAsync("app", Source, tenant: "globex");

        HostContractReport report = await node.Cluster.CheckHostContractAsync(
            await ContractOfAsync(Second, tenant: "acme")
        );

        Assert.Equal(["acme/app"], Assert.Single(report.Changes).Deployments);
    }

    [Theory]
    [InlineData("""{"format": 1, "functions": {"desk.note": null}, "events": {}}""", null)]
    [InlineData("""{"format": 2, "functions": {}}""", "has a format that")]
    [InlineData("""{"format": 1, "functions": {"desk.note": {"parameters": 1}}}""", "invalid at $.functions")]
    [InlineData("{}", "invalid at $")]
    public void A_contract_can_have_further_sections_but_no_other_format(string contract, string? error)
    {
        Exception? failure = Record.Exception(() => Features.Contracts.HostContract.Parse(contract));

        Assert.Equal(error is null, failure is null);
        Assert.Contains(error ?? "", (failure as ArgumentException)?.Message ?? "");
    }

    internal static Task<ProgramDescription> UntilStalled(ProgramHandle program) =>
        TestNode.Until(program, described =>
            described.Detail?.StartsWith("no node can serve") == true && described.Status == ProgramStatus.Stalled
        );

    internal static Task<string> ContractOfAsync(Delegate note, string name = "desk.note", string? tenant = null) =>
        tenant is null
            ? WriteContractAsync(iridium => iridium.AddHostFunctions(host => host.Add(name, note)))
            : WriteContractAsync(
                iridium =>
                    iridium.Services.AddSingleton<ITenantHostFunctions>(new Supplier(host => host.Add(name, note))),
                tenant
            );

    internal static async Task<string> WriteContractAsync(Action<IIridiumBuilder> register, string? tenant = null)
    {
        var services = new ServiceCollection();
        register(services.AddIridium());
        await using ServiceProvider provider = services.BuildServiceProvider();
        string file = Path.GetTempFileName();
        await provider.WriteHostContractAsync(file, tenant is null ? null : [tenant]);
        string contract = await File.ReadAllTextAsync(file);
        File.Delete(file);
        return contract;
    }

    private Task<TestNode> StartAsync(Delegate note, string? alias = null) =>
        TestNode.StartAsync(_store.Location, alias, build: iridium =>
            iridium.AddHostFunctions(host => host.Add("desk.note", note))
        );

    /// <summary>Leaves a passivated program on the first version, whose task will call the host.</summary>
    /// <param name="laterSource">A second version, which a node deploys while the program is passivated.</param>
    private async Task RunFirstReleaseAsync(string? laterSource = null, Delegate? first = null)
    {
        await using (TestNode node = await StartAsync(first ?? First))
        {
            ProgramHandle app = await node.DeployAsync("app", Source);
            await app.SendAsync("later", [], Keyed);
            await TestNode.Until(app, described => described.Tasks.Length == 1);
        }
        if (laterSource is null)
            return;
        await using TestNode restarted = await StartAsync(First);
        await restarted.DeployAsync("app", laterSource);
    }
}

/// <summary>Supplies the same functions for every tenant.</summary>
internal sealed class Supplier(Action<HostFunctions> add) : ITenantHostFunctions
{
    public Task AddAsync(string tenant, HostFunctions host, CancellationToken cancellationToken)
    {
        add(host);
        return Task.CompletedTask;
    }
}
