using System.Diagnostics;
using System.Text.Json;
using Iridium.Palladium;
using static Iridium.Tests.TestNode;

namespace Iridium.Actors.Tests.Hooks;

public sealed class AskTests : HookTest
{
    private static readonly TimeSpan Short = TimeSpan.FromMilliseconds(50);

    [Fact]
    public async Task Each_deployment_answers_alone_in_the_order_of_the_names()
    {
        Assert.True(await AskAsync() is { Answers: [], Failures: [] });
        await DeployAsync(Notice, "notice");
        await DeployAsync(Rule("return {'reason': 'Closed.', 'code': 1}"), "closed");
        await DeployAsync(Rule("return None"), "easy");
        await Client.DeployAsync("broken", SourceOf(Rule("return 1 / 0")), new() { AllowFailures = true });

        HookResult<Refusal> result = await AskAsync();

        Assert.Equal([new("closed", new("Closed.", 1)), new("notice", new("Book 2 hours ahead."))], result.Answers);
        Assert.Equal([new("broken", "rule.py:6  ZeroDivisionError: division by zero")], result.Failures);
    }

    [Theory]
    [InlineData("return False", "TypeError: the answer must be")]
    [InlineData("return {'reson': 'x'}", "TypeError: the answer")]
    [InlineData("return {'reason': 'x' * 2_000_000}", "an answer can have")]
    [InlineData("raise ValueError('x' * 2_000_000)", "ValueError")]
    [InlineData("return check", "cannot be sent")]
    [InlineData("[time.sleep][0](1)", "cannot wait; a hook only computes and reads")]
    [InlineData("[publish][0]('x')", "cannot publish an event")]
    [InlineData("[notify][0]('x')", "cannot call host.notify(), which is not read-only")]
    [InlineData("import requests; [requests.get][0]('https://example.com')", "cannot make an HTTP request")]
    [InlineData("asyncio.run([asyncio.sleep][0](5))", "cannot wait")]
    public async Task A_fault_of_the_script_is_a_failure_in_the_result_and_in_its_run(string body, string reason)
    {
        await DeployAsync(Rule(body));

        HookResult<Refusal> result = await AskAsync();

        Assert.Empty(result.Answers);
        Assert.Contains(reason, Assert.Single(result.Failures).Reason);
        RunDescription run = Assert.Single(await RunsAsync(1));
        Assert.Equal(RunStatus.Failed, run.Status);
        Assert.Contains(reason, run.Reason);
        Assert.Empty(Calls);
    }

    [Fact]
    public async Task The_retry_of_a_failed_ask_says_that_it_needs_no_repair()
    {
        await DeployAsync(Rule("1 / 0"));
        await AskAsync();
        ProgramHandle failed = Client.GetProgram(new ProgramId(Client.Tenant, (await RunsAsync(1))[0].Program));

        RetryRejectedException rejection = await Assert.ThrowsAsync<RetryRejectedException>(() => failed.RetryAsync());

        Assert.Contains("needs no repair", rejection.Message);
    }

    [Theory]
    [InlineData("time.sleep(1)", "check() answers a hook, so it cannot wait")]
    [InlineData("tell()\ndef tell(): notify('x')", "cannot call host.notify(), which is not read-only")]
    [InlineData("import requests; requests.get('https://example.com')", "cannot make an HTTP request")]
    [InlineData("import requests; requests.Session().get('https://example.com')", "cannot make an HTTP request")]
    [InlineData("import urllib3; urllib3.PoolManager().request('GET', 'https://a')", "cannot make an HTTP request")]
    [InlineData("return request.hours_ahaed", "did you mean 'hours_ahead'?")]
    [InlineData("return Refusal(reson='x')", "did you mean 'reason'?")]
    [InlineData("pass\n@hook('booking.check')\ndef again(request): pass", "check() answers this hook already")]
    [InlineData("pass\n@on('hook.booking.check')\ndef spy(event): pass", "the asks of a hook reach no handler")]
    [InlineData("pass\n@on('x')\n@hook('y')\ndef both(event): pass", "both @on and @hook")]
    [InlineData("pass\n@hook\ndef bare(request): pass", "@hook takes the literal name")]
    public async Task The_deploy_rejects_a_mistake_that_the_source_shows(string body, string message) =>
        Assert.Contains(
            message,
            (await Assert.ThrowsAsync<InvalidScriptException>(() => DeployAsync(Rule(body)))).Message
        );

    [Theory]
    [InlineData("began = time.time()")]
    [InlineData("import random; secret = random.random()")]
    [InlineData("known = is_member('ada')")]
    public async Task Top_level_code_that_cannot_be_shared_is_rejected_with_its_line(string line)
    {
        var rejected = await Assert.ThrowsAsync<DeploymentRejectedException>(() =>
            DeployAsync($"{line}\n{Rule("pass")}")
        );

        Assert.Contains("At rule.py:4, it uses the clock", rejected.Message);
    }

