using System.Security.Cryptography;
using Iridium.Actors.Features.Archives;
using Iridium.Actors.Features.Deployments;
using Iridium.Actors.Tests.Archives;
using Iridium.Client.Http;

namespace Iridium.Actors.Tests.Deployments;

/// <summary>What the store does with drafts. <c>DraftRouteTests</c> has the rules of revisions.</summary>
public sealed class StoredDraftTests : IAsyncLifetime
{
    private readonly TestStore _store = new();
    private TestNode _node = null!;

    private IridiumClient Client => _node.Client.ForTenant("acme");

    public async Task InitializeAsync() => _node = await TestNode.StartAsync(_store.Location);

    public async Task DisposeAsync()
    {
        await _node.DisposeAsync();
        _store.Dispose();
    }

    [Fact]
    public async Task Drafts_take_at_most_a_quarter_of_the_stored_bytes_and_a_replaced_one_does_not_count()
    {
        await _node.Tenants.SetLimitsAsync("acme", new TenantLimits { MaxStoredBytes = 1_000_000 });
        for (int round = 0; round < 5; round++)
            await SaveAsync("one", 100_000);
        await SaveAsync("two", 100_000);

        await Assert.ThrowsAsync<QuotaExceededException>(() => SaveAsync("three", 100_000));

        Assert.InRange((await _node.Tenants.GetAsync("acme"))!.Usage.StoredBytes, 200_000, 210_000);
        Assert.True(await Client.GetDraftHandle("one").DeleteAsync(new(), null, default));
        Assert.InRange((await _node.Tenants.GetAsync("acme"))!.Usage.StoredBytes, 100_000, 105_000);
        await _node.Tenants.SetLimitsAsync("acme", new TenantLimits { MaxStoredBytes = 50_000 });
        await SaveAsync("two", 40_000);
    }

    [Fact]
    public async Task A_draft_needs_room_beside_the_other_stored_bytes()
    {
        await _node.DeployAsync("shop", $"text = '{RandomNumberGenerator.GetHexString(100_000)}'", "acme");
        await _node.Tenants.SetLimitsAsync("acme", new TenantLimits { MaxStoredBytes = 40_000 });

        await Assert.ThrowsAsync<QuotaExceededException>(() => SaveAsync("one"));
    }

    [Fact]
    public async Task At_the_limit_of_their_number_a_draft_can_only_be_replaced()
    {
        await SaveAsync("one");
        _store.Execute(
            $"""
            WITH RECURSIVE copy(n) AS (SELECT 2 UNION ALL SELECT n + 1 FROM copy WHERE n < {DraftTable.MaxDrafts})
            INSERT INTO iridium_draft (tenant, name, revision, author, is_by_assistant, saved_at, data)
            SELECT tenant, name || n, revision, author, is_by_assistant, saved_at, data FROM iridium_draft, copy
            """
        );

        await SaveAsync("one", 1000);

        Assert.Equal("MaxDrafts", (await Assert.ThrowsAsync<QuotaExceededException>(() => SaveAsync("two"))).Limit);
    }

    [Fact]
    public async Task The_largest_drafts_are_replaced_and_deleted_within_the_bound_of_a_transaction()
    {
        await Assert.ThrowsAsync<PayloadTooLargeException>(() => SaveAsync("large", DraftTable.MaxBytes));
        for (int index = 0; index < 10; index++)
            await SaveAsync($"large{index % 9}", DraftTable.MaxBytes - 1000);

        await _node.Tenants.DeleteAsync("acme");

        Assert.Equal(0, _store.Count("iridium_draft"));
    }

