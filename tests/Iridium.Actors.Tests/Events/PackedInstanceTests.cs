using Iridium.Actors.Engine.Routing;
using Iridium.Actors.Engine.Store;
using Iridium.Actors.Features.Archives;
using Iridium.Actors.Features.Events;
using Iridium.Actors.Tests.Archives;
using Iridium.Runtime.Debugger;
using static Iridium.Tests.TestNode;

namespace Iridium.Actors.Tests.Events;

/// <summary>What a plain handler that succeeds costs, and what it leaves.</summary>
public sealed class PackedInstanceTests : EventTest
{
    private const string Greeter = """
        @on("go")
        def go(event):
            global seen
            seen = event.data
            print("before")
            note(event.data)
            print("after")
        """;

    private ProgramStore Store => Host.Services.Session.Store!;

    public override Task InitializeAsync() => StartNodeAsync();

    [Theory]
    [InlineData("pass")]
    [InlineData("print('x'); note('a'); note('b')")]
    [InlineData("await asyncio.sleep(0.01)")]
    [InlineData("publish('other', 1)")]
    public async Task A_run_leaves_its_event_and_one_row(string body)
    {
        await DeployAsync("app", $"@on('go')\nasync def go(event):\n    {body}\n    return 7");

        await PublishAsync("go", "tea", "s");

        await PackedAsync(1);
        RunDescription run = await Client.ListRunsAsync().SingleAsync();
        Assert.Equal((RunStatus.Succeeded, "7", "go", "s"), (run.Status, run.Result, run.EventType, run.Subject));
        string[] tables = ["program", "journal", "snapshot", "output", "call", "inbox", "tombstone", "deletion"];
        Assert.All(tables, table => Assert.Equal(0, Database.Count($"iridium_{table}")));
        TenantUsage usage = (await Store.Tenants.FindAsync(Client.Tenant))!.Usage;
        Assert.Equal((0, 1), (usage.Programs, usage.Calls));
    }

    [Fact]
    public async Task A_run_is_packed_when_its_message_has_been_delivered()
    {
        await DeployAsync("other", "def ring(): note('rung')");
        await DeployAsync("app", "@on('go')\ndef go(event): send(instance('other', 'a').ring)");

        await PublishAsync("go");

        await NotesAsync("rung");
        await PackedAsync(1);
        Assert.Equal(0, Database.Count("iridium_call WHERE instance NOT IN (SELECT instance FROM iridium_program)"));
    }

