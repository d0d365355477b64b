using Iridium.Actors.Store;
using Iridium.Actors.Tenants;
using Iridium.Palladium;
using Microsoft.Extensions.Time.Testing;

namespace Iridium.Actors.Tests.Programs;

/// <summary>What a retry repeats, what it leaves alone, and when it is rejected.</summary>
/// <remarks>A line that ends with <c># bug</c> is missing from the fix.</remarks>
public sealed class RetryTests : IAsyncLifetime
{
    private const string Header = """
        import asyncio, host, time, uuid
        from iridium import HostError, call, instance, migration, send, until
        log = []
        def state(): return " ".join(log)

        """;

    private const string Charging = """
        async def place():
            log.append("placed")
            receipt = await call(host.step, "charge")
            raise KeyError("sku")  # bug
            await call(host.step, "ship")
            return receipt
        """;

    private const string Shipping = """
        async def place():
            await call(host.step, "charge")
            return await call(host.step, "ship")
        """;

    private const string Parcel = """
        def send_parcel():
            log.append("packed")
            host.step("pack")
            raise KeyError("label")  # bug
            return host.step("post")
        """;

    private const string WithParcel = """
        async def place():
            await call(host.step, "charge")
            return await call(instance("parcel").send_parcel)
        """;

    private static readonly Batch RetryAll = new(JobAction.Retry, new ProgramQuery { Deployment = "order" });

    private readonly RetryShop _shop = new();

    private ProgramHandle Order => _shop.Client.GetProgram("order");

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync() => await _shop.DisposeAsync();

    [Fact]
    public async Task A_workflow_continues_after_its_charge_on_the_fixed_code_across_crashes()
    {
        CallId call = await FailAsync(Charging);
        await _shop.CrashAsync();
        await FixAsync(Charging);
        await _shop.CrashAsync();

        RetryResult tried = await Order.RetryAsync(new RetryOptions { DryRun = true });
        Assert.Equal(ProgramStatus.Failing, (await Order.DescribeAsync()).Status);
        RetryResult retry = await Order.RetryAsync(new RetryOptions { Call = call });

        Assert.Equal(("order", "place", 2, call), (retry.Program, retry.Function, retry.Version, retry.Call));
        Assert.Equal("KeyError: 'sku'", retry.Failure);
        Assert.Equal<string>(["host.step('charge')"], tried.Effects);
        Assert.Equal<string>(["host.step('ship')"], tried.Next);
        Assert.Equal<string>(["log: [] -> ['placed']"], tried.Changes);
        Assert.Equal("did charge", await _shop.ResultAsync<string>(call));
        await _shop.CrashAsync();
        Assert.Equal("did charge", await _shop.ResultAsync<string>(call));
        Assert.Equal("placed", await Order.Call<string>("state"));
        Assert.Equal(["charge", "ship"], _shop.Effects());
        await TestNode.Until(Order, order => order is { Status: ProgramStatus.Idle, OpenFailures: 0, Version: 2 });
        await RejectedAsync(RetryRejection.NoFailure);
        Assert.Empty((await _shop.Node.Cluster.VerifyStoreAsync()).Findings);
        IProgramHistory history = await Order.OpenHistoryAsync();
        Assert.Contains(history.GetTimeline(), entry => entry.Name == "retried place(), on version 2");
    }

    [Fact]
    public async Task Times_random_numbers_sleeps_and_output_are_those_of_the_failed_attempt()
    {
        const string Source = """
            async def place():
                print("placing")
                began = time.time()
                sum(range(300_000))
                reference = f"{uuid.uuid4()} {began} {time.time()}"
                await call(host.step, reference)
                await asyncio.sleep(0.05)
                time.sleep(0.01)
                host.step(f"later {time.time()}")
                print("charged")
                raise KeyError("sku")  # bug
                print("shipped")
                return reference
            """;
        CallId call = await FailAsync(Source);
        await FixAsync(Source.Replace("    began =", "    instance('other'); time.monotonic()\n    began ="));

        RetryResult retry = await Order.RetryAsync();

        Assert.Equal(_shop.Effects()[0], await _shop.ResultAsync<string>(call));
        Assert.Equal($"'{_shop.Effects()[0]}'"[..30], retry.Outcome![..30]);
        Assert.Equal(2, _shop.Effects().Length);
        List<OutputChunk> output = await Order.ReadOutputAsync().Where(chunk => !chunk.IsError).ToListAsync();
        Assert.Equal("placing\ncharged\nshipped\n", string.Concat(output.Select(chunk => chunk.Text)));
    }

    [Theory]
    [InlineData("await call(host.step, 'ship')")]
    [InlineData("host.step('ship')")]
    [InlineData("await asyncio.wait_for(call(host.step, 'ship'), 3600)")]
    public async Task A_failed_step_is_called_again_with_its_key_until_it_succeeds(string step)
    {
        string source = $"async def place():\n    await call(host.step, 'charge')\n    return {step}\n";
        _shop.Break("ship");
        CallId call = await FailAsync(source);

        await Order.RetryAsync();
        await TestNode.Until(Order, order => order is { Failures: 2, OpenFailures: 1 });
        _shop.Repair();
        // The fix moves every host call to another position.
        await FixAsync(source.Replace("place():", "place():\n    send(state, after=3600)"));
        await Order.RetryAsync();

        Assert.Equal("did ship", await _shop.ResultAsync<string>(call));
        Assert.Equal(["charge", "ship"], _shop.Effects());
        _shop.AssertKeysAreStable();
    }

    [Theory]
    [InlineData("await asyncio.sleep(0.3)")]
    [InlineData("time.sleep(0.3); time.time()")]
    [InlineData("await asyncio.gather(asyncio.sleep(0.3), asyncio.sleep(0.1))")]
    [Trait("Category", "Long")]
    public async Task A_sleep_just_before_the_failure_is_not_slept_again(string sleep)
    {
        string source = Charging.Replace("    raise", $"    {sleep}\n    raise");
        CallId call = await FailAsync(source);

        Assert.True((await Order.RetryAsync()).FailsAgain);
        await TestNode.Until(Order, order => order is { Failures: 2, OpenFailures: 1 });
        await FixAsync(source);
        RetryResult retry = await Order.RetryAsync();

        Assert.Equal<string>(["host.step('ship')"], retry.Next);
        Assert.Equal("did charge", await _shop.ResultAsync<string>(call));
        Assert.Equal(["charge", "ship"], _shop.Effects());
    }

    [Fact]
    public async Task A_wait_that_has_timed_out_is_made_again()
    {
        await FailAsync("async def place(): await asyncio.wait_for(until(lambda: log), 0.3)");

        Assert.False((await Order.RetryAsync(new RetryOptions { DryRun = true })).FailsAgain);
    }

