using System.Net;
using System.Net.Sockets;
using Akka.Management;
using Akka.Management.Cluster.Bootstrap;

namespace Iridium.Actors.Tests.Hosting;

public sealed class ClusterBootstrapTests
{
    [Trait("Category", "Long")]
    [Fact]
    public async Task A_node_runs_no_program_until_Cluster_Bootstrap_has_formed_its_cluster()
    {
        using var store = new TestStore();
        int[] ports = [FreePort(), FreePort()];
        await using TestNode first = await StartAsync(0);
        Task<int> call = (await first.DeployAsync("counter", Programs.Sources.Counter)).Call<int>("add", 1);
        Assert.False(first.Services.Session.IsStandalone);

        await using TestNode second = await StartAsync(1);

        Assert.Equal(1, await call);
        Assert.Equal(2, await second.Client.GetProgram("counter").Call<int>("add", 1));

        Task<TestNode> StartAsync(int index) => TestNode.StartAsync(
            store.Location, $"node{index}",
            hocon: $$"""
                akka.discovery { method = config, config.services.test.endpoints = ["127.0.0.1:{{ports[0]}}", "127.0.0.1:{{ports[1]}}"] }
                """,
            extend: akka => akka.WithAkkaManagement("127.0.0.1", ports[index], "127.0.0.1", ports[index]).WithClusterBootstrap(options =>
                (options.ContactPointDiscovery.ServiceName, options.ContactPointDiscovery.RequiredContactPointsNr, options.ContactPoint.FilterOnFallbackPort) = ("test", 2, false)));
    }

    private static int FreePort()
    {
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        return ((IPEndPoint)listener.LocalEndpoint).Port;
    }
}
