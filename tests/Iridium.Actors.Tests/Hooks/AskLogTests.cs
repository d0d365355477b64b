using Iridium.Actors.Features.Backtests;
using Iridium.Actors.Features.Events;
using Iridium.Palladium;
using static Iridium.Tests.TestNode;

namespace Iridium.Actors.Tests.Hooks;

public sealed class AskLogTests : HookTest
{
    [Fact]
    public async Task An_ask_is_an_event_with_a_run_that_has_its_reads_and_its_answer()
    {
        await DeployAsync(Rule("print('seen')\n    return Refusal(reason=f'{is_member(request.customer)}')"));
        await DeployAsync("@on('*')\ndef spy(event): notify(event.type)", "spy");

        await AskAsync();

        RunDescription run = Assert.Single(await RunsAsync(1));
        Assert.Equal(("rule", "ada", RunStatus.Succeeded), (run.Deployment, run.Subject, run.Status));
        Assert.Contains("'reason': 'True'", run.Result);
        string steps = string.Join('\n', (await Client.ListRunStepsAsync(run.Number)).Select(step => step.Text));
        Assert.Contains("seen", steps);
        Assert.Contains("is_member('ada')", steps);
        Assert.Equal("""{"customer":"ada","hours_ahead":1}""", $"{Assert.Single(await EventsAsync()).Data}");
        var all = new RedeliveryOptions { Since = DateTimeOffset.UnixEpoch };
        Assert.Equal(0, (await Client.GetDeploymentHandle("rule").PreviewRedeliveryAsync(all)).Count);
        Assert.Equal(["is_member ada"], Calls);
    }

    [Fact]
    public async Task The_log_has_a_sample_and_the_usage_has_all()
    {
        await DeployAsync(Rule("return 1 / request.hours_ahead and None"));

        await Client.AskAllAsync<Refusal>(
            Hook,
            [.. Enumerable.Range(-999, 1000).Select(hours => new HookRequest(new Booking("ada", hours)))]
        );

        await Until(async () => (await RunsAsync(101)).Any(run => run.Status == RunStatus.Failed));
        Assert.InRange((await EventsAsync()).Length, 101, 200);
        DeploymentUsage used = Assert.Single((await Host.Tenants.GetAsync("studio"))!.Usage.Deployments);
        Assert.Equal(1000, used.Calls);
        Assert.True((await Client.GetDeploymentHandle("rule").PlanAsync(SourceOf(Notice))).Backtest!.IsSample);
    }

    [Fact]
    public async Task The_repetitions_for_reads_are_billed_and_a_large_request_is_logged_without_its_data()
    {
        await DeployAsync(Rule("for _ in range(100_000): pass\n    for _ in range(9): is_member('ada')"));

        await Client.AskAsync<Refusal>(Hook, new Booking(new string('x', 3 << 20), 1));

        await RunsAsync(1);
        Assert.Null(Assert.Single(await EventsAsync()).Data);
        Assert.InRange((await Host.Tenants.GetAsync("studio"))!.Usage.Fuel, 10 * 100_000, long.MaxValue);
    }

    [Fact]
    public async Task A_declaration_can_keep_data_and_unanswered_asks_out_of_the_log()
    {
        await DeployAsync(
            "@hook('sign.in')\ndef check(request):\n    print(request)\n    raise ValueError(request.customer)"
        );

        await Client.AskAsync<Refusal>("quiet", new Booking("hunter2", 1), timeout: Ample);
        await Client.AskAsync<Refusal>("sign.in", new Booking("hunter2", 1));

        RunDescription run = Assert.Single(await RunsAsync(1));
        Assert.Equal(("ValueError", null), (run.Reason, run.Traceback));
        Assert.Null(Assert.Single(await EventsAsync("hook.sign.in")).Data);
        Assert.Empty(await EventsAsync("hook.quiet"));
        Assert.Equal("ValueError", Assert.Single(await Client.Failures.ListAsync()).Message);
        Assert.Equal(0, Database.Count("iridium_run WHERE packed_instance IS NOT NULL"));
    }

