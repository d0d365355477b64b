using System.Diagnostics.Metrics;
using System.Text;
using Iridium.Actors.Engine.Jobs;
using Iridium.Actors.Tests.Archives;
using Iridium.Palladium;
using Iridium.Tests;
using static Iridium.Tests.TestNode;

namespace Iridium.Actors.Tests.Events;

/// <summary>Events and their runs can be found, measured and erased.</summary>
public sealed class EventLogTests : EventTest
{
    [Fact]
    public async Task A_run_that_was_running_before_a_restart_is_listed_as_waiting_once_it_waits()
    {
        await StartNodeAsync();
        await DeployAsync("app", "@on('a', per='subject')\nasync def take(event):\n  wait()\n  await until(lambda: 0)");
        await PublishAsync("a", subject: "a");
        await RunsAsync(RunStatus.Running, 1);
        await Host.DisposeAsync();
        Released.SetResult();

        await StartNodeAsync();

        await RunsAsync(RunStatus.Waiting, 1);
    }

    [Fact]
    public async Task A_clients_events_do_not_run_up_an_endless_debt()
    {
        await StartNodeAsync();
        await DeployAsync("app", Sync);
        await Client.GetDeploymentHandle("app").SetStateAsync(DeploymentState.Paused);
        await Host.Tenants.SetLimitsAsync(Client.Tenant, new TenantLimits { MaxFuelPerSecond = 100 });

        for (int step = 0; step < 100; step++)
            await PublishAsync("open", subject: "a");

        // Each event costs ten seconds of this rate.
        Assert.InRange(Host.Services.Tenants[Client.Tenant].FuelRate!.Delay.TotalSeconds, 0, 100);
    }

    /// <summary>Without its waiting events, an instance would fire the timers that are behind them.</summary>
    [Theory]
    [InlineData(1)]
    [InlineData(1200)]
    public async Task An_erasure_never_leaves_an_instance_without_its_first_waiting_event(int waiting)
    {
        await StartNodeAsync();
        FaultyStore faults = await RestartWithFaultsAsync();
        await DeployAsync("app", Sync);
        await DeployAsync("late", "@on('paid', per='subject')\ndef take(event): pass");
        await PublishAsync("open", subject: "a");
        await PublishAsync("paid", subject: "a");
        await RunsAsync(RunStatus.Succeeded, 2);
        await Client.GetDeploymentHandle("late").SetStateAsync(DeploymentState.Paused);
        await Client.GetDeploymentHandle("app").SetStateAsync(DeploymentState.Paused);
        await Task.WhenAll(Enumerable.Range(0, waiting).Select(_ => PublishAsync("open", subject: "a")));
        await PublishAsync("paid", subject: "a");
        long first = Database.Scalar("SELECT MIN(number) FROM iridium_inbox WHERE target = 'app/a'");
        long late = Database.Scalar("SELECT number FROM iridium_inbox WHERE target = 'late/a'");
        long gaps = 0;
        faults.After = _ =>
        {
            string head = $"SELECT 1 FROM iridium_inbox WHERE target = p.name AND number IN ({first}, {late})";
            Interlocked.Add(ref gaps, Database.Count($"iridium_program p WHERE NOT EXISTS ({head})"));
            return Task.CompletedTask;
        };

        Assert.Equal(waiting + 3, await Client.EraseSubjectAsync("a"));

        faults.After = FaultyStore.Pass;
        Assert.Equal((0, 0), (gaps, Database.Count("iridium_inbox WHERE kind = 'event'")));
    }

    /// <summary>Top-level code that calls the host is committed before it takes its event.</summary>
    [Fact]
    public async Task An_event_that_is_on_its_way_gives_an_erased_subject_no_instance()
    {
        await StartNodeAsync();
        FaultyStore faults = await RestartWithFaultsAsync();
        await DeployAsync("app", "note('started')\n@on('go', per='subject')\ndef go(event): pass");
        var isHeld = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        var isWritten = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        faults.Before = one => one.Commit is not null && isHeld.TrySetResult() ? Released.Task : Task.CompletedTask;
        faults.After = one => Task.FromResult(one.Commit is not null && isWritten.TrySetResult());
        await PublishAsync("go", subject: "lovelace");
        await Until(() => isHeld.Task.IsCompleted);

        await Client.EraseSubjectAsync("lovelace");
        Released.SetResult();

        await Until(() => isWritten.Task.IsCompleted);
        Assert.Empty(Database.Search("lovelace"));
        await PublishAsync("go", subject: "lovelace");
        await RunsAsync(RunStatus.Succeeded, 1);
        await NotesAsync("started");
    }

