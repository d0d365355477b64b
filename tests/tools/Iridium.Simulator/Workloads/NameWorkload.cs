using Iridium.Palladium;
using Iridium.Simulator.World;

namespace Iridium.Simulator.Workloads;

/// <summary>
/// A program starts a module under a name while someone deploys under that name, perhaps at another node. If the deploy
/// succeeds, its code must answer the calls.
/// </summary>
internal sealed class NameWorkload(Simulation world, Clients clients) : Workload(world, clients)
{
    private const string Squatter = """
        import fake
        from iridium import Ended, start
        def take(name):
            try: start(fake, name)
            except (Ended, RuntimeError, TimeoutError, ValueError): pass
        """;

    private static readonly ProgramId SquatterId = ProgramId.Create("names", "squatter");

    protected override double Share => 0.1;

    public override Task SetUpAsync()
    {
        var source = new ProgramSource(Squatter, "squatter.py")
        {
            Modules = new Dictionary<string, PythonModule> { ["fake"] = new("def who(): return 'fake'", "fake.py") },
        };
        return Clients.RepeatAsync(null, "the deploy of squatter", node =>
            node.Client.ForTenant(SquatterId.Tenant).DeployAsync(SquatterId.Name, source)
        );
    }

    public override Task RunAsync() => WhileBusyAsync(5, RaceAsync);

    public override Task CheckAsync() => Task.CompletedTask;

    private async Task RaceAsync()
    {
        string item = World.Items.Next();
        var id = ProgramId.Create(SquatterId.Tenant, $"name-{item.Trim('<', '>')}");
        Task taken = World.Start($"for the start of {id}", () =>
            Clients.CallOnceAsync<object?>(SquatterId, "take", id.Name)
        );
        await World.DelayAsync(0.0001, 0.1);
        bool isDeployed = await Clients.RetryAsync(null, $"the deploy of {id}", node => TryDeployAsync(node, id));
        await taken;
        await World.FaultsOver;
        if (!isDeployed || World.Store.MayHaveLost(TimeSpan.Zero))
            return;
        string who = await Clients.CallOnceAsync<string>(id, "who");
        Check(who == "real", id, "A started program never receives the calls of a deployment, but one has.");
    }

    private static async Task<bool> TryDeployAsync(SimulatedNode node, ProgramId id)
    {
        try
        {
            var source = new ProgramSource("def who(): return 'real'", "real.py");
            await node.Client.ForTenant(id.Tenant).DeployAsync(id.Name, source);
            return true;
        }
        catch (DeploymentRejectedException)
        {
            return false;
        }
    }
}
