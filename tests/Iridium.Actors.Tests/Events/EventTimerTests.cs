using Iridium.Actors.Engine.Store;
using Microsoft.Extensions.Time.Testing;
using static Iridium.Tests.TestNode;

namespace Iridium.Actors.Tests.Events;

/// <summary>Events and timers are taken in the order of their times, also after a pause or a retry.</summary>
public sealed class EventTimerTests : EventTest
{
    [Theory]
    [InlineData("send(ring, after=3600)", 0)]
    [InlineData("send(instance('app', 'other').ring, after=3600)", 0)]
    [InlineData("send(instance('app', 'other').ring, after=3600)", 1_000_000)]
    public async Task An_event_that_ends_its_instance_in_time_voids_a_timer_that_is_overdue(string timer, int work)
    {
        string close = $"""
            @on('close', per='subject')
            def close(event):
                send(instance('app', 'other').bye)
                for n in range({work}): str(n)
                end(me())

            """;
        FakeTimeProvider time = await RestartWithClockAsync();
        await DeployAsync("app", $"{Alarm(timer)}{close}def bye(): note('bye')");
        await PublishAsync("set");
        await Until(() => Runs("succeeded") == 1);

        await PublishDuringPauseAsync("close", time);

        await Until(() =>
        {
            // The instance reads its inbox again only after a pause.
            time.Advance(TimeSpan.FromMilliseconds(10));
            return Database.Count("iridium_program WHERE ended_at IS NOT NULL") == 1;
        });
        await NotesAsync("bye");
    }

    [Theory]
    [InlineData("def", "wait(); leave(); end(me())")]
    [InlineData("def", "instance('app', 'other').block(); timer.cancel(); leave()")]
    [InlineData("async def", "wait(); timer.cancel(); leave()")]
    [InlineData("def", "paid.append(1)")]
    public async Task An_overdue_message_waits_while_an_earlier_event_blocks_on_a_call(string form, string body)
    {
        await StartNodeAsync();
        string source = $"""
            paid = []
            def ring(): note('ring')
            def block(): wait()
            def bye(): note('bye')
            def leave(): send(instance('app', 'other').bye)
            def ping(): pass
            async def thank():
                await until(lambda: paid)
                wait()
                timer.cancel()
                leave()
            @on('set', per='subject')
            def arm(event):
                global timer
                timer = send(instance('app', 'other').ring, after=3600)
                asyncio.create_task(thank())
            @on('pay', per='subject')
            {form} pay(event):
                note('paying'); {body}
            """;
        FakeTimeProvider time = await RestartWithClockAsync();
        await DeployAsync("app", source);
        await PublishAsync("set");
        await Until(() => Runs("succeeded") == 1);
        time.Advance(TimeSpan.FromSeconds(3595));
        await PublishAsync("pay");
        await NotesAsync("paying");
        time.Advance(TimeSpan.FromSeconds(10));

        // The next activation knows only from the store that the handler has yet to reach a wait.
        await Host.DisposeAsync();
        await StartNodeAsync(faults: null, time);
        await Client.GetProgram("app").SendAsync("ping", []);
        Released.SetResult();

        await Until(() => Notes.Contains("bye"));
        Assert.DoesNotContain("ring", Notes);
    }

    [Theory]
    [InlineData("time.sleep(86400)")]
    [InlineData("while True: time.sleep(60)")]
    [InlineData("asyncio.run(asyncio.sleep(86400))")]
    public async Task A_message_does_not_wait_for_a_handler_that_sleeps_or_for_the_event_behind_it(string sleep)
    {
        string source = $"""
            import time
            def ring(): note('ring')
            @on('go', per='subject')
            def go(event):
                send(instance('app', 'other').ring, after=3600)
                note('sleeping')
                {sleep}
            """;
        FakeTimeProvider time = await RestartWithClockAsync();
        await DeployAsync("app", source);
        await PublishAsync("go");
        await NotesAsync("sleeping");
        await PublishAsync("go");
        await ReasonAsync("go() is running");

        time.Advance(TimeSpan.FromHours(2));

        await NotesAsync("ring");
    }

