using System.Text.Json;
using Iridium.Actors.Engine.Store;
using Iridium.Actors.Features.Backtests;
using Iridium.Actors.Tests.HttpRequests;
using Iridium.Runtime.Debugger;
using Microsoft.Extensions.DependencyInjection;
using static Iridium.Actors.Tests.Backtests.InvoicingApplication;

namespace Iridium.Actors.Tests.Backtests;

/// <summary>A plan feeds the logged events to the draft and to the current version, and compares them.</summary>
public sealed class BacktestTests : IAsyncLifetime
{
    private const string Reminders = """
        paid = False
        @on("issued", per="subject")
        async def remind(event):
            await asyncio.sleep(2 * DAY)
            if not paid: mail(event.subject, f"pay {event.data.amount}")
        @on("paid", per="subject")
        def settle(event):
            global paid
            paid = True
        """;

    private InvoicingApplication _app = null!;

    public async Task InitializeAsync() => _app = await StartAsync();

    public async Task DisposeAsync() => await _app.DisposeAsync();

    [Fact]
    public async Task A_longer_wait_sends_fewer_reminders_and_the_plan_names_their_subjects()
    {
        await _app.DeployAsync(Reminders);
        foreach (string invoice in (string[])["prompt", "late", "never"])
            await _app.PublishAsync("issued", invoice);
        await _app.PublishAsync("paid", "prompt");
        await _app.AdvanceAsync(TimeSpan.FromDays(3));
        await _app.PublishAsync("paid", "late");
        await _app.AdvanceAsync(TimeSpan.FromDays(2));
        await _app.PublishAsync("issued", "recent");

        DeploymentPlan plan = await _app.PlanAsync(Reminders.Replace("2 * DAY", "4 * DAY"));

        Assert.EndsWith(
            """
            Backtest of 6 events of 4 subjects
              books.mail  2 -> 1
              runs        6
              if nothing else happens:
                books.mail  1
              summary   1 call of books.mail would not have been made. 1 call of books.mail would have been made 2 days later. If nothing else happens, 1 call of books.mail would be made 2 days later.
              differs   recent, late, never
            """,
            plan.ToText()
        );
        BacktestTimelines late = plan.Backtest!.Timelines[1];
        Assert.Equal("books.mail('late', 'pay 50')", Assert.Single(late.Current, step => step.Differs).Text);
        Assert.Equal(["issued: remind()", "paid: settle()"], late.Draft.Select(step => step.Text));
    }

    [Fact]
    public async Task A_run_that_fails_only_on_the_draft_rejects_the_deploy_and_can_be_debugged()
    {
        await _app.DeployAsync(Plain("print(10 // event.data.amount)"));
        await _app.PublishAsync("issued", "a");
        await _app.PublishAsync("issued", subject: null);
        await _app.PublishAsync("issued", "fails already", amount: 0);
        string draft = Plain("total = 7; mail('a'); await asyncio.sleep(0.5); event.data.amuont");

        var rejected = await Assert.ThrowsAsync<DeploymentRejectedException>(() => _app.DeployAsync(draft));

        Backtest backtest = rejected.Plan!.Backtest!;
        Assert.Equal((2, 3, 1), (backtest.NewlyFailingRuns, backtest.Draft.Failed, backtest.Current!.Failed));
        Assert.Contains("rules.py:7  AttributeError", rejected.Message);
        var copy = (FailedCopy)backtest.Failures[0].History!;
        HistoryHandle history = (await _app.Client.OpenHistoryAsync(copy, CancellationToken.None))!;
        history.GoTo(history.GetTimeline().First(entry => entry.Failure is not null));
        Assert.Contains(history.GetVariables(frame: 0).Variables, one => one is { Name: "total", Value: "7" });
        Assert.Equal(2, (await _app.DeployAsync(draft, new DeployOptions { AllowFailures = true })).Version);
    }

