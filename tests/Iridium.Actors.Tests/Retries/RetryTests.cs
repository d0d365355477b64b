using Iridium.Palladium;
using Iridium.Runtime.Debugger;
using Microsoft.Extensions.Time.Testing;

namespace Iridium.Actors.Tests.Retries;

/// <summary>What a retry repeats, and what it leaves alone.</summary>
public sealed class RetryTests : RetryTestBase
{
    [Fact]
    public async Task A_workflow_continues_after_its_charge_on_the_fixed_code_across_crashes()
    {
        Shop.NeedsOwnNode = true;
        CallId call = await FailAsync(Charging);
        await Shop.CrashAsync();
        await FixAsync(Charging);
        await Shop.CrashAsync();

        RetryResult tried = await Order.RetryAsync(new RetryOptions { DryRun = true });
        // It is stalled until the new node has taken it from the crashed one, and a dry run does not wait for that.
        await TestNode.Until(Order, order => order.Status != ProgramStatus.Stalled);
        Assert.Equal(ProgramStatus.Failed, (await Order.DescribeAsync()).Status);
        RetryResult retry = await Order.RetryAsync(new RetryOptions { Call = call });

        Assert.Equal(("order", "place", 2, call), (retry.Program, retry.Function, retry.Version, retry.Call));
        Assert.Equal("KeyError: 'sku'", retry.Failure);
        Assert.Equal<string>(["host.step('charge')"], tried.Effects);
        Assert.Equal<string>(["host.step('ship')"], tried.Next);
        Assert.Equal<string>(["log: [] -> ['placed']"], tried.Changes);
        Assert.Equal("did charge", await Shop.ResultAsync<string>(call));
        await Shop.CrashAsync();
        Assert.Equal("did charge", await Shop.ResultAsync<string>(call));
        Assert.Equal("placed", await Order.Call<string>("state"));
        Assert.Equal(["charge", "ship"], Shop.Effects());
        await TestNode.Until(Order, order => order is { Status: ProgramStatus.Idle, OpenFailures: 0, Version: 2 });
        await RejectedAsync(RetryRejection.NoFailure);
        Assert.Empty((await Shop.Node.Cluster.VerifyStoreAsync()).Findings);
        HistoryHandle history = await Order.OpenHistoryAsync();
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

        Assert.Equal(Shop.Effects()[0], await Shop.ResultAsync<string>(call));
        Assert.Equal($"'{Shop.Effects()[0]}'"[..30], retry.Outcome![..30]);
        Assert.Equal(2, Shop.Effects().Length);
        List<OutputChunk> output = await Order.ReadOutputAsync().Where(chunk => !chunk.IsError).ToListAsync();
        Assert.Equal("placing\ncharged\nshipped\n", string.Concat(output.Select(chunk => chunk.Text)));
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
        Assert.Equal("did charge", await Shop.ResultAsync<string>(call));
        Assert.Equal(["charge", "ship"], Shop.Effects());
    }

