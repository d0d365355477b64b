namespace Iridium.Actors.Persistence;

/// <summary>
/// The time that programs see. It is the host's <see cref="TimeProvider"/>. If that is the system clock and differs
/// noticeably from the database's, the database's is used, so that all nodes agree on when a timer is due.
/// </summary>
internal sealed class ClusterClock(TimeProvider provider)
{
    private static readonly TimeSpan Tolerance = TimeSpan.FromSeconds(1);

    private long _offsetTicks;

    public TimeProvider Provider => provider;

    public DateTimeOffset Now => provider.GetUtcNow().AddTicks(Volatile.Read(ref _offsetTicks));

    /// <param name="databaseTime">
    /// What the database's clock said, at some point within <paramref name="roundTrip"/> before now.
    /// </param>
    public void Synchronize(DateTimeOffset databaseTime, TimeSpan roundTrip)
    {
        if (provider != TimeProvider.System || (databaseTime - Now).Duration() <= Tolerance + roundTrip)
            return;
        TimeSpan offset = databaseTime - provider.GetUtcNow();
        Volatile.Write(ref _offsetTicks, offset.Duration() <= Tolerance + roundTrip ? 0 : offset.Ticks);
    }
}
