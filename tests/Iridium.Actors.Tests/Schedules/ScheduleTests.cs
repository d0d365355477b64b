using Iridium.Actors.Engine.Node;
using Iridium.Actors.Features.Deployments;
using Iridium.Actors.Tests.Archives;
using Iridium.Actors.Tests.Events;
using Microsoft.Extensions.Time.Testing;
using static Iridium.Tests.TestNode;

namespace Iridium.Actors.Tests.Schedules;

public sealed class ScheduleTests : EventTest
{
    private FakeTimeProvider _time = null!;
    private DateTimeOffset _start;

    private DeploymentHandle App => Client.GetDeploymentHandle("app");

    [Fact]
    public async Task A_schedule_starts_at_the_deploy_and_keeps_its_times_through_a_rename_and_a_rollback()
    {
        await BeginAsync(Hourly("tick") + "@on('*')\ndef anything(event): note('anything')");
        Deployment first = (await Client.GetDeploymentAsync("app"))!;
        Assert.Equal(new DeploymentTrigger { Handler = "tick", Every = TimeSpan.FromHours(1) }, first.Triggers[0]);
        _time.Advance(TimeSpan.FromMinutes(90));
        await NotesAsync("tick");
        await RunsAsync(RunStatus.Succeeded, 1);

        await DeployAsync("app", Hourly("tock"));
        await PassAsync(minutes: 40);
        await NotesAsync("tock");

        Assert.Equal(_start.AddHours(3), (await App.RollbackAsync()).NextOccurrence);
        await DeployAsync("app", "");
        await PassAsync(minutes: 600);
        Assert.Equal([60, 120], await MinutesAsync(Client));
    }

    [Theory]
    [InlineData(DeploymentState.Paused, new[] { 60, 240 })]
    [InlineData(DeploymentState.Disabled, new[] { 260 })]
    public async Task What_a_pause_has_missed_runs_once_and_disabling_starts_anew(DeploymentState state, int[] expected)
    {
        await BeginAsync(Hourly("tick"));
        await App.SetStateAsync(state);
        await PassAsync(minutes: 200);
        Assert.Empty(await MinutesAsync(Client));

        await App.SetStateAsync(DeploymentState.Active);
        await PassAsync(minutes: 0);
        await PassAsync(minutes: 60);

        Assert.Equal(expected, await MinutesAsync(Client));
    }

    [Fact]
    public async Task An_occurrence_is_skipped_for_good_while_the_previous_one_runs_under_any_name()
    {
        await BeginAsync("@on(every=3600)\nasync def slow(event): await asyncio.sleep(5000)");
        await PassAsync(minutes: 60);
        await RunsAsync(RunStatus.Waiting, 1);
        await Client.DeployAsync("app", Source(Prelude + Hourly("quick"), "app.py"), new() { SkipPlan = true });

        await PassAsync(minutes: 60);
        await RunsAsync(RunStatus.Skipped, 1);
        await PassAsync(minutes: 30);
        await RunsAsync(RunStatus.Succeeded, 1);
        await PassAsync(minutes: 30);

        await NotesAsync("quick");
        Assert.Equal(0, (await App.PreviewRedeliveryAsync(new() { Since = _start })).Count);
    }

    [Fact]
    public async Task A_waiting_occurrence_follows_its_renamed_function_and_reaches_no_other()
    {
        await BeginAsync("");
        string broken = $"{Prelude}1 // 0\n{Hourly("tick")}{Hourly("removed")}{Hourly("kept")}";
        await Client.DeployAsync("app", Source(broken, "app.py"), new() { SkipPlan = true });
        await PassAsync(minutes: 60);
        await ReasonAsync("ZeroDivisionError");

        await DeployAsync("app", Hourly("kept") + Hourly("tock"));

        await Until(async () => await App.CountUnfinishedRunsAsync() == 0);
        Assert.Equal(["kept", "tock"], Notes.Order());
    }

    [Theory]
    [InlineData("@on(every=86400)")]
    [InlineData("@on('iridium.*')")]
    public async Task The_failed_occurrence_of_a_removed_schedule_reaches_no_other_handler(string decorator)
    {
        string other = $"{decorator}\ndef bill(event): note('bill')\n";
        await FailOnceAsync(other);

        await DeployAsync("app", other);

        Assert.Equal(0, (await App.PreviewRedeliveryAsync(new() { Since = _start, Again = true })).Count);
    }

    [Fact]
    public async Task A_failed_occurrence_starts_anew_in_its_renamed_function()
    {
        const string Other = "@on(every=86400)\ndef bill(event): note('bill')\n";
        await FailOnceAsync(Other);
        await DeployAsync("app", Other + Hourly("tick"));
        await PassAsync(minutes: 60);
        await NotesAsync("tick");
        await DeployAsync("app", Other + Hourly("tock"));

        await StartAnewAsync();

        await NotesAsync("tock");
    }

