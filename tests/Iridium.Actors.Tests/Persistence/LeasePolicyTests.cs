using Akka.Actor;
using Iridium.Actors.Cluster;
using Iridium.Actors.Persistence;
using Iridium.Actors.Protocol;

namespace Iridium.Actors.Tests.Persistence;

public sealed class LeasePolicyTests
{
    private static readonly ClusterView Alone = new(PeerAt(1, port: 1));

    private static readonly NodeRecord Other = new(2, "node2", AddressOf(2), "elsewhere/1/1");

    private static readonly NodeRecord Expired = Other with { Age = LeasePolicy.Duration + TimeSpan.FromSeconds(1) };

    [Fact]
    public void A_member_is_alive_even_if_its_lease_has_expired()
    {
        Assert.False(LeasePolicy.IsDead(Expired, With(PeerAt(2, port: 2) with { IsReachable = false })));
        Assert.False(LeasePolicy.IsDead(Expired, Alone with { MemberAddresses = [AddressOf(2)] }));
    }

    [Fact]
    public void Another_node_is_dead_when_its_lease_expires_or_it_is_removed_or_replaced()
    {
        Assert.False(LeasePolicy.IsDead(Other, Alone));
        Assert.True(LeasePolicy.IsDead(Expired, Alone));
        Assert.True(LeasePolicy.IsDead(Other, Alone with { Removed = [2] }));
        Assert.False(LeasePolicy.IsDead(Other, With(PeerAt(3, port: 2))));
        Assert.True(LeasePolicy.IsDead(Other with { Age = 3 * LeasePolicy.RenewInterval }, With(PeerAt(3, port: 2))));
    }

    [Fact]
    public void Nodes_without_remoting_do_not_replace_each_other()
    {
        var local = new Address("akka", "test");

        Assert.False(
            LeasePolicy.IsDead(
                Other with
                {
                    Address = local.ToString(),
                    Age = 3 * LeasePolicy.RenewInterval,
                },
                new ClusterView(Alone.Self with { Address = local })
            )
        );
    }

    [Fact]
    public void A_node_on_this_machine_is_dead_when_its_process_has_exited()
    {
        string machine = LocalProcesses.Current[..LocalProcesses.Current.LastIndexOf('/')];

        Assert.False(LocalProcesses.HasExited(LocalProcesses.Current));
        Assert.True(LocalProcesses.HasExited($"{machine}/{int.MaxValue}"));
        Assert.False(LocalProcesses.HasExited($"elsewhere/1/{int.MaxValue}"));
        Assert.True(LeasePolicy.IsDead(Other with { HasExited = true }, Alone));
    }

    [Fact]
    public void A_store_is_free_unless_only_nodes_out_of_reach_hold_it()
    {
        Assert.Null(LeasePolicy.FindRival([], Alone));
        Assert.Null(LeasePolicy.FindRival([Expired], Alone));
        Assert.Null(LeasePolicy.FindRival([Other], With(PeerAt(2, port: 2))));
        Assert.Null(LeasePolicy.FindRival([Other], Alone with { MemberAddresses = [AddressOf(2)] }));
        Assert.Equal(Other, LeasePolicy.FindRival([Other], Alone));
        Assert.Equal(Other, LeasePolicy.FindRival([Other], With(PeerAt(2, port: 2) with { IsReachable = false })));
    }

    private static string AddressOf(int port) => $"akka.tcp://test@127.0.0.1:{port}";

    private static Peer PeerAt(long id, int port) =>
        new(new NodeProfile(id, $"node{id}", []), Address.Parse(AddressOf(port)), ActorRefs.Nobody);

    private static ClusterView With(Peer peer) =>
        Alone with
        {
            Nodes = [Alone.Self, peer],
            MemberAddresses = [peer.Address.ToString()],
        };
}
