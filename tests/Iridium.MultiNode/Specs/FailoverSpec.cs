using Akka.Actor;
using Akka.Cluster;
using Akka.TestKit;
using Iridium.Actors;

namespace Iridium.MultiNode.Specs;

/// <summary>When a node fails, its durable programs resume on another.</summary>
[Trait("Category", "Core")]
public sealed class FailoverSpec : MultiNodeSpec
{
    // begin-snippet: multi-node-spec
    [Fact]
    public async Task A_program_keeps_its_variables_when_its_node_is_downed()
    {
        TestNode[] nodes = await FormClusterAsync("first", "second");
        ProgramHandle counter = await nodes[0].DeployAsync("counter", Sources.Counter);
        await counter.StartAsync("second");
        await counter.Call("add", 5);
        Address second = ClusterOf(nodes[1]).SelfAddress;
        TestProbe probe = await SubscribeAsync<ClusterEvent.MemberRemoved>(nodes[0]);

        await nodes[1].CrashAsync();
        ClusterOf(nodes[0]).Down(second);

        await probe.ExpectMsgAsync<ClusterEvent.MemberRemoved>(removed => removed.Member.Address == second, Patience);
        Assert.Equal(42, await counter.Call<int>("add", 37));
        Assert.Equal("first", (await counter.DescribeAsync()).Node);
    }

    // end-snippet

    [Fact]
    public async Task Programs_move_and_drain_under_load_and_resume_when_their_node_fails()
    {
        TestNode[] nodes = await FormClusterAsync("a", "b", "c");
        ProgramHandle counter = await nodes[0].DeployAsync("counter", Sources.Counter);
        ProgramHandle till = await nodes[0].SpawnAsync(Sources.Till, new SpawnOptions { Name = "till", Node = "c" });
        ProgramHandle script = await nodes[0].SpawnAsync("input()", new SpawnOptions { Node = "c" });
        (Task<string> printed, Task<ProgramExit> lost) = (till.OutputAsync(), script.WaitForExitAsync());
        await till.WriteLineAsync("1");
        using var done = new CancellationTokenSource();
        Task load = Task.Run(async () =>
        {
            for (int count = 1; !done.IsCancellationRequested; count++)
                Assert.Equal(count, await counter.Call<int>("add", 1));
        });
        await counter.StartAsync();

        await counter.MoveAsync("b");
        Assert.Equal("b", (await counter.DescribeAsync()).Node);
        await nodes[0].Cluster.DrainAsync("b");
        await TestNode.Until(counter, described => described.Node is "a" or "c");
        await Assert.ThrowsAsync<NodeUnavailableException>(() => counter.MoveAsync("b"));
        await counter.MoveAsync("c");
        Address failed = Akka.Cluster.Cluster.Get(nodes[2].System).SelfAddress;
        await nodes[2].CrashAsync();
        Akka.Cluster.Cluster.Get(nodes[0].System).Down(failed);

        await Task.WhenAll(till.WriteLineAsync("2"), till.WriteLineAsync(""));
        await done.CancelAsync();
        await load;
        Assert.Equal("1\n3\ndone\n", await printed);
        Assert.Equal(ProgramStatus.Lost, (await lost).Status);
        string[] timeline =
        [
            .. (await till.OpenHistoryAsync())
                .GetTimeline()
                .Where(entry => entry.Kind != TimelineEntryKind.TopLevel)
                .Select(entry => $"{entry.Name} {entry.Node ?? entry.Result}"),
        ];
        Assert.Equal(["input ", "input 2", "recovered a", "input 1"], timeline);
        await counter.Call("add", 0);
        string[] moves =
        [
            .. (await counter.OpenHistoryAsync())
                .GetTimeline()
                .Where(entry => entry.Kind == TimelineEntryKind.Move)
                .Select(entry => $"{entry.Name} {entry.Node}"),
        ];
        Assert.Equal(["recovered a", "moved c"], moves[..2]);
    }

    [Fact]
    public async Task An_unreachable_node_delays_only_its_own_programs()
    {
        TestNode[] nodes = await FormClusterAsync("a", "b");
        await nodes[0].DeployAsync("counter", Sources.Counter);
        await Task.WhenAll(
            Enumerable.Range(0, 20).Select(key => nodes[0].Client.GetProgram("counter", $"{key}").StartAsync())
        );
        List<ProgramDescription> healthy = await nodes[0]
            .Client.ListProgramsAsync()
            .Where(program => program.Node == "a")
            .ToListAsync();
        foreach (ProgramDescription program in healthy.Skip(1))
            await nodes[0].Client.GetProgram(program.Id).DeleteAsync();

        // Its actors stop replying, while the cluster keeps it as a member.
        nodes[1].System.Stop(await nodes[1].System.ActorSelection("/user/iridium/node").ResolveOne(TestNode.Patience));

        Assert.True(healthy.Count > 1);
        foreach (ProgramDescription program in healthy)
            Assert.Equal(1, await nodes[0].Client.GetProgram(program.Id).Call<int>("add", 1));
    }
}
