using System.Security.Cryptography;
using System.Text;
using System.Text.Json;
using Iridium.Actors.Features.Secrets;
using Iridium.Actors.Tests.HttpRequests;
using Iridium.Actors.Tests.Workers;
using Iridium.Palladium;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Time.Testing;

namespace Iridium.Actors.Tests.Secrets;

public sealed class SecretTests : IAsyncLifetime
{
    private const string Value = "sk_live/9fQ2xT7mWb+41ZcPe";

    private const string Withheld = "is withheld: it contains a part of a secret";

    private const string Source = """
        import asyncio
        from iridium import call, http
        seen = []
        def fetch(url, secret="stripe", method="GET", headers=None):
            seen.append(http.request(method, url, secret=secret, headers=headers))
            return seen[-1].status_code
        async def fetch_many(url):
            return [one.status_code for one in await asyncio.gather(*[call(http.get, url, secret="stripe") for _ in range(5)])]
        """;

    private readonly string _key = NewKey();
    private readonly TestStore _store = new();
    private readonly FakeTimeProvider _time = new();
    private WebServer _server = null!;

    private string Url => _server.Url;

    private SecretUse Bearer =>
        new()
        {
            Host = _server.Host,
            Header = "Authorization",
            Template = "Bearer {value}",
        };

    public async Task InitializeAsync() => _server = await WebServer.StartAsync();

    public async Task DisposeAsync()
    {
        await _server.DisposeAsync();
        _store.Dispose();
    }

    [Fact]
    public async Task A_secret_replaces_what_a_program_puts_in_its_place_and_no_quote_of_it_comes_back()
    {
        await using TestNode node = await StartAsync(_key);
        ProgramHandle app = await DeployWithSecretAsync(node);
        string Basic(string text) => $"Basic {Convert.ToBase64String(Encoding.ASCII.GetBytes(text))}";
        (SecretUse Use, string Sent)[] places =
        [
            (new() { Host = _server.Host, Basic = "ada" }, $"a=1&KEY=x {Basic($"ada:{Value}")}"),
            (new() { Host = _server.Host, Basic = "{value}" }, $"a=1&KEY=x {Basic($"{Value}:")}"),
            (new() { Host = _server.Host, Query = "key" }, $"a=1&key={Uri.EscapeDataString(Value)} own"),
            (Bearer, $"a=1&KEY=x Bearer {Value}"),
        ];

        foreach ((SecretUse use, string sent) in places)
        {
            await SetAsync(node, "acme", use);
            Assert.Equal(
                200,
                await app.Call<int>("fetch", $"{Url}/?a=1&KEY=x", "stripe", "GET", new { Authorization = "own" })
            );
            Assert.Equal($"api.test /?{sent}", _server.Requests.Last());
            Assert.EndsWith(Withheld, await FailureAsync(app, "RequestException", "fetch", $"{Url}/quote"));
        }

        Assert.EndsWith(Withheld, await FailureAsync(app, "RequestException", "fetch", $"{Url}/header"));
        string log = $"http://API.test.:{_server.PlainPort}/log";
        Assert.EndsWith(Withheld, await FailureAsync(app, "RequestException", "fetch", log, null));
        Assert.Contains(
            "Content-Encoding",
            await FailureAsync(app, "RequestException", "fetch", $"{log}?as=zstd", null)
        );
        await SetAsync(node, "acme", new() { Host = $"api.test:{_server.MirrorPort}", Header = "Authorization" });
        Assert.EndsWith(
            "is not valid HTTP",
            await FailureAsync(app, "ConnectionError", "fetch", $"https://api.test:{_server.MirrorPort}")
        );
        Assert.NotEmpty(_store.Search(Withheld));
        Assert.Empty(_store.Search("9fQ2xT7mWb"));
        Assert.DoesNotContain(node.Log, line => line.Contains("9fQ2xT7mWb"));
    }

