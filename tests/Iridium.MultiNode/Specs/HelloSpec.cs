using Akka.Actor;
using Akka.TestKit;
using Iridium.Actors;
using Iridium.Actors.Engine.Membership;
using Iridium.Actors.Engine.Protocol;

namespace Iridium.MultiNode.Specs;

/// <summary>The tutorial's handshake. A probe on one node speaks for it, over Akka.Remote.</summary>
[Trait("Category", "Core")]
public sealed class HelloSpec : MultiNodeSpec
{
    [Fact]
    public async Task A_member_answers_Hello_with_a_HelloAck_that_introduces_it()
    {
        TestNode member = (await FormClusterAsync("member"))[0];
        TestNode joiner = await StartNodeAsync("joiner");

        TestProbe probe = SayHello(from: joiner, to: member);

        var ack = await probe.ExpectMsgAsync<HelloAck>(Patience);
        Assert.Equal("member", ack.Profile.Alias);
        Assert.Equal(ClusterOf(member).SelfUniqueAddress.Uid, ack.Uid);
        Assert.Equal(joiner.Services.Id, ack.AcknowledgedId);
    }

    [Fact]
    public async Task A_Hello_with_a_taken_alias_is_rejected_with_the_address_of_its_holder()
    {
        TestNode member = (await FormClusterAsync("twin"))[0];
        TestNode joiner = await StartNodeAsync("twin");

        TestProbe probe = SayHello(from: joiner, to: member);

        var expected = new HelloRejected(JoinFailure.AliasTaken, $"{ClusterOf(member).SelfAddress}");
        await probe.ExpectMsgAsync(expected, Patience);
    }

    private TestProbe SayHello(TestNode from, TestNode to)
    {
        TestProbe probe = CreateTestProbe(from.System);
        NodeProfile profile = from.Services.Membership.View.Self.Profile;
        var hello = new Hello(profile, ClusterOf(from).SelfUniqueAddress.Uid, IsJoining: true);
        from.System.ActorSelection(ClusterMembership.GuardianAt(ClusterOf(to).SelfAddress)).Tell(hello, probe);
        return probe;
    }
}
