using System.Diagnostics;
using System.Text.Json;
using Iridium.Node.Options;

namespace Iridium.Node.Tests.Client;

public sealed class JobCommandTests(DaemonTenant node) : IClassFixture<DaemonTenant>
{
    private const string Source = """
        from iridium import instance
        def touch(): pass
        def make(name, count):
            for key in range(count): instance(name, str(key)).touch()

        """;

    private const string Rejected = "from iridium import migration\n@migration\ndef reject(old): assert False\n";

    [Fact]
    [Trait("Category", "Long")]
    public async Task A_deletion_is_started_followed_and_not_cancelled()
    {
        await PopulateAsync("doomed");

        string id = (await node.RunAsync("deployments", "delete", "doomed", "--no-wait", "--rate=1")).Output.TrimEnd();

        Assert.Matches($@"{id} +delete deployment doomed +running +\d+ of 61 ", await RunAsync("jobs"));
        Assert.Contains("Rate:       1 a second", await RunAsync("jobs", "show", id));
        Assert.Contains("cannot be cancelled", (await node.RunAsync("jobs", "cancel", id)).Failed());
        await RunAsync("deploy", node.Folder.File("doomed.py", Source));
        Assert.Contains(
            "takes a whole number, not `0.5`",
            (await node.RunAsync("upgrade", "doomed", "--rate", "0.5")).Failed(ExitCode.Usage)
        );
        Assert.Equal($"The rate of job {id} is now: 1,000 a second.", await RunAsync("jobs", "rate", id, "1000"));
        Assert.Contains("61 succeeded, 0 failed, 0 skipped", await RunAsync("jobs", "wait", id));
        Assert.Equal("Deleted the deployment doomed.", await RunAsync("deployments", "delete", "doomed"));
        Assert.Matches("(?s)has no job 'nope'.*`iridium jobs`", (await node.RunAsync("jobs", "wait", "nope")).Failed());
    }

    [Trait("Category", "Long")]
    [Fact]
    public async Task An_interrupted_upgrade_continues_until_it_is_cancelled()
    {
        await PopulateAsync("behind");
        await RunAsync("deploy", node.Folder.File("behind.py", Source + Rejected), "--no-plan");
        using Process waiting = node.Start(["upgrade", "behind", "--rate=1"]);

        // Standard error is not a terminal, so the progress is a plain line.
        string? progress = await waiting.StandardError.ReadLineAsync().WaitAsync(Daemon.Patience);
        using (Process signal = Process.Start("kill", ["-TERM", $"{waiting.Id}"]))
            await signal.WaitForExitAsync();
        string errors = await waiting.StandardError.ReadToEndAsync().WaitAsync(Daemon.Patience);

        Assert.Matches(@"^upgrade behind: \d+ of 61 programs", progress);
        string id = IdOf(await RunAsync("upgrade", "behind", "--rate=1", "--no-wait", "--output=json"));
        Assert.Contains($"Job {id} continues. `iridium jobs wait {id} --tenant {node.Name}` follows it.", errors);
        Assert.Equal($"Cancelled job {id}.", await RunAsync("jobs", "cancel", id));
        Outcome cancelled = await node.RunAsync("jobs", "wait", id);
        Assert.Equal(ExitCode.Stopped, cancelled.Code);
        Assert.Contains($"job {id} was cancelled after", cancelled.Errors);

        Outcome rejected = await node.RunAsync("upgrade", "behind", "--rate=1000", "--output=json");
        Assert.Equal(
            (ExitCode.Stopped, """{"upgraded":0,"rejected":61,"skipped":0}"""),
            (rejected.Code, rejected.Output.TrimEnd())
        );
    }

    private static string IdOf(string json) => JsonElement.Parse(json).GetProperty("id").ToString();

    private async Task PopulateAsync(string name)
    {
        await RunAsync("deploy", node.Folder.File($"{name}.py", Source));
        await RunAsync("call", name, "make", $"\"{name}\"", "60");
    }

    private async Task<string> RunAsync(params string[] words) => (await node.RunAsync(words)).Succeeded();
}
