using System.Net;
using Iridium.Actors.Features.HttpRequests;
using Iridium.Palladium;
using Microsoft.Extensions.DependencyInjection;

namespace Iridium.Actors.Tests.HttpRequests;

public sealed class HttpModuleTests : IAsyncLifetime
{
    private const string Source = """
        from iridium import http
        def get(url, options={}):
            try:
                return str(http.request(**{"method": "GET", "url": url, **options}).status_code)
            except Exception as error:
                return f"{type(error).__name__}: {error}"
        """;

    private readonly TestStore _store = new();
    private WebServer _server = null!;

    private string Plain => $"http://api.test:{_server.PlainPort}";

    public async Task InitializeAsync() => _server = await WebServer.StartAsync();

    public async Task DisposeAsync()
    {
        await _server.DisposeAsync();
        _store.Dispose();
    }

    [Theory]
    [InlineData("127.0.0.1", true)]
    [InlineData("10.1.2.3", true)]
    [InlineData("172.31.0.1", true)]
    [InlineData("172.32.0.1", false)]
    [InlineData("192.168.1.1", true)]
    [InlineData("169.254.169.254", true)]
    [InlineData("100.64.0.1", true)]
    [InlineData("0.0.0.0", true)]
    [InlineData("224.0.0.1", true)]
    [InlineData("255.255.255.255", true)]
    [InlineData("192.0.0.170", true)]
    [InlineData("192.31.196.1", true)]
    [InlineData("192.88.99.1", true)]
    [InlineData("198.19.0.1", true)]
    [InlineData("203.0.113.1", true)]
    [InlineData("240.0.0.1", true)]
    [InlineData("2001:db8::1", true)]
    [InlineData("3fff::1", true)]
    [InlineData("8.8.8.8", false)]
    [InlineData("::1", true)]
    [InlineData("::", true)]
    [InlineData("::ffff:10.0.0.1", true)]
    [InlineData("::ffff:8.8.8.8", false)]
    [InlineData("64:ff9b::a00:1", true)]
    [InlineData("2002:a00:1::", true)]
    [InlineData("fd00::1", true)]
    [InlineData("fe80::1", true)]
    [InlineData("2606:4700::1111", false)]
    public void Private_addresses_are_recognized(string address, bool isPrivate) =>
        Assert.Equal(isPrivate, PrivateAddress.Is(IPAddress.Parse(address)));

    [Fact]
    public async Task Requests_have_the_shape_of_requests_and_of_urllib()
    {
        await using TestNode node = await StartAsync(WebServer.PublicNetwork, http => http.AllowedHosts = "*");
        ProgramHandle app = await node.DeployAsync(
            "app",
            """
            import asyncio, json
            from urllib.error import HTTPError, URLError
            from urllib.request import Request, urlopen
            from iridium import call, http

            def blocking(url):
                response = http.post(url + "/echo?a=1", json={"é": 7}, params={"b": [2, "x y"], "c": None}, headers={"X-Shop": "tea"})
                yield response.raise_for_status().json(), response.headers["x-SEEN"], response.headers["set-cookie"], len(response.headers["x-key"]) > 0
                yield http.put(url + "/echo", bytes(range(256))).content == bytes(range(256))
                yield http.patch(url + "/echo", data={"a": "b c"}).text, http.head(url + "/echo").headers["x-seen"]
                yield http.post(url + "/echo", "é".encode("latin-1"), headers={"content-type": "text/plain; charset=latin-1"}).text
                for status in 303, 307:
                    response = http.post(url + "/to", b"body", params={"url": "/echo", "status": status})
                    yield response.headers["x-seen"], response.text, response.url == url + "/echo"
                yield http.get(url + "/to", allow_redirects=False).status_code
                try:
                    http.delete(url + "/missing").raise_for_status()
                except http.HTTPError as error:
                    yield str(error).replace(url, ""), error.response.text
                with urlopen(Request(url + "/echo", b'[1]', {"X-Shop": "jam"}), timeout=60) as opened:
                    yield json.load(opened), opened.status, opened.headers["x-seen"], opened.headers.get_all("Set-Cookie"), opened.headers.get_content_type()
                for other in url + "/missing", "https://unknown.example":
                    try:
                        urlopen(other)
                    except HTTPError as error:
                        yield str(error), error.read()
                    except URLError as error:
                        yield str(error)

            def run(url): return "\n".join(map(ascii, blocking(url)))

            async def beside(url):
                waiting = asyncio.create_task(call(http.get, url + "/silence", timeout=600))
                responses = await asyncio.gather(call(http.get, url + "/missing"), asyncio.to_thread(urlopen, url))
                return waiting.cancel(), responses[0].status_code, responses[1].status
            """
        );

        Assert.Equal(
            """
            ({'\xe9': 7}, 'POST /echo?a=1&b=2&b=x+y tea', 'a=1, b=2', True)
            True
            ('a=b+c', 'HEAD /echo')
            '\xe9'
            ('GET /echo', '', True)
            ('POST /echo', 'body', True)
            302
            ('404 Client Error: Not Found for url: /missing', 'no such order')
            ([1], 200, 'POST /echo jam', ['a=1', 'b=2'], 'application/x-www-form-urlencoded')
            ('HTTP Error 404: Not Found', b'no such order')
            '<urlopen error the host unknown.example was not found>'
            """.ReplaceLineEndings("\n"),
            await app.Call<string>("run", _server.Url)
        );
        Assert.Equal((true, 404, 200), await app.Call<(bool, int, int)>("beside", _server.Url));
    }

