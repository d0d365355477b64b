using Iridium.Actors.Protocol;

namespace Iridium.Actors.Tests.Runtime;

public sealed class EventLoopTests
{
    private readonly RuntimeDriver _driver = new() { IsTimeFrozen = true };

    /// <summary>The loop's clock is a float of seconds, which cannot hold every microsecond of our time.</summary>
    [Fact]
    public void A_sleep_is_due_after_exactly_its_length_whenever_it_begins()
    {
        DrivenProgram sleeper = _driver.Add("sleeper", "import asyncio\nasync def nap(): await asyncio.sleep(86400)");
        for (int nap = 0; nap < 100; nap++)
        {
            _driver.Wait(TimeSpan.FromMicroseconds(nap));
            _driver.Call("sleeper", "nap");
            DateTimeOffset began = _driver.Now;
            _driver.Run();

            TimeSpan delay = sleeper.Runtime.NextWakeUp!.Value - began - TimeSpan.FromDays(1);
            Assert.Equal(0, delay.Ticks % RuntimeDriver.StepDuration.Ticks);
            _driver.Wait(TimeSpan.FromDays(1));
            _driver.Run();
        }
    }

    [Fact]
    public void A_part_of_an_exception_group_names_no_line_if_only_the_library_has_run()
    {
        _driver.Add(
            "group",
            """
            import asyncio
            async def fail(): raise KeyError("mine")
            async def both():
                async with asyncio.TaskGroup() as group:
                    group.create_task(fail())
                    group.create_task(asyncio.sleep("soon"))
            """
        );

        DrivenRequest call = _driver.Call("group", "both");
        _driver.Run();

        string message = Assert.IsType<Failed>(call.Response).Message;
        Assert.Contains("| line 2  KeyError", message);
        Assert.Contains("| TypeError", message);
    }
}
