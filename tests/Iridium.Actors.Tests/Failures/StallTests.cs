using Iridium.Actors.Engine.Node;
using Iridium.Actors.Features.Deployments;
using Iridium.Actors.Tests.Events;
using Microsoft.Extensions.Time.Testing;
using static Iridium.Tests.TestNode;

namespace Iridium.Actors.Tests.Failures;

public sealed class StallTests : EventTest
{
    private const string Sleeper = "@on(every=60)\nasync def sync(event): await asyncio.sleep(10**7)";

    private FakeTimeProvider _time = null!;

    private DeploymentHandle App => Client.GetDeploymentHandle("app");

    [Fact]
    public async Task A_queued_run_stalls_its_deployment_once_and_a_deploy_does_not_forget_that()
    {
        await BlockAsync("slow", "still handling");
        Assert.Equal("", await PassAsync(minutes: 14));
        Assert.Equal("stalled", await PassAsync(minutes: 1));
        Assert.Contains("sync() is still handling the previous event", await ReasonOfStallAsync());
        await ForceAsync(Sync + "\nchanged = True");
        Assert.Equal("stalled", await PassAsync(minutes: 60));

        await Client.DiscardEventsAsync(new() { Deployment = "app" });

        Assert.Equal("stalled recovered", await PassAsync(minutes: 0));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task The_time_in_a_pause_does_not_count(bool isOfTenant)
    {
        await BlockAsync("slow", "still handling");
        await SetPausedAsync(true);
        Assert.Equal("", await PassAsync(minutes: 60));
        await SetPausedAsync(false);
        Assert.Equal("", await PassAsync(minutes: 14));
        Assert.Equal("stalled", await PassAsync(minutes: 1));

        await SetPausedAsync(true);
        await SetPausedAsync(false);

        Assert.Equal("stalled", await PassAsync(minutes: 1));

        Task SetPausedAsync(bool isPaused) =>
            !isOfTenant ? App.SetStateAsync(isPaused ? DeploymentState.Paused : DeploymentState.Active)
            : isPaused ? Host.Tenants.SuspendAsync(Client.Tenant)
            : Host.Tenants.UnsuspendAsync(Client.Tenant);
    }

    [Fact]
    public async Task A_deployment_that_is_failing_and_stalled_recovers_once()
    {
        ProgramHandle app = await BlockAsync("bad", "has failed");
        Assert.Equal("failing", await PassAsync(minutes: 0));
        Assert.Equal("failing stalled", await PassAsync(minutes: 15));

        await App.SetStateAsync(DeploymentState.Paused);
        await app.DismissFailuresAsync();
        Assert.Equal("failing stalled", await PassAsync(minutes: 0));
        await App.SetStateAsync(DeploymentState.Active);
        await RunsAsync(RunStatus.Succeeded, 1);

        Assert.Equal("failing stalled recovered", await PassAsync(minutes: 0));
    }

    [Fact]
    public async Task The_reason_has_no_message_of_an_error()
    {
        _time = await RestartWithClockAsync();
        await ForceAsync(HandlerOf("go", ", per='subject'") + "raise ValueError('private')");
        await PublishAsync("go", subject: "private");
        await ReasonAsync("private");

        await PassAsync(minutes: 15);

        Assert.EndsWith("its top-level code has failed.", await ReasonOfStallAsync());
    }

    [Fact]
    public async Task Three_skips_stall_a_schedule_and_the_plan_names_the_run_that_blocks_it()
    {
        _time = await RestartWithClockAsync();
        await DeployAsync("app", Sleeper);
        await PassAsync(minutes: 1);
        await RunsAsync(RunStatus.Waiting, 1);
        await PassAsync(minutes: 1);
        Assert.Equal("", await PassAsync(minutes: 1));
        Assert.Equal("stalled", await PassAsync(minutes: 1));
        Assert.Contains("sync() has been skipped 3 times", await ReasonOfStallAsync());
        string program = (await Client.Runs.ListAsync(new(1, Status: RunStatus.Waiting), default))[0].Program;

        DeploymentPlan plan = await App.PlanAsync(new(Prelude + Sleeper.Replace("def sync", "def renamed"), "app.py"));
        Assert.Contains(plan.Items, item => item.Text.Contains("schedule of renamed()") && item.Text.Contains(program));
        await Client.GetProgram(ProgramId.Parse(Client.Tenant, program)).TerminateAsync();

        Assert.Equal("stalled recovered", await PassAsync(minutes: 0));
        plan = await App.PlanAsync(new(Prelude + Sleeper + "\nchanged = True", "app.py"));
        Assert.DoesNotContain("blocks the schedule", plan.ToText());
    }

    /// <summary>Has an event wait behind one that a serial handler has got.</summary>
    private async Task<ProgramHandle> BlockAsync(string first, string reason)
    {
        _time = await RestartWithClockAsync();
        ProgramHandle app = await DeployAsync("app", Sync);
        await PublishAsync("sync", first);
        await PublishAsync("sync", "next");
        await Until(() => Notes.Contains($"begin {first}"));
        await Until(() => Database.Count($"iridium_inbox WHERE reason LIKE '%{reason}%'") > 0);
        return app;
    }

    /// <returns>The last word of each health event's type.</returns>
    private async Task<string> PassAsync(int minutes)
    {
        _time.Advance(TimeSpan.FromMinutes(minutes));
        NodeServices node = Client.Context.Node.Current!;
        var store = node.Session.Store!;
        await node.Schedules.PublishDueAsync(store);
        while (
            await store.Database.FindAsync(ProgramId.DefaultTenant, store.Health.Sweepable(node.Clock.Now), _ => true)
        )
            await store.Health.SweepAsync(node.Clock.Now);
        await Task.WhenAll(store.Stalls.SweepAsync(node.Clock.Now), store.Stalls.SweepAsync(node.Clock.Now));
        List<LoggedEvent> log = await Client
            .ListEventsAsync()
            .Where(one => one is { Source: "/iridium", Type: not HealthEvent.Enabled })
            .ToListAsync();
        return string.Join(' ', log.Select(one => one.Type.Split('.')[^1]));
    }

    private async Task<string> ReasonOfStallAsync() =>
        (await Client.ListEventsAsync(new() { Type = HealthEvent.Stalled }).SingleAsync())
            .Data!.Value.GetProperty("reason")
            .GetString()!;
}
