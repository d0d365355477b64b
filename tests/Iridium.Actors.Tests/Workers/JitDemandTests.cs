using Iridium.Vm.Execution;
using Microsoft.Extensions.Time.Testing;

namespace Iridium.Actors.Tests.Workers;

public sealed class JitDemandTests
{
    private readonly FakeTimeProvider _time = new();

    [Fact]
    public void Only_a_lasting_high_rate_needs_the_JIT_and_only_until_soon_after_its_end()
    {
        var demand = new JitDemand(Interpreter.Instance, _time);

        Assert.False(IsHighAfter(seconds: 3600, JitDemand.FuelPerSecond));
        Assert.False(IsHighAfter(seconds: 1, JitDemand.BurstFuel / 2));
        Assert.True(IsHighAfter(seconds: 2, JitDemand.BurstFuel / 2));
        Assert.True(IsHighAfter(seconds: 3600, JitDemand.BurstFuel / 2));
        Assert.False(IsHighAfter(seconds: 120, fuelPerSecond: 1));

        bool IsHighAfter(int seconds, long fuelPerSecond)
        {
            for (int second = 0; second < seconds; second++)
            {
                _time.Advance(TimeSpan.FromSeconds(1));
                demand.Count(fuelPerSecond);
            }
            return demand.IsHigh;
        }
    }
}
