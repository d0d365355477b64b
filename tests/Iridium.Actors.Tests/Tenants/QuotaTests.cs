using System.Security.Cryptography;
using Iridium.Actors.Engine.Store;
using Iridium.Actors.Tests.Events;
using static Iridium.Tests.TestNode;

namespace Iridium.Actors.Tests.Tenants;

/// <summary><c>MaxStoredBytes</c> stops new runs, and never makes one wait that has started.</summary>
public sealed class QuotaTests : EventTest
{
    private const string Imports = "import os\nkept = []\n";

    [Fact]
    public async Task Started_runs_finish_with_their_calls_sends_and_timers_while_new_ones_are_queued()
    {
        await DeployAsync("box", "def put(text): note(text)");
        ProgramHandle app = await DeployAsync(
            "app",
            """
            is_open = False
            def ring(): note("timer")

            @on("go", per="subject")
            async def go(event):
                note("began")
                await until(lambda: is_open)
                await call(instance("box", "a").put, "call")
                send(instance("box", "b").put, "send")
                send(ring, after=0.01)

            @on("open", per="subject")
            def open_up(event):
                global is_open
                is_open = True
            """
        );
        await PublishAsync("go", subject: "started");
        await PublishAsync("open", subject: "idle");
        await NotesAsync("began");
        await RunsAsync(RunStatus.Succeeded, 1);
        await SetStateAsync(DeploymentState.Paused);
        await PublishAsync("go", subject: "new");
        await PublishAsync("go", subject: "idle");
        await PublishAsync("open", subject: "started");

        await LimitAsync(1);
        await SetStateAsync(DeploymentState.Active);

        await Until(() => Notes.Count == 3);
        Assert.Equal(["call", "send", "timer"], Notes.Order());
        await Until(async () => (await QueuedAsync()).Count(reason => reason.Contains("MaxStoredBytes")) == 2);
        await Assert.ThrowsAsync<ProgramNotFoundException>(() => Client.GetProgram("app", "new").DescribeAsync());
        await Assert.ThrowsAsync<QuotaExceededException>(() => app.Call("ring"));
        Notes.Clear();
        await LimitAsync(null);
        await Until(() => Notes.Count(note => note == "began") == 2);
    }

    [Theory, InlineData(true), InlineData(false)]
    public async Task A_full_tenant_accepts_what_a_waiting_run_may_wait_for(bool isEvent)
    {
        await DeployAsync("app", Sync + "\ndef ring(): open_up(None)");
        await PublishAsync("sync", "slow", "waiting");
        await PublishAsync("open", subject: "idle");
        await RunsAsync(RunStatus.Waiting, 1);
        await RunsAsync(RunStatus.Succeeded, 1);
        await LimitAsync(1);
        await Assert.ThrowsAsync<QuotaExceededException>(() => OpenAsync("idle"));
        await Assert.ThrowsAsync<QuotaExceededException>(() => OpenAsync("new"));

        await OpenAsync("waiting");

        await Until(() => Notes.Contains("end slow"));

        Task OpenAsync(string subject) =>
            isEvent ? PublishAsync("open", subject: subject) : Client.GetProgram("app", subject).Call("ring");
    }

    [Fact]
    public async Task The_events_for_a_waiting_run_are_rejected_at_four_times_the_limit()
    {
        await DeployAsync("app", Sync);
        await PublishAsync("sync", "slow", "waiting");
        await RunsAsync(RunStatus.Waiting, 1);
        await LimitAsync(300_000);

        await Assert.ThrowsAsync<QuotaExceededException>(async () =>
        {
            for (int count = 0; count < 100; count++)
                await PublishAsync("sync", RandomNumberGenerator.GetHexString(100_000), "waiting");
        });

        Assert.InRange(await StoredAsync(), 900_000, 1_500_000);
    }

    [Fact]
    public async Task The_bytes_of_queued_events_prevent_no_start()
    {
        ProgramHandle other = await DeployAsync("other", "def ping(): pass");
        await DeployAsync("app", "@on('go')\ndef go(event): note('done')");
        await SetStateAsync(DeploymentState.Paused);
        for (int count = 0; count < 30; count++)
            await PublishAsync("go", RandomNumberGenerator.GetHexString(100_000));

        await LimitAsync(700_000);

        await Assert.ThrowsAsync<QuotaExceededException>(() => PublishAsync("go"));
        await other.Call("ping");
        await SetStateAsync(DeploymentState.Active);
        await Until(() => Notes.Count == 30);
    }