    [Fact]
    public async Task A_hook_can_import_the_library_and_its_changes_end_with_the_ask()
    {
        await DeployAsync(
            """
            import dataclasses, datetime, decimal, json, logging, random, re, uuid, zoneinfo
            seen = []
            @hook("booking.check")
            async def check(request):
                seen.append(random.random())
                return Refusal(reason=f"{len(seen)} {is_member(request.customer)} {is_member('bob')} {datetime.datetime.now().year}")
            """
        );

        foreach (HookResult<Refusal> result in new[] { await AskAsync(), await AskAsync() })
            Assert.Equal($"1 True False {Clock.GetUtcNow().Year}", Assert.Single(result.Answers).Value.Reason);
        Assert.Equal(["is_member ada", "is_member bob", "is_member ada", "is_member bob"], Calls);
    }

    [Fact]
    public async Task An_undeclared_hook_takes_and_returns_any_json()
    {
        await DeployAsync("@hook('price')\ndef price(order): return [order['total'] * 2, False]");

        HookResult<JsonElement> result = await Client.AskAsync<JsonElement>(
            "price",
            new { Total = 21 },
            timeout: Ample
        );

        Assert.Equal("[42,false]", Assert.Single(result.Answers).Value.GetRawText());
    }

    [Theory]
    [InlineData("while True: pass")]
    [InlineData("wait()")]
    public async Task The_deadline_ends_an_ask(string body)
    {
        await DeployAsync(Rule(body));

        HookFailure failure = Assert.Single((await AskAsync(timeout: Short)).Failures);

        Assert.Equal(new("rule", "TimeoutError: check() did not answer within 50 ms"), failure);
        // A run is logged only when its script has stopped.
        Assert.Equal(RunStatus.Failed, Assert.Single(await RunsAsync(1)).Status);
    }

    [Fact]
    public async Task An_ask_says_when_it_has_only_waited_for_its_worker()
    {
        await Host.Tenants.SetIsolationAsync("studio", TenantIsolation.InProcess);
        await DeployAsync(Notice);
        Host.Services.Workers.Launcher.Starting = _ => Released.Task.Wait();
        await Host.Tenants.SetIsolationAsync("studio", TenantIsolation.Dedicated);

        HookFailure? failure = null;
        await Until(async () => (failure = (await AskAsync(timeout: Short)).Failures.Single()).Deployment == "rule");

        Assert.EndsWith("within 50 ms, because its worker had not started yet", failure!.Reason);
    }

    [Fact]
    public async Task An_ask_over_the_limit_of_calls_is_a_failed_run()
    {
        await DeployAsync(Notice);
        await Host.Tenants.SetLimitsAsync("studio", new TenantLimits { MaxCallsPerSecond = 1 });

        int asks = 1;
        while ((await AskAsync()).Failures is [])
            asks++;

        RunDescription rejected = Assert.Single(await RunsAsync(asks), run => run.Status == RunStatus.Failed);
        Assert.Contains("MaxCallsPerSecond", rejected.Reason);
    }

    [Fact]
    public async Task Each_of_many_requests_has_its_own_deadline_and_result()
    {
        await DeployAsync(
            Rule(
                "while request.hours_ahead == 1: pass\n    return Refusal(reason=f'{request.hours_ahead} {is_member(request.customer)}')"
            )
        );
        HookRequest[] requests =
        [
            .. Enumerable
                .Range(0, 300)
                .Select(hours => new HookRequest(new Booking("ada", hours)) { Timeout = hours == 1 ? Short : null }),
        ];

        IReadOnlyList<HookResult<Refusal>> results = await Client.AskAllAsync<Refusal>(Hook, requests);

        Assert.Contains("TimeoutError", Assert.Single(results[1].Failures).Reason);
        Assert.Equal(
            Enumerable.Range(0, 300).Where(hours => hours != 1).Select(hours => $"{hours} True"),
            results.SelectMany(result => result.Answers, (_, answer) => answer.Value.Reason)
        );
    }

    [Fact]
    public async Task Large_answers_are_bounded_together()
    {
        await DeployAsync(Rule("return Refusal(reason='x' * 1_000_000)"));

        var results = await Client.AskAllAsync<Refusal>(
            Hook,
            [.. Enumerable.Repeat(new HookRequest(new Booking("ada", 1)), 40)]
        );

        Assert.Equal(16, results.Sum(result => result.Answers.Count));
        Assert.Contains("too large together", Assert.Single(results[^1].Failures).Reason);
    }

    [Fact]
    public async Task A_change_applies_when_its_request_returns()
    {
        await DeployAsync(Notice);
        IDeploymentHandle rule = Client.GetDeploymentHandle("rule");
        await rule.SetSettingsAsync(new Dictionary<string, object?> { ["HOURS"] = 5 });
        Assert.Equal("Book 5 hours ahead.", Assert.Single((await AskAsync()).Answers).Value.Reason);
        await rule.RollbackAsync();
        Assert.Equal("Book 2 hours ahead.", Assert.Single((await AskAsync()).Answers).Value.Reason);
        await rule.SetStateAsync(DeploymentState.Paused);
        Assert.Contains("is paused", Assert.Single((await AskAsync()).Failures).Reason);
        await rule.SetStateAsync(DeploymentState.Disabled);
        Assert.True(await AskAsync() is { Answers: [], Failures: [] });
        await rule.SetStateAsync(DeploymentState.Active);
        await Host.Tenants.SuspendAsync("studio");
        Assert.Contains("is suspended", Assert.Single((await AskAsync()).Failures).Reason);
        await Host.Tenants.UnsuspendAsync("studio");
        Assert.Single((await AskAsync()).Answers);
        await Client.DeleteDeploymentAsync("rule");
        Assert.True(await AskAsync() is { Answers: [], Failures: [] });
    }

