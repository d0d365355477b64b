using System.Numerics;
using Iridium.Vm.Values;

namespace Iridium.Palladium.Library.Modules.Mathematics;

/// <summary><c>_moments</c>: exact sums for the Python module <c>statistics</c>.</summary>
internal static class StatisticsModule
{
    /// <summary>The precision of an IEEE 754 double, including the implicit leading bit.</summary>
    private const int MantissaBits = 53;

    /// <summary>The sum of this many squared mantissas fits in 128 bits.</summary>
    private const int MaxValues = 1 << 20;

    /// <summary>The binary exponents of the last digits of the numbers that are handled here.</summary>
    private const int Lowest = -128,
        Highest = 63;

    public static NativeModule Module { get; } =
        new("_moments", new MemberTable { { "moments", "values, /", Moments } });

    /// <summary>
    /// Returns the type of the result, the sum times a scale, the sum of squares times the square of that scale, and
    /// the scale. Returns None unless all values are integers and floats of ordinary size.
    /// </summary>
    [Bounded("The sums have at most 512 bits, and each term is charged.")]
    private static Value Moments(ref NativeCall call)
    {
        ReadOnlySpan<Value> values = call.Object<ListObject>(0).Items;
        if (values.Length > MaxValues)
            return Value.None;
        call.Work(16 + values.Length);
        Span<(Int128 Sum, UInt128 Squares)> byExponent = stackalloc (Int128, UInt128)[Highest - Lowest + 1];
        int lowest = 0;
        int highest = 0;
        bool hasFloat = false;
        foreach (Value value in values)
        {
            if (!TrySplit(value, out long mantissa, out int exponent))
                return Value.None;
            lowest = Math.Min(lowest, exponent);
            highest = Math.Max(highest, exponent);
            hasFloat = hasFloat || value.IsFloat;
            byExponent[exponent - Lowest].Sum += mantissa;
            byExponent[exponent - Lowest].Squares += (UInt128)Math.BigMul(mantissa, mantissa);
        }
        BigInteger sum = 0;
        BigInteger squares = 0;
        for (int exponent = lowest; exponent <= highest; exponent++)
        {
            if (byExponent[exponent - Lowest] is var (part, squaresOfPart) && squaresOfPart == 0)
                continue;
            call.Work(8);
            sum += (BigInteger)part << exponent - lowest;
            squares += (BigInteger)squaresOfPart << 2 * (exponent - lowest);
        }
        call.Meter.Take(TupleObject.BytesFor(4) + 400);
        return new TupleObject(
            hasFloat ? Classes.Float : Classes.Int,
            Value.Of(sum),
            Value.Of(squares),
            Value.Of(BigInteger.One << -lowest)
        );
    }

    private static bool TrySplit(Value value, out long mantissa, out int exponent)
    {
        mantissa = value.IsFloat ? 0 : value.Bits;
        exponent = 0;
        if (!value.IsFloat)
            return value is { IsIntegral: true, Bits: > -(1L << MantissaBits) and < 1L << MantissaBits };
        if (value.Float == 0)
            return true;
        if (!double.IsNormal(value.Float))
            return false;
        exponent = Math.ILogB(value.Float) - (MantissaBits - 1);
        mantissa = (long)Math.ScaleB(value.Float, -exponent);
        return exponent is >= Lowest and <= Highest;
    }
}
