using Iridium.Actors.Engine.Store;
using Iridium.Actors.Tests.Store;

namespace Iridium.Actors.Tests.Links;

[Trait("Category", "Core")]
public sealed class LinkKeyTests : StoreTest
{
    [Fact]
    public async Task Nodes_that_make_the_key_at_once_agree_on_it()
    {
        byte[][] keys = await Task.WhenAll(Store.GetLinkKeyAsync(), Connect().GetLinkKeyAsync());

        Assert.Equal(32, keys[0].Length);
        Assert.Equal(keys[0], keys[1]);
        Assert.Equal(keys[0], await Connect().GetLinkKeyAsync());
    }

    [Fact]
    public async Task A_revocation_concerns_one_tenant()
    {
        await Store.Tenants.UpdateAsync("globex", new TenantChange());
        long first = await RevokeAsync(Tenant, Now);

        Assert.True(await RevokeAsync(Tenant, Now.AddHours(-1)) > first);
        Assert.Equal(0, (await Store.Tenants.FindAsync("globex"))!.LinkEpoch);
    }

    [Fact]
    public async Task A_revocation_after_a_restore_covers_the_links_of_the_lost_time()
    {
        await RevokeAsync(Tenant, Now);
        long lost = await RevokeAsync(Tenant, Now.AddMinutes(1));

        // The other tenant stands for a backup that has seen neither revocation.
        Assert.True(await RevokeAsync("restored", Now.AddMinutes(2)) > lost);
    }

    private async Task<long> RevokeAsync(string tenant, DateTimeOffset now)
    {
        await Store.Tenants.UpdateAsync(tenant, new TenantChange { LinksRevokedAt = now });
        return (await Store.Tenants.FindAsync(tenant))!.LinkEpoch;
    }
}
