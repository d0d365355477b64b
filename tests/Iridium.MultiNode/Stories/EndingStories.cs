using System.Net;
using System.Net.Sockets;
using Iridium.MultiNode.Processes;
using Xunit.Abstractions;

namespace Iridium.MultiNode.Stories;

/// <summary>Nodes that shut down on a signal, or with their parent process.</summary>
public sealed class EndingStories(ITestOutputHelper output) : NodeStories(output)
{
    private protected override string HeartbeatPause => LongTimeout;

    [Trait("Category", "Long")]
    [Fact]
    [Trait("Category", "Promise")]
    public async Task A_daemon_that_gets_SIGTERM_leaves_gracefully_and_its_programs_are_reported()
    {
        (NodeProcess[] nodes, int port) = await Form("node1");
        NodeProcess daemon = Start("node2", "--daemon-mode", $"--join=127.0.0.1:{port}");
        await nodes[0].Says("Hello from node2");
        await nodes[0].Type($"!spawn {Endless} --on node2");
        await nodes[0].Says("Spawned node2/1 endless.iasm");

        await daemon.Send("TERM");

        Assert.Equal(0, await daemon.Exits());
        await nodes[0].SaysAll("node2/1 endless.iasm was (killed|lost)", "node2 left");
        Assert.Equal(0, nodes[0].Count("node2 is unreachable"));
    }

    [Fact]
    [Trait("Category", "Long")]
    public async Task A_daemon_whose_actor_system_fails_at_the_start_exits_with_an_error()
    {
        string config = File("never.conf", "akka.cluster.gossip-interval = 0s");
        Assert.NotEqual(0, await Start("node1", "--daemon-mode", "--config", config).Exits());
    }

    [Trait("Category", "Long")]
    [Fact]
    public async Task A_node_whose_terminal_is_closed_shuts_down_gracefully()
    {
        (NodeProcess[] nodes, _) = await Form("node1", "node2");
        // Pausing the leader delays the exit until both signals have arrived: the terminal's and its shell's.
        await nodes[0].Send("STOP");
        await nodes[1].Send("HUP");
        await nodes[1].Send("HUP");
        await nodes[0].Send("CONT");
        Assert.Equal(0, await nodes[1].Exits());
    }

    [Trait("Category", "Long")]
    [Fact]
    public async Task The_nodes_of_dev_end_when_it_is_killed_and_their_ports_are_free()
    {
        NodeProcess dev = StartBare("dev", "dev", "--nodes=3");
        await dev.SaysAll("Hello from node2", "Hello from node3");
        string[] ports = dev.All(@"Hello from node\d  akka\.tcp://iridium@127\.0\.0\.1:(\d+)");

        await dev.Kill();

        foreach (string port in ports)
            await IsFree(int.Parse(port)).WaitAsync(NodeProcess.Timeout);
    }

    [Trait("Category", "Long")]
    [Fact]
    public async Task A_node_of_dev_that_exits_early_is_reported()
    {
        NodeProcess dev = StartBare("dev", "dev", "--nodes=2", "--config", File("dev.conf", "iridium.http.port = 0"));
        string commands = (await dev.Says(@"The HTTP endpoint is at (\S+)\.")).Groups[1].Value;
        await dev.Says("Hello from node2");
        await using NodeProcess pbm = NodeProcess.Start(
            "pbm",
            ["pbm", commands, "cluster", "leave", "-a", "node2"],
            Environment
        );
        await dev.Says("node2 exited with code 0");
        Assert.Equal(0, await dev.EndInput());
    }

    /// <summary>
    /// Completes when connections to a port are refused. An accepted connection lasts until the listener exits.
    /// </summary>
    private static async Task IsFree(int port)
    {
        byte[] nothing = new byte[64];
        while (true)
        {
            using var line = new TcpClient();
            try
            {
                await line.ConnectAsync(IPAddress.Loopback, port);
                while (await line.GetStream().ReadAsync(nothing) > 0)
                    continue;
            }
            catch (SocketException refused) when (refused.SocketErrorCode == SocketError.ConnectionRefused)
            {
                return;
            }
            catch (Exception reset) when (reset is IOException or SocketException)
            {
                // The connection was reset.
            }
        }
    }
}
