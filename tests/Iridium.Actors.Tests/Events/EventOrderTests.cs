using Iridium.Actors.Features.Events;
using Iridium.Actors.Features.Runs;
using static Iridium.Tests.TestNode;

namespace Iridium.Actors.Tests.Events;

/// <summary>What becomes of events that wait during a deploy, a pause or the end of their instance.</summary>
public sealed class EventOrderTests : EventTest
{
    [Theory]
    [InlineData(Serial, "after", Serial)]
    [InlineData("", "after", "")]
    [InlineData("", "before", Serial)]
    [InlineData(Serial, "before", "")]
    [InlineData("", "after", Serial)]
    public async Task Waiting_events_reach_the_handler_that_subscribes_when_they_are_delivered(
        string form,
        string name,
        string newForm
    )
    {
        await StartNodeAsync();
        await ForceAsync($"1 // 0\n{HandlerOf("before", form)}");
        foreach (int number in Enumerable.Range(0, 5))
            await PublishAsync("go", number, "a");
        await ReasonAsync("ZeroDivisionError");

        await ForceAsync(HandlerOf(name, newForm));
        await PublishAsync("go", 5, "a");

        await Until(() => Runs("succeeded") == 6);
        string[] expected = [.. Enumerable.Range(0, 6).Select(number => $"{name} {number}")];
        Assert.Equal(expected, newForm == Serial ? Notes : Notes.Order());
        Assert.Equal((0, 0), (Runs("skipped"), Runs("queued")));
    }

    [Fact]
    public async Task A_deploy_rewrites_no_event_before_its_turn()
    {
        await StartNodeAsync();
        await DeployAsync("app", $"{Sync}\n{HandlerOf("copy", Serial)}");
        await PublishAsync("sync", "bad", "a");
        await NotesAsync("begin bad");
        foreach (int number in Enumerable.Range(0, 10))
            await PublishAsync("go", number, "a");
        long last = Database.Scalar("SELECT MAX(number) FROM iridium_inbox");

        await ForceAsync($"{Sync}\n{HandlerOf("mirror", Serial)}");
        await PublishAsync("go", "other", "b");

        await NotesAsync("mirror other");
        Assert.Equal(10, Database.Count($"iridium_inbox WHERE function = 'copy' AND number <= {last}"));
        await Client.GetProgram("app", "a").DismissFailuresAsync();
        await NotesAsync([.. Enumerable.Range(0, 10).Select(number => $"mirror {number}")]);
    }

    [Fact]
    public async Task An_event_waits_for_an_earlier_one_whose_plain_handler_has_become_serial()
    {
        await StartNodeAsync();
        await ForceAsync($"1 // 0\n{HandlerOf("got", "")}");
        await PublishAsync("go", 1, "a");
        await ReasonAsync("ZeroDivisionError");
        // No deploy wakes a row in this state.
        Database.Execute($"UPDATE iridium_inbox SET state = 'due', due_at = {Never}, revision = revision + 1");
        await ForceAsync(HandlerOf("got", Serial));

        await PublishAsync("go", 2, "a");
        await PublishAsync("go", 3, "b");

        await ReasonAsync("has yet to get the deployed handlers");
        await NotesAsync("got 3");
        await Host.Services.Session.Store!.Database.ExecuteAsync(
            Client.Tenant,
            "test",
            $"UPDATE iridium_inbox SET {InboxTable.MakeDue}"
        );
        await NotesAsync("got 1", "got 2");
    }

    [Fact]
    public async Task A_failed_run_is_redelivered_under_its_new_name_while_its_event_waits_under_an_old_one()
    {
        await StartNodeAsync();
        await DeployAsync("app", $"@on('go'{Serial})\ndef first(event): 1 // 0\n{HandlerOf("second", Serial)}");
        await PublishAsync("go", 1, "a");
        await ReasonAsync("first() has failed");
        await ForceAsync(HandlerOf("one", Serial) + HandlerOf("two", Serial));

        await StartAnewAsync();

        await NotesAsync("one 1", "two 1");
    }

    [Fact]
    public async Task A_renamed_handler_does_not_get_an_event_again_that_still_waits_for_another()
    {
        await StartNodeAsync();
        await DeployAsync("app", $"{Sync}\n{HandlerOf("greet", "")}{HandlerOf("copy", Serial)}");
        await PublishAsync("sync", "bad", "a");
        await NotesAsync("begin bad");
        await PublishAsync("go", 1, "a");
        await NotesAsync("greet 1");

        await ForceAsync($"{Sync}\n{HandlerOf("welcome", "")}{HandlerOf("mirror", Serial)}");
        await ReasonAsync("sync() has failed");
        await Client.GetProgram("app", "a").DismissFailuresAsync();

        await NotesAsync("mirror 1");
        Assert.Equal(0, Database.Count("iridium_run WHERE handler = 'welcome'"));
    }

