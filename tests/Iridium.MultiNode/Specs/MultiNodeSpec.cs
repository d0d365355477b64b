using Akka.Cluster;
using Akka.TestKit;
using Akka.TestKit.Xunit2;
using Iridium.Actors;

namespace Iridium.MultiNode.Specs;

/// <summary>
/// The base of specs whose nodes are actor systems in this process, with Akka.Remote on loopback and one store. See
/// docs/project/multi-node-specs.md.
/// </summary>
public abstract class MultiNodeSpec() : TestKit("akka { loglevel = OFF, stdout-loglevel = OFF }"), IAsyncLifetime
{
    /// <summary>The timeout of every expectation. Only a failing spec waits this long.</summary>
    private protected static TimeSpan Patience => TestNode.Patience;

    private protected TestStore Store { get; } = new();

    /// <summary>The nodes that are stopped when the spec ends.</summary>
    private protected List<TestNode> Nodes { get; } = [];

    public virtual Task InitializeAsync() => Task.CompletedTask;

    public virtual async Task DisposeAsync()
    {
        // Leaving gracefully would wait for the members that the spec has cut off.
        await Task.WhenAll(Nodes.Where(IsRunning).Select(node => node.CrashAsync()));
        foreach (TestNode node in Nodes)
            await node.DisposeAsync();
        Store.Dispose();
    }

    private protected static bool IsRunning(TestNode node) => !node.System.WhenTerminated.IsCompleted;

    private protected static Cluster ClusterOf(TestNode node) => Cluster.Get(node.System);

    /// <summary>Starts a node on a free port. It joins no cluster, unless the HOCON names seed nodes.</summary>
    /// <param name="store">The location of another store than <see cref="Store"/>; empty for none.</param>
    private protected async Task<TestNode> StartNodeAsync(
        string alias,
        string? store = null,
        Action<IIridiumBuilder>? build = null,
        string hocon = ""
    )
    {
        TestNode node = await TestNode.StartAsync(store ?? Store.Location, alias, build: build, hocon: hocon);
        Nodes.Add(node);
        return node;
    }

    /// <summary>Starts nodes, and waits until all are Up and have exchanged Hello. The first is the oldest.</summary>
    private protected async Task<TestNode[]> FormClusterAsync(params string[] aliases)
    {
        List<TestNode> nodes = [];
        foreach (string alias in aliases)
            nodes.Add(await StartNodeAsync(alias));
        await TestNode.JoinAsync([.. nodes]);
        return [.. nodes];
    }

    /// <summary>Returns a probe that gets the cluster events of one type that a node sees from now on.</summary>
    private protected async Task<TestProbe> SubscribeAsync<TEvent>(TestNode node)
        where TEvent : ClusterEvent.IClusterDomainEvent
    {
        TestProbe probe = CreateTestProbe(node.System);
        ClusterOf(node).Subscribe(probe, typeof(TEvent));
        await probe.ExpectMsgAsync<ClusterEvent.CurrentClusterState>(Patience);
        return probe;
    }
}
