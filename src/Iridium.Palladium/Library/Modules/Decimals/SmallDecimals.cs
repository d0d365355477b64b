using System.Numerics;

namespace Iridium.Palladium.Library.Modules.Decimals;

/// <summary>
/// Arithmetic in machine integers for coefficients of up to 18 digits, which covers amounts of money. It is several
/// times as fast as <see cref="BigInteger"/> (benchmark <c>palladium --filter "operation decimal"</c>). Each operation
/// returns null for other operands.
/// </summary>
internal static class SmallDecimals
{
    /// <summary>The largest power of ten that fits in a <c>long</c>.</summary>
    public const long Limit = 1_000_000_000_000_000_000;

    /// <summary>The sum of any two numbers with this many digits fits in a <c>long</c>.</summary>
    private const int MaxDigits = 18;

    public static ReadOnlySpan<long> Powers =>
        [
            1,
            10,
            100,
            1_000,
            10_000,
            100_000,
            1_000_000,
            10_000_000,
            100_000_000,
            1_000_000_000,
            10_000_000_000,
            100_000_000_000,
            1_000_000_000_000,
            10_000_000_000_000,
            100_000_000_000_000,
            1_000_000_000_000_000,
            10_000_000_000_000_000,
            100_000_000_000_000_000,
            Limit,
        ];

    /// <summary>At least 1, also for zero. The number must be from 0 to <see cref="Limit"/>.</summary>
    public static int CountDigits(long number)
    {
        // The number of bits times log10(2) is the count, or one too few.
        int count = (BitOperations.Log2((ulong)number) + 1) * 1233 / 4096;
        return Math.Max(1, number >= Powers[count] ? count + 1 : count);
    }

    /// <summary>Gets the signed coefficients of two numbers at the lower of their exponents.</summary>
    public static bool TryAlign(DecimalObject left, DecimalObject right, out long first, out long second)
    {
        long exponent = Math.Min(left.Exponent, right.Exponent);
        first = Shift(left.SmallDigits, left.Exponent - exponent);
        second = Shift(right.SmallDigits, right.Exponent - exponent);
        if (first < 0 || second < 0)
            return false;
        first = left.IsNegative ? -first : first;
        second = right.IsNegative ? -second : second;
        return true;
    }

    /// <summary>
    /// The exact sum or difference. A zero is left to the general code, because its sign depends on the context.
    /// </summary>
    public static DecimalObject? Add(DecimalObject left, DecimalObject right, bool subtracts) =>
        TryAlign(left, right, out long first, out long second)
        && (subtracts ? first - second : first + second) is not 0 and var sum
            ? DecimalObject.Small(sum < 0, Math.Abs(sum), Math.Min(left.Exponent, right.Exponent))
            : null;

    /// <summary>The exact product.</summary>
    public static DecimalObject? Multiply(DecimalObject left, DecimalObject right) =>
        left.SmallDigits >= 0
        && right.SmallDigits >= 0
        && Math.BigMul(left.SmallDigits, right.SmallDigits, out long product) == 0
        && product >= 0
            ? DecimalObject.Small(left.IsNegative != right.IsNegative, product, left.Exponent + right.Exponent)
            : null;

    /// <summary>The quotient, if it is exact with a few more digits.</summary>
    public static DecimalObject? Divide(DecimalObject left, DecimalObject right)
    {
        // Each extra digit costs a trial division, which is wasted if the quotient is inexact.
        const int maxShift = 6;
        long divisor = right.SmallDigits;
        bool isNegative = left.IsNegative != right.IsNegative;
        for (int shift = 0; divisor > 0 && shift <= maxShift; shift++)
            if (Shift(left.SmallDigits, shift) is > 0 and var dividend && dividend % divisor == 0)
                return DecimalObject.Small(isNegative, dividend / divisor, left.Exponent - right.Exponent - shift);
        return null;
    }

    /// <summary>Changes a number's exponent by rounding or by padding with zeros.</summary>
    public static DecimalObject? Rescale(DecimalObject number, long exponent, DecimalRounding rounding)
    {
        long digits = number.SmallDigits,
            dropped = exponent - number.Exponent;
        if (digits < 0 || dropped > MaxDigits)
            return null;
        if (dropped <= 0)
            return Shift(digits, -dropped) is >= 0 and var padded
                ? DecimalObject.Small(number.IsNegative, padded, exponent)
                : null;
        (long kept, long rest) = Math.DivRem(digits, Powers[(int)dropped]);
        int half = (2 * rest).CompareTo(Powers[(int)dropped]);
        bool isUp = rest != 0 && DecimalContext.RoundsUp(rounding, half, (int)(kept % 10), number.IsNegative);
        return DecimalObject.Small(number.IsNegative, isUp ? kept + 1 : kept, exponent);
    }

    /// <summary>Whether a float keeps all digits of a number, so that <see cref="ToFloat"/> applies.</summary>
    public static bool HasExactDigits(DecimalObject number) =>
        number is { SmallDigits: >= 0 and < 1_000_000_000_000_000, Exponent: <= 0 and >= -MaxDigits };

    /// <summary>
    /// The coefficient and the power of ten are exact floats, so their quotient is correctly rounded.
    /// </summary>
    public static double ToFloat(DecimalObject number) =>
        (number.IsNegative ? -1.0 : 1.0) * number.SmallDigits / Powers[(int)-number.Exponent];

    /// <summary>Parses ASCII digits with an optional minus sign and decimal point.</summary>
    /// <returns>The coefficient, or -1 for any other text.</returns>
    public static long Parse(ReadOnlySpan<char> text, out bool isNegative, out int places)
    {
        isNegative = text.StartsWith('-');
        places = 0;
        if (isNegative)
            text = text[1..];
        if (text.Length > MaxDigits || text is "" or ".")
            return -1;
        long digits = 0;
        int point = -1;
        for (int index = 0; index < text.Length; index++)
        {
            if (char.IsAsciiDigit(text[index]))
                digits = 10 * digits + text[index] - '0';
            else if (text[index] == '.' && point < 0)
                point = index;
            else
                return -1;
        }
        if (point >= 0)
            places = text.Length - point - 1;
        return digits;
    }

    /// <summary>Appends zeros to a coefficient. Returns -1 if it is -1 or becomes too long.</summary>
    private static long Shift(long digits, long places) =>
        digits >= 0 && places <= MaxDigits && digits < Powers[MaxDigits - (int)places]
            ? digits * Powers[(int)places]
            : -1;
}
