using System.Collections.Concurrent;
using Iridium.Actors;

namespace Iridium.MultiNode.Specs;

/// <summary>Replicas that share a store, and cannot reach each other.</summary>
public sealed class StandbySpec : MultiNodeSpec
{
    private const string Handler = """
        from iridium import on
        from mail import send

        @on("order.placed", per="subject", serial=True)
        def confirm(event):
            send(f"{event.subject} {event.data}")
        """;

    private readonly ConcurrentQueue<string> _mails = [];

    [Fact]
    [Trait("Category", "Core")]
    public async Task A_second_replica_is_ready_serves_through_the_store_and_takes_over()
    {
        TestNode first = await StartReplicaAsync(),
            second = await StartReplicaAsync();
        Assert.Equal((false, true), (first.Cluster.Status.IsStandby, second.Cluster.Status.IsStandby));
        Assert.Null(second.Cluster.Status.Warning);

        ProgramHandle counter = await second.DeployAsync("counter", Sources.Counter);
        await second.DeployAsync("orders", Handler);
        await Task.WhenAll(Enumerable.Range(1, 10).Select(number => counter.SendAsync("add", [number])));
        await second.Client.PublishAsync(new IridiumEvent("order.placed", 1) { Subject = "ada" });

        Assert.Equal(56, await counter.Call<int>("add", 1));
        Assert.Equal(56, await counter.QueryAsync<int>("total"));
        await TestNode.Until(() => _mails.Contains("ada 1"));
        Assert.Equal(0, Store.Count($"iridium_program WHERE owner = {second.Services.Id}"));

        await first.DisposeAsync();

        Assert.Equal(57, await counter.Call<int>("add", 1));
        Assert.False(second.Cluster.Status.IsStandby);
    }

    [Fact]
    public async Task A_standby_answers_asks_itself_and_logs_those_that_follow_an_erasure()
    {
        TestNode first = await StartReplicaAsync(),
            second = await StartReplicaAsync();
        Assert.Empty((await AskAsync()).Answers);

        await first.DeployAsync("rule", "import iridium\n@iridium.hook('check')\ndef check(request): return 7");
        await first.Client.EraseSubjectAsync("ada");

        await TestNode.Until(async () => await AskAsync() is { Answers: [{ Value: 7 }] });
        await TestNode.Until(async () => (await AskAsync()).Answers.Count == 1 && Store.Count("iridium_run") > 0);
        Assert.Equal(0, Store.Count("iridium_program"));

        Task<HookResult<int>> AskAsync() => second.Client.AskAsync<int>("check", 1, "ada", TimeSpan.FromSeconds(30));
    }

    [Fact]
    public async Task Calls_and_events_keep_their_order_and_run_once_when_the_running_replica_crashes()
    {
        TestNode first = await StartReplicaAsync(),
            second = await StartReplicaAsync(),
            third = await StartReplicaAsync();
        ProgramHandle counter = await second.DeployAsync("counter", Sources.Counter);
        await second.DeployAsync("orders", Handler);
        await counter.Call("add", 0);
        Task<int>[] calls = [.. Enumerable.Range(0, 50).Select(_ => counter.Call<int>("add", 1))];
        await calls[0];

        await first.CrashAsync();
        for (int order = 1; order <= 3; order++)
            await third.Client.PublishAsync(new IridiumEvent("order.placed", order) { Subject = "ada" });

        Assert.Equal(Enumerable.Range(1, 50), await Task.WhenAll(calls));
        await TestNode.Until(() => _mails.Count >= 3);
        Assert.Equal(["ada 1", "ada 2", "ada 3"], _mails);
        Assert.Single([second, third], node => node.Cluster.Status is { IsStandby: true, IsReady: true });
        await TestNode.Until(() => Store.Count("iridium_message") == 0);
    }

    [Fact]
    public async Task What_a_standby_changes_has_reached_the_active_programs_when_it_returns()
    {
        TestNode first = await StartReplicaAsync(),
            second = await StartReplicaAsync();
        ProgramHandle active = await first.DeployAsync("counter", Sources.Counter);
        ProgramHandle relayed = second.Client.GetProgram("counter");
        await active.Call("add", 1);

        await second.DeployAsync("counter", Sources.Counter.Replace("+= number", "+= 10 * number"));
        Assert.Equal(11, await active.Call<int>("add", 1));
        ProgramDescription description = await relayed.DescribeAsync();
        Assert.Equal((ProgramStatus.Idle, 2, "local"), (description.Status, description.Version, description.Node));

        await second.Client.GetDeploymentHandle("counter").SetStateAsync(DeploymentState.Paused);
        await Assert.ThrowsAsync<ProgramSuspendedException>(() => active.Call("add", 1));
        await second.Client.GetDeploymentHandle("counter").SetStateAsync(DeploymentState.Active);

        await relayed.DeleteAsync();
        await Assert.ThrowsAsync<ProgramNotFoundException>(() => active.QueryAsync<int>("total"));
    }

