using System.Net;
using System.Net.Http.Json;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Authentication;
using System.Security.Cryptography.X509Certificates;
using System.Text.RegularExpressions;
using Iridium.Actors;
using Iridium.Actors.Features.HttpRequests;
using Iridium.Node.Endpoints;
using Iridium.Node.Operations;
using Iridium.Palladium;
using Microsoft.AspNetCore.Authentication.JwtBearer;
using Microsoft.Diagnostics.Tracing;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;

namespace Iridium.Node.Tests.Client;

/// <summary>Hostile peers try to make a node connect to a server that nobody has allowed.</summary>
/// <remarks>The tool forbids downloads for its whole process, so the libraries are also tested in this one.</remarks>
public sealed class ConnectionTests : IAsyncLifetime
{
    private const string Source = """
        from iridium import http
        def get(url, secret):
            try:
                return str(http.get(url, secret=secret, timeout=60).status_code)
            except Exception as error:
                return f"{type(error).__name__}: {error}"
        """;

    private readonly HostileServer _forbidden = new();
    private readonly Daemon _node = new();

    public Task InitializeAsync() => Task.CompletedTask;

    public Task DisposeAsync()
    {
        _forbidden.Dispose();
        return _node.DisposeAsync();
    }

    [LinuxFact]
    public async Task Requests_redirects_and_oauth_connect_only_to_granted_addresses()
    {
        using X509Certificate2 authority = HostileServer.CreateAuthority();
        using var trusted = new HostileServer(_forbidden.CreateBait(authority));
        using var untrusted = new HostileServer(_forbidden.CreateBait());
        _node.Variables["SSL_CERT_FILE"] = _node.Folder.File("ca.pem", authority.ExportCertificatePem());
        _node.Variables["IRIDIUM_SECRET_KEYS"] = Convert.ToBase64String(new byte[32]);
        await StartRecordingAsync();
        using var api = new HttpClient(new SocketsHttpHandler { UseProxy = false });
        await PutAsync("tenants/default/grants", new { privateHosts = new[] { trusted.Host, untrusted.Host } });
        await PutAsync("deployments/app", new { source = Source });

        Assert.Contains("200", await GetAsync(trusted.Url));
        Assert.Contains("TLS", await GetAsync(untrusted.Url));
        Assert.Contains("PermissionError", await GetAsync(_forbidden.Url));
        Assert.Contains("TLS", await GetAsync($"{trusted.Url}/to/{untrusted.Url}"));
        Assert.Contains("PermissionError", await GetAsync($"{trusted.Url}/to/https://localhost:{_forbidden.Port}"));
        Assert.Contains("TLS", await GetWithTokenAsync(untrusted.Url));
        Assert.Contains("PermissionError", await GetWithTokenAsync($"https://{_forbidden.Host}"));
        Assert.Contains("answered 307", await GetWithTokenAsync($"{trusted.Url}/to/{_forbidden.Url}"));

        Assert.Equal(new[] { trusted.Host, untrusted.Host }.Order(), await StopRecordingAsync());

        async Task PutAsync(string path, object body)
        {
            using HttpResponseMessage response = await api.PutAsJsonAsync(UrlOf(path), body);
            Assert.True(response.IsSuccessStatusCode, await response.Content.ReadAsStringAsync());
        }
        async Task<string> GetAsync(string url, string? secret = null)
        {
            using HttpResponseMessage response = await api.PostAsJsonAsync(UrlOf("call/app/get"), new { url, secret });
            return await response.Content.ReadAsStringAsync();
        }
        async Task<string> GetWithTokenAsync(string tokenUrl)
        {
            var oauth = new { tokenUrl, clientId = "shop" };
            await PutAsync(
                "secrets/api",
                new
                {
                    value = "9fQ2xT7mWb41c1ient5ecret",
                    host = trusted.Host,
                    oauth,
                }
            );
            return await GetAsync(trusted.Url, "api");
        }
        string UrlOf(string path) => $"http://{_node.Address}/api/{path}";
    }

    [LinuxFact]
    public async Task A_client_certificate_at_the_clusters_port_causes_no_connection()
    {
        new CertsCommand(_node.Folder.File("certs"), ["node1"], [], false).Run(TextWriter.Null);
        _node.Arguments = ["--start-cluster", $"--tls={_node.Folder.File("certs/node1")}"];
        await StartRecordingAsync();
        using var api = new HttpClient(new SocketsHttpHandler { UseProxy = false });
        string cluster = await api.GetStringAsync($"http://{_node.Address}/api/cluster");
        using var socket = new TcpClient();
        await socket.ConnectAsync(IPEndPoint.Parse(Regex.Match(cluster, @"127\.0\.0\.1:\d+").Value));
        await using var tls = new SslStream(socket.GetStream(), false, (_, _, _, _) => true);
        var bait = new SslClientAuthenticationOptions
        {
            TargetHost = "node1",
            ClientCertificateContext = _forbidden.CreateBait(),
        };

        // The node ends the handshake when it has validated the certificate.
        await Assert.ThrowsAsync<AuthenticationException>(() =>
            tls.AuthenticateAsClientAsync(bait).WaitAsync(Daemon.Patience)
        );

        Assert.Empty(await StopRecordingAsync());
    }

