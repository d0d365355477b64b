using Iridium.Actors.Engine.Store;

namespace Iridium.Actors.Tests.Archives;

/// <summary>Damage in the store is found, and the advice of each finding removes it.</summary>
public sealed class DamageTests : IDisposable
{
    private const string Notes = """
        notes = []
        def note(value):
            notes.append(value)
            return len(notes)
        def say(value): print(value)
        def show(): return notes
        """;

    private static readonly VerifyOptions Repair = new() { Repair = true };

    private readonly TestStore _store = new();

    public void Dispose() => _store.Dispose();

    [Theory]
    [InlineData("UPDATE iridium_journal SET data = @bytes WHERE sequence = LAST - 2", 3)]
    [InlineData("UPDATE iridium_journal SET data = @bytes WHERE sequence = LAST", 1)]
    [InlineData("DELETE FROM iridium_journal WHERE sequence = LAST - 2", 3)]
    [InlineData("DELETE FROM iridium_journal WHERE sequence = LAST", 1)]
    [InlineData("DELETE FROM iridium_journal WHERE sequence >= LAST - 1", 2)]
    public async Task A_damaged_journal_is_restored_to_its_last_intact_event(string damage, int lost)
    {
        await FillAsync(notes => notes.CallAsync<int>("note", ["z"], new() { IdempotencyKey = "z" }));
        long last = _store.Scalar("SELECT MAX(sequence) FROM iridium_journal");
        _store.Execute(damage.Replace("LAST", $"{last}"), [1, 2, 3]);
        await using TestNode node = await TestNode.StartAsync(_store.Location);
        ProgramHandle notes = node.Client.GetProgram("notes");

        await Assert.ThrowsAsync<ProgramFaultedException>(() => notes.Call("show"));
        StoreFinding finding = Assert.Single((await node.Cluster.VerifyStoreAsync(Repair)).Findings);
        Assert.Equal((StoreFindingKind.State, "notes", false), (finding.Kind, finding.Subject, finding.IsRepaired));
        Assert.Contains($"iridium restore notes --to {last - lost} ", finding.Advice);
        await Assert.ThrowsAsync<StoreDamagedException>(() => node.Client.ExportAsync());
        foreach (
            RestorePoint beyond in new[] { RestorePoint.AtEntry(last), RestorePoint.AtTime(DateTimeOffset.MaxValue) }
        )
            await Assert.ThrowsAsync<ProgramRejectedException>(() => notes.RestoreAsync(beyond));

        await notes.RestoreAsync(RestorePoint.AtEntry(last - lost));

        Assert.Equal(["a", "b", "c", "d"], (await notes.Call<string[]>("show"))[..4]);
        Assert.DoesNotContain("z", await notes.Call<string[]>("show"));
        Assert.NotEmpty((await notes.OpenHistoryAsync()).GetTimeline());
        Assert.Equal(0, (await node.Cluster.VerifyStoreAsync(Repair)).Unrepaired);
        await node.AssertIntactAsync();
        await node.Client.ExportAsync();
    }

    [Fact]
    public async Task Output_proves_a_missing_last_event()
    {
        await FillAsync(notes => notes.Call("say", "hello"));
        _store.Execute("DELETE FROM iridium_journal WHERE sequence = (SELECT MAX(sequence) FROM iridium_journal)");
        await using TestNode node = await TestNode.StartAsync(_store.Location);

        var error = await Assert.ThrowsAsync<ProgramFaultedException>(() =>
            node.Client.GetProgram("notes").Call("show")
        );

        Assert.Contains("is missing", error.Message);
    }

