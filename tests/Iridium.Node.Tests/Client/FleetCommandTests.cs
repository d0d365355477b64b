using System.Text.Json;
using Iridium.Node.Options;

namespace Iridium.Node.Tests.Client;

/// <summary>The commands that operate many programs.</summary>
public sealed class FleetCommandTests(DaemonTenant node) : IClassFixture<DaemonTenant>
{
    private const string Order = """
        import asyncio, iridium
        cents = 0
        async def place(amount):
            global cents
            cents = amount; iridium.label(size="large" if amount > 5 else "small")
            if amount < 0: raise ValueError(f"{amount} is negative")
            await asyncio.Event().wait()

        """;

    [Fact]
    public async Task Programs_are_listed_by_status_and_line_and_dismissed()
    {
        await PlaceAsync("status", 5, -1, 7);

        Assert.Matches(@"(?m)^status/0 +waiting at status.py:7 ", await RunAsync("ps", "status"));
        Assert.Equal("2", await RunAsync("ps", "--waiting-at", "status.py:7", "--created-since", "1h", "--count"));
        Assert.Equal("0", await RunAsync("ps", "status", "--created-before", "2001-01-01", "--count"));
        Assert.Contains("order.py:12", (await node.RunAsync("ps", "--waiting-at", "status.py")).Failed());
        Assert.Equal(["status/1"], await IdsAsync("ps", "status", "--status", "failed"));
        Assert.Contains("`iridium dismiss`", await RunAsync("describe", "status/1"));

        Assert.Equal("Dismissed the failure of status/1.", await RunAsync("dismiss", "status/1"));
        Assert.Equal("""{"dismissed":0}""", await RunAsync("dismiss", "status/1", "--output=json"));
        Assert.Equal(["status/1"], await IdsAsync("ps", "status", "--status", "idle"));
    }

    [Fact]
    public async Task A_failed_call_is_retried()
    {
        await PlaceAsync("retry", -1, -2, -3, -4);
        Assert.Matches(
            "(?s)Fails again:  ValueError.*Deploy a fix",
            (await node.RunAsync("retry", "retry/0", "--dry-run")).Output
        );
        await PlaceFixAsync();

        Assert.Contains("Nothing was changed.", await RunAsync("retry", "retry/0", "--dry-run"));
        JsonElement retried = JsonElement.Parse(await RunAsync("retry", "retry/0", "--output=json"));
        string call = retried.GetProperty("call").GetString()!;
        Assert.Equal("-1", await RunAsync("result", call));
        Assert.Contains("has succeeded", (await node.RunAsync("retry", call)).Failed());

        await RunAsync("call", "retry/1", "place", "3");
        Assert.Matches(
            "(?s)run a call of place.*iridium redeliver",
            (await node.RunAsync("retry", "retry/1")).Failed()
        );
        await RunAsync("dismiss", "retry/1");

        Assert.Contains("2 succeeded and 0 failed", await RunAsync("retry", "retry", "--all", "--dry-run"));
        Assert.Contains("--yes", (await node.RunAsync("retry", "retry", "--all")).Errors);
        Assert.Matches(
            "(?s)Retried 2 programs; 0 failed at once.*can still fail: `iridium ps retry --status failed`",
            await RunAsync("retry", "retry", "--status", "failed", "--yes")
        );
        Assert.Empty(await IdsAsync("ps", "retry", "--status", "failed"));

        Task PlaceFixAsync() =>
            RunAsync("deploy", node.Folder.File("retry.py", Order.Replace("if amount < 0: raise", "return amount  #")));
    }

    [Fact]
    public async Task Waiting_calls_are_moved_one_by_one_or_all_at_once()
    {
        await PlaceAsync("move", 1, 2, 3);
        string fix = Order.Replace("await asyncio.Event().wait()", "return amount");

        Assert.Contains("`iridium retry move --waiting`", await RunAsync("deploy", node.Folder.File("move.py", fix)));
        Assert.Contains("--waiting", (await node.RunAsync("retry", "move/0")).Failed());
        Assert.Contains("--status failed", (await node.RunAsync("retry", "move")).Failed());
        Assert.Matches(
            "(?s)of move/0 is now on version 2.*Returns:      1",
            await RunAsync("retry", "move/0", "--waiting", "--repeat-step")
        );
        Assert.Contains("Retried 2 programs", await RunAsync("retry", "move", "--waiting", "--yes"));
    }

    [Fact]
    public async Task Failures_are_listed_in_groups_that_lead_to_their_programs()
    {
        await PlaceAsync("group", -1, 5, -2);

        string id = Assert.Single(await IdsAsync("failures", "--since", "2h", "--deployment", "group"));

        Assert.Matches($@"{id} +group +ValueError +group.py:6 +2 .* -2 is negative", await RunAsync("failures"));
        Assert.Empty(await IdsAsync("failures", "--since", "2999-01-01T10:00+01:00"));
        Assert.Matches(@"(?s)Versions: +1\n.*in group/2\nPrograms: +2;", await RunAsync("failures", id));
        Assert.Equal(["group/0", "group/2"], await IdsAsync("ps", "--failure", id));
        Assert.Contains("`iridium failures`", (await node.RunAsync("failures", "nope")).Failed());
        Assert.Contains("such as", (await node.RunAsync("failures", "--since", "lately")).Failed());

        foreach ((string program, string state) in new[] { ("group/2", "open"), ("group/0", "closed") })
        {
            await RunAsync("dismiss", program);
            Assert.Matches($"group.py:6 +2 +{state} ", await RunAsync("failures", "--deployment", "group"));
        }
    }

