using System.Numerics;
using System.Runtime.CompilerServices;

namespace Iridium.Vm.Values;

/// <summary>
/// A Python value in 16 bytes. Numbers, booleans and None are stored inline, and everything else by reference.
/// <c>default</c> is the unbound value, used for unassigned names and omitted arguments.
/// </summary>
/// <remarks>
/// The tags in <see cref="Ref"/> are <c>typeof(…)</c> objects. .NET allocates those outside the garbage-collected heap,
/// so comparing with a tag is a comparison with a constant and storing one needs no write barrier. That is twice as
/// fast.
/// </remarks>
internal readonly struct Value
{
    /// <summary>The object, or a tag that identifies the kind of value in <see cref="Bits"/>.</summary>
    public readonly object? Ref;

    /// <summary>The integer, the bits of the float, or 0 and 1 for False and True.</summary>
    public readonly long Bits;

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    internal Value(object? reference, long bits)
    {
        Ref = reference;
        Bits = bits;
    }

    internal static object IntegerTag
    {
        [MethodImpl(MethodImplOptions.AggressiveInlining)]
        get => typeof(long);
    }

    internal static object FloatTag
    {
        [MethodImpl(MethodImplOptions.AggressiveInlining)]
        get => typeof(double);
    }

    internal static object BooleanTag
    {
        [MethodImpl(MethodImplOptions.AggressiveInlining)]
        get => typeof(bool);
    }

    internal static object NoneTag
    {
        [MethodImpl(MethodImplOptions.AggressiveInlining)]
        get => typeof(void);
    }

    internal static Value None => new(NoneTag, 0);

    /// <summary>Whether there is a value. False for an unassigned name or an omitted argument.</summary>
    public bool IsBound => Ref is not null;

    /// <summary>Whether the value is None.</summary>
    public bool IsNone => Ref == NoneTag;

    /// <summary>
    /// Whether the value is an <c>int</c> that fits in 64 bits. Larger ones are <see cref="BigIntegerObject"/>s.
    /// </summary>
    public bool IsInteger => Ref == IntegerTag;

    /// <summary>Whether the value is a <c>float</c>.</summary>
    public bool IsFloat => Ref == FloatTag;

    /// <summary>Whether the value is a <c>bool</c>.</summary>
    public bool IsBoolean => Ref == BooleanTag;

    /// <summary>Whether the value is a 64-bit <c>int</c> or a <c>bool</c>, which counts as 0 or 1.</summary>
    public bool IsIntegral
    {
        [MethodImpl(MethodImplOptions.AggressiveInlining)]
        get => Ref == IntegerTag || Ref == BooleanTag;
    }

    /// <summary>The value as a float. Valid only if <see cref="IsFloat"/> is true.</summary>
    public double Float => BitConverter.Int64BitsToDouble(Bits);

    /// <summary>How an error message names the value's type.</summary>
    [Bounded("It is the name of a class.")]
    public string TypeName => Classes.Of(this).FullName;

    /// <summary>The string if the value's type is exactly <c>str</c>; otherwise null.</summary>
    public string? String => Ref as string;

    /// <summary>The heap object, or null for a string, an inline value or an unbound one.</summary>
    /// <remarks>
    /// Two exact type tests are several times as fast as a cast to a base class, which walks the hierarchy.
    /// </remarks>
    internal HeapObject? Object
    {
        [MethodImpl(MethodImplOptions.AggressiveInlining)]
        get =>
            Ref is null || Ref.GetType() == IntegerTag.GetType() || Ref.GetType() == typeof(string)
                ? null
                : Unsafe.As<HeapObject>(Ref);
    }

    /// <summary>The dict or set, or null for any other value.</summary>
    internal HashTable? Table
    {
        [MethodImpl(MethodImplOptions.AggressiveInlining)]
        get => Ref is DictObject or SetObject ? Unsafe.As<HashTable>(Ref) : null;
    }

    /// <summary>Returns the most compact representation of an integer: inline if it fits in 64 bits.</summary>
    internal static Value Of(BigInteger number) =>
        number >= long.MinValue && number <= long.MaxValue
            ? new Value(IntegerTag, (long)number)
            : new Value(new BigIntegerObject(number), 0);

    /// <summary>Creates an <c>int</c>.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public static implicit operator Value(long number) => new(IntegerTag, number);

    /// <summary>Creates a <c>float</c>.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public static implicit operator Value(double number) => new(FloatTag, BitConverter.DoubleToInt64Bits(number));

    /// <summary>Creates a <c>bool</c>.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public static implicit operator Value(bool truth) => new(BooleanTag, truth ? 1 : 0);

    /// <summary>Creates a <c>str</c>.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public static implicit operator Value(string text) => new(text, 0);

    /// <summary>Wraps a heap object.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public static implicit operator Value(HeapObject item) => new(item, 0);

    /// <summary>Formats the value for a debugger. Programs use the library's formatting instead.</summary>
    [Bounded("It truncates strings, and objects show only names and small numbers.")]
    public override string ToString() =>
        Ref switch
        {
            null => "(unbound)",
            _ when IsNone => "None",
            _ when IsInteger => Bits.ToString(System.Globalization.CultureInfo.InvariantCulture),
            _ when IsFloat => Float.ToString("R", System.Globalization.CultureInfo.InvariantCulture),
            _ when IsBoolean => Bits != 0 ? "True" : "False",
            string { Length: > 1000 } text => $"'{text.AsSpan(0, 1000)}...'",
            string text => $"'{text}'",
            _ => Ref.ToString()!,
        };
}