    [Theory]
    [InlineData("await call(host.step, 'ship')", true)]
    [InlineData("host.step('ship')", true)]
    [InlineData("raise KeyError('sku')  # bug\n    await call(host.step, 'ship')", false)]
    public async Task The_timeline_lists_a_retry_as_another_attempt_with_its_own_steps(string step, bool isOutage)
    {
        string source = $"async def place(cents=0):\n    await call(host.step, 'charge')\n    {step}\n";
        source += "    await until(lambda: log)\ndef finish(): log.append('done')\n";
        _shop.Break("ship");
        await _shop.StartAsync();
        await _shop.DeployAsync("order", Header + source);
        CallId call = await Order.SendAsync("place", [7]);
        await UntilFailedAsync();
        _shop.Repair();
        if (!isOutage)
            await FixAsync(source);

        await Order.RetryAsync();
        await TestNode.Until(Order, order => order.Status == ProgramStatus.Waiting && _shop.Effects().Length == 2);
        TimelineEntry inFlight = Assert.Single(await ReadAttemptAsync(), entry => entry.Name == "place");
        await Order.CallAsync<object>("finish", []);
        await _shop.ResultAsync<object>(call);
        TimelineEntry[] attempt = await ReadAttemptAsync();

        Assert.Equal(("7", null), (inFlight.Arguments, inFlight.End));
        TimelineEntry ended = Assert.Single(attempt, entry => entry.Name == "place");
        Assert.Equal(("7", inFlight.Start, null), (ended.Arguments, ended.Start, ended.Failure));
        TimelineEntry ship = Assert.Single(attempt, entry => entry.Kind == TimelineEntryKind.HostCall);
        Assert.Equal(("'ship'", "'did ship'", ended.Call), (ship.Arguments, ship.Result, ship.Call));

        async Task<TimelineEntry[]> ReadAttemptAsync() =>
            [.. (await Order.OpenHistoryAsync()).GetTimeline().TakeWhile(one => one.Kind != TimelineEntryKind.Retry)];
    }

    [Fact]
    public async Task A_plan_shows_that_a_fix_gets_past_the_failure()
    {
        await FailAsync(Charging);
        string fix = Header + Charging.Replace("raise KeyError(\"sku\")", "pass");

        Deployment deployed = await _shop.Client.DeployAsync("order", new ProgramSource(fix, "order.py"));

        Assert.StartsWith("KeyError: 'sku' -> calls ", Assert.Single(deployed.Plan!.Differences).Description);
        Assert.Equal((1, 0), (deployed.Plan.FixedCalls, deployed.Plan.ChangedCalls));
    }

    [Trait("Category", "Long")]
    [Fact]
    public async Task A_step_that_has_timed_out_gets_its_time_again()
    {
        CallId call = await FailAsync("async def place(): return await asyncio.wait_for(call(host.slow, 'ship'), 2)");
        await Order.RetryAsync();
        await TestNode.Until(Order, order => order is { Failures: 2, OpenFailures: 1 });
        _shop.Slow.SetResult();

        RetryResult retry = await Order.RetryAsync();

        Assert.Equal<string>(["host.slow('ship')"], retry.Next);
        Assert.False(retry.FailsAgain);
        Assert.Equal("did ship", await _shop.ResultAsync<string>(call));
        _shop.AssertKeysAreStable();
    }

    [Fact]
    public async Task Without_a_fix_the_call_fails_again_and_can_still_be_retried()
    {
        CallId call = await FailAsync(Charging);
        var once = new RetryOptions { IdempotencyKey = "first" };

        Assert.True(await Order.RetryAsync(once) is { FailsAgain: true, Outcome: "KeyError: 'sku'" });
        await TestNode.Until(Order, order => order is { Failures: 2, OpenFailures: 1 });
        await FixAsync(Charging);
        Assert.Equal(call, (await Order.RetryAsync(once)).Call);
        Assert.Equal(1, (await Order.DescribeAsync()).OpenFailures);
        await Order.RetryAsync();

        Assert.Equal("did charge", await _shop.ResultAsync<string>(call));
        Assert.Equal(["charge", "ship"], _shop.Effects());
    }

    [Trait("Category", "Long")]
    [Theory]
    [InlineData(true, "pass")]
    [InlineData(false, "await until(lambda: log)")]
    [InlineData(false, "await asyncio.wait_for(until(lambda: log), 3600); await asyncio.sleep(0.2)")]
    [InlineData(false, "await call(host.approved, 'pack')")]
    [InlineData(false, "send(instance('mail').note, 'sent'); send(instance('mail').note, 'late', after=3600)")]
    public async Task A_call_that_fails_at_a_later_step_after_its_retry_is_retried_again(bool hasCaller, string between)
    {
        string source = $$"""
            async def place():
                print("placing")
                await call(host.step, f"charge {uuid.uuid4()}")
                raise KeyError("sku")  # first
                print("packing")
                {{between}}
                receipt = await call(host.step, f"label {uuid.uuid4()} {time.time()}")
                print("labelled")
                raise ValueError("address")  # second
                await call(host.step, "ship")
                raise OSError("printer")  # bug
                return receipt
            def approve(): log.append("approved")
            """;
        await _shop.StartAsync();
        await _shop.DeployAsync("mail", Header + "def note(text): log.append(text)");
        await _shop.DeployAsync("order", Header + source);
        if (hasCaller)
            await Assert.ThrowsAsync<UncaughtException>(() => Order.Call("place"));
        else
            await FailAsync(source);
        source = source.Replace("raise KeyError", "KeyError");
        await _shop.DeployAsync("order", Header + source);
        CallId call = (await Order.RetryAsync()).Call!;
        if (between.Contains("until", StringComparison.Ordinal))
            await Order.Call("approve");
        if (between.Contains("approved", StringComparison.Ordinal))
        {
            await TestNode.Until(async () => await _shop.Client.PendingCalls.ListAsync().AnyAsync());
            PendingCall approval = await _shop.Client.PendingCalls.ListAsync().SingleAsync();
            await _shop.Client.PendingCalls.CompleteAsync(approval.Id);
        }
        await UntilFailedAsync();
        await _shop.CrashAsync();

        source = source.Replace("raise ValueError", "ValueError");
        await _shop.DeployAsync("order", Header + source);
        Assert.Equal(call, (await Order.RetryAsync()).Call);
        Assert.Equal("OSError: printer", (await UntilFailedAsync()).LastFailure!.Message);
        await FixAsync(source);
        await Order.RetryAsync();

        Assert.StartsWith("did label", await _shop.ResultAsync<string>(call));
        Assert.Equal(
            ["charge", "label", "ship"],
            _shop.Effects().Where(effect => effect != "pack").Select(effect => effect.Split(' ')[0])
        );
        Assert.Distinct(_shop.Effects());
        List<OutputChunk> output = await Order.ReadOutputAsync().Where(chunk => !chunk.IsError).ToListAsync();
        Assert.Equal("placing\npacking\nlabelled\n", string.Concat(output.Select(chunk => chunk.Text)));
        string mails = await _shop.Client.GetProgram("mail").Call<string>("state");
        Assert.Equal(between.StartsWith("send", StringComparison.Ordinal) ? "sent" : "", mails);
    }

    [Fact]
    public async Task Overlapping_calls_are_replayed_and_must_keep_their_results()
    {
        const string Source = """
            async def place():
                await until(lambda: log)
                await call(host.step, f"charge for {log[0]}")
                raise KeyError("sku")  # bug
                return state()
            def approve(name):
                log.append(name)
                return len(log)
            """;
        CallId call = await SendAsync(Source);
        Assert.Equal(1, await Order.Call<int>("approve", "ada"));
        await UntilFailedAsync();

        await FixAsync(Source.Replace("len(log)", "len(log) + 1"));
        await RejectedAsync(RetryRejection.EffectNotRepeated, "1");
        await FixAsync(Source);
        await Order.RetryAsync();

        Assert.Equal("ada", await _shop.ResultAsync<string>(call));
        Assert.Equal(["charge for ada"], _shop.Effects());
    }

    [Fact]
    public async Task A_parallel_step_keeps_its_result_or_its_pending_approval()
    {
        const string Source = """
            async def place():
                return " ".join(await asyncio.gather(call(host.slow, "a"), call(host.approved, "b"), call(host.step, "c")))
            """;
        _shop.Break("c");
        CallId call = await FailAsync(Source);
        _shop.Repair();
        await TestNode.Until(async () => await _shop.Client.PendingCalls.ListAsync().CountAsync() == 1);
        PendingCall approval = await _shop.Client.PendingCalls.ListAsync().SingleAsync();
        await FixAsync(Source.Replace("place():", "place():\n    send(state, after=3600)"));

        Task retry = Order.RetryAsync();
        _shop.Slow.SetResult();
        await retry;
        await _shop.Client.PendingCalls.CompleteAsync(approval.Id);

        Assert.Equal("did a did b did c", await _shop.ResultAsync<string>(call));
        Assert.Equal(["a", "b", "c"], _shop.Effects().Order());
    }

