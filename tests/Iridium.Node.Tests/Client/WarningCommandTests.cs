namespace Iridium.Node.Tests.Client;

public sealed class WarningCommandTests : IAsyncLifetime
{
    private const string Source = """
        import asyncio, requests
        async def sync():
            asyncio.sleep(1)
            requests.get("https://api.example.com/", secret="stripe")
            requests.get("http://127.0.0.1:81/")
            requests.get("https://api.exmaple.com/", secret="strpe")
            requests.get("http://10.0.0.1/", secret="crm")
        """;

    private readonly Daemon _node = new()
    {
        Arguments = ["--start-cluster", "--secret-keys", $"+/{new string('A', 41)}="],
    };

    public Task InitializeAsync() => _node.InitializeAsync();

    public Task DisposeAsync() => _node.DisposeAsync();

    [Fact]
    public async Task The_check_the_plan_the_deploy_and_the_version_have_the_same_warnings()
    {
        _node.Variables["IRIDIUM_TENANT"] = "acme";
        string file = _node.Folder.File("rules.py", Source);
        string key = _node.Folder.File("key", "sk_live_123");
        await RunAsync("tenants", "grants", "acme", "http-hosts=api.example.com", "private-hosts=127.0.0.1");
        await RunAsync("secrets", "set", "stripe", "--host", "api.example.com", "--header", "Key", "--from-file", key);
        Assert.Contains("run `iridium stubs`", (await _node.RunAsync("check", file)).Errors);
        await RunAsync("stubs", _node.Folder.Path);

        string[] planned =
        [
            "rules: new deployment",
            "  warning   rules.py:3  coroutine 'asyncio.sleep' is never awaited, so it does nothing; "
                + "write `await` before it",
            "  warning   rules.py:6  this script may not reach api.exmaple.com, so the request fails; check the "
                + "address, or ask your administrator to allow it; `iridium tenants grants acme http-hosts=...` "
                + "sets the hosts",
            "  warning   rules.py:6  there is no secret 'strpe', so the request fails; did you mean 'stripe'?",
            "  warning   rules.py:7  this script may not reach 10.0.0.1, so the request fails; check the "
                + "address, or ask your administrator to allow it; `iridium tenants grants acme private-hosts=...` "
                + "sets the hosts",
            "  warning   rules.py:7  there is no secret 'crm', so the request fails; add a secret of that name to "
                + "your account; `iridium secrets set` does that",
        ];
        Assert.StartsWith(string.Join('\n', planned), await RunAsync("deploy", file, "--dry-run"));
        string found = (await RunAsync("check", file)).Replace(file, "rules.py");
        Assert.Equal(found, (await _node.RunAsync("deploy", file)).Errors.TrimEnd());
        Assert.EndsWith(found, await RunAsync("deployments", "show", "rules"));
        Assert.Contains(
            "may not reach api.example.com, so the request fails; check the address, or add it to this deployment's",
            await RunAsync("deploy", file, "--dry-run", "--grant", "http-hosts=other.example.com")
        );

        await RunAsync("deploy", _node.Folder.File("rules.py", "def sync(): pass"));
        Assert.DoesNotContain("Warning", await RunAsync("deployments", "show", "rules"));
        await RunAsync("rollback", "rules");
        Assert.EndsWith(found, await RunAsync("deployments", "show", "rules"));
    }

    private async Task<string> RunAsync(params string[] words) => (await _node.RunAsync(words)).Succeeded();
}
