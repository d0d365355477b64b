using Iridium.Palladium;
using Microsoft.Extensions.Time.Testing;

namespace Iridium.Actors.Tests.Retries;

/// <summary>A retry moves a call that waits, or was cancelled, to new code.</summary>
/// <remarks>The fix replaces <c>old</c> with <c>new</c>.</remarks>
public sealed class RetryWaitingTests : IAsyncLifetime
{
    private const string Header = """
        import asyncio, host, time
        from iridium import call, instance, send, until
        log = []
        def note(text):
            log.append(text)
            return len(log)

        """;

    private const string Child = """
        async def work():
            await call(host.step, "pack")
            await until(lambda: log)
            return "packed"
        """;

    private const string Waiting = """
        async def place():
            await call(host.step, "charge")
            await until(lambda: "go" in log)
            return "old " + " ".join(log)
        """;

    private static readonly RetryOptions Move = new() { Waiting = true };

    private static readonly Batch MoveAll = new(JobAction.Retry, new ProgramQuery { Deployment = "order" })
    {
        Waiting = true,
    };

    private readonly RetryShop _shop = new();

    private ProgramHandle Order => _shop.Client.GetProgram("order");

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync() => await _shop.DisposeAsync();

    [Fact]
    public async Task A_waiting_call_keeps_its_signals_and_its_caller_through_two_moves()
    {
        _shop.NeedsOwnNode = true;
        await DeployAsync(Waiting);
        Task<string> caller = Order.Call<string>("place");
        await UntilWaitingAsync();
        await Order.Call("note", "first");
        await DeployAsync(Waiting.Replace("old", "newer"));
        var rejected = await Assert.ThrowsAsync<RetryRejectedException>(() => Order.RetryAsync());

        RetryResult moved = await Order.RetryAsync(Move);
        await Order.Call("note", "second");
        await FixAsync(Waiting);
        await Order.RetryAsync(Move);
        await Order.Call("note", "go");

        Assert.Equal(RetryRejection.NoFailure, rejected.Reason);
        Assert.Equal(("place", 2, ""), (moved.Function, moved.Version, moved.Failure));
        Assert.Equal("new first second go", await caller);
        Assert.Equal(["charge"], _shop.Effects());
        Assert.Empty((await _shop.Node.Cluster.VerifyStoreAsync()).Findings);
        Assert.NotEmpty((await Order.OpenHistoryAsync()).GetTimeline().ToArray());
    }

