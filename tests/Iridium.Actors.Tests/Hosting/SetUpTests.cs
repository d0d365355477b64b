using System.Collections.Concurrent;
using System.Net;
using System.Net.Sockets;
using Akka.Actor;
using Akka.Hosting;
using Iridium.Actors.Engine.Node;
using Iridium.Actors.Engine.Store;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;

namespace Iridium.Actors.Tests.Hosting;

/// <summary>The registrations that an application needs, and those that contradict each other.</summary>
public sealed class SetUpTests : IDisposable
{
    private readonly TemporaryFolder _folder = new();
    private readonly HostApplicationBuilder _builder = Host.CreateEmptyApplicationBuilder(settings: null);

    private string Store => _folder.File("programs.db");

    public void Dispose() => _folder.Dispose();

    [Fact]
    public async Task A_store_is_the_whole_set_up_and_the_host_stops_the_node()
    {
        AddIridium();
        using IHost host = _builder.Build();
        await host.StartAsync();

        Assert.Equal(42, await DoubleAsync(host, 21));
        Assert.Null(SystemOf(host).Provider.DefaultAddress.Port);

        await host.StopAsync();
        Assert.True(SystemOf(host).WhenTerminated.IsCompleted);
        Assert.Empty((await IridiumStore.InspectAsync(Store)).Nodes);
    }

    [Fact]
    public async Task The_host_stops_when_the_nodes_actor_system_ends()
    {
        AddIridium();
        using IHost host = _builder.Build();
        await host.StartAsync();

        await SystemOf(host).Terminate();

        await host.WaitForShutdownAsync().WaitAsync(TestNode.Patience);
    }

    [Theory, InlineData(true), InlineData(false)]
    public async Task The_node_runs_in_the_applications_actor_system_in_either_order(bool isAkkaFirst)
    {
        AddBoth(isAkkaFirst, akka => akka.WithIridium(), () => AddIridium());
        using IHost host = _builder.Build();
        await host.StartAsync();

        Assert.Equal(42, await DoubleAsync(host, 21));
        Assert.Same(Assert.Single(host.Services.GetServices<ActorSystem>()), SystemOf(host));
        await host.StopAsync();
    }

    [Theory, InlineData(true), InlineData(false)]
    public async Task An_actor_system_without_the_node_is_an_error(bool isAkkaFirst)
    {
        AddBoth(isAkkaFirst, _ => { }, () => AddIridium());

        Assert.Contains("Call WithIridium() in AddAkka()", await FailToStartAsync());
    }

    [Theory, InlineData(true), InlineData(false)]
    public async Task Two_ways_to_configure_the_cluster_are_an_error(bool isAkkaFirst)
    {
        AddBoth(isAkkaFirst, akka => akka.WithIridium(), () => AddIridium().UseCluster("127.0.0.1"));

        Assert.Contains("Remove AddAkka(). Or remove UseCluster()", await FailToStartAsync());
    }

    [Fact]
    public async Task A_node_listens_on_one_address_and_writes_another_to_the_store()
    {
        // Nothing can listen on the advertised address, and the advertised port is taken.
        using var taken = new TcpListener(IPAddress.Loopback, 0);
        taken.Start();
        int advertised = ((IPEndPoint)taken.LocalEndpoint).Port;
        int bound = FindFreePort();
        AddIridium().UseCluster("node.invalid", advertised, bindHost: "127.0.0.1", bindPort: bound);
        using IHost host = _builder.Build();
        await host.StartAsync();

        Assert.Equal(42, await DoubleAsync(host, 21));
        RegisteredNode node = Assert.Single((await IridiumStore.InspectAsync(Store)).Nodes);
        Assert.Equal($"akka.tcp://iridium@node.invalid:{advertised}", node.Address);
        using (var peer = new TcpClient())
            await peer.ConnectAsync(IPAddress.Loopback, bound);
        await host.StopAsync();
    }

    [Theory]
    [InlineData("0.0.0.0", 8110, null, null, "0.0.0.0 as bindHost")]
    [InlineData("10.0.0.7", 0, null, 8110, "Name both ports")]
    [InlineData("10.0.0.7", 8110, null, 0, "Name both ports")]
    [InlineData("10.0.0.7", 8110, "no host", null, "are not a host and a port")]
    [InlineData("10.0.0.7", 8110, null, 70_000, "are not a host and a port")]
    public void An_address_that_cannot_work_is_refused(string host, int port, string? bind, int? bindPort, string text)
    {
        var error = Assert.Throws<ArgumentException>(() => AddIridium().UseCluster(host, port, bind, bindPort));

        Assert.Contains(text, error.Message);
    }

