using System.Text;
using Akka.Actor;
using Akka.Configuration;
using Akka.Hosting;
using Iridium.Actors;
using Iridium.Actors.Client;
using Iridium.Node.Client;
using Iridium.Node.Options;
using Iridium.Node.Shell;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace Iridium.Tests;

/// <summary>A node in this process, with a session on a <see cref="FakeScreen"/>.</summary>
internal sealed class ShellNode : IAsyncDisposable
{
    // On a busy machine a reply can take seconds.
    private const string Settings = """
        akka { loglevel = WARNING, stdout-loglevel = OFF }
        iridium.shell { request-timeout = 60s, foreground-timeout = 60s, end-of-input-wait = 60s }
        iridium.node { alias = node1, hello-interval = 200ms, join-timeout = 60s, list-timeout = 60s }
        iridium.store.location = ":memory:"
        """;

    private const string ClusterSettings = """
        akka {
          actor.provider = cluster
          coordinated-shutdown.run-by-actor-system-terminate = off
          remote.dot-netty.tcp { hostname = "127.0.0.1", port = 0 }
          cluster {
            gossip-interval = 200ms
            leader-actions-interval = 200ms
            unreachable-nodes-reaper-interval = 200ms
            failure-detector.acceptable-heartbeat-pause = 60s
          }
        }
        """;

    private readonly TemporaryFolder _folder = new();
    private readonly IHost _host;

    public ShellNode(string hocon = "", bool interactive = true)
    {
        Config config = ConfigurationFactory.ParseString($"{Settings}\n{hocon}");
        HostApplicationBuilder builder = Host.CreateEmptyApplicationBuilder(settings: null);
        builder.Services.AddIridium(options =>
        {
            options.ReadHocon(config).Node.DataFolder = _folder.Path;
            options.Isolation.Default = TestIsolation.Default;
        });
        builder.Services.AddAkka("iridium", akka => akka.AddHocon(config, HoconAddMode.Prepend).WithIridium());
        _host = builder.Build();
        _host.Start();
        Screen = new FakeScreen(interactive);
        ShellOptions shell = ShellOptions.From(config);
        ToolRunner tool = new ShellTool(Services, shell).RunAsync;
        Repl = System.ActorOf(
            Props.Create(() => new ReplActor(shell, Client, Cluster, Screen, new SampleFiles(), tool))
        );
    }

    public IServiceProvider Services => _host.Services;

    public ActorSystem System => _host.Services.GetRequiredService<ActorSystem>();

    public IridiumClient Client => _host.Services.GetRequiredService<IridiumClient>();

    public IridiumCluster Cluster => _host.Services.GetRequiredService<IridiumCluster>();

    public string Alias => Cluster.Alias;

    /// <summary>The port of the cluster endpoint.</summary>
    public int Port => Akka.Cluster.Cluster.Get(System).SelfAddress.Port ?? 0;

    public IActorRef Repl { get; }

    public FakeScreen Screen { get; }

    /// <summary>Creates a node that can join a cluster, on a free loopback port.</summary>
    public static ShellNode InCluster(string alias, string hocon = "") =>
        new(
            $"""
            {ClusterSettings}
            iridium.node.alias = {alias}
            akka.cluster.roles = ["{NodeAlias.ToRole(alias)}"]
            {hocon}
            """
        );

    /// <summary>Writes a sample program to a file, for the commands of the tool.</summary>
    public string Save(string name) => _folder.File(name, new SampleFiles().TextOf(name));

    public void Type(string line) => Repl.Tell(new ScreenEvent.LineTyped(line));

    /// <summary>Types a line and waits for the expected text.</summary>
    public async Task<int> Type(string line, string expected, int from = 0)
    {
        Type(line);
        return await Screen.Shows(expected, from);
    }

    public async ValueTask DisposeAsync()
    {
        await System.Terminate();
        _host.Dispose();
        _folder.Dispose();
    }
}

/// <summary>The sample programs, by file name.</summary>
internal sealed class SampleFiles : ISourceFiles
{
    private readonly Dictionary<string, string> _files = new()
    {
        ["hello.iasm"] = SamplePrograms.Hello,
        ["forever.iasm"] = SamplePrograms.Forever,
        ["crash.iasm"] = SamplePrograms.Crash,
        ["counter.py"] =
            "total = 0\ndef add(number, times=1):\n    global total\n    total += number * times\n"
            + "    print('now', total)\n    return total",
        ["sum.py"] = "total = 0\nwhile line := input():\n    total += int(line)\n    print(total)",
        ["nap.py"] = "import time\nhours = 8\nprint('tired')\ntime.sleep(hours * 3600)",
        ["argv.py"] = "import sys\ngiven = sys.argv[1:]",
        ["error.py"] = "total = {}['key']",
        ["alarm.py"] =
            "from iridium import send\ndef fail():\n    print('failing')\n    1 / 0\ndef ping(): pass\n"
            + "send(fail)\nsend(ping, after=3600)",
    };

    public string TextOf(string name) => _files[name];

    public SourceFile Read(string path, int maxBytes) =>
        _files.TryGetValue(path, out string? text)
            ? new SourceFile(path, Encoding.UTF8.GetBytes(text)).Translate()
            : throw new UnreadableFileException($"There is no file {path}.");
}
