using System.Diagnostics;
using System.Net;
using System.Net.Http.Json;
using System.Net.Sockets;
using System.Text.Json;
using Iridium.Node.Tests.Client;
using Iridium.Node.Tests.Dashboard;
using Iridium.Node.Tests.Documentation;

namespace Iridium.Node.Tests.Endpoints;

/// <summary>
/// The script of the guide in Chromium, on a page of another origin, with two nodes behind nginx. The first node runs
/// the program, and nginx prefers it.
/// </summary>
[Trait("Category", "Long")]
public sealed class LiveQueryBrowserTests : IAsyncLifetime, IDisposable
{
    private const string Order = """
        status = "new"
        def change(to: str):
            global status
            status = to
        """;

    private const string Membership = "iridium.cluster.store-membership = on";

    private readonly Daemon _owner = new() { Arguments = [], Config = Membership };
    private readonly Daemon _other = new()
    {
        Alias = "node2",
        Arguments = [],
        Config = Membership,
    };
    private readonly HttpClient _http = new(new SocketsHttpHandler { UseProxy = false });
    private readonly int _pagePort = FreePort();
    private readonly int _proxyPort = FreePort();
    private Process? _nginx;

    public async Task InitializeAsync()
    {
        _owner.Variables["IRIDIUM_STORE"] = _other.Variables["IRIDIUM_STORE"] = _owner.Folder.File("store.db");
        await _owner.InitializeAsync();
        (await _owner.RunAsync("deploy", _owner.Folder.File("order.py", Order))).Succeeded();
        (await _owner.RunAsync("call", "order/7", "change", "placed")).Succeeded();
        await _other.InitializeAsync();
    }

    public async Task DisposeAsync()
    {
        _nginx?.Kill();
        await _other.DisposeAsync();
        await _owner.DisposeAsync();
    }

    public void Dispose()
    {
        _nginx?.Dispose();
        _http.Dispose();
    }

    [Fact]
    public async Task A_page_follows_an_order_through_the_death_of_its_node()
    {
        await StartNginxAsync();
        var request = new { program = "order/7", expression = "status" };
        using HttpResponseMessage created = await _http.PostAsJsonAsync(
            new Uri($"http://{_owner.Address}/api/links"),
            request
        );
        string link = new Uri(
            $"{(await created.Content.ReadFromJsonAsync<JsonElement>()).GetProperty("url")}"
        ).PathAndQuery;
        await using DashboardTab tab = await DashboardTab.OpenAsync();
        await tab.Page.GoToAsync($"http://localhost:{_pagePort}/");
        await tab.Page.EvaluateExpressionAsync(
            new Page("docs/write-scripts/live-queries.md").Blocks.Single(one => one.Language == "js").Text
        );
        const string Follow = "(id, url) => follow(url, value => document.getElementById(id).append(`${value};`))";
        await tab.Page.EvaluateFunctionAsync(Follow, "proxied", $"http://127.0.0.1:{_proxyPort}{link}");
        await tab.Page.EvaluateFunctionAsync(Follow, "direct", $"http://{_other.Address}{link}");
        await ShowsAsync("placed;");
        (await _owner.RunAsync("call", "order/7", "change", "paid")).Succeeded();
        await ShowsAsync("placed;paid;");
        Assert.Matches("Node: +node1", (await _other.RunAsync("describe", "order/7")).Succeeded());

        _owner.Kill();
        (await _other.RunAsync("call", "order/7", "change", "shipped")).Succeeded();

        await ShowsAsync("paid;shipped;");
        // That stream has never broken, and so has repeated nothing.
        await tab.ShowsAsync("#direct", "placed;paid;shipped;");
        tab.AssertNoProblems();

        async Task ShowsAsync(string values)
        {
            await tab.ShowsAsync("#proxied", values);
            await tab.ShowsAsync("#direct", values);
        }
    }

    private static int FreePort()
    {
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        return ((IPEndPoint)listener.LocalEndpoint).Port;
    }

    /// <summary>It buffers, as by default, and compresses everything.</summary>
    private async Task StartNginxAsync()
    {
        string[] buffers = ["client_body", "proxy", "fastcgi", "uwsgi", "scgi"];
        string settings = $$"""
            daemon off; master_process off; pid nginx.pid;
            events {}
            http {
              access_log off; gzip on; gzip_types *; gzip_proxied any;
              {{string.Concat(buffers.Select(name => $"{name}_temp_path {name};"))}}
              upstream iridium { server {{_owner.Address}}; server {{_other.Address}} backup; }
              server {
                listen 127.0.0.1:{{_proxyPort}};
                location /api/ { proxy_pass http://iridium; proxy_http_version 1.1; }
              }
              server {
                listen 127.0.0.1:{{_pagePort}};
                default_type text/html;
                return 200 '<p id="proxied"></p><p id="direct"></p>';
              }
            }
            """;
        string file = _other.Folder.File("nginx.conf", settings);
        string[] arguments = ["-p", _other.Folder.Path, "-c", file, "-e", "stderr", "-g", "error_log stderr notice;"];
        _nginx = Process.Start(new ProcessStartInfo("/usr/sbin/nginx", arguments) { RedirectStandardError = true })!;
        // Its first notice follows the opening of its ports.
        Assert.Contains("[notice]", await _nginx.StandardError.ReadLineAsync().WaitAsync(Daemon.Patience));
    }
}
