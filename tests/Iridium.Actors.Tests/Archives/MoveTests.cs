using Iridium.Actors.Features.Archives;
using Iridium.Runtime.Debugger;
using Microsoft.Extensions.Time.Testing;

namespace Iridium.Actors.Tests.Archives;

/// <summary>
/// The procedures that archives exist for. The source is SQLite, so under PostgreSQL they cross databases.
/// </summary>
public sealed class MoveTests : IDisposable
{
    private const string Shop = """
        import kv
        from iridium import info, instance, send, watch
        home = info().tenant
        notes = []
        def note(text):
            notes.append(text)
            print(text)
            return len(notes)
        def remind(text): send(note, text, after=3600)
        def observe(other): watch(instance("shop", other), note, "ended " + other)
        def visit(): return kv.add("visits")
        def tenants(): return [home, info().tenant]
        def tell(other, text): instance("shop", other).note(text)
        def show(): return notes
        """;

    private readonly TestStore _store = new();
    private readonly FakeTimeProvider _time = new(DateTimeOffset.UtcNow);

    public void Dispose() => _store.Dispose();

    private Task<TestNode> StartAsync(string location) =>
        TestNode.StartAsync(location, configure: options => options.Modules.Kv = true, time: _time);

    [Fact]
    public async Task A_tenant_moves_to_another_store_and_name_with_all_that_it_has()
    {
        await using TestNode source = await StartAsync(":memory:");
        await using TestNode target = await StartAsync(_store.Location);
        IridiumClient old = source.Client.ForTenant("acme");
        IridiumClient moved = target.Client.ForTenant("globex");
        await source.DeployAsync("shop", Shop, tenant: "acme");
        var once = new CallOptions { IdempotencyKey = "once" };
        await old.GetProgram("shop", "ada").CallAsync<int>("note", ["first"], once);
        await old.GetProgram("shop", "bob").Call("visit");
        await old.GetProgram("shop", "ada").Call("observe", "bob");
        await old.GetProgram("shop", "ada").Call("remind", "later");
        await old.GetProgram("shop", "ada").Call("tenants");
        var unplanned = new DeployOptions { SkipPlan = true };
        await old.DeployAsync("shop", TestNode.Source($"{Shop}\nextra = 1", "shop.py"), unplanned);
        await source.Tenants.SetLimitsAsync("acme", new TenantLimits { MaxConcurrentJobs = 77 });

        ImportSummary import = await moved.ImportAsync(await old.ExportAsync(new ExportOptions { Move = true }));

        Assert.Equal((3, 1), (import.Archive.Programs, import.Archive.Deployments));
        foreach (IridiumClient client in new[] { old, moved })
        {
            await Assert.ThrowsAsync<ProgramSuspendedException>(() => client.GetProgram("shop", "ada").Call("show"));
            await Assert.ThrowsAsync<ProgramSuspendedException>(() => client.GetProgram("shop", "new").Call("show"));
            var suspended = new ProgramQuery { Status = ProgramStatus.Suspended };
            Assert.Equal(3, await client.ListProgramsAsync(suspended).CountAsync());
        }
        TenantDescription tenant = (await target.Tenants.GetAsync("globex"))!;
        Assert.Equal((null, 3, 0), (tenant.Limits.MaxConcurrentJobs, tenant.Usage.Programs, tenant.Usage.Calls));
        Assert.Equal(2, (await moved.GetDeploymentAsync("shop"))!.Version);

        _time.Advance(TimeSpan.FromHours(2));
        Assert.Equal(3, await moved.ResumeImportedAsync());

        // Reading the output activates nothing, so only the scheduler can have fired the timer.
        ProgramHandle ada = moved.GetProgram("shop", "ada");
        await TestNode.Until(() => _store.Count("iridium_output") == 2);
        // The store shows a commit before the program's node learns of it, and releases its output.
        await TestNode.Until(async () => await ada.OutputAsync(follow: false) != "first\n");
        Assert.Equal("first\nlater\n", await ada.OutputAsync(follow: false));
        Assert.Equal(1, await ada.CallAsync<int>("note", ["first"], once));
        Assert.Equal(2, await ada.Call<int>("visit"));
        Assert.Equal(["acme", "globex"], await ada.Call<string[]>("tenants"));
        await moved.GetProgram("shop", "bob").TerminateAsync();
        await TestNode.Until(async () => await ada.Call<string[]>("show") is ["first", "later", "ended bob"]);
        Assert.NotEmpty((await ada.OpenHistoryAsync()).GetTimeline());
        await ada.RestoreAsync(RestorePoint.AtEntry(1));
        Assert.DoesNotContain("later", await ada.Call<string[]>("show"));
        Assert.Equal("first\n", await old.GetProgram("shop", "ada").OutputAsync(follow: false));
        await target.AssertIntactAsync();

        Assert.Equal(3, await old.ResumeImportedAsync());
        Assert.Equal(1, await old.GetProgram("shop", "new").Call<int>("note", "again"));
    }