    [Fact]
    public async Task An_ask_from_before_an_erasure_is_not_written_after_it()
    {
        await DeployAsync(Rule("if request.hours_ahead: wait()\n    raise ValueError(request.customer)"));
        await AskAsync(hours: 0);
        await RunsAsync(1);
        Task[] earlier = [AskAsync(), AskAsync(customer: "bob")];
        await Until(() => Calls.Count == 2);

        await Client.EraseSubjectAsync("grace");
        Assert.Equal("ValueError: ada", Assert.Single(await Client.Failures.ListAsync()).Message);
        await Client.EraseSubjectAsync("ada");
        Assert.Equal("", Assert.Single(await Client.Failures.ListAsync()).Message);
        Released.SetResult();
        await Task.WhenAll(earlier);

        Assert.Equal("bob", Assert.Single(await RunsAsync(1)).Subject);
        await AskAsync();
        await RunsAsync(2);
        Assert.Equal(["bob", "ada"], (await EventsAsync()).Select(logged => logged.Subject));
    }

    [Theory]
    [InlineData("deploy")]
    [InlineData("disable")]
    [InlineData("wait")]
    public async Task A_deployment_fails_with_an_ask_and_recovers_without_a_repair(string action)
    {
        await DeployAsync(Rule("return False"));
        await AskAsync();
        await UntilLoggedAsync(HealthEvent.Failing);
        Assert.Equal("TypeError", Assert.Single(await Client.Failures.ListAsync()).Exception);
        Clock.Advance(TimeSpan.FromMinutes(59));
        await SweepAsync();
        Assert.Empty(await EventsAsync(HealthEvent.Recovered));

        if (action == "deploy")
            await DeployAsync(Notice);
        else if (action == "disable")
            await Client.GetDeploymentHandle("rule").SetStateAsync(DeploymentState.Disabled);
        else
            Clock.Advance(TimeSpan.FromMinutes(2));

        await UntilLoggedAsync(HealthEvent.Recovered);

        Task SweepAsync() => Host.Services.Session.Store!.Health.SweepAsync(Host.Services.Clock.Now);

        Task UntilLoggedAsync(string type) =>
            Until(async () =>
            {
                await SweepAsync();
                return await EventsAsync(type) is [_];
            });
    }

    [Fact]
    public async Task The_backtest_shows_what_a_first_version_would_have_refused()
    {
        await AskAsync(hours: 1, "ada");
        await AskAsync(hours: 9, "bob");
        await Until(async () => await EventsAsync() is [_, _]);

        Backtest backtest = (await Client.GetDeploymentHandle("rule").PlanAsync(SourceOf(Notice))).Backtest!;

        Assert.Equal("ada", Assert.Single(backtest.ChangedSubjects));
        Assert.Equal(
            (2, 1, false),
            (backtest.Draft.Runs, backtest.Draft.Effects["hook.booking.check"], backtest.IsSample)
        );
    }

    [Fact]
    public async Task A_plan_counts_the_answers_that_differ_and_shows_the_old_and_the_new()
    {
        await DeployAsync(Notice);
        foreach ((int hours, string customer) in new[] { (1, "ada"), (2, "bob"), (9, "bob") })
            await AskAsync(hours, customer);
        await RunsAsync(3);

        DeploymentPlan plan = await Client
            .GetDeploymentHandle("rule")
            .PlanAsync(SourceOf(Notice.Replace("setting(2", "setting(3").Replace("HOURS", "NOTICE")));

        Assert.Equal("It would have answered 2 of 3 differently for hook.booking.check.", plan.Backtest!.Summary);
        Assert.Matches("bob: None -> .*Book 3 hours", plan.ToText());
        Assert.Matches("ada: .*Book 2 hours.* -> .*Book 3 hours", plan.ToText());
    }

    [Fact]
    public async Task The_backtest_gives_a_draft_the_recorded_reads()
    {
        const string Guests = "if not is_member(request.customer): return Refusal(reason='Members only.')";
        await DeployAsync(Rule(Guests));
        await AskAsync();
        await RunsAsync(1);
        Members.Clear();

        Backtest backtest = (
            await Client.GetDeploymentHandle("rule").PlanAsync(SourceOf(Rule($"{Guests} # Same.")))
        ).Backtest!;

        Assert.Equal((1, 0), (backtest.Draft.Runs, backtest.Draft.Effects.Count));
        Assert.Single(Calls);
    }

