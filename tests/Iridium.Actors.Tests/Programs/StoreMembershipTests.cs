using System.Net;
using System.Net.Sockets;
using Iridium.Actors.Persistence;
using Iridium.Actors.Protocol;

namespace Iridium.Actors.Tests.Programs;

/// <summary>Clusters that form through their store, and nodes whose store is another.</summary>
public sealed class StoreMembershipTests
{
    private static readonly NodeRecord Self = new(1, "self", "akka.tcp://test@host1:1", "machine1/1");

    [Theory]
    [InlineData(1, 60, false, "Join")]
    [InlineData(600, 0, false, "Join")]
    [InlineData(10, 60, true, "Join")]
    [InlineData(10, 60, false, "Found")]
    public void A_cluster_is_founded_only_if_the_members_stay_silent_while_the_store_is_up(
        int age,
        int observed,
        bool listens,
        string expected
    )
    {
        var member = new MemberRecord(
            new NodeRecord(2, "other", "akka.tcp://test@host2:1", "machine2/1") { Age = TimeSpan.FromSeconds(age) },
            true,
            null
        );
        MemberDecision decision = MembershipPolicy.Decide(
            new MemberSituation(Self, false)
            {
                Observed = TimeSpan.FromSeconds(observed),
                Listening = listens ? [2] : [],
            },
            [member]
        );
        Assert.Equal((expected, expected == "Found" ? 1 : 0), ($"{decision.Action}", decision.Evicted.Count));
    }

    /// <summary>The node is alone on its side. Each number is the age of another member's heartbeat.</summary>
    [Theory]
    [InlineData(new[] { 1, 1 }, true, "Wait")]
    [InlineData(new[] { 1, 1 }, false, "Stay")]
    [InlineData(new[] { 1, 10 }, true, "Stay")]
    [InlineData(new[] { 1 }, true, "Stay")]
    public void A_minority_lets_a_majority_that_reaches_the_store_decide_first(int[] ages, bool givesWay, string action)
    {
        NodeRecord[] others =
        [
            .. ages.Select(
                (age, index) =>
                    new NodeRecord(2 + index, "other", $"host{index}", "") { Age = TimeSpan.FromSeconds(age) }
            ),
        ];
        MemberRecord[] rows = [.. others.Append(Self).Select(node => new MemberRecord(node, true, null))];
        HashSet<string> unreachable = [.. others.Select(node => node.Address)];

        MemberDecision decision = MembershipPolicy.DecidePartition(Self.Id, unreachable, givesWay, rows);

        Assert.Equal(action, $"{decision.Action}");
        Assert.Equal(action == "Stay" ? others.Select(node => node.Id) : [], decision.Evicted);
    }

    [Fact]
    public void An_evicted_member_stops() =>
        Assert.Equal(MemberAction.Stop, MembershipPolicy.Decide(new MemberSituation(Self, true), []).Action);

    /// <summary>
    /// Each letter is a node's store, the oldest first; it is uppercase if the store has deployments. The oldest hosts
    /// programs.
    /// </summary>
    [Theory]
    [InlineData("ab", "a")]
    [InlineData("aB", "b")]
    [InlineData("ABB", "b")]
    [InlineData("Abb", "a")]
    [InlineData("aaB", "a")]
    public void The_store_in_use_loses_only_to_one_that_is_better(string stores, string expected) =>
        Assert.Equal(
            expected,
            StoreElection
                .Elect(
                    stores.Select(
                        (store, index) =>
                            new NodeProfile(index, "n", [])
                            {
                                StoreId = $"{char.ToLowerInvariant(store)}",
                                StoreHasDeployments = char.IsUpper(store),
                                AcceptsNamedPrograms = index == 0,
                            }
                    )
                )[0]
                .StoreId
        );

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

        // Unlike an eviction, this statement takes no advisory lock and can precede the node's admission, so a
        // heartbeat can restore the row.
        await TestNode.Until(() =>
        {
            store.Execute("DELETE FROM iridium_member WHERE alias = 'c'");
            return Akka.Cluster.Cluster.Get(nodes[2].System).IsTerminated;
        });

        await Task.WhenAll(nodes.Select(node => node.DisposeAsync().AsTask()));
        Assert.Equal(0, store.Count("iridium_member"));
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

        store.Execute("DELETE FROM iridium_member WHERE alias = 'silent'");

        await node.Cluster.WaitUntilReadyAsync(patience.Token);
    }

    [Fact]
    [Trait("Category", "Long")]
    public async Task A_member_becomes_ready_although_its_first_start_of_sharding_timed_out()
    {
        using var store = new TestStore();
        await using TestNode node = await TestNode.StartAsync(
            store.Location,
            "a",
            hocon: """
            akka.actor.creation-timeout = 5s
            akka.cluster.sharding.use-dispatcher = busy
            busy { type = ForkJoinDispatcher, dedicated-thread-pool.thread-count = 1 }
            """
        );
        var released = new TaskCompletionSource();
        node.System.Dispatchers.Lookup("busy").Schedule(() => released.Task.Wait());
        await node.Cluster.StartClusterAsync();
        await TestNode.Until(() => node.Log.Any(line => line.Contains("Starting Akka.Cluster.Sharding")));

        released.SetResult();

        await node.Cluster.WaitUntilReadyAsync().WaitAsync(TestNode.Patience);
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

        await TestNode.Until(() => store.Count("iridium_member WHERE is_admitted = 1") == 2);
        Assert.Equal(1, await second.Client.GetProgram("counter").Call<int>("add", 1));
        Assert.All([first, second], node => Assert.Equal(2, node.Services.Membership.View.Nodes.Length));
    }

    [Fact]
    [Trait("Category", "Long")]
    public async Task An_oldest_member_with_the_wrong_store_yields_and_applies_the_limits_of_the_cluster()
    {
        using TestStore store = new(),
            other = new();
        await using TestNode wrong = await TestNode.StartAsync(other.Location, "wrong"),
            right = await TestNode.StartAsync(store.Location, "right");
        await right.DeployAsync("counter", Sources.Counter, tenant: "acme");
        await TestNode.JoinAsync(wrong, right);
        await TestNode.Until(() => right.Services.Session.HasLease && wrong.Services.Session.Store is null);
        IProgramHandle counter = wrong.Client.ForTenant("acme").GetProgram("counter");
        Assert.Equal(1, await counter.Call<int>("add", 1));

        await right.Tenants.SuspendAsync("acme");

        await Assert.ThrowsAsync<TenantSuspendedException>(() => counter.Call("add", 1));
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
        long now = (DateTimeOffset.UtcNow - DateTimeOffset.UnixEpoch).Ticks;
        store.Execute(
            $"""
            INSERT INTO iridium_member (id, alias, address, process, renewed_at, is_admitted)
            VALUES (2, 'silent', 'akka.tcp://test@{member}', 'elsewhere', {now}, 1)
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