    [Fact]
    public async Task An_imported_parent_takes_its_active_child_with_it()
    {
        const string Parent = "import kid\nfrom iridium import start\ndef grow(): start(kid)";
        await using TestNode source = await TestNode.StartAsync(":memory:");
        await using TestNode target = await TestNode.StartAsync(_store.Location);
        await (await source.DeployAsync("elder", Parent, modules: ("kid", "age = 1"))).Call("grow");
        await target.Client.ImportAsync(await source.Client.ExportAsync(new ExportOptions { Move = true }));
        await target.Client.ResumeImportedAsync();
        // A node that looks for deleted activations begins with the oldest of each deployment.
        await target.Client.GetProgram("elder", "other").StartAsync();
        ProgramDescription child = await target.Client.ListProgramsAsync(new() { Parent = "elder" }).SingleAsync();
        ProgramHandle kid = target.Client.GetProgram(child.Id);
        Assert.Equal(1, await kid.QueryAsync<int>("age"));

        await target.Client.GetProgram("elder").DeleteAsync();

        await Assert.ThrowsAsync<ProgramNotFoundException>(() => kid.QueryAsync<int>("age"));
        await target.AssertIntactAsync();
    }

    [Fact]
    public async Task A_move_of_busy_programs_loses_and_repeats_no_call()
    {
        const string Ring = """
            import asyncio
            from iridium import info, instance, send
            received = []
            sent = 0
            def receive(number): received.append(number)
            def run(last):
                global sent
                sent += 1
                target = instance("sink", info().key)
                if sent % 2: target.receive(sent)
                else: send(target.receive, sent)
                if sent < last: send(run, last)
            def show(): return received
            """;
        const int Last = 150;
        string[] keys = ["a", "b", "c", "d", "e", "f"];
        await using TestNode source = await TestNode.StartAsync(":memory:");
        await using TestNode target = await TestNode.StartAsync(_store.Location);
        await source.DeployAsync("ring", Ring);
        await source.DeployAsync("sink", Ring);
        await target.Cluster.WaitUntilReadyAsync();
        await Task.WhenAll(keys.Select(key => source.Client.GetProgram("ring", key).SendAsync("run", [Last])));
        await TestNode.Until(async () => (await source.Client.GetProgram("sink", "a").Call<int[]>("show")).Length > 5);

        await target.Client.ImportAsync(await source.Client.ExportAsync(new ExportOptions { Move = true }));
        await target.Client.ResumeImportedAsync();

        foreach (string key in keys)
        {
            ProgramHandle sink = target.Client.GetProgram("sink", key);
            await TestNode.Until(async () => (await sink.Call<int[]>("show")).Length >= Last);
            Assert.Equal(Enumerable.Range(1, Last), await sink.Call<int[]>("show"));
        }
        Assert.Equal(0, source.Services.Memory.Programs);
    }

    [Fact]
    public async Task A_backup_is_read_under_another_name_without_running()
    {
        await using TestNode node = await StartAsync(_store.Location);
        await node.DeployAsync("shop", Shop);
        ProgramHandle ada = node.Client.GetProgram("shop", "ada");
        await ada.Call("note", "kept");
        var backup = new MemoryStream();
        await IridiumStore.ExportAsync(_store.Location, "default", backup);
        await ada.Call("note", "later");
        IridiumClient copy = node.Client.ForTenant("backup");

        await copy.ImportAsync(backup.ToArray());

        ProgramHandle earlier = copy.GetProgram("shop", "ada");
        HistoryHandle history = await earlier.OpenHistoryAsync();
        history.GoTo(history.End);
        Assert.Equal("['kept']", history.GetVariables().Variables.Single(one => one.Name == "notes").Value);
        await Assert.ThrowsAsync<ProgramRejectedException>(() => earlier.ResumeAsync());
        Assert.Equal(ProgramStatus.Suspended, (await earlier.DescribeAsync()).Status);
        Assert.Equal(["kept", "later"], await ada.Call<string[]>("show"));
        await node.AssertIntactAsync();
    }

    [Fact]
    public async Task A_started_program_moves_although_its_script_was_deleted()
    {
        await using TestNode node = await StartAsync(_store.Location);
        ProgramHandle script = await node.SpawnAsync(
            "import counter\nfrom iridium import start\nstart(counter, 'child').add(5)",
            new SpawnOptions { Name = "parent" },
            ("counter", Sources.Counter)
        );
        await script.WaitForExitAsync();
        await script.DeleteAsync();
        IridiumClient copy = node.Client.ForTenant("copy");

        await copy.ImportAsync(await node.Client.ExportAsync());
        await copy.ResumeImportedAsync();

        Assert.Equal(6, await copy.GetProgram("child").Call<int>("add", 1));
    }

