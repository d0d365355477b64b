using System.Collections.Concurrent;
using Iridium.Actors.Engine.Store;
using Iridium.Actors.Engine.Tenants;
using Iridium.Actors.Features.Events;
using Iridium.Palladium;
using static Iridium.Tests.TestNode;

namespace Iridium.Actors.Tests.Events;

/// <summary>The rules of docs/embed/events.md, on SQLite or, under <c>scripts/postgres</c>, on PostgreSQL.</summary>
public sealed class EventTests : EventTest
{
    [Fact]
    public async Task Each_handler_of_each_deployment_gets_an_event_once_in_an_instance_that_ends()
    {
        await StartNodeAsync();
        const string Source = """
            @on("ticket.*")
            @on("ticket.created")
            def greet(event: Event[dict]):
                note(f"{info().deployment} {event.type} {event.id} {event.source} {event.subject} {event.time} {event.data.items[0].name}")
            """;
        await DeployAsync("one", Source);
        await DeployAsync("two", Source);
        await DeployAsync("other", Source, "another-tenant");
        var created = new IridiumEvent("ticket.created", new { Items = new[] { new { Name = "tea" } } })
        {
            Id = "7",
            Time = new DateTimeOffset(2031, 1, 1, 2, 0, 0, TimeSpan.FromHours(2)),
        };

        await Task.WhenAll(Client.PublishAsync(created), Client.PublishAsync(created));
        await Client.PublishAsync(new IridiumEvent("tickets"));
        await RunsAsync(RunStatus.Succeeded, 2);
        await Until(() => Alive() == 0);
        var first = new ProgramId(Client.Tenant, (await Client.ListRunsAsync().FirstAsync()).Program);
        Assert.True(await Client.GetProgram(first).DeleteAsync());
        await Client.PublishAsync(created);

        Assert.Equal(0, Database.Count("iridium_inbox"));
        const string Rest = "ticket.created 7 / None 2031-01-01 00:00:00+00:00 tea";
        Assert.Equal([$"one {Rest}", $"two {Rest}"], Notes.Order());
        await Client.PublishAsync(created with { Source = "shop" });
        await Until(() => Notes.Count == 4);
    }

    [Fact]
    public async Task A_subject_keeps_its_variables_and_its_order_and_gets_a_successor()
    {
        await DeployAsync(
            "app",
            """
            seen = 0
            @on("step", per="subject")
            def step(event):
                global seen
                seen += 1
                if event.data == 2:
                    end(me())
                note(f"{info().key} {event.data} {seen}")
            """
        );

        await Task.WhenAll(Enumerable.Range(1, 4).Select(number => PublishAsync("step", number, "a")));
        await NotesAsync("a 1 1", "a 2 2", "a 3 1", "a 4 2");
        await Client.GetProgram("app", "a").TerminateAsync();
        await PublishAsync("step", 5, "a");
        await NotesAsync("a 5 1");
        await PublishAsync("step", new string('x', 100_000), subject: null);
        await NotesAsync($" {new string('x', 100_000)} 1");
        // Only the start of a key marks the instance of a single event.
        await PublishAsync("step", 6, "b/iridium.event-1");
        await NotesAsync("b/iridium.event-1 6 1");
        await PublishAsync("step", 7, "b/iridium.event-1");
        await NotesAsync("b/iridium.event-1 7 2");
    }

    [Fact]
    public async Task A_serial_handler_gets_its_next_event_when_the_previous_one_has_succeeded()
    {
        await DeployAsync("app", $"{Sync}\ndef release(): open_up(None)");

        await PublishAsync("sync", "slow", "a");
        await PublishAsync("sync", "next", "a");
        await ReasonAsync("sync() is still handling the previous event");
        await Client.GetProgram("app", "a").Call("release");
        await NotesAsync("begin slow", "open", "end slow", "begin next", "end next");

        await PublishAsync("sync", "slow", "b");
        await PublishAsync("open", null, "b");
        await NotesAsync("begin slow", "open", "end slow");
    }

