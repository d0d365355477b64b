using System.Globalization;
using Iridium.Actors.Engine.Store;
using Iridium.Actors.Tests.Archives;
using Iridium.Actors.Tests.Events;
using Microsoft.Extensions.Time.Testing;
using static Iridium.Actors.RunStatus;
using static Iridium.Tests.TestNode;

namespace Iridium.Actors.Tests.Runs;

/// <summary>The run of a timer waits for exactly as long as its timer can still fire.</summary>
public sealed class TimerRunTests : EventTest
{
    private const string Booking = """
        from iridium import schedule, timers

        @on("book", per="subject")
        def book(event): send(remind, "Ada", after=21 * 86400)

        @on("cancel", per="subject")
        def cancel(event): timers()[0].cancel()

        @on("close", per="subject")
        def close(event): end(me())

        def remind(name): note(name)

        """;

    private const string Grow = "def grow(): return [bytes(1 << 20) for _ in range(1 << 20)]";

    private ProgramStore Store => Host.Services.Session.Store!;

    private ProgramHandle Instance => Client.GetProgram("app", "9");

    [Theory]
    [InlineData("")]
    [InlineData(", per='subject'")]
    public async Task A_timer_is_one_run_from_the_commit_that_sets_it(string form)
    {
        FakeTimeProvider time = await RestartWithClockAsync();
        await DeployAsync("app", Booking.Replace("\"book\", per=\"subject\"", $"'book'{form}"));
        await PublishAsync("book", subject: "9");
        RunDescription handler = (await ExpectAsync("book", Succeeded))[0];

        RunDescription timer = await Client.ListRunsAsync(new() { Subject = "9", Status = Waiting }).SingleAsync();
        Assert.Equal(
            ("remind", "9", handler.Event, "book"),
            (timer.Function, timer.Subject, timer.Event, timer.EventType)
        );
        Assert.InRange((timer.WaitsUntil!.Value - handler.StartedAt).TotalDays, 20.99, 21.01);
        Assert.Equal(1, await Client.GetDeploymentHandle("app").CountUnfinishedRunsAsync());
        Assert.Empty(await Client.ListRunStepsAsync(timer.Number));
        RunStep step = Assert.Single(await Client.ListRunStepsAsync(handler.Number), one =>
            one.Kind == RunStepKind.Effect
        );
        Assert.Equal(timer.WaitsUntil, step.DueAt);
        Assert.StartsWith(
            $"Set a timer for {step.DueAt!.Value.ToString("d MMMM", CultureInfo.InvariantCulture)}",
            step.Text
        );

        await StartNodeAsync(faults: null, time);
        time.Advance(TimeSpan.FromDays(22));

        await NotesAsync("Ada");
        RunDescription fired = (await ExpectAsync("remind", Succeeded))[0];
        Assert.Equal((timer.Number, timer.Event, null), (fired.Number, fired.Event, fired.WaitsUntil));
        // It has started a day late, and says so.
        Assert.InRange((fired.StartedAt - handler.StartedAt).TotalDays, 21.99, 22.01);
    }

    [Theory]
    [InlineData("cancel", "cancel() has cancelled its timer")]
    [InlineData("close", "ended")]
    [InlineData("upgrade", "An upgrade has cancelled its timer")]
    [InlineData("disable", "disabled")]
    [InlineData("delete", "deleted")]
    [InlineData("terminate", "")]
    [InlineData("restore", "restored")]
    public async Task Whatever_removes_a_timer_cancels_its_run(string how, string reason)
    {
        await StartNodeAsync();
        await DeployAsync("app", Booking);
        await Instance.StartAsync();
        long before = Database.Count("iridium_journal");
        await PublishAsync("book", subject: "9");
        await ExpectAsync("remind", Waiting);
        const string Migration = "from iridium import migration\n@migration\ndef drop(old): timers()[0].cancel()";

        await (
            how switch
            {
                "upgrade" => UpgradeAsync(Booking + Migration),
                "disable" => Client.GetDeploymentHandle("app").SetStateAsync(DeploymentState.Disabled),
                "delete" => Instance.DeleteAsync(),
                "terminate" => Instance.TerminateAsync(),
                "restore" => Instance.RestoreAsync(RestorePoint.AtEntry(before)),
                _ => PublishAsync(how, subject: "9"),
            }
        );

        Assert.Contains(reason, (await ExpectAsync("remind", Cancelled))[0].Reason);
    }