    [PostgreSqlFact]
    public async Task An_erasure_waits_for_a_creation_that_has_yet_to_commit()
    {
        await StartNodeAsync();
        await DeployAsync("app", "note('started')\n@on('go', per='subject')\ndef go(event): pass");
        Database.Execute(
            """
            CREATE FUNCTION held() RETURNS trigger LANGUAGE plpgsql SET lock_timeout = 0 AS
                'BEGIN PERFORM pg_advisory_xact_lock(57); RETURN NEW; END';
            CREATE CONSTRAINT TRIGGER held AFTER INSERT ON iridium_program INITIALLY DEFERRED
                FOR EACH ROW EXECUTE FUNCTION held()
            """
        );
        Task erasure;
        using (Database.Begin("SELECT pg_advisory_xact_lock(57)"))
        {
            await PublishAsync("go", subject: "lovelace");
            await Until(() => CountWaiting() > 0);
            erasure = Client.EraseSubjectAsync("lovelace");
            await Until(() => erasure.IsCompleted || CountWaiting() > 1);

            Assert.False(erasure.IsCompleted);
        }

        await erasure;
        Assert.Empty(Database.Search("lovelace"));

        long CountWaiting() =>
            Database.Count(
                $"""
                pg_locks JOIN pg_stat_activity USING (pid)
                WHERE NOT granted AND application_name = '{Database.Schema}'
                """
            );
    }

    [Fact]
    public async Task Events_and_runs_are_found_by_each_filter()
    {
        await StartNodeAsync();
        await DeployAsync("app", Sync);
        await Client.PublishAsync(new IridiumEvent("sync", "bad") { Id = "1", Subject = "a" });
        await Client.PublishAsync(new IridiumEvent("sync", "held") { Id = "2", Subject = "a" });
        await ReasonAsync("has failed");
        await AnnounceFailureAsync();
        await Client.PublishAsync(new IridiumEvent("sync", "fine") { Id = "3", Subject = "b" });
        await Client.PublishAsync(new IridiumEvent("unwanted", "hi"u8.ToArray()) { Id = "4" });
        await RunsAsync(RunStatus.Succeeded, 1);

        LoggedEvent[] log = await ListPublishedAsync().ToArrayAsync();

        Assert.Equal(["bad", "held", "fine", "aGk="], log.Select(one => $"{one.Data}"));
        Assert.Equal("2", log.Single(one => one.Reason is not null).Id);
        Assert.Equal("12", await EventsAsync(new() { Subject = "a" }));
        Assert.Equal("2", await EventsAsync(new() { Subject = "a", Waiting = true }));
        Assert.Equal("4", await EventsAsync(new() { Type = "unwanted" }));
        Assert.Equal("3", await EventsAsync(new() { Id = "3" }));
        Assert.Equal("34", await EventsAsync(new() { Since = log[2].PublishedAt }));
        Assert.Equal("23", await EventsAsync(new() { Deployment = "app", After = log[0].Number }));
        Assert.Equal("2 Queued, 1 Failed", await ListAsync(new() { Subject = "a" }));
        Assert.Equal("1 Failed", await ListAsync(new() { Subject = "a", Status = RunStatus.Failed }));
        Assert.Equal("3 Succeeded", await ListAsync(new() { Event = "3", Deployment = "app" }));
        Assert.Equal(1, await Client.Events.CountWaitingAsync(new() { Program = "app/a" }, default));
        Assert.Empty(await Client.ForTenant("other").ListRunsAsync(new() { Subject = "a" }).ToListAsync());

        async Task<string> EventsAsync(EventQuery query) =>
            string.Concat(await Client.ListEventsAsync(query).Select(one => one.Id).ToListAsync());

        async Task<string> ListAsync(RunQuery query) =>
            string.Join(
                ", ",
                await Client.ListRunsAsync(query).Select(one => $"{one.Event} {one.Status}").ToListAsync()
            );
    }

    [Fact]
    public async Task Data_that_is_not_JSON_hides_no_event()
    {
        ProgramHandle app = await DeployAsync(
            "app",
            "def go():\n  for data in {(1, 2): 3j}, 1e999, [1]: publish('a', data)"
        );
        await app.Call("go");

        Assert.Equal("[1]", $"{(await ListPublishedAsync().ToListAsync())[2].Data}");
    }

    [Fact]
    public async Task Only_its_own_program_can_call_a_handler()
    {
        ProgramHandle app = await DeployAsync(
            "app",
            "@on('a')\ndef take(event): note(event)\ndef go(): send(take, 'own')"
        );

        await Assert.ThrowsAsync<MissingFunctionException>(() => app.Call("take", "forged"));
        await app.Call("go");

        await NotesAsync("own");
    }

