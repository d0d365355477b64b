using System.Net;
using System.Net.Http.Json;
using System.Text.Json.Nodes;
using Iridium.Node.Options;

namespace Iridium.Node.Tests.Client;

public sealed class BacktestCommandTests(Daemon node) : IClassFixture<Daemon>
{
    private const string Quiet =
        "from iridium import instance, on, publish, send\n@on('issued')\ndef see(event):\n    pass";

    private static readonly string Leaking = Quiet.Replace(
        "pass",
        "print(event.data); publish('seen', event.data); send(instance(event.data).tell); raise KeyError(event.data)"
    );

    private static readonly string Late = Quiet.Replace(
        "pass",
        "import time; time.sleep(86400); send(instance(event.data).tell); publish('seen', {event.data: 1})"
    );

    [Fact]
    public async Task A_backtest_stops_a_deploy_and_shows_its_data_only_to_the_role_read()
    {
        string admin = await RunAsync("token", "create", "admin", "--role", "admin");
        node.Variables["IRIDIUM_TOKEN"] = admin;
        string deployer = await RunAsync("token", "create", "pipeline", "--role", "deploy");
        await RunAsync("deploy", node.Folder.File("rules.py", Leaking));
        await RunAsync("deploy", node.Folder.File("rules.py", Quiet));
        await RunAsync("publish", "issued", "private-data", "--subject", "private-subject");

        Outcome stopped = await node.RunAsync("deploy", node.Folder.File("rules.py", Leaking));
        string planned = await SendAsync(admin, HttpMethod.Post, "/plan", new { source = Leaking }, HttpStatusCode.OK);
        string[] hidden =
        [
            await SendAsync(deployer, HttpMethod.Post, "/plan", new { source = Leaking }, HttpStatusCode.OK),
            await SendAsync(deployer, HttpMethod.Post, "/rollback/plan", new { }, HttpStatusCode.OK),
            await SendAsync(deployer, HttpMethod.Post, "/rollback", new { }, HttpStatusCode.Conflict),
            await SendAsync(deployer, HttpMethod.Put, "", new { source = Leaking }, HttpStatusCode.Conflict),
            await SendAsync(
                deployer,
                HttpMethod.Put,
                "",
                new { source = Leaking, allowFailures = true },
                HttpStatusCode.Created
            ),
        ];

        await RunAsync("deploy", node.Folder.File("rules.py", Late), "--no-plan");
        var later = new { source = Late.Replace(": 1}", ": 2}") };
        string shownAhead = await SendAsync(admin, HttpMethod.Post, "/plan", later, HttpStatusCode.OK);
        string hiddenAhead = await SendAsync(deployer, HttpMethod.Post, "/plan", later, HttpStatusCode.OK);

        Assert.Contains("would have another data.private-data.", shownAhead);
        Assert.Contains("1 call of publish would have another argument.", hiddenAhead);
        Assert.DoesNotContain("private-", hiddenAhead);
        Assert.Equal(ExitCode.Stopped, stopped.Code);
        Assert.Matches("(?s)Backtest of 1 event of 1 subject.*publish +0 -> 1.*rules.py:4  KeyError", stopped.Output);
        JsonNode backtest = JsonNode.Parse(planned)!["plan"]!["backtest"]!;
        Assert.Equal(1, (int)backtest["events"]!);
        Assert.Equal("""["private-subject"]""", backtest["changedSubjects"]!.ToJsonString());
        Assert.Equal("""{"runs":1,"failed":0,"inconclusive":0,"effects":{}}""", backtest["current"]!.ToJsonString());
        Assert.Equal(
            """{"runs":1,"failed":1,"inconclusive":0,"effects":{"private-data.tell":1,"publish":1}}""",
            backtest["draft"]!.ToJsonString()
        );
        Assert.Contains("1 new call of publish would have been made.", (string)backtest["summary"]!);
        Assert.Contains((string)backtest["summary"]!, stopped.Output);
        Assert.All(hidden, text => Assert.DoesNotContain("private-", text));
        Assert.All(hidden, text => Assert.Contains("rules.py:4", text));
    }

    private async Task<string> SendAsync(
        string token,
        HttpMethod method,
        string path,
        object body,
        HttpStatusCode status
    )
    {
        using var http = new HttpClient(new SocketsHttpHandler { UseProxy = false });
        using var request = new HttpRequestMessage(method, $"http://{node.Address}/api/deployments/rules{path}");
        request.Headers.Authorization = new("Bearer", token);
        request.Content = JsonContent.Create(body);
        using HttpResponseMessage response = await http.SendAsync(request);
        string text = await response.Content.ReadAsStringAsync();
        Assert.True(response.StatusCode == status, $"{response.StatusCode}: {text}");
        return text;
    }

    private async Task<string> RunAsync(params string[] words) => (await node.RunAsync(words)).Succeeded();
}
