namespace Iridium.Simulator.Workloads;

/// <summary>
/// Customers publish events and operate their deployments at random. Their runs and effects must be those that the
/// model in <c>Model</c> allows.
/// </summary>
internal sealed class ModelWorkload(Simulation world, Clients clients) : Workload(world, clients)
{
    private Customer[] _customers = [];

    protected override double Share => 0.2;

    public override Task SetUpAsync()
    {
        // Alone, one customer would leave most of a run's time to heartbeats.
        int count = World.Focus.Workloads.Length == 1 ? 4 : 1;
        _customers = [.. Enumerable.Range(1, count).Select(number => new Customer(World, Clients, $"rules{number}"))];
        return Task.WhenAll(_customers.Select(one => one.SetUpAsync()));
    }

    public override Task RunAsync() => Task.WhenAll(_customers.Select(one => one.RunAsync()));

    public override Task CheckAsync() => Task.WhenAll(_customers.Select(one => one.FinishAsync()));
}
