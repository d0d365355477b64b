using System.Runtime.InteropServices;

namespace Iridium.Actors.Engine.Store.Sql;

/// <summary>
/// An argument of a statement. A null keeps its type, so that PostgreSQL can reuse one prepared statement.
/// </summary>
/// <remarks>It has only two fields, because creating a program takes fifty arguments (benchmark `instances`).</remarks>
internal readonly struct SqlValue
{
    private static readonly SqlValue NullInteger = new(SqlType.Integer);
    private static readonly SqlValue NullText = new(SqlType.Text);
    private static readonly SqlValue NullBytes = new(SqlType.Bytes);
    private static readonly SqlValue NullTime = new(SqlType.Time);
    private static readonly Scalar Boolean = new(SqlType.Boolean);
    private static readonly Scalar Time = new(SqlType.Time);

    /// <summary>Null for an integer, and the <see cref="SqlType"/> for a null.</summary>
    private readonly object? _reference;

    private SqlValue(object? reference, long integer = 0) => (_reference, Integer) = (reference, integer);

    public SqlType Type =>
        _reference switch
        {
            null => SqlType.Integer,
            string => SqlType.Text,
            byte[] => SqlType.Bytes,
            long[] => SqlType.Integers,
            Scalar scalar => scalar.Type,
            _ => (SqlType)_reference,
        };

    public bool IsNull => _reference is SqlType;

    /// <summary>For bytes, their offset in the high half and their length in the low one.</summary>
    public long Integer { get; }

    public ReadOnlyMemory<byte> Bytes =>
        _reference is byte[] array ? array.AsMemory((int)(Integer >> 32), (int)Integer) : default;

    public string? Text => _reference as string;

    public long[] Integers => (long[])_reference!;

    /// <summary>About how many bytes it has. A number counts as a part of its row.</summary>
    public long Length => _reference is long[] all ? sizeof(long) * all.LongLength : Text?.Length ?? Bytes.Length;

    /// <summary>The part of a statement whose arguments this stands for, within a <see cref="SqlText"/>.</summary>
    public SqlText? Part => _reference as SqlText;

    public static SqlValue Of(SqlText part) => new(part);

    public static implicit operator SqlValue(long value) => new(null, value);

    public static implicit operator SqlValue(long? value) => value is { } integer ? new(null, integer) : NullInteger;

    public static implicit operator SqlValue(bool value) => new(Boolean, value ? 1 : 0);

    public static implicit operator SqlValue(DateTimeOffset value) => new(Time, StoredTime.TicksOf(value));

    public static implicit operator SqlValue(DateTimeOffset? value) =>
        value is { } time ? new(Time, StoredTime.TicksOf(time)) : NullTime;

    public static implicit operator SqlValue(Enum? value) => value is null ? NullText : new(StoredName.Of(value));

    public static implicit operator SqlValue(string? value) => value is null ? NullText : new(value);

    public static implicit operator SqlValue(byte[]? value) => value is null ? NullBytes : new(value, value.Length);

    public static implicit operator SqlValue(ReadOnlyMemory<byte> value) =>
        MemoryMarshal.TryGetArray(value, out ArraySegment<byte> segment)
            ? new(segment.Array, (long)segment.Offset << 32 | (uint)segment.Count)
            : new(value.ToArray(), value.Length);

    public static implicit operator SqlValue(long[] values) => new(values);

    /// <summary>Marks a value of another type that is held in <see cref="Integer"/>.</summary>
    private sealed record Scalar(SqlType Type);
}

internal enum SqlType
{
    Integer,
    Boolean,
    Time,
    Text,
    Bytes,

    /// <summary>The operand of <c>IN</c>.</summary>
    Integers,
}
