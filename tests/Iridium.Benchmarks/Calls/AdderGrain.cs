using Orleans;

namespace Iridium.Benchmarks.Calls;

public interface IAdderGrain : IGrainWithIntegerKey
{
    Task<long> Add(long number);
}

/// <summary>The counter as an Orleans grain.</summary>
public sealed class AdderGrain : Grain, IAdderGrain
{
    private long _total;

    public Task<long> Add(long number) => Task.FromResult(_total += number);
}