    [Fact]
    public async Task A_request_that_is_invalid_or_exceeds_a_limit_says_why()
    {
        await using TestNode node = await StartAsync(WebServer.PublicNetwork, http =>
            (http.AllowedHosts, http.MaxBytes) = ("*", 1000)
        );
        ProgramHandle app = await node.DeployAsync("app", Source);
        string url = _server.Url;
        (string Url, object Options, string Expected)[] cases =
        [
            ("file:///etc/passwd", new { }, "ValueError: 'file:///etc/passwd' is not a URL"),
            ("https://a:b@api.test", new { }, "ValueError: a URL cannot have a user"),
            (url, new { Method = "connect" }, "ValueError: 'CONNECT' is not an HTTP method"),
            (url, new { Headers = new { Host = "inside" } }, "ValueError: the header host is set by the node"),
            (url, new { Headers = new { A = "b\r\nHost: inside" } }, "ValueError: the header a contains a line break"),
            (url, new { Data = new string('x', 1001) }, "RequestException: the request body exceeds 1000 bytes"),
            ($"{url}/zeros", new { }, "RequestException: the response from api.test exceeds 1000 bytes"),
            ($"{url}/to", new { }, "RequestException: the request was redirected more than 10 times"),
            ($"{url}/to?url={Plain}", new { }, "302"),
            ($"{url}/silence", new { Timeout = 0.05 }, "Timeout: api.test did not respond within 0.05 s"),
            ($"https://wrong.test:{_server.Port}", new { }, "ConnectionError: the request to wrong.test failed: TLS"),
        ];

        foreach ((string target, object options, string expected) in cases)
            Assert.StartsWith(expected, await app.Call<string>("get", target, options));
    }

    [Fact]
    public async Task Hosts_are_checked_for_each_request_and_redirect_although_a_connection_is_open()
    {
        await using TestNode node = await StartAsync(WebServer.PublicNetwork);
        ProgramHandle open = await node.DeployAsync("app", Source, tenant: "globex");
        ProgramHandle limited = await node.DeployAsync("app", Source, tenant: "acme");
        Assert.Contains("has no grant http-hosts", await limited.Call<string>("get", _server.Url));
        await node.Tenants.SetGrantsAsync("globex", new Grants { HttpHosts = ["*"] });
        await node.Tenants.SetGrantsAsync("acme", new Grants { HttpHosts = [_server.Host] });
        string other = $"https://other.test:{_server.Port}/";

        Assert.Equal(
            "200",
            await open.Call<string>("get", $"{_server.Url}/to?url={other}", new { Auth = new[] { "a", "b" } })
        );
        foreach (string url in (string[])[other, $"{_server.Url}/to?url={other}"])
            Assert.Contains("(the tenant's grant http-hosts)", await limited.Call<string>("get", url));

        Assert.Equal("other.test /", Assert.Single(_server.Requests, one => one.StartsWith("other.test")));
        await node.Tenants.SetGrantsAsync("globex", new Grants { HttpHosts = ["*"], HostModules = ["kv"] });
        Assert.Contains("may not use the module http", await open.Call<string>("get", _server.Url));
    }

    [Fact]
    public async Task A_private_address_needs_the_grant_of_the_tenant_and_of_the_deployment()
    {
        await using TestNode node = await StartAsync(WebServer.Network, http => http.AllowedHosts = "*");
        ProgramHandle app = await node.DeployAsync("app", Source, tenant: "acme");
        (string[] Granted, bool IsAllowed)[] cases =
        [
            (["127.0.0.0/8"], true),
            ([], false),
            (["api.test"], true),
            ([$"127.0.0.1:{_server.Port}"], true),
            (["10.0.0.0/8", "::1", "other.test", "127.0.0.1:1", "api.test:1"], false),
            (["*.test"], true),
        ];
        foreach ((string[] granted, bool isAllowed) in cases)
        {
            await node.Tenants.SetGrantsAsync("acme", new Grants { PrivateHosts = granted });
            Assert.Contains(
                isAllowed ? "200" : "the tenant's grant private-hosts",
                await app.Call<string>("get", _server.Url)
            );
        }

        (Grants Own, bool IsAllowed)[] deployments =
        [
            (new() { HttpHosts = ["*"] }, false),
            (new() { HttpHosts = [_server.Host] }, true),
            (new() { HttpHosts = [] }, false),
            (new() { HttpHosts = [], PrivateHosts = ["127.0.0.1"] }, true),
            (new() { PrivateHosts = [] }, false),
        ];
        foreach ((int index, (Grants own, bool isAllowed)) in deployments.Index())
        {
            IridiumClient client = node.Client.ForTenant("acme");
            await client.DeployAsync(
                $"own{index}",
                TestNode.Source(Source, "app.py"),
                new DeployOptions { Grants = own }
            );
            Assert.Contains(
                isAllowed ? "200" : "the deployment's grant",
                await client.GetProgram($"own{index}").Call<string>("get", _server.Url)
            );
        }
        Assert.Equal(6, _server.Requests.Count);
    }

