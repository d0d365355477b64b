using Iridium.Actors.Features.Deployments;
using Iridium.Actors.Features.Pauses;
using Iridium.Actors.Features.Runs;
using Iridium.Actors.Tests.Archives;
using Iridium.Actors.Tests.Events;
using Microsoft.Extensions.Time.Testing;
using static Iridium.Tests.TestNode;

namespace Iridium.Actors.Tests.Pauses;

public sealed class DeploymentStateTests : EventTest
{
    private const string Reminder = """
        count = 0
        def add():
            global count
            count += 1
            return count
        @on("set", per="subject")
        async def remind(event):
            print("waiting")
            try:
                await asyncio.sleep(3600)
            finally:
                note("ring")
        @on("go", per="subject")
        def got(event): note(event.data)

        """;

    private DeploymentHandle App => Client.GetDeploymentHandle("app");

    [Fact]
    public async Task A_pause_holds_events_timers_and_the_calls_of_programs_through_a_deploy()
    {
        FakeTimeProvider time = await RestartWithClockAsync();
        ProgramHandle app = await DeployAsync("app", Reminder);
        ProgramHandle other = await DeployAsync("other", "def go(): send(instance('app', 'b').add)");
        await PublishAsync("set");
        await RunsAsync(RunStatus.Waiting, 1);

        await App.SetStateAsync(DeploymentState.Paused);
        await PublishAsync("go", "early");
        time.Advance(TimeSpan.FromHours(2));
        await PublishAsync("go", "late");
        await other.SendAsync("go", []);
        Deployment next = await Client.DeployAsync("app", Source($"{Prelude}{Reminder}# 2", "app.py"));
        await PauseForGoodAsync("'app' is paused");

        await Assert.ThrowsAsync<ProgramSuspendedException>(() => app.Call("add"));
        Assert.Equal((2, DeploymentState.Paused), (next.Version, next.State));
        Assert.Equal(3, await App.CountUnfinishedRunsAsync());
        Assert.Empty(Notes);
        await App.SetStateAsync(DeploymentState.Active);
        await NotesAsync("early", "ring", "late");
        await Until(() => Database.Count("iridium_program WHERE name = 'app/b'") == 1);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_running_host_function_is_not_repeated_and_a_queued_one_does_not_start(bool isOfTenant)
    {
        int calls = 0;
        await using TestTenant tenant = await TestTenant.CreateAsync(host => host.Add("work", () =>
            {
                Interlocked.Increment(ref calls);
                return Released.Task;
            }));
        await tenant.SetLimitsAsync(new() { MaxConcurrentHostCalls = 1 });
        const string Source = """
            import asyncio, host, iridium
            async def go():
                await asyncio.gather(iridium.call(host.work), iridium.call(host.work))
                host.work()
                return "done"
            """;
        ProgramHandle app = await tenant.DeployAsync("app", Source);
        var tenants = new IridiumTenants(tenant.Client.Context);
        DeploymentHandle handle = tenant.Client.GetDeploymentHandle("app");
        CallId call = await app.SendAsync("go", []);
        await Until(() => calls == 1);

        await (isOfTenant ? tenants.SuspendAsync(tenant.Client.Tenant) : handle.SetStateAsync(DeploymentState.Paused));
        Released.SetResult();
        await Until(app, now => now.Node is null);
        Assert.Equal(1, calls);

        await (
            isOfTenant ? tenants.UnsuspendAsync(tenant.Client.Tenant) : handle.SetStateAsync(DeploymentState.Active)
        );
        Assert.Equal("done", await tenant.Client.GetResultAsync<string>(call));
        Assert.Equal(3, calls);
    }

    /// <summary>Each node that notices a rewind gives the store a random revision.</summary>
    [Fact]
    public async Task A_change_is_confirmed_although_a_lower_revision_has_replaced_its_own()
    {
        await StartNodeAsync();
        await DeployAsync("app", Sync);
        await Client.GetDeploymentHandle("app").SetStateAsync(DeploymentState.Paused);
        long replaced = Database.Scalar("SELECT revision FROM iridium_store") + 1000;

        Assert.True(await Host.Services.Session.Store!.Leases.IsAppliedAsync(replaced));
    }

    [Fact]
    public async Task Disabling_ends_instances_without_their_code_and_keeps_the_history()
    {
        await StartNodeAsync();
        ProgramHandle app = await DeployAsync("app", Reminder);
        ProgramHandle other = await DeployAsync("other", "def go(): return instance('app').add()");
        await app.Call("add");
        await PublishAsync("set");
        await RunsAsync(RunStatus.Waiting, 1);
        await App.SetStateAsync(DeploymentState.Paused);
        await PublishAsync("go", "queued", "a");

        await App.SetStateAsync(DeploymentState.Disabled);

        Assert.Equal((0, 0), (Alive(), Database.Count("iridium_inbox")));
        IReadOnlyList<ListedRun> cancelled = await Client.Runs.ListAsync(new(9, Status: RunStatus.Cancelled), default);
        Assert.Equal(
            [DeploymentStates.WasDisabled, DeploymentStates.WasDisabled],
            cancelled.Select(one => one.Run.Outcome)
        );
        Assert.Equal("waiting\n", (await app.ReadOutputAsync().FirstAsync()).Text);
        Assert.Empty((await Client.PublishAsync(new IridiumEvent("go", "missed") { Subject = "a" })).Deployments);
        await Assert.ThrowsAsync<ProgramSuspendedException>(() => Client.GetProgram("app", "new").Call("add"));
        await Assert.ThrowsAsync<ProgramSuspendedException>(() => App.StartRedeliveryAsync(new() { Subject = "a" }));
        Assert.Contains("'app' is disabled", (await Assert.ThrowsAnyAsync<Exception>(() => other.Call("go"))).Message);
        Assert.Empty((await Host.Cluster.VerifyStoreAsync()).Findings);

        await App.SetStateAsync(DeploymentState.Active);
        Assert.Equal(1, await app.Call<int>("add"));
        await App.StartRedeliveryAsync(new() { Subject = "a" });
        await NotesAsync("queued", "missed");
    }

    [Fact]
    public async Task Disabling_ends_the_alert_for_failed_handlers_and_a_redelivery_catches_up_on_them()
    {
        await DeployAsync("app", $"{Sync}\n@on('sync')\ndef plain(event): 1 // 0");
        await PublishAsync("sync", "bad", "a");
        await RunsAsync(RunStatus.Failed, 2);
        await Until(async () => await Client.ListEventsAsync(new() { Type = EventNames.Failing }).AnyAsync());

        await App.SetStateAsync(DeploymentState.Disabled);

        Assert.Equal(2, await Client.ListRunsAsync(new() { Status = RunStatus.Cancelled }).CountAsync());
        await Until(async () => await Client.ListEventsAsync(new() { Type = EventNames.Recovered }).AnyAsync());
        await App.SetStateAsync(DeploymentState.Active);
        Assert.Equal(0, (await App.PreviewRedeliveryAsync(new() { Subject = "a" })).Count);
        await StartAnewAsync();
        await RunsAsync(RunStatus.Retried, 2);
    }

    [Theory]
    [InlineData(DeploymentState.Paused)]
    [InlineData(DeploymentState.Disabled)]
    public async Task The_state_moves_with_its_tenant_and_is_deleted_with_its_deployment(DeploymentState state)
    {
        await StartNodeAsync();
        await (await DeployAsync("app", Reminder)).Call("add");
        await App.SetStateAsync(state);
        IridiumClient target = Client.ForTenant("target");

        await target.ImportAsync(await Client.ExportAsync(new ExportOptions { Move = true }));
        await target.ResumeImportedAsync();

        await Assert.ThrowsAsync<ProgramSuspendedException>(() => App.SetStateAsync(DeploymentState.Active));
        Assert.Equal(state, (await target.GetDeploymentAsync("app"))!.State);
        await Assert.ThrowsAsync<ProgramSuspendedException>(() => target.GetProgram("app").Call("add"));
        await target.StartDeleteDeploymentAsync("app");
        Assert.Equal(1, await (await DeployAsync("app", Reminder, "target")).Call<int>("add"));
    }
}
