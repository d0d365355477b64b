namespace Iridium.Actors.Engine.Store.Sql;

/// <summary>The highest of the numbers that were reported to it. It is thread-safe.</summary>
internal sealed class HighWaterMark
{
    private long _value = -1;

    /// <summary>Null until the first report.</summary>
    public long? Value => Volatile.Read(ref _value) is >= 0 and var value ? value : null;

    public void Raise(long? reported)
    {
        long known = Volatile.Read(ref _value);
        while (reported > known)
            known = Interlocked.CompareExchange(ref _value, reported.Value, known);
    }
}