    [Theory]
    [InlineData("restore")]
    [InlineData("undo")]
    [InlineData("retry")]
    [InlineData("import")]
    public async Task A_timer_that_still_fires_keeps_its_run(string how)
    {
        FakeTimeProvider time = await RestartWithClockAsync();
        string source = Booking.Replace("21 * 86400)", "21 * 86400); wait(); 1 / event.data");
        Released.SetResult();
        await DeployAsync("app", $"{source}def undone(): timers()[0].cancel(); note('undone'); grow()\n{Grow}");
        await PublishAsync("book", how == "retry" ? 0 : 1, "9");
        await ExpectAsync("book", how == "retry" ? RunStatus.Failed : Succeeded);

        switch (how)
        {
            case "restore":
                await Instance.RestoreAsync(RestorePoint.AtEntry(Database.Count("iridium_journal")));
                break;
            case "undo":
                await Assert.ThrowsAnyAsync<Exception>(() => Instance.Call("undone"));
                await NotesAsync("undone");
                break;
            case "retry":
                await ForceAsync(source.Replace("1 / ", ""));
                await Instance.RetryAsync();
                await ExpectAsync("book", Retried, Succeeded);
                break;
            default:
                using (var archive = new MemoryStream(await Client.ExportAsync(new ExportOptions())))
                    await Host.Tenants.ImportAsync("copy", archive);
                var copies = Client.ForTenant("copy").ListRunsAsync(new() { Subject = "9", Status = Waiting });
                Assert.True(
                    await copies.SingleAsync() is { WaitsUntil: not null, Event: not null, Function: "remind" }
                );
                break;
        }

        long number = (await ExpectAsync("remind", Waiting))[0].Number;
        time.Advance(TimeSpan.FromDays(22));
        await NotesAsync("Ada");
        Assert.Equal(number, (await ExpectAsync("remind", Succeeded))[0].Number);
    }

    [Fact]
    public async Task The_timer_of_a_call_that_is_undone_is_cancelled()
    {
        await DeployAsync("app", Booking.Replace("21 * 86400)", "21 * 86400); note('set'); grow()") + Grow);

        await PublishAsync("book", subject: "9");

        Assert.Contains("undone", (await ExpectAsync("remind", Cancelled))[0].Reason);
    }

    [Fact]
    public async Task A_retry_that_sets_another_time_replaces_the_run()
    {
        await DeployAsync("app", Booking.Replace("21 * 86400)", "86400); 1 / 0"));
        await PublishAsync("book", subject: "9");
        await ExpectAsync("book", RunStatus.Failed);
        await ForceAsync(Booking);

        await Instance.RetryAsync();

        RunDescription[] timers = await ExpectAsync("remind", Cancelled, Waiting);
        Assert.Equal(timers[0].Event, timers[1].Event);
    }

    [Theory]
    [InlineData("schedule(tick, every=3600)", "pass")]
    [InlineData("send(tick, after=3600)", "send(tick, after=3600)")]
    public async Task A_later_timer_keeps_the_subject_and_lets_the_event_expire(string first, string next)
    {
        FakeTimeProvider time = await RestartWithClockAsync();
        await DeployAsync("app", $"{Booking}@on('go', per='subject')\ndef go(event): {first}\ndef tick(): {next}");
        await PublishAsync("go", subject: "9");
        await ExpectAsync("tick", Waiting);

        time.Advance(TimeSpan.FromMinutes(90));

        RunDescription[] ticks = await ExpectAsync("tick", Succeeded, Waiting);
        Assert.Equal([("9", true), ("9", false)], ticks.Select(tick => (tick.Subject, tick.Event is not null)));
        await Store.Events.SweepAsync(time.GetUtcNow().AddDays(8));
        Assert.Equal(ticks[1], await Client.ListRunsAsync(new() { Subject = "9" }).SingleAsync());
        await Client.EraseSubjectAsync("9");
        Assert.Equal(0, Database.Count("iridium_run"));
    }

    [Fact]
    public async Task A_schedule_has_one_waiting_run_through_new_times_and_skipped_occurrences()
    {
        FakeTimeProvider time = await RestartWithClockAsync();
        const string Ticking = """
            @on("go", per="subject")
            def go(event): schedule(tick, every=event.data)
            async def tick(): note("tick"); await asyncio.Future()
            """;
        await DeployAsync("app", Booking + Ticking);
        foreach (int seconds in (int[])[60_000, 60_000, 3600])
            await PublishAsync("go", seconds, "9");
        await ExpectAsync("tick", Cancelled, Waiting);

        time.Advance(TimeSpan.FromMinutes(61));
        await NotesAsync("tick");
        await ExpectAsync("tick", Cancelled, Waiting, Waiting);
        time.Advance(TimeSpan.FromMinutes(61));

        await ExpectAsync("tick", Cancelled, Waiting, Skipped, Waiting);
    }

