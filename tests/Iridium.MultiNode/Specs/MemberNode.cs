using Akka.Actor;
using Akka.Hosting;
using Akka.TestKit;
using Akka.TestKit.Xunit2;
using Iridium.Actors;
using Iridium.Actors.Engine.Membership;
using Iridium.Actors.Engine.Protocol;
using Iridium.Runtime.Protocol;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace Iridium.MultiNode.Specs;

/// <summary>An actor system with only the membership actor, on a loopback port. Its network can be cut.</summary>
internal sealed class MemberNode : IAsyncDisposable
{
    /// <summary>Only a failing test waits this long.</summary>
    public static readonly TimeSpan Timeout = TimeSpan.FromSeconds(60);

    private readonly IHost _host;
    private readonly TestKit _kit;

    public MemberNode(string alias, string hocon = "", string role = "")
    {
        HostApplicationBuilder builder = Host.CreateEmptyApplicationBuilder(settings: null);
        builder.Services.AddAkka("iridium", akka => akka.AddHocon(
                    $$"""
                    akka {
                      loglevel = OFF
                      stdout-loglevel = OFF
                      actor.provider = cluster
                      # Terminating the system then resembles a crash.
                      coordinated-shutdown.run-by-actor-system-terminate = off
                      remote.dot-netty.tcp { hostname = "127.0.0.1", port = 0, applied-adapters = ["trttl"] }
                      cluster.failure-detector.acceptable-heartbeat-pause = 600s
                      actor.serializers.hyperion = "Akka.Serialization.HyperionSerializer, Akka.Serialization.Hyperion"
                      actor.serialization-bindings { "{{typeof(IIridiumMessage).FullName}}, Iridium.Actors" = hyperion }
                    }
                    {{hocon}}
                    """,
                    HoconAddMode.Prepend
                )
                .WithFastFailover());
        _host = builder.Build();
        _host.Start();
        System = _host.Services.GetRequiredService<ActorSystem>();
        _kit = new TestKit(System);
        var options = new NodeOptions
        {
            Alias = alias,
            Role = role,
            HelloInterval = TimeSpan.FromMilliseconds(200),
            JoinTimeout = Timeout,
        };
        Membership = new ClusterMembership(System, options, [$"host.{alias}"]);
        Events = Membership.Events.SubscribeAsync(default).GetAsyncEnumerator();
        System.ActorOf(Props.Create(() => new Guardian(Membership.Props)), ClusterMembership.GuardianName);
    }

    public ActorSystem System { get; }

    public ClusterMembership Membership { get; }

    public ClusterView View => Membership.View;

    public Address Address => View.Self.Address;

    private IAsyncEnumerator<NodeEvent> Events { get; }

    /// <summary>Forms a cluster in which all nodes are Up and know each other. The first is the oldest.</summary>
    public static async Task FormAsync(params MemberNode[] nodes)
    {
        await nodes[0].Membership.StartClusterAsync();
        foreach (MemberNode node in nodes[1..])
            await node.Membership.JoinAsync("127.0.0.1", nodes[0].Address.Port!.Value);
        await TestNode.UntilUp([.. nodes.Select(node => node.System)]);
        foreach (MemberNode node in nodes)
            await node.WaitForViewAsync(view => view.IsUp && view.Nodes.Length == nodes.Length);
    }

    public async Task WaitForViewAsync(Func<ClusterView, bool> condition)
    {
        TestProbe views = _kit.CreateTestProbe();
        System.EventStream.Subscribe(views, typeof(ClusterView));
        if (!condition(View))
            await views.FishForMessageAsync<ClusterView>(view => condition(view), Timeout);
    }

    public Task<T> NextEventAsync<T>(Func<T, bool>? condition = null) => Events.NextAsync(condition);

    public async ValueTask DisposeAsync()
    {
        await System.Terminate();
        _host.Dispose();
    }

    private sealed class Guardian : ReceiveActor
    {
        public Guardian(Props props)
        {
            IActorRef membership = Context.ActorOf(props, "membership");
            Receive<IMembershipMessage>(membership.Forward);
        }
    }
}