    [Fact]
    public async Task An_instance_that_rejects_a_version_runs_its_own_handlers_and_skips_the_others()
    {
        await StartNodeAsync();
        await DeployAsync("app", HandlerOf("before", Serial));
        await PublishAsync("go", 1, "a");
        await NotesAsync("before 1");
        await ForceAsync(
            $"from iridium import migration\n@migration\ndef bad(old): 1 // 0\n{HandlerOf("after", Serial)}"
        );

        await PublishAsync("go", 2, "a");

        await NotesAsync("before 2");
        ListedRun skipped = Assert.Single(await Client.Runs.ListAsync(new(9, Status: RunStatus.Skipped), default));
        Assert.Equal("Its instance stays on version 1, where after() does not subscribe to it.", skipped.Run.Outcome);
    }

    [Fact]
    public async Task An_erased_instance_that_is_still_active_does_not_keep_an_event_from_the_new_handlers()
    {
        await StartNodeAsync();
        await DeployAsync("app", "@on('other', per='subject')\ndef before(event): note('before')");
        await PublishAsync("other", 1, "a");
        await NotesAsync("before");
        await ForceAsync(
            $"from iridium import migration\n@migration\ndef bad(old): 1 // 0\n{HandlerOf("after", Serial)}"
        );
        await PublishAsync("go", 2, "a");
        await Until(() => Database.Count("iridium_run WHERE status = 'skipped'") == 1);

        // As when another node erases it and crashes, this one learns of that only with its next lease.
        var eraser = new SubjectEraser(Host.Services.Session.Store!.Database, Client.Tenant, "a");
        while ((await eraser.ErasePageAsync()).HasMore)
            continue;
        await PublishAsync("go", 3, "a");

        await NotesAsync("after 3");
    }

    [Fact]
    public async Task An_erasure_ends_its_activation_although_an_older_one_of_the_deployment_stays()
    {
        await StartNodeAsync();
        await DeployAsync("app", HandlerOf("take", Serial));
        await PublishAsync("go", 1, "a");
        await NotesAsync("take 1");
        await PublishAsync("go", 2, "b");
        await NotesAsync("take 2");
        await Until(() => Database.Count("iridium_run WHERE status = 'succeeded'") == 2);

        await Client.EraseSubjectAsync("b");

        await Until(() => Host.Cluster.Status.ActivePrograms < 2);
        // The other one, which would be passivated first, is still active.
        Assert.Equal(1, Database.Count("iridium_program WHERE owner IS NOT NULL"));
    }

