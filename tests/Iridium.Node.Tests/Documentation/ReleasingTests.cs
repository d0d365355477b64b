using System.Text.Json;
using Iridium.Actors;
using Iridium.Node.Options;
using Iridium.Node.Tests.Client;
using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.DependencyInjection;
using static Iridium.Node.Tests.Documentation.Snippets.Releasing;

namespace Iridium.Node.Tests.Documentation;

/// <summary>
/// Carries out docs/embed/releasing-your-application.md: an application has many releases while its workflows wait.
/// </summary>
public sealed class ReleasingTests : IAsyncLifetime
{
    private static readonly Page Guide = new("docs/embed/releasing-your-application.md");
    private static readonly Page Reference = new("docs/reference/host-function-rules.md");

    private readonly Daemon _tool = new();
    private readonly Comments _comments = new();
    private readonly Queue<WebApplication> _replicas = [];
    private readonly HttpClient _http = new(new SocketsHttpHandler { UseProxy = false });

    private string Store => Path.Combine(_tool.Folder.Path, "helpdesk.db");

    private string Contract => Path.Combine(_tool.Folder.Path, "contract.json");

    private IIridiumAdmin Client => _replicas.Last().Services.GetRequiredService<IIridiumAdmin>();

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync()
    {
        while (_replicas.Count > 0)
            await StopOldestAsync();
        _http.Dispose();
        await _tool.DisposeAsync();
    }

    [Fact]
    public async Task A_check_prints_what_the_guide_shows_and_ends_with_1_if_a_version_breaks()
    {
        await StartAsync<First.Helpdesk>();
        await BeginWorkflowsAsync();

        AssertShown((await CheckAsync<First.Helpdesk>()).Succeeded());
        AssertShown(await File.ReadAllTextAsync(Contract));
        Outcome broken = await CheckAsync<Breaking.Helpdesk>();
        Outcome json = await _tool.RunAsync("host", "check", Contract, "--output", "json");

        Assert.Equal((ExitCode.Stopped, ExitCode.Stopped), (broken.Code, json.Code));
        AssertShown(broken.Output);
        Assert.Contains("keep the old function beside the new one", broken.Errors);
        Assert.Equal(5, JsonElement.Parse(json.Output).GetProperty("changes")[0].GetProperty("instances").GetInt32());
        (await _tool.RunAsync("host", "check", $"{Contract}.missing")).Failed(ExitCode.Usage);
        Assert.Contains(
            "WriteHostContractAsync",
            (await _tool.RunAsync("host", "check", _tool.Folder.File("other.json", "{}"))).Failed()
        );
    }

    [Fact, Trait("Category", "Long")]
    public async Task Workflows_wait_through_every_release_of_the_guide()
    {
        await StartAsync<First.Helpdesk>();
        await StartAsync<First.Helpdesk>();
        await BeginWorkflowsAsync();

        await ReleaseAsync<Extended.Helpdesk>();
        await FinishAsync(1, "1 system: Printer 1 is overdue");

        await ReleaseAsync<Renamed.Helpdesk>();
        await FinishAsync(2, "2 system: Printer 2 is overdue");

        // A release that the check would have stopped: the old replica serves the version for as long as it runs.
        await StartAsync<Breaking.Helpdesk>();
        await StopOldestAsync();
        await Poll.UntilAsync(async () => await HealthAsync() == "Degraded");
        await FinishAsync(3, "3 system: Printer 3 is overdue");
        await StopOldestAsync();
        Task finishing = FinishAsync(4, "4 system: Printer 4 is overdue");
        await Poll.UntilAsync(async () => (await DescribeAsync(4)).Detail?.StartsWith("no node can serve") == true);
        AssertShown((await DescribeAsync(4)).Detail!);
        Assert.Contains("escalate/4", (await _tool.RunAsync("ps", "--status", "stalled")).Succeeded());
        await StartAsync<Renamed.Helpdesk>();
        await finishing;

        await ReleaseAsync<Expanded.Helpdesk>();
        Assert.Equal(ExitCode.Stopped, (await CheckAsync<Contracted.Helpdesk>()).Code);
        await DeployAsync(Scripts[1]);
        (await _tool.RunAsync("upgrade", "escalate")).Succeeded();
        Outcome waiting = await CheckAsync<Contracted.Helpdesk>();
        Assert.Equal(ExitCode.Stopped, waiting.Code);
        AssertShown(waiting.Output);
        Assert.Contains("iridium retry DEPLOYMENT --waiting", waiting.Errors);
        (await _tool.RunAsync("retry", "escalate", "--waiting", "--yes")).Succeeded();

        await ReleaseAsync<Contracted.Helpdesk>();
        await FinishAsync(5, "5 escalation: Printer 5 is overdue");
        Assert.Equal("Healthy", await HealthAsync());
        Assert.Equal(5, _comments.All.Count);
    }