    [Theory]
    [InlineData("delete")]
    [InlineData("disable")]
    [InlineData("close")]
    public async Task A_successors_timer_for_the_same_date_has_a_run_of_its_own(string how)
    {
        await DeployAsync("app", Dated("send(remind, 'Ada', at=datetime(2099, 1, 1, tzinfo=UTC))"));
        await PublishAsync("go", subject: "9");
        await ExpectAsync("remind", Waiting);
        await (
            how switch
            {
                "delete" => Instance.DeleteAsync(),
                "disable" => Client.GetDeploymentHandle("app").SetStateAsync(DeploymentState.Disabled),
                _ => PublishAsync(how, subject: "9"),
            }
        );
        await ExpectAsync("remind", Cancelled);
        await Client.GetDeploymentHandle("app").SetStateAsync(DeploymentState.Active);

        await PublishAsync("go", subject: "9");

        RunDescription[] handlers = await ExpectAsync("go", Succeeded, Succeeded);
        RunDescription[] timers = await ExpectAsync("remind", Cancelled, Waiting);
        Assert.Equal(handlers.Select(run => run.Event), timers.Select(run => run.Event));
    }

    [Fact]
    public async Task A_schedule_that_gets_its_former_times_back_leaves_their_run_cancelled()
    {
        await DeployAsync("app", Dated("schedule(remind, 'Ada', cron=f'0 0 {event.data} 1 *')"));

        foreach (int day in (int[])[1, 2, 1])
            await PublishAsync("go", day, "9");

        RunDescription[] handlers = await ExpectAsync("go", Succeeded, Succeeded, Succeeded);
        RunDescription[] timers = await ExpectAsync("remind", Cancelled, Cancelled, Waiting);
        Assert.Equal(handlers.Select(run => run.Event), timers.Select(run => run.Event));
    }

    [Fact]
    public async Task A_schedule_that_a_restore_brings_back_gets_a_new_run()
    {
        FakeTimeProvider time = await RestartWithClockAsync();
        const string Ticking = "@on('go', per='subject')\ndef go(event): schedule(remind, 'Ada', every=event.data)";
        await DeployAsync("app", Booking + Ticking);
        await PublishAsync("go", 60_000, "9");
        await ExpectAsync("go", Succeeded);
        long before = Database.Count("iridium_journal");
        await PublishAsync("go", 3600, "9");
        await ExpectAsync("go", Succeeded, Succeeded);

        await Instance.RestoreAsync(RestorePoint.AtEntry(before));

        await ExpectAsync("remind", Cancelled, Cancelled, Waiting);
        time.Advance(TimeSpan.FromSeconds(70_000));
        await ExpectAsync("remind", Cancelled, Cancelled, Succeeded, Waiting);
    }

    [Fact, Trait("Category", "Long")]
    public async Task A_restore_brings_back_more_schedules_than_fit_in_a_transaction()
    {
        const int Count = 15_000;
        await RestartWithClockAsync();
        await DeployAsync(
            "app",
            Booking + $"def go(every):\n    for i in range({Count}): schedule(remind, i, every=every)"
        );
        await Instance.Call("go", 60_000);
        long before = Database.Count("iridium_journal");
        await Instance.Call("go", 3600);

        await Instance.RestoreAsync(RestorePoint.AtEntry(before));

        Assert.Equal(Count, Database.Count("iridium_run WHERE status = 'waiting'"));
        Assert.Equal(0, Database.Count("iridium_program WHERE reserved_until IS NOT NULL"));
    }

    [Tests.Store.SqliteFact]
    public async Task Failed_sends_with_large_arguments_pause_their_program_until_they_are_committed()
    {
        await StartNodeAsync();
        await DeployAsync(
            "app",
            Booking
                + """
                def start(): send(fail, bytes(300_000), 199)
                def fail(data, left):
                    if left: send(fail, data, left - 1)
                    raise ValueError
                """
        );
        Database.Execute(
            """
            CREATE TABLE sizes (bytes INTEGER);
            CREATE TRIGGER measure AFTER INSERT ON iridium_surplus BEGIN INSERT INTO sizes VALUES (length(NEW.data)); END
            """
        );

        await Instance.Call("start");

        await Until(() => Database.Count("iridium_run WHERE status = 'failed'") == 200);
        Assert.Equal(0, Database.Count($"sizes WHERE bytes > {TransactionSize.Page}"));
    }