    [Fact]
    public async Task An_approved_step_that_has_failed_asks_again()
    {
        _shop.Break("refund");
        CallId call = await SendAsync("async def place(): return await call(host.approved, 'refund')");
        await ApproveAsync();
        await UntilFailedAsync();
        _shop.Repair();

        await Order.RetryAsync();
        await ApproveAsync();

        Assert.Equal("did refund", await _shop.ResultAsync<string>(call));

        async Task ApproveAsync()
        {
            await TestNode.Until(async () => await _shop.Client.PendingCalls.ListAsync().AnyAsync());
            await _shop.Client.PendingCalls.CompleteAsync(
                (await _shop.Client.PendingCalls.ListAsync().SingleAsync()).Id
            );
        }
    }

    [Theory]
    [InlineData("send(work)", "def work():\n    host.step('charge')")]
    [InlineData("asyncio.create_task(work())", "async def work():\n    await call(host.step, 'charge')")]
    public async Task A_timer_or_a_background_task_is_retried(string start, string work)
    {
        string source = $"async def place(): {start}\n{work}\n    raise KeyError()  # bug\n    host.step('ship')\n";
        await FailAsync(source);
        await Order.RetryAsync();
        await TestNode.Until(Order, order => order is { Failures: 2, OpenFailures: 1 });
        await FixAsync(source);

        Assert.True(await Order.RetryAsync() is { Function: "work", Call: null });

        await TestNode.Until(() => _shop.Effects().Length > 1);
        Assert.Equal(["charge", "ship"], _shop.Effects());
    }

    [Fact]
    public async Task A_message_is_not_sent_twice_and_a_migration_runs_once()
    {
        const string Source = """
            async def place():
                send(instance("mail").note, "first")
                raise KeyError("sku")  # bug
                await call(instance("mail").note, "second")
            """;
        await _shop.StartAsync();
        await _shop.DeployAsync("mail", Header + "def note(text): log.append(text)");
        CallId call = await FailAsync(Source);
        await FixAsync(Source + "\n@migration\ndef mark(old): log.append('migrated')\n");

        await Order.RetryAsync();

        await _shop.ResultAsync<object?>(call);
        Assert.Equal("first second", await _shop.Client.GetProgram("mail").Call<string>("state"));
        Assert.Equal("migrated", await Order.Call<string>("state"));
    }

    [Trait("Category", "Long")]
    [Theory]
    [InlineData("order", "await call(instance('parcel').send_parcel)")]
    [InlineData("order", "instance('parcel').send_parcel()")]
    [InlineData("parcel", "await call(instance('parcel').send_parcel)")]
    public async Task A_failed_call_to_another_program_is_retried_in_the_callee(string retried, string step)
    {
        await _shop.StartAsync();
        await _shop.DeployAsync("parcel", Header + Parcel);
        CallId call = await FailAsync($"async def place():\n    await call(host.step, 'charge')\n    return {step}\n");
        await FixAsync(Parcel, "parcel");

        RetryResult retry = await _shop.Client.GetProgram(retried).RetryAsync();

        Assert.Equal(("order", "parcel"), (retry.Program, Assert.Single(retry.Callees)));
        Assert.Equal("did post", await _shop.ResultAsync<string>(call));
        Assert.Equal(["charge", "pack", "post"], _shop.Effects());
        Assert.Equal("packed", await _shop.Client.GetProgram("parcel").Call<string>("state"));
    }

    [Fact]
    public async Task A_callee_that_has_moved_on_after_an_effect_or_whose_caller_has_rejects_the_retry()
    {
        await _shop.StartAsync();
        await _shop.DeployAsync("parcel", Header + Parcel);
        await FailAsync(WithParcel);
        await FixAsync(Parcel, "parcel");
        ProgramHandle parcel = _shop.Client.GetProgram("parcel");

        await parcel.Call("state");
        await RejectedAsync(RetryRejection.StepWouldRepeat, "parcel called host.step('pack')");
        await Order.Call("state");
        var rejected = await Assert.ThrowsAsync<RetryRejectedException>(() => parcel.RetryAsync());

        Assert.Equal(RetryRejection.CallerContinued, rejected.Reason);
        Assert.Equal(["charge", "pack"], _shop.Effects());
    }

    [Theory]
    [InlineData("await call(instance('parcel').post)", "def", "host.step('post')")]
    [InlineData("instance('parcel').post()", "async def", "await call(host.step, 'post')")]
    [InlineData("await call(instance('parcel').forward)", "def", "host.step('post')")]
    [InlineData("await call(instance('parcel').post)", "def", "with_own_class()")]
    [InlineData("instance('parcel').forward()", "def", "with_own_class()")]
    public async Task A_call_to_a_program_that_has_moved_on_is_made_anew_with_its_keys(
        string step,
        string def,
        string post
    )
    {
        string parcel = $"""
            {def} post(): return {post}
            def forward(): return instance('parcel', 'hub').post()
            class CarrierDown(Exception): pass
            def with_own_class():
                try: return host.step('post')
                except Exception: raise CarrierDown('try later') from None

            """;
        await _shop.StartAsync();
        await _shop.DeployAsync("parcel", Header + parcel);
        _shop.Break("post");
        CallId call = await FailAsync($"async def place():\n    await call(host.step, 'charge')\n    return {step}\n");
        await MoveOnAsync();

        RetryResult retry = await Order.RetryAsync();
        await TestNode.Until(Order, order => order is { Failures: 2, OpenFailures: 1 });
        _shop.Repair();
        // The fix moves the host call to another position.
        await FixAsync(parcel.Replace("post(): ", "post(): time.sleep(0.001); "), "parcel");
        await MoveOnAsync();
        await Order.RetryAsync();

        Assert.Equal((1, 0, 0), (retry.RepeatedSteps.Length, retry.RepeatedEffects.Length, retry.Callees.Length));
        Assert.Equal("did post", await _shop.ResultAsync<string>(call));
        Assert.Equal(["charge", "post"], _shop.Effects());
        _shop.AssertKeysAreStable();

        async Task MoveOnAsync()
        {
            await _shop.Client.GetProgram("parcel").Call("state");
            await _shop.Client.GetProgram("parcel", "hub").Call("state");
        }
    }

    [Theory]
    [InlineData("try: return await call(parcel.post)\n    except Exception: raise OSError('not sent') from None")]
    [InlineData("try: return parcel.post()\n    except Exception: pass\n    raise OSError('not sent')")]
    [InlineData(
        "done = await asyncio.gather(call(host.step, 'post'), later(), return_exceptions=True)\n"
            + "    assert isinstance(done[0], str)\n    return done[0]"
    )]
    public async Task A_failed_step_is_made_again_although_the_code_has_raised_another_exception(string body)
    {
        const string Later = "async def later(): await call(host.slow, 'label')";
        await StartParcelAsync("def post(): return host.step('post')");
        _shop.Break("post");
        CallId call = await SendAsync(
            $"{Later}\nasync def place():\n    host.step('charge')\n    parcel = instance('parcel')\n    {body}\n"
        );
        // The step that succeeds ends after the one that fails.
        await TestNode.Until(Order, order =>
            order.OpenFailures == 1 || (order.Tasks.Length == 2 && _shop.Effects().Contains("label"))
        );
        _shop.Slow.SetResult();
        await UntilFailedAsync();
        _shop.Repair();

        Assert.False((await Order.RetryAsync()).FailsAgain);

        Assert.Equal("did post", await _shop.ResultAsync<string>(call));
        Assert.Equal(["charge", "post"], _shop.Effects().Where(effect => effect != "label"));
        _shop.AssertKeysAreStable();
    }

