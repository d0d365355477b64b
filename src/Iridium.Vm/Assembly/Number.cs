using System.Globalization;
using System.Numerics;

namespace Iridium.Vm.Assembly;

/// <summary>
/// The value of an expression: an integer, or a real number if it was written with a point or an exponent. Integers
/// have arbitrary precision, so a value that does not fit an instruction is reported there instead of being truncated.
/// </summary>
/// <param name="Whole">The integer value, or 0 for a real number.</param>
/// <param name="Real">The nearest f64.</param>
internal readonly record struct Number(BigInteger Whole, double Real, bool IsReal)
{
    /// <summary>Numbers beyond the largest f64 are useless, so longer literals are not parsed.</summary>
    private const int MaxDigits = 1100;

    private static readonly Number Largest = OfReal(double.PositiveInfinity);

    /// <summary>Whether the number exceeds every f64, and therefore every operand.</summary>
    public bool IsTooLarge => !double.IsFinite(Real);

    public static Number OfWhole(BigInteger whole) => new(whole, ToReal(whole), false);

    public static Number OfReal(double real) => new(0, real, true);

    /// <summary>Whether the number is an integer within the given bounds.</summary>
    public bool Fits(long minimum, long maximum) => !IsReal && Whole >= minimum && Whole <= maximum;

    /// <summary>
    /// Parses a literal such as 12, 0x1F, 0b101, 1_000, 2.5 or 1e-3. Returns null if the word is not a number.
    /// </summary>
    public static Number? Parse(string word)
    {
        if (!char.IsAsciiDigit(word[0]))
            return null;
        string digits = word.Replace("_", "");
        (string prefix, NumberStyles style) = digits switch
        {
            ['0', 'x' or 'X', ..] => ("0x", NumberStyles.AllowHexSpecifier),
            ['0', 'b' or 'B', ..] => ("0b", NumberStyles.AllowBinarySpecifier),
            _ => ("", NumberStyles.None),
        };
        // The leading zero prevents the first digit from being read as a sign bit.
        string whole = $"0{digits.AsSpan(prefix.Length).TrimStart('0')}";
        bool hasValidLength = digits.Length > prefix.Length && whole.Length <= MaxDigits;
        if (hasValidLength && BigInteger.TryParse(whole, style, CultureInfo.InvariantCulture, out BigInteger value))
            return OfWhole(value);
        if (prefix.Length > 0 && whole.AsSpan().ContainsAnyExcept("0123456789abcdefABCDEF"))
            return null;
        if (prefix.Length > 0)
            return whole.Length > MaxDigits ? Largest : null;
        const NumberStyles Decimal = NumberStyles.AllowDecimalPoint | NumberStyles.AllowExponent;
        return double.TryParse(digits, Decimal, CultureInfo.InvariantCulture, out double real) ? OfReal(real) : null;
    }

    /// <summary>Applies a binary operator.</summary>
    /// <returns>
    /// Null if the operation is invalid: division by zero, a negative shift, or a bitwise operation on a real number.
    /// </returns>
    public static Number? Combine(string sign, Number left, Number right)
    {
        if (left.IsReal || right.IsReal)
        {
            double x = left.Real;
            double y = right.Real;
            return sign switch
            {
                "+" => OfReal(x + y),
                "-" => OfReal(x - y),
                "*" => OfReal(x * y),
                "/" when y != 0 => OfReal(x / y),
                _ => null,
            };
        }
        BigInteger a = left.Whole;
        BigInteger b = right.Whole;
        return sign switch
        {
            "+" => OfWhole(a + b),
            "-" => OfWhole(a - b),
            "*" => OfWhole(a * b),
            "/" when !b.IsZero => OfWhole(a / b),
            "%" when !b.IsZero => OfWhole(a % b),
            "&" => OfWhole(a & b),
            "|" => OfWhole(a | b),
            "^" => OfWhole(a ^ b),
            "<<" when a.IsZero && b.Sign >= 0 => left,
            "<<" when b.Sign >= 0 => b > MaxDigits ? Largest : OfWhole(a << (int)b),
            ">>" when b.Sign >= 0 => OfWhole(a >> (int)BigInteger.Min(b, int.MaxValue)),
            _ => null,
        };
    }

    public override string ToString()
    {
        // A larger integer is shown with an exponent, to keep error messages short.
        const int ShownBits = 128;
        return IsReal
            ? Real.ToString("R", CultureInfo.InvariantCulture)
            : Whole.ToString(Whole.GetBitLength() > ShownBits ? "E5" : "D", CultureInfo.InvariantCulture);
    }

    private static double ToReal(BigInteger whole) =>
        whole >= long.MinValue && whole <= long.MaxValue
            ? (long)whole
            : double.Parse(whole.ToString(CultureInfo.InvariantCulture), CultureInfo.InvariantCulture);
}
