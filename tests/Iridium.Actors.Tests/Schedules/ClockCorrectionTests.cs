using Iridium.Actors.Tests.Events;
using Microsoft.Extensions.Time.Testing;
using static Iridium.Tests.TestNode;

namespace Iridium.Actors.Tests.Schedules;

/// <summary>A node has run with a clock that was 30 days ahead, and the next one has the right time.</summary>
public sealed class ClockCorrectionTests : EventTest
{
    private static readonly TimeSpan Error = TimeSpan.FromDays(30);

    private readonly FakeTimeProvider _right = new(DateTimeOffset.FromUnixTimeSeconds(1_900_000_800));

    private DateTimeOffset Now => _right.GetUtcNow();

    [Theory]
    [InlineData("every=3600", false)]
    [InlineData("cron='0 * * * *'", false)]
    [InlineData("every=3600", true)]
    public async Task A_schedule_returns_to_the_present(string times, bool isPaused)
    {
        await StartAheadAsync();
        await DeployAsync("app", $"@on({times})\ndef tick(event): note('tick')");
        if (isPaused)
            await Client.GetDeploymentHandle("app").SetStateAsync(DeploymentState.Paused);

        await CorrectAsync();
        if (isPaused)
            await Client.GetDeploymentHandle("app").SetStateAsync(DeploymentState.Active);

        _right.Advance(TimeSpan.FromHours(1));
        await NotesAsync("tick");
    }

    [Fact]
    public async Task The_timers_of_a_program_that_nobody_calls_return_to_the_present()
    {
        await StartAheadAsync();
        ProgramHandle app = await DeployAsync(
            "app",
            """
            from iridium import schedule
            def tick(): note("tick")
            # The clock can advance while a tick is still in note(), and the default would then skip the next one.
            def begin(): schedule(tick, cron="0 * * * *", overlap="queue")
            """
        );
        await app.Call("begin");

        await CorrectAsync();
        await Until(Client.GetProgram("app"), described =>
            described.NextWakeUp > Now && described.NextWakeUp <= Now.AddHours(1)
        );
        // What the program has learned of the step must outlast its activation.
        await StartNodeAsync(faults: null, _right);

        for (int hour = 0; hour < 2; hour++)
        {
            _right.Advance(TimeSpan.FromHours(1));
            await NotesAsync("tick");
        }
    }

    [Fact]
    public async Task An_event_that_was_postponed_is_tried_again()
    {
        await StartAheadAsync();
        await DeployAsync("app", HandlerOf("go", ""));
        await Client.GetDeploymentHandle("app").SetStateAsync(DeploymentState.Paused);
        await PublishAsync("go", 1);
        await ReasonAsync("paused");

        await CorrectAsync($"UPDATE iridium_inbox SET due_at = {Never}, revision = 1000");

        Assert.Equal(0, Database.Count($"iridium_inbox WHERE due_at = {Never}"));
    }

    private Task StartAheadAsync() => StartNodeAsync(faults: null, new FakeTimeProvider(Now + Error));

    /// <remarks>No test can move the database's clock, so this writes what a renewal would have noted.</remarks>
    private async Task CorrectAsync(string? alsoStored = null)
    {
        await StartNodeAsync(faults: null, _right);
        Assert.Equal(1, Database.Count("iridium_store WHERE clock_at IS NOT NULL"));
        if (alsoStored is not null)
            Database.Execute(alsoStored);
        Database.Execute($"UPDATE iridium_store SET clock_at = {TestStore.Time(DateTimeOffset.UtcNow + Error)}");
        await Until(() => Host.Log.Any(line => line.Contains("clock has been set back")));
    }
}