    [Theory]
    [InlineData("raise")]
    [InlineData("raise group.exceptions[0] from None")]
    public async Task The_steps_that_a_task_group_has_cancelled_are_made_again_with_the_failed_one(string handler)
    {
        const string Go = "def go(): log.append('go')\n";
        ProgramHandle parcel = await StartParcelAsync(
            $"{Go}async def label():\n    await until(lambda: log)\n    return 'labelled'"
        );
        await parcel.Call("state");
        _shop.Break("post");
        CallId call = await SendAsync(
            $"""
            {Go}
            async def label(): return await call(instance("parcel").label)
            async def post():
                await until(lambda: log)
                await call(host.step, "post")
            async def place():
                try:
                    async with asyncio.TaskGroup() as tasks:
                        labelling = tasks.create_task(label())
                        tasks.create_task(post())
                except ExceptionGroup as group: {handler}
                return labelling.result()
            """
        );
        await TestNode.Until(parcel, one => one.Status == ProgramStatus.Waiting);
        await Order.Call("go");
        await UntilFailedAsync();
        await TestNode.Until(parcel, one => one.Status == ProgramStatus.Idle);
        _shop.Repair();

        await Order.RetryAsync();
        await parcel.Call("go");

        Assert.Equal("labelled", await _shop.ResultAsync<string>(call));
        Assert.Equal(["post"], _shop.Effects());
    }

    [Theory]
    [InlineData("pass")]
    // The second call fails only after the group has cancelled it.
    [InlineData("if what == 'b': await until(lambda: log)")]
    public async Task The_calls_of_a_task_group_to_a_shared_program_are_made_anew_after_its_outage(string wait)
    {
        ProgramHandle parcel = await StartParcelAsync(
            $"""
            async def post(what):
                try:
                    {wait}
                finally:
                    if not log: raise ConnectionError("down")
                return host.step(what)
            def repair(): log.append("up")
            """
        );
        CallId call = await FailAsync(
            """
            async def place():
                try:
                    async with asyncio.TaskGroup() as tasks:
                        for what in "ab": tasks.create_task(call(instance("parcel").post, what))
                except* ConnectionError as error: raise OSError("not sent") from error
                return "sent"
            """
        );
        await parcel.Call("repair");

        Assert.False((await Order.RetryAsync()).FailsAgain);

        Assert.Equal("sent", await _shop.ResultAsync<string>(call));
        Assert.Equal(["a", "b"], _shop.Effects().Order());
    }

    [Theory]
    [InlineData("await call(host.step, 'charge')")]
    [InlineData("await call(instance('parcel').charge)")]
    [InlineData("host.step('charge'); await asyncio.sleep(0.01)")]
    [InlineData("host.step('charge'); time.sleep(0.01)")]
    public async Task Retries_without_a_fix_do_not_prevent_the_retry_with_one(string step)
    {
        string source = $"""
            async def place():
                {step}
                raise KeyError("sku")  # bug
                return await asyncio.wait_for(call(host.step, "ship"), 60)
            """;
        await StartParcelAsync("def charge(): host.step('charge')");
        CallId call = await FailAsync(source);

        for (int failures = 2; failures <= 5; failures++)
        {
            Assert.True((await Order.RetryAsync()).FailsAgain);
            await TestNode.Until(Order, order => order.Failures == failures && order.OpenFailures == 1);
        }
        await FixAsync(source);
        await Order.RetryAsync();

        Assert.Equal("did ship", await _shop.ResultAsync<string>(call));
        Assert.Equal(["charge", "ship"], _shop.Effects());
    }

    [Theory]
    [InlineData("raise")]
    [InlineData("raise OSError('too late') from None")]
    public async Task A_call_that_has_timed_out_in_a_shared_program_is_made_anew_with_a_longer_timeout(string handler)
    {
        string source = $"""
            async def place():
                try: return await asyncio.wait_for(call(instance("parcel").post), 0.2)
                except TimeoutError: {handler}
            """;
        ProgramHandle parcel = await StartParcelAsync(
            """
            async def post():
                log.append("began")
                await until(lambda: "go" in log)
                return host.step("post")
            def go(): log.append("go")
            """
        );
        await parcel.Call("state");
        CallId call = await FailAsync(source);
        await TestNode.Until(parcel, one => one.Status == ProgramStatus.Idle);
        await parcel.Call("go");
        var fix = new ProgramSource(Header + source.Replace("0.2", "3600"), "order.py");
        Deployment deployed = await _shop.Client.DeployAsync("order", fix);

        Assert.True(deployed.Plan is { ReplayedCalls: 1, NewlyFailingCalls: 0 }, deployed.Plan?.ToText());
        await RejectedAsync(RetryRejection.StepWouldRepeat, "parcel changed log");
        await Order.RetryAsync(new RetryOptions { RepeatStep = true });

        Assert.Equal("did post", await _shop.ResultAsync<string>(call));
        Assert.Equal(["post"], _shop.Effects());
    }

    [Theory]
    [InlineData("call(host.slow, 'ship')")]
    [InlineData("until(lambda: log)")]
    public async Task A_timeout_that_the_code_has_hidden_gets_its_time_again(string wait)
    {
        await FailAsync(
            $"async def place():\n    try: await asyncio.wait_for({wait}, 0.2)\n"
                + "    except TimeoutError: raise OSError('too late') from None"
        );

        Assert.False((await Order.RetryAsync(new RetryOptions { DryRun = true })).FailsAgain);
    }

    [Theory]
    [InlineData("call(host.slow, 'quote')")]
    [InlineData("until(lambda: log)")]
    public async Task A_timeout_that_was_handled_does_not_prevent_the_retry_of_a_later_one(string first)
    {
        string source = $"""
            async def place():
                try: await asyncio.wait_for({first}, 0.1)
                except TimeoutError: host.step("remind")
                await asyncio.wait_for(until(lambda: log), 0.2)
                return "approved"
            def approve(): log.append("yes")
            """;
        CallId call = await FailAsync(source);
        await FixAsync(source.Replace("0.2", "3600"));

        await Order.RetryAsync();
        await Order.Call("approve");

        Assert.Equal("approved", await _shop.ResultAsync<string>(call));
        Assert.Single(_shop.Effects(), "remind");
        Assert.Distinct(_shop.Effects());
    }

    [Theory]
    [InlineData("host.step('post')")]
    [InlineData("await asyncio.wait_for(until(lambda: log), 0.01)")]
    public async Task A_bug_after_a_handled_failure_is_fixed_without_making_that_step_again(string step)
    {
        string source = $"""
            async def place():
                try: return {step}
                except Exception:
                    raise KeyError("sku")  # bug
                    return "handled"
            """;
        _shop.Break("post");
        CallId call = await FailAsync(source);
        _shop.Repair();
        await FixAsync(source);

        await Order.RetryAsync();

        Assert.Equal("handled", await _shop.ResultAsync<string>(call));
        Assert.Empty(_shop.Effects());
    }

