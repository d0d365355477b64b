using System.Numerics;
using Iridium.Vm.Values;

namespace Iridium.Palladium.Library.Modules.Decimals;

/// <summary>
/// Roots, powers and logarithms. They are computed in fixed point with extra digits and rounded once.
/// </summary>
[ChargedByCaller("The operands, with DecimalObject.Charge. The functions charge for the precision themselves.")]
internal static class DecimalFunctions
{
    /// <summary>The number of guard digits.</summary>
    private const int Guard = 12;

    public static DecimalObject Sqrt(DecimalContext context, DecimalObject number)
    {
        if (DecimalArithmetic.FindSpecial(context, number) is { } special)
            return special;
        if (number.IsZero)
            return context.Finish(new DecimalObject(number.IsNegative, 0, number.Exponent >> 1));
        if (number.IsNegative)
            return context.Invalid();
        if (!number.IsFinite)
            return number;
        long precision = ChargePrecision(context.Meter, context.Precision);
        long ideal = number.Exponent >> 1;
        long exponent = ideal - precision - 1;
        exponent = Math.Min(exponent, ideal - precision - 1 + PowersOfTen.CountDigits(number.Digits) / 2);
        BigInteger scaled = number.Digits * PowersOfTen.Of(number.Exponent - 2 * exponent);
        BigInteger root = Mathematics.IntegerFunctions.Root(scaled);
        if (root * root != scaled)
        {
            if (root % 5 == 0)
                root++;
        }
        else
            (root, exponent) = DecimalArithmetic.Strip(root, exponent, ideal);
        return FinishHalfEven(context, new DecimalObject(false, root, exponent));
    }

    public static DecimalObject Exp(DecimalContext context, DecimalObject number)
    {
        if (DecimalArithmetic.FindSpecial(context, number) is { } special)
            return special;
        if (!number.IsFinite)
            return number.IsNegative ? new DecimalObject(false, 0, 0) : number;
        if (number.IsZero)
            return new DecimalObject(false, 1, 0);
        if (number.Adjusted > 7)
            return FinishHalfEven(context, BeyondRange(isNegative: false, number.IsNegative ? -1 : 1));
        int places = (int)ChargeSeries(context.Meter, context.Precision) + Guard;
        return FinishHalfEven(context, ExpFixed(ToFixed(number, places + 10), places + 10, places));
    }

    public static DecimalObject Ln(DecimalContext context, DecimalObject number)
    {
        if (FindLogarithm(context, number) is { } special)
            return special;
        if (DecimalObject.Compare(number, new DecimalObject(false, 1, 0)) == 0)
            return new DecimalObject(false, 0, 0);
        int places = LogarithmPlaces(context, number);
        return FinishHalfEven(context, FromFixed(LnFixed(number, places), places));
    }

    public static DecimalObject Log10(DecimalContext context, DecimalObject number)
    {
        if (FindLogarithm(context, number) is { } special)
            return special;
        (BigInteger digits, long exponent) = DecimalArithmetic.Strip(number.Digits, number.Exponent, long.MaxValue);
        if (digits.IsOne)
            return context.Finish(new DecimalObject(exponent < 0, Math.Abs(exponent), 0));
        int places = LogarithmPlaces(context, number);
        BigInteger result =
            LnFixed(number, places) * PowersOfTen.Of(places) / LnFixed(new DecimalObject(false, 10, 0), places);
        return FinishHalfEven(context, FromFixed(result, places));
    }

