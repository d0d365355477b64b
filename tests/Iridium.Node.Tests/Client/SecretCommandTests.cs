using Iridium.Node.Options;

namespace Iridium.Node.Tests.Client;

public sealed class SecretCommandTests : IAsyncLifetime
{
    private readonly Daemon _node = new()
    {
        Arguments = ["--start-cluster", "--secret-keys", $"+/{new string('A', 41)}="],
    };

    public Task InitializeAsync() => _node.InitializeAsync();

    public Task DisposeAsync() => _node.DisposeAsync();

    [Fact]
    public async Task A_secret_is_set_listed_and_deleted_and_never_shown()
    {
        string[] set =
        [
            "secrets",
            "set",
            "stripe",
            "--tenant",
            "acme",
            "--header",
            "Authorization",
            "--template",
            "Bearer {value}",
            "--path",
            "/v1/refunds",
            "--from-file",
            _node.Folder.File("key", "sk_live_123\n"),
        ];

        Assert.Contains(
            "without a scheme",
            (await _node.RunAsync([.. set, "--host", "https://api.stripe.com"])).Failed()
        );
        Assert.Contains(
            "exactly one place",
            (await _node.RunAsync([.. set, "--host", "a.com", "--basic", "ada"])).Failed(ExitCode.Usage)
        );
        Assert.Equal(
            "Stored the secret stripe for https://api.stripe.com.",
            (await _node.RunAsync([.. set, "--host", "api.stripe.com"])).Succeeded()
        );

        Assert.Matches(
            @"stripe +api\.stripe\.com +/v1/refunds +header Authorization: Bearer \{value\} ",
            (await _node.RunAsync("secrets", "list", "--tenant", "acme")).Succeeded()
        );
        Assert.DoesNotContain(
            "sk_live",
            (await _node.RunAsync("secrets", "list", "--tenant", "acme", "--output", "json")).Succeeded()
        );
        Assert.DoesNotContain("stripe", (await _node.RunAsync("secrets", "list")).Output);
        Assert.Contains(
            "cannot have any",
            (await _node.RunAsync("tenants", "set", "acme", "--isolation", "shared:free")).Failed()
        );
        Assert.StartsWith("Encrypted 0 secret(s)", (await _node.RunAsync("secrets", "rotate")).Succeeded());
        (await _node.RunAsync("secrets", "delete", "stripe", "--tenant", "acme")).Succeeded();
        Assert.Contains(
            "There is no secret 'stripe'",
            (await _node.RunAsync("secrets", "delete", "stripe", "--tenant", "acme")).Failed()
        );

        string[] oauth = ["--oauth-token-url", "https://a.com/token", "--oauth-client-id", "shop", "--host", "a.com"];
        (await _node.RunAsync(["secrets", "set", "crm", .. oauth, .. set[^2..]])).Succeeded();
        Assert.Contains("oauth shop at https://a.com/token", (await _node.RunAsync("secrets", "list")).Succeeded());

        (await _node.RunAsync("tenants", "grants", "acme", "private-hosts=127.0.0.0/8")).Succeeded();
        string script = _node.Folder.File(
            "probe.py",
            "from iridium import http\ndef get(url): http.get('http://' + url)"
        );
        (await _node.RunAsync("deploy", script, "--tenant", "acme")).Succeeded();
        Assert.Contains(
            "may never reach",
            (await _node.RunAsync("call", "probe", "get", $"\"{_node.Address}\"", "--tenant", "acme")).Failed()
        );
    }
}