    [Fact]
    public async Task An_attempt_that_fails_early_passes_on_the_keys_of_the_calls_that_it_has_not_made()
    {
        const string Source = """
            def post(): return host.step("post")
            def send_parcel():
                raise KeyError("label")  # bug
                return instance("parcel", "hub").post()
            """;
        ProgramHandle parcel = await StartParcelAsync(Source);
        _shop.Break("post");
        CallId call = await FailAsync(WithParcel);
        await _shop.DeployAsync("parcel", Header + Source);
        await _shop.Client.GetProgram("parcel", "hub").Call("state");
        await TestNode.Until(parcel, one => one.Version == 2);
        await parcel.Call("state");
        await Order.RetryAsync();
        await TestNode.Until(Order, order => order is { Failures: 2, OpenFailures: 1 });
        await FixAsync(Source, "parcel");
        await TestNode.Until(parcel, one => one.Version == 3);
        await parcel.Call("state");
        _shop.Repair();

        await Order.RetryAsync();

        Assert.Equal("did post", await _shop.ResultAsync<string>(call));
        _shop.AssertKeysAreStable();
    }

    [Fact]
    public async Task A_call_to_a_deleted_callee_is_made_anew_only_if_asked_for()
    {
        ProgramHandle parcel = await StartParcelAsync("def send_parcel(): return host.step('post')");
        ProgramHandle other = _shop.Client.GetProgram("parcel", "other");
        await other.Call("state");
        _shop.Break("post");
        CallId call = await SendAsync(
            "async def place():\n    await until(lambda: log)\n    return await call(instance('parcel').send_parcel)\n"
                + "def go(): log.append('go')"
        );
        // The attempt then has a reading of the clock with an earlier deletion than that of its callee.
        await other.DeleteAsync();
        await Order.Call("go");
        await UntilFailedAsync();
        await parcel.DeleteAsync();
        _shop.Repair();

        await RejectedAsync(RetryRejection.HistoryGone);
        await Order.RetryAsync(new RetryOptions { RepeatStep = true });

        Assert.Equal("did post", await _shop.ResultAsync<string>(call));
    }

    [Theory]
    [InlineData("stock['tea'][-1] += 1", "parcel changed stock")]
    [InlineData("Count.parcels += 1", "parcel changed Count")]
    [InlineData("await asyncio.sleep(0.001); log.append('x')", "parcel changed log: [] -> ['x']")]
    [InlineData("send(state, after=3600)", "parcel scheduled state()")]
    [InlineData("asyncio.create_task(remind())", "parcel started the task remind()")]
    [InlineData("await call(host.step, 'pack')", "parcel called host.step('pack')")]
    public async Task A_call_that_had_done_something_is_made_anew_only_if_asked_for(string work, string listed)
    {
        string parcel = $$"""
            stock = {"tea": [0] * 1000}
            class Count: parcels = 0
            async def remind():
                await asyncio.sleep(3600)
                host.step("remind")
            async def send_parcel():
                {{work}}
                return await call(host.step, "post")
            """;
        await _shop.StartAsync();
        await _shop.DeployAsync("parcel", Header + parcel);
        _shop.Break("post");
        CallId call = await FailAsync(WithParcel);
        // This retry resumes the callee, whose attempt then has two parts.
        await Order.RetryAsync();
        await TestNode.Until(Order, order => order is { Failures: 2, OpenFailures: 1 });
        await _shop.Client.GetProgram("parcel").Call("state");
        _shop.Repair();

        RetryRejectedException rejected = await RejectedAsync(RetryRejection.StepWouldRepeat, listed);
        RetryResult retry = await Order.RetryAsync(new RetryOptions { RepeatStep = true });

        Assert.Contains("choose to repeat the step", rejected.Message);
        Assert.StartsWith(listed, Assert.Single(retry.RepeatedEffects));
        Assert.Equal("did post", await _shop.ResultAsync<string>(call));
        Assert.Equal(["charge", "post"], _shop.Effects().Where(effect => effect != "pack"));
        _shop.AssertKeysAreStable();
    }

    [Fact]
    public async Task What_other_calls_did_while_the_failed_one_waited_does_not_count()
    {
        const string Shared = """
            async def post(what):
                await until(lambda: log)
                return await call(host.step, what)
            def open():
                log.append("open")
                host.step("open")
            """;
        await _shop.StartAsync();
        await _shop.DeployAsync("parcel", Header + Shared);
        ProgramHandle parcel = _shop.Client.GetProgram("parcel");
        await parcel.Call("state");
        _shop.Break("a");
        _shop.Break("b");
        CallId call = await SendAsync(
            "async def place(): return ' '.join(await asyncio.gather(*[call(instance('parcel').post, x) for x in 'ab']))"
        );
        await TestNode.Until(parcel, one => one.Pending == 2);
        await parcel.Call("open");
        await UntilFailedAsync();
        await TestNode.Until(Order, order => order.Tasks.IsEmpty);
        _shop.Repair();

        await Order.RetryAsync();

        Assert.Equal("did a did b", await _shop.ResultAsync<string>(call));
        Assert.Equal(["a", "b", "open"], _shop.Effects().Order());
        _shop.AssertKeysAreStable();
    }

    [Fact]
    public async Task Calls_that_have_not_started_do_not_prevent_a_retry_and_are_kept()
    {
        CallId call = await FailAsync(Charging);
        var later = new CallOptions { Delay = TimeSpan.FromHours(1) };
        CallId delayed = await Order.SendAsync("state", [], later);
        await _shop.Client.CancelAsync(await Order.SendAsync("state", [], later));
        await FixAsync(Charging);

        await Order.RetryAsync();

        Assert.Equal("did charge", await _shop.ResultAsync<string>(call));
        Assert.Single((await Order.InspectAsync()).Timers);
        Assert.True(await _shop.Client.CancelAsync(delayed));
    }

    [Trait("Category", "Long")]
    [Fact]
    public async Task A_callee_that_has_completed_after_a_timeout_is_not_called_again()
    {
        _shop.Configure = options => options.Limits.CallTimeout = TimeSpan.FromSeconds(5);
        await _shop.StartAsync();
        await _shop.DeployAsync("parcel", Header + "def send_parcel(): return host.slow('post')");
        CallId call = await FailAsync("def place(): return instance('parcel').send_parcel()");
        _shop.Slow.SetResult();
        await TestNode.Until(_shop.Client.GetProgram("parcel"), parcel => parcel is { Calls: 1, Pending: 0 });

        await Order.RetryAsync();

        Assert.Equal("did post", await _shop.ResultAsync<string>(call));
        Assert.Equal(["post"], _shop.Effects());
    }

    [Theory]
    [InlineData(
        "'charge'",
        "'charge twice'",
        RetryRejection.ArgumentsChanged,
        "calls host.step('charge twice'), was host.step('charge')"
    )]
    [InlineData("'ship'", "'fly'", RetryRejection.ArgumentsChanged, "calls host.step('fly'), was host.step('ship')")]
    [InlineData(
        "host.step, 'charge'",
        "host.other, 'check'",
        RetryRejection.EffectNotRepeated,
        "calls host.other('check'), was host.step('charge')"
    )]
    [InlineData(
        "await call(host.step, 'charge')",
        "return",
        RetryRejection.EffectNotRepeated,
        "no longer calls host.step('charge')"
    )]
    [InlineData("await call(host.step, 'charge')", "1 / 0", RetryRejection.EffectNotRepeated, "ZeroDivisionError")]
    [InlineData(
        "async def",
        "@migration\ndef bad(old): 1 / 0\nasync def",
        RetryRejection.UpgradeRejected,
        "ZeroDivisionError"
    )]
    public async Task A_fix_that_changes_what_has_happened_is_rejected_with_the_difference(
        string before,
        string after,
        RetryRejection reason,
        string difference
    )
    {
        _shop.Break("ship");
        await FailAsync(Shipping);
        _shop.Repair();
        await FixAsync(Shipping.Replace('"', '\'').Replace(before, after));

        await RejectedAsync(reason, difference);

        Assert.Equal(["charge"], _shop.Effects());
        Assert.Equal(1, (await Order.DescribeAsync()).OpenFailures);
    }

