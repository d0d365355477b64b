using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using Akka.Configuration;
using Iridium.Actors;
using Iridium.Node.Endpoints;
using Iridium.Node.Operations;
using Iridium.Node.Options;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Npgsql;

namespace Iridium.Node.Tests.Operations;

/// <summary>
/// What the doctor says about nodes that cannot join. <c>scripts/dev/network-test</c> runs it against a real cluster.
/// </summary>
public sealed class DoctorCommandTests : IDisposable
{
    private readonly TemporaryFolder _folder = new();
    private readonly TcpListener _peer = new(IPAddress.Loopback, 0);

    public DoctorCommandTests()
    {
        foreach (string authority in new[] { "ours", "theirs" })
            new CertsCommand(_folder.File(authority), ["node"], [], false).Run(TextWriter.Null);
        _peer.Start();
    }

    private NodeSettings Alone => new() { DataRoot = _folder.Path };

    public void Dispose()
    {
        _peer.Dispose();
        _folder.Dispose();
    }

    [Theory]
    [InlineData(null, null, ExitCode.Ok, "has not registered in this store")]
    [InlineData("ours", "ours", ExitCode.Ok, "has not registered in this store")]
    [InlineData("ours", "theirs", ExitCode.Stopped, "not valid under this node's authority")]
    [InlineData(null, "ours", ExitCode.Stopped, "it uses TLS, and this node does not")]
    [InlineData("ours", null, ExitCode.Stopped, "does not reply to a TLS handshake")]
    [Trait("Category", "Long")]
    public async Task It_compares_this_nodes_tls_with_its_peers(
        string? own,
        string? peers,
        ExitCode code,
        string finding
    )
    {
        Task replying = ReplyAsync(peers);

        await ExpectAsync(
            code,
            finding,
            Alone with
            {
                Tls = own is null ? null : _folder.File($"{own}/node"),
                Join = new Endpoint("127.0.0.1", ((IPEndPoint)_peer.LocalEndpoint).Port),
            }
        );

        await replying.ConfigureAwait(
            ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext
        );
    }

    [Theory]
    [InlineData("akka.tcp://shop@127.0.0.1:1", "its system name is shop")]
    [InlineData("akka.ssl.tcp://iridium@127.0.0.1:1", "on all nodes or on none")]
    [InlineData("akka.tcp://iridium@192.0.2.1:2254", "listens on the loopback address")]
    [InlineData("akka.tcp://iridium@127.0.0.1:1", "check that it runs")]
    [Trait("Category", "Long")]
    public Task It_says_what_is_wrong_with_a_seed_node(string seed, string finding) =>
        ExpectAsync(ExitCode.Stopped, finding, Alone, $"akka.cluster.seed-nodes = [\"{seed}\"]");

    [Fact]
    public async Task It_checks_the_nodes_own_settings_and_changes_nothing()
    {
        await ExpectAsync(ExitCode.Ok, "No problem was found.", Alone);
        await ExpectAsync(ExitCode.Stopped, "set up mutual TLS", Alone with { ServerHost = "0.0.0.0" });
        await ExpectAsync(ExitCode.Stopped, "needs HTTPS", Alone with { HttpHost = "0.0.0.0" });
        await ExpectAsync(ExitCode.Stopped, "cannot be loaded", Alone with { Tls = _folder.File("missing") });
        Assert.DoesNotContain(
            "hunter2",
            await ExpectAsync(
                ExitCode.Stopped,
                "PROBLEM  store",
                Alone with
                {
                    Store = "postgres://iridium:hunter2@127.0.0.1:1/iridium",
                }
            )
        );
        Assert.Empty(Directory.GetFiles(_folder.Path));
    }

