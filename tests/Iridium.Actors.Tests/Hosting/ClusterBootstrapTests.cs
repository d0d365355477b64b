namespace Iridium.Actors.Tests.Hosting;

/// <summary>Hosts that join a cluster by their own means. The test does what Cluster Bootstrap does: it joins late, through Akka.Cluster.</summary>
public sealed class ClusterBootstrapTests
{
    [Theory]
    [InlineData("akka.management.cluster.bootstrap.contact-point-discovery.service-name = test", false)]
    [InlineData("", true)]
    public async Task A_node_runs_no_program_until_its_host_has_joined_the_cluster(string hocon, bool awaitCluster)
    {
        using var store = new TestStore();
        await using TestNode node = await TestNode.StartAsync(store.Location, "a", options => options.Node.AwaitCluster = awaitCluster, hocon: hocon);
        Task<int> call = (await node.DeployAsync("counter", Programs.Sources.Counter)).Call<int>("add", 1);
        Assert.False(node.Services.Session.IsStandalone);

        var cluster = Akka.Cluster.Cluster.Get(node.System);
        cluster.Join(cluster.SelfAddress);

        Assert.Equal(1, await call);
    }
}