    [Fact]
    public async Task A_step_that_its_arguments_have_kept_from_running_can_get_others()
    {
        const string Source = "async def place(): return await call(host.step, [0][0] or 5)";
        CallId call = await FailAsync(Source);
        await FixAsync(Source.Replace("5", "'ship'"));

        await Order.RetryAsync();

        Assert.Equal("did ship", await _shop.ResultAsync<string>(call));
    }

    [Theory]
    [InlineData(
        "await call(host.step, 'ship')",
        "except HostError:\n        await call(host.step, 'refund')\n        raise"
    )]
    [InlineData("await call(host.step, 'ship')", "finally:\n        host.step('refund')")]
    [InlineData("{}['sku']", "finally:\n        await call(host.step, 'refund')")]
    public async Task An_effect_after_the_failure_rejects_the_retry(string step, string compensation)
    {
        _shop.Break("ship");
        await FailAsync($"async def place():\n    host.step('charge')\n    try:\n        {step}\n    {compensation}\n");
        _shop.Repair();

        await RejectedAsync(RetryRejection.EffectAfterFailure, "host.step('refund')");
    }

    [Trait("Category", "Long")]
    [Theory]
    [InlineData("once")]
    [InlineData("post")]
    [InlineData("telex")]
    public async Task A_cancelled_step_that_runs_at_most_once_is_not_started_again(string function)
    {
        string source = $"""
            async def place():
                try: await asyncio.wait_for(call(host.{function}, "money"), 3)
                except KeyError as error: return type(error).__name__
            """;
        await _shop.StartAsync();
        await _shop.DeployAsync("order", Header + source);
        await Order.Call("state");
        CallId call = await Order.SendAsync("place", []);
        await TestNode.Until(() => _shop.Effects().Length == 1);
        await UntilFailedAsync();
        _shop.Slow.SetResult();
        await FixAsync(source.Replace("KeyError", "HostError"));

        await Order.RetryAsync();

        await TestNode.Until(Order, order => order.Status == ProgramStatus.Idle || _shop.Effects().Length > 1);
        Assert.Equal(["money"], _shop.Effects());
        Assert.Equal("HostOutcomeUnknown", await _shop.ResultAsync<string>(call));
    }

    [Trait("Category", "Long")]
    [Theory]
    [InlineData("send(tick, after=1)")]
    [InlineData("asyncio.get_running_loop().call_later(1, tick)")]
    public async Task A_timer_after_the_failure_rejects_the_retry(string timer)
    {
        await FailAsync($"def tick(): host.step('tick')\nasync def place():\n    {timer}\n    raise KeyError()\n");
        await TestNode.Until(() => _shop.Effects().Length > 0);

        await RejectedAsync(RetryRejection.ProgramContinued);
    }

    [Fact]
    public async Task After_another_call_a_failed_call_can_only_be_sent_again_once()
    {
        await FailAsync(Charging);
        await FixAsync(Charging);
        Assert.Equal("placed", await Order.QueryAsync<string>("state()"));
        await Order.RetryAsync(new RetryOptions { DryRun = true });
        await Order.Call("state");
        Assert.Contains("run a call of state()", (await RejectedAsync(RetryRejection.ProgramContinued)).Message);

        RetryResult again = await Order.RetryAsync(new RetryOptions { Again = true });

        Assert.Equal("did charge", await _shop.ResultAsync<string>(again.Call!));
        Assert.Equal(["charge", "charge", "ship"], _shop.Effects());
        Assert.Equal("placed placed", await Order.Call<string>("state"));
        Assert.Equal(0, (await Order.DescribeAsync()).OpenFailures);
        await Assert.ThrowsAsync<RetryRejectedException>(() => Order.RetryAsync(new RetryOptions { Again = true }));
    }

    [Fact]
    public async Task A_call_without_its_history_cannot_be_retried()
    {
        await FailAsync(Charging);
        await FixAsync(Charging);
        await TestNode.Until(Order, order => order.Version == 2);
        _shop.Store.Execute("DELETE FROM iridium_journal WHERE sequence = 1");

        await RejectedAsync(RetryRejection.HistoryGone);
    }

    [Fact]
    public async Task Of_concurrent_retries_one_wins()
    {
        CallId call = await FailAsync(Charging);
        await FixAsync(Charging);

        Task[] retries = [.. Enumerable.Range(0, 6).Select(_ => Order.RetryAsync())];
        await Task.WhenAll(retries)
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);

