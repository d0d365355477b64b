namespace Iridium.Actors.Tests.Retries;

/// <summary>Which steps and waits a retry makes again.</summary>
public sealed class RetryStepTests : RetryTestBase
{
    [Theory]
    [InlineData("await call(host.step, 'ship')")]
    [InlineData("host.step('ship')")]
    [InlineData("await asyncio.wait_for(call(host.step, 'ship'), 3600)")]
    public async Task A_failed_step_is_called_again_with_its_key_until_it_succeeds(string step)
    {
        string source = $"async def place():\n    await call(host.step, 'charge')\n    return {step}\n";
        Shop.Break("ship");
        CallId call = await FailAsync(source);

        await Order.RetryAsync();
        await TestNode.Until(Order, order => order is { Failures: 2, OpenFailures: 1 });
        Shop.Repair();
        // The fix moves every host call to another position.
        await FixAsync(source.Replace("place():", "place():\n    send(state, after=3600)"));
        await Order.RetryAsync();

        Assert.Equal("did ship", await Shop.ResultAsync<string>(call));
        Assert.Equal(["charge", "ship"], Shop.Effects());
        Shop.AssertKeysAreStable();
    }

    [Fact]
    public async Task A_wait_that_has_timed_out_is_made_again()
    {
        await FailAsync("async def place(): await asyncio.wait_for(until(lambda: log), 0.3)");

        Assert.False((await Order.RetryAsync(new RetryOptions { DryRun = true })).FailsAgain);
    }

    [Trait("Category", "Long")]
    [Fact]
    public async Task A_step_that_has_timed_out_gets_its_time_again()
    {
        CallId call = await FailAsync("async def place(): return await asyncio.wait_for(call(host.slow, 'ship'), 2)");
        await Order.RetryAsync();
        await TestNode.Until(Order, order => order is { Failures: 2, OpenFailures: 1 });
        Shop.Slow.SetResult();

        RetryResult retry = await Order.RetryAsync();

        Assert.Equal<string>(["host.slow('ship')"], retry.Next);
        Assert.False(retry.FailsAgain);
        Assert.Equal("did ship", await Shop.ResultAsync<string>(call));
        Shop.AssertKeysAreStable();
    }

    [Fact]
    public async Task A_parallel_step_keeps_its_result_or_its_pending_approval()
    {
        const string Source = """
            async def place():
                return " ".join(await asyncio.gather(call(host.slow, "a"), call(host.approved, "b"), call(host.step, "c")))
            """;
        Shop.Break("c");
        CallId call = await FailAsync(Source);
        Shop.Repair();
        await TestNode.Until(async () => await Shop.Client.PendingCalls.ListAsync().CountAsync() == 1);
        PendingCall approval = await Shop.Client.PendingCalls.ListAsync().SingleAsync();
        await FixAsync(Source.Replace("place():", "place():\n    send(state, after=3600)"));

        Task retry = Order.RetryAsync();
        Shop.Slow.SetResult();
        await retry;
        await Shop.Client.PendingCalls.CompleteAsync(approval.Id);

        Assert.Equal("did a did b did c", await Shop.ResultAsync<string>(call));
        Assert.Equal(["a", "b", "c"], Shop.Effects().Order());
    }

    [Fact]
    public async Task An_approved_step_that_has_failed_asks_again()
    {
        Shop.Break("refund");
        CallId call = await SendAsync("async def place(): return await call(host.approved, 'refund')");
        await ApproveAsync();
        await UntilFailedAsync();
        Shop.Repair();

        await Order.RetryAsync();
        await ApproveAsync();

        Assert.Equal("did refund", await Shop.ResultAsync<string>(call));

        async Task ApproveAsync()
        {
            await TestNode.Until(async () => await Shop.Client.PendingCalls.ListAsync().AnyAsync());
            await Shop.Client.PendingCalls.CompleteAsync((await Shop.Client.PendingCalls.ListAsync().SingleAsync()).Id);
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
        Shop.Break("post");
        CallId call = await SendAsync(
            $"{Later}\nasync def place():\n    host.step('charge')\n    parcel = instance('parcel')\n    {body}\n"
        );
        // The step that succeeds ends after the one that fails.
        await TestNode.Until(Order, order =>
            order.OpenFailures == 1 || (order.Tasks.Length == 2 && Shop.Effects().Contains("label"))
        );
        Shop.Slow.SetResult();
        await UntilFailedAsync();
        Shop.Repair();

        Assert.False((await Order.RetryAsync()).FailsAgain);

        Assert.Equal("did post", await Shop.ResultAsync<string>(call));
        Assert.Equal(["charge", "post"], Shop.Effects().Where(effect => effect != "label"));
        Shop.AssertKeysAreStable();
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
        Shop.Break("post");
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
        Shop.Repair();

        await Order.RetryAsync();
        await parcel.Call("go");

        Assert.Equal("labelled", await Shop.ResultAsync<string>(call));
        Assert.Equal(["post"], Shop.Effects());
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

        Assert.Equal("approved", await Shop.ResultAsync<string>(call));
        Assert.Single(Shop.Effects(), "remind");
        Assert.Distinct(Shop.Effects());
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
        Shop.Break("post");
        CallId call = await FailAsync(source);
        Shop.Repair();
        await FixAsync(source);

        await Order.RetryAsync();

        Assert.Equal("handled", await Shop.ResultAsync<string>(call));
        Assert.Empty(Shop.Effects());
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
        await Shop.StartAsync();
        await Shop.DeployAsync("order", Header + source);
        await Order.Call("state");
        CallId call = await Order.SendAsync("place", []);
        await TestNode.Until(() => Shop.Effects().Length == 1);
        await UntilFailedAsync();
        Shop.Slow.SetResult();
        await FixAsync(source.Replace("KeyError", "HostError"));

        await Order.RetryAsync();

        await TestNode.Until(Order, order => order.Status == ProgramStatus.Idle || Shop.Effects().Length > 1);
        Assert.Equal(["money"], Shop.Effects());
        Assert.Equal("HostOutcomeUnknown", await Shop.ResultAsync<string>(call));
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
        Assert.Equal(["money"], Shop.Effects());
        await FixAsync(source.Replace("KeyError", "HostError"));
        await Order.RetryAsync();

        Assert.True(unfixed.FailsAgain);
        Assert.Equal("unknown", await Shop.ResultAsync<string>(call));
        Assert.Equal(["money"], Shop.Effects());
    }

    [Fact]
    public async Task The_failed_step_is_known_although_its_exception_has_the_text_of_a_later_one()
    {
        Shop.Break("ship");
        await FailAsync(
            """
            def place():
                try: host.step("ship")
                except HostError as error: first = error
                try: host.other("ship")
                except HostError: pass
                raise first
            """
        );

        RetryRejectedException rejected = await RejectedAsync(RetryRejection.EffectAfterFailure, "host.other('ship')");

        Assert.Contains("after host.step('ship') had failed", rejected.Message);
    }
}
