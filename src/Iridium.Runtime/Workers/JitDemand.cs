using Iridium.Vm.Execution;

namespace Iridium.Runtime.Workers;

/// <summary>
/// An engine that tells from the fuel of another whether a worker computes a lot. CPU time would not tell, because
/// many short handlers take as much of it, and gain nothing from the JIT. It is thread-safe.
/// </summary>
internal sealed class JitDemand(IEngine engine, TimeProvider time) : IEngine
{
    /// <summary>The rate that a worker can keep up for ever without needing the JIT.</summary>
    public const long FuelPerSecond = 10_000_000;

    /// <summary>The fuel beyond that rate that justifies the start of a managed worker.</summary>
    public const long BurstFuel = 500_000_000;

    private readonly Lock _lock = new();
    private double _excess;
    private long _countedAt = time.GetTimestamp();

    public bool IsHigh => Volatile.Read(ref _excess) >= BurstFuel;

    public RunResult Run(Machine machine, long fuel, List<VmEffect> effects)
    {
        RunResult result = engine.Run(machine, fuel, effects);
        Count(result.FuelUsed);
        return result;
    }

    public void Count(long fuel)
    {
        lock (_lock)
        {
            long now = time.GetTimestamp();
            double allowed = time.GetElapsedTime(_countedAt, now).TotalSeconds * FuelPerSecond;
            // Without the upper bound, a long computation would keep the demand high for hours after its end.
            _excess = Math.Clamp(_excess - allowed, 0, 2 * BurstFuel) + fuel;
            _countedAt = now;
        }
    }
}
