using Iridium.Palladium;

namespace Iridium.Actors.Tests.Retries;

/// <summary>Retries of calls that have failed in another program.</summary>
public sealed class RetryCalleeTests : RetryTestBase
{
    [Trait("Category", "Long")]
    [Theory]
    [InlineData("order", "await call(instance('parcel').send_parcel)")]
    [InlineData("order", "instance('parcel').send_parcel()")]
    [InlineData("parcel", "await call(instance('parcel').send_parcel)")]
    public async Task A_failed_call_to_another_program_is_retried_in_the_callee(string retried, string step)
    {
        await Shop.StartAsync();
        await Shop.DeployAsync("parcel", Header + Parcel);
        CallId call = await FailAsync($"async def place():\n    await call(host.step, 'charge')\n    return {step}\n");
        await FixAsync(Parcel, "parcel");

        RetryResult retry = await Shop.Client.GetProgram(retried).RetryAsync();

        Assert.Equal(("order", "parcel"), (retry.Program, Assert.Single(retry.Callees)));
        Assert.Equal("did post", await Shop.ResultAsync<string>(call));
        Assert.Equal(["charge", "pack", "post"], Shop.Effects());
        Assert.Equal("packed", await Shop.Client.GetProgram("parcel").Call<string>("state"));
    }

    [Fact]
    public async Task A_callee_that_has_moved_on_after_an_effect_or_whose_caller_has_rejects_the_retry()
    {
        await Shop.StartAsync();
        await Shop.DeployAsync("parcel", Header + Parcel);
        await FailAsync(WithParcel);
        await FixAsync(Parcel, "parcel");
        ProgramHandle parcel = Shop.Client.GetProgram("parcel");

        await parcel.Call("state");
        await RejectedAsync(RetryRejection.StepWouldRepeat, "parcel called host.step('pack')");
        await Order.Call("state");
        var rejected = await Assert.ThrowsAsync<RetryRejectedException>(() => parcel.RetryAsync());

        Assert.Equal(RetryRejection.CallerContinued, rejected.Reason);
        Assert.Equal(["charge", "pack"], Shop.Effects());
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
        await Shop.StartAsync();
        await Shop.DeployAsync("parcel", Header + parcel);
        Shop.Break("post");
        CallId call = await FailAsync($"async def place():\n    await call(host.step, 'charge')\n    return {step}\n");
        await MoveOnAsync();

        RetryResult retry = await Order.RetryAsync();
        await TestNode.Until(Order, order => order is { Failures: 2, OpenFailures: 1 });
        Shop.Repair();
        // The fix moves the host call to another position.
        await FixAsync(parcel.Replace("post(): ", "post(): time.sleep(0.001); "), "parcel");
        await MoveOnAsync();
        await Order.RetryAsync();

        Assert.Equal((1, 0, 0), (retry.RepeatedSteps.Length, retry.RepeatedEffects.Length, retry.Callees.Length));
        Assert.Equal("did post", await Shop.ResultAsync<string>(call));
        Assert.Equal(["charge", "post"], Shop.Effects());
        Shop.AssertKeysAreStable();

        async Task MoveOnAsync()
        {
            await Shop.Client.GetProgram("parcel").Call("state");
            await Shop.Client.GetProgram("parcel", "hub").Call("state");
        }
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

        Assert.Equal("sent", await Shop.ResultAsync<string>(call));
        Assert.Equal(["a", "b"], Shop.Effects().Order());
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
        Deployment deployed = await Shop.Client.DeployAsync("order", fix);

        Assert.True(deployed.Plan is { ReplayedCalls: 1, NewlyFailingCalls: 0 }, deployed.Plan?.ToText());
        await RejectedAsync(RetryRejection.StepWouldRepeat, "parcel changed log");
        await Order.RetryAsync(new RetryOptions { RepeatStep = true });

        Assert.Equal("did post", await Shop.ResultAsync<string>(call));
        Assert.Equal(["post"], Shop.Effects());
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
        Shop.Break("post");
        CallId call = await FailAsync(WithParcel);
        await Shop.DeployAsync("parcel", Header + Source);
        await Shop.Client.GetProgram("parcel", "hub").Call("state");
        await TestNode.Until(parcel, one => one.Version == 2);
        await parcel.Call("state");
        await Order.RetryAsync();
        await TestNode.Until(Order, order => order is { Failures: 2, OpenFailures: 1 });
        await FixAsync(Source, "parcel");
        await TestNode.Until(parcel, one => one.Version == 3);
        await parcel.Call("state");
        Shop.Repair();

        await Order.RetryAsync();

        Assert.Equal("did post", await Shop.ResultAsync<string>(call));
        Shop.AssertKeysAreStable();
    }

