using System.Diagnostics;
using Xunit.Abstractions;

namespace Iridium.MultiNode;

/// <summary>The cluster removes a dead node quickly and keeps a slow one.</summary>
[Trait("Category", "Long")]
public sealed class FailureDetectionStories(ITestOutputHelper output) : NodeStories(output)
{
    internal const string Removal = "was removed|was downed|removed this node";

    /// <summary>
    /// A silent node is kept for at least this long, so an earlier removal shows that the cluster recognized a dead
    /// process. It is four times what failover takes on an idle machine, which the <c>failover</c> benchmark measures.
    /// </summary>
    private const int ToleratedPauseSeconds = 5;

    [Fact]
    public async Task A_killed_node_is_removed_sooner_than_a_silent_one()
    {
        (NodeProcess[] nodes, _) = await Form("node1", "node2", "node3");
        long killed = Stopwatch.GetTimestamp();
        await nodes[1].Kill();
        await Task.WhenAll(nodes[0].Says("node2 was removed"), nodes[2].Says("node2 was removed"));
        Assert.InRange(Stopwatch.GetElapsedTime(killed).TotalSeconds, 0, ToleratedPauseSeconds);
    }

    /// <summary>
    /// The applications differ from Akka.NET's defaults only by <c>WithFastFailover()</c>. Node 0 is the oldest.
    /// </summary>
    [Theory]
    [InlineData(0)]
    [InlineData(2)]
    public async Task An_application_replies_after_a_kill_sooner_than_a_silent_node_is_removed(int killed)
    {
        Application[] nodes = await FormApplications(3);
        Application caller = nodes[(killed + 1) % 3];
        await caller.Deploy("counter", File("counter.py", Services.Counter));
        // Each node hosts programs and, very likely, the shards of some programs that run on the others.
        string[] counters = [.. Enumerable.Range(0, 12).Select(key => $"counter/{key}")];
        foreach ((int index, string counter) in counters.Index())
        {
            await caller.Start(counter, nodes[(killed + index) % 3]);
            await caller.Call<int>(counter, "add", 1);
        }

        long began = Stopwatch.GetTimestamp();
        await nodes[killed].Process.Kill();
        foreach (string counter in counters)
            Assert.Equal(2, await caller.Call<int>(counter, "add", 1));

        TimeSpan elapsed = Stopwatch.GetElapsedTime(began);
        Output.WriteLine($"All {counters.Length} programs replied {elapsed.TotalSeconds:0.00} s after the kill.");
        Assert.InRange(elapsed.TotalSeconds, 0, ToleratedPauseSeconds);
    }

    [Fact]
    public async Task A_node_stays_after_a_pause_of_five_seconds_and_is_removed_and_exits_after_a_long_one()
    {
        (NodeProcess[] nodes, _) = await Form("node1", "node2", "node3");
        await nodes[1].Send("STOP");
        await Task.WhenAll(
            nodes[0].Says("node2 is unreachable"),
            Task.Delay(TimeSpan.FromSeconds(ToleratedPauseSeconds))
        );
        await nodes[1].Send("CONT");
        await nodes[0].Says("node2 is reachable again");
        foreach (NodeProcess node in nodes)
            await node.Lists("node1", "node2", "node3");
        Assert.Equal(0, nodes.Sum(node => node.Count(Removal)));

        long stopped = Stopwatch.GetTimestamp();
        await nodes[1].Send("STOP");
        await Task.WhenAll(nodes[0].Says("node2 was removed"), nodes[2].Says("node2 was removed"));
        Assert.InRange(Stopwatch.GetElapsedTime(stopped).TotalSeconds, ToleratedPauseSeconds, 20);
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