    [Theory, InlineData(false), InlineData(true)]
    public async Task The_certificate_of_a_host_or_a_proxy_causes_no_download(bool isProxy)
    {
        using var server = new HostileServer(_forbidden.CreateBait());
        using var transport = new HttpTransport(new HttpOptions { Proxy = isProxy ? server.Url : "" }, new());
        var written = OutgoingRequest.Parse("GET", server.Url, [], []);
        var request = CheckedRequest.Create(written, new(written.Url, [IPAddress.Loopback]), [], hostHasSecrets: false);

        await Assert.ThrowsAsync<HostException>(() => transport.SendAsync(request, beginSending: null, default));

        Assert.Equal((1, 0), (server.Connections, _forbidden.Connections));
    }

    [Fact]
    public async Task The_certificate_of_a_database_causes_no_download()
    {
        using var server = new HostileServer(_forbidden.CreateBait(), isPostgres: true);
        string store = $"Host=127.0.0.1;Port={server.Port};Username=a;SSL Mode=VerifyFull;GSS Encryption Mode=Disable";

        await _node.RunAsync("store", "token", "operator", "--store", store);

        Assert.NotEqual(0, server.Connections);
        Assert.Equal(0, _forbidden.Connections);
    }

    [Fact]
    public async Task The_certificate_of_the_jwt_authority_causes_no_download()
    {
        using var authority = new HostileServer(_forbidden.CreateBait());
        var services = new ServiceCollection();
        new HttpSecurity(new() { JwtAuthority = authority.Url, JwtAudience = "iridium" }).AddTo(services);
        await using ServiceProvider provider = services.BuildServiceProvider();
        JwtBearerOptions options = provider.GetRequiredService<IOptionsMonitor<JwtBearerOptions>>().Get("Jwt");

        await Assert.ThrowsAsync<InvalidOperationException>(() =>
            options.ConfigurationManager!.GetConfigurationAsync(default)
        );

        Assert.NotEqual(0, authority.Connections);
        Assert.Equal(0, _forbidden.Connections);
    }

    /// <summary>Has the runtime trace every socket that the node's process connects, whichever code asks.</summary>
    private Task StartRecordingAsync()
    {
        _node.Variables["IRIDIUM_DEFAULT_ISOLATION"] = "in-process";
        _node.Variables["DOTNET_EnableEventPipe"] = "1";
        _node.Variables["DOTNET_EventPipeRundown"] = "0";
        _node.Variables["DOTNET_EventPipeConfig"] = "System.Net.Sockets:0:4";
        _node.Variables["DOTNET_EventPipeOutputPath"] = _node.Folder.File("{pid}.nettrace");
        return _node.InitializeAsync();
    }

    private async Task<string[]> StopRecordingAsync()
    {
        await _node.StopAsync();
        SortedSet<string> targets = [];
        foreach (string file in Directory.GetFiles(_node.Folder.Path, "*.nettrace"))
        {
            using var trace = new EventPipeEventSource(file);
            trace.Dynamic.All += traced =>
            {
                if (traced is { TaskName: "Connect", Opcode: TraceEventOpcode.Start })
                    targets.Add(Describe((string)traced.PayloadValue(0)));
            };
            trace.Process();
        }
        return [.. targets];
    }

    /// <param name="socketAddress">Such as <c>InterNetwork:16:{0,80,127,0,0,1,0,0,0,0,0,0,0,0}</c>.</param>
    private static string Describe(string socketAddress)
    {
        byte[] bytes = [.. socketAddress.Split('{', '}')[1].Split(',').Select(byte.Parse)];
        var address = new IPAddress(socketAddress.StartsWith("InterNetworkV6") ? bytes[6..22] : bytes[2..6]);
        return $"{(address.IsIPv4MappedToIPv6 ? address.MapToIPv4() : address)}:{bytes[0] << 8 | bytes[1]}";
    }

    private sealed class LinuxFactAttribute : FactAttribute
    {
        public LinuxFactAttribute() =>
            Skip = OperatingSystem.IsLinux() ? null : "SSL_CERT_FILE and the limit on downloads apply only on Linux.";
    }
}
