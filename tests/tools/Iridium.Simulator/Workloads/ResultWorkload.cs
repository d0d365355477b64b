using Iridium.Simulator.World;

namespace Iridium.Simulator.Workloads;

/// <summary>
/// Clients make bursts of calls with large results, which wait in their workers for room in the node. Each caller must
/// get its own result, and no failure may leave room taken.
/// </summary>
internal sealed class ResultWorkload(Simulation world, Clients clients) : Workload(world, clients)
{
    private const string Tenant = "results";

    private const string Source = """
        padding = "x" * 70_000
        def get(item): return [item, padding]
        """;

    protected override double Share => 0.1;

    public override Task SetUpAsync() => Clients.DeployAsync(Tenant, "large", Source);

    public override Task RunAsync() =>
        WhileBusyAsync(2, () => Task.WhenAll(Enumerable.Range(0, Random.Next(1, 5)).Select(_ => CallAsync())));

    public override async Task CheckAsync()
    {
        foreach (SimulatedNode node in World.Nodes.FindAll(node => node.TakesRequests))
        {
            using var all = node.RequestsOf(Tenant).Results.Ask(long.MaxValue);
            await Task.WhenAny(all.Granted, World.Timeline.DelayAsync(TimeSpan.FromSeconds(10)));
            Check(all.Granted.IsCompleted, ProgramId.Create(Tenant, "large"), $"{node} has lost room for results.");
        }
    }

    private async Task CallAsync()
    {
        var id = ProgramId.Create(Tenant, "large", $"{Random.Next(2)}");
        string item = World.Items.Next();
        string[] result = await Clients.RetryAsync(id.Name, $"get({item})", node =>
            Clients.HandleOf(node, id).CallAsync<string[]>("get", [item])
        );
        Check(result[0] == item && result[1].Length == 70_000, id, $"The call for {item} got {result[0]}.");
    }
}
