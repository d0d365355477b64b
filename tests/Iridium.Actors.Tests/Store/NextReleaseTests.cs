using Akka.Actor;
using Google.Protobuf;
using Iridium.Actors.Engine.Activations;
using Iridium.Actors.Engine.Membership;
using Iridium.Actors.Engine.Node;
using Iridium.Actors.Engine.Protocol;
using Iridium.Actors.Engine.Store;
using Iridium.Actors.Engine.Store.Sql;
using Microsoft.Extensions.Logging.Abstractions;

namespace Iridium.Actors.Tests.Store;

/// <summary>This release meets what an imagined next one has left in the store, as it does after going back.</summary>
public sealed class NextReleaseTests : IDisposable
{
    private const int Next = Compatibility.Level + 1;

    private const string Counter = """
        total = 0
        def add(number):
            global total
            total += number
            return total
        """;

    /// <summary>A field with the number 1000 and the value 1.</summary>
    private static readonly byte[] NewField = [0xC0, 0x3E, 1];

    private static readonly ProgramId Id = ProgramId.Create(ProgramId.DefaultTenant, "counter");

    private readonly TestStore _store = new();

    public enum Change
    {
        Nothing,
        SnapshotFormat,
        SnapshotField,
        EventKind,
        Result,
    }

    public void Dispose() => _store.Dispose();

    [Fact]
    public async Task A_node_ignores_the_tables_and_columns_that_it_does_not_know()
    {
        await using (TestNode running = await TestNode.StartAsync(_store.Location))
        {
            ProgramHandle counter = await running.DeployAsync("counter", Counter, "acme");
            await counter.Call("add", 1);

            MigrateAsNextRelease();

            Assert.Equal(2, await counter.Call<int>("add", 1));
        }
        await using TestNode node = await TestNode.StartAsync(_store.Location);
        IridiumClient acme = node.Client.ForTenant("acme");
        await acme.DeployAsync("counter", TestNode.Source($"{Counter}\nsecond = True", "counter.py"));
        Assert.Equal(3, await acme.GetProgram("counter").Call<int>("add", 1));
        Assert.Equal(5, await acme.GetProgram("counter", "new").Call<int>("add", 5));

        using var archive = new MemoryStream();
        await acme.ExportAsync(archive);
        archive.Position = 0;
        await node.Client.ImportAsync(archive);
        await node.Client.ResumeImportedAsync();
        Assert.Equal(4, await node.Client.GetProgram("counter").Call<int>("add", 1));

        Assert.Empty((await IridiumStore.VerifyAsync(_store.Location, new VerifyOptions { Repair = true })).Findings);
        Assert.Equal(StoreSchema.Version + 1, (await IridiumStore.InspectAsync(_store.Location)).SchemaVersion);
        Assert.True(await node.Tenants.DeleteAsync("acme"));
        Assert.Equal(0, _store.Count("iridium_next"));
        Assert.Empty(node.Log);
    }

    [Fact]
    public async Task A_history_of_the_next_release_that_has_nothing_new_is_continued()
    {
        await WriteHistoryAsync(Change.Nothing, Next);

        await using TestNode node = await TestNode.StartAsync(_store.Location);

        Assert.Equal(2, await node.Client.GetProgram("counter").Call<int>("add", 1));
    }

    [Theory]
    [InlineData(Change.SnapshotFormat)]
    [InlineData(Change.SnapshotField)]
    [InlineData(Change.EventKind)]
    [InlineData(Change.Result)]
    public async Task A_history_that_needs_the_next_release_stalls_its_program(Change change)
    {
        long entries = await WriteHistoryAsync(change, Next);
        await using TestNode node = await TestNode.StartAsync(_store.Location);
        ProgramStore store = await node.Services.Session.GetAsync();

        await TestNode.Until(async () =>
        {
            IResponse response = await node.Services.Transmitter.WakeAsync(Id);
            return response is not Busy || (await store.FindProgramAsync(Id))!.State.Status == ProgramStatus.Stalled;
        });

        ProgramDescription program = await node.Client.GetProgram("counter").DescribeAsync();
        Assert.Equal(ProgramStatus.Stalled, program.Status);
        Assert.Equal(
            $"it needs a newer release of Iridium, with compatibility level {Next}, which no node has",
            program.Detail
        );
        ProgramRecord row = (await store.FindProgramAsync(Id))!;
        Assert.Equal((Next, 0), (row.State.Crashes!.NeededLevel, row.State.Crashes.Strikes));
        Assert.Equal([Id], await store.Catalog.ListStalledAsync(after: null, limit: 10));
        Assert.Empty(await store.Catalog.ListStalledAsync(after: Id, limit: 10));
        Assert.Equal(DueWork.StalledPrograms, (await store.Inbox.PollAsync(DateTimeOffset.UnixEpoch)).Work);
        Assert.Equal(entries, (await store.History.LoadAsync(row)).SequenceNr);
    }

    [Fact]
    public async Task A_history_of_this_release_that_cannot_be_read_is_still_quarantined()
    {
        await WriteHistoryAsync(Change.SnapshotFormat, Compatibility.Level);
        await using TestNode node = await TestNode.StartAsync(_store.Location);

        await Assert.ThrowsAsync<ProgramFaultedException>(() => node.Client.GetProgram("counter").Call("add", 1));
    }