        Assert.Equal(1, retries.Count(retry => retry.IsCompletedSuccessfully));
        Assert.Equal("did charge", await _shop.ResultAsync<string>(call));
        Assert.Equal(["charge", "ship"], _shop.Effects());
    }

    [Theory]
    [InlineData("await call(host.wire, 'money')")]
    [InlineData("host.wire('money')")]
    [InlineData("await call(host.fax, 'money')")]
    [Trait("Category", "Long")]
    public async Task A_step_that_runs_at_most_once_keeps_its_failure_for_the_fix_to_handle(string step)
    {
        string source = $"async def place():\n    try: {step}\n    except KeyError: return 'unknown'\n";
        CallId call = await FailAsync(source);

        RetryResult unfixed = await Order.RetryAsync();
        await TestNode.Until(Order, order => order is { Failures: 2, OpenFailures: 1 });
        Assert.Equal(["money"], _shop.Effects());
        await FixAsync(source.Replace("KeyError", "HostError"));
        await Order.RetryAsync();

        Assert.True(unfixed.FailsAgain);
        Assert.Equal("unknown", await _shop.ResultAsync<string>(call));
        Assert.Equal(["money"], _shop.Effects());
    }

    [Fact]
    public async Task A_callee_is_not_retried_if_its_caller_continues_just_before_the_commit()
    {
        _shop.Faults = new FaultyStore();
        await _shop.StartAsync();
        await _shop.DeployAsync("parcel", Header + Parcel);
        await FailAsync(WithParcel);
        await FixAsync(Parcel, "parcel");
        ProgramHandle parcel = _shop.Client.GetProgram("parcel");
        await TestNode.Until(parcel, upgraded => upgraded.Version == 2);
        int histories = 0;
        _shop.Faults.After = operation =>
            IsHistoryRead(operation) && Interlocked.Increment(ref histories) == 2
                ? Order.Call("state")
                : Task.CompletedTask;

        await RejectedAsync(RetryRejection.ProgramContinued);

        await parcel.Call("state");
        Assert.Equal(["charge", "pack"], _shop.Effects());
    }

    [Fact]
    public async Task A_repeated_retry_is_recognized_by_the_callee_too()
    {
        await _shop.StartAsync();
        await _shop.DeployAsync("parcel", Header + Parcel);
        CallId call = await FailAsync(WithParcel);
        await FixAsync(Parcel, "parcel");
        ProgramHandle parcel = _shop.Client.GetProgram("parcel");
        var once = new RetryOptions { IdempotencyKey = "first" };

        await parcel.RetryAsync(once);
        await _shop.ResultAsync<string>(call);

        Assert.Equal("send_parcel", (await parcel.RetryAsync(once)).Function);
        Assert.Equal(["charge", "pack", "post"], _shop.Effects());
    }

    /// <summary>The commits outlast the time for which a caller stays in memory for a reply.</summary>
    [Fact, Trait("Category", "Long")]
    public async Task An_order_reaches_its_failure_although_each_commit_takes_longer_than_it_may_stay_idle()
    {
        _shop.Faults = new FaultyStore { Before = one => one.Commit is null ? Task.CompletedTask : Task.Delay(700) };
        _shop.Configure = options => options.Node.PassivateAfter = TimeSpan.FromMilliseconds(5);
        await _shop.StartAsync();
        await _shop.DeployAsync("parcel", Header + Parcel);

        await FailAsync("async def place(): await call(instance('parcel').send_parcel)");

        Assert.Equal(["pack"], _shop.Effects());
    }

    [Fact]
    public async Task A_call_that_a_restore_has_ended_does_not_count_as_refused()
    {
        const string Source = "async def send_parcel():\n    host.step('post')\n    await until(lambda: False)";
        ProgramHandle parcel = await StartParcelAsync("");
        await parcel.Call("state");
        await FixAsync(Source, "parcel");
        await SendAsync(WithParcel);
        await TestNode.Until(parcel, one => one.Tasks is [{ Source: "await until(lambda: False)" }]);
        await parcel.RestoreAsync(RestorePoint.BeforeUpgrade);
        await UntilFailedAsync();
        await parcel.DeleteAsync();

        await RejectedAsync(RetryRejection.HistoryGone);
    }

    [Fact]
    public async Task A_call_to_a_missing_deployment_can_be_retried_until_that_exists()
    {
        CallId call = await FailAsync(WithParcel);
        await Order.RetryAsync();
        await TestNode.Until(Order, order => order is { Failures: 2, OpenFailures: 1 });
        await FixAsync(Parcel, "parcel");

        await Order.RetryAsync();

        Assert.Equal("did post", await _shop.ResultAsync<string>(call));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_call_whose_callee_has_been_deleted_since_is_not_made_again(bool isReplaced)
    {
        _shop.Configure = options => options.Vm.MaxCallFuel = 2_000_000;
        await _shop.StartAsync();
        await _shop.DeployAsync("parcel", Header + "def send_parcel():\n    host.step('post')\n    while True: pass");
        await FailAsync(WithParcel);
        ProgramHandle parcel = _shop.Client.GetProgram("parcel");
        await parcel.DeleteAsync();
        if (isReplaced)
            await parcel.Call("state");

        await RejectedAsync(RetryRejection.HistoryGone);
    }

    [Fact]
    public async Task A_call_that_found_no_deployment_is_made_again()
    {
        CallId call = await FailAsync(WithParcel);
        await FixAsync(Parcel, "parcel");

        await Order.RetryAsync();

        Assert.Equal("did post", await _shop.ResultAsync<string>(call));
    }

    [Fact]
    public async Task A_timer_that_the_failed_attempt_has_cancelled_does_not_fire()
    {
        const string Source = """
            timer = None
            def arm():
                global timer
                timer = send(instance("mail").note, "expired", after=3)
            async def place():
                assert timer.cancel()
                raise KeyError("sku")  # bug
                await call(instance("mail").note, "placed")
            """;
        var time = new FakeTimeProvider(DateTimeOffset.UtcNow);
        _shop.Time = time;
        await _shop.StartAsync();
        await _shop.DeployAsync("mail", Header + "def note(text): log.append(text)");
        await _shop.DeployAsync("order", Header + Source);
        await Order.Call("arm");
        CallId call = await Order.SendAsync("place", []);
        await UntilFailedAsync();
        await FixAsync(Source);
        time.Advance(TimeSpan.FromSeconds(4));

        await Order.RetryAsync();

        await _shop.ResultAsync<object?>(call);
        Assert.Equal("placed", await _shop.Client.GetProgram("mail").Call<string>("state"));
    }

    [Fact]
    public async Task Calls_and_timers_that_overlap_the_failed_step_happen_once()
    {
        const string Source = """
            async def place():
                send(instance("mail").note, "early", after=0.01)
                await call(host.step, "charge")
                await until(lambda: "go" in log)
                await call(host.step, "ship")
            def add(text): log.append(text)
            async def watch_for(text):
                await until(lambda: text in log)
                return host.step(f"saw {text}")
            """;
        await _shop.StartAsync();
        await _shop.DeployAsync("mail", Header + "def note(text): log.append(text)");
        ProgramHandle mail = _shop.Client.GetProgram("mail");
        _shop.Break("ship");
        CallId call = await SendAsync(Source);
        CallId watching = await Order.SendAsync("watch_for", ["end"]);
        var keyed = new CallOptions { IdempotencyKey = "once" };
        await Order.SendAsync("add", ["keyed"], keyed);
        await TestNode.Until(async () => await mail.Call<string>("state") == "early");
        await Order.SendAsync("add", ["go"]);
        await UntilFailedAsync();
        _shop.Repair();

        await Order.RetryAsync();
        await _shop.ResultAsync<object?>(call);
        await _shop.CrashAsync();

        await Order.SendAsync("add", ["keyed"], keyed);
        await Order.Call("add", "end");
        Assert.Equal("did saw end", await _shop.ResultAsync<string>(watching));
        Assert.Equal("keyed go end", await Order.Call<string>("state"));
        Assert.Equal("early", await _shop.Client.GetProgram("mail").Call<string>("state"));
        Assert.Equal(["charge", "ship", "saw end"], _shop.Effects());
    }

    [Fact]
    public async Task A_key_cannot_promise_that_the_latest_failure_is_sent_again_only_once()
    {
        await FailAsync(Charging);

        await Assert.ThrowsAsync<ArgumentException>(() =>
            Order.RetryAsync(new RetryOptions { Again = true, IdempotencyKey = "first" })
        );
    }

    [Trait("Category", "Long")]
    [Fact]
    public async Task A_batch_skips_a_failure_that_is_dismissed_after_its_selection()
    {
        _shop.Faults = new FaultyStore();
        IridiumClient client = await DeployManyAsync(Charging.Replace("place()", "place(n)"), count: 2);
        _shop.Faults.Before = operation =>
            IsHistoryRead(operation) ? client.GetProgram("order", "1").DismissFailuresAsync() : Task.CompletedTask;

        JobDescription job = await client.Jobs.StartAsync(RetryAll with { Rate = 1 });

        Assert.Equal("Completed 0 1 1", await EndOfAsync(job));
    }

    /// <summary>The failure is closed after the step has found the order to match, and before its action.</summary>
    [Theory]
    [InlineData(JobAction.Delete, false, true)]
    [InlineData(JobAction.Delete, true, false)]
    [InlineData(JobAction.Terminate, true, true)]
    [InlineData(JobAction.Terminate, true, false)]
    [Trait("Category", "Long")]
    public async Task A_batch_of_failed_programs_skips_one_whose_failure_is_closed_just_before_the_action(
        JobAction action,
        bool isPassivated,
        bool isRetried
    )
    {
        _shop.Faults = new FaultyStore();
        if (isPassivated)
            _shop.Configure = options => options.Node.PassivateAfter = TimeSpan.FromMilliseconds(200);
        await FailAsync(Charging);
        await FixAsync(Charging);
        await TestNode.Until(Order, order => order.Version == 2 || isPassivated);
        if (isPassivated)
            await TestNode.Until(() => _shop.Store.Count("iridium_program WHERE owner IS NOT NULL") == 0);
        int checks = 0;
        _shop.Faults.After = operation =>
        {
            bool isCheck = operation.Subject is ProgramQuery { Instances: not null };
            if (!isCheck || Interlocked.Increment(ref checks) > 1)
                return Task.CompletedTask;
            return isRetried ? Order.RetryAsync() : Order.DismissFailuresAsync();
        };

        var failed = new ProgramQuery { Deployment = "order", Status = ProgramStatus.Failing };
        JobDescription job = await _shop.Client.Jobs.StartAsync(new Batch(action, failed));

        Assert.Equal("Completed 0 0 1", await EndOfAsync(job));
        Assert.Equal("placed", await Order.Call<string>("state"));
    }

    [Fact]
    public async Task A_batch_of_idle_programs_skips_one_that_fails_just_before_the_action()
    {
        _shop.Faults = new FaultyStore();
        await _shop.StartAsync();
        await _shop.DeployAsync("order", Header + Charging);
        await Order.Call("state");
        await TestNode.Until(() => _shop.Store.Count("iridium_program WHERE owner IS NOT NULL") == 1);
        int checks = 0;
        _shop.Faults.After = async operation =>
        {
            bool isCheck = operation.Subject is ProgramQuery { Instances: not null };
            if (!isCheck || Interlocked.Increment(ref checks) > 1)
                return;
            await Order.SendAsync("place", []);
            await UntilFailedAsync();
        };

        var idle = new ProgramQuery { Deployment = "order", Status = ProgramStatus.Idle };
        JobDescription job = await _shop.Client.Jobs.StartAsync(new Batch(JobAction.Delete, idle));

        Assert.Equal("Completed 0 0 1", await EndOfAsync(job));
    }

    [Fact]
    public async Task The_copies_of_a_retry_count_toward_the_memory_of_its_tenant()
    {
        _shop.Faults = new FaultyStore();
        await FailAsync(Charging);
        Tenant tenant = await _shop.Node.Services.Tenants.GetAsync(_shop.Client.Tenant);
        int during = 0;
        _shop.Faults.Before = operation =>
        {
            if (IsHistoryRead(operation))
                during = tenant.Memory.Programs;
            return Task.CompletedTask;
        };

        await Order.RetryAsync(new RetryOptions { DryRun = true });

        Assert.Equal((2, 1), (during, tenant.Memory.Programs));
    }

    [Fact]
    public async Task A_damaged_program_fails_alone_in_a_batch()
    {
        _shop.Faults = new FaultyStore();
        string source = Charging.Replace("place()", "place(n)");
        IridiumClient client = await DeployManyAsync(source, count: 3);
        await FixAsync(source);
        long damaged = _shop.Store.Scalar("SELECT MIN(instance) FROM iridium_program");
        _shop.Faults.Before = operation =>
            IsHistoryRead(operation) && damaged.Equals(operation.Subject)
                ? Task.FromException(new StoreDamagedException("Its code is missing."))
                : Task.CompletedTask;

        Assert.Equal("Completed 2 1 0", await EndOfAsync(await client.Jobs.StartAsync(RetryAll)));
    }

    /// <summary>Retries that start together all pass the check of the tenant's fuel before any has paid.</summary>
    [Fact]
    public async Task A_batch_has_few_retries_in_progress()
    {
        const int InProgress = 16;
        _shop.Faults = new FaultyStore();
        IridiumClient client = await DeployManyAsync(Charging.Replace("place()", "place(n)"), InProgress + 4);
        var held = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        _shop.Faults.Before = operation => IsRetry(operation) ? held.Task : Task.CompletedTask;

        JobDescription job = await client.Jobs.StartAsync(RetryAll);
        await TestNode.Until(() => _shop.Faults.Operations.Count(IsRetry) >= InProgress);
        int started = _shop.Faults.Operations.Count(IsHistoryRead);
        held.SetResult();

        Assert.Equal(InProgress, started);
        Assert.Equal($"Completed 0 {InProgress + 4} 0", await EndOfAsync(job));

        static bool IsRetry(FaultyStore.Operation operation) => operation.Commit is { ClosesFailure: true };
    }

    [Fact]
    public async Task A_batch_retries_the_matching_programs_once_and_keeps_each_outcome()
    {
        const string Source = """
            number = 0
            async def place(n):
                global number
                number = n
                await call(host.step, f"charge {n}")
                raise KeyError("sku")  # bug
                if n == 3: raise ValueError("still wrong")
                await call(host.step, f"ship {n}")
            """;
        IridiumClient client = await DeployManyAsync(Source, count: 6);
        await client.GetProgram("order", "2").CallAsync<string>("state", []);
        await client.GetProgram("order", "4").DismissFailuresAsync();
        await FixAsync(Source);
        var batch = new Batch(JobAction.Retry, new ProgramQuery { Deployment = "order" }) { Where = "number != 5" };

        BatchPreview preview = await client.Jobs.PreviewAsync(batch, dryRun: true);
        Assert.Equal(6, _shop.Effects().Length);
        JobDescription job = await client.Jobs.StartAsync(batch);
        await _shop.CrashAsync();
        job = await _shop.Client.Jobs.WaitAsync(job.Id).WaitAsync(TestNode.Patience);

        string[] expected = ["order/0 Succeeded", "order/1 Succeeded", "order/2 Failed", "order/3 Failed"];
        List<JobOutcome> outcomes = await _shop.Client.Jobs.ListOutcomesAsync(job.Id).ToListAsync();
        Assert.Equal(expected, preview.Trials.Select(trial => $"{trial.Program} {trial.Status}"));
        Assert.Equal(expected, outcomes.Select(outcome => $"{outcome.Program} {outcome.Status}"));
        Assert.Contains("run a call", outcomes[2].Detail);
        Assert.Contains("still wrong", outcomes[3].Detail);
        foreach (string key in (string[])["0", "1"])
            await TestNode.Until(_shop.Client.GetProgram("order", key), _ => _shop.Effects().Contains($"ship {key}"));
        Assert.Equal(6, _shop.Effects().Count(effect => effect.StartsWith("charge", StringComparison.Ordinal)));
        _shop.AssertKeysAreStable();
    }

    private static bool IsHistoryRead(FaultyStore.Operation operation) =>
        operation.Name == nameof(HistoryReader.LoadAllAsync);

    private async Task<string> EndOfAsync(JobDescription job)
    {
        job = await _shop.Client.Jobs.WaitAsync(job.Id).WaitAsync(TestNode.Patience);
        return $"{job.Status} {job.Succeeded} {job.Failed} {job.Skipped}";
    }

    private async Task<CallId> SendAsync(string source)
    {
        if (_shop.Node is null)
            await _shop.StartAsync();
        await _shop.DeployAsync("order", Header + source);
        return await Order.SendAsync("place", []);
    }

    /// <summary>Deploys a workflow, and waits until it has failed in a number of instances.</summary>
    private async Task<IridiumClient> DeployManyAsync(string source, int count)
    {
        await _shop.StartAsync();
        await _shop.DeployAsync("order", Header + source);
        for (int key = 0; key < count; key++)
        {
            ProgramHandle order = _shop.Client.GetProgram("order", $"{key}");
            await order.SendAsync("place", [key]);
            await TestNode.Until(order, failed => failed.OpenFailures == 1);
        }
        return _shop.Client;
    }

    private async Task<ProgramHandle> StartParcelAsync(string source)
    {
        await _shop.StartAsync();
        await FixAsync(source, "parcel");
        return _shop.Client.GetProgram("parcel");
    }

    private async Task<CallId> FailAsync(string source)
    {
        CallId call = await SendAsync(source);
        await UntilFailedAsync();
        return call;
    }

    private Task<ProgramDescription> UntilFailedAsync() => TestNode.Until(Order, order => order.OpenFailures == 1);

    private Task FixAsync(string source, string name = "order") =>
        _shop.DeployAsync(
            name,
            Header
                + string.Join('\n', source.Split('\n').Where(line => !line.EndsWith("# bug", StringComparison.Ordinal)))
        );

    private async Task<RetryRejectedException> RejectedAsync(RetryRejection reason, string? difference = null)
    {
        var rejected = await Assert.ThrowsAsync<RetryRejectedException>(() => Order.RetryAsync());
        Assert.True(reason == rejected.Reason, $"{rejected.Reason}: {rejected.Message}");
        if (difference is not null)
            Assert.Contains(difference, rejected.Difference);
        return rejected;
    }
}
