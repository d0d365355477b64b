using Iridium.Actors.Engine.Store;
using Iridium.Actors.Features.Deployments;
using Iridium.Actors.Features.Events;
using Iridium.Actors.Tests.Archives;
using Iridium.Runtime.Runs;
using static Iridium.Tests.TestNode;

namespace Iridium.Actors.Tests.Events;

/// <summary>Missed and failed events are delivered from the log, once and in their order.</summary>
public sealed class RedeliveryTests : EventTest
{
    private const string PerSubject = ", per='subject'";

    /// <summary>Leaves a failure that no redelivery closes.</summary>
    private const string Broken = "async def divide(): 1 / 0\nasync def broken(): asyncio.create_task(divide())\n";

    private static readonly RedeliveryOptions All = new() { Since = DateTimeOffset.UnixEpoch };

    private DeploymentHandle App => Client.GetDeploymentHandle("app");

    [Fact]
    public async Task Two_jobs_deliver_the_missed_events_once()
    {
        await PublishAllAsync("1", "2", "3");
        await PublishAsync("unwanted", subject: "a");
        await DeployAsync("app", Handler("copy", PerSubject));
        await PublishAllAsync("4");
        await NotesAsync("4");
        await RunsAsync(RunStatus.Succeeded, 1);

        RedeliveryPreview preview = await App.PreviewRedeliveryAsync(All);
        long[] queued = await Task.WhenAll(
            RedeliverAsync(All with { Rate = 8 }),
            RedeliverAsync(new() { Subject = "a", Rate = 8 })
        );

        Assert.Equal((3, "a", 3), (preview.Count, preview.SubjectsWithLaterEvents.Single(), queued.Sum()));
        Assert.Equal((await Client.ListEventsAsync().FirstAsync()).PublishedAt, preview.LogStartsAt);
        await NotesAsync("1", "2", "3");
        await DeployAsync("app", Handler("copy", PerSubject) + Handler("added", PerSubject));
        Assert.Equal(0, await RedeliverAsync(All));
    }

    [Fact]
    public async Task A_cancelled_run_is_repeated_only_if_it_has_never_started()
    {
        await DeployAsync("app", Sync);
        await PublishAllAsync("slow", "next");
        await NotesAsync("begin slow");
        await RunsAsync(RunStatus.Waiting, 1);
        await Client.GetProgram("app", "a").DeleteAsync();

        Assert.Equal(1, await RedeliverAsync(All));

        await NotesAsync("begin next", "end next");
    }

    [Theory, InlineData("", 3), InlineData(PerSubject, 3), InlineData(PerSubject + ", serial=True", 1)]
    public async Task Failed_runs_start_anew_only_on_request_and_under_their_new_name(string form, int failed)
    {
        await StartNodeAsync();
        await DeployAsync("app", Handler("copy", form, "1 / 0"));
        await PublishAllAsync("1", "2", "3");
        await RunsAsync(RunStatus.Failed, failed);
        await DeployAsync("app", Handler("renamed", form));

        Assert.Equal(0, await RedeliverAsync(All));
        Assert.Equal(failed, await RedeliverAsync(All with { Again = true }));

        await RunsAsync(RunStatus.Succeeded, 3);
        Assert.Equal("123", form is "" ? string.Concat(Notes.Order()) : string.Concat(Notes));
        Assert.Equal(0, await RedeliverAsync(All with { Again = true }));
        if (form is not "")
            await Assert.ThrowsAsync<RetryRejectedException>(() => Client.GetProgram("app", "a").RetryAsync());
        await Host.AssertIntactAsync();
    }

    [Fact]
    public async Task A_serial_run_starts_anew_although_another_failure_of_its_instance_stays_open()
    {
        await DeployAsync("app", Broken + Handler("copy", PerSubject + ", serial=True", "1 / 0"));
        await Client.GetProgram("app", "a").SendAsync("broken", []);
        await RunsAsync(RunStatus.Failed, 1);
        await PublishAllAsync("1");
        await RunsAsync(RunStatus.Failed, 2);
        await DeployAsync("app", Broken + Handler("copy", PerSubject + ", serial=True"));

        Assert.Equal(1, await RedeliverAsync(All with { Again = true }));

        await NotesAsync("1");
        await PublishAllAsync("2");
        await NotesAsync("2");
        await RunsAsync(RunStatus.Failed, 1);
    }

