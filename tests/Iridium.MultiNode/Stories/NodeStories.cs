using System.Net;
using System.Net.Sockets;
using Iridium.MultiNode.Processes;
using Xunit.Abstractions;

namespace Iridium.MultiNode.Stories;

/// <summary>
/// Gives each story its own nodes and folder, removes them afterwards, and reports the nodes' transcripts.
/// </summary>
public abstract class NodeStories(ITestOutputHelper output) : IAsyncLifetime
{
    private static int _lastPort = Random.Shared.Next(20_000, 30_000);

    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("iridium-multinode-");
    private readonly List<NodeProcess> _nodes = [];

    private protected ITestOutputHelper Output => output;

    public Task InitializeAsync() => Task.CompletedTask;

    public virtual async Task DisposeAsync()
    {
        foreach (NodeProcess node in _nodes)
        {
            await node.DisposeAsync();
            output.WriteLine(node.Transcript);
        }
        _folder.Delete(recursive: true);
    }

    /// <summary>For stories in which no node is killed, so that a busy machine cannot make nodes unreachable.</summary>
    private protected const string LongTimeout = "60s";

    /// <summary>How long a node may be silent before it is unreachable.</summary>
    private protected virtual string HeartbeatPause => "1s";

    /// <summary>
    /// Keys of <c>iridium.membership</c>, in HOCON, for a story that shortens or rules out a timeout.
    /// </summary>
    private protected string Membership { get; set; } = "";

    /// <summary>The environment variables of the nodes that are started next.</summary>
    private protected Dictionary<string, string> Environment =>
        field ??= new()
        {
            ["IRIDIUM_CONFIG"] = File(
                "timeouts.conf",
                $$"""
                iridium { node { join-timeout = 60s, list-timeout = 60s }, shell.request-timeout = 60s }
                iridium.membership { {{Membership}} }
                akka.cluster.failure-detector.acceptable-heartbeat-pause = {{HeartbeatPause}}
                """
            ),
        };

    /// <summary>The executable of the nodes that are started next.</summary>
    private protected string Tool { get; set; } = "iridium";

    /// <summary>The store that the story's nodes share.</summary>
    private protected string SqliteFile => Path.Combine(_folder.FullName, "programs.db");

    /// <summary>A program that runs until it is terminated.</summary>
    private protected string Endless => File("endless.iasm", ".data\n.code\nagain: inc $0\njmp @again\n");

    /// <summary>The store of the test applications that are started next.</summary>
    private protected string ApplicationStore
    {
        get => field ?? SqliteFile;
        set;
    }

    /// <summary>Gives nodes the heap limit that .NET chooses in a container with 512 MB.</summary>
    private protected void LimitHeap() => Environment["DOTNET_GCHeapHardLimit"] = "0x18000000";

    /// <summary>The path of a name in the story's folder.</summary>
    private protected string PathOf(string name) => Path.Combine(_folder.FullName, name);

    /// <summary>A file in the story's folder.</summary>
    private protected string File(string name, string text)
    {
        string path = PathOf(name);
        // The file is replaced atomically, because a node may be reading it.
        string draft = Path.Combine(_folder.FullName, Path.GetRandomFileName());
        System.IO.File.WriteAllText(draft, text);
        System.IO.File.Move(draft, path, overwrite: true);
        return path;
    }

    /// <summary>A node with a shell, on any free port unless one is named.</summary>
    private protected NodeProcess Start(string alias, params string[] words) => Start(alias, 0, words);

    private protected NodeProcess Start(string alias, int port, params string[] words) =>
        StartBare(alias, [$"--node-alias={alias}", $"--server-bind-port={port}", "--http-port=0", .. words]);

    /// <summary>The tool with only these arguments and the story's data folder.</summary>
    private protected NodeProcess StartBare(string name, params string[] words) =>
        Own(NodeProcess.Start(name, [.. words, $"--data-root-dir={_folder.FullName}"], Environment, Tool));

    /// <summary>Starts the test application, and waits until it is ready.</summary>
    /// <param name="port">Its cluster port; 0 for a node without clustering.</param>
    /// <param name="seed">The port of its seed node; 0 for its own.</param>
    private protected async Task<Application> StartApplication(string alias, int port = 0, int seed = 0)
    {
        Application application = LaunchApplication(alias, port, seed);
        await application.Execute("ready");
        return application;
    }

    private protected Application LaunchApplication(string alias, int port = 0, int seed = 0)
    {
        string[] cluster = port == 0 ? [] : [$"--port={port}", $"--seed={(seed == 0 ? port : seed)}"];
        string[] words = [$"--Iridium:Node:Alias={alias}", $"--Iridium:Store:Location={ApplicationStore}", .. cluster];
        return new Application(Own(NodeProcess.Start(alias, words, Environment, "Iridium.MultiNode.App")));
    }

    /// <summary>Starts a cluster of test applications named node1, node2 and so on. The first is the oldest.</summary>
    /// <param name="prepare">Changes <see cref="Environment"/> before the node with this index starts.</param>
    private protected async Task<Application[]> FormApplications(int count, Action<int>? prepare = null)
    {
        int seed = FreePort();
        var nodes = new Application[count];
        for (int index = 0; index < count; index++)
        {
            prepare?.Invoke(index);
            nodes[index] = await StartApplication($"node{index + 1}", index == 0 ? seed : FreePort(), seed);
        }
        return nodes;
    }

    /// <summary>
    /// Forms a cluster in which all nodes know each other, and returns it with the first node's port.
    /// </summary>
    private protected async Task<(NodeProcess[] Nodes, int Port)> Form(params string[] aliases)
    {
        int port = FreePort();
        NodeProcess first = Start(aliases[0], port, "--start-cluster");
        await first.Says("Welcome");
        NodeProcess[] nodes =
        [
            first,
            .. aliases[1..].Select(alias => Start(alias, FreePort(), $"--join=127.0.0.1:{port}")),
        ];
        await first.SaysAll([
            .. aliases.Select(alias => alias == aliases[0] ? $"{alias} joined" : $"Hello from {alias}"),
        ]);
        foreach (NodeProcess node in nodes[1..])
            await node.Lists(aliases);
        return (nodes, port);
    }

    /// <summary>
    /// Returns a free port below the ephemeral range, for when it must be known before a node starts or stay free while
    /// it is dead.
    /// </summary>
    private protected static int FreePort()
    {
        while (true)
        {
            int port = Interlocked.Increment(ref _lastPort);
            using var socket = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
            try
            {
                // A listening socket would be inherited for a moment by a process that another story is starting.
                socket.Bind(new IPEndPoint(IPAddress.Loopback, port));
                return port;
            }
            catch (SocketException taken) when (taken.SocketErrorCode == SocketError.AddressAlreadyInUse)
            {
                // Try the next port.
            }
        }
    }

    private NodeProcess Own(NodeProcess node)
    {
        _nodes.Add(node);
        return node;
    }
}