    [Theory]
    [InlineData("db.example.com")]
    [InlineData("app:s3cret@db/shop")]
    [InlineData("%DATABASE_URL%")]
    [InlineData(":memory:")]
    public void UsePostgreSql_does_not_take_its_argument_for_a_sqlite_file(string location)
    {
        var error = Assert.Throws<ArgumentException>(() => _builder.Services.AddIridium().UsePostgreSql(location));

        Assert.Contains("Host=", error.Message);
        Assert.DoesNotContain(location, error.Message);
    }

    [Theory, InlineData(true), InlineData(false)]
    public async Task A_second_location_does_not_replace_the_first(bool isServer)
    {
        IIridiumBuilder iridium = AddIridium().UseSqlite(Store);
        _ = isServer ? iridium.UsePostgreSql("Host=db;Password=s3cret") : iridium.UseSqlite(_folder.File("other.db"));

        string message = await FailToStartAsync();

        Assert.Contains("already has a location", message);
        Assert.DoesNotContain("s3cret", message);
    }

    [Fact]
    public void A_store_in_memory_replaces_that_of_the_application()
    {
        AddIridium().UseInMemoryStore();
        using IHost host = _builder.Build();

        Assert.Equal(":memory:", host.Services.GetRequiredService<IOptions<IridiumOptions>>().Value.Store.Location);
    }

    [Theory, InlineData(true), InlineData(false)]
    public async Task A_graceful_stop_logs_no_dead_letter(bool isClustered)
    {
        IIridiumBuilder iridium = AddIridium();
        if (isClustered)
            iridium.UseCluster("127.0.0.1", FindFreePort());
        var log = new Log();
        _builder.Logging.AddProvider(log);
        using IHost host = _builder.Build();
        await host.StartAsync();
        await DoubleAsync(host, 21);

        await host.StopAsync();

        Assert.All(log.Lines, line => Assert.False(line.Contains("dead letter"), line));
    }

    private static int FindFreePort()
    {
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        return ((IPEndPoint)listener.LocalEndpoint).Port;
    }

    private static ExtendedActorSystem SystemOf(IHost host) =>
        (ExtendedActorSystem)host.Services.GetRequiredService<NodeAccessor>().System;

    private static async Task<int> DoubleAsync(IHost host, int number)
    {
        await host.Services.GetRequiredService<IIridiumCluster>().WaitUntilReadyAsync().WaitAsync(TestNode.Patience);
        var iridium = host.Services.GetRequiredService<IIridiumClient>();
        await iridium.DeployAsync("math", new ProgramSource("def double(number): return 2 * number", "math.py"));
        return await iridium.GetProgram("math").CallAsync<int>("double", [number]);
    }

    private IIridiumBuilder AddIridium() =>
        _builder.Services.AddIridium(options => options.Isolation.Default = TestIsolation.Default).UseSqlite(Store);

    private void AddBoth(bool isAkkaFirst, Action<AkkaConfigurationBuilder> configure, Action addIridium)
    {
        if (!isAkkaFirst)
            addIridium();
        _builder.Services.AddAkka("shop", akka =>
            configure(akka.AddHocon("akka { loglevel = OFF, stdout-loglevel = OFF }", HoconAddMode.Prepend))
        );
        if (isAkkaFirst)
            addIridium();
    }

    private async Task<string> FailToStartAsync()
    {
        using IHost host = _builder.Build();
        return (await Assert.ThrowsAsync<InvalidOperationException>(() => host.StartAsync())).Message;
    }

    private sealed class Log : ILoggerProvider, ILogger
    {
        public ConcurrentQueue<string> Lines { get; } = [];

        public ILogger CreateLogger(string categoryName) => this;

        public bool IsEnabled(LogLevel logLevel) => true;

        IDisposable? ILogger.BeginScope<T>(T state) => null;

        void ILogger.Log<T>(
            LogLevel level,
            EventId id,
            T state,
            Exception? error,
            Func<T, Exception?, string> format
        ) => Lines.Enqueue(format(state, error));

        public void Dispose() { }
    }
}
