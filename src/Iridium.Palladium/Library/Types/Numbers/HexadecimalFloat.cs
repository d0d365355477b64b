using System.Globalization;
using System.Numerics;
using Iridium.Vm.Values;

namespace Iridium.Palladium.Library;

/// <summary>Hexadecimal float notation, such as <c>0x1.8p+1</c>.</summary>
internal static class HexadecimalFloat
{
    /// <summary>The bits of a double's significand, and the exponent of the smallest subnormal (IEEE 754).</summary>
    private const int Precision = 53,
        MinExponent = -1074;

    /// <summary>No string has enough digits to bring a larger exponent back into the range of a double.</summary>
    private const long MaxWrittenExponent = 1L << 40;

    public static string Write(double number)
    {
        if (!double.IsFinite(number))
            return Literals.Of(number);
        long bits = BitConverter.DoubleToInt64Bits(number);
        string sign = bits < 0 ? "-" : "";
        if (number == 0)
            return sign + "0x0.0p+0";
        int exponent = (int)(bits >> 52 & 0x7FF);
        string whole = exponent == 0 ? "0" : "1";
        exponent = Math.Max(exponent, 1) - 1023;
        return string.Create(
            CultureInfo.InvariantCulture,
            $"{sign}0x{whole}.{bits & (1L << 52) - 1:x13}p{(exponent < 0 ? "-" : "+")}{Math.Abs(exponent)}"
        );
    }

    public static double Read(Meter meter, string text)
    {
        meter.Work(4 + text.Length / 4);
        ReadOnlySpan<char> rest = text.AsSpan().Trim();
        bool isNegative = rest.StartsWith("-");
        if (!rest.IsEmpty && rest[0] is '+' or '-')
            rest = rest[1..];
        if (rest is ['i' or 'I' or 'n' or 'N', ..])
            return FloatMembers.TryParse(meter, text, out double named) ? named : throw Malformed();
        if (rest.StartsWith("0x", StringComparison.OrdinalIgnoreCase))
            rest = rest[2..];
        int mark = rest.IndexOfAny('p', 'P');
        double number = mark < 0 ? ReadDigits(rest, 0) : ReadDigits(rest[..mark], ReadExponent(rest[(mark + 1)..]));
        if (double.IsInfinity(number))
            throw ProgramErrors.Overflow("hexadecimal value too large to represent as a float");
        return isNegative ? -number : number;
    }

    private static long ReadExponent(ReadOnlySpan<char> written)
    {
        ReadOnlySpan<char> digits = written is ['+' or '-', ..] ? written[1..] : written;
        if (digits.IsEmpty || digits.ContainsAnyExceptInRange('0', '9'))
            throw Malformed();
        long size = long.TryParse(digits, CultureInfo.InvariantCulture, out long parsed)
            ? Math.Min(parsed, MaxWrittenExponent)
            : MaxWrittenExponent;
        return written[0] == '-' ? -size : size;
    }

    private static double ReadDigits(ReadOnlySpan<char> digits, long exponent)
    {
        if (digits is [] or ['.'])
            throw Malformed();
        int point = digits.IndexOf('.');
        if (point >= 0)
            exponent -= 4L * (digits.Length - point - 1);
        ulong significand = 0;
        for (int index = 0; index < digits.Length; index++)
        {
            if (index == point)
                continue;
            char digit = digits[index];
            if (!char.IsAsciiHexDigit(digit))
                throw Malformed();
            uint value = (uint)(char.IsAsciiDigit(digit) ? digit - '0' : char.ToLowerInvariant(digit) - 'a' + 10);
            if (BitOperations.LeadingZeroCount(significand) >= 4)
                significand = significand << 4 | value;
            else
            {
                // A sticky bit stands in for the digits that do not fit, so that they still break a tie.
                significand |= Math.Min(value, 1);
                exponent += 4;
            }
        }
        return Round(significand, exponent);
    }

    /// <summary>Rounds half to even, once. A conversion and then a scaling would round a subnormal twice.</summary>
    private static double Round(ulong significand, long exponent)
    {
        int bits = 64 - BitOperations.LeadingZeroCount(significand);
        long excess = Math.Max(bits - Precision, MinExponent - exponent);
        if (excess > bits)
            return 0;
        if (excess > 0)
        {
            UInt128 unit = UInt128.One << (int)excess;
            (UInt128 kept, UInt128 dropped) = UInt128.DivRem(significand, unit);
            bool roundsUp = 2 * dropped > unit || (2 * dropped == unit && UInt128.IsOddInteger(kept));
            significand = (ulong)kept + (roundsUp ? 1UL : 0);
            exponent += excess;
        }
        return Math.ScaleB(significand, (int)Math.Min(exponent, int.MaxValue));
    }

    private static Vm.Values.ProgramError Malformed() =>
        ProgramErrors.Value("invalid hexadecimal floating-point string");
}
