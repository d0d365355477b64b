using System.Numerics;
using Iridium.Vm.Values;

namespace Iridium.Palladium.Library.Modules.Decimals;

/// <summary>
/// Addition, subtraction, multiplication and division, according to the General Decimal Arithmetic specification.
/// </summary>
[ChargedByCaller("The operands, with DecimalObject.Charge, and any zeros that Rescale appends.")]
internal static class DecimalArithmetic
{
    public static DecimalObject Add(DecimalContext context, DecimalObject left, DecimalObject right)
    {
        if (SmallDecimals.Add(left, right, subtracts: false) is { } exact)
            return context.Finish(exact);
        if (FindSpecial(context, left, right) is { } special)
            return special;
        if (!left.IsFinite || !right.IsFinite)
        {
            return !left.IsFinite && !right.IsFinite && left.IsNegative != right.IsNegative ? context.Invalid()
                : left.IsFinite ? right
                : left;
        }
        long exponent = Math.Min(left.Exponent, right.Exponent);
        if (left.IsZero && right.IsZero)
        {
            bool isNegative =
                left.IsNegative && right.IsNegative
                || left.IsNegative != right.IsNegative && context.Rounding == DecimalRounding.Floor;
            return context.Finish(new DecimalObject(isNegative, 0, exponent));
        }
        if (left.IsZero || right.IsZero)
        {
            // A zero contributes its exponent, as far as the precision allows.
            DecimalObject other = left.IsZero ? right : left;
            long lowest = Math.Max(exponent, other.Adjusted - context.Precision);
            if (lowest >= other.Exponent)
                return context.Finish(other);
            BigInteger padded = other.Digits * PowersOfTen.Of(context.Meter, other.Exponent - lowest);
            return context.Finish(new DecimalObject(other.IsNegative, padded, lowest));
        }
        (DecimalObject high, DecimalObject low) = left.Exponent > right.Exponent ? (left, right) : (right, left);
        // An operand far below the last digit affects only the rounding.
        long limit =
            high.Adjusted
            - context.Precision
            - 2
            - Math.Max(0, PowersOfTen.CountDigits(high.Digits) - context.Precision);
        if (low.Adjusted < limit)
            low = new DecimalObject(low.IsNegative, 1, limit - 1);
        BigInteger digits =
            high.Digits * PowersOfTen.Of(context.Meter, high.Exponent - Math.Min(high.Exponent, low.Exponent));
        BigInteger others = low.Digits * PowersOfTen.Of(Math.Max(0, low.Exponent - high.Exponent));
        BigInteger sum = (high.IsNegative ? -digits : digits) + (low.IsNegative ? -others : others);
        bool isBelow = sum.IsZero ? context.Rounding == DecimalRounding.Floor : sum.Sign < 0;
        return context.Finish(new DecimalObject(isBelow, BigInteger.Abs(sum), Math.Min(high.Exponent, low.Exponent)));
    }

    public static DecimalObject Subtract(DecimalContext context, DecimalObject left, DecimalObject right) =>
        SmallDecimals.Add(left, right, subtracts: true) is { } exact
            ? context.Finish(exact)
            : Add(context, left, right.IsNan ? right : right.WithSign(!right.IsNegative));

    public static DecimalObject Multiply(DecimalContext context, DecimalObject left, DecimalObject right)
    {
        if (SmallDecimals.Multiply(left, right) is { } exact)
            return context.Finish(exact);
        if (FindSpecial(context, left, right) is { } special)
            return special;
        bool isNegative = left.IsNegative != right.IsNegative;
        if (!left.IsFinite || !right.IsFinite)
            return left.IsZero || right.IsZero ? context.Invalid() : DecimalObject.Infinity(isNegative);
        return context.Finish(ExactProduct(context.Meter, left, right));
    }