    [Fact]
    public async Task An_event_is_kept_for_a_week_after_its_timer_has_run()
    {
        FakeTimeProvider time = await RestartWithClockAsync();
        await DeployAsync("app", Booking);
        await PublishAsync("book", subject: "9");
        await ExpectAsync("remind", Waiting);
        Assert.True(await IsKeptAsync(days: 14));

        time.Advance(TimeSpan.FromDays(21.5));
        await ExpectAsync("remind", Succeeded);

        Assert.True(await IsKeptAsync(days: 6.9));
        Assert.False(await IsKeptAsync(days: 7.1));

        async Task<bool> IsKeptAsync(double days)
        {
            await Store.Events.SweepAsync(time.GetUtcNow().AddDays(days));
            return await Client.ListEventsAsync(new() { Subject = "9" }).AnyAsync();
        }
    }

    [Fact]
    public async Task The_log_reaches_back_to_what_the_budget_has_left_although_a_timer_keeps_an_older_event()
    {
        await StartNodeAsync();
        await DeployAsync("app", Booking);
        await PublishAsync("book", subject: "9");
        await ExpectAsync("remind", Waiting);
        DateTimeOffset now = DateTimeOffset.FromUnixTimeSeconds(DateTimeOffset.UtcNow.ToUnixTimeSeconds() + 1);
        Assert.Equal(now.AddDays(-7), await Store.Events.FindReachAsync(Client.Tenant, now));

        await Store.Events.PruneAsync(Database.Scalar("SELECT MIN(tenant) FROM iridium_event"), now);

        Assert.Equal(now, await Store.Events.FindReachAsync(Client.Tenant, now));
        await ExpectAsync("remind", Waiting);
    }

    [Fact]
    public async Task A_cancelled_timer_does_not_make_a_redelivery_repeat_its_handler()
    {
        await DeployAsync("app", Booking);
        await PublishAsync("book", subject: "9");
        await PublishAsync("cancel", subject: "9");
        await ExpectAsync("remind", Cancelled);

        var all = new RedeliveryOptions { Subject = "9", Again = true };

        Assert.Equal(0, (await Client.GetDeploymentHandle("app").PreviewRedeliveryAsync(all)).Count);
    }

    [Fact]
    public async Task A_timer_that_fails_in_a_later_activation_keeps_its_function_and_arguments()
    {
        FakeTimeProvider time = await RestartWithClockAsync();
        const string Late = "async def remind(name): note('began'); await asyncio.sleep(3600); 1 / 0";
        await DeployAsync("app", Booking.Replace("def remind(name): note(name)", Late));
        await PublishAsync("book", subject: "9");
        await ExpectAsync("remind", Waiting);
        time.Advance(TimeSpan.FromDays(21.01));
        await NotesAsync("began");
        await Instance.StartAsync();

        await StartNodeAsync(faults: null, time);
        time.Advance(TimeSpan.FromHours(2));

        await ExpectAsync("remind", RunStatus.Failed);
        await ExpectCallAsync("remind", "Ada");
    }

    [Theory]
    [InlineData("", "", DeploymentState.Disabled)]
    [InlineData(", per='subject'", "", DeploymentState.Paused)]
    [InlineData("", ", after=0.01", DeploymentState.Disabled)]
    public async Task Sends_wait_for_their_target_and_say_why(string form, string delay, DeploymentState state)
    {
        await StartNodeAsync();
        await (await DeployAsync("crm", "def take(name): note(name)")).StartAsync();
        await DeployAsync("app", $"@on('go'{form})\ndef go(event): send(instance('crm').take, event.data{delay})");
        await Client.GetDeploymentHandle("crm").SetStateAsync(state);

        await PublishAsync("go", "Ada", "9");
        await PublishAsync("go", "Ada", "9");

        await ExpectAsync("go", Succeeded, Succeeded);
        string why = $"'crm' is {state}";
        await Until(async () =>
            await Client
                .ListRunsAsync(new() { Subject = "9", Status = Waiting })
                .CountAsync(run =>
                    run is { Target: "crm", Event: not null }
                    && run.Reason?.Contains(why, StringComparison.OrdinalIgnoreCase) == true
                ) == 2
        );
        await StartNodeAsync();
        await ExpectAsync("take", Waiting, Waiting);
        await Client.GetDeploymentHandle("crm").SetStateAsync(DeploymentState.Active);
        await NotesAsync("Ada", "Ada");
        await RunsAsync(Waiting, 0);
        Assert.Equal(
            2,
            await Client.ListRunsAsync(new() { Status = Succeeded }).CountAsync(run => run.Target == "crm")
        );
    }

