using System.Numerics;
using Iridium.Palladium.Library.Arithmetic;
using Iridium.Vm.Values;

namespace Iridium.Palladium.Library;

/// <summary>Float operations where Python differs from C#.</summary>
internal static class FloatArithmetic
{
    /// <summary>
    /// Floor division, with a remainder that has the sign of the divisor. The divisor must not be zero.
    /// </summary>
    public static (double Quotient, double Remainder) DivMod(double left, double right)
    {
        double rest = left % right;
        double quotient = (left - rest) / right;
        if (rest == 0)
            rest = Math.CopySign(0, right);
        else if (right < 0 != rest < 0)
        {
            rest += right;
            quotient--;
        }
        if (quotient == 0)
            return (Math.CopySign(0, left / right), rest);
        double floor = Math.Floor(quotient);
        return (quotient - floor > 0.5 ? floor + 1 : floor, rest);
    }

    /// <summary>Returns a float as a fraction in lowest terms.</summary>
    [Bounded("The terms of a float have at most 1,075 bits.")]
    public static (BigInteger Above, BigInteger Below) Ratio(double number)
    {
        if (double.IsNaN(number))
            throw ProgramErrors.Value("cannot convert NaN to integer ratio");
        if (double.IsInfinity(number))
            throw ProgramErrors.Overflow("cannot convert Infinity to integer ratio");
        if (number == 0)
            return (0, 1);
        int power = Math.ILogB(number) - 52;
        var mantissa = (long)Math.ScaleB(number, -power);
        int zeros = BitOperations.TrailingZeroCount(mantissa);
        BigInteger digits = mantissa >> zeros;
        power += zeros;
        return power >= 0 ? (digits << power, 1) : (digits, BigInteger.One << -power);
    }

    /// <returns>A float, or a complex number for a fractional power of a negative number.</returns>
    public static Value Power(double value, double exponent)
    {
        if (value == 0 && exponent < 0 && double.IsFinite(exponent))
            throw new ProgramError(ErrorKind.ZeroDivisionError, "0.0 cannot be raised to a negative power");
        bool isFractional = double.IsFinite(exponent) && exponent != Math.Floor(exponent);
        if (value < 0 && double.IsFinite(value) && isFractional)
            return new ComplexObject(ComplexArithmetic.Power(value, exponent));
        double result = Exponentials.Pow(value, exponent);
        if (double.IsInfinity(result) && double.IsFinite(value) && double.IsFinite(exponent))
            throw new ProgramError(
                new ExceptionObject(Classes.Of(ErrorKind.OverflowError), 34, "Numerical result out of range")
            );
        return result;
    }
}