    [Theory]
    [InlineData("time.sleep(60)")]
    [InlineData("asyncio.run(asyncio.sleep(60))")]
    public async Task A_sleep_that_ends_during_a_pause_lets_no_later_message_pass_an_event(string sleep)
    {
        string nap = $"@on('nap', per='subject')\ndef nap(event):\n    import time\n    note('nap')\n    {sleep}";
        FakeTimeProvider time = await RestartWithClockAsync();
        ProgramHandle app = await DeployAsync("app", Invoice("pass") + nap);
        await PublishAsync("set");
        await PublishAsync("nap");
        await NotesAsync("nap");
        DateTimeOffset end = time.GetUtcNow().AddMinutes(2);
        await Until(app, now => now.NextWakeUp < end);

        await PublishDuringPauseAsync("pay", time);

        await NotesAsync("thanks");
    }

    [Theory, InlineData(0), InlineData(1), InlineData(TransactionSize.PageRows + 1)]
    public async Task A_failed_event_that_starts_anew_still_precedes_the_timers_that_it_has_held(int missedBefore)
    {
        FakeTimeProvider time = await RestartWithClockAsync();
        await DeployAsync("app", Invoice("1 / 0"));
        await PublishAsync("set");
        IridiumEvent[] views = [.. Enumerable.Range(0, missedBefore).Select(_ => new IridiumEvent("view"))];
        await Client.PublishAllAsync(views, receipts: [], CancellationToken.None);
        await PublishAsync("pay");
        await RunsAsync(RunStatus.Failed, 1);
        await ForceAsync($"{Invoice("wait()")}@on('view', per='subject')\ndef view(event): pass");
        Released.SetResult();
        time.Advance(TimeSpan.FromHours(2));

        await StartAnewAsync();

        // The missed events come first, one at a time. On a busy machine, all of them take longer than one wait.
        for (int handled = 0; handled < missedBefore; handled += 100)
            await Until(() => Runs("succeeded") > handled);
        await NotesAsync("thanks");
    }

    [Fact]
    public async Task All_handlers_of_a_redelivered_event_keep_its_place_and_later_events_follow_the_held_timer()
    {
        FakeTimeProvider time = await RestartWithClockAsync();
        await DeployAsync("app", SourceWith("1 / 0"));
        await PublishAsync("set");
        await PublishAsync("pay");
        await RunsAsync(RunStatus.Failed, 2);
        time.Advance(TimeSpan.FromHours(2));
        await PublishAsync("view");
        await ForceAsync(SourceWith("pass"));

        await StartAnewAsync();

        await NotesAsync("log", "pay", "ring", "view");

        static string SourceWith(string first) =>
            $"""
                def ring(): note('ring')
                @on('set', per='subject')
                def arm(event): send(ring, after=3600)
                @on('pay', per='subject')
                def log(event): {first}; note('log')
                @on('pay'{Serial})
                def pay(event): {first}; note('pay')
                @on('view', per='subject')
                def view(event): note('view')
                """;
    }

    [Fact]
    public async Task A_plan_does_not_replay_a_timer_that_a_failed_event_has_held()
    {
        FakeTimeProvider time = await RestartWithClockAsync();
        await DeployAsync("app", SourceWith("ring"));
        await PublishAsync("set");
        await PublishAsync("pay");
        await RunsAsync(RunStatus.Failed, 1);
        time.Advance(TimeSpan.FromHours(2));
        await StartAnewAsync();
        await RunsAsync(RunStatus.Retried, 1);
        await RunsAsync(RunStatus.Failed, 1);

        var draft = new ProgramSource(Prelude + SourceWith("chime"), "app.py");
        DeploymentPlan plan = await Client.GetDeploymentHandle("app").PlanAsync(draft);

        Assert.Equal((3, 0), (plan.ReplayedCalls, plan.ChangedCalls));

        static string SourceWith(string sound) =>
            $"""
                def ring(): note('{sound}')
                @on('set', per='subject')
                def arm(event): send(ring, after=3600)
                @on('pay'{Serial})
                def pay(event): 1 / 0
                """;
    }

