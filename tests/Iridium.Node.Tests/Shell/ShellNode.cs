using System.Text;
using Akka.Actor;
using Iridium.Actors.Tests;
using Iridium.Node.Programs;
using Iridium.Node.Shell;

namespace Iridium.Node.Tests.Shell;

/// <summary>A node with a session on a screen that remembers.</summary>
internal sealed class ShellNode : LocalNode
{
    // On a busy machine an answer may take seconds.
    private const string Settings = $$"""
        iridium.shell { request-timeout = 60s, foreground-timeout = 60s, end-of-input-wait = 60s }
        iridium.node.list-timeout = 60s
        {{SessionMailbox.Id}}.mailbox-type = "Iridium.Node.Shell.SessionMailbox, iridium"
        """;

    public ShellNode(string hocon = "", bool interactive = true)
        : base($"{Settings}\n{hocon}")
    {
        Screen = new FakeScreen(interactive);
        Repl = System.ActorOf(ReplActor.Props(ShellOptions.From(Config), Node, Screen, new SampleFiles()));
    }

    /// <summary>A node that can be in a cluster, on a port of 127.0.0.1 that the system chooses.</summary>
    public static new ShellNode InCluster(string alias, string hocon = "") =>
        new($$"""
            {{LocalNode.InCluster(alias, hocon)}}
            akka.cluster.roles = ["{{Actors.NodeAlias.ToRole(alias)}}"]
            # On a busy machine a heartbeat may take seconds, and nobody is missing for that.
            akka.cluster.failure-detector.acceptable-heartbeat-pause = 60s
            """);

    public IActorRef Repl { get; }

    public FakeScreen Screen { get; }

    public void Type(string line) => Repl.Tell(new ReplMessages.LineTyped(line));

    /// <summary>Types a line and waits for what must follow it.</summary>
    public async Task<int> Type(string line, string expected, int from = 0)
    {
        Type(line);
        return await Screen.Shows(expected, from);
    }
}

/// <summary>The sample programs, by name.</summary>
internal sealed class SampleFiles : ISourceFiles
{
    private readonly Dictionary<string, string> _files = new()
    {
        ["hello.iasm"] = SamplePrograms.Hello,
        ["forever.iasm"] = SamplePrograms.Forever,
        ["crash.iasm"] = SamplePrograms.Crash,
        ["loud.iasm"] = SamplePrograms.Loud,
        ["bomb.iasm"] = SamplePrograms.Bomb,
        ["deep.iasm"] = SamplePrograms.Deep,
        ["counter.py"] = "total = 0\ndef add(number, times=1):\n    global total\n    total += number * times\n    print('now', total)\n    return total",
        ["sum.py"] = "total = 0\nwhile line := input():\n    total += int(line)\n    print(total)",
        ["wrong.py"] = "total = {}['key']",
    };

    public Task<SourceFile> Read(string path, int maxBytes) => Task.FromResult<SourceFile>(
        _files.TryGetValue(path, out string? text)
            ? new SourceFile.Found(path, Encoding.UTF8.GetBytes(text)).Translate()
            : new SourceFile.Unreadable($"There is no file {path}."));
}
