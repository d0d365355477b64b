using Iridium.Actors.Engine.Store;

namespace Iridium.Actors.Tests.Store;

[Trait("Category", "Core")]
public sealed class UsageSampleTests : StoreTest
{
    private static readonly TimeSpan Minute = TimeSpan.FromMinutes(1);

    private static readonly TimeSpan Day = TimeSpan.FromDays(1);

    [Fact]
    public async Task Usage_stays_in_its_interval_and_always_adds_up_to_the_totals()
    {
        await SweepAsync(Now);
        await Store.Tenants.AddUsageAsync(Tenant, new("", 1, 10));
        await Store.Tenants.AddUsageAsync("other", new("", 5, 50));
        await SweepAsync(Now + Minute);
        await Store.Tenants.AddUsageAsync(Tenant, new("", 2, 20));

        Assert.Equal([1, 0, 2], (await ReadAsync(Tenant, Minute, Now + 2 * Minute)).Intervals.Select(one => one.Calls));
        UsageHistory all = await ReadAsync(null, Minute, Now + Minute);
        Assert.Equal([60, 20], all.Intervals.Select(one => one.Fuel));
        Assert.Equal([new("other", 5, 50, 0), new TenantActivity(Tenant, 3, 30, 0)], all.Tenants.ToArray());

        await SweepAsync(Now + 2 * Minute);
        await CreateAsync("order/1", of: await DeployAsync("order"));
        long stored = (await UsageAsync()).StoredBytes;
        await SweepAsync(Now + 2 * Day);
        UsageHistory days = await ReadAsync(Tenant, Day, Now + 2 * Day);
        Assert.Equal([3, 0, 0], days.Intervals.Select(one => one.Calls));
        Assert.Equal([0, 0, stored], days.Intervals.Select(one => one.StoredBytes));
        Assert.Equal(1, Database.Count("iridium_usage_sample WHERE minutes = 1"));

        await DeleteTenantAsync();
        Assert.Equal(1, Database.Count("iridium_usage_sample"));
    }

    [Fact]
    public async Task Every_tenant_is_sampled_although_they_fill_several_pages()
    {
        await SweepAsync(Now);
        await Task.WhenAll(
            Enumerable.Range(0, 260).Select(tenant => Store.Tenants.AddUsageAsync($"t{tenant}", new("", 1, 1)))
        );

        await SweepAsync(Now + Minute);

        Assert.Equal([260, 0], (await ReadAsync(null, Minute, Now + Minute)).Intervals.Select(one => one.Calls));
    }

    [Fact]
    public async Task Usage_that_arrives_together_is_kept_apart_by_deployment()
    {
        await Task.WhenAll(
            Enumerable.Range(0, 90).Select(n => Store.Tenants.AddUsageAsync(Tenant, new($"d{n % 3}", 1, n % 3)))
        );

        Assert.Equal(
            [new("d0", 30, 0), new("d1", 30, 30), new DeploymentUsage("d2", 30, 60)],
            DeploymentUsage.Sum(await Store.Tenants.ListUsageAsync(Tenant))
        );
    }

    [Fact]
    public async Task Ever_new_names_are_merged_without_changing_the_totals_or_hiding_a_costly_one()
    {
        const int Count = UsageSamples.MaxUsageRows + 1;
        await SweepAsync(Now);
        await Task.WhenAll(
            Enumerable.Range(0, Count).Select(n => Store.Tenants.AddUsageAsync(Tenant, new($"d{n}", 1, n)))
        );

        await SweepAsync(Now + Minute);

        IReadOnlyList<DeploymentUsage> rows = await Store.Tenants.ListUsageAsync(Tenant);
        Assert.InRange(rows.Count, 1, UsageSamples.MaxUsageRows * 2 / 3);
        Assert.Equal((Count, Count * (Count - 1) / 2), (rows.Sum(row => row.Calls), rows.Sum(row => row.Fuel)));
        Assert.Contains(new DeploymentUsage($"d{Count - 1}", 1, Count - 1), rows);
    }

    private Task<UsageHistory> ReadAsync(string? tenant, TimeSpan interval, DateTimeOffset now) =>
        Store.Usage.ReadAsync(tenant, Now, interval, now);
}
