using System.Text.RegularExpressions;
using Iridium.Node.Tests.Documentation;

namespace Iridium.Node.Tests.Client;

public sealed class AlertRuleTests(Daemon node) : IClassFixture<Daemon>
{
    /// <summary>The exporter adds units to names, and a rule for a name that does not exist never fires.</summary>
    [Fact]
    public async Task The_alerts_about_tenants_use_series_that_the_tool_exports()
    {
        string rules = await File.ReadAllTextAsync(Path.Combine(Page.Root, "docs/deploy/alerts.yaml"));
        MatchCollection names = Regex.Matches(rules, @"(?<=by \(iridium_tenant\) \()\w+");
        (await node.RunAsync("deploy", node.Folder.File("app.py", "def run(): pass"))).Succeeded();
        using var http = new HttpClient(new SocketsHttpHandler { UseProxy = false });
        string metrics = "";

        await Poll.UntilAsync(async () =>
        {
            metrics = await http.GetStringAsync($"http://{node.Address}/metrics");
            return metrics.Contains("iridium_tenant_stored_bytes", StringComparison.Ordinal);
        });

        Assert.NotEmpty(names);
        Assert.All(names, name => Assert.Matches($@"(?m)^{name}\{{.*iridium_tenant=", metrics));
    }
}