    [Theory, InlineData(false), InlineData(true)]
    public async Task A_serial_run_that_starts_anew_follows_a_missed_event_beside_another_failure(bool isQueued)
    {
        await PublishAllAsync("1");
        await DeployAsync("app", Broken + Handler("copy", PerSubject + ", serial=True", "1 / 0"));
        await Client.GetProgram("app", "a").SendAsync("broken", []);
        await RunsAsync(RunStatus.Failed, 1);
        await PublishAllAsync("2");
        await RunsAsync(RunStatus.Failed, 2);
        await DeployAsync("app", Broken + Handler("copy", PerSubject + ", serial=True"));
        if (isQueued)
            await RedeliverAsync(All);

        await RedeliverAsync(All with { Again = true });
        await Client.GetProgram("app", "a").DismissFailuresAsync();

        await NotesAsync("1", "2");
    }

    [Fact]
    public async Task A_failed_serial_event_precedes_those_that_it_holds_without_its_journal()
    {
        await StartNodeAsync();
        await DeployAsync("app", Handler("copy", Serial, "1 / 0"));
        await PublishAllAsync("1", "2", "3");
        await ReasonAsync("copy() has failed");
        await DeployAsync("app", Handler("copy", Serial));
        await Client.GetProgram("app", "a").RestoreAsync(RestorePoint.AtEntry(Database.Count("iridium_journal")));
        await Assert.ThrowsAsync<RetryRejectedException>(() => Client.GetProgram("app", "a").RetryAsync());
        await DeployAsync("app", Handler("copy", Serial) + "VERSION = 3\n");

        Assert.Equal(1, await RedeliverAsync(All with { Again = true }));

        await NotesAsync("1", "2", "3");
    }

    [Fact]
    public async Task An_event_is_selected_by_its_id_and_repeated_only_once_no_handler_needs_a_repair()
    {
        string other = Handler("other", PerSubject, "note('other')");
        await DeployAsync("app", other + Handler("copy", PerSubject, "1 / 0"));
        await PublishAllAsync("1", "2");
        await RunsAsync(RunStatus.Failed, 2);
        await NotesAsync("other", "other");
        await DeployAsync("app", other + Handler("copy", PerSubject));
        var first = new RedeliveryOptions { Event = (await ListPublishedAsync().FirstAsync()).Id };

        Assert.Equal(0, await RedeliverAsync(first));
        Assert.Equal(1, await RedeliverAsync(first with { Again = true }));
        await RunsAsync(RunStatus.Succeeded, 3);
        await NotesAsync("1");
        Assert.Equal(1, await RedeliverAsync(first with { Again = true }));

        await NotesAsync("other", "1");
        await RunsAsync(RunStatus.Succeeded, 5);
        Assert.Equal(1, (await Client.GetProgram("app", "a").DescribeAsync()).OpenFailures);
    }

    [Fact]
    public async Task A_discarded_repetition_does_not_make_an_event_a_missed_one()
    {
        await DeployAsync("app", Handler("copy", PerSubject));
        await PublishAllAsync("1");
        await RunsAsync(RunStatus.Succeeded, 1);
        await App.SetStateAsync(DeploymentState.Paused);
        await RedeliverAsync(new() { Event = (await ListPublishedAsync().FirstAsync()).Id, Again = true });

        await Client.DiscardEventsAsync(new EventQuery { Deployment = "app" });

        await RunsAsync(RunStatus.Cancelled, 1);
        Assert.Equal(0, await RedeliverAsync(All));
    }

    [Fact]
    public async Task A_failed_send_of_a_client_starts_anew()
    {
        ProgramHandle app = await DeployAsync("app", "def take(text): 1 / 0");
        await app.SendAsync("take", ["x"]);
        await RunsAsync(RunStatus.Failed, 1);
        await DeployAsync("app", "def take(text): note(text)");

        Assert.Equal(1, await RedeliverAsync(All with { Again = true }));

        await NotesAsync("x");
        await RunsAsync(RunStatus.Succeeded, 1);
    }