    /// <summary>Multiplies finite numbers without rounding.</summary>
    public static DecimalObject ExactProduct(Meter meter, DecimalObject left, DecimalObject right)
    {
        BigInteger digits = IntegerArithmetic.Multiply(meter, left.Digits, right.Digits);
        return new DecimalObject(left.IsNegative != right.IsNegative, digits, left.Exponent + right.Exponent);
    }

    public static DecimalObject Divide(DecimalContext context, DecimalObject left, DecimalObject right)
    {
        if (SmallDecimals.Divide(left, right) is { } exact)
            return context.Finish(exact);
        if (FindSpecial(context, left, right) is { } special)
            return special;
        bool isNegative = left.IsNegative != right.IsNegative;
        if (!left.IsFinite)
            return !right.IsFinite ? context.Invalid() : DecimalObject.Infinity(isNegative);
        if (!right.IsFinite)
            return context.Finish(new DecimalObject(isNegative, 0, context.Emin - context.Precision + 1));
        if (right.IsZero)
        {
            if (left.IsZero)
                return context.Invalid("DivisionUndefined");
            context.Signal("DivisionByZero");
            return DecimalObject.Infinity(isNegative);
        }
        long ideal = left.Exponent - right.Exponent;
        if (left.IsZero)
            return context.Finish(new DecimalObject(isNegative, 0, ideal));
        long shift =
            PowersOfTen.CountDigits(right.Digits) - PowersOfTen.CountDigits(left.Digits) + context.Precision + 1;
        PowersOfTen.Charge(context.Meter, context.Precision);
        BigInteger above = shift > 0 ? left.Digits * PowersOfTen.Of(shift) : left.Digits;
        BigInteger below = shift < 0 ? right.Digits * PowersOfTen.Of(-shift) : right.Digits;
        (BigInteger quotient, BigInteger rest) = IntegerArithmetic.Divide(context.Meter, above, below);
        long exponent = ideal - shift;
        if (!rest.IsZero)
        {
            // The extra digit is a sticky digit for everything that follows.
            if (quotient % 5 == 0)
                quotient++;
        }
        else
            (quotient, exponent) = Strip(quotient, exponent, ideal);
        return context.Finish(new DecimalObject(isNegative, quotient, exponent));
    }

    /// <summary>Removes trailing zeros while the exponent stays below a limit.</summary>
    public static (BigInteger Digits, long Exponent) Strip(BigInteger digits, long exponent, long max)
    {
        // Each trailing zero is also a factor of two. Removing a million zeros one at a time would take minutes.
        long left = digits.IsZero
            ? 0
            : (long)Int128.Min((long)BigInteger.TrailingZeroCount(digits), (Int128)max - exponent);
        for (long step = left; step > 0; step = Math.Min((step + 1) / 2, left))
        {
            BigInteger shorter = BigInteger.DivRem(digits, PowersOfTen.Of(step), out BigInteger rest);
            if (rest.IsZero)
            {
                digits = shorter;
                exponent = exponent + step;
                left = left - step;
            }
            else
                left = step - 1;
        }
        return (digits, exponent);
    }

