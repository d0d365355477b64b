using System.Numerics;
using System.Runtime.CompilerServices;
using Iridium.Vm.Values;

namespace Iridium.Palladium.Library.Arithmetic;

/// <summary>
/// A number with about 106 bits of precision, stored as the sum of two floats. Computing <c>sin</c> or <c>pow</c> with
/// it and then rounding gives the correctly rounded result on every machine. The C library functions that .NET and
/// CPython call differ in the last bit between systems.
/// </summary>
/// <param name="High">The nearest float.</param>
/// <param name="Low">The remainder, at most half an ulp of the high part.</param>
internal readonly record struct DoubleDouble(double High, double Low)
{
    /// <summary>
    /// Whether a series at this argument rounds to its first term: the second is at most 1e-20 of that.
    /// </summary>
    /// <remarks>
    /// Such a series must not be summed. Its later terms can be subnormal floats, which lose digits, and which some
    /// processors multiply many times more slowly than the function's fuel pays for.
    /// </remarks>
    public static bool IsTiny(double number) => Math.Abs(number) < 1e-20;

    public static implicit operator DoubleDouble(double number) => new(number, 0);

    public static DoubleDouble operator -(DoubleDouble number) => new(-number.High, -number.Low);

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public static DoubleDouble operator +(DoubleDouble left, DoubleDouble right)
    {
        DoubleDouble high = Sum(left.High, right.High);
        DoubleDouble low = Sum(left.Low, right.Low);
        high = Ordered(high.High, high.Low + low.High);
        return Ordered(high.High, high.Low + low.Low);
    }

    public static DoubleDouble operator -(DoubleDouble left, DoubleDouble right) => left + -right;

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public static DoubleDouble operator *(DoubleDouble left, DoubleDouble right)
    {
        DoubleDouble product = Product(left.High, right.High);
        return Ordered(product.High, product.Low + (left.High * right.Low + left.Low * right.High));
    }

    public static DoubleDouble operator /(DoubleDouble left, DoubleDouble right)
    {
        double first = left.High / right.High;
        DoubleDouble rest = left - right * first;
        double second = rest.High / right.High;
        rest -= right * second;
        return Ordered(first, second) + rest.High / right.High;
    }

    /// <summary>The exact sum of two floats.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public static DoubleDouble Sum(double left, double right)
    {
        double sum = left + right;
        double part = sum - left;
        return new DoubleDouble(sum, left - (sum - part) + (right - part));
    }

    /// <summary>Returns the exact product of two floats, unless it is close to underflow.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public static DoubleDouble Product(double left, double right)
    {
        double product = left * right;
        return new DoubleDouble(product, Math.FusedMultiplyAdd(left, right, -product));
    }

    /// <summary>Multiplies by a power of two, which is exact.</summary>
    public DoubleDouble Scale(double power) => new(High * power, Low * power);

    /// <summary>Returns <c>1 / n!</c> for each n from 0 to the last term of a Taylor series.</summary>
    [Bounded("It builds a constant table.")]
    public static DoubleDouble[] InverseFactorials(int last)
    {
        var inverses = new DoubleDouble[last + 1];
        inverses[0] = 1;
        for (int term = 1; term <= last; term++)
            inverses[term] = inverses[term - 1] / term;
        return inverses;
    }

    public static DoubleDouble Sqrt(DoubleDouble number)
    {
        if (number.High <= 0)
            return 0;
        double root = Math.Sqrt(number.High);
        return Ordered(root, (number - Product(root, root)).High / (2 * root));
    }

    /// <summary>Converts a fixed-point number.</summary>
    /// <param name="number">The scaled integer.</param>
    /// <param name="bits">The number of fractional bits.</param>
    public static DoubleDouble FromFixed(BigInteger number, int bits)
    {
        int extra = (int)Math.Max(0, number.GetBitLength() - 160);
        number >>= extra;
        double high = (double)number;
        double low = (double)(number - new BigInteger(high));
        return new DoubleDouble(Math.ScaleB(high, extra - bits), Math.ScaleB(low, extra - bits));
    }

    /// <summary>Adds two floats exactly, given that the first has the larger magnitude.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static DoubleDouble Ordered(double high, double low)
    {
        double sum = high + low;
        return new DoubleDouble(sum, low - (sum - high));
    }
}