    [Fact]
    public async Task It_warns_if_the_store_alone_can_make_links()
    {
        const string InProcess = "iridium.isolation.default = in-process";
        string keys = $"iridium.secrets.keys = \"{Convert.ToBase64String(new byte[32])}\"";

        await ExpectAsync(ExitCode.Ok, "whoever has a copy of the store can make links", Alone, InProcess);
        await ExpectAsync(ExitCode.Ok, "iridium.secrets.keys is set", Alone, $"{InProcess}\n{keys}");
    }

    /// <remarks>A connection to a multicast address fails without any traffic.</remarks>
    [Theory]
    [InlineData(null, ExitCode.Ok, "ok       shop     runs all programs, without a cluster")]
    [InlineData("224.0.0.1", ExitCode.Stopped, "check that it runs")]
    public async Task It_does_not_require_that_the_tool_can_join_an_application(
        string? clusterHost,
        ExitCode code,
        string finding
    )
    {
        string store = _folder.File("shop.db");
        HostApplicationBuilder builder = Host.CreateEmptyApplicationBuilder(null);
        var iridium = builder.Services.AddIridium(options =>
        {
            options.Node.Alias = "shop";
            options.Isolation.Default = TestIsolation.Default;
        });
        iridium.UseSqlite(store);
        if (clusterHost is not null)
            iridium.UseCluster(clusterHost, port: 0, bindHost: "127.0.0.1");
        using IHost application = builder.Build();
        await application.StartAsync();
        try
        {
            await application.Services.GetRequiredService<IIridiumCluster>().WaitUntilReadyAsync();

            await ExpectAsync(code, finding, Alone with { Store = store }, "iridium.isolation.default = in-process");
        }
        finally
        {
            await application.StopAsync();
        }
    }

    [PostgreSqlFact("IRIDIUM_PGBOUNCER")]
    public async Task It_shows_the_oldest_snapshot_and_says_how_to_end_one_that_is_too_old()
    {
        const string InProcess = "iridium.isolation.default = in-process";
        await using PostgresServer server = await PostgresServer.StartAsync();
        NodeSettings settings = Alone with { Store = server.RestrictedThroughPgBouncer };
        await ExpectAsync(ExitCode.Ok, "ok       snapshot nobody holds", settings, InProcess);

        await using var report = new NpgsqlConnection($"{server.Owner};Application Name=report;Pooling=false");
        await report.OpenAsync();
        await new NpgsqlCommand("BEGIN ISOLATION LEVEL REPEATABLE READ; SELECT 1", report).ExecuteNonQueryAsync();
        string young = await ExpectAsync(ExitCode.Ok, "ok       snapshot the oldest is", settings, InProcess);
        Assert.Contains("application 'report'", young);

        await server.ExecuteAsync(
            "DO $$ BEGIN FOR n IN 1..10000 LOOP PERFORM txid_current(); COMMIT; END LOOP; END $$"
        );
        string old = await ExpectAsync(ExitCode.Ok, "warning  snapshot the oldest is", settings, InProcess);
        Assert.Contains($"end it with `SELECT pg_terminate_backend({report.ProcessID})`", old);
    }

    private static async Task<string> ExpectAsync(
        ExitCode code,
        string finding,
        NodeSettings settings,
        string hocon = ""
    )
    {
        using var output = new StringWriter();
        ExitCode actual = await new DoctorCommand(
            settings,
            ConfigurationFactory.ParseString(hocon),
            output,
            CancellationToken.None
        ).RunAsync();
        Assert.True(actual == code && $"{output}".Contains(finding, StringComparison.Ordinal), $"{actual}:\n{output}");
        return $"{output}";
    }

    /// <summary>Like a node, a peer without TLS closes a connection that starts with a handshake.</summary>
    private async Task ReplyAsync(string? authority)
    {
        using TcpClient client = await _peer.AcceptTcpClientAsync();
        if (authority is null)
            return;
        await using var tls = new SslStream(client.GetStream());
        await tls.AuthenticateAsServerAsync(NodeCertificate.Load(_folder.File($"{authority}/node")).Certificate);
    }
}
