using Microsoft.Extensions.Time.Testing;

namespace Iridium.Actors.Tests.Retries;

/// <summary>Which answers of read-only functions a retry replays, and which it asks for again.</summary>
public sealed class RetryReadTests : RetryTestBase
{
    private const string Blocking = """
        def place():
            first = host.is_paid()
            host.step("mail")
            time.sleep(0.001)
            if not host.is_paid(): host.step("fee")
            return first
        """;

    private const string Awaiting = """
        async def place():
            await call(host.step, "mail")
            first = await call(host.is_paid)
            await asyncio.sleep(0.001)
            if not await call(host.is_paid): await asyncio.wait_for(call(host.step, "fee"), 3600)
            return first
        """;

    private const string WithoutWait = """
        async def place():
            first = host.is_paid()
            await call(host.step, "mail")
            answers = await asyncio.gather(call(host.is_paid), call(host.is_paid))
            if not all(answers): await asyncio.gather(call(host.step, "fee"))
            return first
        """;

    private const string Fine = """

        tried = False
        async def fine():
            global tried
            try:
                if not await call(host.is_paid): await call(host.step, "fee")
            finally: tried = True
        """;

    private const string AnotherTaskSleepsLater = """
        async def place():
            first = host.is_paid()
            host.step("mail")
            task = asyncio.create_task(fine())
            await until(lambda: tried)
            await asyncio.sleep(0.001)
            await task
            return first
        """;

    private const string AnotherTaskSleepsBetween = """
        async def doze(): time.sleep(0.001)
        async def place():
            first = host.is_paid()
            host.step("mail")
            paid = await call(host.is_paid)
            asyncio.create_task(doze())
            await asyncio.sleep(0)
            if not paid: await call(host.step, "fee")
            return first
        """;

    private const string InRun = """
        async def main():
            first = await call(host.is_paid)
            await asyncio.sleep(0.05)
            await fine()
            return first
        def place():
            host.step("mail")
            return asyncio.run(main())
        """;

    [Theory]
    [InlineData("await asyncio.sleep(0.001)")]
    [InlineData("time.sleep(0.001)")]
    [InlineData("await asyncio.gather(asyncio.sleep(0.001))")]
    [InlineData("send(note, after=0.001); await until(lambda: log)")]
    public async Task A_wait_counts_while_another_task_has_a_step_in_flight(string wait)
    {
        Shop.Break("fee");
        CallId call = await FailAsync(
            $"""
            def note(): log.append("noted")
            async def place():
                asyncio.create_task(call(host.approved, "refund"))
                await asyncio.sleep(0)
                first = await call(host.is_paid)
                {wait}
                await asyncio.gather(fine())
                return first
            {Fine}
            """
        );
        Shop.Repair();
        Shop.IsPaid = true;

        RetryResult retry = await Order.RetryAsync();

        Assert.Single(retry.Answers);
        Assert.False(await Shop.ResultAsync<bool>(call));
        Assert.Empty(Shop.Effects());
    }

    [Theory, InlineData(Blocking), InlineData(Awaiting), InlineData(WithoutWait)]
    [InlineData(AnotherTaskSleepsLater + Fine), InlineData(AnotherTaskSleepsBetween), InlineData(InRun + Fine)]
    public async Task An_invoice_that_has_been_paid_since_is_not_fined(string source)
    {
        Shop.Break("fee");
        CallId call = await FailAsync(source);
        Shop.Repair();
        Shop.IsPaid = true;

        RetryResult retry = await Order.RetryAsync();

        Assert.False(await Shop.ResultAsync<bool>(call));
        Assert.Equal(["mail"], Shop.Effects());
        Assert.StartsWith("host.is_paid(), from ", Assert.Single(retry.Answers));
        Assert.Equal("host.is_paid()", retry.Next[0]);
    }

    [Theory, InlineData(Blocking), InlineData(Awaiting), InlineData(WithoutWait)]
    public async Task A_failed_step_keeps_its_key_through_retries_that_read_again(string source)
    {
        Shop.Break("fee");
        CallId call = await FailAsync(source);
        await Order.RetryAsync();
        await TestNode.Until(Order, order => order is { Failures: 2, OpenFailures: 1 });
        Shop.IsPaid = null;
        await Order.RetryAsync();
        await TestNode.Until(Order, order => order is { Failures: 3, OpenFailures: 1 });
        Shop.IsPaid = false;
        Shop.Repair();
        // The fix moves the step to another position, from which it would get another key.
        await FixAsync(source.Replace("    if not", "    send(state, after=3600)\n    if not"));

        await Order.RetryAsync();

        await Shop.ResultAsync<bool>(call);
        Assert.Equal(["mail", "fee"], Shop.Effects());
        Shop.AssertKeysAreStable();
    }

    [Fact]
    public async Task A_fix_reads_again_what_its_bug_had_read()
    {
        const string Source = "def place():\n    paid = host.is_paid()\n    {}[1]  # bug\n    return paid";
        CallId call = await FailAsync(Source);
        await FixAsync(Source);
        Shop.IsPaid = true;

        await Order.RetryAsync();

        Assert.True(await Shop.ResultAsync<bool>(call));
    }

    [Fact]
    public async Task A_fix_cannot_change_a_failed_step_behind_a_read()
    {
        Shop.Break("fee");
        await FailAsync(Blocking);
        await FixAsync(Blocking.Replace("fee", "larger fee"));

        await RejectedAsync(RetryRejection.ArgumentsChanged);
    }

    [Fact]
    public async Task A_dry_run_shows_the_age_of_an_answer_that_an_effect_has_followed()
    {
        var time = new FakeTimeProvider(DateTimeOffset.UtcNow);
        Shop.Time = time;
        Shop.Break("fee");
        await FailAsync("def place():\n    host.is_paid()\n    host.step('mail')\n    host.step('fee')");
        time.Advance(TimeSpan.FromMinutes(3.5));

        RetryResult trial = await Order.RetryAsync(new RetryOptions { DryRun = true });

        Assert.Equal("host.is_paid(), from 3 minutes ago", Assert.Single(trial.Answers));
        Assert.Equal("host.step('fee')", Assert.Single(trial.Next));
    }

    [Fact]
    public async Task A_retry_is_rejected_if_another_call_has_returned_the_old_answer()
    {
        await SendAsync(
            """
            async def place():
                log.append(str(await call(host.is_paid)))
                await call(host.slow_failure)
            """
        );
        await TestNode.Until(async () => await Order.QueryAsync<int>("len(log)") == 1);
        Assert.Equal("False", await Order.Call<string>("state"));
        Shop.Slow.SetResult();
        await UntilFailedAsync();

        await RejectedAsync(RetryRejection.ProgramContinued, "host.is_paid(), from");
    }
}