    [Fact]
    public async Task A_run_that_was_cancelled_after_its_start_starts_anew_on_request()
    {
        await DeployAsync("app", Sync);
        await PublishAllAsync("slow");
        await NotesAsync("begin slow");
        await RunsAsync(RunStatus.Waiting, 1);
        await Client.GetProgram("app", "a").TerminateAsync();

        Assert.Equal(1, await RedeliverAsync(All with { Again = true }));

        await NotesAsync("begin slow");
        await RunsAsync(RunStatus.Retried, 1);
    }

    [Theory, InlineData(""), InlineData(PerSubject)]
    public async Task A_failed_timer_starts_anew_with_its_arguments_and_variables_and_without_its_handler(string form)
    {
        string source =
            "seen = []\ndef ring(text): note(text + seen[0] + str(1 // 0))\n"
            + Handler("copy", form, "note('set'); seen.append('!'); send(ring, event.data, after=0.01)");
        await DeployAsync("app", source);
        await PublishAllAsync("x");
        await RunsAsync(RunStatus.Failed, 1);
        await DeployAsync("app", source.Replace("1 // 0", "1"));
        var again = new RedeliveryOptions { Event = (await ListPublishedAsync().FirstAsync()).Id, Again = true };

        Assert.Equal(0, await RedeliverAsync(All));
        Assert.Equal(1, await RedeliverAsync(again));

        await NotesAsync("set", "x!1");
        await RunsAsync(RunStatus.Succeeded, 2);
        Assert.Equal(3, await Client.ListRunsAsync(new() { Subject = "a" }).CountAsync());
    }

    [Theory, InlineData(""), InlineData(PerSubject)]
    public async Task A_failed_timer_of_a_private_function_starts_anew_also_after_a_second_failure(string form)
    {
        string source =
            "def _ring(text): note(text); note(str(1 // 0))\n"
            + Handler("copy", form, "send(_ring, event.data, after=0.01)");
        await DeployAsync("app", source);
        await PublishAllAsync("x");
        await RunsAsync(RunStatus.Failed, 1);
        Assert.Equal(1, await RedeliverAsync(All with { Again = true }));
        await RunsAsync(RunStatus.Failed, 1);
        await DeployAsync("app", source.Replace("1 // 0", "1"));

        Assert.Equal(1, await RedeliverAsync(All with { Again = true }));

        await NotesAsync("x", "x", "x", "1");
    }

    [Fact]
    public async Task A_redelivery_does_not_let_a_send_from_outside_reach_a_private_function()
    {
        await DeployAsync("crm", "def _take(): note('taken')");
        await Client.GetProgram("crm").SendAsync("_take", []);
        await RunsAsync(RunStatus.Failed, 1);

        await Client.GetDeploymentHandle("crm").StartRedeliveryAsync(All with { Again = true });

        await RunsAsync(RunStatus.Retried, 1);
        await RunsAsync(RunStatus.Failed, 1);
        Assert.Empty(Notes);
    }

    [Theory, InlineData(false), InlineData(true)]
    public async Task An_erasure_removes_the_failed_sends_to_its_subject(bool isQueued)
    {
        await DeployAsync("crm", Handler("copy", PerSubject) + "def take(text): note(text)");
        await DeployAsync("app", "def go(key): send(instance('crm', key).take, key)");
        await Tenant.SetGrantsAsync(new Grants { CallPrograms = false });
        await Client.GetProgram("app").SendAsync("go", ["ada"]);
        await Client.GetProgram("app").SendAsync("go", ["bob"]);
        await Until(async () => (await FailedSendsAsync()).Length == 2);
        await Tenant.SetGrantsAsync(new Grants());
        DeploymentHandle crm = Client.GetDeploymentHandle("crm");
        await crm.SetStateAsync(DeploymentState.Paused);
        if (isQueued)
            Assert.Equal(2, await RedeliverAsync(All with { Again = true }));

        await Client.EraseSubjectAsync("ada");

        Assert.DoesNotContain(await Client.ListRunsAsync(new()).ToArrayAsync(), run => run.Target == "crm/ada");
        Assert.Equal(isQueued ? 0 : 1, await RedeliverAsync(All with { Again = true }));
        await crm.SetStateAsync(DeploymentState.Active);
        await NotesAsync("bob");
    }