    [Fact]
    public async Task A_redelivery_starts_a_run_anew_that_has_failed_in_an_instance_that_stays_behind()
    {
        await StartNodeAsync();
        const string FailsOnce = """
            seen = []
            @on('go', per='subject')
            def before(event):
                seen.append(1)
                assert len(seen) > 1
                note('again')
            """;
        ProgramHandle app = await DeployAsync("app", FailsOnce);
        await app.StartAsync();
        await ForceAsync($"from iridium import upgrading\nassert not upgrading()\n{HandlerOf("after", Serial)}");
        await PublishAsync("go");
        await RunsAsync(RunStatus.Failed, 1);

        var options = new RedeliveryOptions { Since = DateTimeOffset.UnixEpoch, Again = true };
        JobDescription job = await Client.GetDeploymentHandle("app").StartRedeliveryAsync(options);
        await Client.Jobs.WaitAsync(job.Id);

        Assert.Equal(0, Runs("failed"));
        await NotesAsync("again");
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task An_event_whose_handler_was_removed_is_skipped_only_in_its_turn(bool isRolledBack)
    {
        await StartNodeAsync();
        string both = $"{Sync}\n{HandlerOf("copy", Serial)}";
        await DeployAsync("app", both);
        await PublishAsync("sync", "bad", "a");
        await NotesAsync("begin bad");
        await PublishAsync("go", 1, "a");
        await ForceAsync(Sync);
        await PublishAsync("open", subject: "b");
        await NotesAsync("open");
        Assert.Equal(1, Runs("queued"));

        if (isRolledBack)
            await ForceAsync(both);
        await Client.GetProgram("app", "a").DismissFailuresAsync();

        await (isRolledBack ? NotesAsync("copy 1") : RunsAsync(RunStatus.Skipped, 1));
    }

    [Fact]
    public async Task A_successor_starts_on_the_version_that_its_predecessor_has_rejected()
    {
        ProgramHandle app = await DeployAsync("app", $"def stop(): end(me())\n{HandlerOf("before", Serial)}");
        await app.StartAsync();
        await ForceAsync($"from iridium import upgrading\nassert not upgrading()\n{HandlerOf("after", Serial)}");
        await app.Call("stop");

        await PublishAsync("go", 1);

        await NotesAsync("after 1");
    }

    [Theory]
    [InlineData("end(me())", "0")]
    [InlineData("pass", "40")]
    public async Task An_event_behind_many_calls_leaves_the_inbox_only_to_start(string last, string calls)
    {
        await StartNodeAsync();
        string source = $"""
            import time
            calls = 0
            def work():
                global calls
                wait()
                time.sleep(0.02)
                calls += 1
                if calls == 40: {last}
            @on("go", per="subject")
            async def go(event):
                await asyncio.sleep(0.01)
                note(str(calls))
            """;
        ProgramHandle app = await DeployAsync("app", source);
        for (int count = 0; count < 40; count++)
            await app.SendAsync("work", []);
        await PublishAsync("go");

        Released.SetResult();

        await NotesAsync(calls);
    }

    [Fact]
    public async Task A_stream_of_calls_does_not_keep_an_event_out()
    {
        await StartNodeAsync();
        const string Source = """
            import time
            log = []
            def work():
                log.append("call")
                if "event" not in log:
                    tell("work")
                    time.sleep(0.01)
            @on("go", per="subject")
            def go(event):
                log.append("event")
                note("event")
            """;
        await DeployAsync("app", Source);
        ProgramHandle app = Client.GetProgram("app", "b");
        await app.SendAsync("work", []);
        await app.SendAsync("work", []);

        await PublishAsync("go", subject: "b");

        await NotesAsync("event");
    }

    [Fact]
    public async Task An_event_that_arrives_while_a_handler_ends_its_instance_goes_to_a_successor()
    {
        const string Source = """
            @on("close", per="subject")
            def close(event):
                wait()
                end(me())
            @on("open", per="subject")
            async def remind(event):
                await asyncio.sleep(0.01)
                note("reminder")
            """;
        await DeployAsync("app", Source);
        await PublishAsync("close");
        await PublishAsync("open");
        await ReasonAsync("close() is running");

        Released.SetResult();

        await NotesAsync("reminder");
    }

    [Fact]
    public async Task A_redelivery_keeps_the_order_of_events_although_the_clock_has_gone_back()
    {
        await StartNodeAsync();
        await PublishAsync("go", 1);
        var second = new StoredEvent
        {
            Type = "go",
            Id = "2",
            Source = "/",
            Json = Google.Protobuf.ByteString.CopyFromUtf8("2"),
        };
        DateTimeOffset behind = DateTimeOffset.UtcNow.AddHours(-1);
        await Host.Services.Session.Store!.Events.AppendAsync(Client.Tenant, [second], behind);
        await DeployAsync("app", HandlerOf("got", Serial));

        await Client.GetDeploymentHandle("app").StartRedeliveryAsync(new() { Since = DateTimeOffset.UnixEpoch });

        await NotesAsync("got 1", "got 2");
    }

    [Fact]
    public async Task An_activation_that_has_been_replaced_does_not_block_an_event()
    {
        await StartNodeAsync();
        await DeployAsync("app", Sync);
        await PublishAsync("sync", "slow");
        await RunsAsync(RunStatus.Waiting, 1);
        Database.Execute("UPDATE iridium_program SET epoch = 1");

        await PublishAsync("sync", "next");

        await ReasonAsync("still handling");
        Assert.Equal(0, Database.Count("iridium_program WHERE epoch = 1"));
    }

    [Fact]
    public async Task An_event_that_is_discarded_on_its_way_never_starts()
    {
        await StartNodeAsync();
        FaultyStore faults = await RestartWithFaultsAsync();
        await DeployAsync("app", HandlerOf("got", Serial));
        faults.Before = operation => operation.Name == "commit" ? Released.Task : Task.CompletedTask;
        await PublishAsync("go", 1);
        await Until(() => faults.Operations.Any(operation => operation.Name == "commit"));

        Assert.Equal(1, await Client.DiscardEventsAsync(new EventQuery { Deployment = "app" }));
        Released.SetResult();
        await PublishAsync("go", 2);

        await NotesAsync("got 2");
        Assert.Equal(1, Runs("cancelled"));
    }

    [Fact]
    public async Task A_repeated_event_is_routed_only_if_it_has_never_had_a_run()
    {
        await StartNodeAsync();
        var early = new IridiumEvent("go", 1) { Id = "1" };
        await Client.PublishAsync(early);
        await DeployAsync("app", HandlerOf("got", Serial));

        await Client.PublishAsync(early);
        await Client.PublishAsync(early);
        await Assert.ThrowsAsync<IdempotencyKeyConflictException>(() =>
            Client.PublishAsync(early with { Subject = "a" })
        );

        await NotesAsync("got 1");
        Assert.Equal((1, 1), (Database.Count("iridium_event WHERE type = 'go'"), Database.Count("iridium_run")));
    }

    [Fact]
    public async Task A_handled_event_goes_with_its_runs_and_leaves_its_id_but_a_failed_one_stays()
    {
        await StartNodeAsync();
        await DeployAsync("app", Sync);
        var handled = new IridiumEvent("sync", "good");
        await Client.PublishAsync(handled);
        await PublishAsync("sync", "bad");
        await AnnounceFailureAsync();
        EventLog log = Host.Services.Session.Store!.Events;

        await log.PruneAsync(Database.Scalar("SELECT id FROM iridium_tenant"), DateTimeOffset.UtcNow.AddDays(1));
        await Client.PublishAsync(handled);

        // The other ids are those of the events about the deploy and the failure.
        Assert.Equal((3, 1), (Database.Count("iridium_event WHERE data IS NULL"), Database.Count("iridium_run")));
        await log.SweepAsync(DateTimeOffset.UtcNow.AddDays(100));
        Assert.Equal((1, 1), (Database.Count("iridium_event"), Runs("failed")));
    }
}