    [Fact]
    public async Task An_erased_subject_leaves_nothing_and_does_not_come_back()
    {
        await StartNodeAsync();
        const string Rules = """
            import child
            from iridium import start

            @on("joined")
            def greet(event):
                print(event.data)
                start(child).keep(event.data)

            @on("joined")
            async def remind(event): await asyncio.sleep(3600)

            @on("joined", per="subject")
            @on("moved", per="subject", serial=True)
            def copy(event): raise ValueError(event.data)
            """;
        const string Child = "kept = []\ndef keep(data): kept.append(data)";
        await Client.DeployAsync("app", Source(Prelude + Rules, "app.py", ("child", Child)));
        var joined = new IridiumEvent("joined", "Ockham Park") { Subject = "lovelace" };
        await PublishAsync("joined", "Dorset Street", "babbage");
        await Client.PublishAsync(joined);
        await Task.WhenAll(Enumerable.Range(0, 300).Select(_ => PublishAsync("moved", joined.Data, joined.Subject)));
        await RunsAsync(RunStatus.Failed, 3);
        await RunsAsync(RunStatus.Succeeded, 4);
        await Client.Failures.ListAsync();
        Assert.Contains("iridium_journal.data", Database.Search("Ockham"));

        Assert.Equal(301, await Client.EraseSubjectAsync("lovelace"));

        Assert.True((await Client.PublishAsync(joined)).IsDuplicate);
        Assert.Empty(Database.Search("Ockham"));
        Assert.Empty(Database.Search("lovelace"));
        Assert.Equal(3, await Client.ListRunsAsync(new() { Subject = "babbage" }).CountAsync());
        await Host.AssertIntactAsync();
        foreach (string suffix in TestStore.IsPostgreSql ? [] : new[] { "", "-wal" })
        {
            using var file = new FileStream(
                Database.Location + suffix,
                FileMode.Open,
                FileAccess.Read,
                FileShare.ReadWrite
            );
            using var reader = new StreamReader(file, Encoding.Latin1);
            Assert.DoesNotContain("Ockham", await reader.ReadToEndAsync(), StringComparison.Ordinal);
        }
    }

    [Fact]
    public async Task An_instance_without_events_is_erased_only_if_its_key_is_a_subject()
    {
        await StartNodeAsync();
        await DeployAsync("tickets", $"{Sync}\ndef ping(): pass");
        await DeployAsync("orders", "@on('a')\ndef take(event): pass\ndef ping(): pass");
        await Client.GetProgram("tickets", "7").Call("ping");
        await Client.GetProgram("orders", "7").Call("ping");

        await Client.EraseSubjectAsync("7");

        Assert.Equal(0, Database.Count("iridium_program WHERE name = 'tickets/7'"));
        Assert.Equal(1, Database.Count("iridium_program WHERE name = 'orders/7'"));
    }

    [Fact]
    public async Task Gauges_show_what_waits_and_what_has_failed()
    {
        await StartNodeAsync();
        await DeployAsync("app", Sync, "measured");
        IridiumClient client = Client.ForTenant("measured");
        for (int count = 0; count < 3; count++)
            await client.PublishAsync(new IridiumEvent("sync", "bad"));
        await Until(async () => await client.ListRunsAsync(new() { Status = RunStatus.Failed }).AnyAsync());
        Dictionary<string, double> values = [];
        using var gauges = new BacklogGauges(Host.Services.Clock, Host.Services.Options);
        using var listener = new MeterListener();
        listener.InstrumentPublished = (instrument, _) =>
        {
            if (instrument.Meter.Scope == gauges)
                listener.EnableMeasurementEvents(instrument);
        };
        listener.SetMeasurementEventCallback<double>(
            (gauge, value, tags, _) => values[$"{tags[0].Value} {gauge.Name}"] = value
        );
        listener.Start();

        await client.Failures.ListAsync();
        await Host.Services.Session.Store!.Database.Storage["measured"].CountAsync();
        await gauges.RefreshAsync(Host.Services.Session.Store!);
        listener.RecordObservableInstruments();

        Assert.Equal((2, 1), (values["measured iridium.event.waiting"], values["measured iridium.run.failed"]));
        Assert.InRange(values["measured iridium.event.waiting.age"], double.Epsilon, 3600);
        Assert.Equal(1, values["measured iridium.deployment.failing"]);
        double stored = values["measured iridium.tenant.stored"];
        Assert.NotEqual(0, stored);
        Assert.Equal(
            stored / Host.Services.Options.Limits.MaxStoredBytesPerTenant,
            values["measured iridium.tenant.stored.share"]
        );
    }
}
