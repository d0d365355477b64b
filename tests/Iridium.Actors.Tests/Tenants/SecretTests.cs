using System.Security.Cryptography;
using System.Text;
using Iridium.Actors.Tests.Workers;
using Iridium.Palladium;

namespace Iridium.Actors.Tests.Tenants;

/// <summary>Secrets, and the hosts that a tenant's requests may reach.</summary>
public sealed class SecretTests : IDisposable
{
    private const string Value = "sk_live/0123456789+abcdef";

    private const string Source = """
        import http
        from iridium import secret
        seen = []
        def get(url):
            return http.get(url).status
        def fetch(url, header="Authorization", name="stripe", method="GET", more=None):
            response = http.request(method, url, None, {header: f"Bearer {secret(name)}", **(more or {})})
            seen.append(f"{response.status} {response.headers} {response.text}")
            return seen[-1]
        def post(url): http.request("POST", url, secret("stripe"))
        """;

    private readonly string _key = NewKey();
    private readonly TestStore _store = new();
    private readonly EchoServer _server = new();
    private readonly EchoServer _other = new();

    private string Url => $"https://{_server.Host}";

    public void Dispose()
    {
        _server.Dispose();
        _other.Dispose();
        _store.Dispose();
    }

    [Fact]
    public async Task A_secret_reaches_its_host_and_nothing_else()
    {
        await using TestNode node = await StartAsync(_key);
        IProgramHandle app = await DeployWithSecretAsync(node);

        string response = await app.Call<string>("fetch", $"{Url}/charge");
        string redirect = await app.Call<string>("fetch", $"{Url}/to?https://{_other.Host}/steal");
        string broken = await FailureAsync(app, "HostError", "fetch", $"{Url}/broken");

        Assert.Equal($"/charge Bearer {Value}", _server.Requests.First());
        Assert.Contains("'x-echo': 'Bearer <iridium-secret:stripe>'", response);
        Assert.Contains(" Bearer <iridium-secret:stripe> Bearer%20<iridium-secret:stripe> ", response);
        Assert.DoesNotContain(Convert.ToBase64String(Encoding.ASCII.GetBytes($"Bearer {Value}"))[12..24], response);
        Assert.StartsWith("302", redirect);
        Assert.Contains("Bearer <iridium-secret:stripe>", broken);
        Assert.Empty(_other.Requests);
        Assert.NotEmpty(_store.Search("<iridium-secret:stripe>"));
        Assert.Empty(_store.Search("0123456789"));
        Assert.DoesNotContain(node.Log, line => line.Contains("0123456789"));
    }

    [Fact]
    public async Task A_request_that_could_disclose_a_secret_is_not_sent()
    {
        await using TestNode node = await StartAsync(_key);
        IProgramHandle app = await DeployWithSecretAsync(node);
        IProgramHandle neighbor = await node.DeployAsync("app", Source, tenant: "globex");
        var range = new Dictionary<string, string> { ["range"] = "bytes=0-9" };

        Assert.Contains(
            $"only to {Url}",
            await FailureAsync(app, "PermissionError", "fetch", $"https://{_other.Host}/")
        );
        Assert.Contains(
            $"only to {Url}",
            await FailureAsync(app, "PermissionError", "fetch", $"http://{_server.Host}/")
        );
        Assert.Contains(
            "only in the header Authorization",
            await FailureAsync(app, "PermissionError", "fetch", Url, "X-Echo")
        );
        Assert.Contains("not in a URL or a body", await FailureAsync(app, "PermissionError", "post", Url));
        Assert.Contains(
            "TRACE",
            await FailureAsync(app, "PermissionError", "fetch", Url, "Authorization", "stripe", "trace")
        );
        Assert.Contains(
            "the header range",
            await FailureAsync(app, "PermissionError", "fetch", Url, "Authorization", "stripe", "GET", range)
        );
        Assert.Contains("there is no secret 'stripe'", await FailureAsync(neighbor, "HostError", "fetch", Url));
        _store.Execute($"UPDATE iridium_secret SET host = '{_other.Host}'");
        Assert.Contains(
            "cannot be decrypted",
            await FailureAsync(app, "HostError", "fetch", $"https://{_other.Host}/")
        );
        Assert.True(await node.Client.ForTenant("acme").Secrets.DeleteAsync("stripe"));
        Assert.Contains("there is no secret 'stripe'", await FailureAsync(app, "HostError", "fetch", Url));

        Assert.Empty(_server.Requests.Concat(_other.Requests));
    }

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
            Assert.Equal(new SecretRotation(0, 1), await early.Tenants.RotateSecretsAsync());
        await using (TestNode both = await StartAsync($"{newKey} {_key}"))
        {
            Assert.Equal(new SecretRotation(1, 0), await both.Tenants.RotateSecretsAsync());
            Assert.Equal(new SecretRotation(0, 0), await both.Tenants.RotateSecretsAsync());
        }

        await using TestNode node = await StartAsync(newKey);
        await node.Client.ForTenant("acme").GetProgram("app").Call("fetch", Url);
        Assert.Equal($"/ Bearer {Value}", Assert.Single(_server.Requests));
    }

    [Fact]
    [Trait("Category", "Long")]
    public async Task A_program_that_has_stayed_in_a_shared_worker_cannot_use_a_secret()
    {
        await using TestNode node = await StartAsync(_key);
        IProgramHandle script = await node.SpawnIsolatedAsync(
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

    [Fact]
    public async Task Hosts_are_checked_for_each_request_and_redirect_although_a_connection_is_open()
    {
        await using TestNode node = await StartAsync(_key);
        IProgramHandle allowed = await node.DeployAsync("app", Source, tenant: "globex");
        IProgramHandle limited = await node.DeployAsync("app", Source, tenant: "acme");
        await node.Tenants.SetGrantsAsync("acme", new Grants { HttpHosts = [_server.Host] });
        string elsewhere = $"https://{_other.Host}/";
        Assert.Equal(200, await allowed.Call<int>("get", $"{Url}/to?{elsewhere}"));

        foreach (string url in (string[])[elsewhere, $"{Url}/to?{elsewhere}"])
            Assert.Contains(
                $"may not reach {_other.Host} (the tenant's grant http-hosts)",
                await FailureAsync(limited, "PermissionError", "get", url)
            );

        Assert.Equal(200, await limited.Call<int>("get", Url));
        Assert.Single(_other.Requests);
    }

    private static string NewKey() => Convert.ToBase64String(RandomNumberGenerator.GetBytes(32));

    private static async Task<string> FailureAsync(
        IProgramHandle program,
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
                options.Modules.Http.AllowedHosts = $"{_server.Host} {_other.Host}";
                options.Modules.Http.Timeout = TestNode.Patience;
            },
            build: EchoServer.Trust
        );

    private Task SetAsync(TestNode node, string tenant) =>
        node.Client.ForTenant(tenant).Secrets.SetAsync("stripe", Value, _server.Host, "Authorization");

    private async Task<IProgramHandle> DeployWithSecretAsync(TestNode node)
    {
        await SetAsync(node, "acme");
        return await node.DeployAsync("app", Source, tenant: "acme");
    }
}
