using Iridium.Palladium;

namespace Iridium.Actors.Tests.Retries;

/// <summary>When a retry is rejected.</summary>
public sealed class RetryRejectionTests : RetryTestBase
{
    [Fact]
    public async Task Calls_that_have_not_started_do_not_prevent_a_retry_and_are_kept()
    {
        CallId call = await FailAsync(Charging);
        var later = new CallOptions { Delay = TimeSpan.FromHours(1) };
        CallId delayed = await Order.SendAsync("state", [], later);
        await Shop.Client.CancelAsync(await Order.SendAsync("state", [], later));
        await FixAsync(Charging);

        await Order.RetryAsync();

        Assert.Equal("did charge", await Shop.ResultAsync<string>(call));
        Assert.Single((await Order.InspectAsync()).Timers);
        Assert.True(await Shop.Client.CancelAsync(delayed));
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
        Shop.Break("ship");
        await FailAsync(Shipping);
        Shop.Repair();
        await FixAsync(Shipping.Replace('"', '\'').Replace(before, after));

        await RejectedAsync(reason, difference);

        Assert.Equal(["charge"], Shop.Effects());
        Assert.Equal(1, (await Order.DescribeAsync()).OpenFailures);
    }

    [Fact]
    public async Task A_step_that_its_arguments_have_kept_from_running_can_get_others()
    {
        const string Source = "async def place(): return await call(host.step, [0][0] or 5)";
        CallId call = await FailAsync(Source);
        await FixAsync(Source.Replace("5", "'ship'"));

        await Order.RetryAsync();

        Assert.Equal("did ship", await Shop.ResultAsync<string>(call));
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
        Shop.Break("ship");
        await FailAsync($"async def place():\n    host.step('charge')\n    try:\n        {step}\n    {compensation}\n");
        Shop.Repair();

        await RejectedAsync(RetryRejection.EffectAfterFailure, "host.step('refund')");
    }

    [Trait("Category", "Long")]
    [Theory]
    [InlineData("send(tick, after=1)")]
    [InlineData("asyncio.get_running_loop().call_later(1, tick)")]
    public async Task A_timer_after_the_failure_rejects_the_retry(string timer)
    {
        await FailAsync($"def tick(): host.step('tick')\nasync def place():\n    {timer}\n    raise KeyError()\n");
        await TestNode.Until(() => Shop.Effects().Length > 0);

        await RejectedAsync(RetryRejection.ProgramContinued);
    }

    [Fact]
    public async Task After_another_call_a_failed_call_cannot_be_retried()
    {
        await FailAsync(Charging);
        await FixAsync(Charging);
        Assert.Equal("placed", await Order.QueryAsync<string>("state()"));
        await Order.RetryAsync(new RetryOptions { DryRun = true });
        await Order.Call("state");
        Assert.Contains("run a call of state()", (await RejectedAsync(RetryRejection.ProgramContinued)).Message);
    }

    [Fact]
    public async Task A_call_without_its_history_cannot_be_retried()
    {
        Shop.NeedsOwnNode = true;
        await FailAsync(Charging);
        await FixAsync(Charging);
        await TestNode.Until(Order, order => order.Version == 2);
        Shop.Store.Execute("DELETE FROM iridium_journal WHERE sequence = 1");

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
        Assert.Equal("did charge", await Shop.ResultAsync<string>(call));
        Assert.Equal(["charge", "ship"], Shop.Effects());
    }
}