    [Fact]
    public async Task A_plan_ends_the_sleeps_that_a_version_adds_to_a_handler()
    {
        FakeTimeProvider time = await RestartWithClockAsync();
        ProgramHandle app = await DeployAsync("app", SourceWith("pass"));
        for (int count = 1; count <= 2; count++)
        {
            await PublishAsync("go");
            await Until(() =>
                Database.Count("iridium_run WHERE handler IS NOT NULL AND status = 'succeeded'") == count
            );
            time.Advance(TimeSpan.FromMinutes(1));
        }
        await app.Call("tick");
        await app.Call("total");
        var draft = new ProgramSource(Prelude + SourceWith("await asyncio.sleep(1)"), "app.py");

        DeploymentPlan plan = await Client.GetDeploymentHandle("app").PlanAsync(draft);

        Assert.Equal((4, 0), (plan.ReplayedCalls, plan.ChangedCalls));

        static string SourceWith(string step) =>
            $"""
                import time
                seen = []
                def tick(): time.time()
                def total(): return len(seen)
                @on('go', per='subject')
                async def go(event):
                    {step}
                    seen.append(1)
                """;
    }

    [Theory]
    [InlineData(", per='subject'", ", per='subject'")]
    [InlineData("", "")]
    [InlineData("", ", per='subject'")]
    public async Task A_deploy_after_a_redelivery_lets_no_held_timer_pass_the_failed_event(string before, string after)
    {
        FakeTimeProvider time = await RestartWithClockAsync();
        IDeploymentHandle app = Client.GetDeploymentHandle("app");
        await DeployAsync("app", Invoice("1 / 0"));
        await PublishAsync("set");
        await PublishAsync("view");
        await PublishAsync("pay");
        await RunsAsync(RunStatus.Failed, 1);
        await ForceAsync(SourceWith(before));
        time.Advance(TimeSpan.FromHours(2));
        await app.SetStateAsync(DeploymentState.Paused);
        await StartAnewAsync();
        await RunsAsync(RunStatus.Queued, 2);
        await ForceAsync($"{SourceWith(after)}@on('other')\ndef other(event): pass");

        await app.SetStateAsync(DeploymentState.Active);

        await NotesAsync("thanks");

        static string SourceWith(string form) => $"{Invoice("pass")}@on('view'{form})\ndef view(event): pass\n";
    }

    [Theory]
    [InlineData("send(ring, after=3600)", "def")]
    [InlineData("send(ring, after=3600)", "async def")]
    [InlineData("send(instance('app', 'other').ring, after=3600)", "def")]
    [InlineData("asyncio.get_running_loop().call_later(3600, ring)", "def")]
    [InlineData("asyncio.get_running_loop().call_later(3600, ring)", "async def")]
    public async Task A_failed_event_that_is_resumed_still_precedes_the_timers_that_it_has_held(
        string timer,
        string def
    )
    {
        FakeTimeProvider time = await RestartWithClockAsync();
        ProgramHandle app = await DeployAsync("app", SourceWith("1 / 0"));
        await PublishAsync("set");
        await RunsAsync(RunStatus.Succeeded, 1);
        await PublishDuringPauseAsync("pay", time, count: 2);
        await RunsAsync(RunStatus.Failed, 1);
        await NotesAsync("check", "book");
        await ForceAsync(SourceWith("pass"));

        await app.RetryAsync();

        await NotesAsync("paid", "check", "book", "paid", "ring");

        string SourceWith(string step) =>
            $"""
                import time
                def ring(): note('ring')
                @on('set', per='subject')
                async def arm(event): {timer}
                @on('pay'{Serial})
                {def} pay(event):
                    note('check')
                    time.time()
                    note('book')
                    {step}
                    note('paid')
                """;
    }

