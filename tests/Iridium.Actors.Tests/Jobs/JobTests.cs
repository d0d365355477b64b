using Akka.Actor;
using Iridium.Actors.Engine.Store;
using Iridium.Actors.Features.Deployments;
using Iridium.Palladium;
using Iridium.Runtime.Debugger;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Time.Testing;

namespace Iridium.Actors.Tests.Jobs;

/// <summary>Upgrades and deletions as durable jobs, and what is left after a deletion.</summary>
public sealed class JobTests : IAsyncLifetime
{
    private const string Data = "private-data-7391";
    private const string Code = "private-source-5287";

    private const string Migrating = $"""
        {Sources.Counter}

        from iridium import migration
        @migration
        def once(old):
            global total
            assert old["total"] != 13
            total = old["total"] + 1000
        """;

    /// <summary>It puts what it is given wherever a program can leave data.</summary>
    private const string Hoarder = $"""
        import helper, kv
        from iridium import start, watch
        SOURCE = "{Code}"
        kept = []
        def keep(value):
            kept.append(value)
            print(value)
            return value
        def fail(value): raise ValueError(value)
        def ended(value): pass
        def notice(value): watch(start(helper, name="the helper"), ended, value)
        def spread(value):
            start(helper, name="the helper").put(value)
        def share(value): kv.set("key", value)
        """;

    private const string Helper = "values = []\ndef put(value): values.append(value)";

    private readonly TestStore _store = new();
    private readonly List<TestNode> _nodes = [];

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync()
    {
        await Task.WhenAll(
            _nodes.Where(node => !node.System.WhenTerminated.IsCompleted).Select(node => node.CrashAsync())
        );
        foreach (TestNode node in _nodes)
            await node.DisposeAsync();
        _store.Dispose();
    }

    [Trait("Category", "Long")]
    [Fact]
    public async Task Another_node_finishes_the_jobs_of_a_crashed_one_and_acts_on_each_program_once()
    {
        TestNode first = await StartAsync("a");
        await TestNode.JoinAsync(first);
        IridiumClient gone = first.Client.ForTenant("gone");
        await PopulateAsync(first, "upgraded", 14);
        await PopulateAsync(first, "deleted", 14);
        await PopulateAsync(first, "counter", 14, gone.Tenant);
        await UntilPassivatedAsync();
        await first.Client.DeployAsync(
            "upgraded",
            TestNode.Source(Migrating, "upgraded.py"),
            new() { SkipPlan = true }
        );
        TestNode second = await StartAsync("b");
        await TestNode.JoinAsync(first, second);

        JobDescription upgrade = await first.Client.GetDeploymentHandle("upgraded").StartUpgradeAsync(4);
        JobDescription deletion = (await first.Client.StartDeleteDeploymentAsync("deleted", 4))!;
        JobDescription tenant = (await first.Tenants.StartDeleteAsync(gone.Tenant, 4))!;
        await TestNode.Until(async () => (await second.Tenants.Jobs.GetAsync(tenant.Id))!.Processed > 0);
        Address crashed = Akka.Cluster.Cluster.Get(first.System).SelfAddress;
        await first.CrashAsync();
        Assert.Equal(3, _store.Scalar("SELECT COUNT(*) FROM iridium_job WHERE status = 'running'"));
        Akka.Cluster.Cluster.Get(second.System).Down(crashed);

        Assert.Equal("Failed 13 1 0", await OutcomeAsync(second.Client.Jobs, upgrade));
        Assert.Equal("Completed 14 0 0", await OutcomeAsync(second.Client.Jobs, deletion));
        Assert.Equal("Completed 14 0 0", await OutcomeAsync(second.Tenants.Jobs, tenant));
        for (int key = 0; key < 13; key++)
            Assert.Equal(1000 + key, await second.Client.GetProgram("upgraded", $"{key}").Call<int>("add", 0));
        Assert.Equal(14, _store.Count("iridium_program"));
    }

