using System.Net;
using Akka.Actor;
using Akka.Remote.Transport;
using Iridium.Actors;
using Iridium.Actors.Engine.Membership;
using Iridium.Actors.Engine.Protocol;

namespace Iridium.MultiNode.Specs;

/// <summary>Membership between several actor systems in one process, over real sockets.</summary>
[Trait("Category", "Core")]
public sealed class MembershipSpec : MultiNodeSpec
{
    [Fact]
    public async Task Members_exchange_their_profiles_although_messages_are_lost()
    {
        await using MemberNode one = new("one"),
            two = new("two");
        await MemberNode.FormAsync(one, two);
        Assert.Equal(["one", "two"], two.View.Nodes.Select(node => node.Profile.Alias));
        Assert.Equal(["host.two"], one.View.Find("two")!.Profile.HostFunctions.ToArray());
        Assert.Equal(two.Address, one.View.Find("two")!.Address);
        Assert.True(one.View is { IsMember: true, IsComplete: true, Members.Length: 2 });
        Assert.Equal(["one", "two"], one.View.Descriptions.Select(member => member.Alias).Order());

        await two.System.ThrottleAsync(one.System, Blackhole.Instance);
        two.Membership.UpdateProfile(profile => profile with { StoreId = "a" });
        two.Membership.UpdateProfile(profile => profile with { AcceptsNamedPrograms = true });
        Assert.True(two.View.Find("two")!.Profile is { StoreId: "a", Revision: 2 });
        await two.System.ThrottleAsync(one.System, Unthrottled.Instance);
        await one.WaitForViewAsync(view => view.Find("two")!.Profile is { StoreId: "a", AcceptsNamedPrograms: true });

        await CoordinatedShutdown.Get(two.System).Run(CoordinatedShutdown.ClusterLeavingReason.Instance);
        MemberChanged removal = await one.NextEventAsync<MemberChanged>(changed => changed.Status == "Removed");
        Assert.Equal((MemberChange.Left, "two"), (removal.Change, removal.Alias));
        Assert.Equal(["one"], one.View.Nodes.Select(node => node.Profile.Alias));
    }

    [Fact]
    public async Task Of_two_members_with_one_alias_the_younger_yields_until_the_older_leaves()
    {
        await using MemberNode one = new("twin"),
            two = new("twin");
        Assert.False((await one.Membership.StartClusterAsync()).WasMember);
        Assert.True((await one.Membership.StartClusterAsync()).WasMember);
        var rejected = await Assert.ThrowsAsync<JoinFailedException>(() =>
            two.Membership.JoinAsync("127.0.0.1", one.Address.Port!.Value)
        );
        Assert.Equal((JoinFailure.AliasTaken, $"{one.Address}"), (rejected.Reason, rejected.Detail));

        // Seed nodes join without the handshake.
        Akka.Cluster.Cluster.Get(two.System).Join(one.Address);
        var taken = new AliasTaken("twin", $"{one.Address}");
        Assert.Equal(taken, await two.NextEventAsync<AliasTaken>());
        Assert.Equal((null, taken.Holder), (one.View.AliasHolder, two.View.AliasHolder));
        Assert.Equal(taken, await two.Membership.Events.SubscribeAsync(default).FirstAsync());

        await CoordinatedShutdown.Get(one.System).Run(CoordinatedShutdown.ClusterLeavingReason.Instance);
        await two.WaitForViewAsync(view => view.AliasHolder is null);
    }

    /// <summary>The nodes call themselves 127.0.0.1, and ignore messages for any other name.</summary>
    [Trait("Category", "Long")]
    [Fact]
    public async Task A_node_is_found_by_any_name_of_its_machine()
    {
        await using var one = new MemberNode("one");
        await one.Membership.StartClusterAsync();
        foreach (string name in new[] { "localhost", "::1", Dns.GetHostName() })
        {
            await using var other = new MemberNode($"by-{name.Trim(':')}");
            Assert.Equal(
                new JoinResult($"{one.Address}", WasMember: false),
                await other.Membership.JoinAsync(name, one.Address.Port!.Value)
            );
            Assert.Equal(
                JoinFailure.AlreadyMember,
                await FailureOf(other.Membership.JoinAsync(name, one.Address.Port!.Value))
            );
        }
    }

    [Trait("Category", "Long")]
    [Fact]
    public async Task A_join_that_failed_says_why_and_can_be_repeated()
    {
        await using MemberNode one = new("one"),
            two = new("two");
        int port = one.Address.Port!.Value;
        Assert.Equal(JoinFailure.InvalidEndpoint, await FailureOf(two.Membership.JoinAsync("127.0.0.1", 70_000)));
        Assert.Equal(
            JoinFailure.InvalidEndpoint,
            await FailureOf(two.Membership.JoinAsync("localhost", two.Address.Port!.Value))
        );
        Assert.Equal(JoinFailure.CannotConnect, await FailureOf(two.Membership.JoinAsync("127.0.0.1", 1)));
        Assert.Equal(JoinFailure.NoCluster, await FailureOf(two.Membership.JoinAsync("127.0.0.1", port)));
        await MemberNode.FormAsync(one, two);
    }

    [Fact]
    public async Task Without_clustering_a_node_has_a_view_of_itself_and_reports_its_conditions()
    {
        using var system = ActorSystem.Create("shop", "akka.stdout-loglevel = OFF, akka.loglevel = OFF");
        var membership = new ClusterMembership(system, new NodeOptions(), []);
        Assert.Equal(("shop", false), (Assert.Single(membership.View.Nodes).Profile.Alias, membership.HasClustering));
        Assert.Empty(membership.View.Descriptions);
        Assert.Equal(JoinFailure.NoEndpoint, await FailureOf(membership.StartClusterAsync()));

        membership.SetStoreProblem("full");
        IAsyncEnumerable<NodeEvent> early = membership.Events.SubscribeAsync(default),
            slow = membership.Events.SubscribeAsync(default);
        membership.SetStoreProblem("full");
        membership.SetStoreProblem("gone");
        Assert.Equal([new StoreUnavailable("full"), new StoreUnavailable("gone")], await early.Take(2).ToListAsync());
        for (int number = 0; number < 1000; number++)
            membership.SetStoreProblem($"{number}");
        membership.SetStoreProblem(null);
        IAsyncEnumerable<NodeEvent> late = membership.Events.SubscribeAsync(default);
        await system.Terminate();
        Assert.Equal(new StoreUnavailable("0"), await slow.FirstAsync());
        Assert.Empty(await late.ToListAsync());
    }

    private static async Task<JoinFailure> FailureOf(Task join) =>
        (await Assert.ThrowsAsync<JoinFailedException>(() => join)).Reason;
}
