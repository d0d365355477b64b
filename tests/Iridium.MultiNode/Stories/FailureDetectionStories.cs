using Iridium.MultiNode.Processes;
using Xunit.Abstractions;

namespace Iridium.MultiNode.Stories;

/// <summary>The cluster removes a dead node quickly and keeps a slow one.</summary>
[Trait("Category", "Long")]
public sealed class FailureDetectionStories(ITestOutputHelper output) : NodeStories(output)
{
    internal const string Removal = "was removed|was downed|removed this node";

    /// <summary>No timeout would remove the node, so its refused port must.</summary>
    [Fact]
    [Trait("Category", "Promise")]
    public async Task A_killed_node_is_removed_without_a_timeout_and_its_scripts_are_reported_lost()
    {
        Membership = "unreachable-timeout = 1h, broken-link-timeout = 1h, slow-link-timeout = 1h";
        (NodeProcess[] nodes, _) = await Form("node1", "node2", "node3");
        await nodes[0].Type($"!spawn {Endless} --on node2");
        await nodes[0].Says("Spawned node2/1 endless.iasm");

        await nodes[1].Kill();

        await nodes[0].SaysAll("node2 was removed", "node2/1 endless.iasm was lost");
        await nodes[2].Says("node2 was removed");
    }

    /// <summary>
    /// The applications differ from Akka.NET's defaults only by <c>WithFastFailover()</c>, so its resolver decides
    /// removals. Node 0 is the oldest.
    /// </summary>
    [Theory]
    [InlineData(0)]
    [InlineData(2)]
    public async Task An_application_replies_after_a_kill_before_its_resolver_has_removed_the_node(int killed)
    {
        Application[] nodes = await FormApplications(3);
        Application caller = nodes[(killed + 1) % 3];
        await caller.Deploy("counter", File("counter.py", Services.Counter));
        // Each node hosts programs and, very likely, is the home of some programs that run on the others.
        string[] counters = [.. Enumerable.Range(0, 12).Select(key => $"counter/{key}")];
        foreach ((int index, string counter) in counters.Index())
        {
            await caller.Start(counter, nodes[(killed + index) % 3]);
            await caller.Call<int>(counter, "add", 1);
        }

        await nodes[killed].Process.Kill();
        foreach (string counter in counters)
            Assert.Equal(2, await caller.Call<int>(counter, "add", 1));

        Assert.Equal(0, caller.Process.Count("Change = (Downed|Removed)"));
    }

    /// <summary>A paused process accepts connections, so it looks like a lost machine.</summary>
    [Fact]
    [Trait("Category", "Promise")]
    public async Task A_node_stays_after_a_short_pause_and_after_a_long_one_its_programs_move_and_it_exits()
    {
        Membership = "unreachable-timeout = 15s";
        (NodeProcess[] nodes, _) = await Form("node1", "node2", "node3");
        await nodes[0].Type($"!spawn {File("echo.py", "while True: print(input())")} --durable --name echo --on node2");
        await nodes[0].Says("Spawned echo on node2");
        await nodes[1].Send("STOP");
        await nodes[0].Says("node2 is unreachable");
        await nodes[1].Send("CONT");
        await nodes[0].Says("node2 is reachable again");
        foreach (NodeProcess node in nodes)
            await node.Lists("node1", "node2", "node3");
        Assert.Equal(0, nodes.Sum(node => node.Count(Removal)));

        await nodes[1].StopOutsideTransaction(SqliteFile);
        await nodes[0].Type("!send echo moved");
        await nodes[0].Says(@"^echo \| moved");
        Assert.Equal(0, nodes[0].Count(Removal));
        await Task.WhenAll(nodes[0].Says("node2 was removed"), nodes[2].Says("node2 was removed"));
        await nodes[1].Send("CONT");
        await nodes[1].Says("The cluster removed this node");
        Assert.Equal(8, await nodes[1].Exits());
        await nodes[2].Lists("node1", "node3");
    }

    [Fact]
    public async Task No_node_is_removed_while_programs_take_all_processors()
    {
        (NodeProcess[] nodes, _) = await Form("node1", "node2", "node3");
        foreach (int n in Enumerable.Range(0, 30))
            await nodes[0].Type($"!spawn {Endless} --on node{n % 3 + 1}");
        await nodes[0].Says("Spawned node3/10 ");
        await Task.Delay(TimeSpan.FromSeconds(30));
        foreach (NodeProcess node in nodes)
            await node.Lists("node1", "node2", "node3");
        Assert.Equal(0, nodes.Sum(node => node.Count(Removal)));
    }
}
