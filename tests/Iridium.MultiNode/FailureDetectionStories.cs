using System.Diagnostics;
using Xunit.Abstractions;

namespace Iridium.MultiNode;

/// <summary>The cluster is quick where a node is gone, and not nervous where it is only slow. Measured, so each story
/// wants the machine for itself.</summary>
[Trait("Category", "Long")]
[Collection(nameof(Alone))]
public sealed class FailureDetectionStories(ITestOutputHelper output) : NodeStories(output)
{
    private const string Removal = "was removed|was downed|has removed this node";

    [Fact]
    public async Task A_killed_node_is_removed_within_four_seconds()
    {
        (NodeProcess[] nodes, _) = await Form("node1", "node2", "node3");
        long killed = Stopwatch.GetTimestamp();
        await nodes[1].Kill();
        await Task.WhenAll(nodes[0].Says("node2 was removed"), nodes[2].Says("node2 was removed"));
        Assert.InRange(Stopwatch.GetElapsedTime(killed).TotalSeconds, 0, 4);
    }

    [Fact]
    public async Task A_node_that_stands_still_for_five_seconds_stays()
    {
        (NodeProcess[] nodes, _) = await Form("node1", "node2", "node3");
        await nodes[1].Send("STOP");
        await Task.WhenAll(nodes[0].Says("node2 is unreachable"), Task.Delay(TimeSpan.FromSeconds(5)));
        await nodes[1].Send("CONT");
        await nodes[0].Says("node2 is reachable again");
        foreach (NodeProcess node in nodes) await node.Lists("node1", "node2", "node3");
        Assert.Equal(0, nodes.Sum(node => node.Count(Removal)));
    }

    [Fact]
    public async Task A_node_that_stands_still_for_long_is_removed_learns_it_and_ends()
    {
        (NodeProcess[] nodes, _) = await Form("node1", "node2", "node3");
        long stopped = Stopwatch.GetTimestamp();
        await nodes[1].Send("STOP");
        await Task.WhenAll(nodes[0].Says("node2 was removed"), nodes[2].Says("node2 was removed"));
        Assert.InRange(Stopwatch.GetElapsedTime(stopped).TotalSeconds, 5, 12);
        await nodes[1].Send("CONT");
        await nodes[1].Says("The cluster has removed this node");
        Assert.Equal(8, await nodes[1].Exits());
        await nodes[2].Lists("node1", "node3");
    }

    [Fact]
    public async Task Nobody_is_removed_while_programs_take_all_processors()
    {
        (NodeProcess[] nodes, _) = await Form("node1", "node2", "node3");
        foreach (int n in Enumerable.Range(0, 30)) await nodes[0].Type($"!spawn {Endless} --on node{n % 3 + 1}");
        await nodes[0].Says("Spawned node3/10 ");
        await Task.Delay(TimeSpan.FromSeconds(30));
        foreach (NodeProcess node in nodes) await node.Lists("node1", "node2", "node3");
        Assert.Equal(0, nodes.Sum(node => node.Count(Removal)));
    }
}
