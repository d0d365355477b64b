using System.Net;
using System.Net.Sockets;
using Akka.Actor;

namespace Iridium.MultiNode.Specs;

/// <summary>Nodes in one process that connect over real sockets, observed through their sessions.</summary>
[Trait("Category", "Core")]
public sealed class ReplSpec : MultiNodeSpec
{
    [Fact]
    public async Task The_tutorial_s_session_on_two_nodes()
    {
        await using ShellNode one = ShellNode.InCluster("node1");
        await using ShellNode two = ShellNode.InCluster("node2");
        await Form(one, two);
        int at = await one.Type("!cluster_members", "Listing Known Nodes:\n");
        await one.Screen.Shows($"127.0.0.1:{two.Port}", at);
        await one.Screen.Shows($"127.0.0.1:{one.Port}", at);
        at = await two.Type("!cluster_members", "Listing Known Nodes:\n");
        await two.Screen.Shows($"127.0.0.1:{one.Port}", at);
        await two.Screen.Shows("(this node)", at);
    }

    [Fact]
    [Trait("Category", "Long")]
    public async Task A_program_runs_on_another_node()
    {
        await using ShellNode one = ShellNode.InCluster("node1");
        await using ShellNode two = ShellNode.InCluster("node2");
        await Form(one, two);
        int at = await one.Type("!spawn hello.iasm --on node2", "Spawned node2/1 hello.iasm");
        await one.Screen.Shows("node2/1 | Hello from Iridium", at);
        await one.Screen.Shows("node2/1 hello.iasm finished with code 0 after 2 instructions", at);
        at = await one.Type("!spawn forever.iasm --on node2", "Spawned node2/2 forever.iasm");
        at = await one.Type("!ps", "node2/2  running    node2", at);
        await one.Type("!kill node2/2", "Terminated node2/2.", at);
        await one.Screen.Shows("node2/2 forever.iasm was killed", at);
        at = await one.Type("!spawn crash.iasm --on node2", "node2/3 crash.iasm crashed with code 2");
        await one.Screen.Shows("div $0 $1 $2", at);
        await one.Type("!spawn hello.iasm --on node3", "There is no node node3", at);
        await one.Type("!kill node2/9", "There is no program node2/9.", at);
    }

    [Fact]
    [Trait("Category", "Long")]
    public async Task A_node_that_leaves_is_reported_by_the_others()
    {
        await using ShellNode one = ShellNode.InCluster("node1");
        await using ShellNode two = ShellNode.InCluster("node2");
        await Form(one, two);
        await CoordinatedShutdown.Get(two.System).Run(CoordinatedShutdown.ClusterLeavingReason.Instance);
        await one.Screen.Shows("node2 left");
    }

