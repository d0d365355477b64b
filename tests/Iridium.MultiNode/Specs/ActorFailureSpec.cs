using System.Collections.Concurrent;
using System.Reflection;
using Akka.Actor;
using Akka.Dispatch;
using Akka.Event;
using Iridium.Actors;
using Iridium.Actors.Engine.Membership;
using Iridium.Actors.Engine.Routing;
using Iridium.Node.Hosting;
using Iridium.Node.Options;
using Iridium.Runtime.Protocol;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Time.Testing;

namespace Iridium.MultiNode.Specs;

/// <summary>
/// An actor that throws is never resumed: another instance continues its work, or its node stops. Each case names the
/// type of the actor that throws.
/// </summary>
public sealed class ActorFailureSpec : MultiNodeSpec
{
    private const string Bug = "The spec has caused this bug.";

    private const string Shop = """
        from iridium import instance, on, send
        from mail import deliver, limited

        @on("order.placed", per="subject", serial=True)
        def confirm(event): deliver(str(event.data))

        def remind(): send(ring, after=3600)

        def ring(): deliver("ring")

        def pass_limit(): return limited()

        def count():
            for number in (1, 2, 3):
                send(instance("counter", "a").add, number)
        """;

    /// <summary>These serve one request: a join, or a stream of cluster events.</summary>
    private static readonly string[] ShortLived = ["JoinActor", "Listener"];

    private static readonly PropertyInfo Instance = typeof(ActorCell).GetProperty(
        "Actor",
        BindingFlags.Instance | BindingFlags.NonPublic
    )!;

    private readonly ConcurrentQueue<string> _mails = [];

    [Fact]
    [Trait("Category", "Core")]
    public void Every_long_lived_actor_has_a_case()
    {
        Assembly tool = typeof(NodeService).Assembly;
        IEnumerable<string> actors =
            from assembly in tool.GetReferencedAssemblies()
                .Where(name => name.Name!.StartsWith("Iridium.", StringComparison.Ordinal))
                .Select(Assembly.Load)
                .Append(tool)
            from type in assembly.GetTypes()
            where type.IsSubclassOf(typeof(ActorBase))
            select type.Name;
        IEnumerable<string> cases =
            from method in GetType().GetMethods()
            from data in method.GetCustomAttributes<InlineDataAttribute>()
            select (string)data.GetData(method).Single()[0];

        Assert.Equal(actors.Order(), cases.Union(ShortLived).Order());
    }

    [Theory]
    [InlineData("GuardianActor")]
    [InlineData("MembershipActor")]
    [InlineData("NodeActor")]
    [InlineData("StoreActor")]
    [InlineData("NodeTableActor")]
    public async Task A_member_stops_and_its_programs_continue_on_another(string actor)
    {
        TestNode[] nodes = await FormClusterAsync("a", "b");
        ProgramHandle counter = await nodes[0].DeployAsync("counter", Sources.Counter);
        await counter.StartAsync("b");
        await counter.Call("add", 5);

        await ExpectStopAsync(nodes[1], actor);

        Assert.Equal(6, await counter.Call<int>("add", 1));
        Assert.Equal("a", (await counter.DescribeAsync()).Node);
    }

    [Theory]
    [InlineData("StandaloneMembershipActor")]
    public async Task A_node_without_a_cluster_stops_and_its_standby_takes_over(string actor)
    {
        TestNode first = await StartReplicaAsync(),
            second = await StartReplicaAsync();
        ProgramHandle counter = await second.DeployAsync("counter", Sources.Counter);
        await counter.Call("add", 5);

        await ExpectStopAsync(first, actor);

        Assert.Equal(6, await counter.Call<int>("add", 1));
    }

    [Theory]
    [InlineData("VmActor")]
    [InlineData("WorkerActor")]
    public async Task A_program_continues_with_its_state(string actor)
    {
        TestNode node = await TestNode.StartAsync(Store.Location, configure: options =>
            options.Isolation.Default = $"{TenantIsolation.Dedicated}"
        );
        Nodes.Add(node);
        ProgramHandle counter = await node.DeployAsync("counter", Sources.Counter);
        await counter.Call("add", 5);

        await ThrowInAsync(node.System, actor);

        Assert.Equal(6, await counter.Call<int>("add", 1));
    }

    [Theory]
    [InlineData("TransmitterActor")]
    public async Task The_calls_that_a_program_has_in_flight_run_once(string actor)
    {
        TestNode node = await StartReplicaAsync();
        ProgramHandle shop = await node.DeployAsync("shop", Shop);
        await node.DeployAsync("counter", Sources.Counter);
        ProgramHandle counter = node.Client.GetProgram("counter", "a");
        await counter.Call("add", 0);
        await node.Client.GetDeploymentHandle("counter").SetStateAsync(DeploymentState.Paused);
        await shop.Call("count");

        await ThrowInAsync(node.System, actor);

        await node.Client.GetDeploymentHandle("counter").SetStateAsync(DeploymentState.Active);
        await TestNode.Until(async () => await counter.Call<int>("add", 0) >= 6);
        Assert.Equal(6, await counter.Call<int>("add", 0));
    }

