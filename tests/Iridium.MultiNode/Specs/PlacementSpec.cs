using Iridium.Actors;
using Iridium.Actors.Engine.Membership;
using Iridium.Actors.Engine.Routing;

namespace Iridium.MultiNode.Specs;

/// <summary>Programs on several nodes, each an actor system with its own remoting.</summary>
[Trait("Category", "Core")]
public sealed class PlacementSpec : MultiNodeSpec
{
    [Trait("Category", "Long")]
    [Fact]
    public async Task Programs_avoid_a_node_that_cannot_start_workers()
    {
        TestNode[] nodes = await FormClusterAsync("a", "b");
        await nodes[0].Tenants.SetIsolationAsync("guest", TenantIsolation.InProcess);
        await nodes[0].DeployAsync("counter", Sources.Counter, "guest");
        await nodes[0].Tenants.SetIsolationAsync("guest", TenantIsolation.Dedicated);
        Peer home = Rendezvous.HomeOf("guest", nodes[0].Services.Membership.View.Hosts)!;
        TestNode broken = nodes.Single(node => node.Services.Id == home.Profile.Id);
        broken.Services.Workers.Launcher.Starting = start => start.FileName = "/nowhere/worker";

        ProgramHandle counter = nodes[0].Client.ForTenant("guest").GetProgram("counter");

        Assert.Equal(1, await counter.Call<int>("add", 1));
        Assert.Contains("cannot start workers", broken.Cluster.Status.Reason);
    }

    [Fact]
    public async Task One_of_two_racing_deploys_upgrades_every_node_and_old_code_follows_a_move()
    {
        static string Order(string label) =>
            $"""
                import asyncio
                gate = asyncio.Event()
                def label(): return "{label}"
                async def place():
                    await gate.wait()
                    return "{label} " + label()
                def approve(): gate.set()
                """;
        TestNode[] nodes = await FormClusterAsync("a", "b");
        await nodes[0].DeployAsync("order", Order("first"));
        ProgramHandle[] orders = [nodes[0].Client.GetProgram("order", "a"), nodes[0].Client.GetProgram("order", "b")];
        foreach (ProgramHandle order in orders)
            await order.StartAsync(order.Id.Key);
        CallId placed = await orders[1].SendAsync("place", []);
        await TestNode.Until(orders[1], described => described.Tasks.Length == 1);

        Task<Deployment>[] deploys =
        [
            .. nodes.Select(
                (node, index) =>
                    node.Client.DeployAsync(
                        "order",
                        TestNode.Source(Order($"{index}"), "order.py"),
                        new DeployOptions { ExpectedVersion = 1 }
                    )
            ),
        ];
        await Task.WhenAll(deploys.ToArray<Task>())
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);