    [Fact]
    [Trait("Category", "Long")]
    public async Task A_node_that_leaves_does_not_say_that_the_others_have_left()
    {
        await using ShellNode one = ShellNode.InCluster("node1");
        await using ShellNode two = ShellNode.InCluster("node2");
        await Form(one, two);
        CoordinatedShutdown shutdown = CoordinatedShutdown.Get(two.System);
        shutdown.AddTask(CoordinatedShutdown.PhaseBeforeActorSystemTerminate, "look", async () =>
        {
            await two.Type("!help registers", "Lists the registers");
            return Akka.Done.Instance;
        });

        await shutdown.Run(CoordinatedShutdown.ClusterLeavingReason.Instance);

        Assert.Contains("Lists the registers", two.Screen.Text, StringComparison.Ordinal);
        Assert.DoesNotContain("node1 left", two.Screen.Text, StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_repl_prints_the_membership_events_of_a_node_that_fails()
    {
        const string Impatient = "akka.cluster.failure-detector.acceptable-heartbeat-pause = 3s";
        await using ShellNode one = ShellNode.InCluster("node1", Impatient);
        await using ShellNode two = ShellNode.InCluster("node2");
        await Form(one, two);
        Address failed = Akka.Cluster.Cluster.Get(two.System).SelfAddress;

        await two.System.Terminate();
        int at = await one.Screen.Shows($"node2 is unreachable  {failed}");
        Akka.Cluster.Cluster.Get(one.System).Down(failed);

        at = await one.Screen.Shows("node2 was downed", at);
        await one.Screen.Shows("node2 was removed", at);
    }

    [Fact]
    public async Task A_join_that_fails_can_be_tried_again()
    {
        await using ShellNode one = ShellNode.InCluster("node1");
        await using ShellNode two = ShellNode.InCluster("node2");
        // A port that was free a moment ago may belong to another test by now; nothing ever listens on this one.
        int at = await one.Type(
            "!join_cluster 127.0.0.1 1",
            "Could not connect to cluster!\nNo connection to 127.0.0.1:"
        );
        at = await one.Screen.Shows("(connection refused)", at);
        at = await one.Type($"!join_cluster 127.0.0.1 {one.Port}", "is not another node's address.", at);
        at = await one.Type(
            $"!join_cluster 127.0.0.1 {two.Port}",
            "is not in a cluster yet. Type !start_cluster there first.",
            at
        );
        await two.Type("!start_cluster", "Started cluster server!");
        at = await one.Type($"!join_cluster 127.0.0.1 {two.Port}", "Connected to cluster!", at);
        await one.Type($"!join_cluster 127.0.0.1 {two.Port}", "This node is already in a cluster.", at);
    }

    /// <summary>Something listens on that port, but it is not a node, so the join times out.</summary>
    [Trait("Category", "Long")]
    [Fact]
    public async Task A_join_to_a_silent_port_times_out()
    {
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        int port = ((IPEndPoint)listener.LocalEndpoint).Port;
        await using ShellNode one = ShellNode.InCluster("node1", "iridium.node.join-timeout = 500ms");
        await one.Type(
            $"!join_cluster 127.0.0.1 {port}",
            $"Could not connect to cluster!\nNo reply from 127.0.0.1:{port}."
        );
    }

    [Fact]
    public async Task A_taken_alias_is_rejected_before_joining_and_the_first_node_is_undisturbed()
    {
        await using ShellNode one = ShellNode.InCluster("node1");
        await using ShellNode other = ShellNode.InCluster("node1");
        await one.Type("!start_cluster", "Started cluster server!");
        await one.Screen.Shows("node1 joined");
        await other.Type(
            $"!join_cluster 127.0.0.1 {one.Port}",
            $"The alias is taken by akka.tcp://iridium@127.0.0.1:{one.Port}."
        );
        await other.Type("!start_cluster", "Started cluster server!");
        Assert.DoesNotContain("leav", one.Screen.Text, StringComparison.Ordinal);
    }

    /// <summary>Three nodes discover one another, and list one another's programs.</summary>
    [Trait("Category", "Long")]
    [Fact]
    public async Task Three_nodes_list_one_anothers_programs()
    {
        await using ShellNode one = ShellNode.InCluster("node1");
        await using ShellNode two = ShellNode.InCluster("node2");
        await using ShellNode three = ShellNode.InCluster("node3");
        await Form(one, two, three);
        await two.Screen.Shows("Hello from node3");
        await three.Screen.Shows("Hello from node2");
        await one.Type("!spawn forever.iasm --on node3", "Spawned node3/1 forever.iasm");
        await two.Type("!spawn forever.iasm --on node1", "Spawned node1/1 forever.iasm");
        int at = await three.Type("!ps", "node1/1  running  node1");
        await three.Screen.Shows("node3/1  running  node3", at);
        await two.Type("!state node3/1", "node3/1 forever.iasm is running\n  at ");
        await two.Type("!trace node3/1 3", "inc $0");
        await two.Type("!kill node3/1", "Terminated node3/1.");
        await one.Screen.Shows("node3/1 forever.iasm was killed");
    }

    private static async Task Form(ShellNode first, params ShellNode[] others)
    {
        await first.Type("!start_cluster", "Started cluster server!");
        foreach (ShellNode other in others)
        {
            await other.Type($"!join_cluster 127.0.0.1 {first.Port}", "Connected to cluster!");
            await other.Screen.Shows($"{other.Alias} joined");
            await other.Screen.Shows($"Hello from {first.Alias}");
            await first.Screen.Shows($"Hello from {other.Alias}");
        }
    }
}
