using Iridium.Actors.Tests.Archives;
using Iridium.Actors.Tests.Events;
using Iridium.Palladium;
using Microsoft.Extensions.Time.Testing;
using static Iridium.Tests.TestNode;

namespace Iridium.Actors.Tests.Runs;

/// <summary>A run's status agrees with its effects, whatever has ended it.</summary>
public sealed class RunEndTests : EventTest
{
    private const string Closing = """
        from host import approved, limited
        @on("close", per="subject")
        def close(event): end(me())

        """;

    [Theory]
    [InlineData("await call(limited); await call(limited)")]
    [InlineData("await asyncio.gather(call(limited), call(limited))")]
    [InlineData("end(me()); limited(); limited()")]
    public async Task An_end_waits_for_a_rate_limit_and_later_events_wait_for_the_end(string body)
    {
        FakeTimeProvider time = await RestartWithClockAsync();
        await Client.RateLimits.SetAsync("api", tenant: null, new RateLimit { PerSecond = 0.0001 });
        await DeployAsync(
            "app",
            $"{Closing}{HandlerOf("later", Serial)}"
                + $"@on('sync', per='subject')\nasync def sync(event): {body}; note('sent')"
        );
        await PublishAsync("sync");
        await Until(async () => (await Client.RateLimits.ListAsync()).Single().Waiting == 1);
        await PublishAsync("close");
        await PublishAsync("go", 1);
        await ReasonAsync("waits for its requests");

        time.Advance(TimeSpan.FromMinutes(5));
        await Client.RateLimits.SetAsync("api", tenant: null, new RateLimit());

        await Until(() =>
        {
            // The issuer of permits looks at its queues on this clock.
            time.Advance(TimeSpan.FromMilliseconds(100));
            return Notes.Count == 2;
        });
        await NotesAsync("sent", "later 1");
        Assert.Equal(0, Runs("cancelled"));
    }

    [Theory]
    [InlineData("await call(wait); log.append('answered')", RunStatus.Succeeded)]
    [InlineData("wait(); log.append('answered')", RunStatus.Succeeded)]
    [InlineData("\n    while True: await call(wait); log.append('answered')", RunStatus.Cancelled)]
    public async Task Another_programs_end_lets_a_request_finish_and_cancels_the_next(string body, RunStatus status)
    {
        FakeTimeProvider time = await RestartWithClockAsync();
        ProgramHandle app = await DeployAsync(
            "app",
            $"log = []\n@on('go', per='subject')\nasync def go(event): {body}"
        );
        await DeployAsync("boss", "def stop(): end(instance('app'))");
        await PublishAsync("go");
        await Until(() => Runs("running") + Runs("waiting") == 1);
        await Client.GetProgram("boss", "private").SendAsync("stop", []);
        await Until(async () =>
            (await Record.ExceptionAsync(() => app.SendAsync("missing", []))) is ProgramEndedException
        );
        time.Advance(TimeSpan.FromSeconds(15));

        Released.SetResult();

        await Until(() => Runs(status.ToString().ToLowerInvariant()) == 1);
        Assert.Equal(["answered"], await app.QueryAsync<string[]>("log"));
        if (status == RunStatus.Cancelled)
            Assert.Contains("when 'boss' ended", await ReasonOfAsync(status));
    }

    [Fact]
    public async Task A_plain_handlers_instance_waits_for_the_request_of_a_task_that_it_has_left()
    {
        await DeployAsync(
            "app",
            """
            async def notify():
                await call(wait)
            @on("go")
            async def go(event): asyncio.create_task(notify())
            """
        );
        await PublishAsync("go");
        await RunsAsync(RunStatus.Succeeded, 1);

        ProgramDescription instance = await Client.ListProgramsAsync().SingleAsync();

        Assert.Equal(ProgramStatus.Running, instance.Status);
        Released.SetResult();
        await Until(async () => !await Client.ListProgramsAsync(new() { Status = ProgramStatus.Running }).AnyAsync());
    }

    [Fact]
    public async Task An_end_cancels_an_approval_and_its_run_says_so()
    {
        await DeployAsync("app", $"{Closing}@on('go', per='subject')\nasync def go(event): await call(approved)");
        await PublishAsync("go");
        await Until(async () => await Client.PendingCalls.ListAsync().AnyAsync());

        await PublishAsync("close");

        string reason = await ReasonOfAsync(RunStatus.Cancelled);
        Assert.Contains("when close() ended", reason);
        Assert.Contains("approved() was cancelled", reason);
    }