    [Theory]
    [InlineData("dismiss", "open,begin next,end next")]
    [InlineData("retry", "end bad,open,begin next,end next")]
    [InlineData("again", "begin bad,end bad,open,begin next,end next")]
    [InlineData("terminate", "open,begin next,end next")]
    public async Task A_serial_failure_holds_only_its_instance_until_it_is_closed(string remedy, string then)
    {
        await StartNodeAsync();
        ProgramHandle held = Client.GetProgram("app", "a");
        await DeployAsync("app", Sync);
        await PublishAsync("sync", "bad", "a");
        await RunsAsync(RunStatus.Failed, 1);
        await PublishAsync("open", null, "a");
        await PublishAsync("sync", "next", "a");
        await PublishAsync("sync", "other", "b");
        await ReasonAsync("sync() has failed");
        await NotesAsync("begin bad", "begin other", "end other");
        Assert.Equal(
            ["open_up", "sync"],
            await Client.ListEventsAsync(new() { Waiting = true }).Select(one => one.Handler!).ToArrayAsync()
        );

        await DeployAsync("app", Sync.Replace("== \"bad\"", "== \"worse\""));
        await (
            remedy switch
            {
                "dismiss" => held.DismissFailuresAsync(),
                "terminate" => held.TerminateAsync(),
                "again" => StartAnewAsync(),
                _ => held.RetryAsync(),
            }
        );

        await NotesAsync(then.Split(','));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task The_instance_of_a_failed_event_stays_until_it_is_dismissed_or_retried(bool retries)
    {
        await StartNodeAsync();
        const string Source = "@on('job')\ndef work(event): note(f'{1 // 0}')";
        await DeployAsync("app", Source);
        await PublishAsync("job");
        await RunsAsync(RunStatus.Failed, 1);
        ProgramHandle own = Client.GetProgram((await Client.ListProgramsAsync().SingleAsync()).Id);
        Assert.Equal(1, Alive());

        await DeployAsync("app", Source.Replace("// 0", "// 1"));
        await (retries ? own.RetryAsync() : (Task)own.DismissFailuresAsync());

        await Until(own, now => now.Status == ProgramStatus.Completed);
        Assert.Equal(retries ? ["1"] : [], Notes);
    }

    [Fact]
    public async Task Events_wait_for_a_suspension()
    {
        await StartNodeAsync();
        await DeployAsync("app", "@on('go', per='subject')\ndef go(event): note(event.subject)");
        await PublishAsync("go", null, "b");
        await NotesAsync("b");

        await Host.Tenants.SuspendAsync(ProgramId.DefaultTenant);
        await Until(Client.GetProgram("app", "b"), now => now.Node is null);
        await PublishAsync("go", null, "b");
        await PauseForGoodAsync("suspended");
        await Host.Tenants.UnsuspendAsync(ProgramId.DefaultTenant);
        await NotesAsync("b");
    }

    [Theory]
    [InlineData("wait()", "top-level code")]
    [InlineData("@on('go', per='subject', serial=True)\ndef first(event): wait()", "an earlier event")]
    [InlineData("@on('go', per='subject', serial=True)\nasync def first(event): wait()", "an earlier event")]
    public async Task An_event_stays_outside_while_code_that_can_still_fail_blocks(string blocking, string reason)
    {
        await StartNodeAsync();
        string source = $"{Prelude}{blocking}\n@on('go', per='subject')\ndef second(event): note('second')";
        await Client.DeployAsync("app", new(source, "app.py"), new DeployOptions { SkipPlan = true });
        await PublishAsync("go");
        await PauseForGoodAsync(reason);

        Released.SetResult();

        await NotesAsync("second");
    }

    [Fact]
    public async Task Top_level_code_that_fails_after_a_host_call_does_not_end_the_pause_of_its_event()
    {
        await StartNodeAsync();
        string source = $"{Prelude}wait()\n1 // 0\n@on('go', per='subject')\ndef go(event): pass";
        await Client.DeployAsync("app", new(source, "app.py"), new DeployOptions { SkipPlan = true });
        await PublishAsync("go");
        await PauseForGoodAsync("top-level code");

        Released.SetResult();

        await Until(() => Alive() == 0);
        Assert.Equal(1, Database.Count($"iridium_inbox WHERE due_at = {Never}"));
    }

    [Fact]
    public async Task The_backlog_of_an_instance_loses_its_due_times_and_follows_in_order()
    {
        await StartNodeAsync();
        await DeployAsync("app", Sync);
        string[] subjects = ["a", "b", "c"];
        await Task.WhenAll(subjects.Select(subject => PublishAsync("sync", "bad", subject)));
        await RunsAsync(RunStatus.Failed, 3);
        await Task.WhenAll(
            subjects.SelectMany(one => Enumerable.Range(0, 9).Select(n => PublishAsync("sync", n, one)))
        );
        await Until(() => Database.Scalar("SELECT COUNT(*) FROM iridium_inbox WHERE attempts > 0") == 3);
        Notes.Clear();

        await Until(() => Database.Scalar("SELECT COUNT(due_at) FROM iridium_inbox") == 3);
        await Client.GetProgram("app", "b").DismissFailuresAsync();

        await NotesAsync([.. Enumerable.Range(0, 9).SelectMany(n => (string[])[$"begin {n}", $"end {n}"])]);
    }

    [Fact]
    public async Task An_event_does_not_wait_for_the_serial_handler_of_an_erased_instance()
    {
        await StartNodeAsync();
        await DeployAsync("app", Sync);
        await PublishAsync("sync", "slow", "a");
        await NotesAsync("begin slow");

        // Unlike the client, the store does not tell the activation, which goes on to turn the next event away.
        await new SubjectEraser(Host.Services.Session.Store!.Database, Client.Tenant, "a").ErasePageAsync();
        await PublishAsync("sync", "next", "a");

        await NotesAsync("begin next", "end next");
    }

    [Fact]
    public async Task A_refusal_that_precedes_a_wake_up_postpones_nothing()
    {
        await StartNodeAsync();
        await DeployAsync("app", Sync);
        await PublishAsync("sync", "slow", "a");
        await PublishAsync("sync", "next", "a");
        await ReasonAsync("the previous event");
        ProgramStore store = Host.Services.Session.Store!;
        ProgramId id = Client.GetProgram("app", "a").Id;

        // Two nodes have read the woken row. One holds it, and the instance wakes it before the other does so too.
        await WakeAsync();
        InboxRow stale = (await store.Inbox.ReadAsync(new InboxQueue(id))).Rows[0];
        var postponement = new Postponement(InboxState.Blocked, "busy", TimeSpan.FromDays(1));
        await store.Inbox.PostponeAsync(stale, postponement);
        await WakeAsync();

        Assert.False(await store.Inbox.PostponeAsync(stale, postponement));

        Task WakeAsync() => store.Database.WriteAsync(ProgramId.DefaultTenant, "test", transaction =>
            {
                InboxTable.Wake(transaction, id);
                return ValueTask.FromResult(true);
            });
    }

    [Theory]
    [InlineData("instance")]
    [InlineData("batch")]
    [InlineData("deployment")]
    public async Task No_transaction_deletes_more_than_a_page_of_events(string deleted)
    {
        await StartNodeAsync();
        FaultyStore faults = await RestartWithFaultsAsync();
        await DeployAsync("app", Sync);
        await DeployAsync("app-2", Sync);
        await PublishAsync("sync", "slow", "a");
        await PublishAsync("sync", "next", "a");
        await Until(async () =>
            await Client.ListEventsAsync(new() { Waiting = true }).CountAsync(one => one.Reason!.Contains("previous"))
            == 2
        );
        const string Same = "tenant, kind, deployment, target, function, event, run, position, routing";
        Database.Execute(
            $"""
            WITH RECURSIVE numbers(n) AS (SELECT 1 UNION ALL SELECT n + 1 FROM numbers WHERE n < 1100)
            INSERT INTO iridium_inbox ({Same}, state, key)
            SELECT {Same}, 'queued', key || n FROM numbers, iridium_inbox WHERE target = 'app/a'
            """
        );
        ConcurrentQueue<long> counts = [];
        faults.After = operation =>
        {
            if (operation.Name == "delete")
                counts.Enqueue(Database.Count("iridium_inbox"));
            return Task.CompletedTask;
        };

        await (
            deleted switch
            {
                "instance" => Client.GetProgram("app", "a").DeleteAsync(),
                "batch" => Client.Jobs.StartAsync(new Batch(JobAction.Delete, new() { Deployment = "app" })),
                _ => (Task)Client.StartDeleteDeploymentAsync("app"),
            }
        );

        await Until(() => counts.Contains(1));
        Assert.Contains(102, counts);
        Assert.Equal("app-2/a", (await Client.ListEventsAsync(new() { Waiting = true }).SingleAsync()).Program);
        Assert.Equal("app-2/a", (await Client.ListProgramsAsync().SingleAsync()).Id.Name);
    }

    [Fact]
    public async Task An_event_whose_publisher_has_given_up_does_not_wait_for_a_slow_store()
    {
        await StartNodeAsync();
        FaultyStore faults = await RestartWithFaultsAsync();
        await DeployAsync("app", "@on('go', per='subject')\ndef go(event): note(event.data)");
        faults.Before = operation => operation.Name == "publish" ? Released.Task : Task.CompletedTask;
        Task first = PublishAsync("go", "first");
        await Until(() => faults.Operations.Any(operation => operation.Name == "publish"));
        using var patience = new CancellationTokenSource();
        Task second = Client.PublishAsync(new IridiumEvent("go", "second"), patience.Token);

        await patience.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => second);
        Released.SetResult();

        await Task.WhenAll(first, PublishAsync("go", "third"));
        await NotesAsync("first", "third");
    }

