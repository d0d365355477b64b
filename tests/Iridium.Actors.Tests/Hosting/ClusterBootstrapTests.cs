using System.Net;
using System.Net.Sockets;
using System.Text;
using Akka.Management.Cluster.Bootstrap;
using Akka.Management.Dsl;
using Newtonsoft.Json;

namespace Iridium.Actors.Tests.Hosting;

/// <summary>Hosts that join a cluster by their own means.</summary>
public sealed class ClusterBootstrapTests
{
    [Fact]
    public async Task A_node_that_awaits_its_cluster_runs_no_program_until_its_host_has_joined()
    {
        using var store = new TestStore();
        await using TestNode node = await TestNode.StartAsync(store.Location, "a", options =>
            options.Node.AwaitCluster = true
        );
        Task<int> call = (await node.DeployAsync("counter", Sources.Counter)).Call<int>("add", 1);
        Assert.False(node.Services.Session.IsStandalone);

        var cluster = Akka.Cluster.Cluster.Get(node.System);
        cluster.Join(cluster.SelfAddress);

        Assert.Equal(1, await call);
    }

    [Fact]
    [Trait("Category", "Long")]
    public async Task Nodes_that_cluster_bootstrap_joins_share_their_programs()
    {
        using var store = new TestStore();
        using ContactPoint first = new(),
            second = new();
        string hocon = $$"""
            akka.discovery { method = config, config.services.shop.endpoints = ["{{first.Address.Authority}}", "{{second.Address.Authority}}"] }
            akka.management.cluster.bootstrap {
              contact-point-discovery { stable-margin = 200ms, interval = 100ms }
              contact-point { probe-interval = 100ms, filter-on-fallback-port = off }
            }
            """;
        Task<TestNode> StartAsync(string alias) =>
            TestNode.StartAsync(store.Location, alias, hocon: hocon, extend: akka =>
                akka.WithClusterBootstrap("shop", requiredContactPoints: 2, autoStart: false)
            );
        await using TestNode a = await StartAsync("a"),
            b = await StartAsync("b");
        await a.DeployAsync("counter", Sources.Counter);
        Task<int>[] calls =
        [
            a.Client.GetProgram("counter").Call<int>("add", 1),
            b.Client.GetProgram("counter").Call<int>("add", 1),
        ];
        Assert.False(a.Services.Session.IsStandalone);

        first.Bootstrap(a);
        second.Bootstrap(b);

        Assert.Equal([1, 2], (await Task.WhenAll(calls)).Order());
        Assert.Equal(2, (await b.Cluster.GetMembersAsync()).Length);
    }

    /// <summary>
    /// Serves the one route that Cluster Bootstrap probes, in place of Akka.Management's web server (see
    /// Directory.Packages.props). Discovery, probing, the decision and the join are Cluster Bootstrap's own.
    /// </summary>
    private sealed class ContactPoint : IDisposable
    {
        private readonly TcpListener _listener = new(IPAddress.Loopback, 0);

        public ContactPoint() => _listener.Start();

        public Uri Address => new($"http://{_listener.LocalEndpoint}");

        public void Bootstrap(TestNode node)
        {
            var bootstrap = ClusterBootstrap.Get(node.System);
            bootstrap.Routes(ManagementRouteProviderSettings.Create(Address, readOnly: true));
            _ = ServeAsync(Akka.Cluster.Cluster.Get(node.System));
            _ = bootstrap.Start();
        }

        public void Dispose() => _listener.Dispose();

        private async Task ServeAsync(Akka.Cluster.Cluster cluster)
        {
            while (true)
            {
                using TcpClient probe = await _listener.AcceptTcpClientAsync();
                try
                {
                    await AnswerAsync(probe, cluster);
                }
                catch (IOException)
                {
                    // The prober has given up on a slow answer, and will try again.
                }
            }
        }

        private static async Task AnswerAsync(TcpClient probe, Akka.Cluster.Cluster cluster)
        {
            using var request = new StreamReader(probe.GetStream());
            while (await request.ReadLineAsync() is { Length: > 0 })
                continue;
            string body = JsonConvert.SerializeObject(
                new
                {
                    selfNode = cluster.SelfAddress,
                    nodes = cluster.State.Members.Select(member => new
                    {
                        node = member.Address,
                        nodeUid = member.UniqueAddress.Uid,
                        status = member.Status,
                        roles = member.Roles,
                    }),
                }
            );
            await probe
                .GetStream()
                .WriteAsync(
                    Encoding.ASCII.GetBytes(
                        $"HTTP/1.1 200 OK\r\nConnection: close\r\nContent-Length: {body.Length}\r\n\r\n{body}"
                    )
                );
        }
    }
}