    [Fact]
    public async Task A_retry_can_add_a_short_sleep_before_a_step_that_took_longer()
    {
        FakeTimeProvider time = await RestartWithClockAsync();
        ProgramHandle app = await DeployAsync("app", SourceWith("pass", "1 / 0"));
        await PublishAsync("pay");
        await NotesAsync("book");
        await RunsAsync(RunStatus.Waiting, 1);
        time.Advance(TimeSpan.FromSeconds(2));
        await app.Call("confirm");
        await RunsAsync(RunStatus.Failed, 1);
        await ForceAsync(SourceWith("await asyncio.sleep(0.1)", "note('paid')"));

        await app.RetryAsync();

        await NotesAsync("paid");

        static string SourceWith(string first, string last) =>
            $"""
                import time
                confirmed = []
                def confirm(): confirmed.append(time.time())
                @on('pay', per='subject')
                async def pay(event):
                    {first}
                    note('book')
                    await until(lambda: confirmed)
                    {last}
                """;
    }

    [Theory, InlineData("send(expire, after=3600)"), InlineData("asyncio.get_running_loop().call_later(3600, expire)")]
    public async Task A_sleep_that_a_retry_adds_does_not_fire_the_timers_that_wait_for_events(string timer)
    {
        FakeTimeProvider time = await RestartWithClockAsync();
        ProgramHandle app = await DeployAsync("app", SourceWith("pass", "1 / 0"));
        await PublishAsync("set");
        await RunsAsync(RunStatus.Succeeded, 1);
        await PublishDuringPauseAsync("pay", time, count: 2);
        await RunsAsync(RunStatus.Failed, 1);
        await NotesAsync("book");
        time.Advance(TimeSpan.FromSeconds(2));
        await ForceAsync(SourceWith("await asyncio.sleep(1)", "note(f'expired {len(expired)}')"));

        await Assert.ThrowsAsync<RetryRejectedException>(() => app.RetryAsync());
        await ForceAsync(SourceWith("pass", "note(f'expired {len(expired)}')"));
        await app.RetryAsync();

        await NotesAsync("expired 0", "book", "expired 0");

        string SourceWith(string first, string last) =>
            $"""
                expired = []
                def expire(): expired.append(True)
                @on('set', per='subject')
                async def arm(event): {timer}
                @on('pay'{Serial})
                async def pay(event):
                    {first}
                    note('book')
                    {last}
                """;
    }

    [Fact]
    public async Task A_retry_does_not_let_a_timeout_pass_the_payment_that_came_during_a_pause()
    {
        FakeTimeProvider time = await RestartWithClockAsync();
        ProgramHandle app = await DeployAsync("app", SourceWith("1 / 0"));
        await PublishAsync("set");
        await RunsAsync(RunStatus.Waiting, 1);
        await PublishDuringPauseAsync("pay", time, count: 2);
        await RunsAsync(RunStatus.Failed, 1);
        await NotesAsync("thanks");
        await ForceAsync(SourceWith("note('booked')"));

        await app.RetryAsync();

        await NotesAsync("booked");

        static string SourceWith(string step) =>
            $"""
                from iridium import until
                parts = 0
                @on('set', per='subject')
                async def chase(event):
                    try:
                        async with asyncio.timeout(3600):
                            await until(lambda: parts == 2)
                    except TimeoutError:
                        return note('reminder')
                    note('thanks')
                    {step}
                @on('pay', per='subject')
                def pay(event):
                    global parts
                    parts += 1
                """;
    }

    [Fact]
    public async Task A_timer_waits_for_an_event_in_an_instance_that_stays_on_a_version_with_plain_handlers()
    {
        FakeTimeProvider time = await RestartWithClockAsync();
        ProgramHandle app = await DeployAsync("app", SourceWith(form: ""));
        await app.Call("start");
        await ForceAsync($"{SourceWith(Serial)}from iridium import upgrading\nassert not upgrading()");
        await PublishAsync("set");
        await Until(() => Runs("succeeded") == 1);

        await PublishDuringPauseAsync("pay", time, count: 3);

        await NotesAsync("paid", "paid", "paid", "ring");

        static string SourceWith(string form) =>
            $"""
                def start(): pass
                def ring(): note('ring')
                @on('set'{form})
                def arm(event): send(ring, after=3600)
                @on('pay'{form})
                def pay(event): note('paid')

                """;
    }