    [Theory]
    [InlineData("task = asyncio.create_task(asyncio.sleep(5)); task.cancel(); await task")]
    [InlineData("raise asyncio.CancelledError")]
    [InlineData("asyncio.get_running_loop().call_soon(asyncio.current_task().cancel); await asyncio.sleep(5)")]
    public async Task A_stray_cancellation_is_a_failure_and_holds_a_serial_instance(string body)
    {
        await DeployAsync("app", $"@on('go'{Serial})\nasync def go(event): {body}");

        await PublishAsync("go");
        await PublishAsync("go");

        await ReasonAsync("go() has failed");
        Assert.Contains("awaited something that was cancelled", await ReasonOfAsync(RunStatus.Failed));
    }

    [Theory]
    [InlineData("cancel", "go() was cancelled by application")]
    [InlineData("terminate", "ended by application")]
    [InlineData("plain", "go() was cancelled by plain()")]
    [InlineData("awaiting", "go() was cancelled by awaiting()")]
    public async Task A_cancelled_run_says_who_has_stopped_it(string way, string reason)
    {
        ProgramHandle app = await DeployAsync(
            "app",
            """
            async def go():
                global timer
                timer = asyncio.create_task(asyncio.sleep(3600))
                await timer
            def plain(): timer.cancel()
            async def awaiting(): timer.cancel()
            """
        );
        CallId call = await app.SendAsync("go", []);
        await RunsAsync(RunStatus.Waiting, 1);

        await (
            way switch
            {
                "cancel" => Client.CancelAsync(call),
                "terminate" => app.TerminateAsync(),
                _ => app.Call(way),
            }
        );

        Assert.Contains(reason, await ReasonOfAsync(RunStatus.Cancelled));
    }

    [Fact]
    public async Task A_restore_continues_the_runs_that_still_wait_and_no_others()
    {
        await StartNodeAsync();
        ProgramHandle app = await DeployAsync(
            "app",
            """
            from iridium import timers
            opened, lock = [], asyncio.Lock()
            def open_up(name): opened.append(name)
            def ring(name): pass
            def pending(): return [len(timers()), lock.locked()]
            async def watch():
                await until(lambda: "top" in opened)
                note("top")
            asyncio.create_task(watch())
            async def ended():
                timer = send(ring, "cancelled", after=3600)
                send(ring, "kept", after=3600)
                async with lock:
                    try: await until(lambda: "ended" in opened)
                    finally: note("ended")
                timer.cancel()
            @on("go", per="subject")
            async def go(event):
                if event.data == "ended": return await ended()
                await until(lambda: event.data in opened)
                note(event.data)
            """
        );
        await PublishAsync("go", "ended");
        await PublishAsync("go", "kept");
        await Until(() => Database.Count("iridium_run WHERE status = 'waiting' AND handler IS NOT NULL") == 2);
        long point = Database.Count("iridium_journal");
        await PublishAsync("go", "later");
        await Until(() => Database.Count("iridium_inbox") == 0);
        await app.Call("open_up", "ended");
        await NotesAsync("ended");
        await Until(() => Runs("succeeded") == 1);

        await app.RestoreAsync(RestorePoint.AtEntry(point));

        Assert.Equal("[1,false]", (await app.Call<System.Text.Json.JsonElement>("pending")).GetRawText());
        foreach (string name in (string[])["ended", "later", "kept", "top"])
            await app.Call("open_up", name);
        await NotesAsync("kept", "top");
        await Until(() => Runs("succeeded") == 2);
        Assert.Equal(1, Database.Count("iridium_run WHERE status = 'cancelled' AND handler IS NOT NULL"));
        await Host.AssertIntactAsync();
    }

