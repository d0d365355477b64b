using Akka.Actor;
using Akka.Cluster;
using Akka.Configuration;
using Iridium.AspNetCore.Routes;

namespace Iridium.AspNetCore.Tests.Routes;

public sealed class MemberEventsTests
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(60);

    [Fact]
    [Trait("Category", "Long")]
    public async Task A_node_that_shuts_down_reports_only_its_own_removal()
    {
        using ActorSystem stays = Start(),
            goes = Start();
        await Cluster.Get(stays).JoinAsync(Cluster.Get(stays).SelfAddress).WaitAsync(Timeout);
        Task<List<MemberEvent>> tail = MemberEvents
            .ReadAsync(Cluster.Get(goes), CancellationToken.None)
            .ToListAsync()
            .AsTask();
        await Cluster.Get(goes).JoinAsync(Cluster.Get(stays).SelfAddress).WaitAsync(Timeout);

        await goes.Terminate().WaitAsync(Timeout);
        List<MemberEvent> reported = await tail.WaitAsync(Timeout);

        string own = Cluster.Get(goes).SelfAddress.ToString(),
            other = Cluster.Get(stays).SelfAddress.ToString();
        Assert.Contains(reported, change => change.Address == other && change.Change == "up");
        Assert.Equal([own], reported.Where(change => change.Change == "removed").Select(change => change.Address));
        await stays.Terminate().WaitAsync(Timeout);
    }

    private static ActorSystem Start() =>
        ActorSystem.Create(
            "tail",
            ConfigurationFactory.ParseString(
                """
                akka { loglevel = WARNING, stdout-loglevel = OFF, loggers = [], actor.provider = cluster }
                akka.cluster { gossip-interval = 200ms, leader-actions-interval = 200ms }
                akka.cluster.failure-detector.acceptable-heartbeat-pause = 60s
                akka.coordinated-shutdown { default-phase-timeout = 60s, phases.cluster-exiting.timeout = 60s }
                akka.remote.dot-netty.tcp { hostname = "127.0.0.1", port = 0 }
                """
            )
        );
}