    [Theory, InlineData(false), InlineData(true)]
    public async Task A_timer_that_a_call_has_set_waits_for_the_first_events_of_an_instance_that_is_behind(bool stays)
    {
        const string Timer = "def ring(): note('ring')\ndef arm(): send(ring, after=3600)\n";
        FakeTimeProvider time = await RestartWithClockAsync();
        ProgramHandle app = await DeployAsync("app", Timer + (stays ? HandlerWith(form: "") : ""));
        await app.Call("arm");
        await Client.GetDeploymentHandle("app").SetStateAsync(DeploymentState.Paused);
        await Until(app, now => now.Node is null);
        string rejection = stays ? "from iridium import upgrading\nassert not upgrading()" : "";
        await ForceAsync(Timer + HandlerWith(Serial) + rejection);
        for (int count = 0; count < 3; count++)
            await PublishAsync("pay");
        time.Advance(TimeSpan.FromHours(2));

        await Client.GetDeploymentHandle("app").SetStateAsync(DeploymentState.Active);

        await NotesAsync("paid", "paid", "paid", "ring");

        static string HandlerWith(string form) => $"@on('pay'{form})\ndef pay(event): note('paid')\n";
    }

    [Fact]
    public async Task An_overdue_message_waits_while_an_earlier_event_queues_for_a_rate_limit()
    {
        FakeTimeProvider time = await RestartWithClockAsync();
        await Client.RateLimits.SetAsync("api", tenant: null, new RateLimit { PerSecond = 0.0001 });
        await DeployAsync("app", "from host import limited\n" + Invoice("limited(); limited()"));
        await PublishAsync("set");
        await RunsAsync(RunStatus.Succeeded, 1);
        await PublishDuringPauseAsync("pay", time);
        await Until(async () => (await Client.RateLimits.ListAsync()).Single().Waiting == 1);

        await Client.RateLimits.SetAsync("api", tenant: null, new RateLimit());

        await Until(() =>
        {
            // The issuer of permits looks at its queues on this clock.
            time.Advance(TimeSpan.FromMilliseconds(100));
            return !Notes.IsEmpty;
        });
        await NotesAsync("thanks");
    }

    [Fact]
    public async Task A_message_does_not_wait_for_an_approval_even_after_a_restart()
    {
        FakeTimeProvider time = await RestartWithClockAsync();
        await DeployAsync("app", "from host import approved\n" + Invoice("approved()"));
        await PublishAsync("set");
        await PublishAsync("pay");
        await PublishAsync("pay");
        await Until(() => Database.Count("iridium_pending") == 1);
        await Host.DisposeAsync();
        time.Advance(TimeSpan.FromHours(2));

        await StartNodeAsync(faults: null, time);

        await NotesAsync("ring");
    }

    [Theory]
    [InlineData("def go(event):")]
    [InlineData("async def go(event):\n    await asyncio.create_task(asyncio.sleep(0))")]
    public async Task A_timer_does_not_pass_the_backlog_of_a_serial_handler_that_blocks(string start)
    {
        FakeTimeProvider time = await RestartWithClockAsync();
        string go = $"@on('go'{Serial})\n{start}\n    wait()\n    note('go')";
        await DeployAsync("app", Alarm("send(ring, after=3600)") + go);
        await PublishAsync("set");
        await Until(() => Runs("succeeded") == 1);
        await PublishDuringPauseAsync("go", time, count: 2);
        await ReasonAsync("still handling");

        Released.SetResult();

        await NotesAsync("go", "go", "ring");
    }

    /// <summary>The event's row names the serial handler, but the instance's version has another one first.</summary>
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_timer_waits_for_an_event_to_get_the_handlers_of_its_instance(bool isBehind)
    {
        await StartNodeAsync();
        const string Chase = $"""
            @on('set'{Serial})
            @on('go'{Serial})
            async def chase(event):
                if event.type == 'set':
                    await asyncio.sleep(3600)
                    note('ring')
            def ping(): pass

            """;
        string both = HandlerOf("pay", ", per='subject'") + Chase;
        FakeTimeProvider time = await RestartWithClockAsync();
        ProgramHandle app = await DeployAsync("app", isBehind ? both : Chase);
        await PublishAsync("set");
        await RunsAsync(RunStatus.Waiting, 1);
        await Client.GetDeploymentHandle("app").SetStateAsync(DeploymentState.Paused);
        if (isBehind)
            await ForceAsync($"from iridium import upgrading\nassert not upgrading()\n{Chase}");
        await PublishAsync("go", 1);
        await ReasonAsync("paused");
        // Neither the deploy nor the end of the pause wakes a row in this state, so only the instance can.
        Database.Execute($"UPDATE iridium_inbox SET state = 'due', due_at = {Never}, revision = revision + 1");
        if (!isBehind)
            await ForceAsync(both);
        time.Advance(TimeSpan.FromHours(2));

        await Client.GetDeploymentHandle("app").SetStateAsync(DeploymentState.Active);
        await app.Call("ping");

        await NotesAsync("pay 1", "ring");
    }