    [Fact]
    public async Task A_failed_run_is_redelivered_above_the_limit()
    {
        await DeployAsync("app", "@on('go')\ndef go(event): 1 / 0");
        await PublishAsync("go", subject: "a");
        await RunsAsync(RunStatus.Failed, 1);
        await ForceAsync("@on('go')\ndef go(event): note('repaired')");
        await LimitAsync(1);

        await Client.GetDeploymentHandle("app").StartRedeliveryAsync(new() { Subject = "a", Again = true });

        await NotesAsync("repaired");
    }

    [Theory]
    [InlineData("def go():\n    while True: kept.append(instance('box').make())")]
    [InlineData("async def go():\n    while True: await call(instance('box').make); await asyncio.sleep(0.01)")]
    [InlineData("def go(): kept.append(instance('box').make()); send(go)")]
    [InlineData("def go():\n    for key in range(10**9): send(instance('box', str(key)).keep, os.urandom(20_000))")]
    public async Task At_four_times_the_limit_a_run_that_grows_fails_and_one_that_does_not_continues(string source)
    {
        await DeployAsync("box", $"{Imports}def make(): return os.urandom(20_000)\ndef keep(data): kept.append(data)");
        ProgramHandle app = await DeployAsync("app", Imports + source);
        ProgramHandle quiet = await DeployAsync("quiet", "def go(): wait(); note('a'); note('b')");
        await quiet.SendAsync("go", []);
        await LimitAsync(await StoredAsync() + 50_000);

        await app.SendAsync("go", []);

        await Until(async () =>
            await Client
                .ListRunsAsync(new() { Status = RunStatus.Failed, Deployment = "app" })
                .AnyAsync(run => run.Reason!.StartsWith("go() was aborted") && run.Reason.Contains("MaxStoredBytes"))
        );
        Released.SetResult();
        await NotesAsync("a", "b");
    }

    /// <summary>A retry replays the run up to its abort.</summary>
    [Fact]
    public async Task A_run_that_has_grown_too_much_is_retried_under_a_higher_limit()
    {
        await DeployAsync("box", $"{Imports}def make(): return os.urandom(50_000)");
        ProgramHandle app = await DeployAsync(
            "app",
            """
            async def go():
                note("began")
                for _ in range(60):
                    await call(instance("box").make)
                    await asyncio.sleep(0.001)
                note("ended")
            """
        );
        await LimitAsync(await StoredAsync() + 50_000);
        await app.SendAsync("go", []);
        // A description can show the last failure before its commit, and a retry needs the stored run.
        await Until(app, described => described.OpenFailures > 0);
        Assert.Contains("MaxStoredBytes", (await app.DescribeAsync())!.LastFailure!.Message);

        await LimitAsync(null);
        await app.RetryAsync();

        await NotesAsync("began", "ended");
    }

    /// <remarks>
    /// A count just below the ceiling admits all sends that are on their way. If each program started two, those would
    /// double the bytes and reach the bound by themselves. So only every other generation does, which adds half.
    /// </remarks>
    [Theory]
    [InlineData("for key in range(10**9): send(instance('box', str(key)).grow, os.urandom(2000), 0)")]
    [InlineData("send(instance('box', 'x').grow, os.urandom(2000), 2)")]
    public async Task A_script_that_starts_programs_without_end_is_stopped(string source)
    {
        await DeployAsync(
            "box",
            $"{Imports}def grow(data, count):\n"
                + "    for key in range(count): send(instance('box', info().key + str(key)).grow, data, 3 - count)"
        );
        long limit = await StoredAsync() + 200_000;
        await LimitAsync(limit);

        ProgramHandle script = await Tenant.SpawnAsync(Prelude + Imports + source, new() { Name = "flood" });

        await Until(async () =>
            await Client
                .ListProgramsAsync()
                .AnyAsync(one => one.LastFailure?.Message.Contains("MaxStoredBytes") == true)
        );
        await Until(script, described => described.EndedAt is not null);
        await Until(async () => await Client.ListProgramsAsync().AllAsync(one => one.Pending == 0));
        Assert.InRange(await StoredAsync(), limit, 8 * limit);
    }

