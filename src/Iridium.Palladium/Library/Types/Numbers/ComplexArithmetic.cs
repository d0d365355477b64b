using System.Numerics;
using Iridium.Palladium.Library.Arithmetic;
using Iridium.Vm.Values;

namespace Iridium.Palladium.Library;

/// <summary>Complex numbers, with the roundings and errors of CPython.</summary>
internal static class ComplexArithmetic
{
    public static Complex Multiply(Complex left, Complex right) =>
        new(
            left.Real * right.Real - left.Imaginary * right.Imaginary,
            left.Real * right.Imaginary + left.Imaginary * right.Real
        );

    /// <summary>Divides by the larger part of the divisor first, so that nothing overflows in between.</summary>
    public static Complex Divide(Complex left, Complex right)
    {
        double a = left.Real;
        double b = left.Imaginary;
        double c = right.Real;
        double d = right.Imaginary;
        if (c == 0 && d == 0)
            throw new ProgramError(ErrorKind.ZeroDivisionError, "complex division by zero");
        if (Math.Abs(c) >= Math.Abs(d))
        {
            double ratio = d / c;
            double whole = c + d * ratio;
            return new Complex((a + b * ratio) / whole, (b - a * ratio) / whole);
        }
        else
        {
            double ratio = c / d;
            double whole = c * ratio + d;
            return Math.Abs(d) >= Math.Abs(c)
                ? new Complex((a * ratio + b) / whole, (b * ratio - a) / whole)
                : new Complex(double.NaN, double.NaN);
        }
    }

    public static double Abs(Complex value) =>
        Modules.Mathematics.Sums.Length([Math.Abs(value.Real), Math.Abs(value.Imaginary)]);

    public static Complex Power(Complex value, Complex exponent) =>
        Raise(value, exponent) is var power && Complex.IsInfinity(power)
            ? throw ProgramErrors.Overflow("complex exponentiation")
            : power;

    private static Complex Raise(Complex value, Complex exponent)
    {
        if (exponent == Complex.Zero)
            return Complex.One;
        if (value == Complex.Zero)
        {
            if (exponent.Imaginary != 0 || exponent.Real < 0)
                throw new ProgramError(ErrorKind.ZeroDivisionError, "0.0 to a negative or complex power");
            return Complex.Zero;
        }
        if (exponent.Imaginary == 0 && exponent.Real == Math.Floor(exponent.Real) && Math.Abs(exponent.Real) <= 100)
            return Power(value, (int)exponent.Real);
        double size = Abs(value);
        double angle = Trigonometry.Atan2(value.Imaginary, value.Real);
        double length = Exponentials.Pow(size, exponent.Real);
        double phase = angle * exponent.Real;
        if (exponent.Imaginary != 0)
        {
            length *= Exponentials.Exp(-angle * exponent.Imaginary);
            phase += exponent.Imaginary * Exponentials.Log(size);
        }
        return new Complex(length * Trigonometry.Cos(phase), length * Trigonometry.Sin(phase));
    }

    /// <summary>By repeated squaring.</summary>
    private static Complex Power(Complex value, int exponent)
    {
        Complex result = Complex.One;
        Complex square = value;
        for (int bits = Math.Abs(exponent); bits > 0; bits >>= 1)
        {
            if ((bits & 1) != 0)
                result = Multiply(result, square);
            square = Multiply(square, square);
        }
        return exponent < 0 ? Divide(Complex.One, result) : result;
    }
}
