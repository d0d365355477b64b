using System.Numerics;
using System.Runtime.CompilerServices;

namespace Iridium.Vm.Values;

/// <summary>
/// One value of a program, in 16 bytes: a number, a truth value or None in place, anything else by reference.
/// <c>default</c> is no value at all: an unbound name, an argument that was not given.
/// </summary>
/// <remarks>
/// The tags in <see cref="Ref"/> are <c>typeof(…)</c> objects. .NET keeps those outside of its collected memory, so that
/// comparing with one is comparing with a constant, and storing one needs no write barrier: twice as fast.
/// </remarks>
public readonly struct Value
{
    /// <summary>What kind of value it is: a tag for what lies in <see cref="Bits"/>, or the object itself.</summary>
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

    public static Value None => new(NoneTag, 0);

    public static Value True => new(BooleanTag, 1);

    public static Value False => new(BooleanTag, 0);

    /// <summary>Whether there is a value: false for an unbound name or an argument that was not given.</summary>
    public bool IsBound => Ref is not null;

    public bool IsNone => Ref == NoneTag;

    /// <summary>An <c>int</c> within 64 bits; larger ones are <see cref="BigIntegerObject"/>.</summary>
    public bool IsInteger => Ref == IntegerTag;

    public bool IsFloat => Ref == FloatTag;

    public bool IsBoolean => Ref == BooleanTag;

    /// <summary>Whether it is an integer within 64 bits or a bool, which counts as 0 or 1.</summary>
    public bool IsIntegral => Ref == IntegerTag || Ref == BooleanTag;

    /// <summary>The float that <see cref="IsFloat"/> promises.</summary>
    public double Float => BitConverter.Int64BitsToDouble(Bits);

    /// <summary>The text of an exact <c>str</c>, else null.</summary>
    public string? String => Ref as string;

    /// <summary>The smallest form of an integer: in place if it fits in 64 bits.</summary>
    public static Value Of(BigInteger number) =>
        number >= long.MinValue && number <= long.MaxValue
            ? new Value(IntegerTag, (long)number)
            : new Value(new BigIntegerObject(number), 0);

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public static implicit operator Value(long number) => new(IntegerTag, number);

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public static implicit operator Value(double number) => new(FloatTag, BitConverter.DoubleToInt64Bits(number));

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public static implicit operator Value(bool truth) => new(BooleanTag, truth ? 1 : 0);

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public static implicit operator Value(string text) => new(text, 0);

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public static implicit operator Value(HeapObject item) => new(item, 0);

    /// <summary>For a person at a debugger; programs see what the library writes.</summary>
    public override string ToString() => Ref switch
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