    [Fact]
    public async Task An_event_waits_while_the_top_level_code_fails()
    {
        await StartNodeAsync();
        const string Source = "@on('go', per='subject')\ndef go(event): note('go')\n";
        await Client.DeployAsync(
            "app",
            new($"{Prelude}{Source}1 // 0", "app.py"),
            new DeployOptions { SkipPlan = true }
        );

        await PublishAsync("go");
        await PauseForGoodAsync("ZeroDivisionError");
        await DeployAsync("app", Source);

        await NotesAsync("go");
    }

    [Theory]
    [InlineData("def ping(event): note('x'); publish('ping')")]
    [InlineData("def ping(event): note('x'); relay('ping')")]
    [InlineData("async def ping(event): note('x'); await call(relay, 'ping')")]
    [InlineData("def ping(event): note('x'); send(instance('app', 'b').again)\ndef again(): publish('ping')")]
    [InlineData("def ping(event): note('x'); tell('again')\ndef again(): publish('ping')")]
    public async Task A_loop_ends_in_a_failure_that_names_it(string handler)
    {
        await StartNodeAsync();
        ProgramHandle program = await DeployAsync("app", $"@on('ping', per='subject')\n{handler}");

        await PublishAsync("ping");
        await RunsAsync(RunStatus.Failed, 1);

        Assert.Equal(20, Notes.Count);
        Assert.Matches(
            "Event loop: 'ping' .* to ping\\(\\) of 'app'",
            (await program.DescribeAsync()).LastFailure!.Message
        );
    }

