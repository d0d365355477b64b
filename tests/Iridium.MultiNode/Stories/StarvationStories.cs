using System.Diagnostics;
using Iridium.MultiNode.Processes;
using Xunit.Abstractions;

namespace Iridium.MultiNode.Stories;

/// <summary>The nodes are stopped most of the time.</summary>
[Trait("Category", "Long")]
public sealed class StarvationStories(ITestOutputHelper output) : NodeStories(output)
{
    /// <summary>
    /// The nodes take turns, as on a machine that has no processor to spare. The first
    /// turn is long enough for its node to mark the others as unreachable, before it has stalled itself.
    /// </summary>
    [Fact]
    [Trait("Category", "Promise")]
    public async Task No_node_stops_while_all_are_starved_of_cpu()
    {
        (NodeProcess[] nodes, _) = await Form("node1", "node2", "node3");
        await Task.WhenAll(nodes[1].Send("STOP"), nodes[2].Send("STOP"));
        await nodes[0].SaysAll("node2 is unreachable", "node3 is unreachable");
        await nodes[0].Send("STOP");

        var random = new Random(34);
        for (long began = Stopwatch.GetTimestamp(); Stopwatch.GetElapsedTime(began) < TimeSpan.FromMinutes(1); )
        {
            foreach (NodeProcess node in nodes.Reverse())
            {
                await Task.Delay(random.Next(4000));
                await node.Send("CONT");
                await Task.Delay(random.Next(100, 1000));
                await node.Send("STOP");
            }
        }
        await Task.WhenAll(nodes.Select(node => node.Send("CONT")));

        foreach (NodeProcess node in nodes)
            await node.Lists("node1", "node2", "node3");
        Assert.Equal(0, nodes.Sum(node => node.Count(FailureDetectionStories.Removal)));
    }
}
