namespace Iridium.Palladium.Library.Arithmetic;

/// <summary>The gamma and error functions.</summary>
internal static class SpecialFunctions
{
    /// <summary>The threshold from which Stirling's series reaches full precision.</summary>
    private const double Large = 24;

    private static readonly DoubleDouble Pi = Trigonometry.Pi;

    /// <summary><c>log(2 * pi) / 2</c></summary>
    private static readonly DoubleDouble HalfLogTau = new(0.9189385332046728, -3.8782941580672414e-17);

    private static readonly DoubleDouble TwoOverRootPi = (DoubleDouble)2 / DoubleDouble.Sqrt(Pi);

    /// <summary>The Stirling coefficients <c>B(n) / (n * (n - 1))</c>.</summary>
    private static readonly DoubleDouble[] Stirling =
    [
        (DoubleDouble)1 / 12,
        (DoubleDouble)(-1) / 360,
        (DoubleDouble)1 / 1260,
        (DoubleDouble)(-1) / 1680,
        (DoubleDouble)1 / 1188,
        (DoubleDouble)(-691) / 360360,
        (DoubleDouble)1 / 156,
        (DoubleDouble)(-3617) / 122400,
        (DoubleDouble)43867 / 244188,
        (DoubleDouble)(-174611) / 125400,
    ];

    /// <summary>NaN at 0 and the negative integers.</summary>
    public static double Gamma(double number)
    {
        if (double.IsNaN(number) || number == double.PositiveInfinity)
            return number;
        if (number <= 0 && number == Math.Floor(number))
            return double.NaN;
        if (number > 171.7)
            return double.PositiveInfinity;
        if (number < -184)
            return Math.Floor(number) % 2 == 0 ? 0.0 : -0.0;
        if (number == Math.Floor(number))
        {
            DoubleDouble product = 1;
            for (double factor = 2; factor < number; factor++)
                product *= factor;
            return product.High;
        }
        if (number >= 0.5)
            return Exp(LogGamma(number));
        DoubleDouble other = SineOfPi(number) * Exp(LogGamma(DoubleDouble.Sum(1, -number)));
        return (Pi / other).High;
    }

    /// <summary>Returns the logarithm of the absolute value of the gamma function.</summary>
    public static double Lgamma(double number)
    {
        if (!double.IsFinite(number))
            return double.IsNaN(number) ? number : double.PositiveInfinity;
        if (number == 1 || number == 2)
            return 0;
        if (number <= 0 && number == Math.Floor(number))
            return double.PositiveInfinity;
        if (Math.Abs(number) < 1e-20)
            return -Exponentials.Log(Math.Abs(number));
        if (number > 2.5599833278516383e305)
            return double.PositiveInfinity;
        if (number >= 0.5)
            return LogGamma(number).High;
        DoubleDouble sine = Exponentials.LogExact(Math.Abs(SineOfPi(number)));
        return (Exponentials.LogExact(Pi.High) - sine - LogGamma(DoubleDouble.Sum(1, -number))).High;
    }

    public static double Erf(double number)
    {
        if (double.IsNaN(number) || number == 0)
            return number;
        double size = Math.Abs(number);
        double result =
            size < 3 ? ErrorSeries(size).High
            : size > 6 ? 1
            : 1 - Tail(size);
        return number > 0 ? result : -result;
    }

    /// <summary><c>1 - erf(number)</c> without losing digits.</summary>
    public static double Erfc(double number)
    {
        if (double.IsNaN(number))
            return number;
        if (number < 0)
            return 1 + Erf(-number);
        return number < 3 ? (1 - ErrorSeries(number)).High
            : number > 28 ? 0
            : Tail(number);
    }

    private static double Exp(DoubleDouble number)
    {
        double high = Exponentials.Exp(number.High);
        return high + high * number.Low;
    }

    private static DoubleDouble LogGamma(DoubleDouble number)
    {
        DoubleDouble product = 1;
        for (; number.High < Large; number += 1)
            product *= number;
        DoubleDouble inverse = (DoubleDouble)1 / number;
        DoubleDouble square = inverse * inverse;
        DoubleDouble sum = 0;
        for (int term = Stirling.Length - 1; term >= 0; term--)
            sum = sum * square + Stirling[term];
        DoubleDouble result = (number - 0.5) * Exponentials.LogExact(number) - number + HalfLogTau + sum * inverse;
        return product.High == 1 ? result : result - Exponentials.LogExact(product);
    }

    private static double SineOfPi(double number)
    {
        double rest = number - 2 * Math.Round(number / 2);
        return Math.Abs(rest) <= 0.5
            ? Trigonometry.Sin((Pi * rest).High)
            : Math.CopySign(Trigonometry.Sin((Pi * (1 - Math.Abs(rest))).High), rest);
    }

    private static DoubleDouble ErrorSeries(double number)
    {
        DoubleDouble square = -DoubleDouble.Product(number, number);
        DoubleDouble power = number;
        DoubleDouble sum = number;
        for (int term = 1; Math.Abs(power.High) > 1e-34; term++)
        {
            power = power * square / term;
            sum += power / (2 * term + 1);
        }
        return sum * TwoOverRootPi;
    }

    /// <summary>The complement of the error function for larger numbers, as a continued fraction.</summary>
    private static double Tail(double number)
    {
        double fraction = 0;
        for (int term = 120; term >= 1; term--)
            fraction = term / 2.0 / (number + fraction);
        return Exp(-DoubleDouble.Product(number, number)) / (number + fraction) * TwoOverRootPi.High / 2;
    }
}
