namespace Iridium.Actors.Persistence;

/// <summary>
/// The time that programs see. It is the host's <see cref="TimeProvider"/>. If that is the system clock and differs
/// noticeably from the database's, the database's is used, so that all nodes agree on when a timer is due.
/// </summary>
/// <param name="provider">The host's clock; null for the environment's.</param>
internal sealed class ClusterClock(TimeProvider? provider, NodeEnvironment environment)
{
    private static readonly TimeSpan Tolerance = TimeSpan.FromSeconds(1);

    private long _offsetTicks;

    public TimeProvider Provider { get; } = provider ?? environment.Time;

    /// <summary>Has the monotonic clock, which times everything that is not a program's own timer.</summary>
    public NodeEnvironment Environment => environment;

    public DateTimeOffset Now => Provider.GetUtcNow().AddTicks(Volatile.Read(ref _offsetTicks));

    /// <param name="databaseTime">
    /// What the database's clock said, at some point within <paramref name="roundTrip"/> before now.
    /// </param>
    public void Synchronize(DateTimeOffset databaseTime, TimeSpan roundTrip)
    {
        if (Provider != environment.Time || (databaseTime - Now).Duration() <= Tolerance + roundTrip)
            return;
        TimeSpan offset = databaseTime - Provider.GetUtcNow();
        Volatile.Write(ref _offsetTicks, offset.Duration() <= Tolerance + roundTrip ? 0 : offset.Ticks);
    }
}