    [Theory]
    [InlineData("return False", "the answer must be", false)]
    [InlineData("return False", "the answer must be", true)]
    [InlineData("[notify][0]('x')", "which is not read-only", false)]
    [InlineData("return Refusal(reason='x' * 2_000_000)", "an answer can have", false)]
    [InlineData("raise ValueError('a slip')", "a slip", true)]
    public async Task A_failure_that_only_the_draft_has_rejects_the_deploy(string body, string reason, bool isFirst)
    {
        if (!isFirst)
            await DeployAsync(Notice);
        await AskAsync();
        await Until(async () => await EventsAsync() is [_]);
        await RunsAsync(isFirst ? 0 : 1);

        var rejected = await Assert.ThrowsAsync<DeploymentRejectedException>(() => DeployAsync(Rule(body)));

        Assert.Contains(reason, rejected.Message);
    }

    [Fact]
    public async Task The_first_script_runs_on_a_sample()
    {
        string script = Client.ListEventTypes().Single(one => one.Type == "hook.booking.check").FirstScript;
        var source = new ProgramSource(script.Replace("return None", "return {'reason': 'No.'}"), "rule.py");

        EventTrial trial = await new DraftRunner("studio", "rule", source, Client.Context, default).TryEventAsync(
            "",
            data: null
        );

        Assert.Contains(trial.Result.Timelines.Single().Draft, step => step.Text == "answers {'reason': 'No.'}");
    }

    [Fact]
    public async Task Asks_beyond_their_share_of_the_history_go_before_any_event()
    {
        await DeployAsync(Notice);
        await Client.PublishAsync(new IridiumEvent("booked"));
        for (int hours = 0; hours < 20; hours++, Clock.Advance(TimeSpan.FromSeconds(1)))
            await AskAsync(hours, $"customer-{hours}");
        await RunsAsync(20);

        await new EventLog(Host.Services.Session.Store!.Database).PruneAsksAsync(
            Database.Scalar("SELECT id FROM iridium_tenant WHERE name = 'studio'"),
            maxBytes: 8000
        );

        LoggedEvent[] kept = await EventsAsync();
        Assert.InRange(kept.Length, 1, 8);
        Assert.Equal("customer-19", kept[^1].Subject);
        Assert.Single(await EventsAsync("booked"));
    }

    [Fact]
    public async Task A_tenant_with_failed_asks_can_be_exported_and_imported()
    {
        await DeployAsync(Rule("return False"));
        await AskAsync();
        await RunsAsync(1);
        IridiumClient copy = Client.ForTenant("copy");
        await copy.AskAsync<Refusal>(Hook, new Booking("early", 1));
        await Until(async () => await EventsAsync() is [_] && await copy.ListEventsAsync().AnyAsync());
        using var archive = new MemoryStream();

        await Client.ExportAsync(archive, new ExportOptions { Move = true });
        archive.Position = 0;
        await copy.ImportAsync(archive);

        Assert.Empty(await copy.ListRunsAsync().ToArrayAsync());
        Assert.Contains(
            "suspended",
            Assert.Single((await copy.AskAsync<Refusal>(Hook, new Booking("ada", 1))).Failures).Reason
        );
        Assert.Null(Assert.Single((await Client.AskAsync<Refusal>("other", null, timeout: Ample)).Failures).Deployment);
    }

    [Fact]
    public async Task A_test_of_the_script_can_ask_its_hook()
    {
        const string Test = """
            import rule
            from iridium import testing
            def test_late():
                assert testing.ask("booking.check", {"customer": "ada", "hours_ahead": 1})["reason"] == "Book 2 hours ahead."
            def test_early():
                assert testing.ask("booking.check", {"customer": "ada", "hours_ahead": 3}) is None
            """;
        ProgramSource source = SourceOf(Notice) with
        {
            Files = new Dictionary<string, ReadOnlyMemory<byte>>
            {
                ["test_rule.py"] = System.Text.Encoding.UTF8.GetBytes(Test),
            },
        };

        IReadOnlyList<TestOutcome> outcomes = await new DraftRunner(
            "studio",
            "rule",
            source,
            Client.Context,
            default
        ).RunTestsAsync();

        Assert.Equal(2, outcomes.Count);
        Assert.All(outcomes, outcome => Assert.Null(outcome.Message));
    }
}
