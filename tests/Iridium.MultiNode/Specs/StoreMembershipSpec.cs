using System.Net;
using System.Net.Sockets;
using Iridium.Actors;

namespace Iridium.MultiNode.Specs;

/// <summary>Clusters that form through their store, and nodes whose store is another.</summary>
[Trait("Category", "Core")]
public sealed class StoreMembershipSpec : MultiNodeSpec
{
    [Fact]
    public async Task Nodes_that_start_together_form_one_cluster()
    {
        using var store = new TestStore();
        TestNode[] nodes = await Task.WhenAll(
            "abc".Select(alias =>
                Task.Run(() =>
                    TestNode.StartAsync(store.Location, $"{alias}", extend: akka => akka.WithStoreMembership())
                )
            )
        );
        await TestNode.Until(() =>
            nodes.All(node => node.Cluster.Status.IsReady && node.Services.Membership.View.Nodes.Length == 3)
        );

        store.Execute("DELETE FROM iridium_node WHERE alias = 'b'");
        store.Execute("UPDATE iridium_node SET is_revoked = TRUE, is_removed = TRUE WHERE alias = 'c'");

        await nodes[2].System.WhenTerminated.WaitAsync(TestNode.Patience);
        // A missing row is written again, and never means removal.
        await TestNode.Until(() => nodes[..2].All(node => node.Services.Membership.View.Hosts.Count() == 2));
        await Task.WhenAll(nodes.Select(node => node.DisposeAsync().AsTask()));
        Assert.Equal(0, store.Count("iridium_node WHERE is_revoked = FALSE"));
    }

    [Fact]
    [Trait("Category", "Long")]
    public async Task A_node_does_not_spend_its_whole_join_timeout_on_a_member_that_goes_silent()
    {
        using var store = new TestStore();
        await IridiumStore.MigrateAsync(store.Location);
        using var silent = new TcpListener(IPAddress.Loopback, 0);
        silent.Start();
        await using TestNode node = await StartBehindMemberAsync(store, silent.LocalEndpoint);
        using var patience = new CancellationTokenSource(TestNode.Patience);
        using Socket probe = await silent.AcceptSocketAsync(patience.Token);
        using Socket attempt = await silent.AcceptSocketAsync(patience.Token);

        store.ExpireLeases();

        await node.Cluster.WaitUntilReadyAsync(patience.Token);
    }

    [Fact]
    [Trait("Category", "Long")]
    public async Task Members_stay_when_a_backup_from_before_their_start_is_restored()
    {
        using var store = new TestStore();
        await using (TestNode earlier = await TestNode.StartAsync(store.Location))
            await earlier.DeployAsync("counter", Sources.Counter);
        store.BackUp();
        await using TestNode first = await TestNode.StartAsync(store.Location, "a", extend: akka =>
            akka.WithStoreMembership()
        );
        await using TestNode second = await TestNode.StartAsync(store.Location, "b", extend: akka =>
            akka.WithStoreMembership()
        );
        await TestNode.Until(() => first.Cluster.Status.IsReady && second.Cluster.Status.IsReady);
        await first.Client.GetProgram("counter").Call("add", 100);

        store.Restore();

        await TestNode.Until(() => store.Count("iridium_node WHERE is_revoked = FALSE") == 2);
        Assert.Equal(1, await second.Client.GetProgram("counter").Call<int>("add", 1));
        Assert.All([first, second], node => Assert.Equal(2, node.Services.Membership.View.Nodes.Length));
    }

    [Fact]
    [Trait("Category", "Long")]
    public async Task The_founders_store_stays_the_clusters_after_the_founder_has_left()
    {
        using TestStore store = new(),
            other = new();
        await using TestNode founder = await TestNode.StartAsync(store.Location, "founder"),
            wrong = await TestNode.StartAsync(other.Location, "wrong"),
            later = await TestNode.StartAsync(store.Location, "later");
        await founder.DeployAsync("counter", Sources.Counter);
        await TestNode.JoinAsync(founder, wrong);

        await founder.DisposeAsync();
        await TestNode.Until(() => wrong.Services.Membership.View.Nodes.Length == 1);

        await Assert.ThrowsAsync<StoreUnavailableException>(() => wrong.Client.GetProgram("counter").Call("add", 1));
        await later.Cluster.JoinAsync("127.0.0.1", wrong.Port);
        Assert.Equal(1, await later.Client.GetProgram("counter").Call<int>("add", 1));
    }

    [Fact]
    public async Task Python_logging_reaches_the_log_once_and_at_a_limited_rate()
    {
        using var store = new TestStore();
        TestNode first = await TestNode.StartAsync(store.Location);
        await (
            await first.DeployAsync(
                "chatty",
                """
                import logging
                def say(count):
                    for number in range(count):
                        logging.getLogger("shop").warning("stock is %d", number)
                """
            )
        ).Call("say", 1);
        await first.CrashAsync();
        store.ExpireLeases();
        Assert.Equal(
            "Program chatty of tenant default, logger shop, trace none: stock is 0",
            Assert.Single(first.Log, line => line.Contains("stock", StringComparison.Ordinal))
        );

        await using TestNode second = await TestNode.StartAsync(store.Location);
        await second.Client.GetProgram("chatty").Call("say", 0);
        Assert.DoesNotContain(second.Log, line => line.Contains("stock", StringComparison.Ordinal));
        await second.Client.GetProgram("chatty").Call("say", 3000);
        Assert.Contains(second.Log, line => line.Contains("were left out", StringComparison.Ordinal));
    }

    /// <summary>Starts a node that finds a member in the store, and would wait an hour for it.</summary>
    private static Task<TestNode> StartBehindMemberAsync(TestStore store, EndPoint member)
    {
        string now = TestStore.Time(DateTimeOffset.UtcNow);
        store.Execute(
            $"""
            INSERT INTO iridium_node (id, alias, address, uid, registered_at, renewed_at, iridium_version, host_functions)
            VALUES (2, 'silent', 'akka.tcp://test@{member}', 2, {TestStore.Time(0)}, {now}, '', '')
            """
        );
        return TestNode.StartAsync(
            store.Location,
            "a",
            options => options.Node.JoinTimeout = TimeSpan.FromHours(1),
            hocon: "akka.remote { handshake-timeout = 1h, dot-netty.tcp.connection-timeout = 1h }",
            extend: akka => akka.WithStoreMembership()
        );
    }
}