    [Fact]
    public async Task A_host_that_had_no_secret_is_searched_as_soon_as_one_has_been_sent()
    {
        await using TestNode node = await StartAsync(_key);
        ProgramHandle app = await node.DeployAsync("app", Source, tenant: "acme");
        await node.Services.Session.RefreshAsync();
        Assert.Equal(200, await app.Call<int>("fetch", $"{Url}/log", null));
        // As if another node had stored it, and had crashed before it told anyone.
        var secret = new StoredSecret("acme", "stripe", Bearer.Host, Bearer.ToStored(), DateTimeOffset.UtcNow);
        StoredSecret encrypted = new SecretKeys(node.Services.Options.Secrets).Encrypt(secret, Value);
        await node.Services.Session.Store!.Secrets.SetAsync(encrypted, maxStoredBytes: null);

        await app.Call("fetch", Url);

        Assert.EndsWith(Withheld, await FailureAsync(app, "RequestException", "fetch", $"{Url}/log", null));
    }

    [Fact]
    public async Task A_request_has_several_secrets_and_one_in_its_path_appears_nowhere()
    {
        const string Token = "4711:AAFx7Tq2LmZ90bWc";
        await using TestNode node = await StartAsync(_key);
        ProgramHandle app = await DeployWithSecretAsync(node);
        IIridiumSecrets secrets = node.Client.ForTenant("acme").Secrets;
        var inPath = new SecretUse { Host = _server.Host, Segment = "/bot{value}" };
        await secrets.SetAsync("bot", Token, inPath);
        await secrets.SetAsync("basic", Value, new() { Host = _server.Host, Basic = "ada" });
        string[] both = ["bot", "stripe"];

        await app.Call("fetch", $"{Url}/botX/to?url=send", both);
        await app.Call("fetch", $"{Url}/botX/to?url=/bottle", both);

        string[] paths = [$"/bot{Token}/to?url=send", $"/bot{Token}/send", $"/bot{Token}/to?url=/bottle", "/bottle"];
        Assert.Equal(paths.Select(path => $"api.test {path} Bearer {Value}"), _server.Requests);
        Assert.EndsWith(Withheld, await FailureAsync(app, "RequestException", "fetch", $"{Url}/botX/echo", "bot"));
        Assert.EndsWith("/botSECRET", await FailureAsync(app, "PermissionError", "fetch", $"{Url}/a/botX", "bot"));
        Assert.Contains("same place", await FailureAsync(app, "ValueError", "fetch", Url, new[] { "stripe", "basic" }));
        await Assert.ThrowsAsync<ArgumentException>(() => secrets.SetAsync("bot", "two/segments", inPath));
        Assert.Empty(_store.Search("AAFx7Tq2"));
        Assert.DoesNotContain(node.Log, line => line.Contains("AAFx7Tq2"));
    }

    [Fact]
    public async Task The_user_of_a_secret_is_public_only_with_a_long_password()
    {
        const string User = "AC93kq7Zx1Lp0Tt5";
        const string Password = "p7Qw2Nn8Rr4Ys6Vm";
        await using TestNode node = await StartAsync(_key);
        ProgramHandle app = await DeployWithSecretAsync(node);
        IIridiumSecrets secrets = node.Client.ForTenant("acme").Secrets;
        var use = new SecretUse { Host = _server.Host, Basic = "{value}" };

        await secrets.SetAsync("stripe", $"{User}:{Password}", use);
        Assert.Equal(200, await app.Call<int>("fetch", $"{Url}/echo?{User}"));
        Assert.EndsWith(Withheld, await FailureAsync(app, "RequestException", "fetch", $"{Url}/quote"));

        await secrets.SetAsync("stripe", $"{User}:{Password[1..]}", use);
        Assert.EndsWith(Withheld, await FailureAsync(app, "RequestException", "fetch", $"{Url}/echo?{User}"));
        Assert.EndsWith(Withheld, await FailureAsync(app, "RequestException", "fetch", $"{Url}/echo?{Password}"));

        await secrets.SetAsync("stripe", $"{User}:api_token", use);
        Assert.Equal(200, await app.Call<int>("fetch", $"{Url}/echo?api_token"));
        Assert.EndsWith(Withheld, await FailureAsync(app, "RequestException", "fetch", $"{Url}/quote"));
    }