    [Theory, InlineData(false), InlineData(true)]
    public async Task A_redelivered_call_goes_to_the_successor_of_a_failed_instance(bool failsAgain)
    {
        await ForceAsync("wait()\n1 / 0\ndef take(name): pass");
        await DeployAsync("shop", Handler("copy", "", "send(instance('app', 'k').take, event.data)"));
        await PublishAllAsync("x");
        await RunsAsync(RunStatus.Waiting, 1);
        Released.SetResult();
        await RunsAsync(RunStatus.Failed, 1);
        if (failsAgain)
        {
            await ForceAsync("1 / 0\ndef take(name): pass");
            Assert.Equal(1, await RedeliverAsync(All with { Again = true }));
            await RunsAsync(RunStatus.Failed, 1);
        }
        await DeployAsync("app", "def take(name): note(name)");

        Assert.Equal(1, await RedeliverAsync(All with { Again = true }));

        await NotesAsync("x");
    }

    [Theory, InlineData(false), InlineData(true)]
    public async Task A_failed_call_stays_open_when_a_request_replaces_its_instance(bool isInterrupted)
    {
        ProgramHandle instance = await FailWithQueuedCallAsync(isReplaced: isInterrupted);

        if (!isInterrupted)
        {
            await instance.SendAsync("take", ["y"]);
            await NotesAsync("y");
            Assert.Equal(1, (await instance.DescribeAsync()).OpenFailures);
        }

        await RunsAsync(RunStatus.Failed, 1);
        Assert.Equal(1, await RedeliverAsync(All with { Again = true }));
        await NotesAsync("x");
        await Host.AssertIntactAsync();
    }

    [Theory, InlineData("erase"), InlineData("disable"), InlineData("delete")]
    public async Task A_failed_call_that_awaits_a_successor_goes_with_its_subject_or_its_deployment(string way)
    {
        await FailWithQueuedCallAsync(isReplaced: true);
        Assert.Equal(1, Database.Count("iridium_run WHERE program = 'app/k'"));

        await (
            way switch
            {
                "erase" => (Task)Client.EraseSubjectAsync("k"),
                "disable" => App.SetStateAsync(DeploymentState.Disabled),
                _ => Client.DeleteDeploymentAsync("app"),
            }
        );

        Assert.Equal(0, Database.Count("iridium_run WHERE program = 'app/k'"));
    }

    [Theory, InlineData(""), InlineData(PerSubject)]
    public async Task The_failed_timer_of_a_terminated_instance_starts_anew_in_a_successor(string form)
    {
        string source =
            "def ring(text): note(text + str(1 // 0))\n" + Handler("copy", form, "send(ring, event.data, after=0.01)");
        await DeployAsync("app", source);
        await PublishAllAsync("x");
        await RunsAsync(RunStatus.Failed, 1);
        string name = (await Client.ListRunsAsync(new()).FirstAsync()).Program;
        await Client.GetProgram("app", name["app/".Length..]).TerminateAsync();
        await DeployAsync("app", source.Replace("1 // 0", "1"));

        Assert.Equal(1, await RedeliverAsync(All with { Again = true }));

        await NotesAsync("x1");
        await RunsAsync(RunStatus.Succeeded, 2);
    }

    /// <summary>A redelivery follows the numbers of the failed runs.</summary>
    [Fact]
    public async Task Refused_sends_are_listed_in_the_order_in_which_they_were_sent()
    {
        await DeployAsync("app", "def go():\n    for n in range(400): send(getattr(instance('other'), f'take{n}'))");

        await Client.GetProgram("app").SendAsync("go", []);

        await RunsAsync(RunStatus.Failed, 400);
        IAsyncEnumerable<RunDescription> failed = Client.ListRunsAsync(new() { Status = RunStatus.Failed });
        Assert.Equal(
            Enumerable.Range(0, 400).Select(n => $"take{n}"),
            await failed.OrderBy(run => run.Number).Select(run => run.Function).ToArrayAsync()
        );
    }

    [Fact]
    public async Task Redelivered_sends_keep_their_order_and_end_with_the_commit_that_accepts_them()
    {
        await DeployAsync("app", "def go():\n    for n in range(30): send(instance('other').take, str(n))");
        await Client.GetProgram("app").SendAsync("go", []);
        await RunsAsync(RunStatus.Failed, 30);
        await DeployAsync("other", "def take(text): note(text)");
        DeploymentHandle other = Client.GetDeploymentHandle("other");
        await other.SetStateAsync(DeploymentState.Paused);
        Assert.Equal(30, await RedeliverAsync(All with { Again = true }));

        await other.SetStateAsync(DeploymentState.Active);

        await NotesAsync([.. Enumerable.Range(0, 30).Select(n => $"{n}")]);
        // An export would take a send that is still queued for one that has not arrived.
        Assert.Empty(await Client.ListRunsAsync(new() { Status = RunStatus.Queued }).ToArrayAsync());
    }