    [Theory]
    [InlineData("missing")]
    [InlineData("ended")]
    public async Task A_send_that_can_never_arrive_is_a_failed_run_of_its_sender(string target)
    {
        await StartNodeAsync();
        ProgramHandle ended = await DeployAsync("ended", "def take(name): pass");
        await ended.StartAsync();
        await ended.TerminateAsync();
        await DeployAsync("app", $"@on('go')\ndef go(event): send(instance('{target}').take, 'Ada')");

        await PublishAsync("go", subject: "9");

        RunDescription send = (await ExpectAsync("take", RunStatus.Failed))[0];
        Assert.Equal(("app", target, "9", "go"), (send.Deployment, send.Target, send.Subject, send.EventType));
        await ExpectCallAsync("take", "Ada");
    }

    [Theory, InlineData(false), InlineData(true)]
    public async Task A_send_that_is_queued_at_its_target_is_a_run_there(bool isDisabled)
    {
        await StartNodeAsync();
        await DeployAsync("app", "def block(): note('blocked'); wait()\ndef take(name): note(name)");
        await DeployAsync("shop", "@on('go')\ndef go(event): send(instance('app').take, 'Ada')");
        await Client.GetProgram("app").SendAsync("block", []);
        await NotesAsync("blocked");

        await PublishAsync("go");

        await ExpectAsync("take", Waiting);
        if (isDisabled)
            await Client.GetDeploymentHandle("app").SetStateAsync(DeploymentState.Disabled);
        Released.SetResult();
        await ExpectAsync("take", isDisabled ? Cancelled : Succeeded);
    }

    [Fact]
    public async Task Only_the_first_of_many_sends_that_wait_are_runs()
    {
        await StartNodeAsync();
        await DeployAsync("app", "def take(): pass");
        await Client.GetDeploymentHandle("app").SetStateAsync(DeploymentState.Paused);
        ProgramHandle shop = await DeployAsync("shop", "def go():\n  for _ in range(600): send(instance('app').take)");

        await shop.Call("go");
        await Until(() => Database.Count("iridium_run WHERE target IS NOT NULL") >= 500);

        Assert.Equal(500, Database.Count("iridium_run WHERE target IS NOT NULL"));
    }

    [Fact]
    [Trait("Category", "Long")]
    public async Task The_end_of_a_program_with_all_its_timers_cancels_them()
    {
        await StartNodeAsync();
        ProgramHandle shop = await DeployAsync(
            "shop",
            """
            @on("other", per="subject")
            def other(event): pass
            def take(): pass
            def go():
                for _ in range(1000): send(take, after=86400)
            """
        );
        for (int round = 0; round < 20; round++)
            await shop.Call("go");

        await shop.TerminateAsync();

        Assert.Equal(20_000, Database.Count("iridium_run WHERE status = 'cancelled'"));
    }

    [Fact]
    public async Task A_send_has_failed_if_the_top_level_code_of_its_target_fails_later()
    {
        await StartNodeAsync();
        await ForceAsync("wait()\n1 / 0\ndef take(name): pass");
        await DeployAsync("shop", "@on('go')\ndef go(event): send(instance('app', 'k').take, 'Ada')");
        await PublishAsync("go");
        await ExpectAsync("take", Waiting);

        Released.SetResult();

        Assert.Contains("ZeroDivisionError", (await ExpectAsync("take", RunStatus.Failed))[0].Reason);
        await ExpectCallAsync("take", "Ada");
    }

    private static string Dated(string timer) =>
        $"{Booking}from datetime import UTC, datetime\n@on('go', per='subject')\ndef go(event): {timer}";

    private async Task UpgradeAsync(string source)
    {
        await ForceAsync(source);
        await Instance.StartAsync();
    }

    private async Task ExpectCallAsync(string function, string argument)
    {
        byte[]? stored = await Store.Database.FindAsync<byte[]>(
            ProgramId.DefaultTenant,
            $"SELECT call FROM iridium_run WHERE status = 'failed'"
        );
        Call call = Call.Parser.ParseFrom(stored);
        Assert.Equal(function, call.Function);
        Assert.Contains(argument, call.Arguments.ToStringUtf8());
    }

    /// <summary>Waits until the runs of a function have these statuses, in order.</summary>
    private async Task<RunDescription[]> ExpectAsync(string function, params RunStatus[] statuses)
    {
        RunDescription[] runs = [];
        Task seen = Until(async () =>
        {
            IAsyncEnumerable<RunDescription> all = Client.ListRunsAsync(new() { Deployment = "app" }).Reverse();
            runs = await all.Where(run => run.Function == function).ToArrayAsync();
            return runs.Select(run => run.Status).SequenceEqual(statuses);
        });
        await seen.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        Assert.Equal(statuses, runs.Select(run => run.Status));
        return runs;
    }
}
