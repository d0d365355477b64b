namespace Iridium.Actors.Tests.Runtime;

[Trait("Category", "Core")]
public sealed class EventLoopTests
{
    private readonly RuntimeDriver _driver = new() { IsTimeFrozen = true };

    /// <summary>The loop's clock is a float of seconds, which cannot hold every microsecond of our time.</summary>
    [Theory]
    [InlineData("await asyncio.sleep(86400)", 86_400_000)]
    [InlineData("await asyncio.sleep(0.7)", 700)]
    [InlineData("await asyncio.wait_for(asyncio.Event().wait(), 0.7)", 700)]
    [InlineData("async with asyncio.timeout(0.3): await asyncio.Event().wait()", 300)]
    public void A_sleep_is_due_after_exactly_its_length_whenever_it_begins(string wait, int milliseconds)
    {
        DrivenProgram sleeper = _driver.Add("sleeper", $"import asyncio\nasync def nap():\n  {wait}");
        for (int nap = 0; nap < 100; nap++)
        {
            _driver.Wait(TimeSpan.FromMicroseconds(nap));
            _driver.Call("sleeper", "nap");
            DateTimeOffset began = _driver.Now;
            _driver.Run();

            TimeSpan delay = sleeper.Runtime.NextWakeUp!.Value - began - TimeSpan.FromMilliseconds(milliseconds);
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