    [Fact]
    public async Task A_copy_in_the_same_store_shares_no_watch_with_its_original()
    {
        await using TestNode node = await StartAsync(_store.Location);
        await node.DeployAsync("shop", Shop);
        await node.Client.GetProgram("shop", "bob").StartAsync();
        await node.Client.GetProgram("shop", "ada").Call("observe", "bob");
        IridiumClient copy = node.Client.ForTenant("copy");
        await copy.ImportAsync(await node.Client.ExportAsync());
        await copy.ResumeImportedAsync();

        foreach (IridiumClient client in new[] { copy, node.Client })
        {
            Assert.Empty(await client.GetProgram("shop", "ada").Call<string[]>("show"));
            await client.GetProgram("shop", "bob").TerminateAsync();
            await TestNode.Until(async () =>
                await client.GetProgram("shop", "ada").Call<string[]>("show") is ["ended bob"]
            );
        }
    }

    [Fact]
    [Trait("Category", "Long")]
    public async Task A_program_that_is_larger_than_a_batch_arrives_whole()
    {
        const string Hoard = """
            import random
            kept = []
            def keep():
                kept.append(random.randbytes(150_000))
                return kept[-1].hex()
            def size(): return len(kept)
            """;
        Dictionary<string, string> results = [];
        await using (TestNode source = await StartAsync(_store.Location))
        {
            ProgramHandle hoard = await source.DeployAsync("hoard", Hoard);
            for (int index = 0; index < 20; index++)
                results[$"{index}"] = await hoard.CallAsync<string>("keep", [], new() { IdempotencyKey = $"{index}" });
        }
        await using TestNode node = await StartAsync(_store.Location);
        IridiumClient copy = node.Client.ForTenant("copy");

        await copy.ImportAsync(await node.Client.ExportAsync());
        await copy.ResumeImportedAsync();

        foreach ((string key, string result) in results)
            Assert.Equal(
                result,
                await copy.GetProgram("hoard").CallAsync<string>("keep", [], new() { IdempotencyKey = key })
            );
        Assert.Equal(20, await copy.GetProgram("hoard").Call<int>("size"));
        await node.AssertIntactAsync();
    }

    [Fact]
    public async Task The_archive_of_one_program_opens_without_its_name()
    {
        await using TestNode node = await StartAsync(":memory:");
        await node.DeployAsync("shop", Shop);
        await node.Client.GetProgram("shop", "bob").Call("note", "other");
        await node.Client.GetProgram("shop", "ada").Call("note", "own");
        byte[] archive = await node.Client.ExportAsync(new ExportOptions { Program = "shop/ada" });

        HistoryHandle history = await new ArchivedHistory(new MemoryStream(archive)).OpenAsync();

        history.GoTo(history.End);
        Assert.Equal("own\n", history.Output);
        Assert.Equal(1, (await IridiumArchive.CheckAsync(new MemoryStream(archive))).Programs);
    }

    [Fact]
    public async Task An_archived_history_opens_without_a_node_or_its_host_functions()
    {
        byte[] archive;
        await using (TestNode node = await StartAsync(":memory:"))
        {
            await node.DeployAsync("shop", Shop);
            ProgramHandle ada = node.Client.GetProgram("shop", "ada");
            await ada.Call("visit");
            await ada.Call("note", "old");
            await node.DeployAsync("shop", $"{Shop}\nextra = 1");
            await ada.Call("note", "new");
            archive = await node.Client.ExportAsync();
        }

        HistoryHandle history = await new ArchivedHistory(new MemoryStream(archive)).OpenAsync("shop/ada");

        TimelineEntry[] calls = [.. history.GetTimeline().Where(entry => entry.Kind == TimelineEntryKind.Call)];
        Assert.Equal(["note", "note", "visit"], calls.Select(call => call.Name));
        history.GoTo(calls[1]);
        Assert.Equal((1, "note"), (history.Version, history.Frames[0].Function));
        history.GoTo(history.End);
        Assert.Equal("['old', 'new']", history.GetVariables().Variables.Single(one => one.Name == "notes").Value);
        var unclear = await Assert.ThrowsAsync<ProgramNotFoundException>(() =>
            new ArchivedHistory(new MemoryStream(archive)).OpenAsync()
        );
        Assert.Contains("iridium.kv, shop/ada", unclear.Message);
    }
}
