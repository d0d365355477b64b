using Iridium.Actors.Store;

namespace Iridium.Actors.Tests.Store;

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
        await Store.Tenants.UpdateAsync(Tenant, new TenantChange { RevokesLinks = true });
        await Store.Tenants.UpdateAsync(Tenant, new TenantChange { RevokesLinks = true });

        Assert.Equal(2, (await Store.Tenants.FindAsync(Tenant))!.LinkEpoch);
        Assert.Equal(0, (await Store.Tenants.FindAsync("globex"))!.LinkEpoch);
    }
}
