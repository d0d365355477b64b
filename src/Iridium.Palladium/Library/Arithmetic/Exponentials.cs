namespace Iridium.Palladium.Library.Arithmetic;

/// <summary><c>exp</c>, <c>log</c>, <c>pow</c> and related functions, correctly rounded on every machine.</summary>
internal static class Exponentials
{
    /// <summary>Arguments are halved this many times, so that the series needs few terms.</summary>
    private const int Halvings = 6;

    /// <summary>Enough only for an argument that has been halved <c>Halvings</c> times.</summary>
    private const int Terms = 11;

    private static readonly DoubleDouble Ln10 = new(2.302585092994046, -2.1707562233822494e-16);

    /// <summary><c>1 / n!</c></summary>
    private static readonly DoubleDouble[] Inverses = DoubleDouble.InverseFactorials(Terms);

    public static DoubleDouble Ln2 => new(0.6931471805599453, 2.3190468138462996e-17);

    public static double Exp(double number)
    {
        if (TryEstimateExp(number, Estimates.Error, out double estimate))
            return estimate;
        if (double.IsNaN(number))
            return number;
        if (number > 710)
            return double.PositiveInfinity;
        if (number < -746)
            return 0;
        return Round(Exp(number, out int power), power);
    }

    /// <summary><c>exp(number) - 1</c> without losing digits near 0.</summary>
    public static double Expm1(double number)
    {
        if (double.IsNaN(number) || DoubleDouble.IsTiny(number) || number > 710)
            return number > 710 ? double.PositiveInfinity : number;
        if (number < -60)
            return -1;
        if (Math.Abs(number) < 0.5)
            return Small(number).High;
        DoubleDouble result = Exp(number, out int power);
        if (power > 1000)
            return Round(result, power);
        return (result.Scale(Math.ScaleB(1, power)) - 1).High;
    }

    public static double Log(double number) => Logarithm(number, 1);

    public static double Log2(double number) => Logarithm(number, Ln2);

    public static double Log10(double number) => Logarithm(number, Ln10);

    /// <summary><c>log(1 + number)</c> without losing digits near 0.</summary>
    public static double Log1p(double number)
    {
        if (!(number > -1) || double.IsInfinity(number))
            return Log(1 + number);
        if (Math.Abs(number) < 1e-3)
            return DoubleDouble.IsTiny(number) ? number : NearOne(number).High;
        return LogExact(DoubleDouble.Sum(1, number)).High;
    }

    public static DoubleDouble LogExact(DoubleDouble number) => LogExact(number.High) + number.Low / number.High;

    /// <summary>Like C's <c>pow</c>, including its special cases.</summary>
    public static double Pow(double number, double exponent)
    {
        if (exponent == 0 || number == 1)
            return 1;
        if (exponent == 1)
            return number;
        if (exponent == 2)
            return number * number;
        if (!double.IsFinite(number) || !double.IsFinite(exponent) || number == 0)
            return Math.Pow(number, exponent);
        bool isInteger = exponent == Math.Floor(exponent);
        if (number < 0 && !isInteger)
            return double.NaN;
        if (exponent == 0.5)
            return Math.Sqrt(number);
        bool isNegative = number < 0 && Math.Abs(exponent) < 9007199254740992 && (long)exponent % 2 != 0;
        if (double.IsNormal(number) && exponent is not (3 or 4))
        {
            DoubleDouble product = Estimates.Log(Math.Abs(number)) * exponent;
            if (TryEstimateExp(product, Estimates.Error * (1 + Math.Abs(product.High)), out double estimate))
                return isNegative ? -estimate : estimate;
        }
        // Only multiplication gets a result exactly that is halfway between two floats.
        if (isInteger && exponent > 0 && exponent * (Math.Abs(Math.ILogB(number)) + 1) < 900)
            return Multiply(number, (int)exponent);
        // Beyond this exponent, only a base of 1 gives a finite nonzero result, and the product would overflow.
        DoubleDouble logarithm = LogExact(Math.Abs(number)) * Math.Clamp(exponent, -1e30, 1e30);
        double result =
            logarithm.High > 710 ? double.PositiveInfinity
            : logarithm.High < -746 ? 0
            : Round(Exp(logarithm, out int power), power);
        return isNegative ? -result : result;
    }

    /// <summary>Computes a power by repeated squaring, for results far from overflow and underflow.</summary>
    private static double Multiply(double number, int exponent)
    {
        DoubleDouble result = number;
        for (int bit = int.Log2(exponent) - 1; bit >= 0; bit--)
            result = (exponent >> bit & 1) == 0 ? result * result : result * result * number;
        return result.High;
    }

