namespace Iridium.Actors.Tests.Runtime;

/// <summary>An outage must not make a cancelled task give up a result that its callee has produced.</summary>
public sealed class CancellationOutageTests
{
    private const string Caller = """
        import asyncio
        from iridium import call, instance
        async def take(function):
            return await asyncio.wait_for(call(getattr(instance("mutex"), function)), 10)
        """;

    private const string Callee = """
        import asyncio, time
        async def acquire():
            await asyncio.sleep(5)
            return "lock"
        async def stubborn():
            try: await asyncio.sleep(3600)
            except asyncio.CancelledError: await asyncio.sleep(20)
            return "cleaned up"
        def busy():
            try: time.sleep(3600)
            finally: time.sleep(3600)
        """;

    private readonly RuntimeDriver _driver = new() { IsTimeFrozen = true };
    private readonly DrivenProgram _caller;
    private readonly DrivenProgram _callee;

    public CancellationOutageTests()
    {
        _caller = _driver.Add("caller", Caller);
        _callee = _driver.Add("mutex", Callee);
    }

    [Fact]
    public void A_result_that_was_lost_before_the_cancellation_arrives_after_the_outage()
    {
        DrivenRequest taken = _driver.Call("caller", "take", "acquire");
        Pass(seconds: 1);
        _caller.IsDown = true;
        Pass(seconds: 6);
        _callee.IsDown = true;
        _caller.Restart();
        Pass(seconds: 600);

        _callee.Restart();
        Pass(seconds: 1);

        Assert.IsType<Returned>(taken.Response);
    }

    [Theory, InlineData(false), InlineData(true)]
    public void A_result_that_follows_the_cancellation_survives_an_outage_of_the_caller(bool isCalleeDownToo)
    {
        DrivenRequest taken = _driver.Call("caller", "take", "stubborn");
        Pass(seconds: 15);
        _caller.IsDown = true;
        Pass(seconds: 600);

        _callee.IsDown = isCalleeDownToo;
        _caller.Restart();
        Pass(seconds: 600);
        _callee.Restart();
        Pass(seconds: 1);

        Assert.IsType<Returned>(taken.Response);
    }

    [Fact]
    public void The_bound_starts_when_the_callee_has_accepted_the_cancellation_and_survives_restarts()
    {
        DrivenRequest taken = _driver.Call("caller", "take", "busy");
        Pass(seconds: 1);
        _callee.IsDown = true;
        Pass(seconds: 600);

        _callee.Restart();
        Pass(seconds: 20);
        _caller.Restart();
        Pass(seconds: 5);
        Assert.Null(taken.Response);
        Pass(seconds: 10);

        Assert.Equal("TimeoutError", Assert.IsType<Failed>(taken.Response).Type);
        _caller.Restart();
        Pass(seconds: 1);
        Assert.Null(_caller.Runtime.NextWakeUp);
    }

    private void Pass(int seconds)
    {
        _driver.Run();
        for (int second = 0; second < seconds; second++)
        {
            _driver.Wait(TimeSpan.FromSeconds(1));
            _driver.Run();
        }
    }
}
