using Iridium.Actors.Engine.Membership;

namespace Iridium.Actors.Tests.Membership;

[Trait("Category", "Core")]
public sealed class StallClockTests
{
    private readonly StallClock _clock = new();
    private long _now;

    [Fact]
    public void Without_ticks_or_stalls_it_is_the_monotonic_clock()
    {
        Assert.Equal(5000, _clock.Read(_now = 5000));

        Assert.Equal(60_000, Run(60_000));
    }

    [Fact]
    public void A_pause_does_not_count_even_if_the_clock_is_read_before_its_next_tick()
    {
        Run(1000);

        _now += 60_000;

        Assert.InRange(_clock.Read(_now), 1000, 1010);
        Assert.InRange(Run(5000), 200, 300);
        Assert.Equal(1000, Run(1000));
    }

    [Theory]
    [InlineData(400, 100)]
    [InlineData(400, 1000)]
    [InlineData(6000, 3000)]
    public void It_crawls_while_the_node_is_starved(long stalled, long running)
    {
        _clock.Tick(_now);
        while (_now < 60_000)
        {
            _now += stalled;
            Run(running);
        }

        Assert.InRange(_clock.Read(_now), 500, 3000);
    }

    /// <returns>How far the clock has advanced.</returns>
    private long Run(long milliseconds)
    {
        _clock.Tick(_now);
        long before = _clock.Read(_now);
        for (long end = _now + milliseconds; _now < end; )
            _clock.Tick(_now += StallClock.TickInterval);
        return _clock.Read(_now) - before;
    }
}
