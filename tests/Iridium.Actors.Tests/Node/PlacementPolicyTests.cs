using Akka.Actor;
using Iridium.Actors.Engine.Membership;
using Iridium.Actors.Engine.Node;
using Iridium.Actors.Engine.Protocol;

namespace Iridium.Actors.Tests.Node;

public sealed class PlacementPolicyTests
{
    [Theory]
    [InlineData(false, false)]
    [InlineData(true, true)]
    public void A_move_fails_when_its_node_is_lost_and_other_requests_go_on(bool isReachable, bool isLeaving)
    {
        Peer self = NodeOf(1);
        Peer target = NodeOf(2) with { IsReachable = isReachable, IsLeaving = isLeaving };
        var view = new ClusterView(self) { Nodes = [self, target], Leases = [1, 2] };
        var needs = new PlacementPolicy.Needs(Obstacle: null, "node2", DedicatedPrograms: null);
        var id = new ProgramId("acme", "counter");

        Placement? move = PlacementPolicy.FindOtherNode(new Request(id, new MoveTo("node2")), needs, view);

        Assert.IsType<Failed>(Assert.IsType<Placement.Refuse>(move).Response);
        Assert.Null(PlacementPolicy.FindOtherNode(new Request(id, new Wake()), needs, view));
    }

    private static Peer NodeOf(int id) =>
        new(
            new NodeProfile(id, $"node{id}", []) { AcceptsNamedPrograms = true },
            new Address("akka.tcp", "test", "127.0.0.1", id)
        );
}
