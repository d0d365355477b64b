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

    private TestSender SenderTo(string name) => new(Client.Tenant, name, Client.Context, CancellationToken.None);
}