    [Fact]
    public async Task No_grant_opens_a_port_of_any_node_or_a_metadata_service()
    {
        HttpNetwork network = WebServer.Network with
        {
            Resolve = host =>
                host == "metadata.test" ? [IPAddress.Parse("::ffff:169.254.169.254")] : WebServer.Network.Resolve(host),
        };
        await using TestNode node = await StartAsync(network, alias: "one");
        await using TestNode peer = await StartAsync(network, alias: "two");
        await TestNode.JoinAsync(node, peer);
        await node.Tenants.SetGrantsAsync(
            "acme",
            new Grants { HttpHosts = ["*"], PrivateHosts = ["0.0.0.0/0", "::/0", "*.test"] }
        );
        ProgramHandle app = await node.DeployAsync("app", Source, tenant: "acme");
        node.Get<NodePorts>().Add(_server.Port);
        peer.Get<NodePorts>().Add(_server.MirrorPort);
        await TestNode.Until(() =>
            new[] { node, peer }.All(one =>
                one.Services.Membership.View.Nodes.Sum(member => member.Profile.Ports.Length) == 2
            )
        );
        string[] closed =
        [
            .. new[] { _server.Port, _server.MirrorPort, node.Port, peer.Port }.Select(port => $"api.test:{port}"),
            .. "127.1 127.0.0.2 2130706433 [::1] [::ffff:7f00:1]".Split(' ').Select(host => $"{host}:{_server.Port}"),
            .. "metadata.test 169.254.169.254 0xa9fea9fe [fd00:ec2::254] [64:ff9b::a9fe:a9fe] 168.63.129.16".Split(' '),
            $"0.0.0.0:{_server.PlainPort}",
        ];

        foreach (
            string url in closed.SelectMany(host => (string[])[$"http://{host}/", $"{Plain}/to?url=http://{host}/"])
        )
            Assert.StartsWith("PermissionError: programs may never reach", await app.Call<string>("get", url));
    }

    [TinyProxy.Fact]
    public async Task A_proxy_gets_only_the_addresses_that_the_node_has_checked()
    {
        using TinyProxy proxy = await TinyProxy.StartAsync();
        await using (TestNode node = await StartBehindAsync("node:hunter2"))
        {
            ProgramHandle app = await node.DeployAsync("app", Source);
            node.Get<NodePorts>().Add(_server.MirrorPort);
            Assert.Equal("200", await app.Call<string>("get", $"http://direct.test:{_server.PlainPort}"));
            Assert.Empty(proxy.Targets);
            Assert.Equal("200", await app.Call<string>("get", $"{Plain}/to?url={_server.Url}"));
            foreach (string host in (string[])["169.254.169.254", "127.0.0.2", $"api.test:{_server.MirrorPort}"])
                Assert.StartsWith("PermissionError", await app.Call<string>("get", $"{Plain}/to?url=http://{host}"));
            Assert.Equal([$"127.0.0.1:{_server.PlainPort}", $"127.0.0.1:{_server.Port}"], proxy.Targets.Distinct());
            Assert.Contains("api.test /", _server.Requests);
        }
        await using TestNode stranger = await StartBehindAsync("node:wrong");
        Assert.Matches(
            "ConnectionError: .* has answered CONNECT with 40[17]$",
            await stranger.Client.GetProgram("app").Call<string>("get", _server.Url)
        );

        Task<TestNode> StartBehindAsync(string user) =>
            StartAsync(WebServer.PublicNetwork, http =>
                (http.AllowedHosts, http.Proxy, http.ProxyBypass) = (
                    "*",
                    $"http://{user}@127.0.0.1:{proxy.Port}",
                    "direct.test"
                )
            );
    }

    private Task<TestNode> StartAsync(
        HttpNetwork network,
        Action<HttpOptions>? configure = null,
        string? alias = null
    ) =>
        TestNode.StartAsync(
            _store.Location,
            alias,
            configure: options =>
            {
                options.Modules.Http.Timeout = TestNode.Patience;
                configure?.Invoke(options.Modules.Http);
            },
            build: iridium => iridium.Services.AddSingleton(network)
        );
}