    [Fact]
    public async Task A_failure_only_warns_for_a_first_version_after_todays_data_and_with_an_incomplete_history()
    {
        const string Priced = """
            prices = {}
            def set_price(): prices["tea"] = 5
            @on("sold", per="subject")
            def sell(event): prices.get("tea")
            """;
        await _app.PublishAsync("issued", "a");

        Deployment first = await _app.DeployAsync(Plain("1 / 0"));
        await _app.DeployAsync(Priced);
        Backtest today = await _app.BacktestAsync(Plain("1 / is_paid('a')"));
        await _app.Client.GetProgram(Name, "shop").Call("set_price");
        await _app.PublishAsync("sold", "shop");
        Deployment third = await _app.DeployAsync(Priced.Replace(".get(\"tea\")", "['tea']"));

        Assert.Null(first.Plan!.Backtest!.Current);
        Assert.Contains("no earlier version", Assert.Single(first.Plan.Backtest.Failures).Excuse);
        Assert.Equal((1, 0, true), (today.Draft.Failed, today.NewlyFailingRuns, today.SawTodaysData));
        Assert.Contains("incomplete", Assert.Single(third.Plan!.Backtest!.Failures).Excuse);
    }

    [Fact]
    public async Task Equal_requests_get_their_recorded_answers_in_order_and_only_then_todays()
    {
        await _app.DeployAsync(Plain("is_paid('a'); charge('a'); charge('a')"));
        await _app.PublishAsync("issued", "a");
        _app.IsPaid = _ => true;

        Backtest backtest = await _app.BacktestAsync(
            Plain("print(await call(charge, invoice='a'), charge('a'), is_paid('a'), is_paid('a')); mail('a')")
        );

        Assert.Contains(backtest.Timelines[0].Draft, step => step.Text == "1 2 False True");
        Assert.Equal(["books.charge", "books.mail"], backtest.Draft.Effects.Keys);
        Assert.Equal((2, 2), (_app.Reads.Count, _app.Effects.Count));
    }

    [Fact]
    public async Task A_run_continues_without_an_answer_only_if_it_discards_that()
    {
        const string Helpers = """

            import httpx, requests
            def relay(): return charge('a')
            async def relay_later():
                await asyncio.sleep(0.1)
                return await call(charge, 'a')
            def each(): yield charge('a')
            class Flag:
                def __bool__(self): return charge('a')
            URL = 'https://example.com/'
            """;
        string[] discarding =
        [
            "charge('a')",
            "await call(charge, 'a')",
            "unread = charge('a')",
            "relay()",
            "await relay_later()",
            "for one in 'ab': charge(one)",
            "try: charge('a')\n    except OSError: pass",
            "print(mail('a'))",
            "await asyncio.wait_for(call(charge, 'a'), 5)",
            "await asyncio.gather(call(mail, 'a'), call(mail, 'b'))",
            "await asyncio.gather(call(charge, 'a'), relay_later())",
            "asyncio.create_task(call(mail, 'a'))",
            "http.post(URL)",
            "await call(http.post, URL)",
            "requests.post(URL, json=1)",
            "httpx.post(URL)",
            "await httpx.AsyncClient().post(URL)",
            "instance('bank', 'x').pay()",
            "send(instance('bank').pay)",
            "await call(instance('bank').pay)",
        ];
        string[] reading =
        [
            "print(charge('a'))",
            "print(await call(charge, 'a'))",
            "if relay(): pass",
            "print(await relay_later())",
            "global kept; kept = charge('a')",
            "id = charge('a'); print(locals())",
            "[].extend(map(charge, 'a'))",
            "id = charge('a'); (lambda: id)()",
            "print(*each())",
            "if Flag(): pass",
            "print(instance('bank').pay())",
            "task = asyncio.create_task(relay_later()); await task; print(task.result())",
            "task = asyncio.create_task(relay_later()); await asyncio.gather(task); print(task.result())",
            "both=asyncio.gather(relay_later()); await both; print(both.result())",
            "print(await asyncio.gather(call(charge, 'a')))",
            "requests.post(URL).raise_for_status()",
            "print(await call(http.get, URL))",
            "id = charge('a')\n    try: 1 / 0\n    except Exception: print(id)",
        ];
        await _app.PublishAsync("issued", "a");
        List<string> wrong = [];

        foreach (string line in discarding.Concat(reading))
        {
            string helpers = line.Contains("URL") ? Helpers : Helpers.Replace("import httpx, requests", "");
            BacktestTotals draft = (await _app.BacktestAsync(Plain($"{line}\n    void('a')") + helpers)).Draft;
            (long, long, long) expected = discarding.Contains(line) ? (1, 0, 0) : (0, 1, 0);
            if ((draft.Effects.GetValueOrDefault("books.void"), draft.Inconclusive, draft.Failed) != expected)
                wrong.Add(line);
        }

        Assert.True(wrong.Count == 0, string.Join(" | ", wrong));
        Assert.Empty(_app.Effects);
    }