    [Fact]
    public async Task Each_ask_during_deploys_gets_the_answer_of_some_version()
    {
        await DeployAsync(Rule("return Refusal(reason='1')"));
        Task deploys = Task.Run(async () =>
        {
            for (int version = 2; version <= 4; version++)
                await DeployAsync(Rule($"return Refusal(reason='{version}')"));
        });
        List<string> reasons = [];

        while (!deploys.IsCompleted)
            reasons.Add(Assert.Single((await AskAsync()).Answers).Value.Reason);

        await deploys;
        Assert.Equal(reasons.Order(StringComparer.Ordinal), reasons);
        Assert.Equal("4", Assert.Single((await AskAsync()).Answers).Value.Reason);
    }

    [Fact]
    public async Task A_warm_ask_works_during_an_outage_and_a_cold_one_says_that_it_cannot_know()
    {
        await DeployAsync(Notice);
        Faults.Before = FaultyStore.Refuse;

        Assert.Single((await AskAsync()).Answers);
        HookResult<Refusal> cold = await Client
            .ForTenant("other")
            .AskAsync<Refusal>(Hook, new Booking("ada", 1), timeout: Short);

        Assert.Null(Assert.Single(cold.Failures).Deployment);
    }

    [Fact]
    public async Task A_restarted_node_prepares_the_tenants_that_have_hooks()
    {
        await DeployAsync(Notice);
        await RestartAsync();

        await Until(() => Host.Services.Workers.Kept.ContainsKey("studio"));
    }

    [Fact]
    public async Task An_ask_outlives_the_death_of_its_worker()
    {
        await Host.Tenants.SetIsolationAsync("studio", TenantIsolation.Dedicated);
        await DeployAsync(Rule("wait()\n    return Refusal(reason='No.')"));
        Task<HookResult<Refusal>> asked = AskAsync();
        await Until(() => !Calls.IsEmpty);

        using (
            var worker = Process.GetProcessById(
                Host.Services.Workers.Describe().Single(one => one is { Owner: "studio", RunsTools: false }).ProcessId
            )
        )
        {
            worker.Kill();
            await worker.WaitForExitAsync();
        }
        Released.SetResult();

        Assert.Equal("No.", Assert.Single((await asked).Answers).Value.Reason);
    }

    [Fact]
    public async Task Endless_loops_hold_up_neither_their_own_tenant_nor_another_in_the_same_worker()
    {
        await Host.Tenants.SetLimitsAsync("looping", new TenantLimits { MaxFuelPerCall = 1L << 50 });
        await DeployAsync(Notice);
        IridiumClient looping = Client.ForTenant("looping");
        await looping.DeployAsync("rule", SourceOf(Rule("while request.hours_ahead: pass")));
        using var stop = new CancellationTokenSource();
        Task<HookResult<Refusal>>[] loops =
        [
            .. Enumerable
                .Range(0, 50)
                .Select(_ => looping.AskAsync<Refusal>(Hook, new Booking("eve", 1), cancellationToken: stop.Token)),
        ];

        Assert.Single((await AskAsync()).Answers);
        Assert.Empty((await looping.AskAsync<Refusal>(Hook, new Booking("eve", 0))).Failures);

        Assert.DoesNotContain(loops, loop => loop.IsCompleted);
        await stop.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => Task.WhenAll(loops));
    }

    [Fact]
    public async Task A_flood_is_turned_away_without_affecting_another_tenant()
    {
        await DeployAsync(Notice);
        IridiumClient flooding = Client.ForTenant("flooding");
        await flooding.DeployAsync("rule", SourceOf(Rule("wait()")));
        var large = new Booking(new string('x', 4 << 20), 1);
        Task<HookResult<Refusal>>[] flood =
        [
            .. Enumerable.Range(0, 16).Select(_ => flooding.AskAsync<Refusal>(Hook, large)),
        ];

        HookResult<Refusal> first = await await Task.WhenAny(flood);

        Assert.Contains("too many asks in flight", Assert.Single(first.Failures).Reason);
        Assert.Single((await AskAsync()).Answers);
        Released.SetResult();
        await Task.WhenAll(flood);
    }

    [Fact]
    public async Task An_invalid_ask_throws()
    {
        await Assert.ThrowsAsync<ArgumentException>(() => Client.AskAsync<Refusal>("a b", null));
        await Assert.ThrowsAsync<ArgumentException>(() => AskAsync(timeout: TimeSpan.FromSeconds(31)));
        await Assert.ThrowsAsync<ArgumentException>(() => Client.PublishAsync(new IridiumEvent("hook.booking.check")));
    }
}