    [Trait("Category", "Long")]
    [Theory]
    [InlineData("UPDATE iridium_journal SET data = @bytes WHERE sequence = 2", StoreFindingKind.History)]
    [InlineData("DELETE FROM iridium_journal WHERE sequence = 1", StoreFindingKind.History)]
    [InlineData("UPDATE iridium_snapshot SET data = @bytes", StoreFindingKind.History)]
    [InlineData("UPDATE iridium_output SET data = @bytes", StoreFindingKind.Output)]
    [InlineData("UPDATE iridium_call SET data = @bytes", StoreFindingKind.Result)]
    [InlineData("UPDATE iridium_usage SET programs = programs + 5", StoreFindingKind.Usage)]
    [InlineData(
        "INSERT INTO iridium_journal SELECT tenant, 7, 1, created_at, 0, @bytes FROM iridium_program",
        StoreFindingKind.Reference
    )]
    internal async Task What_no_state_depends_on_is_repaired(string damage, StoreFindingKind kind)
    {
        await FillAsync(async notes =>
        {
            await notes.Call("say", "hello");
            await notes.CallAsync<int>("note", ["z"], new() { IdempotencyKey = "z" });
        });
        Assert.Empty((await IridiumStore.VerifyAsync(_store.Location)).Findings);
        _store.Execute(damage, [1, 2, 3]);

        StoreVerification found = await IridiumStore.VerifyAsync(_store.Location);
        Assert.Equal(
            (kind, true, false),
            (found.Findings[0].Kind, found.Findings[0].IsRepairable, found.Findings[0].IsRepaired)
        );
        Assert.Equal(found.Unrepaired, (await IridiumStore.VerifyAsync(_store.Location, Repair)).Repaired);

        await using TestNode node = await TestNode.StartAsync(_store.Location);
        await node.AssertIntactAsync();
        Assert.Equal(8, (await node.Client.GetProgram("notes").Call<string[]>("show")).Length);
    }

    [Theory]
    [InlineData("DELETE FROM iridium_origin", "names its code")]
    [InlineData("DELETE FROM iridium_deployment", "version 1 is missing")]
    [InlineData("UPDATE iridium_program SET crashes = @bytes", "cannot be decoded")]
    [InlineData("DELETE FROM iridium_tenant", "no row in iridium_tenant")]
    [InlineData("DELETE FROM iridium_blob", "is missing")]
    [Trait("Category", "Long")]
    public async Task A_broken_reference_is_reported(string damage, string problem)
    {
        await FillAsync(_ => Task.CompletedTask);
        _store.Execute(damage, [1, 2, 3]);

        StoreVerification found = await IridiumStore.VerifyAsync(_store.Location, Repair);

        Assert.Contains(problem, found.Findings[0].Problem);
        Assert.Equal(0, found.Repaired);
    }

    [Fact]
    public async Task A_corrupt_result_is_neither_returned_nor_computed_again()
    {
        var keyed = new CallOptions { IdempotencyKey = "z" };
        await FillAsync(notes => notes.CallAsync<int>("note", ["z"], keyed), crashes: false);
        _store.Execute("UPDATE iridium_call SET data = @bytes", [10, 1, 7]);
        await using TestNode node = await TestNode.StartAsync(_store.Location);
        ProgramHandle notes = node.Client.GetProgram("notes");

        var error = await Assert.ThrowsAsync<ProgramRejectedException>(() =>
            notes.CallAsync<int>("note", ["z"], keyed)
        );

        Assert.Contains("its result is corrupt", error.Message);
        Assert.Single(await notes.Call<string[]>("show"), "z");
    }

    [Theory]
    [InlineData("UPDATE iridium_blob SET data = @bytes WHERE hash IN (SELECT image FROM iridium_deployment)")]
    [InlineData("UPDATE iridium_blob SET data = @bytes WHERE hash IN (SELECT template FROM iridium_deployment)")]
    [InlineData("DELETE FROM iridium_blob")]
    [Trait("Category", "Long")]
    public async Task Deploying_the_same_source_replaces_damaged_code(string damage)
    {
        await FillAsync(_ => Task.CompletedTask, crashes: false);
        _store.Execute(damage, [1, 2, 3]);
        await using TestNode node = await TestNode.StartAsync(_store.Location);
        ProgramHandle notes = node.Client.GetProgram("notes");

        Assert.Equal(StoreFindingKind.Code, (await node.Cluster.VerifyStoreAsync()).Findings[0].Kind);
        await Assert.ThrowsAsync<ProgramFaultedException>(() => notes.Call("show"));
        await Assert.ThrowsAsync<ProgramFaultedException>(() => node.Client.GetProgram("notes", "new").Call("show"));
        var error = await Assert.ThrowsAnyAsync<IridiumException>(() =>
            node.DeployAsync("notes", $"{Notes}\nextra = 1")
        );
        Assert.Contains("Deploying the same source again", error.Message);

        await node.DeployAsync("notes", Notes);

        Assert.Equal(7, (await notes.Call<string[]>("show")).Length);
        await node.AssertIntactAsync();
    }