    [Theory, InlineData("event.subject"), InlineData("'another'")]
    public async Task An_event_of_a_host_call_is_fed_in_only_when_a_copy_makes_that_call(string invoice)
    {
        string script =
            Plain($"if event.data.amount > 10: void({invoice})") + "\n@on('voided')\ndef tell(event): mail('')";
        await _app.DeployAsync(script);
        await _app.PublishAsync("issued", "a", amount: 20);
        await _app.PublishAsync("issued", "b", amount: 200);

        Backtest backtest = await _app.BacktestAsync(script.Replace("> 10", "> 100"));

        Assert.Equal(
            (2, 2, 1),
            (backtest.Events, backtest.Current!.Effects["books.mail"], backtest.Draft.Effects["books.mail"])
        );
    }

    [Fact]
    public async Task The_events_that_copies_publish_meet_in_the_copy_of_another_subject()
    {
        const string Counter = """

            count = 0
            @on("counted", per="subject")
            def add(event):
                global count
                count += 1
                if count == 15: mail(event.subject)
            """;
        for (int invoice = 0; invoice < 15; invoice++)
            await _app.PublishAsync("issued", $"{invoice}");

        Backtest backtest = await _app.BacktestAsync(Plain("publish('counted', None, subject='customer')") + Counter);

        Assert.Equal((15, 1), (backtest.Draft.Effects["publish"], backtest.Draft.Effects["books.mail"]));
        Assert.Equal(15, await _app.Client.ListEventsAsync().CountAsync(one => one.Type != HealthEvent.Enabled));
    }

    [Theory, InlineData(""), InlineData(", per='subject'")]
    public async Task A_renamed_handler_has_the_same_random_numbers_and_a_removed_one_is_not_rejected(string form)
    {
        string script = $"@on('issued'{form})\ndef first(event): mail(str(random.random()))";
        await _app.DeployAsync(script);
        await _app.PublishAsync("issued", "a");

        Backtest renamed = (await _app.DeployAsync(script.Replace("first", "second"))).Plan!.Backtest!;
        Backtest removed = (await _app.DeployAsync("")).Plan!.Backtest!;

        Assert.Equal((1, 0), (renamed.Draft.Effects["books.mail"], renamed.ChangedSubjects.Length));
        Assert.Equal<string>(["a"], removed.ChangedSubjects);
    }

    [Fact]
    public async Task A_plan_counts_waiting_events_and_warns_of_a_handler_with_a_new_name_and_form()
    {
        await _app.DeployAsync("@on('issued', per='subject')\ndef first(event): time.sleep(DAY)");
        for (int count = 0; count < 3; count++)
            await _app.PublishAsync("issued", "a");

        DeploymentPlan both = await _app.PlanAsync(Plain("pass"));
        DeploymentPlan form = await _app.PlanAsync(Plain("pass").Replace("handle", "first"));

        Assert.Equal(2, both.WaitingEvents);
        Assert.Contains("per-subject handler first() becomes the plain handler handle()", both.ToText());
        Assert.DoesNotContain("becomes", form.ToText());
    }

