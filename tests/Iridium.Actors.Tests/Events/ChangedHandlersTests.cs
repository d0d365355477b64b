using System.Text;
using Iridium.Actors.Features.Deployments;
using Iridium.Actors.Features.Events;
using Iridium.Actors.Features.Runs;
using Iridium.Runtime.Events;
using Microsoft.Extensions.Time.Testing;
using static Iridium.Tests.TestNode;

namespace Iridium.Actors.Tests.Events;

/// <summary>A deploy changes the handlers of an event that waits for a plain one, and for others too.</summary>
public sealed class ChangedHandlersTests : EventTest
{
    private const string Follows = "has yet to get the deployed handlers";

    [Fact]
    public async Task All_new_plain_handlers_get_an_event_whose_subject_is_held()
    {
        string first = $"{Sync}\n{HandlerOf("p", "")}{HandlerOf("s", Serial)}";
        await PublishBehindFailureAsync(first);

        await ForceAsync($"{Sync}\n{HandlerOf("p2", "")}{HandlerOf("s2", Serial)}{HandlerOf("n", "")}");
        await ResumeAsync();

        await NotesInAnyOrderAsync("n 1", "p2 1");
        await ForceAsync(first);
        await Client.GetProgram("app", "a").DismissFailuresAsync();
        await NotesAsync("s 1");
        Assert.Equal((0, 0), (Runs("skipped"), Runs("queued")));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task The_turn_of_a_plain_handler_does_not_skip_a_removed_one_of_a_held_subject(bool isRolledBack)
    {
        string first = $"{Sync}\n{HandlerOf("p", "")}{HandlerOf("s", Serial)}";
        await PublishBehindFailureAsync(first);
        await ForceAsync($"{Sync}\n{HandlerOf("p", "")}{HandlerOf("n", "")}");
        await ResumeAsync();
        await NotesInAnyOrderAsync("n 1", "p 1");

        if (isRolledBack)
            await ForceAsync(first);
        await Client.GetProgram("app", "a").DismissFailuresAsync();

        await (isRolledBack ? NotesAsync("s 1") : RunsAsync(RunStatus.Skipped, 1));
    }

    [Fact]
    public async Task A_handler_that_has_become_plain_under_a_new_name_does_not_also_run_in_an_instance_that_stays()
    {
        await PublishBehindFailureAsync($"{Sync}\n{HandlerOf("s", Serial)}");
        await ForceAsync($"from iridium import upgrading\nassert not upgrading()\n{Sync}\n{HandlerOf("p", "")}");
        await ResumeAsync();

        await Client.GetProgram("app", "a").DismissFailuresAsync();

        await NotesAsync("p 1");
        Assert.Equal(0, Database.Count("iridium_run WHERE handler = 's'"));
    }

    [Fact]
    public async Task A_handler_does_not_run_in_both_forms_if_a_plain_one_has_the_first_turn()
    {
        await PublishBehindFailureAsync($"{Sync}\n{HandlerOf("p", "")}{HandlerOf("s", Serial)}");
        const string Rejected = "from iridium import upgrading\nassert not upgrading()\n";
        await ForceAsync($"{Rejected}{Sync}\n{HandlerOf("p", "")}{HandlerOf("s2", "")}");
        await ResumeAsync();
        await NotesInAnyOrderAsync("p 1", "s2 1");

        await Client.GetProgram("app", "a").DismissFailuresAsync();

        await Until(() => Runs("queued") + Runs("running") + Runs("waiting") == 0);
        Assert.Equal(1, Database.Count("iridium_run WHERE handler = 's' AND status = 'skipped'"));
    }

    [Theory, InlineData("a"), InlineData("a1")]
    public async Task A_repair_stays_with_its_handler_when_another_is_renamed_too(string repaired)
    {
        await StartNodeAsync();
        await ForceAsync("@on('go')\ndef a(event): 1 / 0\n" + HandlerOf("b", ""));
        await PublishAsync("go", 1, "a");
        await NotesAsync("b 1");
        await Until(() => (Runs("failed"), Runs("succeeded")) == (1, 1));
        await PauseAsync();
        await ForceAsync(HandlerOf(repaired, "") + HandlerOf("b", ""));
        await StartAnewAsync();
        await RunsAsync(RunStatus.Queued, 1);

        await ForceAsync(HandlerOf("a2", "") + HandlerOf("b2", ""));
        await ResumeAsync();

        await NotesAsync("a2 1");
    }

    [Theory, InlineData(false), InlineData(true)]
    public async Task A_discarded_repetition_under_a_new_name_is_not_a_missed_event(bool isRenamedInItsTurn)
    {
        await StartNodeAsync();
        DeploymentHandle app = Client.GetDeploymentHandle("app");
        string first = $"{Sync}\n{HandlerOf("p", "")}{HandlerOf("s", Serial)}";
        string renamed = $"{Sync}\n{HandlerOf("p", "")}{HandlerOf("s2", Serial)}";
        await ForceAsync(first);
        await PublishAsync("go", 1, "a");
        await RunsAsync(RunStatus.Succeeded, 2);
        string id = (await ListPublishedAsync().SingleAsync()).Id;
        await PublishAsync("sync", "bad", "a");
        await RunsAsync(RunStatus.Failed, 1);
        await PauseAsync();
        if (!isRenamedInItsTurn)
            await ForceAsync(renamed);
        await app.StartRedeliveryAsync(new() { Event = id, Again = true });
        await RunsAsync(RunStatus.Queued, 2);
        if (isRenamedInItsTurn)
            await ForceAsync(renamed);
        await ResumeAsync();
        await RunsAsync(RunStatus.Succeeded, 3);

        await Client.DiscardEventsAsync(new EventQuery { Deployment = "app" });

        Assert.Equal(1, Database.Count("iridium_run WHERE handler = 's2' AND status = 'cancelled'"));
        Assert.Equal(0, (await app.PreviewRedeliveryAsync(new() { Event = id })).Count);
        await ForceAsync(first);
        Assert.Equal(0, (await app.PreviewRedeliveryAsync(new() { Event = id })).Count);
    }

    [Fact]
    public async Task A_handler_that_has_had_an_event_before_an_export_is_not_new_after_a_deploy()
    {
        string both = HandlerOf("a", "") + HandlerOf("b", "");
        await PublishAndDelayAsync(both, delayed: "a");
        Database.Execute("DELETE FROM iridium_inbox WHERE function = 'a'");
        Database.Execute(
            "UPDATE iridium_run SET status = 'skipped', ended_at = started_at, outcome = @bytes WHERE handler = 'a'",
            Encoding.UTF8.GetBytes(RunTable.HandledBefore)
        );

        await ForceAsync($"{Sync}\n{both}");
        await ResumeAsync();

        await NotesAsync("b 1");
        Assert.Equal(1, Database.Count("iridium_run WHERE handler = 'a'"));
    }

    [Fact]
    public async Task An_imported_run_that_has_started_keeps_its_waiting_event_after_a_deploy()
    {
        string both = HandlerOf("a", "") + HandlerOf("b", "");
        await PublishAndDelayAsync(both, delayed: "a");
        Database.Execute("UPDATE iridium_run SET status = 'waiting' WHERE handler = 'a'");

        await ForceAsync($"{Sync}\n{both}");
        await ResumeAsync();

        await NotesInAnyOrderAsync("a 1", "b 1");
    }

    [Fact]
    public async Task The_first_turn_of_an_event_renames_all_of_its_handlers()
    {
        await PublishAndDelayAsync(HandlerOf("a", "") + HandlerOf("b", ""), delayed: "b");

        await ForceAsync(HandlerOf("a2", "") + HandlerOf("b2", ""));
        await ResumeAsync();

        await NotesInAnyOrderAsync("a2 1", "b2 1");
    }

    [Theory]
    [InlineData("a", "b")]
    [InlineData("b", "a")]
    public async Task Of_two_renamed_plain_handlers_the_one_that_has_not_started_gets_the_event(
        string delayed,
        string started
    )
    {
        await PublishAndDelayAsync(HandlerOf("a", "") + HandlerOf("b", ""), delayed);
        await ResumeAsync();
        await NotesAsync($"{started} 1");

        await ForceAsync(HandlerOf("a2", "") + HandlerOf("b2", ""));
        await MakeDueAsync(delayed);

        await NotesAsync($"{delayed}2 1");
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_timer_waits_for_an_earlier_event_whose_plain_handler_has_moved_to_its_instance(
        bool hasLateEvent
    )
    {
        const string Reminder = """
            def ring(): note('ring')
            @on('set', per='subject')
            def arm(event): send(ring, after=3600)
            @on('late', per='subject')
            def late(event): note('late')

            """;
        FakeTimeProvider time = await RestartWithClockAsync();
        await ForceAsync(Reminder + HandlerOf("paid", ""));
        await PublishAsync("set", subject: "a");
        await Until(() => Runs("succeeded") == 1);
        await PauseAsync();
        await Until(Client.GetProgram("app", "a"), now => now.Node is null);
        await PublishAsync("go", 1, "a");
        await DelayAsync("paid");
        time.Advance(TimeSpan.FromHours(2));
        if (hasLateEvent)
            await PublishAsync("late", subject: "a");
        await ForceAsync(Reminder + HandlerOf("paid", ", per='subject'"));

        await ResumeAsync();

        if (hasLateEvent)
            await ReasonAsync(Follows);
        var subject = new ProgramId(Client.Tenant, "app/a");
        NextEvent next = await Host.Services.Session.Store!.Inbox.FindNextEventAsync(subject, 0, time.GetUtcNow());
        Assert.Equal("paid", next.Handler);
        await MakeDueAsync("paid");
        string[] expected = hasLateEvent ? ["paid 1", "ring", "late"] : ["paid 1", "ring"];
        await Until(() =>
        {
            // The instance reads its inbox again only after a pause.
            time.Advance(TimeSpan.FromMilliseconds(10));
            return Notes.Count == expected.Length;
        });
        await NotesAsync(expected);
    }

    [Fact]
    public async Task A_timer_waits_for_such_an_event_although_a_later_one_has_passed_it_before_the_deploy()
    {
        const string Reminder = """
            def ring(): note('ring')
            def ping(): pass
            @on('set', per='subject')
            def arm(event): send(ring, after=3); note('set')

            """;
        FakeTimeProvider time = await RestartWithClockAsync();
        await ForceAsync(Reminder + HandlerOf("paid", ""));
        await PauseAsync();
        await PublishAsync("go", 1, "a");
        await DelayAsync("paid");
        await ResumeAsync();
        await PublishAsync("go", 2, "b");
        await NotesAsync("paid 2");
        await PublishAsync("set", subject: "a");
        await NotesAsync("set");
        await ForceAsync(Reminder + HandlerOf("paid", ", per='subject'"));

        // Each call wakes the instance, which then reads its inbox for the timer.
        for (int second = 0; second < 6; second++)
        {
            time.Advance(TimeSpan.FromSeconds(1));
            await Client.GetProgram("app", "a").Call("ping");
        }
        await MakeDueAsync("paid");

        await Until(() =>
        {
            time.Advance(TimeSpan.FromMilliseconds(10));
            return Notes.Count == 2;
        });
        await NotesAsync("paid 1", "ring");
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task An_event_is_woken_when_the_earlier_one_turns_out_not_to_be_for_its_instance(bool isDiscarded)
    {
        await PublishAndDelayAsync(HandlerOf("got", ""), delayed: "got");
        await ForceAsync($"{Sync}\n{HandlerOf("got", "")}");
        await ResumeAsync();
        await PublishAsync("open", subject: "a");
        await PauseForGoodAsync(Follows);

        if (isDiscarded)
            await Client.DiscardEventsAsync(new EventQuery { Deployment = "app", Type = "go" });
        else
            await MakeDueAsync("got");

        await NotesInAnyOrderAsync(isDiscarded ? ["open"] : ["got 1", "open"]);
    }

    private async Task PublishBehindFailureAsync(string source)
    {
        await StartNodeAsync();
        await ForceAsync(source);
        await PublishAsync("sync", "bad", "a");
        await NotesAsync("begin bad");
        await RunsAsync(RunStatus.Failed, 1);
        await PauseAsync();
        await PublishAsync("go", 1, "a");
    }

    private async Task PublishAndDelayAsync(string source, string delayed)
    {
        await StartNodeAsync();
        await ForceAsync(source);
        await PauseAsync();
        await PublishAsync("go", 1, "a");
        await DelayAsync(delayed);
    }

    private Task PauseAsync() => Client.GetDeploymentHandle("app").SetStateAsync(DeploymentState.Paused);

    private Task ResumeAsync() => Client.GetDeploymentHandle("app").SetStateAsync(DeploymentState.Active);

    /// <summary>Puts a refused row in a state from which neither a deploy nor the end of a pause wakes it.</summary>
    private Task DelayAsync(string handler) =>
        Until(() =>
            Database.Execute(
                $"""
                UPDATE iridium_inbox SET state = 'due', due_at = {Never}, revision = revision + 1
                WHERE function = '{handler}' AND attempts > 0
                """
            ) > 0
        );

    private Task MakeDueAsync(string handler) =>
        Host.Services.Session.Store!.Database.ExecuteAsync(
            Client.Tenant,
            "test",
            $"UPDATE iridium_inbox SET {InboxTable.MakeDue} WHERE function = {handler}"
        );

    private async Task NotesInAnyOrderAsync(params string[] expected)
    {
        await Until(() => Notes.Count >= expected.Length).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        Assert.Equal(expected, Notes.Order());
        Notes.Clear();
    }
}
