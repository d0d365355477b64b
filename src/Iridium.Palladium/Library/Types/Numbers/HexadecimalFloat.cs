using System.Globalization;
using System.Numerics;
using Iridium.Palladium.Library.Formatting;
using Iridium.Vm.Values;

namespace Iridium.Palladium.Library;

/// <summary>Hexadecimal float notation, such as <c>0x1.8p+1</c>.</summary>
internal static class HexadecimalFloat
{
    /// <summary>Bounds the work of parsing the digits as a <c>BigInteger</c>.</summary>
    private const int MaxDigits = 1000;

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
        if (rest.IsEmpty || char.IsAsciiLetter(rest[0]))
            return FloatMembers.TryParse(meter, text, out double named) ? named : throw Malformed();
        if (rest.StartsWith("0x", StringComparison.OrdinalIgnoreCase))
            rest = rest[2..];
        int exponent = 0;
        if (rest.IndexOfAny('p', 'P') is >= 0 and var mark)
        {
            ReadOnlySpan<char> written = rest[(mark + 1)..];
            if (!int.TryParse(written, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out exponent))
                throw Malformed();
            rest = rest[..mark];
        }
        int point = rest.IndexOf('.');
        ReadOnlySpan<char> whole = point < 0 ? rest : rest[..point],
            fraction = point < 0 ? [] : rest[(point + 1)..];
        if (whole.Length + fraction.Length is 0 or > MaxDigits)
            throw Malformed();
        double number = Math.ScaleB(
            ReadDigits(whole, fraction),
            (int)Math.Max(int.MinValue, exponent - 4L * fraction.Length)
        );
        if (double.IsInfinity(number))
            throw ProgramErrors.Overflow("hexadecimal value too large to represent as a float");
        return isNegative ? -number : number;
    }

    /// <remarks>The leading zero prevents the first bit from being read as a sign.</remarks>
    [Bounded("Read rejects more than MaxDigits digits.")]
    private static double ReadDigits(ReadOnlySpan<char> whole, ReadOnlySpan<char> fraction) =>
        BigInteger.TryParse(
            $"0{whole}{fraction}",
            NumberStyles.AllowHexSpecifier,
            CultureInfo.InvariantCulture,
            out BigInteger mantissa
        )
            ? PlainData.ToFloat(mantissa)
            : throw Malformed();

    private static Vm.Values.ProgramError Malformed() =>
        ProgramErrors.Value("invalid hexadecimal floating-point string");
}