    [Fact]
    public async Task A_failure_only_warns_once_the_current_version_is_inconclusive()
    {
        await _app.PublishAsync("issued", "a");
        await _app.DeployAsync(Plain("print(charge('a')); await asyncio.sleep(0.5); 1 / 0"));

        Backtest backtest = await _app.BacktestAsync(Plain("await asyncio.sleep(0.5); 1 / 0"));

        Assert.Equal((1, 0), (backtest.Draft.Failed, backtest.NewlyFailingRuns));
    }

    [Fact]
    public async Task A_subject_that_reads_without_end_is_inconclusive()
    {
        await _app.PublishAsync("issued", "a");

        Backtest backtest = await _app.BacktestAsync(Plain("for number in range(10**6): is_paid(str(number))"));

        Assert.Equal((1, 200), (backtest.Draft.Inconclusive, _app.Reads.Count));
    }

    [Fact]
    public async Task Schedules_run_from_their_start_until_now()
    {
        const string Daily = "@on(every=86400)\ndef report(event): mail('boss')";
        await _app.DeployAsync(Daily);
        await _app.AdvanceAsync(TimeSpan.FromHours(73));

        Backtest backtest = await _app.BacktestAsync(Daily.Replace("86400", "43200"));

        Assert.Equal((3, 6), (backtest.Current!.Effects["books.mail"], backtest.Draft.Effects["books.mail"]));
    }

    [Fact]
    public async Task An_endless_loop_fails_and_a_subject_that_exceeds_its_budget_is_inconclusive()
    {
        await _app.DeployAsync(Plain("pass"));
        await Tenants.SetLimitsAsync(
            _app.Client.Tenant,
            new() { MaxFuelPerCall = 1_000_000, MaxProgramMemoryBytes = 8 << 20 }
        );
        await _app.PublishAsync("issued", "small");
        for (int count = 0; count < 20; count++)
            await _app.PublishAsync("issued", "large");

        Backtest endless = await _app.BacktestAsync(Plain("while event.subject == 'small': pass"));
        DeploymentPlan hoarding = await _app.PlanAsync(Plain("data = bytes(5_000_000); await asyncio.sleep(DAY)"));

        Assert.Equal(1, endless.NewlyFailingRuns);
        Assert.Equal((1, 0), (hoarding.Backtest!.Draft.Inconclusive, hoarding.Backtest.Current!.Inconclusive));
        Assert.Equal<string>(["large"], hoarding.Backtest.ChangedSubjects);
    }

    [Fact]
    public async Task A_backtest_reports_its_progress_and_is_paid_for_even_if_it_is_cancelled()
    {
        for (int invoice = 0; invoice < 12; invoice++)
            await _app.PublishAsync("issued", $"{invoice}");
        using var stop = new CancellationTokenSource();
        var progress = new Canceller(stop);
        ProgramSource draft = Source(Plain("for _ in range(100_000): pass\n    is_paid(event.subject)"));

        await Assert.ThrowsAnyAsync<OperationCanceledException>(() =>
            _app.Rules.PlanAsync(draft, new DeployOptions { Progress = progress }, stop.Token)
        );

        Assert.Equal(new OperationProgress(10, 12), progress.Latest);
        Assert.Equal(Enumerable.Range(2, 10).Reverse().Select(invoice => $"{invoice}"), _app.Reads);
        Assert.InRange((await Tenants.GetAsync(_app.Client.Tenant))!.Usage.Fuel, 1_000_000, long.MaxValue);
    }

    [Fact]
    public async Task Run_follows_a_logged_event_into_the_future_with_its_own_answers()
    {
        const string Script = "@on('issued', per='subject')\nasync def bill(event):\n    receipt = charge('a')";
        await _app.DeployAsync(Script);
        await _app.PublishAsync("issued", "a");
        string second = await _app.PublishAsync("issued", "a");

        BacktestStep[] steps = await RunAsync($"{Script}; await asyncio.sleep(7 * DAY); mail(str(receipt))", second);

        Assert.Equal(
            [(0, "issued: bill()"), (0, "books.charge('a')"), (7, "books.mail('2', 'hello')")],
            steps.Select(step => ((step.At - steps[0].At).Days, step.Text))
        );
    }

