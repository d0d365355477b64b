using System.Net;
using Akka.Actor;
using Akka.Cluster;
using Iridium.Actors.Engine.Membership;
using Iridium.Actors.Engine.Protocol;

namespace Iridium.Actors.Tests.Membership;

[Trait("Category", "Core")]
public sealed class JoinPolicyTests
{
    private static readonly KnownMember[] Members =
    [
        Member("node1", 1) with
        {
            IsSelf = true,
        },
        Member("node2", 2),
        Member("gone", 3) with
        {
            IsReachable = false,
        },
        Member("going", 4) with
        {
            Status = MemberStatus.Exiting,
        },
        Member(null, 5),
    ];

    [Theory]
    [InlineData("node9", null)]
    [InlineData("gone", null)]
    [InlineData("going", null)]
    [InlineData("node2", JoinFailure.AliasTaken)]
    [InlineData("node1", JoinFailure.AliasTaken)]
    [InlineData("", JoinFailure.InvalidAlias)]
    [InlineData("no de", JoinFailure.InvalidAlias)]
    internal void A_node_may_join_unless_an_available_member_has_its_alias(string alias, JoinFailure? rejection) =>
        Assert.Equal(rejection, Check(alias)?.Reason);

    [Fact]
    public void A_rejection_names_the_node_that_has_the_alias() =>
        Assert.Equal("akka.tcp://iridium@h:2", Check("node2")?.Detail);

    [Fact]
    public void A_node_that_restarted_at_its_address_keeps_its_alias() => Assert.Null(Check("node2", from: 2));

    [Fact]
    public void A_node_without_a_cluster_or_that_is_leaving_rejects_joins()
    {
        Assert.Equal(JoinFailure.NoCluster, JoinPolicy.Check("node9", At(9), "node1", [], false)?.Reason);
        Assert.Equal(JoinFailure.Leaving, JoinPolicy.Check("node9", At(9), "node1", Members, true)?.Reason);
    }

    /// <summary>
    /// A node accepts only messages for its configured host name, so the most likely name is tried first.
    /// </summary>
    [Theory]
    [InlineData("localhost", "127.0.0.1", "[::1] localhost box", "127.0.0.1 [::1] localhost box")]
    [InlineData("::1", "::1", "127.0.0.1 localhost box", "[::1] 127.0.0.1 localhost box")]
    [InlineData("db7", "10.0.0.7", "db7.example", "db7 10.0.0.7 db7.example")]
    [InlineData("10.0.0.7", "10.0.0.7", "db7.example", "10.0.0.7 db7.example")]
    public void All_possible_host_names_of_a_peer_are_tried(string typed, string address, string names, string order) =>
        Assert.Equal(order.Split(' '), PeerHosts.Order(typed, [IPAddress.Parse(address)], names.Split(' ')));

    private static HelloRejected? Check(string alias, int from = 9) =>
        JoinPolicy.Check(alias, At(from), "node1", Members, isLeaving: false);

    private static KnownMember Member(string? alias, int port) =>
        new(alias, At(port), MemberStatus.Up, IsReachable: true, IsSelf: false, Age: port);

    private static Address At(int port) => new("akka.tcp", "iridium", "h", port);
}