    [Theory]
    [InlineData(false, "await asyncio.wait_for(until(lambda: log), 86400)")]
    [InlineData(true, "await asyncio.sleep(86400)")]
    public async Task A_call_keeps_its_deadline_and_its_timers(bool isCancelled, string wait)
    {
        string source =
            $"async def place():\n    send(note, 'late', after=7200)\n    host.step('charge')\n    {wait}\n    return 'old'";
        var time = new FakeTimeProvider(DateTimeOffset.UtcNow);
        _shop.Time = time;
        CallId call = await PlaceAsync(source);
        (DateTimeOffset?, DateTimeOffset) before = await DeadlinesAsync();
        time.Advance(TimeSpan.FromSeconds(2));
        if (isCancelled)
            await CancelAsync(call);
        await FixAsync(source);

        await Order.RetryAsync(new RetryOptions { Call = call, Waiting = !isCancelled });

        Assert.Equal(before, await DeadlinesAsync());

        async Task<(DateTimeOffset?, DateTimeOffset)> DeadlinesAsync()
        {
            ProgramInspection order = await Order.InspectAsync();
            return (Assert.Single(order.Description.Tasks).Until, Assert.Single(order.Timers).Due);
        }
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_call_that_is_stuck_in_its_own_loop_goes_on_at_once(bool isCancelled)
    {
        const string Source = """
            async def place():
                await call(host.step, "charge")
                while "old" != "new":
                    await asyncio.sleep(3600)
                print("shipping")
                return await asyncio.wait_for(call(host.step, "ship"), 3600)
            """;
        CallId call = await PlaceAsync(Source);
        if (isCancelled)
            await CancelAsync(call);
        await FixAsync(Source);

        RetryResult retry = await Order.RetryAsync(isCancelled ? null : Move);

        Assert.Equal<string>(["host.step('ship')"], retry.Next);
        Assert.Equal("did ship", await _shop.ResultAsync<string>(call));
        Assert.Equal(["charge", "ship"], _shop.Effects());
        Assert.Contains(await Order.ReadOutputAsync().ToListAsync(), chunk => chunk.Text == "shipping\n");
    }

    [Theory]
    [InlineData("await call(host.approved, 'refund')")]
    [InlineData("host.approved('refund')")]
    public async Task An_open_approval_is_adopted(string step)
    {
        await DeployAsync($"async def place(): return 'old ' + {step}");
        CallId call = await Order.SendAsync("place", []);
        await UntilWaitingAsync();
        CallId queued = await Order.SendAsync("note", ["queued"]);
        PendingCall approval = await _shop.Client.PendingCalls.ListAsync().SingleAsync();
        await DeployAsync($"async def place():\n    send(note, 'x', after=3600)\n    return 'new ' + {step}");

        await Order.RetryAsync(Move);
        await Order.RetryAsync(Move);
        await UntilWaitingAsync();

        Assert.Equal(approval.CreatedAt, (await _shop.Client.PendingCalls.ListAsync().SingleAsync()).CreatedAt);
        await _shop.Client.PendingCalls.CompleteAsync(approval.Id);
        Assert.Equal("new did refund", await _shop.ResultAsync<string>(call));
        Assert.Equal(1, await _shop.ResultAsync<int>(queued));
        Assert.Equal(["refund"], _shop.Effects());
    }

    [Theory]
    [InlineData(true, true, false)]
    [InlineData(true, true, true)]
    [InlineData(true, false, false)]
    [InlineData(false, true, false)]
    [InlineData(false, false, false)]
    [InlineData(false, false, true)]
    public async Task The_call_of_a_child_goes_on_and_does_not_start_again(bool awaited, bool awaits, bool isCancelled)
    {
        await DeployAsync(Child, "child");
        ProgramHandle child = _shop.Client.GetProgram("child");
        CallId call = await PlaceAsync(SourceOf(awaited));
        await TestNode.Until(() => _shop.Effects().Length == 1);
        await TestNode.Until(child, one => one.Status == ProgramStatus.Waiting);
        if (isCancelled)
            await CancelAsync(call);
        await FixAsync(SourceOf(awaits));

        await Order.RetryAsync(isCancelled ? null : Move);
        // The second move must not find the cancellation again.
        await Order.RetryAsync(Move);
        await child.Call("note", "go");

        Assert.Equal("new packed", await _shop.ResultAsync<string>(call));
        Assert.Equal(["pack"], _shop.Effects());

        static string SourceOf(bool awaits) =>
            $"async def place(): return 'old ' + {(awaits ? "await call(instance('child').work)" : "instance('child').work()")}";
    }

    [Trait("Category", "Long")]
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_parent_gets_the_result_of_a_child_that_is_moved(bool hasLaterCall)
    {
        _shop.Configure = options => options.Node.PassivateAfter = TimeSpan.FromMilliseconds(500);
        await DeployAsync("async def work():\n    host.step('pack')\n    await until(lambda: False)", "child");
        CallId call = await PlaceAsync("async def place(): return await call(instance('child').work)");
        ProgramHandle child = _shop.Client.GetProgram("child");
        await TestNode.Until(() => _shop.Effects().Length == 1);
        await TestNode.Until(child, one => one.Status == ProgramStatus.Waiting);
        if (hasLaterCall)
            await child.Call("note", "later");
        await DeployAsync("async def work():\n    host.step('pack')\n    return 'new'", "child");
        await TestNode.Until(child, one => one.Version == 2);
        await TestNode.Until(() => _shop.Store.Count("iridium_program WHERE owner IS NOT NULL") == 0);

        await child.RetryAsync(Move);

        Assert.Equal("new", await _shop.ResultAsync<string>(call));
        Assert.Equal(["pack"], _shop.Effects());
    }

    [Trait("Category", "Long")]
    [Theory]
    [InlineData("slow")]
    [InlineData("slow_approved")]
    public async Task A_move_waits_for_a_host_function_and_interrupts_it_only_if_asked_to(string function)
    {
        string source = $"async def place(): return 'old ' + await call(host.{function}, 'ship')";
        _shop.Configure = options => options.Limits.CallTimeout = TimeSpan.FromSeconds(3);
        await DeployAsync(source);
        CallId call = await Order.SendAsync("place", []);
        if (function == "slow_approved")
        {
            // An upgrade would write a snapshot, which shows that the function runs. The journal does not.
            await UntilWaitingAsync();
            await FixAsync(source);
            await TestNode.Until(Order, order => order.Version == 2);
            PendingCall approval = await _shop.Client.PendingCalls.ListAsync().SingleAsync();
            await _shop.Client.PendingCalls.CompleteAsync(approval.Id);
        }
        await TestNode.Until(() => _shop.Effects().Length == 1);
        await FixAsync(source);

        var rejected = await Assert.ThrowsAsync<RetryRejectedException>(() => Order.RetryAsync(Move));
        Assert.Equal(RetryRejection.StepWouldRepeat, rejected.Reason);
        Assert.Equal($"host.{function}('ship')", rejected.Difference);
        Assert.Single(_shop.Effects());
        await Order.RetryAsync(Move with { RepeatStep = true });
        _shop.Slow.SetResult();

        Assert.Equal("new did ship", await _shop.ResultAsync<string>(call));
        _shop.AssertKeysAreStable();
    }

    [Theory]
    [InlineData("\"charge\"", "'charge twice'", "was host.step('charge')")]
    [InlineData("return len(log)", "return -1", "result")]
    [InlineData("    await until", "    1 / 0\n    await until", "ZeroDivisionError")]
    [InlineData("    await until", "    await asyncio.wait_for(call(host.other, 'x'), 0.000001)\n    await until", "")]
    public async Task A_move_that_would_change_the_past_leaves_the_call_as_it_is(string from, string to, string shown)
    {
        CallId call = await PlaceAsync(Waiting);
        await Order.Call("note", "first");
        string fix = (Header + Waiting).Replace(from, to);
        await _shop.DeployAsync("order", fix);

        var rejected = await Assert.ThrowsAsync<RetryRejectedException>(() => Order.RetryAsync(Move));
        await Order.Call("note", "go");

        Assert.Contains(shown, rejected.Difference);
        Assert.Contains("Deploy a version", rejected.Message);
        Assert.Equal("old first go", await _shop.ResultAsync<string>(call));
        Assert.Equal(["charge"], _shop.Effects());
    }

    [Theory]
    [InlineData("host.slow", "pass")]
    [InlineData("instance('child').work", "asyncio.create_task(call(host.other, 'new'))")]
    public async Task A_new_timeout_cannot_give_up_on_a_step_that_has_completed(string step, string added)
    {
        string source = $"""
            async def place():
                ...
                try: await asyncio.wait_for(call({step}, "charge"), 3600)
                except TimeoutError: await call({step}, "charge")
                await until(lambda: log)
            """;
        var time = new FakeTimeProvider(DateTimeOffset.UtcNow);
        _shop.Time = time;
        await DeployAsync("def work(what): return host.slow(what)", "child");
        await DeployAsync(source);
        await Order.SendAsync("place", []);
        await TestNode.Until(() => _shop.Effects().Length == 1);
        time.Advance(TimeSpan.FromSeconds(2));
        _shop.Slow.SetResult();
        await TestNode.Until(Order, order => order.Tasks is [{ Source: "await until(lambda: log)" }]);
        await DeployAsync(source.Replace("3600", "1").Replace("...", added));

        var rejected = await Assert.ThrowsAsync<RetryRejectedException>(() => Order.RetryAsync(Move));

        Assert.Contains("gives up on a step that has completed", rejected.Message);
        Assert.EndsWith("('charge')", rejected.Difference);
    }

    [Theory]
    [InlineData("False")]
    [InlineData("'other'")]
    public async Task A_reply_that_one_move_has_given_is_not_taken_back_by_the_next(string third)
    {
        const string Source = $"{Waiting}\nasync def peek():\n    await until(lambda: READY)\n    return READY";
        await PlaceAsync(Source.Replace("READY", "False"));
        CallId peek = await Order.SendAsync("peek", []);
        await Order.Call("note", "first");
        await DeployAsync(Source.Replace("READY", "'seen'"));
        await Order.RetryAsync(Move);
        Assert.Equal("seen", await _shop.ResultAsync<string>(peek));
        await Order.RetryAsync(Move);
        await DeployAsync(Source.Replace("READY", third));

        var rejected = await Assert.ThrowsAsync<RetryRejectedException>(() => Order.RetryAsync(Move));

        Assert.Contains("peek() has already replied", rejected.Message);
    }

    [Fact]
    public async Task A_cancelled_call_is_not_resumed_in_place_of_an_open_failure()
    {
        const string Source = $"{Waiting}\ndef fail(): raise KeyError('old')";
        await DeployAsync(Source);
        await Order.SendAsync("fail", []);
        await TestNode.Until(Order, order => order.OpenFailures == 1);
        await FixAsync(Source);
        await TestNode.Until(Order, order => order.Version == 2);
        CallId call = await Order.SendAsync("place", []);
        await TestNode.Until(Order, order => order.Tasks is [{ Source: "await until(lambda: \"go\" in log)" }]);
        await CancelAsync(call);

        var rejected = await Assert.ThrowsAsync<RetryRejectedException>(() => Order.RetryAsync());

        Assert.Equal(RetryRejection.ProgramContinued, rejected.Reason);
    }

    [Fact]
    public async Task A_timer_that_has_fired_since_the_point_where_the_new_code_goes_on_stays_fired()
    {
        const string Source = """
            async def place():
                send(note, "reminded", after=0.2)
                await call(host.step, "charge")
                await until(lambda: "old" == "new")
                await call(host.step, "ship")
                return " ".join(log)
            """;
        CallId call = await PlaceAsync(Source);
        await TestNode.Until(async () => await Order.QueryAsync<int>("len(log)") == 1);
        await FixAsync(Source);

        await Order.RetryAsync(Move);

        Assert.Equal("reminded", await _shop.ResultAsync<string>(call));
        Assert.Empty((await Order.InspectAsync()).Timers);
    }

    [Fact]
    public async Task A_child_whose_call_has_timed_out_is_resumed_with_its_parent()
    {
        await DeployAsync(Child, "child");
        ProgramHandle child = _shop.Client.GetProgram("child");
        const string Source = "async def place(): return await asyncio.wait_for(call(instance('child').work), 0.5)";
        await DeployAsync(Source);
        CallId call = await Order.SendAsync("place", []);
        await TestNode.Until(Order, order => order.OpenFailures == 1);
        await DeployAsync(Source.Replace("0.5", "3600"));

        await Order.RetryAsync();
        await child.Call("note", "go");

        Assert.Equal("packed", await _shop.ResultAsync<string>(call));
        _shop.AssertKeysAreStable();
    }

    [Fact]
    public async Task A_call_that_has_left_nothing_in_the_journal_before_an_upgrade_is_moved()
    {
        const string Source = "async def place(): return 'old' == 'new' or await asyncio.Event().wait()";
        CallId call = await PlaceAsync(Source);
        await FixAsync(Source);
        await TestNode.Until(Order, order => order.Version == 2);

        await Order.RetryAsync(Move);

        Assert.True(await _shop.ResultAsync<bool>(call));
    }

    [Fact]
    public async Task A_cancelled_call_that_has_cleaned_up_is_not_resumed()
    {
        const string Source = """
            async def place():
                try: await until(lambda: log)
                finally: host.step("refund")
            """;
        await CancelAsync(await PlaceAsync(Source));

        var rejected = await Assert.ThrowsAsync<RetryRejectedException>(() => Order.RetryAsync());

        Assert.Equal(
            (RetryRejection.EffectAfterFailure, "host.step('refund')"),
            (rejected.Reason, rejected.Difference)
        );
    }

    [Fact]
    public async Task A_background_task_is_moved_from_the_call_that_has_created_it()
    {
        const string Source = """
            async def place(): asyncio.create_task(work())
            async def work():
                await call(host.step, "charge")
                await until(lambda: log)
                host.step("old")
            """;
        await PlaceAsync(Source);
        await FixAsync(Source);

        await Order.RetryAsync(Move);
        await Order.Call("note", "go");

        await TestNode.Until(() => _shop.Effects().Length > 1);
        Assert.Equal(["charge", "new"], _shop.Effects());
    }

    [Fact]
    public async Task A_plan_counts_what_a_batch_then_moves_once()
    {
        string source = Waiting.Replace("place()", "place(n)").Replace("\"charge\"", "f'charge {n}'");
        await DeployAsync(source);
        List<CallId> calls = [];
        for (int key = 0; key < 4; key++)
        {
            ProgramHandle order = _shop.Client.GetProgram("order", $"{key}");
            calls.Add(await order.SendAsync("place", [key]));
            await TestNode.Until(order, one => one.Status == ProgramStatus.Waiting);
        }
        await CancelAsync(calls[3]);
        string fix = Header + source.Replace("old", "new").Replace("{n}", "{-n if n == 2 else n}");

        Deployment deployed = await _shop.Client.DeployAsync("order", new ProgramSource(fix, "order.py"));
        string first = await RunAsync(MoveAll);
        string second = await RunAsync(MoveAll);
        string failed = await RunAsync(MoveAll with { Waiting = false });

        Assert.Equal((3, 2), (deployed.Plan!.WaitingOnOldCode, deployed.Plan.Movable));
        Assert.Contains("3 of 4 wait on old code, and a retry can move 2", deployed.Plan.ToText());
        Assert.Contains("a retry cannot move order/2: ", deployed.Plan.ToText());
        Assert.Equal(("2 1", "0 1", "0 0"), (first, second, failed));
        for (int key = 0; key < 3; key++)
        {
            await _shop.Client.GetProgram("order", $"{key}").Call("note", "go");
            Assert.Equal(key == 2 ? "old go" : "new go", await _shop.ResultAsync<string>(calls[key]));
        }
        Assert.Equal(4, _shop.Effects().Length);

        async Task<string> RunAsync(Batch batch)
        {
            JobDescription job = await _shop.Client.Jobs.StartAsync(batch);
            job = await _shop.Client.Jobs.WaitAsync(job.Id).WaitAsync(TestNode.Patience);
            return $"{job.Succeeded} {job.Failed}";
        }
    }

    [Fact]
    public async Task A_waiting_call_keeps_its_history_and_its_versions_until_it_ends()
    {
        _shop.Configure = options =>
        {
            options.Store.MaxHistoryBytes = 0;
            options.Store.KeptVersions = 2;
            options.Store.HistoryRetention = TimeSpan.FromMilliseconds(1);
            options.Node.PassivateAfter = TimeSpan.FromMilliseconds(20);
        };
        CallId call = await PlaceAsync(Waiting);
        for (int version = 2; version <= 5; version++)
        {
            await DeployAsync(Waiting.Replace("old", $"v{version}"));
            await Order.Call("note", $"{version}");
        }
        await SweepAsync(DateTimeOffset.UtcNow.AddDays(1));
        await SweepAsync(DateTimeOffset.UtcNow.AddDays(2));

        await Order.RetryAsync(Move);
        await Order.Call("note", "go");

        Assert.Equal("v5 2 3 4 5 go", await _shop.ResultAsync<string>(call));
        await SweepAsync(DateTimeOffset.UtcNow.AddDays(3));
        Assert.Equal(0, _shop.Store.Count("iridium_journal WHERE sequence = 1"));
    }

    [Theory]
    [InlineData(false, false)]
    [InlineData(false, true)]
    [InlineData(true, false)]
    public async Task A_call_that_ends_badly_after_a_long_wait_keeps_its_history_for_a_whole_period(
        bool isCancelled,
        bool isUpgradedAfterwards
    )
    {
        const string Source = $"{Waiting} + str(1 // ('old' == 'new'))";
        TimeSpan period = new StoreOptions().HistoryRetention;
        var time = new FakeTimeProvider(DateTimeOffset.UtcNow);
        _shop.Time = time;
        _shop.Configure = options =>
        {
            options.Store.KeptVersions = 2;
            options.Node.PassivateAfter = TimeSpan.FromMilliseconds(20);
        };
        CallId call = await PlaceAsync(Source);
        for (int version = 2; version <= 4; version++)
        {
            await DeployAsync($"{Source} + '{version}'");
            await Order.Call("note", $"{version}");
        }
        await AgeAsync(TimeSpan.Zero);
        await AgeAsync(2 * period);
        await AgeAsync(period * 0.9);

        await (isCancelled ? _shop.Client.CancelAsync(call) : (Task)Order.Call("note", "go"));
        await Assert.ThrowsAnyAsync<Exception>(() => _shop.ResultAsync<string>(call));
        if (isUpgradedAfterwards)
        {
            await FixAsync(Source);
            await Order.QueryAsync<int>("1");
        }
        await AgeAsync(period / 2);
        await FixAsync(Source);
        RetryResult retry = await Order.RetryAsync(new RetryOptions { Call = call, DryRun = true });

        Assert.Equal<string>(["host.step('charge')"], retry.Effects);
        await AgeAsync(2 * period);
        Assert.Equal(0, _shop.Store.Count("iridium_journal WHERE sequence = 1"));

        async Task AgeAsync(TimeSpan span)
        {
            await SweepAsync(time.GetUtcNow());
            time.Advance(span);
            await SweepAsync(time.GetUtcNow());
        }
    }

    [Theory]
    [InlineData("await call(host.flaky, 'ship')")]
    [InlineData("host.flaky('ship')")]
    public async Task A_move_does_not_interrupt_a_later_attempt_of_a_host_function(string step)
    {
        string source = $"async def place(): return 'old ' + {step}";
        _shop.Configure = options => options.Limits.CallTimeout = TimeSpan.FromSeconds(2);
        await DeployAsync(source);
        await Order.SendAsync("place", []);
        await TestNode.Until(() => _shop.Effects().Length == 1);

        var rejected = await Assert.ThrowsAsync<RetryRejectedException>(() => Order.RetryAsync(Move));

        Assert.Equal(RetryRejection.StepWouldRepeat, rejected.Reason);
    }

    [Fact]
    public async Task A_call_that_only_goes_on_waiting_is_moved_without_an_activation_and_keeps_its_wake_up()
    {
        const string Source = "async def place():\n    await asyncio.sleep(86400)\n    host.step('old')";
        var time = new FakeTimeProvider(DateTimeOffset.UtcNow);
        _shop.Time = time;
        await PlaceAsync(Source);
        ProgramDescription before = await Order.DescribeAsync();
        await FixAsync($"\n{Source}");

        await Order.RetryAsync(Move);

        ProgramDescription moved = await Order.DescribeAsync();
        Assert.Equal(0, _shop.Store.Count("iridium_program WHERE owner IS NOT NULL"));
        Assert.Equal((ProgramStatus.Waiting, before.NextWakeUp), (moved.Status, moved.NextWakeUp));
        Assert.Equal(before.Tasks[0].Line + 1, Assert.Single(moved.Tasks).Line);
        time.Advance(TimeSpan.FromDays(1));
        await TestNode.Until(() => _shop.Effects() is ["new"]);
    }

    [Fact, Trait("Category", "Long")]
    public async Task A_deploy_leaves_most_of_many_idle_programs_to_upgrade_with_their_next_call()
    {
        const string Source = "def which(): return 'old'";
        _shop.Configure = options => options.Node.PassivateAfter = TimeSpan.FromHours(1);
        await DeployAsync(Source);
        ProgramHandle[] orders =
        [
            .. Enumerable.Range(0, 300).Select(key => _shop.Client.GetProgram("order", $"{key}")),
        ];
        await Task.WhenAll(orders.Select(order => order.Call("which")));

        await FixAsync(Source);

        await TestNode.Until(async () =>
            await _shop.Client.CountProgramsAsync(new() { Deployment = "order", Version = 2 }) == 256
        );
        Assert.Equal(["new"], (await Task.WhenAll(orders.Select(order => order.Call<string>("which")))).Distinct());
    }

    private async Task SweepAsync(DateTimeOffset now)
    {
        await TestNode.Until(() => _shop.Store.Count("iridium_program WHERE owner IS NOT NULL") == 0);
        await (await _shop.Node.Services.Session.GetAsync()).Sweeper.SweepAsync(now);
    }

    private async Task DeployAsync(string source, string name = "order")
    {
        if (!_shop.IsStarted)
            await _shop.StartAsync();
        await _shop.DeployAsync(name, Header + source);
    }

    private Task FixAsync(string source) => DeployAsync(source.Replace("old", "new"));

    private async Task<CallId> PlaceAsync(string source)
    {
        await DeployAsync(source);
        CallId call = await Order.SendAsync("place", []);
        await UntilWaitingAsync();
        return call;
    }

    private Task UntilWaitingAsync() =>
        TestNode.Until(async () =>
            await _shop.Client.CountProgramsAsync(new() { Deployment = "order", Status = ProgramStatus.Waiting }) == 1
        );

    private async Task CancelAsync(CallId call)
    {
        await _shop.Client.CancelAsync(call);
        await Assert.ThrowsAnyAsync<Exception>(() => _shop.ResultAsync<string>(call));
    }
}