    /// <summary>No code of the instance runs for such a timer, so no turn ends that would wake the event.</summary>
    [Fact]
    public async Task An_event_behind_an_overdue_message_is_woken_by_the_read_that_frees_the_message()
    {
        var faults = new FaultyStore();
        var time = new FakeTimeProvider(DateTimeOffset.UtcNow);
        await StartNodeAsync(faults, time);
        string alarm = Alarm("send(instance('app', 'other').ring, after=3600)");
        await DeployAsync("app", alarm + HandlerOf("got", ", per='subject'"));
        await PublishAsync("set");
        await RunsAsync(RunStatus.Succeeded, 1);
        faults.Before = operation => IsReadForTimer(operation) ? Released.Task : Task.CompletedTask;
        time.Advance(TimeSpan.FromHours(2));
        await PublishAsync("go", 1);
        await PauseForGoodAsync("an earlier timer");

        Released.SetResult();

        await Until(() => Notes.Count == 2);
        Assert.Equal(["got 1", "ring"], Notes.Order());

        static bool IsReadForTimer(FaultyStore.Operation operation) =>
            operation is { Name: "inbox", Subject: object[] reads }
            && reads.Any(read => $"{read}".Contains("IsForTimer = True"));
    }

    [Fact]
    public async Task An_instance_does_not_expire_before_an_event_that_came_in_time()
    {
        const string Count =
            "seen = []\n@on('go', per='subject')\ndef go(event):\n    seen.append(1)\n    note(f'{len(seen)}')";
        FakeTimeProvider time = await RestartWithClockAsync();
        await Client.DeployAsync(
            "app",
            new ProgramSource(Prelude + Count, "app.py"),
            new() { ExpireAfter = TimeSpan.FromHours(1) }
        );
        await PublishAsync("go");
        await Until(() => Runs("succeeded") == 1);

        await PublishDuringPauseAsync("go", time);

        await NotesAsync("1", "2");
    }

    [Theory]
    [InlineData("send(ring, after=3600)")]
    [InlineData("await asyncio.sleep(3600); ring()")]
    public async Task After_a_pause_events_and_timers_follow_in_the_order_of_their_times(string timer)
    {
        FakeTimeProvider time = await RestartWithClockAsync();
        await DeployAsync("app", $"{Alarm(timer)}{HandlerOf("got", ", per='subject'")}");
        await PublishAsync("set");
        await Until(() => Runs("waiting") + Runs("succeeded") == 1);
        await Host.Tenants.SuspendAsync(ProgramId.DefaultTenant);
        await Until(Client.GetProgram("app"), now => now.Node is null);
        await PublishAsync("go", "first");
        await PublishAsync("go", "second");
        time.Advance(TimeSpan.FromHours(2));
        await PublishAsync("go", "late");

        await Host.Tenants.UnsuspendAsync(ProgramId.DefaultTenant);

        await NotesAsync("got first", "got second", "ring", "got late");
    }