    public static DecimalObject Power(DecimalContext context, DecimalObject number, DecimalObject exponent)
    {
        if (DecimalArithmetic.FindSpecial(context, number, exponent) is { } special)
            return special;
        if (exponent.IsZero)
            return number.IsZero ? context.Invalid() : new DecimalObject(false, 1, 0);
        bool isInteger =
            exponent.IsFinite
            && (exponent.Exponent >= 0 || DecimalArithmetic.Strip(exponent.Digits, exponent.Exponent, 0).Exponent == 0);
        BigInteger whole =
            !isInteger || exponent.Adjusted > 18 ? 0
            : exponent.Exponent >= 0 ? exponent.Digits * PowersOfTen.Of(exponent.Exponent)
            : exponent.Digits / PowersOfTen.Of(context.Meter, -exponent.Exponent);
        bool isNegative = number.IsNegative && isInteger && !whole.IsEven;
        if (number.IsNegative && !isInteger && !number.IsZero)
            return context.Invalid();
        if (number.IsZero || !number.IsFinite)
        {
            return number.IsZero != exponent.IsNegative
                ? new DecimalObject(isNegative, 0, 0)
                : DecimalObject.Infinity(isNegative);
        }
        DecimalObject size = number.WithSign(false);
        int order = DecimalObject.Compare(size, new DecimalObject(false, 1, 0));
        if (!exponent.IsFinite)
            return order == 0 ? new DecimalObject(false, 1, 0)
                : order > 0 != exponent.IsNegative ? exponent.WithSign(false)
                : new DecimalObject(false, 0, 0);
        bool hasSizeOne = order == 0 && size.Exponent == 0;
        if (isInteger && (hasSizeOne || exponent.Adjusted < 6))
            return PowerOfInteger(context, number, (int)(whole % 1_000_000), exponent.IsNegative);
        int places = (int)ChargeSeries(context.Meter, context.Precision) + Guard;
        int more = places + (int)Math.Clamp(exponent.Adjusted, 0, 30) + 10;
        BigInteger product = LnFixed(size, more) * (exponent.IsNegative ? -exponent.Digits : exponent.Digits);
        product =
            exponent.Exponent >= 0
                ? product * PowersOfTen.Of(Math.Min(exponent.Exponent, 40))
                : product / PowersOfTen.Of(context.Meter, -exponent.Exponent);
        if (BigInteger.Abs(product) > PowersOfTen.Of(more + 8))
            return context.Finish(BeyondRange(isNegative, product.Sign));
        // Without the last guard digits, so that an exact result such as 4 ** 0.5 is not rounded down from just below.
        DecimalObject near = ExpFixed(product, more, places).WithSign(isNegative);
        context.SignalRounding(isExact: false);
        return context.Finish(DecimalArithmetic.Rescale(near, near.Exponent + 2, DecimalRounding.HalfEven));
    }

    /// <summary>
    /// Computes a power by repeated squaring. Results that fit are exact. Others are rounded along the way, with extra
    /// digits.
    /// </summary>
    private static DecimalObject PowerOfInteger(
        DecimalContext context,
        DecimalObject number,
        int exponent,
        bool isInverse
    )
    {
        // A power this short is cheap enough to compute exactly.
        const int maxExactDigits = 300;
        bool hasShortResult =
            !isInverse && number.SmallDigits > 0 && (long)number.DigitCount * exponent <= maxExactDigits;
        if (hasShortResult && Math.Abs(number.Exponent) <= DecimalObject.MaxExponent)
        {
            context.Meter.Work(8);
            BigInteger digits = IntegerArithmetic.Power(context.Meter, number.SmallDigits, exponent);
            bool isNegative = number.IsNegative && exponent % 2 == 1;
            return context.Finish(new DecimalObject(isNegative, digits, number.Exponent * exponent));
        }
        var work = new DecimalContext(context.Heap)
        {
            Precision = ChargePrecision(context.Meter, context.Precision) + Guard,
            Emin = -10 * DecimalContext.MaxExponent,
            Emax = 10 * DecimalContext.MaxExponent,
        };
        foreach (string name in DecimalSignals.Names)
            DecimalContext.Set(work.Traps, name, false);
        var result = new DecimalObject(false, 1, 0);
        for (DecimalObject power = number; exponent > 0; exponent >>= 1)
        {
            if ((exponent & 1) != 0)
                result = DecimalArithmetic.Multiply(work, result, power);
            if (exponent > 1)
                power = DecimalArithmetic.Multiply(work, power, power);
        }
        if (!result.IsFinite)
            result = new DecimalObject(result.IsNegative, 1, work.Emax);
        if (isInverse)
            return DecimalArithmetic.Divide(context, new DecimalObject(false, 1, 0), result);
        return context.Finish(result);
    }

    private static DecimalObject FinishHalfEven(DecimalContext context, DecimalObject number) =>
        context.WithRounding(DecimalRounding.HalfEven, () => context.Finish(number));

    /// <summary>A number that overflows, or for a negative direction underflows, when it is rounded.</summary>
    private static DecimalObject BeyondRange(bool isNegative, int direction) =>
        new(isNegative, 1, direction * 10 * DecimalContext.MaxExponent);

    /// <summary>The work grows faster than the square of the digits.</summary>
    private static long ChargePrecision(Meter meter, long precision)
    {
        if (precision > 20_000)
            throw ProgramErrors.Memory();
        meter.Work(1000 + 40 * precision + precision * precision / 50 * (1 + precision / 500));
        return precision;
    }