    [Fact]
    public async Task A_draft_goes_with_the_commit_that_deploys_it()
    {
        var faults = new FaultyStore();
        await _node.DisposeAsync();
        _node = await TestNode.StartAsync(_store.Location, build: iridium => faults.Install(iridium, _store.Location));
        DraftHandle handle = Client.GetDraftHandle("shop");
        DeploymentDraft draft = await handle.SaveAsync(new("pass", "shop.py"), new(), ifMatch: null, default);
        faults.After = operation => operation.Name == "deploy" ? FaultyStore.Refuse(operation) : Task.CompletedTask;

        await Assert.ThrowsAsync<StoreUnavailableException>(() => handle.DeployAsync(draft.Revision, new(), default));

        Assert.Equal((1, 0), (_store.Count("iridium_deployment"), _store.Count("iridium_draft")));
    }

    [Fact]
    public async Task A_moved_tenant_takes_no_version_that_its_archive_would_lack()
    {
        await _node.DeployAsync("shop", "pass", "acme");
        await Client.ExportAsync(new ExportOptions { Move = true });

        await Assert.ThrowsAsync<ProgramSuspendedException>(() => _node.DeployAsync("shop", "x = 1", "acme"));
        await Assert.ThrowsAsync<ProgramSuspendedException>(() => _node.DeployAsync("new", "pass", "acme"));
    }

    [Fact]
    public async Task A_draft_goes_with_its_deployment()
    {
        await _node.DeployAsync("shop", "pass", "acme");
        await SaveAsync("shop");
        await SaveAsync("new");

        await Client.DeleteDeploymentAsync("shop");

        Assert.Equal(["new"], await Client.ListDraftsAsync(null, default).Select(draft => draft.Name).ToListAsync());
    }

    [Fact]
    public async Task Drafts_travel_in_an_archive_and_a_failed_import_leaves_none()
    {
        DeploymentDraft saved = await SaveAsync("new", 3 << 20);
        byte[] archive = await Client.ExportAsync();
        List<ArchiveRecord> records = await ArchiveFiles.RecordsOfAsync(archive);
        records[^1].End.Programs++;
        IridiumClient copy = Client.ForTenant("copy");

        await Assert.ThrowsAsync<InvalidArchiveException>(async () =>
            await copy.ImportAsync(await ArchiveFiles.ForgeAsync(records))
        );
        Assert.Equal(1, _store.Count("iridium_draft"));
        await copy.ImportAsync(archive);

        DeploymentDraft imported = (await copy.GetDraftHandle("new").GetAsync(default))!;
        Assert.Equal(DraftTable.Encode(saved), DraftTable.Encode(imported));
        await Assert.ThrowsAsync<ProgramRejectedException>(() => Client.ImportAsync(archive));
        await _node.AssertIntactAsync();
    }

    [Fact]
    public async Task An_archive_cannot_exceed_the_number_of_drafts()
    {
        await SaveAsync("new");
        List<ArchiveRecord> records = await ArchiveFiles.RecordsOfAsync(await Client.ExportAsync());
        int at = records.FindIndex(record => record.KindCase == ArchiveRecord.KindOneofCase.Draft);
        records.InsertRange(at, Enumerable.Repeat(records[at], DraftTable.MaxDrafts));

        var refusal = await Assert.ThrowsAsync<InvalidArchiveException>(async () =>
            await Client.ForTenant("copy").ImportAsync(await ArchiveFiles.ForgeAsync(records))
        );

        Assert.Contains("too many drafts", refusal.Message);
    }

    [Fact]
    public async Task A_tenant_that_has_moved_or_has_been_deleted_takes_no_draft()
    {
        await _node.DeployAsync("shop", "pass", "acme");

        await Client.ExportAsync(new ExportOptions { Move = true });
        await Assert.ThrowsAsync<ProgramSuspendedException>(() => SaveAsync("new"));
        await _node.Tenants.DeleteAsync("acme");
        await Assert.ThrowsAsync<ProgramNotFoundException>(() => SaveAsync("new"));

        Assert.Null(await _node.Tenants.GetAsync("acme"));
    }

    private Task<DeploymentDraft> SaveAsync(string name, int length = 10) =>
        Client
            .GetDraftHandle(name)
            .SaveAsync(new($"# {RandomNumberGenerator.GetHexString(length)}", "a.py"), new(), null, default);
}
