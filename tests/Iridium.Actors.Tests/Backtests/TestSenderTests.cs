using Iridium.Actors.Features.Backtests;
using Iridium.Actors.Tests.Events;
using Microsoft.Extensions.Time.Testing;

namespace Iridium.Actors.Tests.Backtests;

public sealed class TestSenderTests : EventTest
{
    private const string Ticks = """
        count = 0
        @on(every=86400, per="subject")
        def tick(event):
            global count
            count += 1
            note(f"tick {count}")
        @on("iridium.*")
        def other(event): note("wrong")
        """;

    [Fact]
    public async Task A_sample_or_a_copy_goes_to_one_deployment_under_a_new_id()
    {
        await StartNodeAsync();
        await Client.PublishAsync(new IridiumEvent("go", "real") { Id = "1", Subject = "s" });
        await DeployAsync(
            "a",
            HandlerOf("a", "") + "@on('priced')\ndef priced(event): note(f'{event.data.unit_price}')"
        );
        await DeployAsync("b", HandlerOf("b", ""));

        string copy = await SenderTo("a").SendCopyAsync((await FindAsync("1")).Number);
        await NotesAsync("a real");
        await SenderTo("a").SendSampleAsync("priced");
        await NotesAsync("100");
        await SenderTo("b").SendSampleAsync("go");
        await SenderTo("b").SendSampleAsync("go");
        await NotesAsync("b {}", "b {}");

        LoggedEvent sent = await FindAsync(copy);
        Assert.Equal(("a", "s"), (sent.Deployment, sent.Subject));
        await Assert.ThrowsAsync<ArgumentException>(() => SenderTo("b").SendCopyAsync(sent.Number));
        await Assert.ThrowsAsync<ArgumentException>(() => SenderTo("b").SendSampleAsync("priced"));
        await Client.GetDeploymentHandle("b").SetStateAsync(DeploymentState.Disabled);
        await Assert.ThrowsAsync<ArgumentException>(() => SenderTo("b").SendSampleAsync("go"));

        ValueTask<LoggedEvent> FindAsync(string id) => Client.ListEventsAsync(new() { Id = id }).SingleAsync();
    }

    [Fact]
    public async Task A_function_that_is_run_now_keeps_its_schedule_and_is_run_in_a_backtest()
    {
        await DeployAsync("app", Ticks);
        DateTimeOffset? next = (await Client.GetDeploymentAsync("app"))!.NextOccurrence;

        await SenderTo("app").RunNowAsync("tick");
        await RunsAsync(RunStatus.Succeeded, 1);
        await SenderTo("app").RunNowAsync("tick");

        await NotesAsync("tick 1", "tick 2");
        await RunsAsync(RunStatus.Succeeded, 2);
        Assert.Equal(next, (await Client.GetDeploymentAsync("app"))!.NextOccurrence);
        await Assert.ThrowsAsync<ArgumentException>(() => SenderTo("app").RunNowAsync("other"));
        var draft = new ProgramSource(Prelude + Ticks.Replace("+= 1", "+= 2"), "app.py");
        Assert.Equal(2, (await Client.GetDeploymentHandle("app").PlanAsync(draft)).Backtest!.Draft.Runs);
    }

    [Fact]
    public async Task A_function_that_is_run_now_overlaps_only_if_its_schedule_allows_that()
    {
        FakeTimeProvider time = await RestartWithClockAsync();
        await DeployAsync(
            "app",
            """
            @on(every=5)
            async def alone(event): await until(lambda: False)
            @on(every=86400, overlap="allow")
            async def together(event): await until(lambda: False)
            """
        );

        await SenderTo("app").RunNowAsync("together");
        await SenderTo("app").RunNowAsync("together");
        await SenderTo("app").RunNowAsync("alone");

        await Assert.ThrowsAsync<ArgumentException>(() => SenderTo("app").RunNowAsync("alone"));
        time.Advance(TimeSpan.FromSeconds(5));
        await RunsAsync(RunStatus.Skipped, 1);
        Assert.Equal(4, await Client.ListRunsAsync().CountAsync());
    }

    [Fact]
    public async Task Of_two_simultaneous_runs_that_must_not_overlap_one_is_refused()
    {
        FaultyStore faults = await RestartWithFaultsAsync();
        await DeployAsync("app", "@on(every=86400)\nasync def alone(event): await until(lambda: False)");
        var held = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        faults.After = HoldFirstPublication(held);
        Task first = SenderTo("app").RunNowAsync("alone");
        await held.Task;

        await Assert.ThrowsAsync<ArgumentException>(() => SenderTo("app").RunNowAsync("alone"));

        Released.SetResult();
        await first;
        await RunsAsync(RunStatus.Waiting, 1);
    }

    [Fact]
    public async Task An_event_that_is_erased_while_it_is_copied_does_not_come_back()
    {
        FaultyStore faults = await RestartWithFaultsAsync();
        await PublishAsync("go", "secret", "ada");
        await DeployAsync("app", HandlerOf("go", ""));
        long number = (await ListPublishedAsync().SingleAsync()).Number;
        var held = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        faults.Before = HoldFirstPublication(held);
        Task copy = SenderTo("app").SendCopyAsync(number);
        await held.Task;

        await Client.EraseSubjectAsync("ada");
        Released.SetResult();

        await Assert.ThrowsAsync<ArgumentException>(() => copy);
        Assert.Empty(await ListPublishedAsync().ToArrayAsync());
    }

    [Fact]
    public async Task A_full_or_moved_tenant_gets_no_test()
    {
        await DeployAsync("app", HandlerOf("go", ""));
        await Client.ExportAsync(Stream.Null, new ExportOptions { Move = true });
        await Assert.ThrowsAsync<ProgramSuspendedException>(() => SenderTo("app").SendSampleAsync("go"));

        await StartNodeAsync();
        await DeployAsync("app", HandlerOf("go", ""));
        await Host.Tenants.SetLimitsAsync(Client.Tenant, new TenantLimits { MaxStoredBytes = 1 });
        await Assert.ThrowsAsync<QuotaExceededException>(() => SenderTo("app").SendSampleAsync("go"));
    }

    private Func<FaultyStore.Operation, Task> HoldFirstPublication(TaskCompletionSource held) =>
        operation => operation.Name == "publish" && held.TrySetResult() ? Released.Task : Task.CompletedTask;

    private TestSender SenderTo(string name) => new(Client.Tenant, name, Client.Context, CancellationToken.None);
}
