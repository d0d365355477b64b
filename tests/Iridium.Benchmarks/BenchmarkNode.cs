using Akka.Actor;
using Akka.Cluster;
using Akka.Hosting;
using Iridium.Actors;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace Iridium.Benchmarks;

/// <summary>A node in this process that is a member of a cluster.</summary>
internal sealed class BenchmarkNode : IDisposable
{
    private readonly IHost _host;

    /// <param name="seed">Whom it joins; null founds a cluster.</param>
    public BenchmarkNode(Action<IridiumOptions> configure, BenchmarkNode? seed = null)
    {
        HostApplicationBuilder builder = Host.CreateEmptyApplicationBuilder(settings: null);
        builder.Services.AddSingleton<IridiumClient>().AddAkka("bench", akka => akka.WithIridium(configure).AddHocon(
            """
            akka {
              loglevel = OFF, stdout-loglevel = OFF, actor.provider = cluster
              remote.dot-netty.tcp { hostname = "127.0.0.1", port = 0 }
              cluster.failure-detector.acceptable-heartbeat-pause = 60s
            }
            """,
            HoconAddMode.Prepend));
        _host = builder.Build();
        _host.Start();
        Node.Ask(seed is null ? new ClusterMessages.StartCluster()
            : new ClusterMessages.JoinCluster("127.0.0.1", seed.Address.Port!.Value)).Wait();
        while (seed is not null && seed.Programs().Nodes.Length < 2) Thread.Yield();
    }

    public ActorSystem System => _host.Services.GetRequiredService<ActorSystem>();

    public IActorRef Node => _host.Services.GetRequiredService<IRequiredActor<NodeActor>>().ActorRef;

    public IridiumClient Client => _host.Services.GetRequiredService<IridiumClient>();

    public Address Address => Cluster.Get(System).SelfAddress;

    public NodeMessages.Programs Programs() => Node.Ask<NodeMessages.Programs>(new NodeMessages.List()).Result;

    public void Dispose()
    {
        _host.StopAsync().Wait();
        _host.Dispose();
    }
}