    [Fact]
    public async Task A_secret_stays_within_its_paths_and_its_host_through_redirects()
    {
        await using TestNode node = await StartAsync(_key);
        ProgramHandle app = await DeployWithSecretAsync(node);
        await SetAsync(
            node,
            "acme",
            new()
            {
                Host = _server.Host,
                Paths = ["/v1/refunds"],
                Header = "Authorization",
            }
        );
        string[] outside =
        [
            "",
            "s",
            "/../keys",
            "/%2e%2e/keys",
            "/..%2Fkeys",
            "/a%5C..%5C..%5Ckeys",
            "\\..\\keys",
            "/..;/keys",
            "/%252e%252e/keys",
            "/.%09./keys",
            "/%c0%ae%c0%ae/keys",
            "%2Fa",
        ];
        foreach (string rest in outside)
            Assert.Contains(
                "only to the paths /v1/refunds",
                await FailureAsync(app, "PermissionError", "fetch", rest == "" ? Url : $"{Url}/v1/refunds{rest}")
            );
        Assert.Empty(_server.Requests);
        string back = Uri.EscapeDataString($"https://other.test:{_server.Port}/to?url={Url}/v1/refunds/back");

        foreach (string rest in (string[])["", "/a%2Fb", "/to?url=7", "/to?url=/v1/keys", $"/to?url={back}"])
            await app.Call("fetch", $"{Url}/v1/refunds{rest}");

        Assert.Equal(
            [
                $"api.test /v1/refunds {Value}",
                $"api.test /v1/refunds/a%2Fb {Value}",
                $"api.test /v1/refunds/7 {Value}",
                "api.test /v1/keys",
                $"other.test /to?url={Url}/v1/refunds/back",
                "api.test /v1/refunds/back",
            ],
            _server.Requests.Where(one => !one.Contains("/refunds/to?"))
        );
    }

    [Fact]
    public async Task A_request_that_could_disclose_a_secret_is_not_sent()
    {
        await using TestNode node = await StartAsync(_key);
        ProgramHandle app = await DeployWithSecretAsync(node);
        ProgramHandle neighbor = await node.DeployAsync("app", Source, tenant: "globex");
        string other = $"other.test:{_server.Port}";
        var rewrite = new Dictionary<string, string> { ["x-original_url"] = "/keys" };

        foreach (string url in (string[])[$"https://{other}/", $"http://{_server.Host}/", "https://api.test/"])
            Assert.Contains($"only to {Url}", await FailureAsync(app, "PermissionError", "fetch", url));
        Assert.Contains("TRACE", await FailureAsync(app, "PermissionError", "fetch", Url, "stripe", "trace"));
        Assert.Contains(
            "Range",
            await FailureAsync(app, "PermissionError", "fetch", Url, null, "GET", new { Range = "bytes=0-6" })
        );
        Assert.Contains(
            "X-Original-URL",
            await FailureAsync(app, "PermissionError", "fetch", Url, "stripe", "GET", rewrite)
        );
        Assert.Contains("there is no secret 'stripe'", await FailureAsync(neighbor, "RequestException", "fetch", Url));
        _store.Execute("UPDATE iridium_secret SET placement = REPLACE(placement, 'api.test', 'other.test')");
        Assert.Contains(
            "cannot be decrypted",
            await FailureAsync(app, "RequestException", "fetch", $"https://{other}/")
        );
        Assert.True(await node.Client.ForTenant("acme").Secrets.DeleteAsync("stripe"));
        Assert.Contains("there is no secret 'stripe'", await FailureAsync(app, "RequestException", "fetch", Url));

        Assert.Empty(_server.Requests);
    }

