using Iridium.Actors.Engine.Store;
using Iridium.Actors.Tests.Archives;
using Iridium.Actors.Tests.Events;
using Iridium.Palladium;
using Microsoft.Extensions.Time.Testing;
using static Iridium.Tests.TestNode;

namespace Iridium.Actors.Tests.Runs;

/// <summary>What a run keeps after its handler has ended, and what removes that.</summary>
public sealed class RunLifetimeTests : EventTest
{
    private const string Closing = """
        @on("close", per="subject")
        def close(event): end(me())

        @on("go", per="subject")
        def go(event): note(f"{1 // event.data}")
        """;

    private ProgramStore Store => Host.Services.Session.Store!;

    [Theory]
    [InlineData("1 / 0", RunStatus.Failed)]
    [InlineData("note('x'); 1 / 0", RunStatus.Failed)]
    [InlineData("link(ring)", RunStatus.Succeeded)]
    public async Task Failed_runs_and_links_keep_their_instances(string body, RunStatus status)
    {
        await StartNodeAsync();
        await DeployAsync("app", $"from iridium import link\ndef ring(): pass\n@on('go')\ndef go(event): {body}");

        for (int count = 0; count < 4; count++)
            await PublishAsync("go");

        await RunsAsync(status, 4);
        Assert.Equal(4, Alive());
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_run_that_has_failed_before_a_restore_starts_anew_once(bool isPointAfterIt)
    {
        await StartNodeAsync();
        ProgramHandle app = await DeployAsync("app", Closing);
        await PublishAsync("go", 1);
        await NotesAsync("1");
        await RunsAsync(RunStatus.Succeeded, 1);
        long before = Database.Count("iridium_journal");
        await PublishAsync("go", 0);
        await RunsAsync(RunStatus.Failed, 1);
        long run = (await Client.Runs.ListAsync(new(1, Status: RunStatus.Failed), default))[0].Run.Key;
        await app.RestoreAsync(RestorePoint.AtEntry(isPointAfterIt ? Database.Count("iridium_journal") : before));
        await DeployAsync("app", Closing.Replace("1 // ", ""));

        await StartAnewAsync();

        await NotesAsync("0");
        await RunsAsync(RunStatus.Succeeded, 2);
        Assert.Equal(0, (await app.DescribeAsync()).OpenFailures);
        await Assert.ThrowsAsync<RetryRejectedException>(() => app.RetryAsync(new() { Run = run }));
    }

    [Fact]
    public async Task A_restore_does_not_let_events_pass_a_failed_serial_handler()
    {
        await StartNodeAsync();
        ProgramHandle app = await DeployAsync("app", Sync);
        await app.StartAsync();
        long before = Database.Count("iridium_journal");
        await PublishAsync("sync", "bad");
        await NotesAsync("begin bad");
        await RunsAsync(RunStatus.Failed, 1);

        await app.RestoreAsync(RestorePoint.AtEntry(before));

        await PublishAsync("sync", "next");
        await ReasonAsync("sync() has failed");
        await DeployAsync("app", Sync.Replace("\"bad\"", "\"worse\""));
        await StartAnewAsync();
        await NotesAsync("begin bad", "end bad", "begin next", "end next");
    }

    [Theory]
    [InlineData("")]
    [InlineData(", per='subject', serial=True")]
    public async Task A_handler_that_waits_at_a_restored_point_keeps_its_instance_and_its_place(string form)
    {
        string source = $"""
            released = []
            def release(): released.append(1)
            @on("go"{form})
            async def go(event):
                await until(lambda: released or event.data == "next")
                note(event.data)
            """;
        await StartNodeAsync();
        await DeployAsync("app", source);
        await PublishAsync("go", "first");
        await RunsAsync(RunStatus.Waiting, 1);
        ProgramHandle app = Client.GetProgram((await Client.ListProgramsAsync().SingleAsync()).Id);

        await app.RestoreAsync(RestorePoint.AtEntry(Database.Count("iridium_journal")));

        await PublishAsync("go", "next");
        await (form is "" ? NotesAsync("next") : ReasonAsync("still handling"));
        await app.Call("release");
        await (form is "" ? NotesAsync("first") : NotesAsync("first", "next"));
        await Until(() => Alive() == (form is "" ? 0 : 1));
        await RunsAsync(RunStatus.Waiting, 0);
        await Host.AssertIntactAsync();
    }

    [Fact]
    public async Task A_run_that_starts_anew_does_not_replace_one_of_an_earlier_instance()
    {
        await StartNodeAsync();
        ProgramHandle app = await DeployAsync("app", Sync);

        foreach (int round in (int[])[1, 2])
        {
            await PublishAsync("sync", "bad");
            await RunsAsync(RunStatus.Failed, 1);
            await StartAnewAsync();
            await RunsAsync(RunStatus.Retried, round);
            await RunsAsync(RunStatus.Failed, 1);
            await app.DeleteAsync();
        }

        Assert.Equal(2, Database.Count("iridium_run WHERE status = 'dismissed'"));
    }

    [Theory, InlineData("bad", RunStatus.Failed, 0), InlineData("slow", RunStatus.Waiting, 1)]
    public async Task An_archive_has_the_run_of_an_event_that_starts_during_the_export(
        string data,
        RunStatus status,
        int copies
    )
    {
        FaultyStore faults = await RestartWithFaultsAsync();
        await DeployAsync("app", Sync);
        faults.Before = operation => operation.Commit is null ? Task.CompletedTask : Released.Task;
        faults.After = operation =>
            operation.Name == "ListWaitingAsync" && Released.TrySetResult() ? RunsAsync(status, 1) : Task.CompletedTask;
        await PublishAsync("sync", data, "a");

        await Client.ForTenant("copy").ImportAsync(await Client.ExportAsync(new ExportOptions()));

        Assert.Equal(status, (await Client.ForTenant("copy").ListRunsAsync(new()).SingleAsync()).Status);
        Assert.Equal(copies, Database.Count("iridium_inbox WHERE kind = 'event'"));
    }

    [Fact]
    public async Task Disabling_cancels_a_failure_that_has_outlived_its_instance()
    {
        await StartNodeAsync();
        await DeployAsync("app", Closing);
        await PublishAsync("go", 0, "a");
        await PublishAsync("close", null, "a");
        await RunsAsync(RunStatus.Failed, 1);
        await Until(() => Alive() == 0);
        await Until(async () => await Client.ListEventsAsync(new() { Type = EventNames.Failing }).AnyAsync());

        await Client.GetDeploymentHandle("app").SetStateAsync(DeploymentState.Disabled);

        Assert.Equal(1, await Client.ListRunsAsync(new() { Status = RunStatus.Cancelled }).CountAsync());
        await Until(async () => await Client.ListEventsAsync(new() { Type = EventNames.Recovered }).AnyAsync());
    }

    [Theory]
    [InlineData("def go(event): send(renew, after=SECONDS)")]
    [InlineData("def go(event): time.sleep(SECONDS); renew()")]
    [InlineData("async def go(event): time.sleep(SECONDS); renew()")]
    [InlineData("async def go(event): await asyncio.sleep(SECONDS); renew()")]
    [InlineData("async def go(event): await asyncio.gather(asyncio.sleep(SECONDS)); renew()")]
    [InlineData("async def go(event): await asyncio.wait([asyncio.Future()], timeout=SECONDS); renew()")]
    public async Task Only_a_wait_of_an_hour_resets_the_depth(string handler)
    {
        FakeTimeProvider time = await RestartWithClockAsync();
        const string Renewal = """
            import time
            def renew(): publish("renewed", SECONDS, subject="SECONDS")
            @on("go")

            """;
        await DeployAsync("ledger", "@on('renewed')\ndef take(event): note(f'{event.data}')");
        await DeployAsync("hourly", (Renewal + handler).Replace("SECONDS", "3600"));
        await DeployAsync("hasty", (Renewal + handler).Replace("SECONDS", "3000"));
        await Client.PublishAsync(new IridiumEvent("go", null) { Depth = 19 });
        await Until(() => Database.Count("iridium_inbox") == 0);

        time.Advance(TimeSpan.FromHours(2));

        await NotesAsync("3600");
        await RunsAsync(RunStatus.Failed, 1);
        Assert.Contains("Event loop", (await Client.ListRunsAsync(new() { Subject = "3000" }).SingleAsync()).Reason);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_failed_run_outlives_the_end_of_its_instance_until_it_is_dismissed(bool hasSuccessor)
    {
        await StartNodeAsync();
        ProgramHandle app = await DeployAsync("app", Closing);
        await PublishAsync("go", 0);
        await CloseAsync(subject: null);

        await Store.Sweeper.SweepAsync(DateTimeOffset.UtcNow.AddDays(100));
        if (hasSuccessor)
        {
            await PublishAsync("go", 1);
            await NotesAsync("1");
        }

        await RunsAsync(RunStatus.Failed, 1);
        Assert.Equal(1, await Client.GetProgram(app.Id).DismissFailuresAsync());
        await RunsAsync(RunStatus.Dismissed, 1);
    }

    [Fact]
    public async Task The_instance_of_a_plain_handler_leaves_with_its_event()
    {
        await StartNodeAsync();
        await DeployAsync("app", "@on('go')\ndef go(event): print(event.data)");
        await PublishAsync("go", "Ockham Park", "lovelace");
        await RunsAsync(RunStatus.Succeeded, 1);
        await RestartAsync();

        await Store.Events.SweepAsync(DateTimeOffset.UtcNow.AddDays(100));
        await Client.EraseSubjectAsync("lovelace");

        Assert.Empty(Database.Search("Ockham"));
    }

    [Fact]
    public async Task The_child_of_a_plain_handler_keeps_the_event_by_which_an_erasure_finds_it()
    {
        await StartNodeAsync();
        const string Rules = """
            import child
            from iridium import start
            @on("joined")
            def greet(event):
                if event.data: start(child).keep(event.data)
            """;
        const string Child = "kept = []\ndef keep(data): kept.append(data)";
        await Client.DeployAsync("app", Source(Prelude + Rules, "app.py", ("child", Child)));
        await PublishAsync("joined", "Ockham Park", "lovelace");
        await PublishAsync("joined", subject: "childless");
        await Until(() =>
            Database.Count("iridium_program WHERE ended_at IS NOT NULL")
                + Database.Count("iridium_run WHERE packed_instance IS NOT NULL")
            == 2
        );
        await RestartAsync();
        await Store.Events.SweepAsync(DateTimeOffset.UtcNow.AddDays(100));
        Assert.Equal((1, 1), (Alive(), Database.Count("iridium_program")));

        await Client.EraseSubjectAsync("lovelace");

        Assert.Empty(Database.Search("Ockham"));
        Assert.Empty(await ListPublishedAsync().ToListAsync());
    }

    [Fact]
    public async Task An_erasure_finds_the_children_of_an_instance_that_has_expired()
    {
        await StartNodeAsync();
        const string Rules = """
            import child
            from iridium import start
            @on("joined", per="subject")
            def greet(event): start(child).keep(event.data)

            """;
        const string Child = "kept = []\ndef keep(data): kept.append(data)";
        await Client.DeployAsync("app", Source(Prelude + Rules + Closing, "app.py", ("child", Child)));
        await PublishAsync("joined", "Ockham Park", "lovelace");
        await CloseAsync("lovelace");
        await Store.Sweeper.SweepAsync(DateTimeOffset.UtcNow.AddDays(100));
        Assert.Equal((1, 1), (Alive(), Database.Count("iridium_program")));

        await Client.EraseSubjectAsync("lovelace");

        Assert.Equal(0, Alive());
    }

    [Theory]
    [InlineData("")]
    [InlineData(", per='subject'")]
    public async Task An_erasure_finds_the_descendants_of_children_that_have_expired(string form)
    {
        await StartNodeAsync();
        string rules = $"""
            import child
            from iridium import start
            @on("joined"{form})
            def greet(event):
                start(child).keep(event.data, 2)
                end(me())
            """;
        const string Child = """
            import child
            from iridium import end, me, start
            kept = []
            def keep(data, generations):
                kept.append(data)
                if generations:
                    start(child).keep(data, generations - 1)
                    end(me())
            """;
        await Client.DeployAsync("app", Source(Prelude + rules, "app.py", ("child", Child)));
        await PublishAsync("joined", "Ockham Park", "lovelace");
        await Until(() => Database.Count("iridium_program WHERE ended_at IS NOT NULL") == 3);
        await RestartAsync();
        await Store.Sweeper.SweepAsync(DateTimeOffset.UtcNow.AddDays(100));
        Assert.Equal((1, 1), (Alive(), Database.Count("iridium_program")));

        await Client.EraseSubjectAsync("lovelace");

        Assert.Equal(0, Alive());
        Assert.Empty(Database.Search("Ockham"));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_deletion_says_how_many_events_it_has_cancelled(bool isBatch)
    {
        await DeployAsync("app", Sync);
        foreach (string data in (string[])["bad", "held", "held"])
            await PublishAsync("sync", data, "a");
        await ReasonAsync("has failed");
        Assert.Equal(2, await Client.CountWaitingEventsAsync());

        JobDescription? job = isBatch
            ? await Client.Jobs.StartAsync(new Batch(JobAction.Delete, new() { Deployment = "app" }))
            : await Client.StartDeleteDeploymentAsync("app");

        Assert.Equal(2, (await Client.Jobs.WaitAsync(job!.Id)).CancelledEvents);
    }

    [Fact]
    public async Task A_send_to_a_handler_is_rejected()
    {
        ProgramHandle app = await DeployAsync("app", Closing);

        await Assert.ThrowsAsync<MissingFunctionException>(() => app.SendAsync("go", ["forged"]));
    }

    [Fact]
    public async Task A_deleted_tenant_acknowledges_no_event()
    {
        await StartNodeAsync();
        await DeployAsync("app", Closing, "gone");
        await Host.Tenants.DeleteAsync("gone");

        await Assert.ThrowsAsync<ProgramNotFoundException>(() =>
            Client.ForTenant("gone").PublishAsync(new IridiumEvent("go", 1))
        );
    }

    private async Task RestartAsync()
    {
        await RestartWithFaultsAsync();
        await Host.Services.Session.GetAsync();
    }

    /// <summary>Ends a subject's instance, and takes it out of memory.</summary>
    private async Task CloseAsync(string? subject)
    {
        await PublishAsync("close", null, subject);
        await Until(() => Database.Count("iridium_program WHERE ended_at IS NOT NULL") == 1);
        await RestartAsync();
    }
}