    [Theory]
    [InlineData(false, "begin next,end next")]
    [InlineData(true, "begin deep,end deep,begin next,end next")]
    public async Task A_serial_handler_does_not_skip_the_event_that_has_ended_a_loop(bool again, string then)
    {
        ProgramHandle held = await DeployAsync("app", Sync);
        await Client.PublishAsync(new IridiumEvent("sync", "deep") { Depth = 20 });
        await PublishAsync("sync", "next");
        await ReasonAsync("sync() has failed");
        Assert.Empty(Notes);

        await (again ? StartAnewAsync() : held.DismissFailuresAsync());

        await NotesAsync(then.Split(','));
    }

    [Fact]
    public async Task A_loop_ends_although_it_leads_through_a_version_without_handlers()
    {
        await StartNodeAsync();
        const string Plain = """
            import host
            from iridium import call, send
            async def hop():
                send(hop, after=3600)
                await call(host.relay, "ping")
                await call(host.wait)
            """;
        await Host.DeployAsync("plain", Plain);
        await DeployAsync("app", "@on('ping', per='subject')\ndef ping(event): note('x'); send(instance('plain').hop)");

        await PublishAsync("ping");
        await RunsAsync(RunStatus.Failed, 1);

        Assert.Equal(20, Notes.Count);
    }

