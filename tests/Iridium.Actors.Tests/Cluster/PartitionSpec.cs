using System.Threading.Channels;
using Akka.Cluster;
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

    /// <summary>The majority would decide only after a minute, so only the minority's resolver takes part.</summary>
    [Fact]
    public async Task A_minority_downs_nobody_if_the_partition_heals_while_it_waits_for_the_lease()
    {
        string hocon = $$"""
            {{Faults}}
            manual-lease.lease-class = "{{typeof(ManualLease).AssemblyQualifiedName}}"
            akka.cluster.split-brain-resolver {
              stable-after = 1s
              down-all-when-unstable = off
              active-strategy = lease-majority
              lease-majority { lease-implementation = manual-lease, acquire-lease-delay-for-minority = 0s }
            }
            """;
        await using TestNode minority = await TestNode.StartAsync(null, "minority", hocon: hocon),
            one = await TestNode.StartAsync(null, "one", hocon: Faults),
            two = await TestNode.StartAsync(null, "two", hocon: Faults);
        await TestNode.JoinAsync(minority, one, two);
        TaskCompletionSource<bool> first = await PartitionAsync();

        await SetLinksAsync(minority, [one, two], Unthrottled.Instance);
        await TestNode.Until(() => ClusterOf(minority).State.Unreachable.IsEmpty);
        first.SetResult(true);

        // A resolver asks again only after it has dealt with the first result.
        await PartitionAsync();
        MemberStatus[] statuses = [.. ClusterOf(minority).State.Members.Select(member => member.Status)];
        await Task.WhenAll(minority.CrashAsync(), one.CrashAsync(), two.CrashAsync());
        Assert.Equal([MemberStatus.Up, MemberStatus.Up, MemberStatus.Up], statuses);

        async Task<TaskCompletionSource<bool>> PartitionAsync()
        {
            await SetLinksAsync(minority, [one, two], Blackhole.Instance);
            return await ManualLease.Requests.Reader.ReadAsync().AsTask().WaitAsync(TestNode.Patience);
        }
    }

    /// <summary>The third node waits for the store longer than the others may be unstable, and then stops.</summary>
    [Fact]
    public async Task A_majority_that_loses_a_node_during_an_outage_of_the_store_waits_for_the_store()
    {
        const string hocon = $$"""
            {{Faults}}
            akka.cluster.split-brain-resolver { stable-after = 1s, down-all-when-unstable = 1s }
            """;
        using var store = new TestStore();
        Task<TestNode> Start(string alias) =>
            TestNode.StartAsync(store.Location, alias, hocon: hocon, extend: akka => akka.WithStoreMembership());
        await using TestNode one = await Start("one"),
            two = await Start("two"),
            lost = await Start("lost");
        TestNode[] majority = [one, two];
        await TestNode.UntilUp(one.System, two.System, lost.System);

        using (store.Begin(TestStore.IsPostgreSql ? "LOCK TABLE iridium_member" : "SELECT 1"))
        {
            await SetLinksAsync(lost, majority, Blackhole.Instance);
            await TestNode.Until(() => ClusterOf(lost).IsTerminated);
        }

        await TestNode.Until(() => majority.All(node => ClusterOf(node).IsTerminated || CountUp(node) == 2));
        Assert.DoesNotContain(majority, node => ClusterOf(node).IsTerminated);
        await TestNode.Until(() => store.Count("iridium_member WHERE alias <> 'lost'") == 2);

        static int CountUp(TestNode node) =>
            ClusterOf(node).State.Members.Count(member => member.Status == MemberStatus.Up);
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

    /// <summary>A lease that the test grants.</summary>
    public sealed class ManualLease(LeaseSettings settings) : Lease(settings)
    {
        public static Channel<TaskCompletionSource<bool>> Requests { get; } =
            Channel.CreateUnbounded<TaskCompletionSource<bool>>();

        public override Task<bool> Acquire()
        {
            var request = new TaskCompletionSource<bool>();
            Requests.Writer.TryWrite(request);
            return request.Task;
        }

        public override Task<bool> Acquire(Action<Exception>? leaseLostCallback) => Acquire();

        public override bool CheckLease() => false;

        public override Task<bool> Release() => Task.FromResult(true);
    }
}
