namespace Iridium.Actors.Persistence.Sql;

/// <summary>The current row of a query. Each read consumes one column, from left to right.</summary>
internal abstract class SqlRow
{
    private int _column;

    public long Long() => GetLong(_column++);

    public int Int() => checked((int)Long());

    public bool Bool() => Long() != 0;

    public DateTimeOffset Time() => DateTimeOffset.UnixEpoch.AddTicks(Long());

    public string Text() => GetText(_column++);

    public byte[] Bytes() => GetBytes(_column++);

    public long? LongOrNull() => SkipNull() ? null : Long();

    public DateTimeOffset? TimeOrNull() => SkipNull() ? null : Time();

    public string? TextOrNull() => SkipNull() ? null : Text();

    public byte[]? BytesOrNull() => SkipNull() ? null : Bytes();

    public void Rewind() => _column = 0;

    protected abstract bool IsNull(int column);

    protected abstract long GetLong(int column);

    protected abstract string GetText(int column);

    protected abstract byte[] GetBytes(int column);

    private bool SkipNull()
    {
        if (!IsNull(_column))
            return false;
        _column++;
        return true;
    }
}
