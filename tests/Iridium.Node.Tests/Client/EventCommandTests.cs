namespace Iridium.Node.Tests.Client;

public sealed class EventCommandTests(DaemonTenant daemon) : IClassFixture<DaemonTenant>
{
    private const string Source = """
        from iridium import on, until
        seen = []
        @on("note", per="subject", serial=True)
        def note(event):
            seen.append([event.id, event.data])
            assert event.data != "bad"
        async def wait(count):
            await until(lambda: len(seen) >= count)
            return seen
        """;

    [Fact]
    public async Task A_hook_is_asked()
    {
        using var folder = new TemporaryFolder();
        string file = folder.File("half.py");
        await File.WriteAllTextAsync(
            file,
            "import iridium\n@iridium.hook('half')\ndef half(number): return number / 2"
        );
        (await daemon.RunAsync("deploy", file)).Succeeded();

        Assert.Equal("half: 1.5", (await daemon.RunAsync("ask", "half", "3", "--timeout=30s")).Succeeded());
        Assert.Equal(
            """{"answers":[{"deployment":"half","value":1.5}],"failures":[]}""",
            (await daemon.RunAsync("ask", "half", "3", "--timeout=30s", "--output=json")).Succeeded()
        );
        Assert.Contains("half has not answered", (await daemon.RunAsync("ask", "half", "x", "--timeout=30s")).Failed());
        Assert.Contains("at most 30 seconds", (await daemon.RunAsync("ask", "half", "--timeout=1m")).Failed());
        (await daemon.RunAsync("deployments", "delete", "half", "--yes")).Succeeded();
    }

    [Fact]
    public async Task Events_are_published_listed_and_discarded()
    {
        string file = Path.Combine(Directory.CreateTempSubdirectory().FullName, "rules.py");
        await File.WriteAllTextAsync(file, Source);
        Assert.Contains("a duration", (await daemon.RunAsync("deploy", file, "--expire-after", "soon")).Errors);
        await RunAsync("deploy", file, "--expire-after", "30d");
        Directory.Delete(Path.GetDirectoryName(file)!, recursive: true);

        Assert.Equal("1", await RunAsync("publish", "note", """{"a": 1}""", "--subject", "s", "--id", "1"));
        await RunAsync("publish", "note", "bad", "--subject", "s", "--id", "2");
        Assert.Equal(
            """{"id":"3","isDuplicate":false,"deployments":["rules"]}""",
            await RunAsync("publish", "note", "--subject=s", "--id=3", "--output=json")
        );

        Assert.Equal(
            """[["1",{"a":1}],["2","bad"]]""",
            await RunAsync("call", "rules/s", "wait", "2", "--output=json")
        );
        Assert.Matches("3 +note .* rules/s +note", await RunAsync("events"));
        Assert.Contains("reserved", (await daemon.RunAsync("publish", "webhook.a")).Failed());
        Assert.Contains("'other' is missing", (await daemon.RunAsync("publish", "note", "--deployment=other")).Errors);
        Assert.Equal("Discarded 1 event.", await RunAsync("events", "discard", "--program", "rules/s", "--yes"));
        Assert.Equal("", await RunAsync("events", "--waiting", "--deployment", "rules"));
        Assert.Matches("rules/s +note +3 +cancelled +- +It was discarded", await RunAsync("runs", "--event", "3"));
        Assert.Contains("1 event", await RunAsync("redeliver", "rules", "--since", "1h", "--dry-run"));
        Assert.Equal("Queued 1 event.", await RunAsync("redeliver", "rules", "--subject", "s", "--yes"));
        Assert.EndsWith("add --again.", await RunAsync("redeliver", "rules", "--subject", "other", "--yes"));
        Assert.Equal("rules is paused. It has 1 unfinished run.", await RunAsync("deployments", "pause", "rules"));
        Assert.Matches("rules +1 +paused", await RunAsync("deployments"));
        Assert.StartsWith("rules is active.", await RunAsync("deployments", "activate", "rules"));
        Assert.Contains("cancelled: 1.", (await daemon.RunAsync("deployments", "delete", "rules", "--yes")).Errors);
        Assert.Contains("--yes", (await daemon.RunAsync("events", "erase", "s")).Errors);
        Assert.Equal("Erased s, with 3 events.", await RunAsync("events", "erase", "s", "--yes"));
        Assert.Contains("--yes", (await daemon.RunAsync("links", "revoke")).Errors);
        Assert.StartsWith("Revoked all links.", await RunAsync("links", "revoke", "--yes"));
        Assert.Contains("no deployment", (await daemon.RunAsync("publish", "note")).Errors);

        async Task<string> RunAsync(params string[] words) => (await daemon.RunAsync(words)).Succeeded();
    }
}
