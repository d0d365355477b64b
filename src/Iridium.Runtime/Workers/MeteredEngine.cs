using Iridium.Vm.Execution;

namespace Iridium.Runtime.Workers;

/// <summary>Adds up the fuel of all machines that run on it, and says when they have used up a budget.</summary>
internal sealed class MeteredEngine(IEngine engine, long budget, CancellationToken cancellationToken)
    : IEngine,
        IDisposable
{
    private readonly CancellationTokenSource _stop = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);

    public long Fuel { get; private set; }

    /// <summary>Is cancelled with the request, or when the budget is used up.</summary>
    public CancellationToken Stopped => _stop.Token;

    public RunResult Run(Machine machine, long fuel, List<VmEffect> effects)
    {
        long before = machine.FuelUsed;
        RunResult result = engine.Run(machine, fuel, effects);
        Charge(Math.Max(1, machine.FuelUsed - before));
        return result;
    }

    /// <summary>Counts work that is done outside a machine.</summary>
    public void Charge(long fuel)
    {
        Fuel += fuel;
        if (Fuel >= budget)
            _stop.Cancel();
    }

    public void Dispose() => _stop.Dispose();
}