    [Fact]
    public async Task A_call_to_a_deleted_callee_is_made_anew_only_if_asked_for()
    {
        ProgramHandle parcel = await StartParcelAsync("def send_parcel(): return host.step('post')");
        ProgramHandle other = Shop.Client.GetProgram("parcel", "other");
        await other.Call("state");
        Shop.Break("post");
        CallId call = await SendAsync(
            "async def place():\n    await until(lambda: log)\n    return await call(instance('parcel').send_parcel)\n"
                + "def go(): log.append('go')"
        );
        // The attempt then has a reading of the clock with an earlier deletion than that of its callee.
        await other.DeleteAsync();
        await Order.Call("go");
        await UntilFailedAsync();
        await parcel.DeleteAsync();
        Shop.Repair();

        await RejectedAsync(RetryRejection.HistoryGone);
        await Order.RetryAsync(new RetryOptions { RepeatStep = true });

        Assert.Equal("did post", await Shop.ResultAsync<string>(call));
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
        await Shop.StartAsync();
        await Shop.DeployAsync("parcel", Header + parcel);
        Shop.Break("post");
        CallId call = await FailAsync(WithParcel);
        // This retry resumes the callee, whose attempt then has two parts.
        await Order.RetryAsync();
        await TestNode.Until(Order, order => order is { Failures: 2, OpenFailures: 1 });
        await Shop.Client.GetProgram("parcel").Call("state");
        Shop.Repair();

        RetryRejectedException rejected = await RejectedAsync(RetryRejection.StepWouldRepeat, listed);
        RetryResult retry = await Order.RetryAsync(new RetryOptions { RepeatStep = true });

        Assert.Contains("choose to repeat the step", rejected.Message);
        Assert.StartsWith(listed, Assert.Single(retry.RepeatedEffects));
        Assert.Equal("did post", await Shop.ResultAsync<string>(call));
        Assert.Equal(["charge", "post"], Shop.Effects().Where(effect => effect != "pack"));
        Shop.AssertKeysAreStable();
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
        await Shop.StartAsync();
        await Shop.DeployAsync("parcel", Header + Shared);
        ProgramHandle parcel = Shop.Client.GetProgram("parcel");
        await parcel.Call("state");
        Shop.Break("a");
        Shop.Break("b");
        CallId call = await SendAsync(
            "async def place(): return ' '.join(await asyncio.gather(*[call(instance('parcel').post, x) for x in 'ab']))"
        );
        await TestNode.Until(parcel, one => one.Pending == 2);
        await parcel.Call("open");
        await UntilFailedAsync();
        await TestNode.Until(Order, order => order.Tasks.IsEmpty);
        Shop.Repair();

        await Order.RetryAsync();

        Assert.Equal("did a did b", await Shop.ResultAsync<string>(call));
        Assert.Equal(["a", "b", "open"], Shop.Effects().Order());
        Shop.AssertKeysAreStable();
    }

    [Trait("Category", "Long")]
    [Fact]
    public async Task A_callee_that_has_completed_after_a_timeout_is_not_called_again()
    {
        Shop.Configure = options => options.Limits.CallTimeout = TimeSpan.FromSeconds(5);
        await Shop.StartAsync();
        await Shop.DeployAsync("parcel", Header + "def send_parcel(): return host.slow('post')");
        CallId call = await FailAsync("def place(): return instance('parcel').send_parcel()");
        Shop.Slow.SetResult();
        await TestNode.Until(Shop.Client.GetProgram("parcel"), parcel => parcel is { Calls: 1, Pending: 0 });

        await Order.RetryAsync();

        Assert.Equal("did post", await Shop.ResultAsync<string>(call));
        Assert.Equal(["post"], Shop.Effects());
    }

    [Fact]
    public async Task A_callee_is_not_retried_if_its_caller_continues_just_before_the_commit()
    {
        Shop.Faults = new FaultyStore();
        await Shop.StartAsync();
        await Shop.DeployAsync("parcel", Header + Parcel);
        await FailAsync(WithParcel);
        await FixAsync(Parcel, "parcel");
        ProgramHandle parcel = Shop.Client.GetProgram("parcel");
        await TestNode.Until(parcel, upgraded => upgraded.Version == 2);
        int histories = 0;
        Shop.Faults.After = operation =>
            IsHistoryRead(operation) && Interlocked.Increment(ref histories) == 2
                ? Order.Call("state")
                : Task.CompletedTask;

        await RejectedAsync(RetryRejection.ProgramContinued);

        await parcel.Call("state");
        Assert.Equal(["charge", "pack"], Shop.Effects());
    }

    [Fact]
    public async Task A_repeated_retry_is_recognized_by_the_callee_too()
    {
        await Shop.StartAsync();
        await Shop.DeployAsync("parcel", Header + Parcel);
        CallId call = await FailAsync(WithParcel);
        await FixAsync(Parcel, "parcel");
        ProgramHandle parcel = Shop.Client.GetProgram("parcel");
        var once = new RetryOptions { IdempotencyKey = "first" };

        await parcel.RetryAsync(once);
        await Shop.ResultAsync<string>(call);

        Assert.Equal("send_parcel", (await parcel.RetryAsync(once)).Function);
        Assert.Equal(["charge", "pack", "post"], Shop.Effects());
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

        Assert.Equal("did post", await Shop.ResultAsync<string>(call));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_call_whose_callee_has_been_deleted_since_is_not_made_again(bool isReplaced)
    {
        Shop.Configure = options => options.Vm.MaxCallFuel = 2_000_000;
        await Shop.StartAsync();
        await Shop.DeployAsync("parcel", Header + "def send_parcel():\n    host.step('post')\n    while True: pass");
        await FailAsync(WithParcel);
        ProgramHandle parcel = Shop.Client.GetProgram("parcel");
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

        Assert.Equal("did post", await Shop.ResultAsync<string>(call));
    }
}
