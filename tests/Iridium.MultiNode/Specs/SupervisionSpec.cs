using Akka.Actor;
using Akka.TestKit;
using Iridium.Actors;

namespace Iridium.MultiNode.Specs;

/// <summary>Every VM has a <c>VmActor</c>, which its node's <c>NodeActor</c> supervises.</summary>
[Trait("Category", "Core")]
public sealed class SupervisionSpec : MultiNodeSpec
{
    [Fact]
    public async Task A_name_is_one_program_everywhere_and_every_vm_is_a_child_of_its_node_actor()
    {
        TestNode[] nodes = await FormClusterAsync("a", "b");
        await Task.WhenAll(nodes.Select(node => node.DeployAsync("raced", Sources.Counter)));
        await nodes[0].DeployAsync("counter", Sources.Counter);

        foreach (string name in new[] { "raced", "counter" })
        {
            int[] totals = await Task.WhenAll(
                from round in Enumerable.Range(0, 10)
                from node in nodes
                select node.Client.GetProgram(name).Call<int>("add", 1)
            );
            Assert.Equal(Enumerable.Range(1, 20), totals.Order());
        }
        await nodes[0].SpawnAsync("input()", new SpawnOptions { Node = "b" });
        await using InteractiveSession prompt = await nodes[0].Client.OpenSessionAsync();

        TestProbe probe = CreateTestProbe(nodes[0].System);
        foreach (TestNode node in nodes)
            nodes[0]
                .System.ActorSelection($"akka.tcp://test@127.0.0.1:{node.Port}/user/iridium/node/*")
                .Tell(new Identify(0), probe);
        string[] names =
        [
            .. (await probe.ReceiveNAsync(4, TestNode.Patience).ToListAsync()).Select(identity =>
                ((ActorIdentity)identity).Subject.Path.Name.Split('-', 3)[2]
            ),
        ];
        Assert.Equal(["a", "b", "counter", "raced"], names.Select(name => name.Split('.')[0]).Order());
    }

    [Fact]
    public async Task A_VmActor_that_fails_is_replaced_with_its_state_and_its_sibling_is_undisturbed()
    {
        TestNode[] nodes = await FormClusterAsync("caller", "host");
        ProgramHandle victim = await nodes[0].DeployAsync("victim", Sources.Counter);
        ProgramHandle sibling = await nodes[0].DeployAsync("sibling", Sources.Counter);
        await victim.StartAsync("host");
        await sibling.StartAsync("host");
        await victim.Call("add", 5);
        IActorRef victimActor = await VmActorOf(nodes[1], "victim");
        IActorRef siblingActor = await VmActorOf(nodes[1], "sibling");
        TestProbe probe = CreateTestProbe(nodes[1].System);
        await probe.WatchAsync(victimActor);

        victimActor.Tell(Kill.Instance);

        await probe.ExpectTerminatedAsync(victimActor, Patience);
        Assert.Equal(siblingActor, await VmActorOf(nodes[1], "sibling"));
        Assert.Equal(6, await victim.Call<int>("add", 1));
        Assert.NotEqual(victimActor, await VmActorOf(nodes[1], "victim"));
    }

    private static Task<IActorRef> VmActorOf(TestNode node, string program) =>
        node.System.ActorSelection($"/user/iridium/node/vm-*-{program}").ResolveOne(Patience);
}