    [Fact]
    [Trait("Category", "Long")]
    public async Task Instances_that_were_upgraded_just_before_a_crash_are_counted_after_the_restart()
    {
        var faults = new FaultyStore();
        TestNode node = await StartAsync(build: iridium => faults.Install(iridium, _store.Location));
        await PopulateAsync(node, "counter", 5);
        await UntilPassivatedAsync();
        await node.Client.DeployAsync("counter", TestNode.Source(Migrating, "counter.py"), new() { SkipPlan = true });
        faults.After = operation =>
            operation.Commit?.OriginBlobs is null ? Task.CompletedTask : new TaskCompletionSource().Task;

        JobDescription job = await node.Client.GetDeploymentHandle("counter").StartUpgradeAsync();
        await TestNode.Until(async () =>
            (await node.Client.GetDeploymentHandle("counter").GetStatusAsync()).Versions is [{ Version: 2 }]
        );
        await node.CrashAsync();
        Assert.Equal(0, _store.Scalar("SELECT succeeded FROM iridium_job"));
        _store.ExpireLeases();
        node = await StartAsync();

        Assert.Equal("Completed 5 0 0", await OutcomeAsync(node.Client.Jobs, job));
        Assert.Equal(1004, await node.Client.GetProgram("counter", "4").Call<int>("add", 0));
    }

    [Fact]
    [Trait("Category", "Long")]
    public async Task A_step_of_an_upgrade_waits_for_one_timeout_and_leaves_the_rest_to_the_next()
    {
        var faults = new FaultyStore();
        TestNode node = await StartAsync(build: iridium => faults.Install(iridium, _store.Location));
        await PopulateAsync(node, "sleeper", 40);
        await UntilPassivatedAsync();
        await node.Client.DeployAsync("sleeper", TestNode.Source(Migrating, "sleeper.py"), new() { SkipPlan = true });
        faults.Before = operation => operation.Commit is null ? Task.CompletedTask : new TaskCompletionSource().Task;
        node.Services.Options.Limits.CallTimeout = TimeSpan.FromMilliseconds(300);
        JobRecord started = JobRecord.New(
            NodeEnvironment.Default.NewAscendingId(),
            JobAction.Upgrade,
            ProgramId.DefaultTenant,
            "sleeper",
            null,
            40,
            DateTimeOffset.UtcNow
        );
        JobDescription job = (await node.Services.Session.Store!.Jobs.StartAsync(started, "goal", 1))!.Description;

        Assert.Equal("Completed 0 0 40", await OutcomeAsync(node.Client.Jobs, job));
        // The first step only selects.
        Assert.Equal(3, _store.Scalar("SELECT step FROM iridium_job"));
        FaultyStore.Disconnect(node.Services.Session.Store!);
    }

    [Trait("Category", "Long")]
    [Fact]
    public async Task Timers_of_passivated_programs_fire_while_the_sweep_hangs()
    {
        var faults = new FaultyStore();
        var time = new FakeTimeProvider(DateTimeOffset.UtcNow);
        TestNode node = await StartAsync(build: iridium => faults.Install(iridium, _store.Location), time: time);
        faults.Before = operation => BeginsSweep(operation) ? new TaskCompletionSource().Task : Task.CompletedTask;
        ProgramHandle alarm = await node.DeployAsync(
            "alarm",
            "from iridium import send\ndef ring(): print('rang')\ndef arm(): send(ring, after=3600)"
        );
        await alarm.Call("arm");
        await UntilPassivatedAsync();
        // A sweep begins only when the poll has found a row for it.
        _store.Execute(
            $"""
            INSERT INTO iridium_message (sender, recipient, party, message, start, total, written_at, data)
            VALUES (1, 2, '', 0, 0, 0, {TestStore.Time(0)}, '')
            """
        );
        await TestNode.Until(() => faults.Operations.Any(operation => BeginsSweep(operation)));

        time.Advance(TimeSpan.FromHours(2));

        await TestNode.Until(() => _store.Count("iridium_output") == 1);

        static bool BeginsSweep(FaultyStore.Operation operation) => operation.Name == "DeleteEndedAsync";
    }