    [Fact]
    public async Task A_dismissed_run_cannot_be_retried_after_its_row_has_gone()
    {
        await StartNodeAsync();
        ProgramHandle app = await DeployAsync("app", "def go(): 1 / 0");
        await app.SendAsync("go", []);
        await RunsAsync(RunStatus.Failed, 1);
        await app.DismissFailuresAsync();

        Database.Execute("DELETE FROM iridium_run");

        var rejected = await Assert.ThrowsAsync<RetryRejectedException>(() => app.RetryAsync());
        Assert.Equal(RetryRejection.NoFailure, rejected.Reason);
    }

    [Fact]
    public async Task An_event_is_not_repeated_while_its_timer_is_being_repaired()
    {
        await DeployAsync("app", "def ring(): 1 / 0\n" + Handler("copy", PerSubject, "send(ring, after=0.01)"));
        await PublishAllAsync("x");
        await RunsAsync(RunStatus.Failed, 1);
        await App.SetStateAsync(DeploymentState.Paused);
        var again = new RedeliveryOptions { Event = (await ListPublishedAsync().FirstAsync()).Id, Again = true };

        Assert.Equal(1, await RedeliverAsync(again));

        Assert.Equal(0, await RedeliverAsync(again));
    }

    [Fact]
    public async Task A_redelivered_timer_does_not_revive_a_child()
    {
        await StartNodeAsync();
        const string Child = "from iridium import send\ndef ring(): 1 / 0\ndef arm(): send(ring, after=0.01)";
        const string Parent = "from iridium import start\nimport child\ndef go(): start(child, name='kid').arm()";
        await (await Host.DeployAsync("app", Parent, modules: ("child", Child))).Call("go");
        await RunsAsync(RunStatus.Failed, 1);
        RunDescription failed = await Client.ListRunsAsync(new() { Status = RunStatus.Failed }).SingleAsync();
        Assert.Equal("app", failed.Deployment);
        await Client.GetProgram(failed.Program).TerminateAsync();

        Assert.Equal(1, await RedeliverAsync(All with { Again = true }));

        await RunsAsync(RunStatus.Failed, 1);
        Assert.Contains(
            "not delivered",
            (await Client.ListRunsAsync(new() { Status = RunStatus.Failed }).SingleAsync()).Reason
        );
    }

    [Theory, InlineData("redeliver"), InlineData("dismiss"), InlineData("export")]
    public async Task A_failed_send_stays_repairable_although_its_sender_gets_no_successor(string way)
    {
        await StartNodeAsync();
        ProgramHandle app = await DeployAsync("app", "def go(): send(instance('other').take, 'x')");
        await app.Call("go");
        await RunsAsync(RunStatus.Failed, 1);
        await app.TerminateAsync();
        ProgramStore store = Host.Services.Session.Store!;
        await store.Deletions.DeleteProgramAsync((await store.FindProgramAsync(app.Id))!, isReplacement: true);
        await DeployAsync("other", "def take(text): note(text)");

        if (way == "dismiss")
            Assert.Equal(1, await app.DismissFailuresAsync());
        else if (way == "export")
            await Client.ForTenant("target").ImportAsync(await Client.ExportAsync(new ExportOptions()));
        else
            Assert.Equal(1, await RedeliverAsync(All with { Again = true }));

        await RunsAsync(RunStatus.Queued, 0);
        Assert.Equal(way == "export" ? 2 : 0, Database.Count("iridium_run WHERE status = 'failed'"));
    }

