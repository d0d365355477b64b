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
            "--from-file",
            _node.Folder.File("key", "sk_live_123\n"),
        ];

        Assert.Contains(
            "without a scheme",
            (await _node.RunAsync([.. set, "--host", "https://api.stripe.com"])).Failed()
        );
        Assert.Equal(
            "Stored the secret stripe for https://api.stripe.com.",
            (await _node.RunAsync([.. set, "--host", "api.stripe.com"])).Succeeded()
        );

        Assert.Matches(
            @"stripe +api\.stripe\.com +Authorization ",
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
    }
}