    [Fact]
    [Trait("Category", "Long")]
    public async Task An_upgrade_can_be_cancelled_or_fail_and_a_deletion_cannot_be_cancelled()
    {
        TestNode node = await StartAsync();
        IIridiumJobs jobs = node.Client.Jobs;
        await PopulateAsync(node, "counter", 100);
        await UntilPassivatedAsync();
        await node.DeployAsync("counter", $"{Sources.Counter}\nadded = 1");
        DeploymentHandle deployment = node.Client.GetDeploymentHandle("counter");

        JobDescription job = await deployment.StartUpgradeAsync(1);
        JobDescription again = await deployment.StartUpgradeAsync();
        Assert.Equal((job.Id, 1), (again.Id, again.Rate));
        Assert.Null(await node.Client.ForTenant("other").Jobs.GetAsync(job.Id));
        Assert.True(await jobs.CancelAsync(job.Id));
        job = await jobs.WaitAsync(job.Id);
        Assert.Contains("cancelled", Assert.Throws<JobException>(() => UpgradeSummary.Of(job)).Message);

        job = await deployment.StartUpgradeAsync(1);
        await node.Tenants.SuspendAsync(job.Tenant);
        Assert.StartsWith("Failed", await OutcomeAsync(jobs, job));
        Assert.False(await jobs.CancelAsync(job.Id));
        await node.Tenants.UnsuspendAsync(job.Tenant);

        job = await deployment.StartUpgradeAsync(1);
        JobDescription deletion = (await node.Client.StartDeleteDeploymentAsync("counter", 1))!;
        Assert.Equal("The deployment was deleted.", (await jobs.GetAsync(job.Id))!.Error);
        await Assert.ThrowsAsync<JobException>(() => jobs.CancelAsync(deletion.Id));
        await jobs.SetRateAsync(deletion.Id, null);
        await OutcomeAsync(jobs, deletion);
        Assert.Equal(
            [JobStatus.Completed, JobStatus.Cancelled, JobStatus.Failed, JobStatus.Cancelled],
            (await jobs.ListAsync()).Select(one => one.Status)
        );
    }

    [Trait("Category", "Long")]
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Active_programs_stop_although_the_deleting_node_told_nobody(bool isTenant)
    {
        TestNode node = await StartAsync(passivates: false);
        await node.DeployAsync("counter", Sources.Counter);
        ProgramHandle[] old = [.. Enumerable.Range(0, 3).Select(key => node.Client.GetProgram("counter", $"{key}"))];
        foreach (ProgramHandle program in old)
            await program.Call("add", 5);

        // This is all that a node has done if it crashes right after the first commit.
        await using var other = new ProgramStore(new StoreOptions { Location = _store.Location }, NullLogger.Instance);
        JobRecord? job = isTenant
            ? await other.DeletionJobs.DeleteTenantAsync(ProgramId.DefaultTenant, 1, DateTimeOffset.UtcNow)
            : await other.DeletionJobs.DeleteDeploymentAsync(
                ProgramId.DefaultTenant,
                "counter",
                1,
                DateTimeOffset.UtcNow
            );
        await node.DeployAsync("counter", $"{Sources.Counter}\ntotal = 100");
        ProgramHandle successor = node.Client.GetProgram("counter", "new");
        Assert.Equal(101, await successor.Call<int>("add", 1));

        await TestNode.Until(() => node.Services.Memory.Programs == 1);
        Assert.Equal(101, await old[2].Call<int>("add", 1));
        await OutcomeAsync(isTenant ? node.Tenants.Jobs : node.Client.Jobs, job!.Description);
        Assert.Equal(102, await successor.Call<int>("add", 1));
        Assert.Equal(102, await old[2].Call<int>("add", 1));
    }