    [Fact]
    public async Task A_redelivered_send_waits_for_a_disabled_target()
    {
        await StartNodeAsync();
        await (await DeployAsync("app", "def go(): send(instance('other').take, 'x')")).Call("go");
        await RunsAsync(RunStatus.Failed, 1);
        await DeployAsync("other", "def take(text): note(text)");
        await Client.GetDeploymentHandle("other").SetStateAsync(DeploymentState.Disabled);

        Assert.Equal(1, await RedeliverAsync(All with { Again = true }));

        await Until(() => Database.Count("iridium_inbox WHERE kind = 'call' AND reason IS NULL") == 0);
        Assert.Contains("disabled", (await Client.ListRunsAsync(new()).FirstAsync()).Reason);
        await Client.GetDeploymentHandle("other").SetStateAsync(DeploymentState.Active);
        await NotesAsync("x");
    }

    [Fact]
    public async Task A_job_whose_deployment_is_disabled_fails_without_an_error_in_the_log()
    {
        await StartNodeAsync();
        await PublishAllAsync([.. Enumerable.Range(0, 100).Select(number => $"{number}")]);
        await DeployAsync("app", Handler("copy", PerSubject));
        JobDescription job = await App.StartRedeliveryAsync(All with { Rate = 1 });

        await App.SetStateAsync(DeploymentState.Disabled);
        job = await Client.Jobs.WaitAsync(job.Id).WaitAsync(Patience);

        Assert.Equal((JobStatus.Failed, "The deployment 'app' has been disabled or deleted."), (job.Status, job.Error));
        Assert.DoesNotContain(Host.Log, line => line.Contains("A step of job", StringComparison.Ordinal));
    }

    [Fact]
    public async Task A_failed_send_fails_again_until_its_target_exists()
    {
        await DeployAsync("app", Handler("copy", PerSubject, "send(instance('other').take, event.data)"));
        await PublishAllAsync("x");
        await RunsAsync(RunStatus.Failed, 1);
        Assert.Equal(1, await RedeliverAsync(All with { Again = true }));
        await RunsAsync(RunStatus.Failed, 1);
        await DeployAsync("other", "def take(text): note(text)");

        Assert.Equal(1, await RedeliverAsync(All with { Again = true }));

        await NotesAsync("x");
        await RunsAsync(RunStatus.Queued, 0);
        await RunsAsync(RunStatus.Retried, 2);
        Assert.Equal(0, (await Client.GetProgram("app", "a").DescribeAsync()).OpenFailures);
    }

    [Fact]
    public async Task A_send_whose_target_cannot_start_is_repaired_at_its_sender()
    {
        await Client.DeployAsync("other", new("1 / 0\ndef take(text): pass", "other.py"), new() { SkipPlan = true });
        await DeployAsync("app", Handler("copy", PerSubject, "send(instance('other', 'k').take, event.data)"));
        await PublishAllAsync("x");
        await Until(async () => (await FailedSendsAsync()).Length == 1);
        await DeployAsync("other", "def take(text): note(text)");

        Assert.Equal(1, await RedeliverAsync(All with { Again = true }));

        await NotesAsync("x");
    }

    [Fact]
    public async Task A_send_that_is_not_granted_fails_again_until_it_is()
    {
        await DeployAsync("other", "def take(text): note(text)");
        await DeployAsync("app", Handler("copy", PerSubject, "send(instance('other').take, event.data)"));
        await Tenant.SetGrantsAsync(new Grants { CallPrograms = false });
        await PublishAllAsync("x");
        await Until(async () => (await FailedSendsAsync()).Length == 1);

        Assert.Equal(1, await RedeliverAsync(All with { Again = true }));

        await RunsAsync(RunStatus.Queued, 0);
        Assert.Contains("call-programs", Assert.Single(await FailedSendsAsync()).Reason);
        Assert.Empty(Notes);
        await Tenant.SetGrantsAsync(new Grants());
        Assert.Equal(1, await RedeliverAsync(All with { Again = true }));
        await NotesAsync("x");
    }