    /// <summary>
    /// A logarithm or exponential sums a few terms for each digit, and each term is a multiplication and a division.
    /// </summary>
    private static long ChargeSeries(Meter meter, long precision)
    {
        meter.Work(ChargePrecision(meter, precision) * precision / 2 * (1000 + precision) / 1000);
        return precision;
    }

    private static DecimalObject? FindLogarithm(DecimalContext context, DecimalObject number)
    {
        if (DecimalArithmetic.FindSpecial(context, number) is { } special)
            return special;
        if (number.IsZero)
            return DecimalObject.Infinity(true);
        if (number.IsNegative)
            return context.Invalid();
        return number.IsFinite ? null : number;
    }

    /// <summary>Near 1, the logarithm has many leading zeros.</summary>
    private static int LogarithmPlaces(DecimalContext context, DecimalObject number)
    {
        int places = (int)ChargeSeries(context.Meter, context.Precision) + Guard;
        return number.Adjusted is 0 or -1
            ? (int)ChargeSeries(context.Meter, places + PowersOfTen.CountDigits(number.Digits))
            : places;
    }

    private static BigInteger ToFixed(DecimalObject number, int places)
    {
        long shift = number.Exponent + places;
        BigInteger digits =
            shift >= 0 ? number.Digits * PowersOfTen.Of(shift)
            : -shift > PowersOfTen.CountDigits(number.Digits) ? 0
            : number.Digits / PowersOfTen.Of(-shift);
        return number.IsNegative ? -digits : digits;
    }

    private static DecimalObject FromFixed(BigInteger number, int places) =>
        new(number.Sign < 0, BigInteger.Abs(number), -places);

    /// <param name="number">A fixed-point number.</param>
    /// <param name="places">Its number of decimal places.</param>
    /// <param name="digits">The significant digits of the result.</param>
    private static DecimalObject ExpFixed(BigInteger number, int places, int digits)
    {
        BigInteger one = PowersOfTen.Of(places);
        BigInteger ln10 = LnFixed(new DecimalObject(false, 10, 0), places);
        // e^x = 10^n * e^r with a small r, which is then halved several times.
        BigInteger power = IntegerArithmetic.DivideRounded(number, ln10);
        BigInteger rest = number - power * ln10;
        // Each halving shortens the series, but costs one squaring and some precision.
        const int Halvings = 8;
        rest >>= Halvings;
        BigInteger term = one;
        BigInteger sum = one;
        for (int index = 1; !term.IsZero; index++)
        {
            term = term * rest / one / index;
            sum += term;
        }
        for (int index = 0; index < Halvings; index++)
            sum = sum * sum / one;
        return new DecimalObject(
            false,
            sum / PowersOfTen.Of(Math.Max(0, places - digits)),
            (long)power - Math.Min(places, digits)
        );
    }

    /// <summary>
    /// Returns the natural logarithm of a positive number, in fixed point with <paramref name="places"/> decimal
    /// places.
    /// </summary>
    private static BigInteger LnFixed(DecimalObject number, int places)
    {
        int more = places + 10;
        BigInteger one = PowersOfTen.Of(more);
        // The number is m * 10^n with m between 1 and 10, and m = k * 2^j with k near 1.
        long power = number.Adjusted;
        BigInteger part = ToFixed(new DecimalObject(false, number.Digits, number.Exponent - power), more);
        int halves = 0;
        while (2 * part > 3 * one)
        {
            part >>= 1;
            halves++;
        }
        BigInteger result = LogarithmNearOne(part, one) + halves * LogarithmNearOne(2 * one, one);
        if (power != 0)
            result += power * (LogarithmNearOne(10 * one >> 3, one) + 3 * LogarithmNearOne(2 * one, one));
        return result / PowersOfTen.Of(10);
    }

    /// <summary>Uses the atanh series: <c>2 * (t + t^3/3 + …)</c> with <c>t = (x - 1) / (x + 1)</c>.</summary>
    private static BigInteger LogarithmNearOne(BigInteger number, BigInteger one)
    {
        BigInteger part = (number - one) * one / (number + one);
        BigInteger square = part * part / one;
        BigInteger sum = part;
        for (int term = 3; !part.IsZero; term += 2)
        {
            part = part * square / one;
            sum += part / term;
        }
        return 2 * sum;
    }
}