    [Fact]
    [Trait("Category", "Long")]
    public async Task A_batch_shows_its_count_and_acts_only_when_it_is_confirmed()
    {
        await PlaceAsync("batch", 5, -1, 7, 9);
        string[] delete = ["delete", "batch", "--label", "size=large"];

        Assert.Contains("add --yes to delete 2 programs", (await node.RunAsync(delete)).Failed(ExitCode.Usage));
        Assert.Matches(
            @"(?s)^2 programs of batch to delete:.*batch/3 +waiting.*dry run",
            await RunAsync([.. delete, "--dry-run"])
        );
        Assert.Contains("dry run", await RunAsync("delete", "batch/0", "--dry-run"));
        Assert.Contains(
            "--where",
            (await node.RunAsync("delete", "batch", "--where", "0", "--yes")).Failed(ExitCode.Usage)
        );
        Assert.Contains(
            "needs a deployment",
            (await node.RunAsync("delete", "batch/0", "--all")).Failed(ExitCode.Usage)
        );
        Assert.Equal(["batch/3", "batch/2", "batch/1", "batch/0"], await IdsAsync("ps", "batch", "--sort", "newest"));

        Assert.Contains("Deleted 2 programs; 0 failed", await RunAsync([.. delete, "--yes"]));
        Assert.Contains("the failures of 1 program;", await RunAsync("dismiss", "batch", "--all", "--yes"));
        Assert.Contains("the calls of 1 program;", await RunAsync("cancel", "batch/0"));
        Assert.Contains("No program of batch", await RunAsync("resume", "batch", "--all"));
        Assert.Equal(["batch/0", "batch/1"], await IdsAsync("ps", "batch"));
    }

    [Fact]
    public async Task A_batch_of_calls_keeps_each_outcome()
    {
        await PlaceAsync("calls", 5, 7);

        Assert.Contains(
            "no function 'plcae'",
            (await node.RunAsync("call", "calls", "plcae", "--all", "--yes")).Failed()
        );
        string id = await RunAsync("call", "calls", "place", "amount=-3", "--all", "--yes", "--no-wait");

        Outcome waited = await node.RunAsync("jobs", "wait", id);
        Assert.Contains("0 succeeded, 2 failed", waited.Output);
        Assert.Contains($"jobs outcomes {id} --status failed", (waited with { Output = "" }).Failed());
        Assert.Matches(@"calls/1 +failed +ValueError: -3 is negative", await RunAsync("jobs", "outcomes", id));
    }

    [Fact]
    public async Task Programs_are_listed_after_a_position_and_summarized()
    {
        await PlaceAsync("found", 5, 0, 20, -30);

        Assert.Equal(["found/1", "found/2"], await IdsAsync("ps", "found", "--status=waiting", "--after=found/0"));
        Assert.Matches("(?s)1  failed.*4  in all.*  waiting at found.py:7", await RunAsync("ps", "found", "--summary"));
    }

    [Fact]
    public async Task Programs_are_listed_by_their_labels()
    {
        const string Source = "from iridium import label\ndef tag(**labels): label(**labels)";
        await RunAsync("deploy", node.Folder.File("tagged.py", Source));
        await RunAsync("call", "tagged/1", "tag", "customer=ada", "town=Ely");
        await RunAsync("call", "tagged/2", "tag", "customer=ada");

        Assert.Equal("2", await RunAsync("ps", "--label", "customer=ada", "--count"));
        Assert.Equal(["tagged/1"], await IdsAsync("ps", "--label", "customer=ada", "--label", "town=Ely"));
        Assert.Contains("customer=ada, town=Ely", await RunAsync("describe", "tagged/1"));
        Assert.Contains("such as customer=ada", (await node.RunAsync("ps", "--label", "ada")).Failed());
    }

    /// <summary>Places an order for each amount, and waits until each has failed or waits.</summary>
    private async Task PlaceAsync(string name, params int[] amounts)
    {
        await RunAsync("deploy", node.Folder.File($"{name}.py", Order));
        using var patience = new CancellationTokenSource(Daemon.Patience);
        foreach ((int key, int amount) in amounts.Index())
        {
            await RunAsync("send", $"{name}/{key}", "place", $"{amount}");
            string status = amount < 0 ? "failed" : "waiting";
            while (!(await IdsAsync("ps", name, "--status", status)).Contains($"{name}/{key}"))
                patience.Token.ThrowIfCancellationRequested();
        }
    }

    private async Task<string[]> IdsAsync(params string[] words)
    {
        Outcome outcome = await node.RunAsync([.. words, "--output=json"]);
        return
        [
            .. outcome
                .Output.Split('\n', StringSplitOptions.RemoveEmptyEntries)
                .Select(line => JsonElement.Parse(line).GetProperty("id").ToString()),
        ];
    }

    private async Task<string> RunAsync(params string[] words) => (await node.RunAsync(words)).Succeeded();
}
