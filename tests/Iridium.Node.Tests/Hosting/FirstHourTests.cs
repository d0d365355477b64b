using System.Diagnostics;
using System.Text.RegularExpressions;
using Iridium.Node.Options;
using Iridium.Node.Tests.Client;
using Iridium.Node.Tests.Documentation;

namespace Iridium.Node.Tests.Hosting;

/// <summary>What a newcomer meets who kills and restarts nodes, as the demo and the tutorial invite.</summary>
public sealed class FirstHourTests : IAsyncLifetime
{
    private readonly Daemon _tool = new();

    public Task InitializeAsync()
    {
        _tool.Variables["XDG_STATE_HOME"] = _tool.Folder.Path;
        return Task.CompletedTask;
    }

    public Task DisposeAsync() => _tool.DisposeAsync();

    [Fact]
    public void The_tour_of_the_demo_spawns_the_program_that_it_kills_on_another_node_than_the_shells() =>
        Assert.Contains(new Page("docs/get-started/demo.md").Blocks, block =>
            Regex.IsMatch(block.Text, @"!spawn .* --on node2\nSpawned till on node2 .*\n(.*\n)*.*kill -9")
        );

    [Trait("Category", "Long")]
    [Fact]
    public async Task The_shell_says_when_a_process_id_is_its_own()
    {
        await using ShellNode one = ShellNode.InCluster("node1", SharedStore);
        await using ShellNode two = ShellNode.InCluster("node2", SharedStore);
        await one.Type("!start_cluster", "Started cluster server!");
        await two.Type($"!join_cluster 127.0.0.1 {one.Port}", "Connected to cluster!");
        await Task.WhenAll(one.Cluster.WaitUntilReadyAsync(), two.Cluster.WaitUntilReadyAsync())
            .WaitAsync(Daemon.Patience);
        await one.Screen.Shows("Hello from node2");

        await one.Type("!spawn sum.py --durable --on node1", $"(process {Environment.ProcessId})");
        await two.Type("!attach sum", $"(process {Environment.ProcessId})");

        Assert.Contains($"{Environment.ProcessId}), which also runs this shell", one.Screen.Text);
        Assert.DoesNotContain("this shell", two.Screen.Text);
    }

    [Theory]
    [InlineData("--daemon-mode=false", "Welcome")]
    [InlineData("--daemon-mode", "node1: cluster")]
    [Trait("Category", "Long")]
    public async Task A_node_prints_its_process_id(string mode, string lastLine)
    {
        using Process node = StartNode("node1", mode);
        string output = await ReadUntilAsync(node, lastLine);
        await KillAsync(node);
        Assert.Contains($"process {node.Id}", output);
    }

    [Trait("Category", "Long")]
    [Fact]
    public async Task A_client_whose_node_has_died_names_the_nodes_that_still_run()
    {
        using Process first = StartNode("node1", "--daemon-mode");
        using Process second = StartNode("node2", "--daemon-mode");
        string dead = HttpAddressIn(await ReadUntilAsync(first, "node1: cluster"));
        string alive = HttpAddressIn(await ReadUntilAsync(second, "node2: cluster"));

        await KillAsync(first);
        string withSurvivor = (await _tool.RunProcessAsync("ps", "--server", dead)).Failed(ExitCode.NotReached);
        await KillAsync(second);
        string withoutSurvivor = (await _tool.RunProcessAsync("ps", "--server", dead)).Failed(ExitCode.NotReached);

        Assert.Contains($"node2 at http://{alive}", withSurvivor);
        Assert.DoesNotContain("node1", withSurvivor);
        Assert.Contains("is the node running?", withoutSurvivor);
        Assert.Contains("IRIDIUM_SERVER", withoutSurvivor);
    }

    [Trait("Category", "Long")]
    [Fact]
    public async Task Starting_a_cluster_on_the_store_of_another_joins_that_one()
    {
        await using ShellNode survivor = ShellNode.InCluster("node2", SharedStore);
        await survivor.Type("!start_cluster", "Started cluster server!");
        await survivor.Cluster.WaitUntilReadyAsync().WaitAsync(Daemon.Patience);
        await using ShellNode restarted = ShellNode.InCluster("node1", SharedStore);

        await restarted.Type("!start_cluster", "Other nodes can join");

        Assert.DoesNotContain("Started cluster server!", restarted.Screen.Text);
        Assert.Contains("this node has joined that cluster", restarted.Screen.Text);
        await survivor.Screen.Shows("node1 joined");
        await restarted.Cluster.WaitUntilReadyAsync().WaitAsync(Daemon.Patience);
    }

    [Trait("Category", "Long")]
    [Theory]
    [InlineData("--log-level=INFO", false)]
    [InlineData("--log-file=-", true)]
    public async Task A_shell_without_a_terminal_logs_to_a_file_unless_told_otherwise(string option, bool isOnErrors)
    {
        _tool.Variables["IRIDIUM_LOG_LEVEL"] = "INFO";
        using Process node = StartNode("node1", "--start-cluster", option);
        Task<string> errors = node.StandardError.ReadToEndAsync();
        await ReadUntilAsync(node, "node1 joined");
        await node.StandardInput.WriteLineAsync("!quit");
        await node.WaitForExitAsync().WaitAsync(Daemon.Patience);

        string log = _tool.Folder.File("iridium-node1.log");
        Assert.Equal(isOnErrors, (await errors).Length > 0);
        Assert.Contains(" INFO ", isOnErrors ? await errors : await File.ReadAllTextAsync(log));
    }

    private string SharedStore => $"iridium.store.location = \"\"\"{_tool.Folder.File("shared.db")}\"\"\"";

    [Trait("Category", "Long")]
    [Fact]
    public async Task The_demos_prompt_waits_until_its_nodes_have_joined()
    {
        _tool.Variables["IRIDIUM_ENDS_WITH_INPUT"] = "";
        using Process demo = _tool.Start(["dev", "--demo", "--nodes=2", "--server-bind-port=0", "--http-port=0"]);
        await demo.StandardInput.WriteLineAsync("!cluster_members");
        demo.StandardInput.Close();

        Assert.Matches(
            @"(?m)^node2 +akka\S+ +Up ",
            await demo.StandardOutput.ReadToEndAsync().WaitAsync(Daemon.Patience)
        );
    }

    private static string HttpAddressIn(string output) => Regex.Match(output, @", HTTP ([\d.:]+)").Groups[1].Value;

    /// <summary>Returns the output up to the first line that contains a text, and that line.</summary>
    private static async Task<string> ReadUntilAsync(Process node, string text)
    {
        string output = "";
        while (!output.Contains(text, StringComparison.Ordinal))
        {
            string? line = await node.StandardOutput.ReadLineAsync().WaitAsync(Daemon.Patience);
            Assert.True(line is not null, $"The node ended before it printed `{text}`:\n{output}");
            output += $"{line}\n";
        }
        return output;
    }

    private static Task KillAsync(Process node)
    {
        node.Kill();
        return node.WaitForExitAsync().WaitAsync(Daemon.Patience);
    }

    /// <summary>Starts a node that ends with its input, and so with this process at the latest.</summary>
    private Process StartNode(string alias, params string[] words)
    {
        // A shell ends with its input by itself, and must be its only reader.
        _tool.Variables["IRIDIUM_ENDS_WITH_INPUT"] = words.Contains("--daemon-mode") ? "1" : "";
        return _tool.Start([$"--node-alias={alias}", "--server-bind-port=0", "--http-port=0", .. words]);
    }
}
