using Iridium.Actors.Engine.Store;
using Microsoft.Extensions.Time.Testing;

namespace Iridium.Actors.Tests.Store;

public sealed class ClusterClockTests
{
    private static readonly TimeSpan Hour = TimeSpan.FromHours(1);

    private readonly FakeTimeProvider _database = new();
    private readonly SystemClock _system;
    private readonly ClusterClock _clock;

    public ClusterClockTests()
    {
        _system = new SystemClock(_database);
        _clock = new ClusterClock(provider: null, new NodeEnvironment(_system, new Random(1)));
        _clock.Synchronize(_database.GetUtcNow(), TimeSpan.Zero);
    }

    [Fact]
    public void A_step_of_the_system_clock_alone_never_shows()
    {
        foreach (TimeSpan error in (TimeSpan[])[Hour, -Hour, TimeSpan.Zero])
        {
            _system.Error = error;
            _database.Advance(TimeSpan.FromSeconds(1));
            Assert.Equal(_database.GetUtcNow(), _clock.Now);
            _clock.Synchronize(_database.GetUtcNow(), TimeSpan.Zero);
            Assert.Equal(_database.GetUtcNow(), _clock.Now);
        }
    }

    [Fact]
    public void A_step_that_the_database_confirms_counts()
    {
        _system.Error = Hour;

        _clock.Synchronize(_database.GetUtcNow() + Hour, TimeSpan.Zero);

        Assert.Equal(_database.GetUtcNow() + Hour, _clock.Now);
    }

    private sealed class SystemClock(TimeProvider correct) : TimeProvider
    {
        public TimeSpan Error { get; set; }

        public override long TimestampFrequency => correct.TimestampFrequency;

        public override long GetTimestamp() => correct.GetTimestamp();

        public override DateTimeOffset GetUtcNow() => correct.GetUtcNow() + Error;
    }
}