    [Theory]
    [InlineData(201, 201, """{"access_token": "t0ken+9fQ2", "expires_in": "60"}""", true)]
    [InlineData(200, 200, "access_token=t0ken%2B9fQ2&expires_in=60&token_type=bearer\n", true)]
    [InlineData(200, 200, "\uFEFF{\"access_token\": \"t0ken+9fQ2\", \"expires_in\": 59.9}", true)]
    [InlineData(200, 200, """{"access_token": "t0ken+9fQ2", "expires_in": 0}""", false)]
    [InlineData(403, 200, """{"access_token": "t0ken+9fQ2", "expires_in": null}""", false)]
    [InlineData(200, 201, """{"access_token": "t0ken+9fQ2"}""", false)]
    public async Task Token_responses_can_depart_from_the_standard(int toBasic, int status, string body, bool expires)
    {
        await using TestNode node = await StartAsync(_key);
        ProgramHandle app = await node.DeployAsync("app", Source, tenant: "acme");
        string query = $"basic={toBasic}&status={status}&body={Uri.EscapeDataString(body)}";
        var client = new OAuthClient { TokenUrl = $"https://auth.test:{_server.Port}/grant?{query}", ClientId = "a" };
        var use = new SecretUse { Host = _server.Host, OAuth = client };
        await node.Client.ForTenant("acme").Secrets.SetAsync("stripe", WebServer.ClientSecret, use);
        _server.Tokens["t0ken+9fQ2"] = true;

        Assert.True(await AsksForTokenAsync());
        Assert.False(await AsksForTokenAsync());
        _time.Advance(TimeSpan.FromMinutes(1));
        Assert.Equal(expires, await AsksForTokenAsync());

        async Task<bool> AsksForTokenAsync()
        {
            _server.Requests.Clear();
            Assert.Equal(200, await app.Call<int>("fetch", $"{Url}/protected"));
            return _server.Requests.Count > 1;
        }
    }

    [Fact]
    public async Task The_node_keeps_an_OAuth_token_until_it_expires_or_is_refused()
    {
        await _server.DisposeAsync();
        _server = await WebServer.StartAsync(hasOAuth: true);
        await using TestNode node = await StartAsync(_key);
        ProgramHandle app = await DeployWithSecretAsync(node);
        string url = $"{Url}/protected";
        await SetClientAsync(WebServer.ClientSecret, $"auth.test:{_server.Port}");

        Assert.Equal(Enumerable.Repeat(200, 5), await app.Call<List<int>>("fetch_many", url));
        _time.Advance(TimeSpan.FromMinutes(8));
        Assert.Equal(200, await app.Call<int>("fetch", url));
        string first = Assert.Single(_server.Tokens).Key;
        _server.Tokens[first] = false;
        Assert.Equal(200, await app.Call<int>("fetch", url));
        _time.Advance(TimeSpan.FromMinutes(10));
        Assert.Equal(200, await app.Call<int>("fetch", url));

        Assert.Equal(3, _server.Tokens.Count);
        Assert.EndsWith(Withheld, await FailureAsync(app, "RequestException", "fetch", $"{Url}/quote"));
        Assert.EndsWith(Withheld, await FailureAsync(app, "RequestException", "fetch", $"{Url}/log", null));
        await SetClientAsync(Value, $"auth.test:{_server.Port}");
        Assert.Contains("answered 401 invalid_client;", await FailureAsync(app, "RequestException", "fetch", url));
        await SetClientAsync(WebServer.ClientSecret, "10.0.0.1");
        Assert.Contains("grant private-hosts", await FailureAsync(app, "PermissionError", "fetch", url));
        Assert.All([.. _server.Tokens.Keys, WebServer.ClientSecret, Value], text =>
            Assert.Empty(_store.Search(text[^12..]))
        );

        Task SetClientAsync(string value, string host)
        {
            var client = new OAuthClient
            {
                TokenUrl = $"https://{host}/token",
                ClientId = WebServer.ClientId,
                Scope = "refunds",
            };
            return node
                .Client.ForTenant("acme")
                .Secrets.SetAsync("stripe", value, new() { Host = _server.Host, OAuth = client });
        }
    }