    [Fact]
    public async Task An_event_on_its_way_cannot_pass_a_redelivered_one()
    {
        await StartNodeAsync();
        await DeployAsync("app", Handler("copy", Serial, "1 / 0"));
        await PublishAllAsync("1", "2");
        await ReasonAsync("copy() has failed");
        await App.SetStateAsync(DeploymentState.Paused);
        Assert.Equal(1, await RedeliverAsync(All with { Again = true }));
        ProgramStore store = Host.Services.Session.Store!;
        ProgramId id = Client.GetProgram("app", "a").Id;
        await Until(async () => (await store.FindProgramAsync(id))!.State.Owner is null);
        ProgramRecord row = (await store.FindProgramAsync(id))!;
        InboxPage page = await store.Inbox.ReadAsync(new InboxQueue(id));
        Assert.Equal([true, false], page.Rows.Select(one => one.IsRedelivered));

        Assert.Equal(CommitOutcome.Fenced, await AcceptAsync(page.Rows[1]));

        Assert.Equal(CommitOutcome.Committed, await AcceptAsync(page.Rows[0]));
        Assert.Equal(CommitOutcome.Committed, await AcceptAsync(page.Rows[1]));

        Task<CommitOutcome> AcceptAsync(InboxRow one) =>
            store.CommitAsync(new(row, CommitKind.Append) { AcceptedEvents = [new(one.Key, IsNew: true)] });
    }

    [Theory, InlineData(false), InlineData(true)]
    public async Task A_retry_loses_to_a_repair_that_has_closed_its_run(bool isDismissed)
    {
        await DeployAsync("app", Handler("copy", PerSubject, "1 / 0"));
        await PublishAllAsync("1");
        await RunsAsync(RunStatus.Failed, 1);
        await DeployAsync("app", Handler("copy", ""));
        ProgramHandle failed = Client.GetProgram("app", "a");
        (_, ProgramStore store) = await Client.Context.GetStoreAsync(default);
        ProgramRun run = (await Client.Runs.ListAsync(new(1), default))[0].Run;

        Assert.Equal(
            1,
            await (isDismissed ? failed.DismissFailuresAsync() : RedeliverAsync(All with { Again = true }))
        );

        var rejected = await Assert.ThrowsAsync<RetryRejectedException>(() => failed.RetryAsync());
        Assert.Contains("redelivered or dismissed", rejected.Message);
        // A retry that was prepared before the other repair gets as far as its commit.
        ProgramRecord row = (await store.FindProgramAsync(failed.Id))!;
        var late = new ProgramCommit(row, CommitKind.Append) { Runs = [run with { Status = RunStatus.Retried }] };
        Assert.Equal(CommitOutcome.Fenced, await store.CommitAsync(late));
        Assert.Equal(0, await failed.DismissFailuresAsync());
    }

    private static string Handler(string name, string form, string body = "note(event.data)") =>
        $"@on('sync'{form})\ndef {name}(event): {body}\n";

    /// <summary>Lets the top-level code of <c>app/k</c> fail after it has accepted a send, and deploys a fix.</summary>
    /// <param name="isReplaced">Whether a request then removes the instance, and never creates its successor.</param>
    private async Task<ProgramHandle> FailWithQueuedCallAsync(bool isReplaced)
    {
        await StartNodeAsync();
        await ForceAsync("wait()\n1 / 0\ndef take(name): pass");
        await DeployAsync("shop", Handler("copy", "", "send(instance('app', 'k').take, event.data)"));
        await PublishAllAsync("x");
        await Until(() => Database.Count("iridium_run WHERE program = 'app/k'") == 1);
        Released.SetResult();
        await RunsAsync(RunStatus.Failed, 1);
        await DeployAsync("app", "def take(name): note(name)\n" + HandlerOf("other", PerSubject));
        ProgramHandle instance = Client.GetProgram("app", "k");
        ProgramStore store = Host.Services.Session.Store!;
        await Until(async () => (await store.FindProgramAsync(instance.Id))!.State.Owner is null);
        if (isReplaced)
            await store.Deletions.DeleteProgramAsync((await store.FindProgramAsync(instance.Id))!, isReplacement: true);
        return instance;
    }

    private async Task<RunDescription[]> FailedSendsAsync() =>
        await Client.ListRunsAsync(new() { Status = RunStatus.Failed }).Where(run => run.Target != null).ToArrayAsync();

    private async Task PublishAllAsync(params string[] all)
    {
        foreach (string data in all)
            await PublishAsync("sync", data, "a");
    }

    private async Task<long> RedeliverAsync(RedeliveryOptions options)
    {
        JobDescription job = await App.StartRedeliveryAsync(options);
        job = await Client.Jobs.WaitAsync(job.Id).WaitAsync(Patience);
        Assert.Equal((JobStatus.Completed, null, 0), (job.Status, job.Error, job.Failed));
        return job.Succeeded;
    }
}