        Assert.Contains(
            "Another deploy",
            deploys.Single(deploy => deploy.IsFaulted).Exception!.InnerException!.Message
        );
        int winner = Array.FindIndex(deploys, deploy => !deploy.IsFaulted);
        Assert.All(await Task.WhenAll(orders.Select(order => order.Call<string>("label"))), label =>
            Assert.Equal($"{winner}", label)
        );
        await orders[1].MoveAsync("a");
        await nodes[1].DeployAsync("order", Order("last"));
        await orders[1].Call("approve");
        Assert.Equal("first last", await nodes[1].Client.GetResultAsync<string>(placed));
    }

    [Trait("Category", "Long")]
    [Fact]
    public async Task Large_images_arguments_and_results_cross_between_nodes()
    {
        TestNode[] nodes = await FormClusterAsync("a", "b");
        string large = string.Concat(Enumerable.Range(0, 2_000_000).Select(index => $"{index:x8}"));
        ProgramHandle counter = await nodes[0].DeployAsync("counter", Sources.Counter);
        await counter.StartAsync("b");

        Task<string> echo = counter.Call<string>("echo", large);
        Assert.Equal(1, await counter.Call<int>("add", 1));
        Assert.True(large == await echo);
        Assert.Equal(
            "300000\n",
            await (
                await nodes[0]
                    .SpawnAsync($"text = '{large[..300_000]}'\nprint(len(text))", new SpawnOptions { Node = "b" })
            ).OutputAsync()
        );
    }

    [Fact]
    [Trait("Category", "Long")]
    public async Task A_node_that_joins_gets_its_share_of_the_programs_that_never_become_idle()
    {
        TestNode first = await TestNode.StartAsync(Store.Location, "a", options =>
            options.Node.PassivateAfter = TimeSpan.FromHours(1)
        );
        Nodes.Add(first);
        await TestNode.JoinAsync(first);
        await first.DeployAsync("counter", Sources.Counter);
        ProgramHandle[] counters =
        [
            .. Enumerable.Range(0, 40).Select(key => first.Client.GetProgram("counter", $"{key}")),
        ];
        await Task.WhenAll(counters[..20].Select(counter => counter.StartAsync("a")));
        await Task.WhenAll(counters.Select(counter => counter.Call("add", 1)));
        TestNode second = await StartNodeAsync("b");

        await TestNode.JoinAsync(first, second);

        int share = counters[20..]
            .Count(counter =>
                Iridium
                    .Actors.Engine.Routing.Rendezvous.HomeOf(counter.Id, first.Services.Membership.View.Nodes)!
                    .Profile.Alias == "b"
            );
        Assert.InRange(share, 5, 15);
        await TestNode.Until(() => first.Services.Memory.Programs == counters.Length - share);
        Assert.All(await Task.WhenAll(counters.Select(counter => counter.Call<int>("add", 1))), total =>
            Assert.Equal(2, total)
        );
        // A program that was started on a node stays there.
        Assert.Equal(share, second.Services.Memory.Programs);
    }

    [Fact]
    [Trait("Category", "Long")]
    public async Task A_program_runs_only_where_its_host_functions_are_and_otherwise_says_why_it_waits()
    {
        TestNode plain = await StartNodeAsync("plain"),
            equipped = await StartNodeAsync("equipped", build: AddCharge);
        await TestNode.JoinAsync(plain, equipped);
        await equipped.DeployAsync("payment", "from host import charge\ndef pay(): return charge()");
        ProgramHandle[] programs =
        [
            .. Enumerable.Range(0, 10).Select(key => plain.Client.GetProgram("payment", $"{key}")),
        ];

        Assert.All(await Task.WhenAll(programs.Select(program => program.Call<string>("pay"))), result =>
            Assert.Equal("charged", result)
        );
        await equipped.DisposeAsync();
        Nodes.Remove(equipped);
        Task<string> waiting = programs[0].Call<string>("pay");
        Assert.Contains(
            "host.charge",
            (await TestNode.Until(programs[0], described => described.Status == ProgramStatus.Stalled)).Detail,
            StringComparison.Ordinal
        );

        await (await StartNodeAsync("successor", build: AddCharge)).Cluster.JoinAsync("127.0.0.1", plain.Port);
        Assert.Equal("charged", await waiting);
    }

    [Trait("Category", "Long")]
    [Fact]
    public async Task A_node_with_another_store_or_none_hosts_only_unnamed_scripts_and_says_why()
    {
        using var other = new TestStore();
        TestNode right = await StartNodeAsync("right"),
            wrong = await StartNodeAsync("wrong", other.Location),
            none = await StartNodeAsync("none", "");
        await TestNode.JoinAsync(right, wrong, none);
        await right.DeployAsync("counter", Sources.Counter);

        await Task.WhenAll(
            Enumerable.Range(0, 20).Select(key => right.Client.GetProgram("counter", $"{key}").Call("add", 1))
        );

        foreach (TestNode node in new[] { wrong, none })
        {
            var refused = await Assert.ThrowsAsync<StoreUnavailableException>(() =>
                node.Client.GetProgram("counter", "0").Call("add", 1)
            );
            Assert.Contains("iridium.store.location", refused.Message, StringComparison.Ordinal);
        }
        Assert.All(await right.Client.ListProgramsAsync().ToListAsync(), program =>
            Assert.Equal("right", program.Node)
        );
        Assert.Equal(
            "1\n",
            await (await right.SpawnAsync("print(1)", new SpawnOptions { Node = "wrong" })).OutputAsync()
        );
        await Assert.ThrowsAsync<StoreUnavailableException>(() => wrong.DeployAsync("counter", Sources.Counter));
        await TestNode.Until(() =>
            new[] { right, wrong }.All(node =>
                node.Log.Any(line => line.Contains("uses another store", StringComparison.Ordinal))
            )
        );
    }

    [Fact]
    [Trait("Category", "Long")]
    public async Task Nodes_without_a_cluster_share_no_lease_until_they_join()
    {
        TestNode first = await StartNodeAsync("a"),
            second = await StartNodeAsync("b");
        ProgramHandle counter = await first.DeployAsync("counter", Sources.Counter);
        await counter.Call("add", 1);

        Assert.Equal(2, await second.Client.GetProgram("counter").Call<int>("add", 1));
        Assert.False(second.Services.Session.HasLease);
        await second.Cluster.StartClusterAsync();
        await first.Cluster.JoinAsync("127.0.0.1", second.Port);

        Assert.Equal(3, await counter.Call<int>("add", 1));
        await TestNode.Until(() => first.Services.Session.HasLease && second.Services.Session.HasLease);
        Assert.DoesNotContain([first, second], node => node.Cluster.Status.IsStandby);
    }

    private static void AddCharge(IIridiumBuilder iridium) =>
        iridium.AddHostFunctions(host => host.Add("charge", () => "charged"));
}
