using Iridium.Actors.Engine.Store;
using Iridium.Actors.Engine.Store.Sql;
using Iridium.Actors.Features.Events;
using Iridium.Actors.Tests.Events;

namespace Iridium.Actors.Tests.Tenants;

public sealed class TenantViewTests : EventTest
{
    private const string Shop = "shop";

    private readonly FaultyStore _faults = new();

    [Fact]
    public async Task The_first_event_of_a_tenant_reads_it_once_and_then_its_code()
    {
        await StartNodeAsync();
        await DeployAsync("app", HandlerOf("handle", ""), Shop);
        await StartNodeAsync(_faults);
        await Host.Cluster.WaitUntilReadyAsync();

        await Client.ForTenant(Shop).PublishAsync(new IridiumEvent("go", 1));
        await NotesAsync("handle 1");
        await Client.ForTenant(Shop).PublishAsync(new IridiumEvent("go", 2));
        await NotesAsync("handle 2");

        Assert.Equal([nameof(TenantView), nameof(BlobPieces.GetAsync)], ListReads());
    }

    [Theory]
    [InlineData(1L << 30, false)]
    [InlineData(1L << 20, true)]
    public async Task Only_a_tenant_that_could_soon_be_full_is_read_again_for_its_usage(long limit, bool isRead)
    {
        await StartNodeAsync();
        await Host.Tenants.SetLimitsAsync(Shop, new TenantLimits { MaxStoredBytes = limit });
        await Host.Services.Session.RefreshAsync();
        await Host.Services.Tenants.GetViewAsync(Shop);
        Engine.Tenants.Tenant shop = Host.Services.Tenants[Shop];

        shop.Keep(shop.LastReading! with { At = shop.LastReading.At - 2000 });

        Assert.Equal(isRead, Host.Services.Tenants.FindCurrent(Shop) is null);
    }

    [Fact]
    public async Task A_change_of_one_tenant_leaves_the_view_of_another()
    {
        await StartNodeAsync();
        await DeployAsync("app", "def version(): return 1", Shop);
        await Host.Services.Session.RefreshAsync();
        TenantView before = await Host.Services.Tenants.GetViewAsync(Shop);

        await DeployAsync("app", "def version(): return 1", "other");
        Assert.Same(before.Deployments, Host.Services.Tenants.FindView(Shop)?.Deployments);

        await DeployAsync("app", "def version(): return 2", Shop);
        Assert.Equal(2, (await Host.Services.Tenants.GetViewAsync(Shop)).Deployments["app"].Version);
    }

    [Fact]
    public async Task Deployments_beyond_the_limit_of_a_view_run_pause_and_are_read_once()
    {
        await StartNodeAsync();
        await DeployAsync("last", "def ping(): return 'pong'", Shop);
        Database.Execute(
            $"""
            WITH RECURSIVE n (i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n WHERE i < {TenantView.MaxDeployments})
            INSERT INTO iridium_deployment (tenant, name, version, template, image, deployed_at)
            SELECT tenant, 'copy-' || i, version, template, image, deployed_at FROM iridium_deployment, n
            """
        );
        await StartNodeAsync();
        IIridiumAdmin shop = Client.ForTenant(Shop);

        Assert.Equal("pong", await shop.GetProgram("last", "a").Call<string>("ping"));
        await shop.GetDeploymentHandle("last").SetStateAsync(DeploymentState.Paused);

        TenantView view = await Host.Services.Tenants.GetViewAsync(Shop);
        Assert.DoesNotContain("last", view.Deployments.Keys);
        Assert.Equal(DeploymentState.Paused, view.States["last"]);
        await Host.Services.Session.RefreshAsync();
        DeploymentRecord? latest = await Host.Services.Catalog.FindLatestAsync(Shop, "last");
        Assert.Equal(DeploymentState.Paused, latest?.State);
        Assert.Same(latest, await Host.Services.Catalog.FindLatestAsync(Shop, "last"));
    }

    [Fact]
    public async Task Deployments_beyond_the_limit_of_a_view_do_not_fill_the_node()
    {
        const int Count = 2 * TenantView.MaxDeployments;
        await StartNodeAsync();
        await DeployAsync("last", "def ping(): return 'pong'", Shop);
        Database.Execute(
            $"""
            WITH RECURSIVE n (i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n WHERE i < {Count})
            INSERT INTO iridium_deployment (tenant, name, version, template, image, deployed_at, recipe_problem)
            SELECT tenant, 'copy-' || (1000 + i), version, template, image, deployed_at, @bytes
            FROM iridium_deployment, n
            """,
            new byte[32 << 10]
        );
        await StartNodeAsync();
        await Host.Services.Session.RefreshAsync();
        DeploymentRecord? first = await Host.Services.Catalog.FindLatestAsync(Shop, "last");

        for (int number = 1; number <= Count; number++)
            Assert.NotNull(await Host.Services.Catalog.FindLatestAsync(Shop, $"copy-{1000 + number}"));

        Assert.NotSame(first, await Host.Services.Catalog.FindLatestAsync(Shop, "last"));
    }

    [Fact]
    public async Task Handlers_that_a_view_leaves_out_get_their_events()
    {
        string name = new('h', 60);
        IEnumerable<string> others = Enumerable
            .Range(0, TenantView.MaxHandlersLength / name.Length + 1)
            .Select(number => $"@on('other')\ndef {name}{number}(event): pass\n");
        await StartNodeAsync();
        await DeployAsync("app", HandlerOf("handle", "") + string.Concat(others), Shop);
        await StartNodeAsync();
        await Host.Cluster.WaitUntilReadyAsync();
        Assert.Null((await Host.Services.Tenants.GetViewAsync(Shop)).Deployments["app"].Handlers);

        await Client.ForTenant(Shop).PublishAsync(new IridiumEvent("go", 1));

        await NotesAsync("handle 1");
    }

    /// <summary>Lists the reads of the tenant, and those of code except for the check of contracts.</summary>
    private IEnumerable<string> ListReads() =>
        from operation in _faults.Operations
        let query = $"{operation.Subject as SqlText}"
        where
            operation
                is { Name: nameof(TenantView), Subject: Shop }
                    or { Name: nameof(SubscriberCache.FindAsync), Subject: null }
            || query.Contains("iridium_blob ") && operation.Name != nameof(BlobTable.FindAllAsync)
            || operation.Mentions(Shop) && !query.Contains("iridium_inbox")
        select operation.Name;
}