    /// <summary>Returns the integer quotient and the remainder, which has the sign of the dividend.</summary>
    public static (DecimalObject Quotient, DecimalObject Remainder) IntegerDivide(
        DecimalContext context,
        DecimalObject left,
        DecimalObject right,
        bool wantsQuotient = true,
        bool wantsRest = true
    )
    {
        if (FindSpecial(context, left, right) is { } special)
            return Both(special);
        bool isNegative = left.IsNegative != right.IsNegative;
        if (!left.IsFinite)
        {
            DecimalObject quotient =
                !right.IsFinite || !wantsQuotient ? context.Invalid() : DecimalObject.Infinity(isNegative);
            return (quotient, wantsRest ? context.Invalid() : quotient);
        }
        if (right.IsZero)
        {
            if (left.IsZero || !wantsQuotient)
                return Both(context.Invalid(left.IsZero ? "DivisionUndefined" : "InvalidOperation"));
            DecimalObject none = wantsRest ? context.Invalid() : left;
            context.Signal("DivisionByZero");
            return (DecimalObject.Infinity(isNegative), none);
        }
        if (!right.IsFinite)
            return (new DecimalObject(isNegative, 0, 0), context.Finish(left));
        long exponent = Math.Min(left.Exponent, right.Exponent);
        if (!left.IsZero && left.Adjusted - right.Adjusted > context.Precision)
            return Both(context.Invalid("DivisionImpossible"));
        if (left.IsZero || left.Adjusted < right.Adjusted - 1)
            return (new DecimalObject(isNegative, 0, 0), context.Finish(Rescale(left, exponent, context.Rounding)));
        PowersOfTen.Charge(context.Meter, Math.Abs(left.Exponent - right.Exponent));
        (BigInteger whole, BigInteger rest) = IntegerArithmetic.Divide(
            context.Meter,
            left.Digits * PowersOfTen.Of(left.Exponent - exponent),
            right.Digits * PowersOfTen.Of(right.Exponent - exponent)
        );
        if (PowersOfTen.CountDigits(whole) > context.Precision)
            return Both(context.Invalid("DivisionImpossible"));
        var remainder = new DecimalObject(left.IsNegative, rest, exponent);
        return (new DecimalObject(isNegative, whole, 0), context.Finish(remainder));

        static (DecimalObject, DecimalObject) Both(DecimalObject result) => (result, result);
    }

    /// <summary>Changes a number's exponent by rounding or by padding with zeros.</summary>
    public static DecimalObject Rescale(DecimalObject number, long exponent, DecimalRounding rounding)
    {
        if (SmallDecimals.Rescale(number, exponent, rounding) is { } fast)
            return fast;
        if (number.IsZero)
            return new DecimalObject(number.IsNegative, 0, exponent);
        BigInteger digits =
            exponent <= number.Exponent
                ? number.Digits * PowersOfTen.Of(number.Exponent - exponent)
                : DecimalContext.Round(number.Digits, exponent - number.Exponent, number.IsNegative, rounding, out _);
        return new DecimalObject(number.IsNegative, digits, exponent);
    }

    public static DecimalObject Quantize(
        DecimalContext context,
        DecimalObject number,
        DecimalObject pattern,
        DecimalRounding rounding
    )
    {
        if (FindSpecial(context, number, pattern) is { } special)
            return special;
        if (!number.IsFinite || !pattern.IsFinite)
            return number.IsFinite == pattern.IsFinite ? number : context.Invalid();
        long exponent = pattern.Exponent;
        if (exponent > context.Emax || exponent < context.Emin - context.Precision + 1)
            return context.Invalid();
        if (!number.IsZero && number.Adjusted - exponent + 1 > context.Precision)
            return context.Invalid();
        if (!number.IsZero)
            PowersOfTen.Charge(context.Meter, number.Exponent - exponent);
        DecimalObject result = Rescale(number, exponent, rounding);
        return result.DigitCount > context.Precision || result.Adjusted > context.Emax
            ? context.Invalid()
            : Signaled(context, number, result);
    }

    /// <summary>Signals any loss of digits from <see cref="Rescale"/> and returns its result.</summary>
    public static DecimalObject Signaled(DecimalContext context, DecimalObject number, DecimalObject result)
    {
        if (result.Exponent > number.Exponent && !number.IsZero)
            context.SignalRounding(isExact: DecimalObject.Compare(number, result) == 0);
        return result;
    }

    /// <summary>Returns the result if an operand is NaN; otherwise null.</summary>
    public static DecimalObject? FindSpecial(DecimalContext context, params ReadOnlySpan<DecimalObject> numbers)
    {
        foreach (DecimalObject number in numbers)
            if (number.Kind == DecimalKind.SignalingNan)
                return context.Invalid();
        foreach (DecimalObject number in numbers)
            if (number.IsNan)
                return number;
        return null;
    }
}
