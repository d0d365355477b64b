namespace Iridium.Actors.Persistence.Sql;

/// <summary>
/// An argument of a statement. A null keeps its type, so that PostgreSQL can reuse one prepared statement.
/// </summary>
internal readonly struct SqlValue
{
    private SqlValue(
        SqlType type,
        bool isNull,
        long integer = 0,
        object? reference = null,
        ReadOnlyMemory<byte> bytes = default
    )
    {
        Type = type;
        IsNull = isNull;
        Integer = integer;
        Reference = reference;
        Bytes = bytes;
    }

    public SqlType Type { get; }

    public bool IsNull { get; }

    public long Integer { get; }

    public ReadOnlyMemory<byte> Bytes { get; }

    public string? Text => (string?)Reference;

    public long[] Integers => (long[])Reference!;

    private object? Reference { get; }

    public static implicit operator SqlValue(long value) => new(SqlType.Integer, false, value);

    public static implicit operator SqlValue(long? value) => new(SqlType.Integer, value is null, value ?? 0);

    public static implicit operator SqlValue(bool value) => value ? 1L : 0L;

    /// <summary>A time is stored as 100-nanosecond ticks since 1970, so it is read back exactly.</summary>
    public static implicit operator SqlValue(DateTimeOffset value) => (value - DateTimeOffset.UnixEpoch).Ticks;

    public static implicit operator SqlValue(DateTimeOffset? value) => (value - DateTimeOffset.UnixEpoch)?.Ticks;

    public static implicit operator SqlValue(string? value) => new(SqlType.Text, value is null, reference: value);

    public static implicit operator SqlValue(byte[]? value) => new(SqlType.Bytes, value is null, bytes: value);

    public static implicit operator SqlValue(ReadOnlyMemory<byte> value) => new(SqlType.Bytes, false, bytes: value);

    public static implicit operator SqlValue(long[] values) => new(SqlType.Integers, false, reference: values);
}

internal enum SqlType
{
    Integer,
    Text,
    Bytes,

    /// <summary>The operand of <c>IN</c>.</summary>
    Integers,
}
