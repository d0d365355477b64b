using Iridium.Actors.Engine.Store;
using Iridium.Actors.Features.Archives;
using Iridium.Actors.Features.Events;
using Iridium.Actors.Tests.Archives;
using Iridium.Runtime.Debugger;
using static Iridium.Tests.TestNode;

namespace Iridium.Actors.Tests.Events;

/// <summary>A plain handler has only the row of its run, until someone needs its program.</summary>
public sealed class ShortRunTests : EventTest
{
    private const string Blocked = """
        @on("go")
        def go(event):
            print("before")
            note("first")
            wait()
            note("last")
        """;

    private ProgramStore Store => Host.Services.Session.Store!;

    public override Task InitializeAsync() => StartNodeAsync();

    [Fact]
    public async Task A_running_handler_has_no_other_row()
    {
        await BlockAsync();

        string[] tables = ["program", "journal", "output", "inbox"];
        Assert.All(tables, table => Assert.Equal(0, Database.Count($"iridium_{table}")));
        await RunsAsync(RunStatus.Running, 1);
        Assert.Empty((await IridiumStore.VerifyAsync(Database.Location)).Findings);
    }

    [Fact]
    public async Task It_can_be_debugged_while_it_runs_and_continues_in_its_activation()
    {
        ProgramHandle program = await BlockAsync();
        long billed = (await ReadJournalAsync())!.Fuel;

        HistoryHandle history = await program.OpenHistoryAsync();

        history.GoTo(history.End);
        Assert.Equal("before\n", history.Output);
        Assert.Equal(1, Database.Count($"iridium_program WHERE fuel = {billed} AND fuel > 0"));
        Assert.Equal(1, (await Store.Tenants.FindAsync(Client.Tenant))!.Usage.Programs);
        Assert.Empty((await IridiumStore.VerifyAsync(Database.Location)).Findings);
        await FinishAsync();
        TenantUsage usage = (await Store.Tenants.FindAsync(Client.Tenant))!.Usage;
        Assert.Equal((0, 1), (usage.Programs, usage.Calls));
    }

    [Theory]
    [InlineData("await asyncio.sleep(1000)")]
    [InlineData("label(kind='vip'); wait()")]
    [InlineData("approved()")]
    [InlineData("raise ValueError('no')")]
    [InlineData("[note('more') for _ in range(40)]; wait()")]
    public async Task It_gets_the_rows_of_a_program_when_it_needs_them(string need)
    {
        const string Imports = "from host import approved\nfrom iridium import label\n";
        await DeployAsync("app", $"{Imports}@on('go')\nasync def go(event):\n    print('x'); note('a')\n    {need}");

        await PublishAsync("go");

        await Until(() => Database.Count("iridium_program") == 1);
        Assert.Equal((0, 1), (ShortRuns(), Database.Count("iridium_output WHERE start_offset = 0")));
        Assert.Empty((await IridiumStore.VerifyAsync(Database.Location)).Findings);
    }

    [Fact]
    public async Task A_node_from_which_it_was_taken_cannot_commit()
    {
        FaultyStore faults = await RestartWithFaultsAsync();
        await BlockAsync();
        var outcome = new TaskCompletionSource<long>();
        faults.Before = async operation =>
        {
            if (operation.Commit is not { FollowsShort: true } || outcome.Task.IsCompleted)
                return;
            // It stands for a node that has no row, and so no lease.
            Database.Execute("UPDATE iridium_run SET short_owner = 7");
            outcome.TrySetResult(await Store.Leases.ReleaseAsync(7, DateTimeOffset.UtcNow, limit: 10));
        };

        await FinishAsync();

        Assert.Equal(1, await outcome.Task);
        // Only the next activation has gone on to the last note, and has left the instance in the catalog.
        Assert.Equal(0, Database.Count("iridium_run WHERE packed_instance IS NOT NULL"));
    }

    [Fact]
    public async Task Disabling_ends_it_although_its_node_has_not_handed_it_over()
    {
        await BlockAsync();
        // No revision announces this, so the node goes on running it.
        Database.PauseDeployment(Client.Tenant, "app");
        Database.Execute("UPDATE iridium_pause SET reason = 'disabled'");

        await Store.States.FinishDisablingAsync(Client.Tenant, "app", DateTimeOffset.UtcNow);

        Assert.Equal((1, 0), (Runs("cancelled"), ShortRuns()));
    }

    [Fact]
    public async Task It_does_not_start_after_another_node_has_begun_to_create_its_instance()
    {
        FaultyStore faults = await RestartWithFaultsAsync();
        await DeployAsync("app", "@on('go')\ndef go(event): note('first'); wait()");
        faults.Before = operation =>
            Task.FromResult(
                operation.Commit is { Kind: CommitKind.Create }
                    ? Database.Execute("UPDATE iridium_run SET short_epoch = 1")
                    : 0
            );

        await PublishAsync("go");

        // The ordinary commit that repeats it would see the other program.
        await NotesAsync("first");
        Assert.Equal((0, 1), (ShortRuns(), Database.Count("iridium_program")));
    }