    [Fact]
    public async Task A_forced_deploy_gives_new_instances_code_although_the_old_source_is_lost()
    {
        await FillAsync(_ => Task.CompletedTask, crashes: false);
        _store.Execute("DELETE FROM iridium_blob WHERE hash IN (SELECT image FROM iridium_deployment)");
        await using TestNode node = await TestNode.StartAsync(_store.Location);

        await node.Client.DeployAsync(
            "notes",
            TestNode.Source($"{Notes}\nextra = 1", "notes.py"),
            new() { Force = true }
        );

        Assert.Equal(1, await node.Client.GetProgram("notes", "new").Call<int>("note", "a"));
    }

    [Fact]
    [Trait("Category", "Long")]
    public async Task Running_nodes_cause_no_finding_and_no_inconsistent_export()
    {
        await using TestNode node = await TestNode.StartAsync(_store.Location, configure: options =>
        {
            options.Node.PassivateAfter = TimeSpan.FromMilliseconds(1);
            options.Store.MaxHistoryBytes = 1;
            options.Store.MaxOutputCharacters = 10;
        });
        string source = $"{Sources.Counter}\ndef work(): print(sum(range(60_000)), [n for n in range(60_000)][-1])";
        await node.DeployAsync("counter", source);
        Task load = Task.WhenAll(Enumerable.Range(0, 4).Select(WorkAsync).Append(ChurnAsync()));

        do
        {
            await node.AssertIntactAsync();
            await node.Client.ExportAsync();
        } while (!load.IsCompleted);
        await load;

        async Task WorkAsync(int worker)
        {
            ProgramHandle counter = node.Client.GetProgram("counter", $"{worker}");
            for (int call = 1; call <= 30; call++)
            {
                await counter.CallAsync<object?>("work", [], new CallOptions { IdempotencyKey = $"{call}" });
                if (call % 12 == 0)
                    await counter.DeleteAsync();
            }
        }

        async Task ChurnAsync()
        {
            for (int round = 0; round < 4; round++)
            {
                await (await node.DeployAsync("brief", Sources.Counter, tenant: $"t{round}")).Call("add", 1);
                await node.Client.DeployAsync(
                    "counter",
                    TestNode.Source($"{source}\nextra = {round}", "counter.py"),
                    new() { SkipPlan = true }
                );
                await (
                    round % 2 == 0
                        ? (Task)node.Tenants.DeleteAsync($"t{round}")
                        : node.Client.ForTenant($"t{round}").DeleteDeploymentAsync("brief")
                );
            }
        }
    }

    /// <summary>Stores a program with two notes, a snapshot, five more notes and a last step.</summary>
    /// <param name="crashes">Whether the node ends without a last snapshot or catalog row.</param>
    private async Task FillAsync(Func<ProgramHandle, Task> last, bool crashes = true)
    {
        await using (TestNode first = await TestNode.StartAsync(_store.Location))
        {
            ProgramHandle notes = await first.DeployAsync("notes", Notes);
            await notes.Call("note", "a");
            await notes.Call("note", "b");
        }
        await using (TestNode second = await TestNode.StartAsync(_store.Location))
        {
            ProgramHandle notes = second.Client.GetProgram("notes");
            foreach (string note in (string[])["c", "d", "e", "f", "g"])
                await notes.Call("note", note);
            await last(notes);
            if (crashes)
                await second.CrashAsync();
        }
        _store.ExpireLeases();
    }
}