    [Fact]
    public async Task A_run_takes_three_transactions_and_no_read()
    {
        FaultyStore faults = await RestartWithFaultsAsync();
        await RunAsync();
        faults.Operations.Clear();

        await PublishAsync("go", "coffee");

        await PackedAsync(2);
        Assert.Equal(
            ["publish", "commit", "commit"],
            faults.Operations.Select(one => one.Name).Where(name => name is "publish" or "commit")
        );
        Assert.DoesNotContain(faults.Operations, one => one.Lookup is not null);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Its_instance_can_be_described_and_debugged_also_after_an_import(bool isImported)
    {
        ProgramHandle program = await RunAsync();
        if (isImported)
        {
            long original = (await Store.FindWithPackedAsync(program.Id))!.Instance;
            await Client.ForTenant("copy").ImportAsync(await Client.ExportAsync(new ExportOptions()));
            program = Client.ForTenant("copy").GetProgram(new ProgramId("copy", program.Id.Name));
            Assert.NotEqual(original, (await Store.FindWithPackedAsync(program.Id))!.Instance);
        }

        HistoryHandle history = await program.OpenHistoryAsync();

        history.GoTo(history.End);
        Assert.Equal("before\nafter\n", history.Output);
        Assert.Contains(history.GetVariables().Variables, one => one is { Name: "seen", Value: "'tea'" });
        Assert.Equal(ProgramStatus.Completed, (await program.DescribeAsync()).Status);
        Assert.Equal("ore\nafter\n", await ReadAsync(program.ReadOutputAsync(offset: 3)));
        Assert.Equal("before\nafter\n", await ReadAsync(program.ReadOutputAsync(follow: true)));

        static async Task<string> ReadAsync(IAsyncEnumerable<OutputChunk> output) =>
            string.Concat(await output.Select(chunk => chunk.Text).ToArrayAsync());
    }

    [Fact]
    public async Task No_request_brings_its_instance_back()
    {
        ProgramHandle program = await RunAsync();

        await Assert.ThrowsAsync<ProgramEndedException>(() => program.StartAsync());
        await Assert.ThrowsAsync<ProgramRejectedException>(() => program.RestoreAsync(RestorePoint.AtEntry(1)));
        await Assert.ThrowsAsync<RetryRejectedException>(() => program.RetryAsync());
        Assert.True(await program.DeleteAsync());
        await Assert.ThrowsAsync<ProgramNotFoundException>(() => program.StartAsync());

        Assert.Equal((0, 1), (Database.Count("iridium_program"), Database.Count("iridium_run")));
    }

    [Theory]
    [InlineData("")]
    [InlineData("note('top')")]
    public async Task A_late_copy_of_its_event_has_no_effect(string topLevel)
    {
        FaultyStore faults = await RestartWithFaultsAsync();
        await DeployAsync("app", $"{Greeter}\n{topLevel}");
        faults.Before = operation => operation.Commit is null ? Task.CompletedTask : Released.Task;
        await PublishAsync("go", "tea");
        var target = new ProgramId(Client.Tenant, (await Client.ListRunsAsync().SingleAsync()).Program);
        InboxPage page = await Store.Inbox.ReadAsync(new InboxQueue(target));
        Released.SetResult();
        await PackedAsync(1);
        Notes.Clear();

        var copy = new PendingRequest(target, InboxPolicy.RequestOf(page.Rows[0], page)) { FailsWhenBusy = true };
        IResponse response = await Host.Services.Transmitter.SendAsync(copy, TimeSpan.FromSeconds(30), default);

        Assert.IsType<Busy>(response);
        await PublishAsync("go", "coffee");
        await PackedAsync(2);
        await NotesAsync(topLevel is "" ? ["coffee"] : ["top", "coffee"]);
        Assert.Equal(0, Database.Count("iridium_program"));
    }

    [Fact]
    public async Task Deleting_a_deployment_removes_its_instances_and_not_those_of_a_successor()
    {
        FaultyStore faults = await RestartWithFaultsAsync();
        ProgramHandle old = await RunAsync();
        faults.Before = operation => operation.Name == "ListRunningAsync" ? Released.Task : Task.CompletedTask;
        await Client.StartDeleteDeploymentAsync("app");
        await DeployAsync("app", Greeter.Replace("before", "first"));
        await PublishAsync("go", "coffee");
        await PackedAsync(2);
        await Assert.ThrowsAsync<ProgramNotFoundException>(() => old.DescribeAsync());

        Released.SetResult();

        await Until(() => Database.Count("iridium_job WHERE ended_at IS NULL") == 0);
        Assert.Equal(1, Database.Count("iridium_run WHERE packed_instance IS NOT NULL"));
        await (await LatestAsync()).DescribeAsync();
    }

    [Theory]
    [InlineData("print('x' * 20_000)")]
    [InlineData("label(kind='vip')")]
    public async Task An_instance_that_is_large_or_has_other_rows_stays_in_the_catalog(string body)
    {
        await DeployAsync("app", $"from iridium import label\n@on('go')\ndef go(event): {body}");

        await PublishAsync("go");

        await Until(() => Database.Count("iridium_program WHERE status = 'completed' AND owner IS NULL") == 1);
        Assert.Equal(0, Database.Count("iridium_run WHERE packed_instance IS NOT NULL"));
    }

    [Fact]
    public async Task An_event_that_is_handled_during_an_export_does_not_wait_in_the_archive()
    {
        FaultyStore faults = await RestartWithFaultsAsync();
        await DeployAsync("app", Greeter);
        faults.Before = operation => operation.Commit is null ? Task.CompletedTask : Released.Task;
        faults.After = operation =>
            operation.Name == "ListWaitingAsync" && Released.TrySetResult() ? PackedAsync(1) : Task.CompletedTask;
        await PublishAsync("go", "tea");

        await Client.ForTenant("copy").ImportAsync(await Client.ExportAsync(new ExportOptions()));

        Assert.Equal(RunStatus.Succeeded, (await Client.ForTenant("copy").ListRunsAsync().SingleAsync()).Status);
        Assert.Equal(0, Database.Count("iridium_inbox"));
    }

    [Fact]
    public async Task Its_instance_can_be_debugged_from_its_archive()
    {
        ProgramHandle program = await RunAsync();
        byte[] archive = await Client.ExportAsync(new ExportOptions { Program = program.Id.Name });

        HistoryHandle history = await new ArchivedHistory(new MemoryStream(archive)).OpenAsync(program.Id.Name);

        history.GoTo(history.End);
        Assert.Equal("before\nafter\n", history.Output);
    }

    [Fact]
    public async Task The_rows_of_a_host_call_that_was_never_settled_go_with_the_instance()
    {
        await DeployAsync("app", "@on('go')\ndef go(event): wait()");
        await PublishAsync("go");
        await RunsAsync(RunStatus.Running, 1);
        await Store.ShortRuns.PromoteAsync(Client.Tenant, "app");
        Database.Execute(
            """
            INSERT INTO iridium_pending (tenant, instance, number, id, kind)
            SELECT tenant, instance, 9, 'abandoned', 'start' FROM iridium_program
            """
        );

        Released.SetResult();

        await PackedAsync(1);
        Assert.Equal(0, Database.Count("iridium_pending"));
    }

    private Task PackedAsync(int count) =>
        Until(() => Database.Count("iridium_run WHERE packed_instance IS NOT NULL") == count);

    private async Task<ProgramHandle> RunAsync()
    {
        await DeployAsync("app", Greeter);
        await PublishAsync("go", "tea");
        await PackedAsync(1);
        return await LatestAsync();
    }

    private async Task<ProgramHandle> LatestAsync() =>
        Client.GetProgram(new ProgramId(Client.Tenant, (await Client.ListRunsAsync().FirstAsync()).Program));
}