    [Fact]
    public async Task A_loop_through_top_level_code_ends()
    {
        await StartNodeAsync();
        string source = $"{Prelude}publish('ping')\n@on('ping')\ndef ping(event): pass";
        await Client.DeployAsync("app", new(source, "app.py"), new DeployOptions { SkipPlan = true });

        await PublishAsync("ping");

        await Until(async () =>
            await Client.ListProgramsAsync().AnyAsync(one => one.Status == ProgramStatus.Failed)
            || await Client
                .ListEventsAsync(new() { Waiting = true })
                .AnyAsync(one => one.Reason!.Contains("Event loop"))
        );
        Assert.Equal(21, await ListPublishedAsync().CountAsync());
    }

    [Fact]
    public async Task A_program_publishes_plain_data_if_it_is_granted()
    {
        const string Source = """
            from decimal import Decimal
            def go(type): return publish(type, {"sum": Decimal("1.5"), "raw": b"a", "inner": [{"n": 1}]}, subject="s")
            @on("made")
            def made(event): note(f"{event.id} {event.source} {event.subject} {event.data.sum!r} {event.data.raw} {event.data.inner[0].n}")
            """;
        ProgramHandle program = await DeployAsync("app", Source);

        string id = await program.Call<string>("go", "made");

        await NotesAsync($"{id} /programs/app s Decimal('1.5') b'a' 1");
        Assert.Equal(
            "ValueError",
            (await Assert.ThrowsAsync<UncaughtException>(() => program.Call("go", "webhook.x"))).Type
        );
        await Tenant.SetGrantsAsync(new Grants { CallPrograms = false });
        Assert.Equal(
            "PermissionError",
            (await Assert.ThrowsAsync<UncaughtException>(() => program.Call("go", "made"))).Type
        );
    }

    [Fact]
    public async Task A_declared_event_has_typed_data_and_an_unknown_one_gets_a_warning()
    {
        await StartNodeAsync();
        const string Source = """
            from host import Priced
            @on("priced")
            def priced(event: Event[Priced]): note(f"{event.data.unit_price!r} {event.data.due.year}")
            @on("prised")
            def other(event): pass
            """;

        Deployment deployed = await Client.DeployAsync("app", new(Prelude + Source, "app.py"));
        await PublishAsync("priced", new Priced(1.10m, new DateTimeOffset(2031, 1, 1, 0, 0, 0, TimeSpan.Zero)));

        await NotesAsync("Decimal('1.10') 2031");
        Assert.Equal("did you mean 'priced'?", Assert.Single(deployed.Warnings).Hint);
    }

