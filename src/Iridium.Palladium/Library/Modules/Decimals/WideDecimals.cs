using System.Numerics;
using Iridium.Vm.Values;

namespace Iridium.Palladium.Library.Modules.Decimals;

/// <summary>
/// Arithmetic in 128 bits for coefficients of up to 38 digits. A quotient has 28 digits by default, so this covers a
/// division of money and what is then done with it. Each operation returns null for other operands.
/// </summary>
internal static class WideDecimals
{
    private const int MaxDigits = 38;

    private static readonly UInt128[] Powers = MakePowers();

    /// <summary>Gets the coefficient of a finite number that is not too long.</summary>
    public static bool TryGet(DecimalObject number, out UInt128 digits)
    {
        digits = (ulong)number.SmallDigits;
        if (number.SmallDigits >= 0)
            return true;
        // Every number of 126 bits has at most 38 digits.
        if (!number.IsFinite || number.Digits is var big && big.GetBitLength() > 126)
            return false;
        digits = (UInt128)big;
        return true;
    }

    public static int CountDigits(UInt128 number)
    {
        // The number of bits times log10(2) is the count, or one too few.
        int count = ((int)UInt128.Log2(number) + 1) * 1233 / 4096;
        return Math.Max(1, number >= Powers[count] ? count + 1 : count);
    }

    /// <summary>Gets the signed coefficients of two numbers at the lower of their exponents.</summary>
    public static bool TryAlign(DecimalObject left, DecimalObject right, out Int128 first, out Int128 second)
    {
        long exponent = Math.Min(left.Exponent, right.Exponent);
        second = 0;
        return TryShift(left, exponent, out first) && TryShift(right, exponent, out second);
    }

    /// <summary>A zero is left to the general code, because its sign depends on the context.</summary>
    public static DecimalObject? Add(DecimalContext context, DecimalObject left, DecimalObject right) =>
        TryAlign(left, right, out Int128 first, out Int128 second) && first + second is var sum && sum != 0
            ? Finish(context, sum < 0, (UInt128)Int128.Abs(sum), Math.Min(left.Exponent, right.Exponent))
            : null;

    public static DecimalObject? Multiply(DecimalContext context, DecimalObject left, DecimalObject right) =>
        TryGet(left, out UInt128 first)
        && TryGet(right, out UInt128 second)
        && CountDigits(first) + CountDigits(second) <= MaxDigits
            ? Finish(context, left.IsNegative != right.IsNegative, first * second, left.Exponent + right.Exponent)
            : null;

    /// <summary>Long division by a short divisor.</summary>
    [Bounded("A step yields 18 of at most 55 digits.")]
    public static DecimalObject? Divide(DecimalContext context, DecimalObject left, DecimalObject right)
    {
        const int digitsPerStep = 18;
        if (
            right.SmallDigits <= 0
            || context.Precision > MaxDigits - 2
            || !TryGet(left, out UInt128 dividend)
            || dividend == 0
        )
            return null;
        UInt128 divisor = (ulong)right.SmallDigits;
        int shift = (int)Math.Max(0, right.DigitCount - CountDigits(dividend) + context.Precision + 1);
        (UInt128 quotient, UInt128 rest) = UInt128.DivRem(dividend, divisor);
        int done = 0;
        while (done < shift && rest != 0)
        {
            int step = Math.Min(shift - done, digitsPerStep);
            (UInt128 more, rest) = UInt128.DivRem(rest * Powers[step], divisor);
            quotient = quotient * Powers[step] + more;
            done = done + step;
        }
        // An exact quotient keeps only the digits that it needs. In another, the last digit stands for all that follow.
        if (rest == 0)
            (quotient, done) = Strip(quotient, done);
        else if (LastDigit(quotient) % 5 == 0)
            quotient++;
        return Finish(context, left.IsNegative != right.IsNegative, quotient, left.Exponent - right.Exponent - done);
    }

    /// <summary>Raises a number's exponent by rounding.</summary>
    public static DecimalObject? Rescale(DecimalObject number, long exponent, DecimalRounding rounding) =>
        exponent - number.Exponent is > 0 and < MaxDigits and var dropped && TryGet(number, out UInt128 digits)
            ? Create(number.IsNegative, Round(digits, (int)dropped, number.IsNegative, rounding, out _), exponent)
            : null;

    private static DecimalObject? Finish(DecimalContext context, bool isNegative, UInt128 digits, long exponent)
    {
        int count = CountDigits(digits);
        if (exponent + count > context.Emax || exponent + count <= context.Emin)
            return null;
        if (count <= context.Precision)
            return Create(isNegative, digits, exponent);
        int dropped = count - (int)context.Precision;
        digits = Round(digits, dropped, isNegative, context.Rounding, out bool isExact);
        if (digits == Powers[context.Precision])
        {
            digits = Powers[context.Precision - 1];
            dropped = dropped + 1;
        }
        context.SignalRounding(isExact);
        return Create(isNegative, digits, exponent + dropped);
    }

    private static UInt128 Round(
        UInt128 digits,
        int dropped,
        bool isNegative,
        DecimalRounding rounding,
        out bool isExact
    )
    {
        (UInt128 kept, UInt128 rest) = UInt128.DivRem(digits, Powers[dropped]);
        isExact = rest == 0;
        return
            !isExact
            && DecimalContext.RoundsUp(rounding, rest.CompareTo(Powers[dropped] >> 1), LastDigit(kept), isNegative)
            ? kept + 1
            : kept;
    }

    [Bounded("Five steps.")]
    private static (UInt128 Digits, int Places) Strip(UInt128 digits, int places)
    {
        for (int step = 16; step > 0; step /= 2)
            if (step <= places && UInt128.DivRem(digits, Powers[step]) is var (shorter, rest) && rest == 0)
            {
                digits = shorter;
                places = places - step;
            }
        return (digits, places);
    }

    /// <remarks>2 to the power of 64 ends in 6.</remarks>
    private static int LastDigit(UInt128 number) => (int)(((ulong)(number >> 64) % 10 * 6 + (ulong)number % 10) % 10);

    /// <remarks>One digit is left for the carry of a sum.</remarks>
    private static bool TryShift(DecimalObject number, long exponent, out Int128 shifted)
    {
        long places = number.Exponent - exponent;
        bool fits = TryGet(number, out UInt128 digits) && places + CountDigits(digits) < MaxDigits;
        shifted = fits ? (Int128)(digits * Powers[places]) : 0;
        if (number.IsNegative)
            shifted = -shifted;
        return fits;
    }

    private static DecimalObject Create(bool isNegative, UInt128 digits, long exponent) =>
        digits <= long.MaxValue
            ? DecimalObject.Small(isNegative, (long)digits, exponent)
            : new DecimalObject(isNegative, (BigInteger)digits, exponent);

    private static UInt128[] MakePowers()
    {
        var powers = new UInt128[MaxDigits + 1];
        powers[0] = 1;
        for (int power = 1; power < powers.Length; power++)
            powers[power] = powers[power - 1] * 10;
        return powers;
    }
}
