using Akka.Remote.Transport;
using Iridium.Actors;

namespace Iridium.MultiNode.Specs;

/// <summary>Broken links and lost nodes, with the store deciding, on Akka.Cluster over real sockets.</summary>
[Trait("Category", "Core")]
public sealed class PartitionSpec : MultiNodeSpec
{
    private const string Faults = """akka.remote.dot-netty.tcp.applied-adapters = ["trttl"]""";

    private static readonly TimeSpan Never = TimeSpan.FromHours(1);

    [Fact]
    public async Task One_broken_link_costs_its_younger_end_and_its_programs_continue()
    {
        TestNode[] nodes = await FormAsync(3, options => options.BrokenLinkTimeout = TimeSpan.FromSeconds(1));
        ProgramHandle counter = await StartCounterAsync(nodes[0], on: "node2");

        await SetLinksAsync(nodes[1], [nodes[0]], Blackhole.Instance);

        await nodes[1].System.WhenTerminated.WaitAsync(TestNode.Patience);
        Assert.Equal(2, await counter.Call<int>("add", 1));
        await TestNode.Until(() => new[] { nodes[0], nodes[2] }.All(node => CountMembers(node) == 2));
        Assert.Equal(1, Store.Count("iridium_node WHERE is_removed = TRUE"));
    }

    /// <summary>Nothing removes the lost member here, so nothing can have waited for that.</summary>
    [Fact]
    [Trait("Category", "Long")]
    public async Task While_a_lost_member_blocks_gossip_programs_move_a_joiner_hosts_and_a_node_stops()
    {
        TestNode[] nodes = await FormAsync(3, options => options.UnreachableTimeout = Never);
        ProgramHandle counter = await StartCounterAsync(nodes[0], on: "node3");

        // Its port stays open, as a lost machine's seems to.
        await SetLinksAsync(nodes[2], nodes[..2], Blackhole.Instance);
        await nodes[2].Services.Session.CloseAsync();

        Assert.Equal(2, await counter.Call<int>("add", 1));
        TestNode joiner = await StartAsync(options => options.UnreachableTimeout = Never);
        await joiner.Cluster.WaitUntilReadyAsync().WaitAsync(TestNode.Patience);
        await TestNode.Until(() => nodes[0].Services.Membership.View.Hosts.Count() == 3);
        await counter.MoveAsync("node4");
        await joiner.DisposeAsync();
        Assert.Equal(3, await counter.Call<int>("add", 1));
        Assert.Contains(ClusterOf(nodes[0]).State.Members, member => member.Address == ClusterOf(nodes[2]).SelfAddress);
    }

    [Fact]
    [Trait("Category", "Long")]
    public async Task Without_the_store_a_majority_waits_and_a_minority_stops()
    {
        TestNode[] nodes = await FormAsync(3, options =>
            (options.IsolationTimeout, options.UnreachableTimeout) = (TimeSpan.FromSeconds(2), TimeSpan.FromSeconds(3))
        );
        TestNode[] majority = nodes[..2];

        using (Store.Begin(TestStore.IsPostgreSql ? "LOCK TABLE iridium_node" : "SELECT 1"))
        {
            await SetLinksAsync(nodes[2], majority, Blackhole.Instance);
            await TestNode.Until(() => ClusterOf(nodes[2]).IsTerminated);
        }

        await TestNode.Until(() => majority.All(node => !IsRunning(node) || CountMembers(node) == 2));
        Assert.All(majority, node => Assert.True(IsRunning(node)));
    }

