namespace Iridium.Node.Tests.Client;

public sealed class MonitorRoleTests(Daemon node) : IClassFixture<Daemon>
{
    [Fact]
    public async Task A_monitor_reads_metrics_and_checks_a_contract_but_sees_no_code()
    {
        await UseTokenAsync("admin");
        await UseTokenAsync("monitor");
        using var http = new HttpClient(new SocketsHttpHandler { UseProxy = false });
        http.DefaultRequestHeaders.Authorization = new("Bearer", node.Variables["IRIDIUM_TOKEN"]);
        string contract = node.Folder.File("contract.json", """{"format": 1, "functions": {}}""");

        Assert.Contains("iridium_", await http.GetStringAsync($"http://{node.Address}/metrics"));
        (await node.RunAsync("host", "check", contract)).Succeeded();
        Assert.Contains("The identity has monitor", (await node.RunAsync("deployments")).Failed());
    }

    private async Task UseTokenAsync(string role) =>
        node.Variables["IRIDIUM_TOKEN"] = (await node.RunAsync("token", "create", role, "--role", role)).Succeeded();
}
