using Iridium.Actors.Engine.Store.Sql;

namespace Iridium.Actors.Engine.Store;

/// <summary>
/// The time that programs see. It is the host's <see cref="TimeProvider"/>. If that is the system clock and differs
/// noticeably from the database's, the database's is used, so that all nodes agree on when a timer is due.
/// </summary>
/// <param name="provider">The host's clock; null for the environment's.</param>
internal sealed class ClusterClock(TimeProvider? provider, NodeEnvironment environment)
{
    /// <summary>Smaller differences count as noise, so that jitter does not keep adjusting programs' time.</summary>
    private static readonly TimeSpan Tolerance = TimeSpan.FromSeconds(1);

    /// <summary>After this time without the database, the system clock is trusted again.</summary>
    private static readonly TimeSpan MaxExtrapolation = TimeSpan.FromMinutes(1);

    private volatile Reading? _reading;

    public TimeProvider Provider { get; } = provider ?? environment.Time;

    /// <summary>Has the monotonic clock, which times everything that is not a program's own timer.</summary>
    public NodeEnvironment Environment => environment;

    /// <remarks>
    /// A step of the system clock counts only when the database confirms it. A program's clock never goes back, so even
    /// a brief error would delay its timers by the size of the step.
    /// </remarks>
    public DateTimeOffset Now
    {
        get
        {
            DateTimeOffset local = ReadLocal();
            if (_reading is not { } reading)
                return local;
            TimeSpan elapsed = Provider.GetElapsedTime(reading.Timestamp);
            DateTimeOffset expected = reading.Time + elapsed;
            DateTimeOffset actual = local + reading.Offset;
            bool hasStepped = (actual - expected).Duration() > Tolerance;
            return hasStepped && elapsed < MaxExtrapolation ? expected : actual;
        }
    }

    /// <summary>About what the database's clock says. It ignores a clock that the host has registered.</summary>
    public DateTimeOffset StoreNow => Provider == environment.Time ? Now : environment.Time.GetUtcNow();

    /// <param name="databaseTime">
    /// What the database's clock said, at some point within <paramref name="roundTrip"/> before now.
    /// </param>
    public void Synchronize(DateTimeOffset databaseTime, TimeSpan roundTrip)
    {
        if (Provider != environment.Time)
            return;
        TimeSpan tolerance = Tolerance + roundTrip;
        DateTimeOffset local = ReadLocal();
        TimeSpan offset = _reading?.Offset ?? TimeSpan.Zero;
        if ((databaseTime - local - offset).Duration() > tolerance)
            offset = (databaseTime - local).Duration() > tolerance ? databaseTime - local : TimeSpan.Zero;
        _reading = new Reading(offset, local + offset, Provider.GetTimestamp());
    }

    /// <summary>
    /// The system clock gets the store's precision, so that a time that is returned equals the one read later.
    /// A virtual clock is exact, because it stops at the very tick that an alarm waits for.
    /// </summary>
    private DateTimeOffset ReadLocal() =>
        Provider == TimeProvider.System ? StoredTime.Truncate(Provider.GetUtcNow()) : Provider.GetUtcNow();

    /// <summary>The latest comparison with the database's clock.</summary>
    /// <param name="Offset">What is added to the system clock.</param>
    /// <param name="Time">The result at the time.</param>
    /// <param name="Timestamp">The monotonic clock at the time.</param>
    private sealed record Reading(TimeSpan Offset, DateTimeOffset Time, long Timestamp);
}