    [Fact]
    public async Task A_program_pays_for_decrypting_the_secrets_of_a_host()
    {
        await using TestNode node = await StartAsync(_key);
        await SetAsync(node, "acme");
        var clock = new FakeTimeProvider { AutoAdvanceAmount = TimeSpan.FromSeconds(1) };
        TimeSpan charged = TimeSpan.Zero;
        var call = new HostCallContext(new IdempotencyKey(Guid.NewGuid()) { Tenant = "acme" })
        {
            Meter = (clock, used => charged += used),
        };

        OpenSecret[] secrets = await new SecretSource(node.Services, call, default).OpenAllAsync(new Uri(Url));

        Assert.Equal(Value, Assert.Single(secrets).Value);
        Assert.Equal(TimeSpan.FromSeconds(1), charged);
    }

    [Fact]
    public async Task A_host_has_a_limited_number_of_secrets_on_all_its_ports()
    {
        await using TestNode node = await StartAsync(_key);
        Task Set(string name, string host) =>
            node.Client.Secrets.SetAsync(name, Value, new() { Host = host, Query = "key" });
        await Task.WhenAll(Enumerable.Range(1, 100).Select(port => Set($"s{port}", $"A.test:{port}")));

        await Assert.ThrowsAsync<QuotaExceededException>(() => Set("more", "a.test"));
        await Set("s1", "a.test");
        await Set("more", "a.test2");
    }

    [Theory]
    [InlineData("""{"Host": "*", "Header": "A"}""", "one host")]
    [InlineData("""{"Host": "a"}""", "exactly one place")]
    [InlineData("""{"Host": "a", "Header": "A", "Query": "a"}""", "exactly one place")]
    [InlineData("""{"Host": "a", "Header": "Host"}""", "one that programs can set")]
    [InlineData("""{"Host": "a", "Header": "A", "Template": "Bearer"}""", "contains {value}")]
    [InlineData("""{"Host": "a", "Header": "A", "Template": "{value}\r\nB: c"}""", "contains {value}")]
    [InlineData("""{"Host": "a", "Query": "a", "Template": "{value}"}""", "needs a header")]
    [InlineData("""{"Host": "a", "Basic": "a:b"}""", "without a colon")]
    [InlineData("""{"Host": "a", "Query": "a", "Paths": []}""", "paths")]
    [InlineData("""{"Host": "a", "Query": "a", "Paths": ["v1"]}""", "paths")]
    [InlineData("""{"Host": "a", "Query": "a", "Paths": ["/v1/../a"]}""", "paths")]
    [InlineData("""{"Host": "a", "Query": "a", "Paths": [null]}""", "paths")]
    [InlineData("""{"Host": "a", "oauth": {"TokenUrl": "http://a", "ClientId": "a"}}""", "https://")]
    public void An_invalid_use_is_rejected(string use, string expected) =>
        Assert.Contains(
            expected,
            Assert
                .Throws<ArgumentException>(() =>
                    SecretRules.Validate(Value, JsonSerializer.Deserialize<SecretUse>(use)!)
                )
                .Message
        );

    [Fact]
    public async Task A_tenant_has_either_secrets_or_a_shared_worker_and_its_deletion_removes_them()
    {
        await using TestNode node = await StartAsync(_key);
        await DeployWithSecretAsync(node);
        await node.Tenants.SetIsolationAsync("free", TenantIsolation.Shared("pool"));

        await Assert.ThrowsAsync<SecretRejectedException>(() =>
            node.Tenants.SetIsolationAsync("acme", TenantIsolation.Shared("pool"))
        );
        await Assert.ThrowsAsync<SecretRejectedException>(() => SetAsync(node, "free"));

        Assert.Null((await node.Tenants.GetAsync("acme"))!.Isolation);
        await node.Tenants.DeleteAsync("acme");
        Assert.Equal(0, _store.Count("iridium_secret"));
    }

