using Iridium.MultiNode.Processes;
using Xunit.Abstractions;

namespace Iridium.MultiNode.Stories;

/// <summary>Nodes that are killed, and may restart.</summary>
public sealed class CrashStories(ITestOutputHelper output) : NodeStories(output)
{
    // Other tests run meanwhile, and no program is sent to an unreachable node.
    private protected override string HeartbeatPause => "4s";

    [Trait("Category", "Long")]
    [Fact]
    [Trait("Category", "Promise")]
    public async Task A_worker_that_computes_without_end_does_not_outlive_its_killed_node()
    {
        NodeProcess node = Start("node1", "--default-isolation=dedicated");
        await node.Type($"!spawn {File("spin.py", "print('spinning')\nwhile True: pass")}");
        await node.Says("spinning$");
        int[] workers = node.WorkerIds();
        Assert.NotEmpty(workers);

        await node.Kill();

        await Wait.Until("the workers end", () => Task.FromResult(workers.Count(IsRunning)), count => count == 0);

        // An orphan stays a zombie if nothing adopts it, as in some containers. A zombie has no command line.
        static bool IsRunning(int id)
        {
            try
            {
                return System.IO.File.ReadAllText($"/proc/{id}/cmdline").Length > 0;
            }
            catch (IOException)
            {
                return false;
            }
        }
    }

    [Trait("Category", "Long")]
    [Fact]
    public async Task Programs_of_a_killed_node_are_reported_lost_once_each_and_no_longer_listed()
    {
        (NodeProcess[] nodes, _) = await Form("node1", "node2");
        await nodes[0].Type($"!spawn {Endless} --on node2");
        await nodes[0].Type($"!spawn {Endless} --on node2");
        await nodes[0].Says("Spawned node2/1 endless.iasm");
        await nodes[0].Says("Spawned node2/2 endless.iasm");

        await nodes[1].Kill();

        await nodes[0].SaysAll("node2/1 endless.iasm was lost", "node2/2 endless.iasm was lost", "node2 was removed");
        await nodes[0].Type("!ps");
        await nodes[0].Says("There are no programs");
        Assert.Equal(2, nodes[0].Count("was lost"));
    }

    [Fact, Trait("Category", "Long")]
    [Trait("Category", "Promise")]
    public async Task A_node_that_is_killed_and_restarted_at_once_is_a_new_member_on_its_old_address()
    {
        (NodeProcess[] nodes, int port) = await Form("node1", "node2", "node3");
        await nodes[0].Type($"!spawn {Endless} --on node2");
        await nodes[0].Says("Spawned node2/1 endless.iasm");
        await nodes[1].Type("!start_cluster");
        int address = int.Parse((await nodes[1].Says(@"already in a cluster, as \S+:(\d+)")).Groups[1].Value);

        await nodes[1].Kill();
        NodeProcess again = Start("node2", address, $"--join=127.0.0.1:{port}");

        await nodes[0].SaysAll("node2/1 endless.iasm was lost", "node2 (was removed|left)", "Hello from node2");
        foreach (NodeProcess node in new[] { again, nodes[2] })
            await node.Lists("node1", "node2", "node3");
        await nodes[0].Type($"!spawn {Endless} --on node2");
        // A script number of the previous process must not name a new script.
        Assert.NotEqual("1", (await nodes[0].Says(@"Spawned node2/(\d+) endless.iasm")).Groups[1].Value);
        Assert.Equal(0, nodes[0].Count("node3 is unreachable") + nodes[2].Count("node1 is unreachable"));
    }

    [Trait("Category", "Long")]
    [Fact]
    [Trait("Category", "Promise")]
    public async Task A_cluster_of_seed_nodes_survives_the_loss_of_its_first_which_then_rejoins()
    {
        string config = Seeds(out int[] ports);
        NodeProcess seed1 = Start("seed1", ports[0], "--config", config);
        NodeProcess seed2 = Start("seed2", ports[1], "--config", config);
        await seed2.Lists("seed1", "seed2");

        await seed1.Kill();
        await seed2.Says("seed1 was removed");
        NodeProcess node3 = Start("node3", "--config", config);
        await node3.Lists("node3", "seed2");

        NodeProcess again = Start("seed1", ports[0], "--config", config);
        foreach (NodeProcess node in new[] { again, seed2, node3 })
            await node.Lists("node3", "seed1", "seed2");
    }

    [Trait("Category", "Long")]
    [Fact]
    public async Task A_cluster_that_was_killed_entirely_forms_again_when_all_start_at_once()
    {
        string config = Seeds(out int[] ports);
        NodeProcess[] StartAll() => [.. ports.Select((port, n) => Start($"seed{n + 1}", port, "--config", config))];
        NodeProcess[] former = StartAll();
        foreach (NodeProcess node in former)
            await node.Lists("seed1", "seed2");

        await Task.WhenAll(former.Select(node => node.Kill()));

        foreach (NodeProcess node in StartAll())
            await node.Lists("seed1", "seed2");
    }

    /// <summary>A service manager restarts the node with the same arguments, including --start-cluster.</summary>
    [Trait("Category", "Long")]
    [Fact]
    public async Task A_node_that_starts_a_cluster_rejoins_its_previous_one_after_a_kill()
    {
        (NodeProcess[] nodes, int port) = await Form("node1", "node2", "node3");
        await nodes[0].Kill();
        NodeProcess again = Start("node1", port, "--start-cluster");
        foreach (NodeProcess node in new[] { again, nodes[1], nodes[2] })
            await node.Lists("node1", "node2", "node3");
    }

    private string Seeds(out int[] ports)
    {
        ports = [FreePort(), FreePort()];
        IEnumerable<string> seeds = ports.Select(port => $"\"akka.tcp://iridium@127.0.0.1:{port}\"");
        return File("seeds.conf", $"include \"timeouts.conf\"\nakka.cluster.seed-nodes = [{string.Join(", ", seeds)}]");
    }
}
