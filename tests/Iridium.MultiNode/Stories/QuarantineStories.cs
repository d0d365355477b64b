using Iridium.MultiNode.Processes;
using Xunit.Abstractions;

namespace Iridium.MultiNode.Stories;

/// <summary>A node that crashes repeatedly, with or without a program's fault.</summary>
[Trait("Category", "Long")]
public sealed class QuarantineStories(ITestOutputHelper output) : NodeStories(output)
{
    private const int MaxCrashes = 10;

    [Fact]
    [Trait("Category", "Promise")]
    public async Task A_program_that_crashes_its_node_at_each_activation_is_quarantined_and_the_others_run()
    {
        Application node = await StartApplication("node1");
        await node.Deploy("counter", File("counter.py", Services.Counter));
        await node.Deploy(
            "bomb",
            File("bomb.py", "from host import crash\ndef explode(): crash()\ndef ping(): return 'alive'")
        );
        await node.Call<int>("counter", "add", 5);
        await node.Process.Type("call bomb explode []");
        await node.Process.Exits();

        // The call was committed, so each activation repeats its host call.
        string outcome;
        int crashes = 1;
        do
        {
            Assert.InRange(crashes++, 1, MaxCrashes);
            node = LaunchApplication("node1");
            await node.Process.Type("call bomb ping []");
            outcome = (await node.Process.Says(@"^[=!] .*|^\(closed\)")).Value;
        } while (outcome == "(closed)");

        Assert.StartsWith("! ProgramFaultedException", outcome);
        Assert.Equal("Faulted", (await node.Execute("describe bomb")).GetProperty("Status").GetString());
        Assert.Equal(6, await node.Call<int>("counter", "add", 1));
        await node.Execute("skip bomb");
        Assert.Equal("alive", await node.Call<string>("bomb", "ping"));
    }

    [Fact]
    public async Task Repeated_kills_from_outside_quarantine_no_healthy_program()
    {
        for (int round = 1; round <= 8; round++)
        {
            Application node = await StartApplication("node1");
            await node.Deploy("counter", File("counter.py", Services.Counter));
            foreach (string counter in (string[])["counter/a", "counter/b"])
                Assert.Equal(round, await node.Call<int>(counter, "add", 1));
            await node.Process.Kill();
        }
    }
}