    [PostgreSqlFact]
    public async Task Its_start_and_its_end_are_one_statement_each()
    {
        using var database = new TestStore();
        using var proxy = new PostgresProxy(database.Location);
        await using TestNode node = await StartAsync(proxy.ConnectionString, build: iridium =>
            iridium.AddHostFunctions(host => host.Add("note", () => { }))
        );
        await node.DeployAsync(
            "app",
            "from host import note\nfrom iridium import on\n@on('go')\ndef go(event): note()"
        );

        await node.Client.PublishAsync(new IridiumEvent("go"));

        await Until(() => database.Count("iridium_run WHERE packed_instance IS NOT NULL") == 1);
        Assert.Equal(1, proxy.Count("DELETE FROM iridium_inbox.*short_origin = \\(.*INTO iridium_usage"));
        Assert.Equal(1, proxy.Count("set_config.*INTO iridium_receipt.*packed_instance = .*INTO iridium_usage"));
        Assert.Equal(0, proxy.Count("INTO iridium_program"));
    }

    [Fact]
    public async Task Its_version_is_in_use_and_it_is_not_taken_for_deleted()
    {
        await BlockAsync();

        long instance = Database.Scalar("SELECT instance FROM iridium_run");

        Assert.Equal([instance], await Store.Catalog.FindInstancesAsync([instance]));
        Assert.Equal([instance], await Store.Catalog.FindSendingAsync(Client.Tenant, [instance]));
        Assert.Equal([1], await Store.Deployments.ListUsedVersionsAsync(Client.Tenant, "app"));
        Assert.Equal(1, (await Store.Deployments.CountInstancesAsync(Client.Tenant, "app", 0)).Single().Instances);
        Assert.Equal(1, (await Store.Deployments.ListAllUsedAsync()).Single().Instances);
        Assert.Equal(1, ShortRuns());
    }

    [Theory]
    [InlineData("terminate")]
    [InlineData("batch")]
    [InlineData("delete")]
    [InlineData("delete the deployment")]
    public async Task It_is_cancelled_as_a_program_is(string action)
    {
        ProgramHandle program = await BlockAsync();

        await (
            action switch
            {
                "terminate" => program.TerminateAsync(),
                "batch" => Client.Jobs.StartAsync(new Batch(JobAction.Terminate, new() { Deployment = "app" })),
                "delete" => program.DeleteAsync(),
                _ => (Task)Client.StartDeleteDeploymentAsync("app"),
            }
        );

        await RunsAsync(RunStatus.Cancelled, 1);
        Assert.Equal(0, ShortRuns());
    }

    [Fact]
    public async Task An_erasure_removes_it()
    {
        await BlockAsync();

        await Client.EraseSubjectAsync("s");

        Assert.Equal((0, 0), (Database.Count("iridium_run"), Database.Count("iridium_journal")));
        // One is of its instance, and one keeps the subject's earlier asks out of the log.
        Assert.Equal(2, Database.Count("iridium_deletion"));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task An_archive_has_it(bool isMove)
    {
        await BlockAsync();

        await Client.ForTenant("copy").ImportAsync(await Client.ExportAsync(new ExportOptions { Move = isMove }));

        Assert.Equal(2, Database.Count("iridium_program"));
        Assert.Equal(isMove ? 0 : 1, Database.Count("iridium_program WHERE owner IS NOT NULL"));
        Assert.Equal(RunStatus.Running, (await Client.ForTenant("copy").ListRunsAsync().SingleAsync()).Status);
    }

    [Fact]
    public async Task A_damaged_journal_is_a_lost_entry()
    {
        ProgramHandle program = await BlockAsync();
        Database.Execute("UPDATE iridium_run SET short_journal = cause");

        ProgramRecord record = (await Store.FindProgramAsync(program.Id))!;

        await Assert.ThrowsAsync<InvalidDataException>(() => Store.History.LoadAsync(record));
    }

    [Fact]
    public async Task Top_level_code_that_creates_the_instance_first_keeps_its_event_from_starting_another()
    {
        await DeployAsync("app", $"{Blocked}\nwait()");

        await PublishAsync("go");

        await Until(() => Database.Count("iridium_program") == 1);
        Assert.Equal(1, Database.Count("iridium_run WHERE status = 'queued' AND short_epoch IS NOT NULL"));
    }

    private long ShortRuns() => Database.Count("iridium_run WHERE short_owner IS NOT NULL");

    private async Task<PackedInstance?> ReadJournalAsync() =>
        PackedInstance.FromStored(
            await Store.Database.FindAsync<byte[]>(Client.Tenant, $"SELECT short_journal FROM iridium_run")
        );

    /// <summary>Returns when the commit before <c>wait()</c> has been written.</summary>
    private async Task<ProgramHandle> BlockAsync()
    {
        await DeployAsync("app", Blocked);
        await PublishAsync("go", subject: "s");
        await NotesAsync("first");
        await Until(async () => (await ReadJournalAsync())?.Entries.Count == 2);
        return Client.GetProgram(new ProgramId(Client.Tenant, (await Client.ListRunsAsync().SingleAsync()).Program));
    }

    private async Task FinishAsync()
    {
        Released.SetResult();
        await RunsAsync(RunStatus.Succeeded, 1);
        await NotesAsync("last");
    }
}
