using Iridium.Actors.Operations;
using Iridium.Tests;

namespace Iridium.Actors.Tests.Tenants;

public sealed class BackgroundWorkTests
{
    [Fact]
    public async Task The_delivery_of_an_event_is_charged_to_its_tenant()
    {
        await using TestTenant tenant = await TestTenant.CreateAsync();
        await tenant.DeployAsync("rules", "from iridium import on\n@on('paid')\ndef note(event): pass");
        Assert.Equal(0, tenant.Client.Context.RequestsOf(tenant.Client.Tenant).Usage.CpuSeconds);

        await tenant.Client.PublishAsync(new IridiumEvent("paid", null));
        await TestNode.Until(async () =>
            await tenant.Client.ListRunsAsync().AnyAsync(run => run.Status == RunStatus.Succeeded)
        );

        Assert.True(tenant.Client.Context.RequestsOf(tenant.Client.Tenant).Usage.CpuSeconds > 0);
    }

    [Fact]
    public async Task The_replays_of_a_restore_are_billed()
    {
        using var store = new TestStore();
        await using TestNode node = await TestNode.StartAsync(store.Location);
        ProgramHandle counter = await node.DeployAsync("counter", "def work():\n    for i in range(20_000): pass");
        await counter.Call("work");
        await counter.Call("work");
        long before = (await node.Tenants.GetAsync(ProgramId.DefaultTenant))!.Usage.Fuel;
        long last = store.Scalar("SELECT MAX(sequence) FROM iridium_journal");

        await counter.RestoreAsync(RestorePoint.Parse($"{last}"));

        long after = (await node.Tenants.GetAsync(ProgramId.DefaultTenant))!.Usage.Fuel;
        Assert.True(after > before * 3 / 2, $"{before} before the restore, and {after} after it");
    }
}