    /// <summary>Neither the failure detector nor the lease would ever notice, so only the refused port can.</summary>
    /// <remarks>It has no <see cref="Faults"/>, because that adapter hides the end of a connection.</remarks>
    [Theory]
    [InlineData(0)]
    [InlineData(2)]
    public async Task The_programs_of_a_process_that_has_ended_continue_at_once(int ended)
    {
        const string Patient = "akka.cluster.failure-detector.acceptable-heartbeat-pause = 1h";
        TestNode[] nodes = await FormAsync(3, options => options.LeaseDuration = Never, Patient);
        ProgramHandle counter = await StartCounterAsync(nodes[1], on: nodes[ended].Cluster.Alias);

        await nodes[ended].CrashAsync();

        Assert.Equal(2, await counter.Call<int>("add", 1));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    [Trait("Category", "Long")]
    public async Task Members_with_other_stores_down_a_founder_that_has_ended_or_is_lost(bool hasEnded)
    {
        using TestStore second = new(),
            third = new();
        TimeSpan timeout = hasEnded ? Never : TimeSpan.FromSeconds(2);
        foreach (TestStore store in new[] { Store, second, third })
            await StartAsync(options => options.UnreachableTimeout = timeout, store: store.Location);
        await TestNode.JoinAsync([.. Nodes]);

        await (hasEnded ? Nodes[0].CrashAsync() : SetLinksAsync(Nodes[0], [.. Nodes.Skip(1)], Blackhole.Instance));

        await TestNode.Until(() => Nodes.Skip(1).All(node => CountMembers(node) == 2));
        await Task.WhenAll(Nodes.Skip(1).Select(node => node.CrashAsync()));
    }

    [Fact]
    [Trait("Category", "Long")]
    public async Task A_founder_that_cannot_open_its_store_does_not_hold_up_the_others()
    {
        Action<MembershipOptions> shorten = options => options.LeaseDuration = TimeSpan.FromSeconds(3);
        await StartAsync(shorten, store: "Host=127.0.0.1;Port=1;Database=iridium");

        TestNode second = await StartAsync(shorten);

        await second.Cluster.WaitUntilReadyAsync().WaitAsync(TestNode.Patience);
    }

    [Fact]
    [Trait("Category", "Long")]
    public async Task A_deletion_waits_for_an_owner_that_is_unreachable_and_holds_its_lease()
    {
        TestNode[] nodes = await FormAsync(2, options => options.BrokenLinkTimeout = options.SlowLinkTimeout = Never);
        ProgramHandle counter = await StartCounterAsync(nodes[0], on: "node2");
        await SetLinksAsync(nodes[1], [nodes[0]], Blackhole.Instance);
        await TestNode.Until(() => !nodes[0].Services.Membership.View.Find("node2")!.IsReachable);

        Task deleting = counter.DeleteAsync();
        await TestNode.Until(() => Store.Count("iridium_program") == 0);
        await SetLinksAsync(nodes[1], [nodes[0]], Unthrottled.Instance);
        await deleting.WaitAsync(TestNode.Patience);

        await Assert.ThrowsAsync<ProgramNotFoundException>(() =>
            nodes[1].Client.GetProgram(counter.Id).QueryAsync<int>("total")
        );
    }

    /// <summary>Otherwise requests would still be sent to it.</summary>
    [Fact]
    [Trait("Category", "Long")]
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

    private static int CountMembers(TestNode node) => ClusterOf(node).State.Members.Count;

    private static async Task<ProgramHandle> StartCounterAsync(TestNode node, string on)
    {
        ProgramHandle counter = await node.DeployAsync("counter", Sources.Counter);
        await counter.StartAsync(on);
        await counter.Call("add", 1);
        return counter;
    }

    private static async Task SetLinksAsync(TestNode node, TestNode[] others, ThrottleMode mode)
    {
        foreach (TestNode other in others)
        {
            await node.System.ThrottleAsync(other.System, mode);
            await other.System.ThrottleAsync(node.System, mode);
        }
    }

    private async Task<TestNode> StartAsync(
        Action<MembershipOptions> configure,
        string hocon = Faults,
        string? store = null
    )
    {
        TestNode node = await TestNode.StartAsync(
            store ?? Store.Location,
            $"node{Nodes.Count + 1}",
            options => configure(options.Membership),
            hocon: hocon,
            extend: akka => akka.WithStoreDowning()
        );
        Nodes.Add(node);
        if (Nodes.Count == 1)
            await node.Cluster.StartClusterAsync();
        else
            await node.Cluster.JoinAsync("127.0.0.1", Nodes[0].Port);
        return node;
    }

    /// <summary>Each node registers after the one before it, so the first is the oldest.</summary>
    private async Task<TestNode[]> FormAsync(int count, Action<MembershipOptions> configure, string hocon = Faults)
    {
        while (Nodes.Count < count)
        {
            TestNode node = await StartAsync(configure, hocon);
            await TestNode.Until(() => node.Services.Session.HasLease);
        }
        await TestNode.JoinAsync([.. Nodes]);
        return [.. Nodes];
    }
}