    [Theory]
    [InlineData("async def", "await until(lambda: opened)"), InlineData("def", "await until(lambda: opened)")]
    [InlineData("async def", "await call(wait)"), InlineData("def", "await call(wait)")]
    [InlineData("async def", "wait()"), InlineData("def", "wait()")]
    public async Task A_restore_drops_a_task_whose_run_had_ended_before_its_point(string form, string pause)
    {
        await StartNodeAsync();
        ProgramHandle app = await DeployAsync(
            "app",
            $"""
            opened = []
            def open_up(): opened.append(1)
            async def remind(): note("began"); {pause}; note("reminded")
            @on("go", per="subject")
            {form} go(event): asyncio.create_task(remind())
            """
        );
        await PublishAsync("go");
        await NotesAsync("began");
        await RunsAsync(RunStatus.Succeeded, 1);
        await Until(() => Database.Count("iridium_inbox") == 0);
        long point = Database.Count("iridium_journal");
        Released.SetResult();
        await app.Call("open_up");
        await NotesAsync("reminded");

        await app.RestoreAsync(RestorePoint.AtEntry(point));

        await app.Call("open_up");
        await Until(app, program => program.Status == ProgramStatus.Idle);
        Assert.Empty(Notes);
    }

    [Theory]
    [InlineData("await call(wait)")]
    [InlineData("wait()")]
    [InlineData("await asyncio.sleep(0); wait()")]
    public async Task A_restore_does_not_revive_a_run_that_a_termination_has_cancelled(string body)
    {
        await StartNodeAsync();
        ProgramHandle app = await DeployAsync(
            "app",
            $"def ping(): pass\n@on('go', per='subject')\nasync def go(event): {body}; note('revived')"
        );
        await PublishAsync("go");
        await Until(() => Runs("running") + Runs("waiting") == 1);
        long point = Database.Count("iridium_journal");
        await app.TerminateAsync();
        Released.SetResult();

        await app.RestoreAsync(RestorePoint.AtEntry(point));

        await app.Call("ping");
        await Until(app, program => program.Status == ProgramStatus.Idle);
        Assert.Empty(Notes);
    }

    [Theory, InlineData(0), InlineData(3600)]
    public async Task A_clients_send_has_a_run_before_it_starts(int delay)
    {
        ProgramHandle app = await DeployAsync("app", "def hold(): note('held'); wait()\ndef ping(): pass");
        await app.SendAsync("hold", []);
        await NotesAsync("held");

        await app.SendAsync("ping", [], new CallOptions { Delay = TimeSpan.FromSeconds(delay) });

        Assert.Equal(RunStatus.Waiting, await StatusAsync());
        await app.TerminateAsync();
        Assert.Equal(RunStatus.Cancelled, await StatusAsync());

        async Task<RunStatus> StatusAsync() =>
            (await Client.ListRunsAsync(new()).SingleAsync(run => run.Function == "ping")).Status;
    }

    [Fact]
    public async Task An_archive_carries_the_unfinished_and_the_failed_runs_of_calls()
    {
        await StartNodeAsync();
        ProgramHandle app = await DeployAsync(
            "app",
            """
            opened = []
            def open_up(): opened.append(1)
            def fail(): 1 / 0
            async def linger(): await until(lambda: opened)
            """
        );
        await app.SendAsync("linger", []);
        await app.SendAsync("fail", []);
        await RunsAsync(RunStatus.Failed, 1);
        IridiumClient target = Client.ForTenant("target");

        await target.ImportAsync(await Client.ExportAsync(new ExportOptions()));

        Assert.Equal([RunStatus.Failed, RunStatus.Waiting], await StatusesAsync());
        await target.ResumeImportedAsync();
        await target.GetProgram("app").Call("open_up");
        await Until(async () => await StatusesAsync() is [RunStatus.Succeeded, RunStatus.Failed, RunStatus.Succeeded]);

        async Task<RunStatus[]> StatusesAsync() =>
            await target.ListRunsAsync(new()).Select(run => run.Status).ToArrayAsync();
    }

    [Theory]
    [InlineData("@on('go')\ndef go(event): yield")]
    [InlineData("@on(every=60)\nasync def go(event): yield")]
    public async Task A_deploy_rejects_a_handler_that_yields(string source)
    {
        Exception rejected = await Assert.ThrowsAsync<InvalidScriptException>(() => DeployAsync("app", source));

        Assert.Contains("a handler cannot contain `yield`", rejected.Message);
    }

    private async Task<string> ReasonOfAsync(RunStatus status)
    {
        await RunsAsync(status, 1);
        return (await Client.ListRunsAsync(new() { Status = status }).SingleAsync()).Reason!;
    }
}
