using Akka.Actor;
using Iridium.Actors.Persistence;

namespace Iridium.Actors.Node;

/// <summary>
/// Tells a <see cref="VmActor"/> when its program's next timer may be due. Unlike the actor's own timers, it follows
/// the programs' clock.
/// </summary>
internal sealed class ProgramAlarm(ClusterClock clock, IActorRef actor) : IDisposable
{
    /// <summary>The longest delay of one alarm. The system's timers take 49 days at most.</summary>
    private static readonly TimeSpan MaxDelay = TimeSpan.FromDays(1);

    private ITimer? _timer;

    public void Set(DateTimeOffset time)
    {
        TimeSpan delay = time - clock.Now;
        if (delay > TimeSpan.Zero)
        {
            _timer ??= clock.Provider.CreateTimer(Ring, actor, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
            double milliseconds = Math.Min(Math.Ceiling(delay.TotalMilliseconds), MaxDelay.TotalMilliseconds);
            _timer.Change(TimeSpan.FromMilliseconds(milliseconds), Timeout.InfiniteTimeSpan);
        }
        // A test's clock can jump while the timer is being set.
        if (time <= clock.Now)
            Ring(actor);
    }

    public void Dispose() => _timer?.Dispose();

    private static void Ring(object? actor) => ((IActorRef)actor!).Tell(ActivationTimer.Alarm, ActorRefs.NoSender);
}
