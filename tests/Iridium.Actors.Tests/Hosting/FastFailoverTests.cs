using Akka.Actor;
using Akka.Cluster.Hosting;
using Akka.Configuration;
using Akka.Hosting;
using Akka.Remote.Hosting;
using Microsoft.Extensions.DependencyInjection;

namespace Iridium.Actors.Tests;

public sealed class FastFailoverTests
{
    /// <summary>
    /// The failure detector of these nodes waits ten minutes, so only the probe and the QuarantinedEvent can remove
    /// one.
    /// </summary>
    [Theory]
    [InlineData(0)]
    [InlineData(2)]
    public async Task A_dead_member_is_removed_without_the_failure_detector(int dead)
    {
        await using MemberNode one = new("one"),
            two = new("two"),
            three = new("three");
        MemberNode[] nodes = [one, two, three];
        await MemberNode.FormAsync(nodes);

        await nodes[dead].System.Terminate();

        foreach (MemberNode survivor in nodes.Where(node => node != nodes[dead]))
        {
            MemberChanged removed = await survivor.NextEventAsync<MemberChanged>(changed =>
                changed.Change == MemberChange.Removed
            );
            Assert.Equal(nodes[dead].Membership.Alias, removed.Alias);
            Assert.Equal(2, survivor.View.Nodes.Count(node => node.IsAvailable));
        }
    }

    [Trait("Category", "Long")]
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task The_settings_replace_the_defaults_but_not_the_applications_own(bool isFirst)
    {
        await using ServiceProvider services = new ServiceCollection()
            .AddAkka("shop", akka =>
            {
                if (isFirst)
                    akka.WithFastFailover();
                akka.AddHocon(
                        """
                        akka { loglevel = OFF, stdout-loglevel = OFF, cluster { gossip-interval = 3s, distributed-data.gossip-interval = 4s } }
                        """,
                        HoconAddMode.Prepend
                    )
                    .WithRemoting("127.0.0.1", 0)
                    .WithClustering();
                if (!isFirst)
                    akka.WithFastFailover();
            })
            .BuildServiceProvider();
        Config cluster = services.GetRequiredService<ActorSystem>().Settings.Config.GetConfig("akka.cluster");
        string[] keys =
        [
            "gossip-interval",
            "distributed-data.gossip-interval",
            "leader-actions-interval",
            "split-brain-resolver.stable-after",
            "sharding.retry-interval",
            "sharding.distributed-data.gossip-interval",
            "singleton.hand-over-retry-interval",
        ];
        Assert.Equal(
            ["3s", "4s", "200ms", "7s", "200ms", "500ms", "200ms"],
            keys.Select(key => cluster.GetString(key))
        );
    }
}