    [Theory]
    [InlineData("program")]
    [InlineData("script")]
    [InlineData("deployment")]
    [InlineData("tenant")]
    public async Task After_a_deletion_no_row_holds_the_data_or_a_source_that_only_it_used(string deleted)
    {
        TestNode node = await StartAsync();
        await node.DeployAsync("bystander", Sources.Counter);
        await node.Client.GetProgram("bystander").Call("add", 1);
        IridiumClient client = node.Client.ForTenant("acme");
        ProgramHandle program =
            deleted == "script" ? await SpawnHoarderAsync(client) : await HoardAsync(node, client, deleted);
        await UntilPassivatedAsync();
        Assert.Contains("iridium_blob.data", _store.Search(Code));
        string[] expected =
            deleted == "script"
                ? ["blob.data", "journal.data", "output.data"]
                :
                [
                    "call.data",
                    "journal.data",
                    "output.data",
                    "program.last_failure",
                    "program.name",
                    "snapshot.data",
                    "inbox.arguments",
                ];
        Assert.Superset(expected.Select(column => $"iridium_{column}").ToHashSet(), _store.Search(Data));

        Assert.True(
            deleted switch
            {
                "deployment" => await client.DeleteDeploymentAsync("hoarder"),
                "tenant" => await node.Tenants.DeleteAsync("acme"),
                _ => await program.DeleteAsync(),
            }
        );

        Assert.Empty(_store.Search(Data));
        Assert.Equal(deleted == "program" ? ["iridium_blob.data"] : [], _store.Search(Code));
        Assert.Equal(2, await node.Client.GetProgram("bystander").Call<int>("add", 1));
    }

    [Fact]
    public async Task The_source_of_an_unnamed_script_goes_with_the_last_program_that_it_started()
    {
        TestNode node = await StartAsync();
        string source = $"import helper\nfrom iridium import start\nstart(helper, 'child').put('{Code}')";
        await (await node.SpawnAsync(source, modules: ("helper", Helper))).WaitForExitAsync();
        await TestNode.Until(() => _store.Count("iridium_blob_hold WHERE held_since IS NOT NULL") == 0);
        await node.Services.Session.Store!.Sweeper.SweepAsync(DateTimeOffset.UtcNow);
        Assert.Contains("iridium_blob.data", _store.Search(Code));

        await node.Client.GetProgram("child").DeleteAsync();

        Assert.Empty(_store.Search(Code));
    }

    [Theory]
    [InlineData("kv.set('key', 1)")]
    [InlineData("watch(instance('zombie', 'other'), act)")]
    [Trait("Category", "Long")]
    public async Task A_program_that_still_runs_does_not_create_its_deleted_tenant_again(string action)
    {
        var faults = new FaultyStore();
        TestNode node = await StartAsync(passivates: false, build: iridium => faults.Install(iridium, _store.Location));
        string source = $"import kv\nfrom iridium import instance, watch\ndef act(): {action}";
        ProgramHandle zombie = await node.DeployAsync("zombie", source, tenant: "acme");
        await zombie.StartAsync();

        // The node learns of the deletion with its next renewal.
        var renewals = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        var held = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        faults.After = operation =>
        {
            if (operation.Name != FaultyStore.LeaseWrite)
                return Task.CompletedTask;
            held.TrySetResult();
            return renewals.Task;
        };
        await held.Task.WaitAsync(TestNode.Patience);

        // The tenant is deleted between the commit of the call and its effect.
        var deleted = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        Func<FaultyStore.Operation, Task> holdRenewals = faults.After;
        faults.After = async operation =>
        {
            await holdRenewals(operation);
            if (operation.Commit?.Program.Id != zombie.Id || deleted.Task.IsCompleted)
                return;
            await node.Services.Session.Store!.DeletionJobs.DeleteTenantAsync("acme", null, DateTimeOffset.UtcNow);
            deleted.SetResult();
        };
        Task acting = zombie.Call("act");
        await deleted.Task.WaitAsync(TestNode.Patience);
        await Task.WhenAny(acting, TestNode.Until(() => node.Services.Session.IsCutOff));
        renewals.SetResult();

        await acting.ConfigureAwait(
            ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext
        );
        Assert.Null(await node.Tenants.GetAsync("acme"));
    }