    [Fact]
    public async Task A_version_that_needs_the_next_release_is_not_offered_and_a_deploy_replaces_it()
    {
        await CountOnceAsync();
        await using (ProgramStore store = Open())
        {
            DeploymentRecord first = (await store.Deployments.FindAsync(Id.Tenant, "counter"))!;
            Template template = Template.Parser.ParseFrom(
                await store.Blobs.GetAsync(ProgramId.DefaultTenant, first.Template)
            );
            var next = new Template(template) { Version = 2, OldestLevel = Next };
            BlobHash hash = await store.Blobs.PutAsync(next.ToByteArray(), new BlobOwner(Id.Tenant, "counter"));
            Assert.True(await store.Deployments.AddAsync(first with { Version = 2, Template = hash }));
        }
        await using TestNode node = await TestNode.StartAsync(_store.Location);
        ProgramHandle old = node.Client.GetProgram("counter");

        Assert.Equal(2, await old.Call<int>("add", 1));
        Assert.True(await old.DescribeAsync() is { Version: 1, Rejection: null });
        var creation = new Engine.Routing.PendingRequest(
            ProgramId.Create(Id.Tenant, "counter", "new"),
            new Invoke("", [], CallMode.Call)
        )
        {
            FailsWhenBusy = true,
        };
        IResponse refusal = await node.Services.Transmitter.SendAsync(creation, TestNode.Patience, default);
        Assert.Contains("needs a newer release", Assert.IsType<Busy>(refusal).Reason);

        await node.DeployAsync("counter", Counter);

        Assert.Equal(5, await node.Client.GetProgram("counter", "new").Call<int>("add", 5));
        Assert.Equal(3, await old.Call<int>("add", 1));
    }

    [Fact]
    public void In_a_mixed_cluster_a_program_goes_to_a_node_that_can_run_it()
    {
        Peer older = NodeOf(1, Compatibility.Level);
        Peer newer = NodeOf(2, Next);
        var view = new ClusterView(older) { Nodes = [older, newer], Leases = [1, 2] };
        var needs = new PlacementPolicy.Needs(Obstacle: null, "node1", DedicatedPrograms: null) { Level = Next };
        var request = new Request(Id, new Wake());

        Assert.Null(PlacementPolicy.Stall(request, new CatalogState(), needs, view));
        Assert.Equal(new Placement.Redirect(newer, 0), PlacementPolicy.FindOtherNode(request, needs, view));
        Assert.Null(PlacementPolicy.FindOtherNode(request, needs, view with { Self = newer }));
        Assert.Null(PlacementPolicy.FindOtherNode(request, needs with { Level = 0 }, view));

        static Peer NodeOf(long id, int level) =>
            new(
                new NodeProfile(id, $"node{id}", []) { Level = level, AcceptsNamedPrograms = true },
                new Address("akka.tcp", "test", "127.0.0.1", (int)id)
            );
    }

    /// <summary>Adds a column to every table, and a table whose rows belong to tenants.</summary>
    private void MigrateAsNextRelease()
    {
        foreach (string table in _store.Tables())
            _store.Execute($"ALTER TABLE {table} ADD COLUMN added BIGINT NOT NULL DEFAULT 7");
        _store.Execute(
            $"""
            CREATE TABLE iridium_next (tenant BIGINT NOT NULL REFERENCES iridium_tenant (id) ON DELETE CASCADE);
            INSERT INTO iridium_next (tenant) SELECT id FROM iridium_tenant WHERE name = 'acme';
            UPDATE iridium_store SET schema_version = {StoreSchema.Version + 1}
            """
        );
    }

    private ProgramStore Open() => new(new StoreOptions { Location = _store.Location }, NullLogger.Instance);

    private async Task CountOnceAsync()
    {
        await using TestNode node = await TestNode.StartAsync(_store.Location);
        await (await node.DeployAsync("counter", Counter)).Call("add", 1);
    }

    /// <summary>Appends to the counter's history, as a release of some level.</summary>
    /// <returns>The number of its entries.</returns>
    private async Task<long> WriteHistoryAsync(Change change, int level)
    {
        await CountOnceAsync();
        await using ProgramStore store = Open();
        ProgramRecord row = (await store.FindProgramAsync(Id))!;
        StoredProgram stored = await store.History.LoadAsync(row);
        ProgramSnapshot state = ProgramSnapshot.Parser.ParseFrom(stored.Snapshot!.Value.Data.Span);
        state.Identity.Engine = new() { Version = "9.0.0", Level = level };
        var entry = new JournalEntry { Records = { new JournalRecord { EngineChanged = state.Identity.Engine } } };
        byte[]? snapshot = null;
        switch (change)
        {
            case Change.SnapshotFormat:
                byte[] machine = state.Machine.Machine.ToByteArray();
                machine[4]++;
                state.Machine.Machine = ByteString.CopyFrom(machine);
                snapshot = state.ToByteArray();
                break;
            case Change.SnapshotField:
                snapshot = [.. state.ToByteArray(), .. NewField];
                break;
            case Change.EventKind:
                entry.Records.Add(JournalRecord.Parser.ParseFrom(NewField));
                break;
            case Change.Result:
                entry.Progress = new Progress { Steps = state.Progress.Steps + 1 };
                break;
        }
        var written = new RuntimeCommit(stored.SequenceNr + 1, entry.ToByteArray(), snapshot, [], []);
        ProgramCommit commit = CatalogRow.CommitOf(
            row,
            CommitKind.Append,
            written,
            DateTimeOffset.UtcNow,
            new StoreOptions()
        );
        Assert.Equal(CommitOutcome.Committed, await store.CommitAsync(commit));
        return written.SequenceNr;
    }
}