    [Fact]
    public async Task Run_makes_a_sample_from_the_declared_type_or_from_given_data()
    {
        const string Script = """
            @on("ordered")
            def order(event): print(event.data.email, repr(event.data.amount), type(event.data.due).__name__)
            @on("webhook.shop")
            def hook(event): print(event.data.json()["id"])
            @on(every=60)
            async def nag(event):
                while True: mail("a"); await asyncio.sleep(1)
            """;

        Assert.Equal("sample email Decimal('100') date", (await RunAsync(Script, ""))[1].Text);
        Assert.Equal("7", (await RunAsync(Script, "webhook.shop", JsonElement.Parse("""{"id": 7}""")))[1].Text);
        Assert.Equal(BacktestStepKind.Omitted, (await RunAsync(Script, "iridium.schedule"))[^1].Kind);
        await Assert.ThrowsAsync<ArgumentException>(() => RunAsync(Script, "webhook.shop"));
        await Assert.ThrowsAsync<ArgumentException>(() => RunAsync(Script, "unknown"));
    }

    [Fact]
    public async Task Run_makes_samples_of_health_events()
    {
        const string Script = "@on('iridium.*')\ndef alert(event): print(*event.data.values())";

        Assert.Equal("sample sample ValueError sample.py 1", (await RunAsync(Script, ""))[1].Text);
        foreach (string type in EventNames.HealthTypes)
            Assert.Equal("7", (await RunAsync(Script, type, JsonElement.Parse("""{"id": 7}""")))[1].Text);
    }

    [Fact]
    public async Task The_events_about_a_deployments_own_health_are_not_counted()
    {
        await _app.DeployAsync(Plain("1 / 0"));
        await _app.PublishAsync("issued", "a");
        await TestNode.Until(async () =>
            await _app.Client.ListEventsAsync(new() { Type = EventNames.Failing }).AnyAsync()
        );

        Assert.Equal(1, (await _app.BacktestAsync("@on('iridium.*')\ndef alert(event): pass")).Events);
    }

    [Fact]
    public async Task Schedules_come_after_all_other_subjects()
    {
        await _app.DeployAsync(Plain("mail('a')") + "\n@on(every=3600)\ndef report(event): mail('boss')");
        await _app.PublishAsync("issued", "a");
        await _app.AdvanceAsync(TimeSpan.FromHours(1));

        Assert.Equal<string>(["a", "(no subject)"], (await _app.BacktestAsync("")).ChangedSubjects);
    }

    [Theory, InlineData(false), InlineData(true)]
    public async Task A_copy_that_still_waits_for_an_interrupted_request_is_inconclusive(bool isDisabled)
    {
        await _app.DeployAsync(
            Plain(
                "try: await asyncio.wait_for(call(refund), DAY)\n    except TimeoutError: await asyncio.sleep(9 * DAY)"
            )
        );
        await _app.PublishAsync("issued", "a");
        string draft = Plain("await call(refund)");

        Backtest waiting = await _app.BacktestAsync(draft);
        if (isDisabled)
            await _app.Rules.SetStateAsync(DeploymentState.Disabled);
        await _app.AdvanceAsync(TimeSpan.FromDays(2));
        Backtest interrupted = await _app.BacktestAsync(draft);

        Assert.Equal(
            (0, 1, 0),
            (waiting.Draft.Inconclusive, interrupted.Draft.Inconclusive, interrupted.Current!.Inconclusive)
        );
    }

    [Fact]
    public async Task No_function_is_called_once_the_tenant_is_suspended()
    {
        await _app.PublishAsync("issued", "a");
        await _app.PublishAsync("issued", "a");
        _app.IsPaid = _ => Tenants.SuspendAsync(_app.Client.Tenant).Wait(TestNode.Patience);

        await Assert.ThrowsAsync<TenantSuspendedException>(() => _app.PlanAsync(Plain("is_paid(event.id)")));

        Assert.Single(_app.Reads);
    }

