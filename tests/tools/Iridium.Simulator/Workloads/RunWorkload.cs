namespace Iridium.Simulator.Workloads;

/// <summary>
/// Handlers call, send, set timers, wait for a rate limit and fail, while their operators repair, restore, disable and
/// limit them without waiting for anything. The runs must tell what has happened.
/// </summary>
internal sealed class RunWorkload(Simulation world, Clients clients) : Workload(world, clients)
{
    private Studio[] _studios = [];

    protected override double Share => 0.2;

    public override Task SetUpAsync()
    {
        int count = World.Focus.Workloads.Length == 1 ? 3 : 1;
        _studios = [.. Enumerable.Range(1, count).Select(number => new Studio(World, Clients, $"studio{number}"))];
        return Task.WhenAll(_studios.Select(one => one.SetUpAsync()));
    }

    public override Task RunAsync() => Task.WhenAll(_studios.Select(one => one.RunAsync()));

    public override Task CheckAsync() => Task.WhenAll(_studios.Select(one => one.FinishAsync()));
}
