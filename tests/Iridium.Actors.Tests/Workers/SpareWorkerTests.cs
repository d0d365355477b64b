namespace Iridium.Actors.Tests.Workers;

/// <summary>The worker that a node keeps ready for its next tenant.</summary>
public sealed class SpareWorkerTests
{
    [Fact]
    [Trait("Category", "Long")]
    public async Task A_spare_with_other_limits_is_replaced_by_one_that_the_next_tenant_can_use()
    {
        await using TestNode node = await WorkerNode.StartAsync(options => options.Isolation.KeepsSpare = true);

        // A shared worker has a larger heap than a dedicated one.
        await CallAsync("free", TenantIsolation.Shared("pool"));
        await TestNode.Until(() => Spare() is not null);
        int larger = Spare()!.Value;
        await CallAsync("first", TenantIsolation.Dedicated);
        Assert.NotEqual(larger, node.WorkerOf("first")!.ProcessId);
        await TestNode.Until(() => Spare() is { } next && next != larger);
        int spare = Spare()!.Value;

        await CallAsync("second", TenantIsolation.Dedicated);

        Assert.Equal(spare, node.WorkerOf("second")!.ProcessId);
        await TestNode.Until(() => !WorkerNode.IsAlive(larger));

        int? Spare() =>
            node
                .Cluster.Status.Workers.FirstOrDefault(worker => worker is { Owner: null, ProcessId: not 0 })
                ?.ProcessId;

        async Task CallAsync(string tenant, TenantIsolation isolation)
        {
            ProgramHandle counter = await node.DeployIsolatedAsync("counter", Sources.Counter, tenant, isolation);
            Assert.Equal(1, await counter.Call<int>("add", 1));
        }
    }
}
