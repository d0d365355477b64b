using System.Globalization;
using System.Numerics;
using Iridium.Palladium.Library.Modules.Decimals;
using Iridium.Vm.Values;

namespace Iridium.Palladium.Library.Formatting;

/// <summary>
/// The decimal digits of a float: <c>0.d1d2d3… * 10^Point</c>. They are rounded exactly, half to even, as in CPython.
/// .NET rounds half away from zero.
/// </summary>
/// <param name="Text">The digits, without a sign or point.</param>
/// <param name="Point">
/// The number of digits before the point. A negative value, or one beyond the end, implies zeros in between.
/// </param>
internal readonly record struct Digits(
    [property: Bounded("A float has at most 309 digits before the point, and MaxPlaces after it.")] string Text,
    int Point
)
{
    /// <summary>The most decimal places that a float can have.</summary>
    public const int MaxPlaces = 1074;

    /// <summary>The stored fraction of an IEEE 754 double, without the implicit leading bit.</summary>
    private const int MantissaBits = 52;

    /// <summary>Ten to this power times a mantissa still fits in 128 bits.</summary>
    private const int FastPower = 22;

    /// <summary>Returns the fewest digits that round-trip.</summary>
    [Bounded("The text fits in 32 characters.")]
    public static Digits Shortest(double number)
    {
        if (OfHundredths(Math.Abs(number)) is { } few)
            return few;
        Span<char> text = stackalloc char[32];
        Math.Abs(number).TryFormat(text, out int length, "R", CultureInfo.InvariantCulture);
        text = text[..length];
        int exponent = 0;
        if (text.IndexOf('E') is >= 0 and var mark)
        {
            exponent = int.Parse(text[(mark + 1)..], NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture);
            text = text[..mark];
        }
        int point = text.IndexOf('.');
        if (point >= 0)
            text[(point + 1)..].CopyTo(text[point..]);
        if (point >= 0)
            text = text[..^1];
        else
            point = text.Length;
        int zeros = text.IndexOfAnyExcept('0');
        if (zeros < 0)
            return new Digits("0", 1);
        return new Digits(text[zeros..].TrimEnd('0').ToString(), point - zeros + exponent);
    }

    /// <summary>
    /// Most floats in business data have at most two decimal places. If such digits round-trip, they are the shortest
    /// ones, because no two decimals of up to 15 digits have the same float.
    /// </summary>
    private static Digits? OfHundredths(double number)
    {
        if (number is not (>= 0.01 and < 1e12))
            return null;
        long hundredths = (long)(number * 100 + 0.5);
        if (hundredths / 100.0 != number)
            return null;
        Span<char> text = stackalloc char[16];
        hundredths.TryFormat(text, out int length, default, CultureInfo.InvariantCulture);
        return new Digits(text[..length].TrimEnd('0').ToString(), length - 2);
    }

    /// <summary>Rounds to a number of decimal places. Zeros beyond <see cref="MaxPlaces"/> are omitted.</summary>
    public static Digits Fixed(double number, int places)
    {
        places = Math.Min(places, MaxPlaces);
        string text = Scale(number, places);
        return new Digits(text, text.Length - places);
    }

    /// <summary>Rounds to a number of significant digits. Zeros beyond the possible precision are omitted.</summary>
    public static Digits Significant(double number, long max)
    {
        if (number == 0)
            return new Digits("0", 1);
        int count = (int)Math.Min(max, MaxPlaces);
        // The logarithm may be wrong by one near a power of ten, and rounding up may add a digit.
        for (int exponent = (int)Math.Floor(Math.Log10(Math.Abs(number))); ; exponent++)
        {
            string text = Scale(number, count - 1 - exponent);
            if (text.Length < count)
                exponent -= 2;
            else if (text.Length > count)
                continue;
            else if (text[0] != '1' || text.AsSpan(1).ContainsAnyExcept('0'))
                return new Digits(text, exponent + 1);
            else
            {
                // The exponent was overestimated, as for 999.96, so there is room for another digit.
                string closer = Scale(number, count - exponent);
                return closer.Length == count ? new Digits(closer, exponent) : new Digits(text, exponent + 1);
            }
        }
    }

    /// <summary>
    /// Like <see cref="Scale"/>, in floating point. Returns -1 if the result is long or the product is a tie.
    /// </summary>
    public static long ScaleFast(double number, long power)
    {
        if (power is < 0 or > 15)
            return -1;
        // Halves are floats in this range, so rounding the product can reach one but not cross it.
        double product = Math.Abs(number) * SmallDecimals.Powers[(int)power],
            nearest = Math.Round(product);
        return product < 1e15 && Math.Abs(product - nearest) != 0.5 ? (long)nearest : -1;
    }

    /// <summary>The integer nearest to <c>|number| * 10^power</c>.</summary>
    [Bounded("The range of floats and MaxPlaces keep the integers below 6,000 bits.")]
    private static string Scale(double number, int power)
    {
        if (ScaleFast(number, power) is >= 0 and var scaled)
            return scaled.ToString(CultureInfo.InvariantCulture);
        long bits = BitConverter.DoubleToInt64Bits(number);
        int exponent = (int)(bits >> MantissaBits & 0x7FF);
        ulong mantissa = (ulong)bits & ((1UL << MantissaBits) - 1);
        if (exponent == 0)
            exponent = 1;
        else
            mantissa |= 1UL << MantissaBits;
        exponent -= 1075;
        if (power is >= 0 and <= FastPower && exponent is < 0 and > -127)
        {
            UInt128 product = (UInt128)mantissa * Power(power);
            UInt128 whole = product >> -exponent;
            UInt128 half = UInt128.One << (-exponent - 1);
            UInt128 rest = product & ((half << 1) - 1);
            if (rest > half || rest == half && UInt128.IsOddInteger(whole))
                whole++;
            return whole <= ulong.MaxValue
                ? ((ulong)whole).ToString(CultureInfo.InvariantCulture)
                : whole.ToString(CultureInfo.InvariantCulture);
        }
        (BigInteger above, BigInteger below) = FloatArithmetic.Ratio(Math.Abs(number));
        if (power >= 0)
            above *= BigInteger.Pow(10, power);
        else
            below *= BigInteger.Pow(10, -power);
        return IntegerArithmetic.DivideRounded(above, below).ToString(CultureInfo.InvariantCulture);
    }

    private static UInt128 Power(int power)
    {
        UInt128 result = 1;
        for (; power > 0; power--)
            result *= 10;
        return result;
    }
}
