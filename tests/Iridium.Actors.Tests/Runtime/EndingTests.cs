using Iridium.Palladium;

namespace Iridium.Actors.Tests.Runtime;

/// <summary>An end waits for host calls, and still comes.</summary>
public sealed class EndingTests
{
    private const string Prelude = """
        import asyncio, host
        from iridium import call, end, me

        """;

    private readonly RuntimeDriver _driver = new();

    [Theory, InlineData("Exception"), InlineData("BaseException")]
    public void Tasks_that_make_one_request_after_another_do_not_prevent_an_end(string caught)
    {
        DrivenProgram app = Add(
            $"""
            async def poll(delay):
                await asyncio.sleep(delay)
                while True:
                    try: await call(host.flaky, "poll")
                    except {caught}: pass
            async def go():
                end(me())
                await asyncio.gather(*map(poll, range(5)))
            """
        );
        _driver.Call("app", "go");

        _driver.Run();

        Assert.True(app.Runtime.Execution.HasEnded);
    }

    [Theory, InlineData("await call(host.approved)"), InlineData("host.approved()")]
    public void Activations_do_not_prolong_the_wait_of_an_end_for_an_approval(string body)
    {
        DrivenProgram app = Add($"async def go(): end(me()); {body}");
        DrivenRequest call = _driver.Call("app", "go");

        Reactivate(app, TimeSpan.FromSeconds(3), times: 10);

        Assert.Contains("approved() was cancelled", Assert.IsType<Failed>(call.Response).Message);
    }

    [Fact]
    public void The_time_of_an_end_stands_still_for_a_retry_that_outlasts_its_activation()
    {
        DrivenProgram app = Add(
            """
            async def go():
                end(me())
                try: await call(host.flaky, "first")
                except Exception: return await call(host.charge, "second")
            """
        );
        DrivenRequest call = _driver.Call("app", "go");

        Reactivate(app, TimeSpan.FromHours(1), times: 20);

        Assert.IsType<Returned>(call.Response);
    }

    [Theory, InlineData("await call(host.charge, 'last')"), InlineData("host.charge('last')")]
    public void A_cancelled_task_gets_a_result_that_has_arrived_during_a_pause(string body)
    {
        DrivenProgram app = Add(
            $"""
            async def go():
                end(me())
                try: await asyncio.sleep(3600)
                except asyncio.CancelledError: return {body}
            """
        );
        int charges = 0;
        app.Host.Functions = new HostFunctions().Add("charge", (string what) => ++charges);
        DrivenRequest call = _driver.Call("app", "go");
        _driver.Run(until: () => charges > 0);
        app.Journal.Write(app.Runtime.TakeCommit(withSnapshot: false));

        _driver.Wait(TimeSpan.FromMinutes(1));
        app.Restart();
        _driver.Run();

        Assert.IsType<Returned>(call.Response);
        Assert.Equal(1, charges);
    }

    [Fact]
    public void Activations_do_not_prolong_the_wait_of_an_end_for_a_task_that_swallows_its_cancellation()
    {
        DrivenProgram app = Add(
            """
            async def go():
                end(me())
                try: await asyncio.sleep(3600)
                except asyncio.CancelledError:
                    await call(host.charge, "last")
                    await asyncio.sleep(3600)
            """
        );
        _driver.Call("app", "go");

        Reactivate(app, TimeSpan.FromMinutes(1), times: 2);

        Assert.True(app.Runtime.Execution.HasEnded);
    }

    private DrivenProgram Add(string source) => _driver.Add("app", Prelude + source);

    private void Reactivate(DrivenProgram program, TimeSpan pause, int times)
    {
        _driver.IsTimeFrozen = true;
        _driver.Run();
        for (int time = 0; time < times && !program.Runtime.Execution.HasEnded; time++)
        {
            _driver.Wait(pause);
            program.Restart();
            _driver.Run();
        }
    }
}
