using Akka.Coordination;
using Akka.Remote.Transport;

namespace Iridium.Actors.Tests;

/// <summary>What the two sides of a partition conclude about each other.</summary>
[Collection(nameof(ClusterSpec))]
[Trait("Category", "Long")]
public sealed class PartitionSpec
{
    private const string Faults = """akka.remote.dot-netty.tcp.applied-adapters = ["trttl"]""";

    /// <summary>Otherwise its lease could be revoked, which hands its programs over as if it were alive.</summary>
    [Fact]
    public async Task A_downed_member_is_unreachable_before_the_failure_detector_notices()
    {
        const string hocon = $"{Faults}\nakka.cluster.failure-detector.acceptable-heartbeat-pause = 1h";
        await using TestNode one = await TestNode.StartAsync(null, "one", hocon: hocon),
            two = await TestNode.StartAsync(null, "two", hocon: hocon);
        await TestNode.JoinAsync(one, two);
        await SetLinksAsync(two, [one], Blackhole.Instance);

        ClusterOf(one).Down(ClusterOf(two).SelfAddress);

        await TestNode.Until(() => one.Services.Membership.View.Find("two")!.IsLeaving);
        bool isReachable = one.Services.Membership.View.Find("two")!.IsReachable;
        await Task.WhenAll(one.CrashAsync(), two.CrashAsync());
        Assert.False(isReachable);
    }

    /// <summary>With the lease, its resolver would down the majority, which has had no reason to evict it.</summary>
    [Fact]
    public async Task A_minority_is_denied_the_lease_if_the_partition_heals_while_it_waits()
    {
        using var store = new TestStore();
        TestNode[] nodes = await Task.WhenAll(
            "abc".Select(alias =>
                TestNode.StartAsync(
                    store.Location,
                    $"{alias}",
                    hocon: $"{Faults}\niridium-store-lease.minority-delay = 1h",
                    extend: akka => akka.WithStoreMembership()
                )
            )
        );
        await TestNode.Until(() => nodes.All(node => node.Services.Membership.View.Nodes.Length == 3));
        await TestNode.Until(() => nodes.All(node => node.Cluster.Status.IsReady));
        await SetLinksAsync(nodes[0], nodes[1..], Blackhole.Instance);
        await TestNode.Until(() => ClusterOf(nodes[0]).State.Unreachable.Count == 2);
        Lease lease = LeaseProvider.Get(nodes[0].System).GetLease("resolver", "iridium-store-lease", "a");

        Task<bool> acquired = lease.Acquire();
        await SetLinksAsync(nodes[0], nodes[1..], Unthrottled.Instance);

        bool isAcquired = await acquired.WaitAsync(TestNode.Patience);
        long members = store.Count("iridium_member");
        await Task.WhenAll(nodes.Select(node => node.CrashAsync()));
        await Task.WhenAll(nodes.Select(node => node.DisposeAsync().AsTask()));
        Assert.False(isAcquired);
        Assert.Equal(3, members);
    }

    private static Akka.Cluster.Cluster ClusterOf(TestNode node) => Akka.Cluster.Cluster.Get(node.System);

    private static async Task SetLinksAsync(TestNode node, TestNode[] others, ThrottleMode mode)
    {
        foreach (TestNode other in others)
        {
            await node.System.ThrottleAsync(other.System, mode);
            await other.System.ThrottleAsync(node.System, mode);
        }
    }
}