    [Theory]
    [InlineData("await call(host.step, 'ship')", true)]
    [InlineData("host.step('ship')", true)]
    [InlineData("raise KeyError('sku')  # bug\n    await call(host.step, 'ship')", false)]
    public async Task The_timeline_lists_a_retry_as_another_attempt_with_its_own_steps(string step, bool isOutage)
    {
        string source = $"async def place(cents=0):\n    await call(host.step, 'charge')\n    {step}\n";
        source += "    await until(lambda: log)\ndef finish(): log.append('done')\n";
        Shop.Break("ship");
        await Shop.StartAsync();
        await Shop.DeployAsync("order", Header + source);
        CallId call = await Order.SendAsync("place", [7]);
        await UntilFailedAsync();
        Shop.Repair();
        if (!isOutage)
            await FixAsync(source);

        await Order.RetryAsync();
        await TestNode.Until(Order, order => order.Status == ProgramStatus.Waiting && Shop.Effects().Length == 2);
        TimelineEntry inFlight = Assert.Single(await ReadAttemptAsync(), entry => entry.Name == "place");
        await Order.CallAsync<object>("finish", []);
        await Shop.ResultAsync<object>(call);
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

        Deployment deployed = await Shop.Client.DeployAsync("order", new ProgramSource(fix, "order.py"));

        Assert.StartsWith("KeyError: 'sku' -> calls ", Assert.Single(deployed.Plan!.Differences).Description);
        Assert.Equal((1, 0), (deployed.Plan.FixedCalls, deployed.Plan.ChangedCalls));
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

        Assert.Equal("did charge", await Shop.ResultAsync<string>(call));
        Assert.Equal(["charge", "ship"], Shop.Effects());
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
        Shop.NeedsOwnNode = true;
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
        await Shop.StartAsync();
        await Shop.DeployAsync("mail", Header + "def note(text): log.append(text)");
        await Shop.DeployAsync("order", Header + source);
        if (hasCaller)
            await Assert.ThrowsAsync<UncaughtException>(() => Order.Call("place"));
        else
            await FailAsync(source);
        source = source.Replace("raise KeyError", "KeyError");
        await Shop.DeployAsync("order", Header + source);
        CallId call = (await Order.RetryAsync()).Call!;
        if (between.Contains("until", StringComparison.Ordinal))
            await Order.Call("approve");
        if (between.Contains("approved", StringComparison.Ordinal))
        {
            await TestNode.Until(async () => await Shop.Client.PendingCalls.ListAsync().AnyAsync());
            PendingCall approval = await Shop.Client.PendingCalls.ListAsync().SingleAsync();
            await Shop.Client.PendingCalls.CompleteAsync(approval.Id);
        }
        await UntilFailedAsync();
        await Shop.CrashAsync();

        source = source.Replace("raise ValueError", "ValueError");
        await Shop.DeployAsync("order", Header + source);
        Assert.Equal(call, (await Order.RetryAsync()).Call);
        Assert.Equal("OSError: printer", (await UntilFailedAsync()).LastFailure!.Message);
        await FixAsync(source);
        await Order.RetryAsync();

        Assert.StartsWith("did label", await Shop.ResultAsync<string>(call));
        Assert.Equal(
            ["charge", "label", "ship"],
            Shop.Effects().Where(effect => effect != "pack").Select(effect => effect.Split(' ')[0])
        );
        Assert.Distinct(Shop.Effects());
        List<OutputChunk> output = await Order.ReadOutputAsync().Where(chunk => !chunk.IsError).ToListAsync();
        Assert.Equal("placing\npacking\nlabelled\n", string.Concat(output.Select(chunk => chunk.Text)));
        string mails = await Shop.Client.GetProgram("mail").Call<string>("state");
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

        Assert.Equal("ada", await Shop.ResultAsync<string>(call));
        Assert.Equal(["charge for ada"], Shop.Effects());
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

        await TestNode.Until(() => Shop.Effects().Length > 1);
        Assert.Equal(["charge", "ship"], Shop.Effects());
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
        await Shop.StartAsync();
        await Shop.DeployAsync("mail", Header + "def note(text): log.append(text)");
        CallId call = await FailAsync(Source);
        await FixAsync(Source + "\n@migration\ndef mark(old): log.append('migrated')\n");

        await Order.RetryAsync();

        await Shop.ResultAsync<object?>(call);
        Assert.Equal("first second", await Shop.Client.GetProgram("mail").Call<string>("state"));
        Assert.Equal("migrated", await Order.Call<string>("state"));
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

        Assert.Equal("did ship", await Shop.ResultAsync<string>(call));
        Assert.Equal(["charge", "ship"], Shop.Effects());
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
        Shop.Time = time;
        await Shop.StartAsync();
        await Shop.DeployAsync("mail", Header + "def note(text): log.append(text)");
        await Shop.DeployAsync("order", Header + Source);
        await Order.Call("arm");
        CallId call = await Order.SendAsync("place", []);
        await UntilFailedAsync();
        await FixAsync(Source);
        time.Advance(TimeSpan.FromSeconds(4));

        await Order.RetryAsync();

        await Shop.ResultAsync<object?>(call);
        Assert.Equal("placed", await Shop.Client.GetProgram("mail").Call<string>("state"));
    }

    [Fact]
    public async Task Calls_and_timers_that_overlap_the_failed_step_happen_once()
    {
        Shop.NeedsOwnNode = true;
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
        await Shop.StartAsync();
        await Shop.DeployAsync("mail", Header + "def note(text): log.append(text)");
        ProgramHandle mail = Shop.Client.GetProgram("mail");
        Shop.Break("ship");
        CallId call = await SendAsync(Source);
        CallId watching = await Order.SendAsync("watch_for", ["end"]);
        var keyed = new CallOptions { IdempotencyKey = "once" };
        await Order.SendAsync("add", ["keyed"], keyed);
        await TestNode.Until(async () => await mail.Call<string>("state") == "early");
        await Order.SendAsync("add", ["go"]);
        await UntilFailedAsync();
        Shop.Repair();

        await Order.RetryAsync();
        await Shop.ResultAsync<object?>(call);
        await Shop.CrashAsync();

        await Order.SendAsync("add", ["keyed"], keyed);
        await Order.Call("add", "end");
        Assert.Equal("did saw end", await Shop.ResultAsync<string>(watching));
        Assert.Equal("keyed go end", await Order.Call<string>("state"));
        Assert.Equal("early", await Shop.Client.GetProgram("mail").Call<string>("state"));
        Assert.Equal(["charge", "ship", "saw end"], Shop.Effects());
    }
}
