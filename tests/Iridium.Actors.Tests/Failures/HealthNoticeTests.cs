using Iridium.Actors.Engine.Store;
using Iridium.Actors.Features.Failures;
using Iridium.Actors.Tests.Store;
using Iridium.Runtime.Failures;

namespace Iridium.Actors.Tests.Failures;

[Trait("Category", "Core")]
public sealed class HealthNoticeTests : StoreTest
{
    [Fact]
    public async Task A_tenant_has_a_limit_for_all_its_subjects_together()
    {
        Store.HealthNotices.HasHandler = true;
        await Store.HealthNotices.RegisterAsync();
        await AddAsync(Tenant, "first", "a1");
        await AddAsync(Tenant, "second", "b1");
        await AddAsync(Tenant, "second", "b2");
        Database.Execute("UPDATE iridium_inbox SET state = 'postponed' WHERE key = 'health-a1'");
        Database.Execute(
            """
            WITH RECURSIVE numbers (n) AS (SELECT 1 UNION ALL SELECT n + 1 FROM numbers WHERE n < 9996)
            INSERT INTO iridium_inbox (tenant, key, kind, target, state)
            SELECT id, 'old-' || n, 'health', 'first', 'queued' FROM numbers CROSS JOIN iridium_tenant
            WHERE name = 'acme'
            """
        );

        Assert.Equal(0, await AddAsync(Tenant, "second", "b3"));
        Assert.Equal(1, await AddAsync(Tenant, "second", "b4"));
        Assert.Equal(1, await AddAsync(Tenant, "third", "c1"));
        Assert.Equal(0, await AddAsync("other", "third", "d1"));

        Assert.Equal(10_001, Database.Count("iridium_inbox"));
        Assert.Equal(0, Database.Count("iridium_inbox WHERE key IN ('health-b2', 'health-c1')"));
    }

    /// <returns>How many events were dropped.</returns>
    private Task<long> AddAsync(string tenant, string subject, string id) =>
        Store.Database.WriteAsync<long>(ProgramId.DefaultTenant, "health", async transaction =>
        {
            StoredEvent published = HealthEvents.Recovered(subject, depth: 0);
            published.Id = id;
            long owner = await TenantTable.CreateAndLockAsync(transaction, tenant);
            var dropped = HealthNotices.Add(transaction, owner, published);
            await transaction.FlushAsync();
            return dropped.Changes;
        });
}
