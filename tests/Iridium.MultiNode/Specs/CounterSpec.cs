using Akka.Actor;
using Akka.Cluster;
using Akka.Cluster.Hosting;
using Akka.Hosting;
using Akka.Remote.Hosting;
using Akka.TestKit.Xunit2;
using Iridium.Actors;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace Iridium.MultiNode.Specs;

/// <summary>
/// Shows how to test your own program across nodes. Each node is a host in this process, with its own port, and all
/// share one SQLite file. It uses only the public API, so you can copy it.
/// </summary>
[Trait("Category", "Core")]
public sealed class CounterSpec : TestKit, IAsyncLifetime
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(60);

    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory();
    private readonly List<IHost> _hosts = [];

    private sealed record Node(ActorSystem System, IIridiumAdmin Client, IIridiumCluster Iridium)
    {
        public Address Address => Cluster.Get(System).SelfAddress;
    }

    [Fact]
    public async Task A_counter_keeps_its_total_when_its_node_fails()
    {
        Node first = await StartNodeAsync("first");
        await first.Iridium.WaitUntilReadyAsync().WaitAsync(Timeout);
        Node second = await StartNodeAsync("second");
        await second.Iridium.WaitUntilReadyAsync().WaitAsync(Timeout);

        // Start the program on one node, and call it through the other.
        await second.Client.DeployAsync(
            "counter",
            new ProgramSource(await File.ReadAllTextAsync("counter.py"), "counter.py")
        );
        await second.Client.GetProgram("counter", "ada").StartAsync(node: "second");
        IProgramAdmin counter = first.Client.GetProgram("counter", "ada");
        Assert.Equal(5, await counter.CallAsync<int>("add", [5]));
        Assert.Equal("second", (await counter.DescribeAsync()).Node);

        // Stop the node without letting it leave the cluster or save its programs.
        Cluster
            .Get(first.System)
            .Subscribe(TestActor, ClusterEvent.InitialStateAsEvents, typeof(ClusterEvent.MemberRemoved));
        Address failed = second.Address;
        await second.System.Terminate();
        await ExpectMsgAsync<ClusterEvent.MemberRemoved>(removed => removed.Member.Address == failed, Timeout);

        Assert.Equal(42, await counter.CallAsync<int>("add", [37]));
        Assert.Equal("first", (await counter.DescribeAsync()).Node);
    }

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync()
    {
        foreach (IHost host in _hosts)
        {
            await host.Services.GetRequiredService<ActorSystem>().Terminate();
            host.Dispose();
        }
        _folder.Delete(recursive: true);
    }

    private async Task<Node> StartNodeAsync(string alias)
    {
        HostApplicationBuilder builder = Host.CreateEmptyApplicationBuilder(settings: null);
        builder
            .Services.AddIridium(options => options.Node.Alias = alias)
            .UseSqlite(Path.Combine(_folder.FullName, "programs.db"));
        builder.Services.AddAkka("spec", akka =>
            akka
            // Makes Terminate() behave like a crash.
            .AddHocon("akka.coordinated-shutdown.run-by-actor-system-terminate = off", HoconAddMode.Prepend)
                .ConfigureLoggers(loggers => loggers.ClearLoggers().AddLoggerFactory())
                .WithRemoting("127.0.0.1", port: 0)
                .WithClustering()
                .WithIridium()
                .WithFastFailover()
                // The nodes find each other through the store, which also decides when one has failed.
                .WithStoreMembership()
        );
        IHost host = builder.Build();
        _hosts.Add(host);
        await host.StartAsync();
        IServiceProvider services = host.Services;
        return new Node(
            services.GetRequiredService<ActorSystem>(),
            services.GetRequiredService<IIridiumAdmin>(),
            services.GetRequiredService<IIridiumCluster>()
        );
    }
}
