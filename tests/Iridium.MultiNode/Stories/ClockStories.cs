using Iridium.MultiNode.Processes;
using Xunit.Abstractions;

namespace Iridium.MultiNode.Stories;

/// <summary>Nodes whose wall clocks are hours apart, or are set back. They need libfaketime.</summary>
[Trait("Category", "Long")]
public sealed class ClockStories(ITestOutputHelper output) : NodeStories(output)
{
    private const string Clock = """
        import time
        from host import report
        from iridium import send
        measured = 0

        def now(): return time.time()
        def remind(text): send(fire, text, after=3)
        def fire(text): report(text)

        def measure():
            global measured
            began = time.monotonic()
            time.sleep(1)
            measured += 1
            return measured, time.monotonic() - began
        """;

    private static readonly string? Library = !Directory.Exists("/usr/lib")
        ? null
        : Directory
            .GetDirectories("/usr/lib")
            .Select(folder => Path.Combine(folder, "faketime", "libfaketimeMT.so.1"))
            .FirstOrDefault(System.IO.File.Exists);

    [FakeTimeFact]
    public async Task A_node_whose_clock_was_set_back_opens_its_store_and_measures_intervals()
    {
        SetClock("+2h");
        Application node = await StartApplication("node1", FreePort());
        await node.Deploy("clock", File("clock.py", Clock));
        Assert.InRange(await node.Call<double>("clock", "now") - DateTimeOffset.UtcNow.ToUnixTimeSeconds(), 7000, 7400);
        await Measure(node, expectedCount: 1);
        await node.Process.Kill();

        SetClock("+0");
        await Measure(await StartApplication("node1", FreePort()), expectedCount: 2);
    }

    [FakeTimeFact]
    [Trait("Category", "Promise")]
    public async Task Calls_and_timers_continue_between_nodes_whose_clocks_are_hours_apart()
    {
        Application[] nodes = await FormApplications(3, index => SetClock(((string[])["+0", "+3h", "-3h"])[index]));
        await nodes[0].Deploy("clock", File("clock.py", Clock));
        foreach (Application owner in nodes)
        {
            string program = $"clock/{owner.Process.Name}";
            await nodes[0].Start(program, owner);
            foreach ((int index, Application caller) in nodes.Index())
                await Measure(caller, index + 1, program);
        }

        // The timer is set by the clock that is ahead, and fires on a node whose clock is hours behind it.
        await nodes[0].Call<object>("clock/node2", "remind", "wake up");
        await nodes[1].Process.Kill();
        await await Task.WhenAny(nodes[0].Process.Reports("wake up"), nodes[2].Process.Reports("wake up"));
        await Measure(nodes[0], expectedCount: 4, "clock/node2");

        await nodes[2].Process.Kill();
        await Measure(nodes[0], expectedCount: 4, "clock/node3");
    }

    private static async Task Measure(Application caller, int expectedCount, string program = "clock")
    {
        double[] result = await caller.Call<double[]>(program, "measure");
        Assert.Equal(expectedCount, result[0]);
        Assert.InRange(result[1], 0.99, NodeProcess.Timeout.TotalSeconds);
    }

    private void SetClock(string offset)
    {
        (Environment["LD_PRELOAD"], Environment["FAKETIME"]) = (Library!, offset);
        // Setting a machine's clock does not affect its monotonic clock, on which .NET's timers depend.
        (Environment["FAKETIME_DONT_FAKE_MONOTONIC"], Environment["FAKETIME_FORCE_MONOTONIC_FIX"]) = ("1", "0");
    }

    private sealed class FakeTimeFactAttribute : FactAttribute
    {
        public FakeTimeFactAttribute() =>
            Skip = Library is null ? "libfaketime is not installed: apt install libfaketime" : null;
    }
}
