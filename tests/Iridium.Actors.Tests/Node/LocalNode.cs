using Akka.Actor;
using Akka.Configuration;
using Akka.Hosting;
using Iridium.Palladium;
using Iridium.Vm.Assembly;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace Iridium.Actors.Tests;

/// <summary>An application with a node in this process; without a cluster, unless it is asked for.</summary>
internal class LocalNode : IAsyncDisposable
{
    // Quick enough to see what happens, slow enough for two busy cores.
    private const string Cluster = """
        akka {
          actor.provider = cluster
          # The end of a test is no farewell.
          coordinated-shutdown.run-by-actor-system-terminate = off
          remote.dot-netty.tcp { hostname = "127.0.0.1", port = 0 }
          cluster {
            gossip-interval = 200ms
            leader-actions-interval = 200ms
            unreachable-nodes-reaper-interval = 200ms
          }
        }
        iridium.node { hello-interval = 200ms, join-timeout = 60s, list-timeout = 2s }
        """;

    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("iridium-node-");
    private readonly IHost _host;

    public LocalNode(string hocon = "", HostFunctions? functions = null)
    {
        Config = ConfigurationFactory.ParseString(hocon)
            .WithFallback("akka { loglevel = WARNING, stdout-loglevel = OFF }\n iridium.node { alias = node1, list-timeout = 60s }");
        HostApplicationBuilder builder = Host.CreateEmptyApplicationBuilder(settings: null);
        builder.Services.AddAkka("iridium", akka => akka
            .AddHocon(Config, HoconAddMode.Prepend)
            .WithIridium(iridium =>
            {
                iridium.Read(Config).DataFolder = _folder.FullName;
                iridium.Host = functions;
            }));
        _host = builder.Build();
        _host.Start();
        System = _host.Services.GetRequiredService<ActorSystem>();
        Required = _host.Services.GetRequiredService<IRequiredActor<NodeActor>>();
    }

    /// <summary>What makes a node one that can be in a cluster, on a port of 127.0.0.1 that the system
    /// chooses.</summary>
    protected static string InCluster(string alias, string hocon) => $$"""
        {{Cluster}}
        iridium.node.alias = {{alias}}
        {{hocon}}
        """;

    public ActorSystem System { get; }

    public IRequiredActor<NodeActor> Required { get; }

    public IActorRef Node => Required.ActorRef;

    public string Alias => Config.GetString("iridium.node.alias");

    /// <summary>The port of the node's cluster endpoint.</summary>
    public int Port => Akka.Cluster.Cluster.Get(System).SelfAddress.Port ?? 0;

    protected Config Config { get; }

    public static ProgramFile Assemble(string source)
    {
        AssemblyResult result = Assembler.Assemble(source);
        Assert.True(result.Succeeded, result.ErrorText());
        return new ProgramFile("test.iasm", result.Image);
    }

    /// <summary>Asks the node actor, which has one answer to everything.</summary>
    public Task<object> Ask(object question) => Node.Ask(question, TimeSpan.FromSeconds(60));

    public virtual async ValueTask DisposeAsync()
    {
        await System.Terminate();
        _host.Dispose();
        _folder.Delete(recursive: true);
    }
}