    [Fact]
    public async Task A_serial_handler_wakes_up_although_its_next_event_has_an_earlier_time()
    {
        FakeTimeProvider time = await RestartWithClockAsync();
        await DeployAsync(
            "app",
            $"@on('go'{Serial})\nasync def go(event):\n await asyncio.sleep(event.data)\n note('up')"
        );
        await PublishAsync("go", 3600);
        await Until(() => Runs("waiting") == 1);

        // The clock of the node that stores it is behind.
        var next = new StoredEvent
        {
            Type = "go",
            Id = "2",
            Source = "/",
            Json = Google.Protobuf.ByteString.CopyFromUtf8("0"),
        };
        await Host.Services.Session.Store!.Events.AppendAsync(Client.Tenant, [next], time.GetUtcNow().AddSeconds(-1));
        time.Advance(TimeSpan.FromHours(2));

        await NotesAsync("up", "up");
    }

    [Theory]
    [InlineData("send(ring, after=3600)", "ring")]
    [InlineData("link(ring)")]
    public async Task The_instance_of_an_event_lives_until_its_timer_has_fired_or_its_link_has_expired(
        string made,
        params string[] then
    )
    {
        FakeTimeProvider time = await RestartWithClockAsync();
        await DeployAsync(
            "app",
            $"from iridium import link\ndef ring(): note('ring')\n@on('go')\ndef go(event): {made}"
        );
        await PublishAsync("go");
        await Until(() => Runs("succeeded") == 1);
        await Host.Services.Session.Store!.Events.SweepAsync(time.GetUtcNow().AddDays(100));
        Assert.Equal((1, 1), (Alive(), Runs("succeeded")));

        time.Advance(TimeSpan.FromDays(8));

        await Until(() => Alive() == 0);
        Assert.Equal(then, Notes);
    }

    [Fact]
    public async Task Timers_wait_behind_a_failed_serial_handler()
    {
        FakeTimeProvider time = await RestartWithClockAsync();
        ProgramHandle app = await DeployAsync("app", $"{Alarm("send(ring, after=3600)")}{Sync}\ndef ping(): pass");
        await PublishAsync("set");
        await PublishAsync("sync", "bad");
        await PublishAsync("open");
        await ReasonAsync("sync() has failed");
        time.Advance(TimeSpan.FromHours(2));
        await app.Call("ping");

        await app.DismissFailuresAsync();

        await NotesAsync("begin bad", "open", "ring");
    }

    [Fact]
    public async Task Timers_wait_behind_a_failed_serial_handler_that_was_removed_before_a_restart()
    {
        const string WithoutHandlers = "def ring(): note('ring')\ndef ping(): note('ping')";
        FakeTimeProvider time = await RestartWithClockAsync();
        ProgramHandle app = await DeployAsync("app", Alarm("send(ring, after=3600)") + Sync);
        await PublishAsync("set");
        await PublishAsync("sync", "bad");
        await Until(() => Runs("failed") == 1);
        await ForceAsync(WithoutHandlers);
        await app.Call("ping");
        await Host.DisposeAsync();
        time.Advance(TimeSpan.FromHours(2));
        await StartNodeAsync(faults: null, time);

        await Client.GetProgram("app").Call("ping");
        await NotesAsync("begin bad", "ping", "ping");

        await Client.GetProgram("app").DismissFailuresAsync();
        await NotesAsync("ring");
    }

    private static string Alarm(string timer) =>
        $"def ring(): note('ring')\n@on('set', per='subject')\nasync def arm(event): {timer}\n";

    /// <summary>A reminder for another program, which a payment cancels after its first statement.</summary>
    private static string Invoice(string first) =>
        $"""
            def ring(): note('ring')
            def thank(): note('thanks')
            @on('set', per='subject')
            def arm(event):
                global timer
                timer = send(instance('app', 'other').ring, after=3600)
            @on('pay'{Serial})
            def pay(event):
                {first}
                timer.cancel()
                send(instance('app', 'other').thank)

            """;

    /// <summary>Publishes events at the start of a pause of two hours.</summary>
    private async Task PublishDuringPauseAsync(string type, FakeTimeProvider time, int count = 1)
    {
        await Host.Tenants.SuspendAsync(ProgramId.DefaultTenant);
        await Until(Client.GetProgram("app"), now => now.Node is null);
        for (; count > 0; count--)
            await PublishAsync(type);
        time.Advance(TimeSpan.FromHours(2));
        await Host.Tenants.UnsuspendAsync(ProgramId.DefaultTenant);
    }
}
