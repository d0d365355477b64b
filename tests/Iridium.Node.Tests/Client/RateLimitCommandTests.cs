using System.Text.Json;
using Iridium.Node.Options;

namespace Iridium.Node.Tests.Client;

public sealed class RateLimitCommandTests : IAsyncLifetime
{
    private readonly Daemon _node = new();

    public Task InitializeAsync() => _node.InitializeAsync();

    public Task DisposeAsync() => _node.DisposeAsync();

    [Fact]
    public async Task A_limit_is_set_changed_listed_and_deleted_also_for_one_tenant()
    {
        Assert.Equal(
            "The rate limit crm is now 50/s, 10 at once; for each tenant, 0.5/s.",
            await RunAsync("set crm --per-second 50 --concurrency 10 --tenant-per-second 0.5 --host api.crm.com")
        );
        await RunAsync("set crm --concurrency none");
        Assert.Equal(
            "The rate limit crm is now 0.5/s, 2 at once for tenant acme.",
            await RunAsync("set crm --tenant acme --concurrency 2")
        );

        Assert.Matches(@"crm +50/s +0\.5/s +api\.crm\.com +0 +0 +-$", await RunAsync(""));
        Assert.Matches(@"crm +50/s +0\.5/s, 2 at once +api", await RunAsync("list --tenant acme"));
        JsonElement limit = JsonElement.Parse(await RunAsync("list --output json"));
        Assert.Equal(50, limit.GetProperty("perSecond").GetDouble());
        Assert.Equal(2, limit.GetProperty("tenants")[0].GetProperty("own").GetProperty("concurrency").GetInt32());

        Assert.Contains("together still get only 50/s.", await RunAsync("set crm --tenant acme --per-second 60"));
        Assert.Contains("not a valid number", await FailAsync("set crm --concurrency 1.5", ExitCode.Usage));
        Assert.Contains("omit --tenant", await FailAsync("set crm --tenant acme --host a.com", ExitCode.Usage));
        Assert.Contains("perSecond must be", await FailAsync("set crm --per-second 0", ExitCode.Stopped));
        Assert.Contains("is not valid in hosts", await FailAsync("set crm --host https://a.com", ExitCode.Stopped));
        Assert.Contains("no rate limit 'cmr'", await FailAsync("set cmr --tenant acme", ExitCode.Stopped));

        await RunAsync("set crm --shared-key");
        await RunAsync("set crm --per-second 40");
        Assert.Contains("\"sharedKey\":true", await RunAsync("list --output json"));
        await RunAsync("set crm --shared-key false");
        Assert.Contains("\"sharedKey\":false", await RunAsync("list --output json"));
        await RunAsync("resume crm");
        await RunAsync("resume crm --tenant acme");
        Assert.Contains("no rate limit 'cmr'", await FailAsync("resume cmr", ExitCode.Stopped));

        await RunAsync("delete crm --tenant acme");
        await RunAsync("delete crm");
        Assert.Contains("`iridium rate-limits` lists", await FailAsync("delete crm", ExitCode.Stopped));
    }

    private static string[] Words(string line) => $"rate-limits {line}".TrimEnd().Split(' ');

    private async Task<string> RunAsync(string line) => (await _node.RunAsync(Words(line))).Succeeded();

    private async Task<string> FailAsync(string line, ExitCode code) =>
        (await _node.RunAsync(Words(line))).Failed(code);
}
