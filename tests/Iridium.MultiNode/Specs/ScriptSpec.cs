using Akka.Actor;
using Akka.Remote.Transport;
using Iridium.Actors;
using Iridium.Actors.Engine.Membership;
using Iridium.Actors.Engine.Protocol;

namespace Iridium.MultiNode.Specs;

/// <summary>Scripts on several nodes in one process, over real sockets.</summary>
[Trait("Category", "Core")]
public sealed class ScriptSpec : MultiNodeSpec
{
    private static readonly TimeSpan Timeout = TestNode.Patience;

    [Fact]
    public async Task A_partitioned_node_is_removed_and_each_of_its_scripts_is_reported_lost_once()
    {
        await using TestNode one = await StartAsync("one"),
            two = await StartAsync("two"),
            three = await StartAsync("three");
        await TestNode.JoinAsync(one, two, three);
        var subscriptions = new List<IAsyncEnumerator<IProgramUpdate>>();
        for (int count = 0; count < 2; count++)
        {
            subscriptions.Add(
                (await one.SpawnAsync("import time\ntime.sleep(1000)", new() { Node = "three" }))
                    .SubscribeAsync()
                    .GetAsyncEnumerator()
            );
            Assert.True(await subscriptions[^1].MoveNextAsync());
        }

        await Task.WhenAll(
            new[] { one, two }.SelectMany(other =>
                new[]
                {
                    three.System.ThrottleAsync(other.System, Blackhole.Instance),
                    other.System.ThrottleAsync(three.System, Blackhole.Instance),
                }
            )
        );

        foreach (IAsyncEnumerator<IProgramUpdate> updates in subscriptions)
        {
            Assert.True(await updates.MoveNextAsync().AsTask().WaitAsync(Timeout));
            Assert.Equal(ProgramStatus.Lost, Assert.IsType<ProgramExited>(updates.Current).Exit.Status);
            Assert.False(await updates.MoveNextAsync());
        }
        await three.System.WhenTerminated.WaitAsync(Timeout);
        Assert.Equal(
            "still here\n",
            await OutputOf(await two.SpawnAsync("print('still here')", new() { Node = "one" }))
        );
    }

    [Trait("Category", "Long")]
    [Fact]
    public async Task Output_arrives_complete_and_in_order_over_a_slow_network()
    {
        await using TestNode one = await StartAsync("one"),
            two = await StartAsync("two", options => options.Vm.SliceFuel = 100);
        await TestNode.JoinAsync(one, two);
        await two.System.ThrottleAsync(one.System, new TokenBucket(200_000, 200_000, 0, 0));
        Assert.Equal(
            string.Concat(Enumerable.Range(0, 3000).Select(number => $"{number}\n")),
            await OutputOf(await one.SpawnAsync("for number in range(3000): print(number)", new() { Node = "two" }))
        );
    }

    [Fact]
    public async Task A_node_accepts_no_programs_while_an_older_member_has_its_alias()
    {
        await using TestNode one = await StartAsync("twin"),
            two = await StartAsync("twin");
        await one.Cluster.StartClusterAsync();
        IAsyncEnumerator<NodeEvent> events = two.Cluster.SubscribeAsync().GetAsyncEnumerator();
        Akka.Cluster.Cluster.Get(two.System).Join(Akka.Cluster.Cluster.Get(one.System).SelfAddress);
        AliasTaken taken = await events.NextAsync<AliasTaken>();
        Assert.Contains(
            taken.Holder,
            (await Assert.ThrowsAsync<ProgramRejectedException>(() => two.SpawnAsync("print(1)"))).Message
        );
        Assert.Equal("1\n", await OutputOf(await one.SpawnAsync("print(1)")));

        await CoordinatedShutdown.Get(one.System).Run(CoordinatedShutdown.ClusterLeavingReason.Instance);
        await events.NextAsync<MemberChanged>(changed => changed.Change == MemberChange.Left);
        Assert.Equal("2\n", await OutputOf(await two.SpawnAsync("print(2)")));
    }

    private static Task<TestNode> StartAsync(string alias, Action<IridiumOptions>? configure = null) =>
        TestNode.StartAsync(
            null,
            alias,
            configure,
            hocon: """
            akka.remote.dot-netty.tcp.applied-adapters = ["trttl"]
            akka.cluster.split-brain-resolver { stable-after = 1s, down-all-when-unstable = off }
            akka.cluster.failure-detector.acceptable-heartbeat-pause = 3s
            """
        );

    private static async Task<string> OutputOf(ProgramHandle script) =>
        string.Concat(
            await script
                .ReadOutputAsync(follow: true)
                .Select(chunk => chunk.Text)
                .ToListAsync()
                .AsTask()
                .WaitAsync(Timeout)
        );
}