    [Fact]
    public async Task A_queued_run_always_has_its_reason()
    {
        await StartNodeAsync();
        await DeployAsync("app", Sync);
        foreach (string data in (string[])["slow", "second", "third"])
            await PublishAsync("sync", data, "a");
        await PauseForGoodAsync("still handling");
        Assert.Equal(Enumerable.Repeat("sync() is still handling the previous event", 2), await QueuedAsync());

        Database.Execute("UPDATE iridium_inbox SET reason = NULL");
        Assert.Equal(["it is behind an earlier event of its instance", "it is being delivered"], await QueuedAsync());

        await SetStateAsync(DeploymentState.Paused);
        Assert.Equal(2, (await QueuedAsync()).Count(reason => reason.Contains("'app' is paused")));

        await Host.Tenants.SuspendAsync(Client.Tenant);
        Assert.Equal(Enumerable.Repeat("its tenant is suspended", 2), await QueuedAsync());
    }

    [Theory, InlineData(""), InlineData(", per='subject'")]
    public async Task The_budget_for_history_removes_journals_and_output_before_runs(string form)
    {
        await StartNodeAsync();
        await DeployAsync("app", $"import os\n@on('go'{form})\ndef go(event): print(os.urandom(2000).hex())");
        for (int count = 0; count < 20; count++)
            await PublishAsync("go");
        await RunsAsync(RunStatus.Succeeded, 20);
        await Host.Tenants.SetLimitsAsync(Client.Tenant, new TenantLimits { MaxHistoryBytes = 50_000 });
        StorageAccount account = Host.Services.Session.Store!.Database.Storage[Client.Tenant];

        await account.MaintainAsync();

        Assert.InRange((await account.CountAsync()).History, 25_000, 50_000);
        Assert.Equal(20, Runs("succeeded"));
    }

    [Fact]
    public async Task The_runs_of_an_ended_program_outlive_its_journal()
    {
        await StartNodeAsync();
        await DeployAsync("app", "import os\ndef go(): print(os.urandom(2000).hex())");
        await Client.GetProgram("app", "ended").Call("go");

        await EndAndPruneAsync();

        Assert.Single(await Client.ListRunsAsync(new() { Program = "app/ended" }).ToArrayAsync());
        await Client.GetProgram("app", "ended").Call("go");
        Assert.Empty((await Host.Cluster.VerifyStoreAsync()).Findings);
    }

    [Fact]
    public async Task The_finished_runs_of_an_ended_program_do_not_become_those_of_its_successor()
    {
        const string Source = """
            import os
            def go(): print(os.urandom(2000).hex())
            async def fail(): 1 / 0
            async def detach(): asyncio.create_task(fail())
            """;
        await StartNodeAsync();
        await DeployAsync("app", Source);
        await Client.GetProgram("app", "ended").Call("detach");
        await RunsAsync(RunStatus.Failed, 1);
        await EndAndPruneAsync();

        await Client.GetProgram("app", "ended").Call("detach");

        await RunsAsync(RunStatus.Failed, 1);
        Assert.Equal(1, Database.Count("iridium_run WHERE status = 'dismissed'"));
        Assert.Equal(2, Database.Count("iridium_run WHERE instance < 0"));
        Assert.Empty((await Host.Cluster.VerifyStoreAsync()).Findings);
    }

    /// <summary>Ends <c>app/ended</c>, and has the budget for history remove it.</summary>
    private async Task EndAndPruneAsync()
    {
        await Client.GetProgram("app", "ended").TerminateAsync();
        await StartNodeAsync();
        for (int count = 0; count < 20; count++)
            await Client.GetProgram("app").Call("go");
        await Host.Tenants.SetLimitsAsync(Client.Tenant, new TenantLimits { MaxHistoryBytes = 50_000 });
        await Host.Services.Session.Store!.Database.Storage[Client.Tenant].MaintainAsync();
        Assert.Equal(0, Database.Count("iridium_program WHERE name = 'app/ended'"));
    }

    private Task LimitAsync(long? bytes) =>
        Tenant.SetLimitsAsync(new TenantLimits { MaxStoredBytes = bytes, MaxHistoryBytes = 1 << 30 });

    private async Task<long> StoredAsync() => (await Tenant.DescribeAsync()).Usage.StoredBytes;

    private Task SetStateAsync(DeploymentState state) => Client.GetDeploymentHandle("app").SetStateAsync(state);

    private async Task<string[]> QueuedAsync() =>
        await Client.ListRunsAsync(new() { Status = RunStatus.Queued }).Select(run => run.Reason ?? "").ToArrayAsync();
}