    [Fact]
    public async Task A_standby_answers_a_query_and_carries_values_of_any_size()
    {
        await StartReplicaAsync();
        TestNode second = await StartReplicaAsync();
        ProgramHandle counter = await second.DeployAsync("counter", Sources.Counter);
        string large = new('x', 900_000);

        string[] echoes = await Task.WhenAll(Enumerable.Range(0, 12).Select(_ => counter.Call<string>("echo", large)));
        await counter.Call("add", 7);

        Assert.All(echoes, echo => Assert.Equal(large, echo));
        Assert.Equal(7, await counter.QueryAsync<int>("total"));
    }

    [Fact]
    public async Task A_large_result_reaches_a_standby_from_each_member_of_a_cluster()
    {
        TestNode[] members = await FormClusterAsync("a", "b");
        TestNode standby = await StartReplicaAsync();
        await standby.DeployAsync("counter", Sources.Counter);
        string large = new('x', 300_000);

        // A request goes to the node that its name chooses, so one of the two placements makes that pass it on.
        foreach (string member in (string[])["a", "b"])
        {
            await members[0].Client.GetProgram("counter").StartAsync();
            await members[0].Client.GetProgram("counter").MoveAsync(member);
            Assert.Equal(large, await standby.Client.GetProgram("counter").Call<string>("echo", large));
        }
    }

    [Fact]
    public async Task A_standby_shares_the_rate_limits_of_the_replica_that_runs_the_programs()
    {
        TestNode first = await StartReplicaAsync(),
            second = await StartReplicaAsync();
        await first.Client.RateLimits.SetAsync("crm", tenant: null, new RateLimit { Concurrency = 1 });
        long? ticket = null;

        await TestNode.Until(async () => (ticket = await AskAsync(second)) is not null);
        Assert.Null(await AskAsync(first));
        second.Services.Permits.Return(ticket!.Value);

        await TestNode.Until(async () => await AskAsync(first) is not null);

        static Task<long?> AskAsync(TestNode node) =>
            node.Services.Permits.AskAsync("crm", "default", isWoken: false, isTransient: true, default);
    }

    [Fact]
    public async Task A_replica_that_has_lost_its_lease_to_a_standby_becomes_one()
    {
        TestNode first = await StartReplicaAsync(),
            second = await StartReplicaAsync();
        ProgramHandle counter = await first.DeployAsync("counter", Sources.Counter);
        await counter.Call("add", 1);

        // This is what a standby writes when the lease has lapsed.
        long id = first.Services.Id;
        Store.Execute($"UPDATE iridium_node SET is_revoked = (id = {id}), has_crashed = (id = {id})");
        await TestNode.Until(() => first.Cluster.Status.IsStandby && second.Services.Session.HasLease);

        Assert.Equal(0, Store.Count("iridium_node WHERE has_crashed"));
        Assert.Equal(2, await counter.Call<int>("add", 1));
    }

    [Fact]
    public async Task An_event_for_a_new_host_function_waits_for_the_replica_that_has_it()
    {
        TestNode blue = await StartReplicaAsync(),
            green = await StartReplicaAsync(host => host.Add("sms.send", (string text) => _mails.Enqueue(text)));
        await green.DeployAsync("orders", Handler);
        await green.Client.PublishAsync(new IridiumEvent("order.placed", 1) { Subject = "ada" });
        await TestNode.Until(() => _mails.Count == 1);

        await green.DeployAsync("orders", Handler.Replace("from mail", "from sms"));
        foreach (string buyer in (string[])["ada", "bob"])
            await green.Client.PublishAsync(new IridiumEvent("order.placed", 2) { Subject = buyer });
        await TestNode.Until(() => Store.Count("iridium_inbox WHERE state = 'postponed'") == 2);
        await blue.DisposeAsync();

        await TestNode.Until(() => _mails.Count == 3);
        Assert.Equal(["ada 1", "ada 2", "bob 2"], _mails.Order());
    }

    [Fact]
    public async Task A_replica_that_was_configured_to_join_is_degraded_and_says_why()
    {
        TestNode first = await StartReplicaAsync();
        TestNode second = await TestNode.StartAsync(Store.Location, "b", extend: akka => akka.WithStoreMembership());
        Nodes.Add(second);

        await second.Cluster.WaitUntilReadyAsync().WaitAsync(Patience);

        Assert.StartsWith(
            "The node is a standby, because it has not joined its cluster. The member local is at akka://test",
            second.Cluster.Status.Warning
        );
        Assert.Equal(1, await (await second.DeployAsync("counter", Sources.Counter)).Call<int>("add", 1));
        await first.DisposeAsync();
        await TestNode.Until(() => second.Cluster.Status is { IsReady: true, IsStandby: false, Warning: null });
        Assert.True(second.Services.Membership.View.IsMember);
    }

    /// <summary>Starts an application without remoting, and waits until it is ready.</summary>
    private async Task<TestNode> StartReplicaAsync(Action<Palladium.HostFunctions>? add = null)
    {
        TestNode node = await TestNode.StartAsync(Store.Location, build: iridium => iridium.AddHostFunctions(host =>
            {
                host.Add("mail.send", (string text) => _mails.Enqueue(text));
                add?.Invoke(host);
            }));
        Nodes.Add(node);
        await node.Cluster.WaitUntilReadyAsync().WaitAsync(Patience);
        return node;
    }
}
