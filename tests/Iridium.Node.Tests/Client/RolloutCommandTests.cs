using Iridium.Node.Client;
using Iridium.Node.Options;

namespace Iridium.Node.Tests.Client;

public sealed class RolloutCommandTests(Daemon node) : IClassFixture<Daemon>
{
    private const string Migration = "from iridium import migration\n@migration\ndef check(old): assert old['total'] < 100\n";

    private static string Counter(string amount) => $"total = 0\ndef add(number):\n    global total\n    total += {amount}\n    return total\n";

    [Fact]
    public async Task A_deployment_is_upgraded_rolled_back_and_restored()
    {
        await RunAsync("deploy", node.Folder.File("counter.py", Counter("number")));
        await RunAsync("call", "counter", "add", "5");
        string file = node.Folder.File("counter.py", Counter("2 * number"));
        const string Plan = """
            counter: version 1 -> 2, tried on 1 of 1 instances
              changed   add()
              kept      total
            Replayed 1 recent call: 1 different
              counter  add(5)  5 -> 10
            """;

        Assert.Equal(Plan, await RunAsync("deploy", file, "--dry-run"));
        Assert.Equal($"{Plan}\nDeployed counter version 2", await RunAsync("deploy", file));
        Assert.Equal("105", await RunAsync("call", "counter", "add", "50"));

        node.Folder.File("counter.py", Counter("3 * number") + Migration);
        Outcome rejected = await node.RunAsync("deploy", file);
        Assert.Equal(ExitCode.Stopped, rejected.Code);
        Assert.Matches("rejected +counter: .*check", rejected.Output);
        await RunAsync("deploy", file, "--force");
        Assert.Equal(ExitCode.Stopped, (await node.RunAsync("upgrade", "counter")).Code);
        Assert.Matches(@"1 on v2 \(1 rejected\)\n(.*\n)*counter rejected version 3: .*check", await RunAsync("deployments"));

        Assert.Equal("Deployed counter version 4, with the source of version 2; 5 % of keys get it until `iridium promote counter`",
            await RunAsync("rollback", "counter", "--no-plan", "--canary", "5"));
        Assert.Equal("All keys of counter get version 4.", await RunAsync("promote", "counter"));
        Assert.Equal("107", await RunAsync("call", "counter", "add", "1"));
        Assert.Equal("Restored counter. It stays on version 2 until the next deploy.", await RunAsync("restore", "counter", "--to", "before-upgrade"));
        Assert.Equal("105", await RunAsync("call", "counter", "add", "0"));
        Assert.Contains("before-upgrade", (await node.RunAsync("restore", "counter", "--to", "yesterday")).Failed());
    }

    [Fact]
    public async Task Watching_follows_imports_survives_errors_and_asks_about_migrations()
    {
        var sources = new SourceBundle(node.Folder.File("watched.py", "import rates\n"));
        node.Folder.File("rates.py", "VAT = 1\n");
        using var stop = new CancellationTokenSource(Daemon.Patience);
        using var errors = new StringWriter();
        using var api = new ApiClient(node.Address, null, null, stop.Token);
        List<bool> answers = [];
        int saves = 0;

        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => new DeployWatcher(
            sources, new ClientSession(api, null, false, errors, errors, stop.Token), new StringReader("n\ny\n")).RunAsync(async confirm =>
        {
            Assert.Equal($"VAT = {new string('1', ++saves)}\n", (string?)sources.Read()["modules"]!["rates.py"]);
            if (saves < 3) node.Folder.File("rates.py", $"VAT = {new string('1', saves + 1)}\n");
            if (saves == 1) await api.GetAsync("/deployments/missing");
            answers.Add(await confirm(["to_cents"]));
            if (saves == 3) await stop.CancelAsync();
        }));

        Assert.Equal([false, true], answers);
        Assert.Contains("no deployment 'missing'", $"{errors}");
    }

    private async Task<string> RunAsync(params string[] words) => (await node.RunAsync(words)).Succeeded();
}
