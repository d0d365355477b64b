using Akka.Actor;
using Akka.Cluster;
using Akka.Configuration;
using Iridium.Node.Endpoints;

namespace Iridium.Node.Tests.Endpoints;

/// <summary>What a node tells those who follow its cluster.</summary>
public sealed class ClusterTailTests
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(60);

    [Fact]
    public async Task A_node_that_ends_tells_of_its_own_end_and_not_that_the_others_are_gone()
    {
        using ActorSystem stays = Start(), goes = Start();
        await Cluster.Get(stays).JoinAsync(Cluster.Get(stays).SelfAddress).WaitAsync(Timeout);
        List<PbmReply.Change> reported = [];
        Task tail = ClusterTail.Run(goes, change =>
        {
            lock (reported) reported.Add((PbmReply.Change)change);
            return Task.CompletedTask;
        }, CancellationToken.None);
        await Cluster.Get(goes).JoinAsync(Cluster.Get(stays).SelfAddress).WaitAsync(Timeout);

        await goes.Terminate().WaitAsync(Timeout);
        await tail.WaitAsync(Timeout);

        string own = Cluster.Get(goes).SelfAddress.ToString(), other = Cluster.Get(stays).SelfAddress.ToString();
        Assert.Contains(reported, change => change.Address == other && change.What == "up");
        Assert.Equal([own], reported.Where(change => change.What == "removed").Select(change => change.Address));
        await stays.Terminate().WaitAsync(Timeout);
    }

    private static ActorSystem Start() => ActorSystem.Create("tail", ConfigurationFactory.ParseString("""
        akka { loglevel = WARNING, stdout-loglevel = OFF, loggers = [], actor.provider = cluster }
        akka.cluster { gossip-interval = 200ms, leader-actions-interval = 200ms }
        akka.cluster.failure-detector.acceptable-heartbeat-pause = 60s
        akka.coordinated-shutdown { default-phase-timeout = 60s, phases.cluster-exiting.timeout = 60s }
        akka.remote.dot-netty.tcp { hostname = "127.0.0.1", port = 0 }
        """));
}
