using Iridium.Palladium;

namespace Iridium.Actors.Tests;

public sealed class TestTenantTests
{
    [Fact]
    public async Task Only_its_own_tenant_has_the_host_function_of_a_test()
    {
        // begin-snippet: test-tenant
        await using TestTenant tenant = await TestTenant.CreateAsync(host => host.Add("price", () => 14));
        const string Source = "from host import price\ndef cost(count): return price() * count";
        ProgramHandle shop = await tenant.DeployAsync("shop", Source);

        Assert.Equal(42, await shop.Call<int>("cost", 3));
        // end-snippet
        await using TestTenant other = await TestTenant.CreateAsync();
        await Assert.ThrowsAsync<InvalidScriptException>(() => other.DeployAsync("shop", Source));
    }
}