    public static double Sinh(double number)
    {
        if (!double.IsFinite(number) || DoubleDouble.IsTiny(number))
            return number;
        double size = Math.Abs(number);
        if (size > 711)
            return number > 0 ? double.PositiveInfinity : double.NegativeInfinity;
        if (size > 700)
            return Math.CopySign(Round(Exp(size, out int large), large - 1), number);
        DoubleDouble growth = size < 0.5 ? Small(size) : Exp(size, out int power) * Power(power) - 1;
        return Math.CopySign((growth + growth / (growth + 1)).High / 2, number);
    }

    public static double Cosh(double number)
    {
        if (DoubleDouble.IsTiny(number))
            return 1;
        number = Math.Abs(number);
        if (!(number <= 711))
            return double.IsNaN(number) ? number : double.PositiveInfinity;
        DoubleDouble result = Exp(number, out int power);
        if (number > 700)
            return Round(result, power - 1);
        result *= Power(power);
        return (result + (DoubleDouble)1 / result).High / 2;
    }

    public static double Tanh(double number)
    {
        if (double.IsNaN(number) || DoubleDouble.IsTiny(number))
            return number;
        double size = Math.Abs(number);
        if (size > 22)
            return Math.Sign(number);
        if (size > 0.125)
        {
            DoubleDouble exponential = Estimates.Exp(2 * size, out double scale).Scale(scale);
            if (Estimates.TryRound((exponential - 1) / (exponential + 1), Estimates.Error, out double estimate))
                return Math.CopySign(estimate, number);
        }
        DoubleDouble growth = size < 0.25 ? Small(2 * size) : Exp(2 * size, out int power) * Power(power) - 1;
        return Math.CopySign((growth / (growth + 2)).High, number);
    }

    /// <summary>The natural logarithm of a positive finite number.</summary>
    public static DoubleDouble LogExact(double number)
    {
        int power = Math.ILogB(number);
        double part = Math.ScaleB(number, -power);
        if (part > 1.4142135623730951)
        {
            part /= 2;
            power++;
        }
        DoubleDouble result;
        if (Math.Abs(part - 1) < 1e-3)
            result = NearOne(part - 1);
        else
        {
            // One Newton step doubles the precision of the C library's result.
            double guess = Math.Log(part);
            DoubleDouble rest = Exp(-guess, out int small) * Power(small) * part - 1;
            result = guess + (rest - rest * rest.Scale(0.5));
        }
        return power == 0 ? result : Ln2 * power + result;
    }

    private static bool TryEstimateExp(DoubleDouble number, double relativeError, out double result)
    {
        result = 0;
        if (!(Math.Abs(number.High) < Estimates.MaxExponent))
            return false;
        bool isDecided = Estimates.TryRound(Estimates.Exp(number, out double scale), 2 * relativeError, out result);
        result *= scale;
        return isDecided;
    }

    private static double Logarithm(double number, DoubleDouble divisor)
    {
        if (!(number > 0) || double.IsInfinity(number))
            return number == 0 ? double.NegativeInfinity
                : number < 0 ? double.NaN
                : number;
        if (double.IsNormal(number))
        {
            DoubleDouble estimate = divisor.High == 1 ? Estimates.Log(number) : Estimates.Log(number) / divisor;
            if (Estimates.TryRound(estimate, Math.Abs(estimate.High) * Estimates.Error, out double rounded))
                return rounded;
        }
        DoubleDouble result = LogExact(number);
        return divisor.High == 1 ? result.High : (result / divisor).High;
    }

    /// <summary>Computes <c>log(1 + rest)</c> for a small argument, using the atanh series.</summary>
    private static DoubleDouble NearOne(double rest)
    {
        DoubleDouble part = (DoubleDouble)rest / DoubleDouble.Sum(2, rest);
        DoubleDouble square = part * part;
        DoubleDouble sum = 0;
        for (int term = 11; term >= 1; term -= 2)
            sum = sum * square + (DoubleDouble)2 / term;
        return sum * part;
    }

    /// <param name="number">An argument of moderate size.</param>
    /// <param name="power">The power of two to multiply the result by.</param>
    private static DoubleDouble Exp(DoubleDouble number, out int power)
    {
        power = (int)Math.Round(number.High / Ln2.High);
        return Small(number - Ln2 * power) + 1;
    }

    /// <summary><c>exp(number) - 1</c> for a number below 1.</summary>
    public static DoubleDouble Small(DoubleDouble number)
    {
        DoubleDouble part = number.Scale(1.0 / (1 << Halvings));
        DoubleDouble sum = Inverses[Terms];
        for (int term = Terms - 1; term >= 1; term--)
            sum = sum * part + Inverses[term];
        sum *= part;
        for (int step = 0; step < Halvings; step++)
            sum = sum * sum + sum.Scale(2);
        return sum;
    }

    private static DoubleDouble Power(int power) => Math.ScaleB(1, power);

    private static double Round(DoubleDouble number, int power) => Math.ScaleB(number.High, power);
}