    [Fact]
    public async Task An_event_that_is_removed_during_the_backtest_makes_its_subject_incomplete()
    {
        const string Script = """
            due = []
            @on("issued", per="subject")
            def issue(event): due.append(1)
            @on("paid", per="subject")
            def pay(event): due.clear()
            @on("asked")
            def ask(event): is_paid("b")
            """;
        await _app.PublishAsync("issued", "a");
        await _app.PublishAsync("paid", "a");
        // These fill the first batch, whose read removes an event of the second.
        for (int count = 0; count < 10; count++)
            await _app.PublishAsync("asked", "b");
        await _app.DeployAsync(Script);
        (_, ProgramStore store) = await _app.Services.GetRequiredService<ClientContext>().GetStoreAsync(default);
        _app.IsPaid = _ =>
            store
                .Database.DeleteAsync(ProgramId.DefaultTenant, $"DELETE FROM iridium_event WHERE type = {"issued"}")
                .Wait(TestNode.Patience);

        Backtest backtest = await _app.BacktestAsync(Script.Replace("clear", "pop"));

        Assert.Contains("incomplete", Assert.Single(backtest.Failures).Excuse);
    }

    [Fact]
    public async Task A_listed_request_fails_if_the_host_would_reject_its_arguments()
    {
        await _app.DeployAsync(Plain("pass"));
        await _app.PublishAsync("issued", "a");

        foreach (
            string line in (string[])["mail('a', event.data.amount)", "print(await call(charge, event.data.amount))"]
        )
        {
            var rejected = await Assert.ThrowsAsync<DeploymentRejectedException>(() =>
                _app.DeployAsync(Plain($"mail('a'); {line}"))
            );
            Assert.Matches("would newly fail.*TypeError.*must be str, not int", rejected.Message);
        }
        Assert.Empty(_app.Effects);
    }

    [Fact]
    public async Task A_past_outage_counts_only_if_both_versions_meet_it()
    {
        await _app.DeployAsync(Plain("try: mail('a')\n    except Exception: pass"));
        _app.IsDown = true;
        await _app.PublishAsync("issued", "a");

        Backtest unguarded = await _app.BacktestAsync(Plain("mail('a')"));
        await _app.DeployAsync(Plain("mail('a', 'another text')"));
        Backtest reverted = await _app.BacktestAsync(Plain("mail('a')"));

        Assert.Equal((1, 1, 0), (unguarded.NewlyFailingRuns, reverted.Draft.Failed, reverted.NewlyFailingRuns));
    }

    [Theory, InlineData(503, 0), InlineData(429, 0), InlineData(404, 1)]
    public async Task A_recorded_response_counts_against_a_return_to_its_request_unless_it_was_an_outage(
        int status,
        int newlyFailing
    )
    {
        await using WebServer server = await WebServer.StartAsync();
        server.Statuses.Enqueue(status);
        await Tenants.SetGrantsAsync(_app.Client.Tenant, new Grants { PrivateHosts = ["127.0.0.1"] });
        string first = Plain($"http.get('http://127.0.0.1:{server.PlainPort}/flaky').raise_for_status()");
        await _app.DeployAsync(first);
        await _app.PublishAsync("issued", "a");
        await _app.DeployAsync(Plain("pass"));

        Backtest reverted = await _app.BacktestAsync(first);

        Assert.Empty(server.Statuses);
        Assert.Equal((1, newlyFailing), (reverted.Draft.Failed, reverted.NewlyFailingRuns));
    }

    private IIridiumTenants Tenants => _app.Services.GetRequiredService<IIridiumTenants>();

    private static string Plain(string body) => $"@on('issued')\nasync def handle(event):\n    {body}";

    private async Task<BacktestStep[]> RunAsync(string script, string wanted, JsonElement? data = null) =>
        [.. (await _app.Rules.GetRunner(Source(script)).TryEventAsync(wanted, data)).Result.Timelines[0].Draft];

    private sealed class Canceller(CancellationTokenSource stop) : IProgress<OperationProgress>
    {
        public OperationProgress Latest { get; private set; }

        public void Report(OperationProgress value)
        {
            Latest = value;
            if (value.Completed > 0)
                stop.Cancel();
        }
    }
}