    [Fact]
    public async Task After_a_rotation_the_old_key_is_not_needed()
    {
        string newKey = NewKey();
        await using (TestNode first = await StartAsync(_key))
            await DeployWithSecretAsync(first);
        await using (TestNode keyless = await StartAsync(""))
            Assert.Contains(
                "iridium.secrets.keys",
                (await Assert.ThrowsAsync<SecretRejectedException>(() => SetAsync(keyless, "acme"))).Message
            );
        await using (TestNode early = await StartAsync(newKey))
            Assert.Equal(new SecretRotation { Rotated = 0, Unreadable = 1 }, await early.Tenants.RotateSecretsAsync());
        await using (TestNode both = await StartAsync($"{newKey} {_key}"))
        {
            Assert.Equal(new SecretRotation { Rotated = 1, Unreadable = 0 }, await both.Tenants.RotateSecretsAsync());
            Assert.Equal(new SecretRotation { Rotated = 0, Unreadable = 0 }, await both.Tenants.RotateSecretsAsync());
        }

        await using TestNode node = await StartAsync(newKey);
        await node.Client.ForTenant("acme").GetProgram("app").Call("fetch", Url);
        Assert.Equal($"api.test / Bearer {Value}", Assert.Single(_server.Requests));
    }

    [Fact]
    [Trait("Category", "Long")]
    public async Task A_program_that_has_stayed_in_a_shared_worker_cannot_use_a_secret()
    {
        await using TestNode node = await StartAsync(_key);
        ProgramHandle script = await node.SpawnIsolatedAsync(
            $"{Source}\ntry: fetch(input())\nexcept PermissionError as error: print(error)",
            "acme",
            TenantIsolation.Shared("pool")
        );
        await node.Tenants.SetIsolationAsync("acme", TenantIsolation.Dedicated);
        await SetAsync(node, "acme");

        await script.WriteLineAsync(Url);

        Assert.Contains("still runs in the shared worker", await script.OutputAsync());
        Assert.Empty(_server.Requests);
    }

    [Fact]
    public async Task An_invalid_key_is_reported_without_its_value()
    {
        var invalid = await Assert.ThrowsAnyAsync<Exception>(() => StartAsync($"{_key} c2hvcnQ="));

        Assert.Contains("Secrets.Keys is not valid, but must be keys of 32 bytes", invalid.Message);
        Assert.DoesNotContain(_key, invalid.ToString());
    }

    private static string NewKey() => Convert.ToBase64String(RandomNumberGenerator.GetBytes(32));

    private static async Task<string> FailureAsync(
        ProgramHandle program,
        string type,
        string function,
        params object?[] arguments
    )
    {
        var failure = await Assert.ThrowsAsync<UncaughtException>(() => program.Call(function, arguments));
        Assert.EndsWith(type, failure.Type);
        return failure.Message;
    }

    private Task<TestNode> StartAsync(string keys) =>
        TestNode.StartAsync(
            _store.Location,
            configure: options =>
            {
                options.Secrets.Keys = keys;
                options.Modules.Http.AllowedHosts = "*";
                options.Modules.Http.Timeout = TestNode.Patience;
            },
            build: iridium => iridium.Services.AddSingleton(WebServer.PublicNetwork with { Time = _time })
        );

    private Task SetAsync(TestNode node, string tenant, SecretUse? use = null) =>
        node.Client.ForTenant(tenant).Secrets.SetAsync("stripe", Value, use ?? Bearer);

    private async Task<ProgramHandle> DeployWithSecretAsync(TestNode node)
    {
        await SetAsync(node, "acme");
        return await node.DeployAsync("app", Source, tenant: "acme");
    }
}
