using Akka.Actor;
using Akka.Cluster.Hosting;
using Akka.Hosting;
using Akka.Remote.Hosting;
using Iridium.Palladium;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace Iridium.Actors.Tests;

/// <summary>An application with a clustered node and no store, on a loopback port. Its network can be cut.</summary>
internal sealed class ScriptNode : IAsyncDisposable
{
    private readonly IHost _host;
    private readonly IAsyncEnumerator<NodeEvent> _events;

    public ScriptNode(string alias, Action<IridiumOptions>? configure = null)
    {
        HostApplicationBuilder builder = Host.CreateEmptyApplicationBuilder(settings: null);
        builder.Services.AddIridium(options =>
        {
            options.Node = new NodeOptions { Alias = alias, HelloInterval = TimeSpan.FromMilliseconds(200), JoinTimeout = MemberNode.Timeout };
            configure?.Invoke(options);
        });
        builder.Services.AddAkka("shop", akka => akka.WithRemoting("127.0.0.1", 0).WithClustering().WithIridium().WithFastFailover().AddHocon("""
            akka {
              loglevel = OFF
              stdout-loglevel = OFF
              coordinated-shutdown.run-by-actor-system-terminate = off
              remote.dot-netty.tcp.applied-adapters = ["trttl"]
              cluster.split-brain-resolver { stable-after = 1s, down-all-when-unstable = off }
              cluster.failure-detector.acceptable-heartbeat-pause = 2s
            }
            """, HoconAddMode.Prepend));
        _host = builder.Build();
        _host.Start();
        _events = Cluster.SubscribeAsync().GetAsyncEnumerator();
    }

    public ActorSystem System => _host.Services.GetRequiredService<ActorSystem>();

    public IIridiumCluster Cluster => _host.Services.GetRequiredService<IIridiumCluster>();

    public Address Address => Akka.Cluster.Cluster.Get(System).SelfAddress;

    /// <summary>Forms a cluster, and returns as soon as each node has reported the Hello of all others.</summary>
    public static async Task FormAsync(params ScriptNode[] nodes)
    {
        await nodes[0].Cluster.StartClusterAsync();
        foreach (ScriptNode node in nodes[1..]) await node.Cluster.JoinAsync("127.0.0.1", nodes[0].Address.Port!.Value);
        foreach (ScriptNode node in nodes)
            for (int other = 1; other < nodes.Length; other++) await node.NextEventAsync<MemberChanged>(changed => changed.Change == MemberChange.Hello);
    }

    public Task<IProgramHandle> SpawnAsync(string source, string? node = null) => _host.Services.GetRequiredService<IIridiumClient>()
        .SpawnAsync(ProgramImage.FromScript(PythonScript.Compile(source)), new SpawnOptions { Node = node });

    public Task<T> NextEventAsync<T>(Func<T, bool>? condition = null) => _events.NextAsync(condition);

    public async ValueTask DisposeAsync()
    {
        await System.Terminate();
        _host.Dispose();
    }
}
