using Iridium.MultiNode.Processes;
using Xunit.Abstractions;

namespace Iridium.MultiNode.Stories;

/// <summary>Durable programs on real nodes that fail.</summary>
public sealed class DurableStories(ITestOutputHelper output) : NodeStories(output)
{
    /// <summary>Other stories keep the machine busy.</summary>
    private protected override string HeartbeatPause => "4s";

    /// <summary>Counts endlessly, a few hundred lines a second.</summary>
    private string Counter =>
        File(
            "counter.iasm",
            """
            .data
            .code
                load $5 #10
            next:
                load $1 #1000000
            work:
                dec $1
                gt $1 $2
                gotoe @work
                inc $0
                prti $0
                prtc $5
                goto @next
            """
        );

    [Fact]
    public async Task A_program_resumes_on_another_node_when_its_own_is_killed_and_no_line_is_missing_or_duplicated()
    {
        (NodeProcess[] nodes, _) = await Form("node1", "node2", "node3");
        await nodes[0].Type($"!spawn {Counter} --durable --name counter --on node2");
        await nodes[0].Says(@"Spawned counter on \w+ \(process \d+\)");
        await nodes[0].Says(@"counter \| 100$");
        // The program may have been placed elsewhere if node2 was slow to start.
        await nodes[0].Type("!move counter node2");
        await nodes[0].Says("Moved counter to node2");
        await nodes[1].Kill();
        await nodes[0].Says("counter resumed on node[13]");
        await nodes[0].Says(@"counter \| \d+");

        int[] seen = [.. nodes[0].All(@"counter \| (\d+)$").Select(int.Parse)];
        Assert.Equal(Enumerable.Range(1, seen.Length), seen);
    }

    [Fact, Trait("Category", "Long")]
    public async Task Each_call_of_a_service_runs_once_although_its_node_is_killed()
    {
        (NodeProcess[] nodes, _) = await Form("node1", "node2", "node3");
        string counter = File(
            "counter.py",
            """
            total = 0

            def add(number):
                global total
                total += number
                return total
            """
        );
        await nodes[0].Type($"!start {counter}");
        await nodes[0].Says("Started counter");
        await nodes[0].Type("!move counter node2");
        await nodes[0].Says("Moved counter to node2");
        for (int call = 1; call <= 50; call++)
        {
            if (call == 20)
                await nodes[1].Kill();
            await nodes[0].Type("counter.add(1)");
            await nodes[0].Says($"^(?:>>> )?{call}$");
        }
    }
}
