using System.Net;
using System.Net.Sockets;
using Xunit.Abstractions;

namespace Iridium.MultiNode;

/// <summary>What every story has: nodes of its own, in a folder of its own, which end with it. What they said is told
/// when it fails.</summary>
public abstract class NodeStories(ITestOutputHelper output) : IAsyncLifetime
{
    private static int _lastPort = Random.Shared.Next(20_000, 30_000);

    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("iridium-multinode-");
    private readonly List<NodeProcess> _nodes = [];

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync()
    {
        foreach (NodeProcess node in _nodes)
        {
            await node.DisposeAsync();
            output.WriteLine(node.Transcript);
        }
        _folder.Delete(recursive: true);
    }

    /// <summary>For stories in which no node is killed: a machine that is busy with other tests must not make nodes
    /// suspect one another.</summary>
    private protected const string LongTimeout = "60s";

    /// <summary>How long a node may be silent before others suspect it. As by default, unless a story says
    /// so.</summary>
    private protected virtual string HeartbeatPause => "1s";

    /// <summary>What the nodes find in their environment.</summary>
    private protected Dictionary<string, string> Environment => field ??= new()
    {
        ["IRIDIUM_CONFIG"] = File("timeouts.conf", $$"""
            iridium { node { join-timeout = 60s, list-timeout = 60s }, shell.answer-timeout = 60s }
            akka.cluster.failure-detector.acceptable-heartbeat-pause = {{HeartbeatPause}}
            """),
    };

    /// <summary>A program that runs until it is ended.</summary>
    private protected string Endless => File("endless.iasm", ".data\n.code\nagain: inc $0\njmp @again\n");

    /// <summary>A file in the story's folder.</summary>
    private protected string File(string name, string text)
    {
        string path = Path.Combine(_folder.FullName, name);
        // In one step: a node may be reading the file of that name.
        string draft = Path.Combine(_folder.FullName, Path.GetRandomFileName());
        System.IO.File.WriteAllText(draft, text);
        System.IO.File.Move(draft, path, overwrite: true);
        return path;
    }

    /// <summary>A node with a shell, on any free port unless one is named.</summary>
    private protected NodeProcess Start(string alias, params string[] words) => Start(alias, 0, words);

    private protected NodeProcess Start(string alias, int port, params string[] words) => StartBare(
        alias, [$"--node-alias={alias}", $"--server-bind-port={port}", "--pbm-port=0", .. words]);

    /// <summary>A process with these words and a data folder alone.</summary>
    private protected NodeProcess StartBare(string name, params string[] words)
    {
        NodeProcess node = NodeProcess.Start(name, [.. words, $"--data-root-dir={_folder.FullName}"], Environment);
        _nodes.Add(node);
        return node;
    }

    /// <summary>A cluster of nodes that all know one another. The first one's port comes too, for others to
    /// join.</summary>
    private protected async Task<(NodeProcess[] Nodes, int Port)> Form(params string[] aliases)
    {
        int port = FreePort();
        NodeProcess first = Start(aliases[0], port, "--start-cluster");
        await first.Says("Welcome");
        NodeProcess[] nodes =
            [first, .. aliases[1..].Select(alias => Start(alias, FreePort(), $"--join=127.0.0.1:{port}"))];
        await first.SaysAll(
            [.. aliases.Select(alias => alias == aliases[0] ? $"{alias} joined" : $"Hello from {alias}")]);
        foreach (NodeProcess node in nodes[1..]) await node.Lists(aliases);
        return (nodes, port);
    }

    /// <summary>A port that nobody has now, for what must be known before it starts or stay free while a node is dead.
    /// It lies below those that the system gives to whoever asks for any.</summary>
    private protected static int FreePort()
    {
        while (true)
        {
            int port = Interlocked.Increment(ref _lastPort);
            using var socket = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
            try
            {
                // A listener would live on for a moment in a process that another story is just starting.
                socket.Bind(new IPEndPoint(IPAddress.Loopback, port));
                return port;
            }
            catch (SocketException taken) when (taken.SocketErrorCode == SocketError.AddressAlreadyInUse)
            {
                // The next one, then.
            }
        }
    }
}
