using Iridium.Actors.Engine.Store;

namespace Iridium.Actors.Tests.Store;

[Trait("Category", "Core")]
public sealed class LargeBlobTests : StoreTest
{
    private static readonly BlobOwner Owner = new(Tenant, "app");

    private readonly byte[] _blob = Bytes(6 << 20, seed: 1);

    [Fact]
    public async Task A_large_blob_is_written_in_several_transactions()
    {
        BlobHash hash = await Store.Blobs.PutAsync(_blob, Owner);

        Assert.Equal(_blob, await Store.Blobs.GetAsync(Tenant, hash));
        Assert.InRange(Database.Count("iridium_receipt"), 4, 100);
    }

    [Fact]
    public async Task A_blob_whose_owner_is_deleted_meanwhile_is_not_stored_and_leaves_nothing()
    {
        var hash = BlobHash.Of(_blob);
        await Store.Tenants.UpdateAsync(Tenant, new TenantChange());
        await Store.Database.WriteAsync(ProgramId.DefaultTenant, "blob", transaction =>
        {
            BlobTable.BeginPut(transaction, hash, _blob, Owner);
            BlobPieces.Put(transaction, hash, BlobPieces.Of(_blob).Take(3));
            return ValueTask.FromResult(true);
        });
        await Store.Blobs.ReleaseAsync(Owner);
        await SweepAsync(Now);

        await Assert.ThrowsAsync<ProgramNotFoundException>(() =>
            BlobTable.EndPutAsync(Store.Database, Tenant, [(hash, _blob)])
        );

        Assert.Equal((0, 0), (Database.Count("iridium_blob"), Database.Count("iridium_blob_piece")));
    }
}
