using Iridium.Palladium;
using Iridium.Simulator.World;

namespace Iridium.Simulator.Workloads;

/// <summary>
/// The nodes run two releases of the application, whose <c>carrier.ship</c> differs. A program must find a node that
/// serves its version, and must never get <c>HostError</c> from the other release.
/// </summary>
internal sealed class ReleaseWorkload(Simulation world, Clients clients) : Workload(world, clients)
{
    private const string Tenant = "shipping";

    private const string Source = "import carrier\ndef ship(): return carrier.ship(1)";

    private int _keys;

    private string[] Parameters => World.Settings.Nodes > 1 ? ["parcel", "crate"] : ["parcel"];

    public static void AddTo(HostFunctions functions, SimulatedNode node) =>
        functions.Add(
            "carrier.ship",
            node.Alias == "node1"
                ? (int parcel) => Task.FromResult("parcel")
                : (Delegate)((int crate) => Task.FromResult("crate"))
        );

    public override async Task SetUpAsync()
    {
        foreach (string parameter in Parameters)
        {
            // A version is compiled against the release of the node that deploys it. The simulator caches
            // compilations by their source, so each release needs its own.
            string alias = parameter == "parcel" ? "node1" : "node2";
            await Clients.RetryAsync(null, $"the deploy of {parameter}", _ =>
                World
                    .AllNodes.Last(node => node.Alias == alias)
                    .Client.ForTenant(Tenant)
                    .DeployAsync(parameter, new ProgramSource($"{Source} # {parameter}", "ship.py"))
            );
        }
    }

    /// <remarks>A standby, or a node that stays cut off, could be the only one with its release.</remarks>
    public override Task RunAsync() =>
        World.Settings.LeavesNodeCutOff || World.Settings.HasStandbys
            ? Task.CompletedTask
            : WhileBusyAsync(3, ShipAsync);

    public override Task CheckAsync() => Task.CompletedTask;

    private async Task ShipAsync()
    {
        string parameter = Random.Pick(Parameters);
        var id = ProgramId.Create(Tenant, parameter, $"{_keys++ % 5}");
        string served = await Clients.CallOnceAsync<string>(id, "ship");
        Check(
            served == parameter,
            id,
            $"A version for the release with '{parameter}' has reached that with '{served}'."
        );
    }
}