    [Theory]
    [InlineData("TransmitterActor")]
    public async Task No_later_request_of_an_activation_overtakes_one_that_was_lost(string actor)
    {
        TestNode node = await StartReplicaAsync();
        ProgramHandle counter = await node.DeployAsync("counter", Sources.Counter);
        await counter.Call("add", 0);
        await node.Client.GetDeploymentHandle("counter").SetStateAsync(DeploymentState.Paused);
        var owner = new RequestOwner();
        PendingRequest held = Submit(owner);
        await TestNode.Until(() => held.BusyReason is not null);

        await ThrowInAsync(node.System, actor);

        await node.Client.GetDeploymentHandle("counter").SetStateAsync(DeploymentState.Active);
        foreach (PendingRequest lost in new[] { held, Submit(owner) })
        {
            Failed failed = Assert.IsType<Failed>(await lost.Response.WaitAsync(Patience));
            Assert.Equal(FailureKind.NodeUnavailable, failed.Kind);
        }
        Assert.IsNotType<Failed>(await Submit(new RequestOwner()).Response.WaitAsync(Patience));

        PendingRequest Submit(RequestOwner sender) =>
            node.Services.Transmitter.Submit(new PendingRequest(counter.Id, new Wake()) { Owner = sender });
    }

    [Theory]
    [InlineData("InboxActor")]
    public async Task Events_are_delivered_once_and_in_order(string actor)
    {
        TestNode node = await StartReplicaAsync();
        await node.DeployAsync("shop", Shop);

        for (int order = 1; order <= 20; order++)
        {
            await node.Client.PublishAsync(new IridiumEvent("order.placed", order) { Subject = "ada" });
            if (order == 10)
                await ThrowInAsync(node.System, actor);
        }

        await TestNode.Until(() => _mails.Count >= 20);
        Assert.Equal(Enumerable.Range(1, 20).Select(order => $"{order}"), _mails);
        Assert.Single(node.Log, line => line.Contains(Bug));
    }

    [Theory]
    [InlineData("SchedulerActor")]
    public async Task A_passivated_program_is_woken_for_its_timer(string actor)
    {
        var time = new FakeTimeProvider(DateTimeOffset.UtcNow);
        TestNode earlier = await StartReplicaAsync(time);
        await (await earlier.DeployAsync("shop", Shop)).Call("remind");
        await earlier.DisposeAsync();
        TestNode node = await StartReplicaAsync(time);

        await ThrowInAsync(node.System, actor);

        time.Advance(TimeSpan.FromHours(2));
        await TestNode.Until(() => _mails.Contains("ring"));
    }

    [Theory]
    [InlineData("JobActor")]
    public async Task A_job_completes(string actor)
    {
        TestNode node = await StartReplicaAsync();
        await (await node.DeployAsync("counter", Sources.Counter)).Call("add", 1);

        await ThrowInAsync(node.System, actor);

        var batch = new Batch(JobAction.Delete, new() { Deployment = "counter" });
        JobDescription job = await node.Client.Jobs.StartAsync(batch);
        Assert.Equal(1, (await node.Client.Jobs.WaitAsync(job.Id).WaitAsync(Patience)).Succeeded);
    }

    [Theory]
    [InlineData("RateLimitActor")]
    public async Task A_call_passes_its_rate_limit(string actor)
    {
        TestNode node = await StartReplicaAsync();
        ProgramHandle shop = await node.DeployAsync("shop", Shop);
        await shop.Call("pass_limit");

        await ThrowInAsync(node.System, actor);

        Assert.Equal(7, await shop.Call<int>("pass_limit"));
    }

    [Theory]
    [InlineData("RelayActor")]
    [InlineData("PeerActor")]
    public async Task A_standby_reaches_the_programs(string actor)
    {
        TestNode first = await StartReplicaAsync(),
            second = await StartReplicaAsync();
        ProgramHandle counter = await second.DeployAsync("counter", Sources.Counter);
        await counter.Call("add", 5);

        await Task.WhenAll(ThrowInAsync(first.System, actor), ThrowInAsync(second.System, actor));

        Assert.Equal(6, await counter.Call<int>("add", 1));
    }

    [Theory]
    [InlineData("LargeBodyActor")]
    public async Task A_large_message_reaches_another_node(string actor)
    {
        TestNode[] nodes = await FormClusterAsync("a", "b");
        ProgramHandle counter = await nodes[0].DeployAsync("counter", Sources.Counter);
        await counter.StartAsync("b");

        await ThrowInAsync(nodes[0].System, actor);

        await TestNode.Until(() => CellsOf(nodes[0].System, actor).Length > 0);
        string text = new('x', 300_000);
        Assert.Equal(text, await counter.Call<string>("echo", text));
    }