    [Theory]
    [InlineData("@on\ndef f(event): pass", "needs the type")]
    [InlineData("@on('a' + 'b')\ndef f(event): pass", "literal type")]
    [InlineData("@on('a', serial=True)\ndef f(event): pass", "needs per=")]
    [InlineData("@on('a', per='ticket')\ndef f(event): pass", "options of @on")]
    [InlineData("@on('a')\ndef _f(event): pass", "top-level function")]
    [InlineData("@on('a')\ndef f(event): pass\n@on('b')\ndef f(event): pass", "name of its own")]
    [InlineData("def g():\n  @on('a')\n  def f(event): pass", "top-level function")]
    [InlineData("@on(cron='0 25 * * *')\ndef f(event): pass", "hour must be from 0 to 23, and not 25")]
    [InlineData("@on(cron='0 noon * * *')\ndef f(event): pass", "is invalid")]
    [InlineData("@on(cron='0 0 30 2 *')\ndef f(event): pass", "never occurs")]
    [InlineData("@on(cron='@daily', tz='Berlin')\ndef f(event): pass", "no time zone")]
    [InlineData("@on(cron='@daily', every=5)\ndef f(event): pass", "either every=")]
    [InlineData("@on('a', every=5)\ndef f(event): pass", "second @on")]
    [InlineData("@on(every=0)\ndef f(event): pass", "positive constant")]
    [InlineData("n = 1\nn += 1\n@on(every=n)\ndef f(event): pass", "positive constant")]
    [InlineData("@on(every=5, overlap='no')\ndef f(event): pass", "options of a schedule")]
    [InlineData("@on('a')\ndef f(): pass", "one argument")]
    [InlineData("@on(every=60)\ndef f(event, context): pass", "one argument")]
    [InlineData("import other", "only the main module")]
    public async Task A_subscription_that_would_not_work_is_an_error(string source, string message)
    {
        await StartNodeAsync();
        const string Other = "import iridium\n@iridium.on('a')\ndef f(event): pass";

        CompilationResult compiled = await Client.CompileAsync(Source(Prelude + source, "app.py", ("other", Other)));

        Assert.Contains(message, Assert.Single(compiled.Errors).Message);
    }

    [Fact]
    public async Task Waiting_events_are_charged_and_move_with_their_tenant_and_go_with_what_they_are_for()
    {
        await StartNodeAsync();
        await DeployAsync("app", Sync, "source");
        IridiumClient source = Client.ForTenant("source");
        IridiumClient target = Client.ForTenant("target");
        var next = new IridiumEvent("sync", "next") { Subject = "a" };
        foreach (string subject in (string[])["a", "b", "c"])
            await source.PublishAsync(new IridiumEvent("sync", "bad") { Subject = subject });
        await source.PublishAsync(next);
        await source.PublishAsync(new IridiumEvent("sync", new string('x', 100_000)) { Subject = "b" });
        await source.PublishAsync(new IridiumEvent("sync") { Subject = "c" });
        await Until(() => Database.Scalar("SELECT COUNT(*) FROM iridium_inbox WHERE reason IS NOT NULL") == 3);
        await NotesAsync("begin bad", "begin bad", "begin bad");
        Assert.InRange((await Host.Tenants.GetAsync("source"))!.Usage.StoredBytes, 100_000, long.MaxValue);

        using var archive = new MemoryStream();
        await source.ExportAsync(archive, new ExportOptions { Move = true });
        await Assert.ThrowsAsync<ProgramSuspendedException>(() => source.PublishAsync(new IridiumEvent("sync")));
        archive.Position = 0;
        await target.ImportAsync(archive);
        await target.ResumeImportedAsync();
        await target.PublishAsync(next);
        Assert.Equal(3, await target.ListEventsAsync(new() { Waiting = true }).CountAsync());
        await target.GetProgram("app", "a").DismissFailuresAsync();
        await NotesAsync("begin next", "end next");

        await target.GetProgram("app", "b").DeleteAsync();
        Assert.Equal("app/c", (await target.ListEventsAsync(new() { Waiting = true }).SingleAsync()).Program);
        await target.StartDeleteDeploymentAsync("app");
        Assert.Empty(await target.ListEventsAsync(new() { Waiting = true }).ToListAsync());
        Assert.Empty((await Host.Cluster.VerifyStoreAsync()).Findings);
        await Host.Tenants.DeleteAsync("source");
        await Host.Tenants.DeleteAsync("target");
        await Until(() => Database.Count("iridium_inbox") + Database.Count("iridium_event") == 0);
    }

    [Fact]
    public async Task A_tenant_that_would_store_too_much_cannot_publish()
    {
        await StartNodeAsync();
        await DeployAsync("app", Sync);
        await Host.Tenants.SetLimitsAsync(ProgramId.DefaultTenant, new TenantLimits { MaxStoredBytes = 1_000_000 });

        await Assert.ThrowsAsync<QuotaExceededException>(() => PublishAsync("sync", new string('x', 1_000_000)));

        Assert.Equal(0, Database.Count("iridium_inbox") + await ListPublishedAsync().CountAsync());
    }
}