    [Fact, Trait("Category", "Long")]
    public async Task Stalled_workflows_are_repaired_by_a_corrected_script()
    {
        await StartAsync<First.Helpdesk>();
        await BeginWorkflowsAsync();
        await StartAsync<Contracted.Helpdesk>();
        await StopOldestAsync();
        await Poll.UntilAsync(async () => await HealthAsync() == "Degraded");
        AssertShown((await CheckAsync<Contracted.Helpdesk>()).Succeeded());

        await DeployAsync(Scripts[1]);
        (await _tool.RunAsync("upgrade", "escalate")).Succeeded();
        (await _tool.RunAsync("retry", "escalate", "--waiting", "--yes")).Succeeded();

        await FinishAsync(1, "1 escalation: Printer 1 is overdue");
        await Poll.UntilAsync(async () => await HealthAsync() == "Healthy");
    }

    private static string[] Scripts =>
        [.. Guide.Blocks.Where(block => block.File == "escalate.py").Select(block => block.Text)];

    private static void AssertShown(string text) => Assert.Contains(text.Trim(), Guide.Text + Reference.Text);

    private async Task DeployAsync(string script) =>
        (await _tool.RunAsync("deploy", _tool.Folder.File("escalate.py", script))).Succeeded();

    private async Task BeginWorkflowsAsync()
    {
        await DeployAsync(Scripts[0]);
        for (int ticket = 1; ticket <= 5; ticket++)
            await Client.GetProgram("escalate", $"{ticket}").SendAsync("watch", [ticket]);
    }

    private Task<ProgramDescription> DescribeAsync(int ticket) =>
        Client.GetProgram("escalate", $"{ticket}").DescribeAsync();

    private async Task FinishAsync(int ticket, string comment)
    {
        await Client
            .GetProgram("escalate", $"{ticket}")
            .CallAsync<object?>("expire", [], new CallOptions { Timeout = Daemon.Patience });
        await Poll.UntilAsync(() => Task.FromResult(_comments.All.Contains(comment)));
    }

    private async Task<string> HealthAsync() =>
        await (await _http.GetAsync($"{_replicas.Last().Urls.Single()}/health/ready")).Content.ReadAsStringAsync();

    private async Task<Outcome> CheckAsync<THelpdesk>()
        where THelpdesk : class
    {
        Assert.Null(await StartAsync<THelpdesk>(["--write-contract", Contract], $"{Store}.unused", _comments));
        Assert.False(File.Exists($"{Store}.unused"));
        return await _tool.RunAsync("host", "check", Contract);
    }

    /// <summary>Checks a release, and replaces one replica after the other.</summary>
    private async Task ReleaseAsync<THelpdesk>()
        where THelpdesk : class
    {
        (await CheckAsync<THelpdesk>()).Succeeded();
        for (int replica = 0; replica < 2; replica++)
        {
            await StartAsync<THelpdesk>();
            await StopOldestAsync();
        }
    }

    private static Task<WebApplication?> StartAsync<THelpdesk>(string[] args, string store, Comments comments)
        where THelpdesk : class => Snippets.Releasing.StartAsync<THelpdesk>(args, store, comments);

    private async Task StartAsync<THelpdesk>()
        where THelpdesk : class
    {
        _replicas.Enqueue((await StartAsync<THelpdesk>([], Store, _comments))!);
        _tool.Variables["IRIDIUM_SERVER"] = $"{_replicas.Last().Urls.Single()}/iridium";
        await Poll.UntilAsync(async () => await HealthAsync() != "Unhealthy");
    }

    private async Task StopOldestAsync()
    {
        await using WebApplication replica = _replicas.Dequeue();
        await replica.StopAsync();
    }
}
