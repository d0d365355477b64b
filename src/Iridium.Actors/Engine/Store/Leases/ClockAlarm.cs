using Akka.Actor;

namespace Iridium.Actors.Engine.Store;

/// <summary>
/// Sends an actor a message when a time may have come. Unlike the actor's own timers, it follows the programs' clock.
/// </summary>
internal sealed class ClockAlarm(ClusterClock clock, IActorRef actor, object message) : IDisposable
{
    /// <summary>The longest delay of one alarm. The system's timers take 49 days at most.</summary>
    private static readonly TimeSpan MaxDelay = TimeSpan.FromDays(1);

    private ITimer? _timer;

    public void Set(DateTimeOffset time)
    {
        TimeSpan delay = time - clock.Now;
        if (delay > TimeSpan.Zero)
        {
            _timer ??= clock.Provider.CreateTimer(
                _ => Ring(),
                null,
                Timeout.InfiniteTimeSpan,
                Timeout.InfiniteTimeSpan
            );
            double milliseconds = Math.Min(Math.Ceiling(delay.TotalMilliseconds), MaxDelay.TotalMilliseconds);
            _timer.Change(TimeSpan.FromMilliseconds(milliseconds), Timeout.InfiniteTimeSpan);
        }
        // A test's clock can jump while the timer is being set.
        if (time <= clock.Now)
            Ring();
    }

    public void Dispose() => _timer?.Dispose();

    private void Ring() => actor.Tell(message, ActorRefs.NoSender);
}