    [Fact]
    public async Task A_restore_to_a_version_that_has_been_pruned_says_so_and_leaves_the_program_running()
    {
        TestNode node = await StartAsync(passivates: false);
        ProgramHandle counter = await node.DeployAsync("counter", Sources.Counter);
        await counter.Call("add", 1);
        await node.DeployAsync("counter", $"{Sources.Counter}\nadded = 1");
        await counter.Call("add", 1);
        _store.Execute("DELETE FROM iridium_deployment WHERE version = 1");

        var error = await Assert.ThrowsAsync<ProgramRejectedException>(() =>
            counter.RestoreAsync(RestorePoint.BeforeUpgrade)
        );

        Assert.Contains("version 1 of 'counter', which has been pruned", error.Message);
        Assert.Equal(3, await counter.Call<int>("add", 1));
    }

    [Fact]
    public async Task A_source_that_is_deployed_again_after_its_deletion_is_stored_again()
    {
        TestNode node = await StartAsync();
        for (int round = 0; round < 2; round++)
        {
            await node.Client.DeleteDeploymentAsync("hoarder");
            ProgramHandle parent = await node.DeployAsync("hoarder", Hoarder, modules: ("helper", Helper));
            await parent.Call("spread", round);
        }
        await node.DisposeAsync();
        _nodes.Clear();
        node = await StartAsync();
        await node.Client.GetProgram("the helper").Call("put", 2);
    }

    [Fact]
    public async Task History_begins_later_when_its_oldest_version_has_been_pruned()
    {
        TestNode node = await StartAsync(passivates: false);
        ProgramHandle counter = await node.DeployAsync("counter", $"{Sources.Counter}\nfirst = '{Code}'");
        await counter.Call("add", 1);
        for (int version = 2; version <= 3; version++)
        {
            await node.DeployAsync("counter", $"{Sources.Counter}\nfirst = {version}");
            await counter.Call("add", version);
        }
        await node.DisposeAsync();
        _nodes.Clear();

        // The history is left as it is, as that of a program without further snapshots would be.
        var options = new StoreOptions { Location = _store.Location, HistoryRetention = TimeSpan.FromHours(1) };
        await using var store = new ProgramStore(options, NullLogger.Instance);
        _store.Execute("UPDATE iridium_program SET oldest_at = NULL");
        for (int day = 1; day <= 2; day++)
            await store.Sweeper.SweepAsync(DateTimeOffset.UtcNow.AddDays(day));
        Assert.DoesNotContain("iridium_blob.data", _store.Search(Code));

        node = await StartAsync();
        HistoryHandle history = await node.Client.GetProgram("counter").OpenHistoryAsync();
        Assert.Equal(
            ["2", "3"],
            history.GetTimeline().Where(entry => entry.Name == "add").Select(entry => entry.Arguments).Order()
        );
        Assert.Equal(4, (await node.Client.GetDeploymentHandle("counter").RollbackAsync()).Version);
    }

