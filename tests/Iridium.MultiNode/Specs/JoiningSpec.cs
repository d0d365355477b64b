using Akka.Actor;
using Akka.Cluster;
using Akka.TestKit;

namespace Iridium.MultiNode.Specs;

/// <summary>Nodes join and leave through Akka.Cluster, and learn of each other by its gossip.</summary>
[Trait("Category", "Core")]
public sealed class JoiningSpec : MultiNodeSpec
{
    [Fact]
    public async Task A_node_joins_through_a_seed_node_and_gossip_tells_the_other_members()
    {
        TestNode[] nodes = await FormClusterAsync("seed", "observer");
        TestProbe probe = await SubscribeAsync<ClusterEvent.MemberUp>(nodes[1]);

        string seeds = $"akka.cluster.seed-nodes = [\"{ClusterOf(nodes[0]).SelfAddress}\"]";
        TestNode joiner = await StartNodeAsync("joiner", hocon: seeds);

        var up = await probe.ExpectMsgAsync<ClusterEvent.MemberUp>(Patience);
        Assert.Equal(ClusterOf(joiner).SelfAddress, up.Member.Address);
        foreach (TestNode node in Nodes)
            await AwaitAssertAsync(() => Assert.Equal(["joiner", "observer", "seed"], MembersOf(node)), Patience);
    }

    [Fact]
    public async Task A_node_that_shuts_down_leaves_without_being_downed()
    {
        TestNode[] nodes = await FormClusterAsync("stays", "leaves");
        TestProbe probe = await SubscribeAsync<ClusterEvent.MemberRemoved>(nodes[0]);

        await CoordinatedShutdown.Get(nodes[1].System).Run(CoordinatedShutdown.ClusterLeavingReason.Instance);

        var removed = await probe.ExpectMsgAsync<ClusterEvent.MemberRemoved>(Patience);
        Assert.Equal(MemberStatus.Exiting, removed.PreviousStatus);
        await AwaitAssertAsync(() => Assert.Equal(["stays"], MembersOf(nodes[0])), Patience);
    }

    private static IEnumerable<string?> MembersOf(TestNode node) =>
        node.Services.Membership.View.Descriptions.Select(member => member.Alias).Order();
}
