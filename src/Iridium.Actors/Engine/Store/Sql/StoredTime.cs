namespace Iridium.Actors.Engine.Store.Sql;

/// <summary>Both databases keep times in whole microseconds, which is the precision of PostgreSQL.</summary>
internal static class StoredTime
{
    /// <summary>Returns a time as it will be read back.</summary>
    public static DateTimeOffset Truncate(DateTimeOffset time) =>
        time.AddTicks(-(time.Ticks % TimeSpan.TicksPerMicrosecond));

    /// <summary>Returns what <see cref="Db.Ticks"/> is for a time.</summary>
    public static long TicksOf(DateTimeOffset time) => (Truncate(time) - DateTimeOffset.UnixEpoch).Ticks;
}