    [Theory]
    [InlineData("DowningActor")]
    public async Task A_removed_member_is_downed(string actor)
    {
        TestNode node = await TestNode.StartAsync(Store.Location, "a", extend: akka => akka.WithStoreDowning());
        Nodes.Add(node);
        await TestNode.JoinAsync(node);

        await ThrowInAsync(node.System, actor);

        node.System.EventStream.Publish(new StoreDowningProvider.Down(node.Services.Membership.View.Self.Member));
        await node.System.WhenTerminated.WaitAsync(Patience);
    }

    [Theory]
    [InlineData("MemberFileActor")]
    public async Task A_new_member_is_recorded(string actor)
    {
        using var folder = new TemporaryFolder();
        var settings = new NodeSettings { Alias = "a", DaemonMode = true };
        using var resources = new NodeResources(settings.WithDataRoot(folder.Path), _ => null);
        TestNode first = await StartNodeAsync("a"),
            second = await StartNodeAsync("b");
        IActorRef recorder = first.System.ActorOf(Props.Create(() => new MemberFileActor(resources)));

        await ThrowInAsync(first.System, actor);

        await TestNode.JoinAsync(first, second);
        await TestNode.Until(async () =>
            (await MemberFile.FindListening(resources)).Contains(ClusterOf(second).SelfAddress)
        );
        await recorder.GracefulStop(Patience);
    }

    [Theory]
    [InlineData("ReplActor")]
    public async Task A_shell_starts_a_new_session_on_its_screen(string actor)
    {
        await using var shell = new ShellNode();
        int at = await shell.Type("!help registers", "Lists the registers");

        await ThrowInAsync(shell.System, actor);

        await shell.Type("!spawn hello.iasm", "Hello from Iridium", at);
    }

    [Theory]
    [InlineData("ErrorRelay")]
    public async Task The_errors_of_the_tls_transport_reach_the_log(string actor)
    {
        Type type = typeof(TlsTransport).GetNestedType(actor, BindingFlags.NonPublic)!;
        var log = new EventStream(debug: false);
        log.Subscribe<Error>(TestActor);
        IActorRef relay = Sys.ActorOf(Props.Create(type, log));

        await ThrowInAsync(Sys, actor);

        var error = new Error(null, "transport", type, "The handshake failed.");
        relay.Tell(error);
        await ExpectMsgAsync(error, Patience);
    }

    /// <summary>Has each actor of a type throw, as an asynchronous handler does, and waits until it is gone.</summary>
    private static async Task ThrowInAsync(ActorSystem system, string actor)
    {
        ActorCell[] cells = [];
        await TestNode.Until(() => (cells = CellsOf(system, actor)).Length > 0);
        object?[] failed = [.. cells.Select(Instance.GetValue)];
        foreach (ActorCell cell in cells)
        {
            _ = Task.Factory.StartNew(
                () => ActorTaskScheduler.RunTask(() => Task.FromException(new InvalidOperationException(Bug))),
                CancellationToken.None,
                TaskCreationOptions.None,
                cell.TaskScheduler
            );
        }
        await TestNode.Until(() => !CellsOf(system, actor).Select(Instance.GetValue).Intersect(failed).Any());
    }

    private static ActorCell[] CellsOf(ActorSystem system, string actor)
    {
        IActorRef root = ((ExtendedActorSystem)system).Provider.RootGuardian;
        return [.. Below(root).Where(cell => Instance.GetValue(cell) is { } instance && IsWanted(instance.GetType()))];

        // Akka.NET has a GuardianActor too.
        bool IsWanted(Type type) => type.Name == actor && type.Assembly != typeof(ActorBase).Assembly;

        static IEnumerable<ActorCell> Below(IActorRef parent) =>
            parent is ActorRefWithCell { Underlying: ActorCell cell }
                ? cell.GetChildren().SelectMany(Below).Prepend(cell)
                : [];
    }

    private static async Task ExpectStopAsync(TestNode node, string actor)
    {
        var result = new ShutdownResult(node.Get<IHostApplicationLifetime>());

        await ThrowInAsync(node.System, actor);

        await node.System.WhenTerminated.WaitAsync(Patience);
        await result.Ending.WaitAsync(Patience);
        result.EndOf(node.System);
        Assert.Equal(ExitCode.Internal, result.Code);
        Assert.StartsWith("This node stops, because its actor", Assert.Single(node.Log, line => line.Contains(Bug)));
    }

    private async Task<TestNode> StartReplicaAsync(TimeProvider? time = null)
    {
        TestNode node = await TestNode.StartAsync(Store.Location, time: time, build: iridium =>
            iridium
                .AddRateLimit("mail", new() { PerSecond = 100 })
                .AddHostFunctions(host =>
                    host.Add("mail.deliver", (string text) => _mails.Enqueue(text))
                        .Add("mail.limited", () => 7, new() { RateLimit = "mail" })
                )
        );
        Nodes.Add(node);
        await node.Cluster.WaitUntilReadyAsync().WaitAsync(Patience);
        return node;
    }
}