    [Fact]
    public async Task A_program_forgets_the_callers_that_are_deleted_or_have_nothing_left_to_repeat()
    {
        const string Caller = """
            from iridium import instance
            def visit(): instance("hub").add(1)
            """;
        var time = new FakeTimeProvider(DateTimeOffset.UtcNow);
        TestNode node = await StartAsync(time: time);
        ProgramHandle hub = await node.DeployAsync("hub", $"{Sources.Counter}\ndef overflow(): return [0] * 10**9");
        await node.DeployAsync("caller", Caller);
        ProgramHandle[] callers =
        [
            .. Enumerable.Range(0, 40).Select(key => node.Client.GetProgram("caller", $"{key}")),
        ];
        await Task.WhenAll(callers.Select(caller => caller.Call("visit")));
        await UntilPassivatedAsync();
        await callers[0].DeleteAsync();
        _store.Execute("UPDATE iridium_program SET status = 'faulted' WHERE name = 'caller/1'");
        Assert.Equal(40, await CountCallersAsync());

        time.Advance(TimeSpan.FromMinutes(11));

        await TestNode.Until(async () => await CountCallersAsync() == 1);
        await callers[2].Call("visit");
        Assert.Equal(41, await hub.Call<int>("add", 0));

        async Task<int> CountCallersAsync()
        {
            // A call that exceeds a limit forces a snapshot.
            await Assert.ThrowsAsync<LimitException>(() => hub.Call("overflow"));
            ProgramStore store = node.Services.Session.Store!;
            StoredProgram stored = await store.History.LoadAsync((await store.FindProgramAsync(hub.Id))!);
            return ProgramSnapshot
                .Parser.ParseFrom(stored.Snapshot!.Value.Data.Span)
                .Senders.Count(sender => sender.IsNamedProgram);
        }
    }

    private static async Task<string> OutcomeAsync(IIridiumJobs jobs, JobDescription job)
    {
        job = await jobs.WaitAsync(job.Id).WaitAsync(TestNode.Patience);
        return $"{job.Status} {job.Succeeded} {job.Failed} {job.Skipped}";
    }

    /// <summary>Creates counters whose totals are their keys.</summary>
    private static async Task PopulateAsync(
        TestNode node,
        string name,
        int count,
        string tenant = ProgramId.DefaultTenant
    )
    {
        await node.DeployAsync(name, Sources.Counter, tenant: tenant);
        IridiumClient client = node.Client.ForTenant(tenant);
        await Task.WhenAll(
            Enumerable.Range(0, count).Select(key => client.GetProgram(name, $"{key}").Call("add", key))
        );
    }

    private static async Task<ProgramHandle> SpawnHoarderAsync(IridiumClient client)
    {
        ProgramHandle script = await client.SpawnAsync(
            new ProgramSource($"source = '{Code}'\nprint(input())", "script.py"),
            new SpawnOptions { Name = "script", Arguments = [Data] }
        );
        await script.WriteLineAsync(Data);
        await script.OutputAsync();
        return script;
    }

    private static async Task<ProgramHandle> HoardAsync(TestNode node, IridiumClient client, string deleted)
    {
        await node.DeployAsync("hoarder", Hoarder, tenant: client.Tenant, modules: ("helper", Helper));
        ProgramHandle program = client.GetProgram("hoarder", Data);
        await program.CallAsync<string>("keep", [Data], new CallOptions { IdempotencyKey = Data });
        await Assert.ThrowsAnyAsync<Palladium.PythonException>(() => program.Call("fail", Data));
        await program.Call("notice", Data);
        if (deleted != "program")
            await program.Call("spread", Data);
        if (deleted == "tenant")
            await program.Call("share", Data);
        await node.DeployAsync("hoarder", $"{Hoarder}\nadded = 1", tenant: client.Tenant, modules: ("helper", Helper));
        await program.Call("keep", Data);
        return program;
    }

    private Task UntilPassivatedAsync() =>
        TestNode.Until(() => _store.Scalar("SELECT COUNT(*) FROM iridium_program WHERE owner IS NOT NULL") == 0);

    private async Task<TestNode> StartAsync(
        string? alias = null,
        bool passivates = true,
        Action<IIridiumBuilder>? build = null,
        TimeProvider? time = null
    )
    {
        TestNode node = await TestNode.StartAsync(
            _store.Location,
            alias,
            options =>
            {
                options.Modules.Kv = true;
                options.Store.KeptVersions = 2;
                if (passivates)
                    options.Node.PassivateAfter = TimeSpan.FromMilliseconds(200);
            },
            build,
            time
        );
        _nodes.Add(node);
        return node;
    }
}
