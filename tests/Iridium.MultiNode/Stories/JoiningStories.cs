using System.Net;
using System.Net.Sockets;
using Iridium.MultiNode.Processes;
using Xunit.Abstractions;

namespace Iridium.MultiNode.Stories;

/// <summary>How nodes join, and why they are rejected.</summary>
public sealed class JoiningStories(ITestOutputHelper output) : NodeStories(output)
{
    private protected override string HeartbeatPause => LongTimeout;

    [Fact]
    public async Task The_tutorial_in_two_terminals_and_a_program_on_the_other_node()
    {
        NodeProcess node1 = Start("node1");
        NodeProcess node2 = Start("node2");
        int port = await node1.Port();
        await node1.Type("!start_cluster");
        await node1.SaysAll("Started cluster server!", "node1 joined");
        await node2.Type($"!join_cluster 127.0.0.1 {port}");
        await node2.Says("Connected to cluster!");
        await node1.SaysAll("node2 joined", "Hello from node2");
        await node2.Lists("node1", "node2");

        string hello = File("hello.iasm", ".data\ntext: .asciiz 'Hello from afar!\\n'\n.code\nprts @text\nhlt\n");
        await node1.Type($"!spawn {hello} --on node2");
        await node1.Says("Spawned node2/1 hello.iasm");
        await node1.SaysAll("Hello from afar!", "node2/1 hello.iasm finished with code 0");

        Assert.Equal(0, await node2.EndInput());
        await node1.Says("node2 left");
        Assert.Equal(0, await node1.EndInput());
        Assert.Equal(0, node1.Count("is unreachable"));
    }

    [Trait("Category", "Long")]
    [Fact]
    public async Task A_node_waits_for_the_one_that_it_is_to_join()
    {
        int port = FreePort();
        NodeProcess late = Start("node2", "--daemon-mode", $"--join=127.0.0.1:{port}");
        await late.Says("Attempting to join cluster...");
        await late.Says("(?i)connection refused");
        NodeProcess first = Start("node1", port, "--start-cluster");
        await late.Says("Connected to cluster!");
        await first.Lists("node1", "node2");
    }

    [Trait("Category", "Long")]
    [Fact]
    public async Task A_node_is_joined_by_any_name_of_its_host()
    {
        (_, int port) = await Form("node1");
        string[] peers = [$"localhost {port}", $"[::1]:{port}", $"{Dns.GetHostName()} {port}"];
        foreach ((int n, string peer) in peers.Index())
        {
            NodeProcess node = Start($"node{n + 2}");
            await node.Type($"!join_cluster {peer}");
            await node.Says("Connected to cluster!");
        }
    }

    /// <summary>
    /// One node is rejected in the handshake. The other joins through its seed nodes, and detects the conflict as a
    /// member.
    /// </summary>
    [Trait("Category", "Long")]
    [Fact]
    [Trait("Category", "Promise")]
    public async Task A_second_node_with_a_taken_alias_names_the_holder_and_ends_and_the_first_is_undisturbed()
    {
        (NodeProcess[] nodes, int port) = await Form("node1");
        string holder = $"akka.tcp://iridium@127.0.0.1:{port}";
        // It retries for the whole join-timeout, because the holder could be its previous incarnation.
        NodeProcess asks = Start(
            "node1",
            "--daemon-mode",
            $"--join=127.0.0.1:{port}",
            "--config",
            File("usual.conf", "")
        );
        NodeProcess member = Start(
            "node1",
            "--daemon-mode",
            "--config",
            File("seed.conf", $"akka.cluster.seed-nodes = [\"{holder}\"]")
        );
        foreach (NodeProcess second in new[] { asks, member })
        {
            await second.Says(holder.Replace(".", @"\."));
            Assert.Equal(6, await second.Exits());
        }
        await nodes[0].Lists("node1");
    }

    [Trait("Category", "Long")]
    [Fact]
    [Trait("Category", "Promise")]
    public async Task One_port_belongs_to_one_node()
    {
        int port = FreePort();
        using var other = new TcpListener(IPAddress.Loopback, port);
        other.Start();
        NodeProcess asked = Start("node1", port);
        await asked.Says($"port {port} is in use by another process");
        Assert.Equal(5, await asked.Exits());

        // Without an explicit port, at most one of two nodes gets the default, and each reports its own.
        NodeProcess[] nodes =
        [
            StartBare("a", "--daemon-mode", "--output=json"),
            StartBare("b", "--daemon-mode", "--output=json"),
        ];
        string[] ports = await Task.WhenAll(
            nodes.Select(async node => (await node.Says("\"cluster\":\"127.0.0.1:(\\d+)\"")).Groups[1].Value)
        );
        Assert.NotEqual(ports[0], ports[1]);
    }
}
