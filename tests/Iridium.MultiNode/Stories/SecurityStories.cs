using System.Net;
using System.Net.Sockets;
using Iridium.MultiNode.Processes;
using Xunit.Abstractions;

namespace Iridium.MultiNode.Stories;

/// <summary>Which nodes may start and join.</summary>
public sealed class SecurityStories(ITestOutputHelper output) : NodeStories(output)
{
    private protected override string HeartbeatPause => LongTimeout;

    [Theory]
    [InlineData("hostname = \"0.0.0.0\"")]
    [InlineData("public-hostname = \"192.0.2.1\"")]
    [InlineData("hostname = \"0.0.0.0\", enable-ssl = on, ssl.suppress-validation = on")]
    public async Task A_node_that_others_reach_does_not_start_without_mutual_tls(string tcp)
    {
        NodeProcess node = Start("node1", "--config", File("open.conf", $"akka.remote.dot-netty.tcp {{ {tcp} }}"));
        await node.Says("anyone who reaches it could join the cluster and control this node");
        Assert.Equal(2, await node.Exits());
    }

    [Trait("Category", "Long")]
    [Fact]
    public async Task An_insecure_node_warns_and_is_joined_at_its_public_address()
    {
        NodeProcess node = Start("node1", "--server-bind-host=0.0.0.0", "--insecure", "--start-cluster");
        await node.Says("anyone who can reach .* can join the cluster and control this node");
        string address = (await node.Says(@"!join_cluster (\S+ \d+)")).Groups[1].Value;
        Assert.DoesNotContain("0.0.0.0", address);
        NodeProcess other = Start("node2");
        await other.Type($"!join_cluster {address}");
        await other.Says("Connected to cluster!");
    }

    [Trait("Category", "Long")]
    [Fact]
    [Trait("Category", "Promise")]
    public async Task Only_nodes_with_a_certificate_from_the_trusted_authority_join()
    {
        using var authority = new TestAuthority("right");
        using var outsider = new TestAuthority("wrong");
        Environment["SSL_CERT_FILE"] = File("trusted.pem", authority.Certificate.ExportCertificatePem());
        DateTimeOffset now = DateTimeOffset.UtcNow;

        NodeProcess node1 = Start("node1", "--config", Tls("node1", authority, now.AddDays(1)));
        int port = await node1.Port();
        await node1.Type("!start_cluster");
        await node1.Says("Started cluster server!");
        NodeProcess node2 = Start(
            "node2",
            "--config",
            Tls("node2", authority, now.AddDays(1)),
            $"--join=127.0.0.1:{port}"
        );
        await node1.Says("Hello from node2");

        NodeProcess[] outsiders =
        [
            Start("none", "--config", File("none.conf", ShortTimeout)),
            Start("wrong", "--config", Tls("wrong", outsider, now.AddDays(1), ShortTimeout)),
            Start("expired", "--config", Tls("expired", authority, now.AddMinutes(-1), ShortTimeout)),
        ];
        NodeProcess unlucky = Start("unlucky", "--config", Tls("unlucky", authority, now.AddDays(1), ShortTimeout));
        foreach (NodeProcess node in outsiders)
            await node.Type($"!join_cluster 127.0.0.1 {port}");

        // Akka.Remote's own transport stops a node whose peer dies during the handshake.
        using var dying = new TcpListener(IPAddress.Loopback, 0);
        dying.Start();
        await unlucky.Type($"!join_cluster 127.0.0.1 {((IPEndPoint)dying.LocalEndpoint).Port}");
        using (Socket handshake = await dying.AcceptSocketAsync().WaitAsync(NodeProcess.Timeout))
            await handshake.ReceiveAsync(new byte[4096]);

        foreach (NodeProcess node in outsiders.Append(unlucky))
            await node.Says("Could not connect to cluster!");
        Assert.Equal(0, await unlucky.EndInput());
        await node2.Lists("node1", "node2");
    }

    private const string ShortTimeout = "iridium.node.join-timeout = 3s";

    private string Tls(
        string name,
        TestAuthority authority,
        DateTimeOffset until,
        string more = "include \"timeouts.conf\""
    )
    {
        string path = File($"{name}.pfx", "");
        System.IO.File.WriteAllBytes(path, authority.Issue(name, until));
        return File(
            $"{name}.conf",
            $$"""
            {{more}}
            akka.remote.dot-netty.tcp { enable-ssl = on, ssl.certificate { path = "{{path}}", password = "{{TestAuthority.Password}}" } }
            """
        );
    }
}
