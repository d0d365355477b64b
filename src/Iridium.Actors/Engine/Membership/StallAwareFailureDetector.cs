using System.Runtime.CompilerServices;
using Akka.Configuration;
using Akka.Event;
using Akka.Remote;

namespace Iridium.Actors.Engine.Membership;

/// <summary>
/// Akka.NET's failure detector on the node's <see cref="StallClock"/>. <c>fast-failover.conf</c> selects it.
/// </summary>
internal sealed class StallAwareFailureDetector : PhiAccrualFailureDetector
{
    /// <summary>Akka.NET gives a failure detector nothing of its actor system except the event stream.</summary>
    private static readonly ConditionalWeakTable<EventStream, StallClock> Clocks = [];

    public StallAwareFailureDetector(Config config, EventStream events)
        : this(config, ClockOf(events)) { }

    private StallAwareFailureDetector(Config config, StallClock clock)
        : base(
            config.GetDouble("threshold"),
            config.GetInt("max-sample-size"),
            config.GetTimeSpan("min-std-deviation"),
            config.GetTimeSpan("acceptable-heartbeat-pause"),
            config.GetTimeSpan("heartbeat-interval"),
            () => clock.Read(Environment.TickCount64)
        ) { }

    public static StallClock ClockOf(EventStream events) => Clocks.GetOrCreateValue(events);
}