    [Fact]
    public async Task An_occurrence_during_a_move_runs_only_at_the_destination()
    {
        await BeginAsync(Hourly("tick"));
        IridiumClient target = Client.ForTenant("target");
        await target.ImportAsync(await Client.ExportAsync(new ExportOptions { Move = true }));
        await PassAsync(minutes: 70);
        Assert.Equal(0, Database.Count("iridium_event WHERE type = 'iridium.schedule'"));

        await target.ResumeImportedAsync();

        await NotesAsync("tick");
        Assert.Equal([60], await MinutesAsync(target));
        Assert.Empty(await MinutesAsync(Client));
    }

    [Fact]
    public async Task The_schedules_of_a_full_tenant_wait()
    {
        await BeginAsync(Hourly("tick"));
        await Host.Tenants.SetLimitsAsync(Client.Tenant, new() { MaxStoredBytes = 100 });
        await PassAsync(minutes: 200);
        await Until(() => Host.Log.Any(line => line.Contains("wait for room") && line.Contains("MaxStoredBytes")));
        Assert.Empty(await MinutesAsync(Client));

        Assert.Empty(
            await Client.Context.Node.Current!.Session.Store!.Schedules.ListDueAsync(_time.GetUtcNow(), null, 1)
        );

        await Host.Tenants.SetLimitsAsync(Client.Tenant, new());
        await PassAsync(minutes: 1);

        Assert.Equal([60], await MinutesAsync(Client));
    }

    [Fact]
    public async Task A_deploy_that_changes_the_times_keeps_the_occurrence_that_a_pause_holds()
    {
        await BeginAsync(Hourly("tick"));
        await App.SetStateAsync(DeploymentState.Paused);
        await PassAsync(minutes: 70);
        await DeployAsync("app", Hourly("tick").Replace("3600", "7200"));

        await App.SetStateAsync(DeploymentState.Active);
        await PassAsync(minutes: 0);

        Assert.Equal([60], await MinutesAsync(Client));
    }

    [Fact]
    public async Task Many_schedules_that_are_due_at_once_take_several_transactions_and_each_occurs_once()
    {
        await BeginAsync(string.Concat(Enumerable.Range(0, 40).Select(number => Hourly($"tick{number}"))));
        await App.SetStateAsync(DeploymentState.Paused);
        await PassAsync(minutes: 60);
        var faults = new FaultyStore();
        await StartNodeAsync(faults, _time);
        SortedSet<long> counts = [];
        faults.After = operation =>
            Task.FromResult(
                operation.Name == "publish"
                    && counts.Add(Database.Count("iridium_event WHERE type = 'iridium.schedule'"))
            );

        await App.SetStateAsync(DeploymentState.Active);

        await Until(() => Notes.Count == 40 && counts.Count == 3);
        Assert.Equal([16, 32, 40], counts);
        Assert.Equal(40, Notes.Distinct().Count());
    }

    [Fact]
    public async Task A_tenant_whose_occurrences_wait_for_the_store_holds_up_no_later_one_of_another()
    {
        var faults = new FaultyStore();
        _time = new FakeTimeProvider(DateTimeOffset.UtcNow);
        await StartNodeAsync(faults, _time);
        await DeployAsync("app", Hourly("slow"), "slow");
        await DeployAsync("app", Hourly("tick").Replace("3600", "7200"));
        int publications = 0;
        faults.Before = operation =>
            operation.Name == "publish" && Interlocked.Increment(ref publications) == 1
                ? Released.Task
                : Task.CompletedTask;
        _time.Advance(TimeSpan.FromMinutes(61));
        await Until(() => publications == 1);

        _time.Advance(TimeSpan.FromMinutes(60));

        await NotesAsync("tick");
    }

    private static string Hourly(string name) => $"@on(every=3600)\ndef {name}(event): note('{name}')\n";

    private async Task BeginAsync(string source)
    {
        _time = await RestartWithClockAsync();
        _start = _time.GetUtcNow();
        await DeployAsync("app", source);
    }

    /// <summary>Moves the clock, and publishes what is due as two nodes would at once.</summary>
    private Task PassAsync(int minutes)
    {
        _time.Advance(TimeSpan.FromMinutes(minutes));
        NodeServices node = Client.Context.Node.Current!;
        return Task.WhenAll(Enumerable.Range(0, 2).Select(_ => node.Schedules.PublishDueAsync(node.Session.Store!)));
    }

    /// <summary>Returns the instance in which an hourly schedule has failed.</summary>
    private async Task<ProgramHandle> FailOnceAsync(string otherHandlers)
    {
        await BeginAsync($"{otherHandlers}@on(every=3600)\ndef clean_up(event): 1 // 0");
        await PassAsync(minutes: 60);
        await RunsAsync(RunStatus.Failed, 1);
        var failed = await Client.Runs.ListAsync(new(1, Status: RunStatus.Failed), default);
        return Client.GetProgram(ProgramId.Parse(Client.Tenant, failed[0].Program));
    }

    private async Task<List<int>> MinutesAsync(IridiumClient client) =>
        await client
            .ListEventsAsync(new() { Type = EventNames.ScheduleType })
            .Select(logged => (int)Math.Round((logged.Time - _start).TotalMinutes))
            .ToListAsync();
}
