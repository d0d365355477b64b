using Iridium.Palladium;
using Iridium.Simulator.World;

namespace Iridium.Simulator.Workloads;

/// <summary>
/// Programs are deleted, singly or by a batch, while they start children and grandchildren without names. None of
/// those may stay.
/// </summary>
internal sealed class OrphanWorkload(Simulation world, Clients clients) : Workload(world, clients)
{
    private const string Tenant = "orphanage";

    private const string Parent = """
        import kid
        from iridium import start
        def grow():
            for _ in range(2):
                start(kid).grow()
        """;

    private const string Kid = """
        import toy
        from iridium import start
        def grow(): start(toy)
        """;

    private const string Count = $"""
        SELECT COUNT(*) FROM iridium_program WHERE name LIKE $1
            AND tenant = (SELECT id FROM iridium_tenant WHERE name = '{Tenant}')
        """;

    private int _families;

    public override Task SetUpAsync()
    {
        var source = new ProgramSource(Parent, "elder.py")
        {
            Modules = new Dictionary<string, PythonModule>
            {
                ["kid"] = new(Kid, "kid.py"),
                ["toy"] = new("size = 1", "toy.py"),
            },
        };
        return Clients.RepeatAsync(null, "the deploy of elder", node =>
            node.Client.ForTenant(Tenant).DeployAsync("elder", source)
        );
    }

    public override Task RunAsync() => WhileBusyAsync(2, GrowAndDeleteAsync);

    /// <remarks>A rewind or a late copy of a call can bring a parent back, and that one keeps its children.</remarks>
    public override async Task CheckAsync()
    {
        var batch = new Batch(JobAction.Delete, new ProgramQuery { Deployment = "elder", NamePrefix = "elder/" });
        await Clients.RepeatAsync(null, "the batch", node => node.Client.ForTenant(Tenant).Jobs.StartAsync(batch));
        await World.UntilAsync("all jobs have ended", () => World.Store.Read(StoreChecks.RunningJobs) == 0);
        await World.UntilAsync("the children of deleted programs are gone", () =>
            World.Store.Read(Count, "%") == 0 || World.Store.Read(Count, "elder/%") > 0
        );
    }

    private async Task GrowAndDeleteAsync()
    {
        _families++;
        ProgramId parent = ProgramId.Create(Tenant, "elder", $"{_families}");
        var options = new CallOptions { IdempotencyKey = World.Items.Next() };
        await Clients.RepeatAsync(parent.Name, "grow()", node =>
            Clients.HandleOf(node, parent).SendAsync("grow", [], options)
        );
        await World.DelayAsync(0.001, 1);
        if (Random.Chance(0.8))
            await Clients.RepeatAsync(parent.Name, "the deletion", node =>
                Clients.HandleOf(node, parent).DeleteAsync()
            );
    }
}
