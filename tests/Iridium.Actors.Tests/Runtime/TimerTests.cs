using System.Globalization;
using Iridium.Palladium;
using Microsoft.Extensions.Time.Testing;

namespace Iridium.Actors.Tests.Runtime;

/// <summary>Timers and schedules, in the virtual time of a <see cref="TimeProvider"/>.</summary>
[Trait("Category", "Core")]
public sealed class TimerTests : IDisposable
{
    private const string Source = """
        import time
        from datetime import datetime, timedelta, timezone
        from iridium import schedule, send
        fired, timers = [], {}
        def note(name): fired.append(name)
        def plan():
            timers["at"] = send(note, "at", at=datetime.now(timezone.utc) + timedelta(hours=2))
            timers["after"] = send(note, "after", after=timedelta(hours=1))
            timers["never"] = send(note, "never", after=60)
            timers["daily"] = schedule(note, "daily", cron="0 9 * * *", tz="Europe/Berlin")
        def cancel(name): return timers[name].cancel()
        def overtake():
            timer = send(note, "overtaken", after=1)
            time.sleep(60)
            return timer.cancel()
        def later(**when): send(note, "", **when)
        def nan(): later(after=float("nan"))
        def both(): later(after=1, at=datetime.now())
        def recur(cron, tz): schedule(note, "", cron=cron, tz=tz)
        """;

    private readonly TestStore _store = new();
    private readonly FakeTimeProvider _time = new(new DateTimeOffset(DateTime.UtcNow.Date.AddDays(1).AddHours(12)));

    public void Dispose() => _store.Dispose();

    [Fact]
    public async Task Timers_survive_a_crash_can_be_cancelled_and_missed_occurrences_run_once()
    {
        await using (TestNode first = await TestNode.StartAsync(_store.Location, time: _time))
        {
            ProgramHandle planned = await first.DeployAsync("timers", Source);
            await planned.Call("plan");
            Assert.True(await planned.Call<bool>("cancel", "never"));
            await first.CrashAsync();
        }
        _store.ExpireLeases();
        _time.Advance(TimeSpan.FromDays(5));
        await using TestNode node = await TestNode.StartAsync(_store.Location, time: _time);
        ProgramHandle timers = node.Client.GetProgram("timers");

        Assert.False(await timers.Call<bool>("cancel", "at"));
        Assert.Equal("after at daily", await timers.QueryAsync<string>("' '.join(fired)"));
        _time.Advance(TimeSpan.FromDays(1));
        await TestNode.Until(async () => await timers.QueryAsync<int>("len(fired)") == 4);
        Assert.True(await timers.Call<bool>("cancel", "daily"));

        CallId overtake = await timers.SendAsync("overtake", []);
        await timers.QueryAsync<int>("0");
        _time.Advance(TimeSpan.FromDays(3));
        Assert.True(await node.Client.GetResultAsync<bool>(overtake));
        Assert.Equal("after at daily daily", await timers.QueryAsync<string>("' '.join(fired)"));
    }

    [Fact]
    public async Task Invalid_times_are_rejected()
    {
        await using TestTenant tenant = await TestTenant.CreateAsync();
        ProgramHandle timers = await tenant.DeployAsync("timers", Source);
        foreach (
            (Func<Task> call, string text) in new (Func<Task>, string)[]
            {
                (
                    () =>
                        timers.CallAsync<object>(
                            "later",
                            [],
                            new() { NamedArguments = new Dictionary<string, object?> { ["after"] = -1 } }
                        ),
                    "not negative"
                ),
                (() => timers.Call("nan"), "finite"),
                (() => timers.Call("both"), "not both"),
                (() => timers.Call("recur", "61 * * * *", "UTC"), "the minute must be from 0 to 59, and not 61"),
                (() => timers.Call("recur", "", "UTC"), "is invalid"),
                (() => timers.Call("recur", "0 0 30 2 *", "UTC"), "never occurs"),
                (() => timers.Call("recur", "* * * * *", "Mars"), "no time zone"),
            }
        )
        {
            Assert.Contains(
                text,
                (await Assert.ThrowsAsync<UncaughtException>(call)).Message,
                StringComparison.Ordinal
            );
        }
    }

    [Theory]
    [InlineData("0 9 * * 1-5", "2026-03-27T08:00Z", "2026-03-30T07:00Z")]
    [InlineData("30 2 * * *", "2026-03-28T01:30Z", "2026-03-29T01:00Z")]
    [InlineData("30 2 * * *", "2026-10-25T00:30Z", "2026-10-26T01:30Z")]
    [InlineData("30 * * * *", "2026-10-25T00:30Z", "2026-10-25T01:30Z")]
    [InlineData("*/2 * * * * *", "2026-01-01T00:00:00.5Z", "2026-01-01T00:00:02Z")]
    public void Cron_follows_changes_of_the_clocks(string expression, string after, string expected) =>
        Assert.Equal(
            DateTimeOffset.Parse(expected, CultureInfo.InvariantCulture),
            new Recurrence { Expression = expression, Zone = "Europe/Berlin" }.Times.Next(
                DateTimeOffset.Parse(after, CultureInfo.InvariantCulture)
            )
        );

    [Theory]
    [InlineData("0 9 13 * 5", "2030-01-01T00:00Z", "2030-01-04T09:00Z")]
    [InlineData("0 9 13 * 5", "2030-01-12T00:00Z", "2030-01-13T09:00Z")]
    [InlineData("0 0 9 31 2 MON", "2030-01-01T00:00Z", "2030-02-04T09:00Z")]
    [InlineData("0 9 * * 5", "2030-01-12T00:00Z", "2030-01-18T09:00Z")]
    [InlineData("0 9 */1 * 5", "2030-01-12T00:00Z", "2030-01-18T09:00Z")]
    [InlineData("0 9 */2 * 5", "2030-01-12T00:00Z", "2030-01-25T09:00Z")]
    [InlineData("0 9 20 * */1", "2030-01-12T00:00Z", "2030-01-20T09:00Z")]
    public void Either_the_day_or_the_weekday_matches(string expression, string after, string expected) =>
        Assert.Equal(
            DateTimeOffset.Parse(expected, CultureInfo.InvariantCulture),
            new Recurrence { Expression = expression, Zone = "UTC" }.Times.Next(
                DateTimeOffset.Parse(after, CultureInfo.InvariantCulture)
            )
        );
}
