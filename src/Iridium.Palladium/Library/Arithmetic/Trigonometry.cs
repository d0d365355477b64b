using System.Numerics;
using Iridium.Vm.Values;

namespace Iridium.Palladium.Library.Arithmetic;

/// <summary><c>sin</c>, <c>atan2</c> and related functions, correctly rounded on every machine.</summary>
internal static class Trigonometry
{
    /// <summary>The highest power of the sine series, so it must be odd. The cosine ends one lower.</summary>
    private const int Terms = 27;

    /// <summary>The fractional bits of the fixed-point pi/2, enough to reduce the largest float.</summary>
    private const int QuarterBits = 1300;

    /// <summary>pi/2 as the sum of three floats.</summary>
    private static readonly double[] Quarter = [1.5707963267948966, 6.123233995736766e-17, -1.4973849048591698e-33];

    private static readonly DoubleDouble[] Inverses = DoubleDouble.InverseFactorials(Terms);
    private static readonly Lazy<BigInteger> ExactQuarter = new(FindQuarter);

    public static DoubleDouble Pi => new(Math.PI, 1.2246467991473532e-16);

    public static double Sin(double number)
    {
        if (DoubleDouble.IsTiny(number))
            return number;
        if (TryEstimateSine(number, 0, out double estimate))
            return estimate;
        return double.IsFinite(number) ? ExactSine(number, rightAngles: 0) : double.NaN;
    }

    public static double Cos(double number)
    {
        if (TryEstimateSine(number, 1, out double estimate))
            return estimate;
        return double.IsFinite(number) ? ExactSine(number, rightAngles: 1) : double.NaN;
    }

    private static double ExactSine(double angle, int rightAngles)
    {
        int turn = Reduce(angle, out DoubleDouble rest) + rightAngles;
        DoubleDouble result = (turn & 1) == 0 ? Sine(rest) : Cosine(rest);
        return (turn & 2) == 0 ? result.High : -result.High;
    }

    public static double Tan(double number)
    {
        if (DoubleDouble.IsTiny(number))
            return number;
        if (!double.IsFinite(number))
            return double.NaN;
        int turn = Reduce(number, out DoubleDouble rest);
        DoubleDouble sine = Sine(rest);
        DoubleDouble cosine = Cosine(rest);
        return (turn & 1) == 0 ? (sine / cosine).High : -(cosine / sine).High;
    }

    public static double Asin(double number) =>
        DoubleDouble.IsTiny(number) ? number
        : Math.Abs(number) <= 1 ? Angle(number, Complement(number))
        : double.NaN;

    public static double Acos(double number) => Math.Abs(number) <= 1 ? Angle(Complement(number), number) : double.NaN;

    public static double Atan(double number) =>
        DoubleDouble.IsTiny(number) || double.IsNaN(number) ? number
        : double.IsInfinity(number) ? Math.CopySign(Quarter[0], number)
        : Angle(number, 1);

    public static double Atan2(double y, double x)
    {
        bool areFinite = double.IsFinite(x) && double.IsFinite(y);
        if (x == 0 || y == 0 || !areFinite)
            return Math.Atan2(y, x);
        int power = Math.Max(Math.ILogB(x), Math.ILogB(y));
        (double nearX, double nearY) = (Math.ScaleB(x, -power), Math.ScaleB(y, -power));
        // One of them is too small to matter, or to be multiplied exactly.
        if (Math.Abs(nearX) < 1e-150 || Math.Abs(nearY) < 1e-150)
            return Math.Atan2(y, x);
        return nearX > 0 && DoubleDouble.IsTiny(nearY) ? nearY / nearX : Angle(nearY, nearX);
    }

    /// <summary><c>sqrt(1 - number * number)</c></summary>
    private static DoubleDouble Complement(double number) =>
        DoubleDouble.Sqrt(DoubleDouble.Sum(1, -number) * DoubleDouble.Sum(1, number));

    /// <summary>
    /// Returns the angle of a point. One Newton step doubles the precision of the C library's result.
    /// </summary>
    private static double Angle(DoubleDouble y, DoubleDouble x)
    {
        double guess = Math.Atan2(y.High, x.High);
        if (TryEstimateAngle(y, x, guess, out double estimate))
            return estimate;
        int turn = Reduce(guess, out DoubleDouble rest);
        DoubleDouble sine = Sine(rest);
        DoubleDouble cosine = Cosine(rest);
        for (; turn > 0; turn--)
            (sine, cosine) = (cosine, -sine);
        return (guess + (y * cosine - x * sine) / (x * cosine + y * sine)).High;
    }

    private static bool TryEstimateSine(double angle, int rightAngles, out double result)
    {
        result = 0;
        return Math.Abs(angle) < Estimates.MaxAngle
            && Estimates.Sine(angle, rightAngles) is var sine
            && Estimates.TryRound(sine, Estimates.SineError(sine), out result);
    }

    private static bool TryEstimateAngle(DoubleDouble y, DoubleDouble x, double guess, out double result)
    {
        (DoubleDouble sine, DoubleDouble cosine) = (Estimates.Sine(guess, 0), Estimates.Sine(guess, 1));
        double correction = (y * cosine - x * sine).High / (x.High * cosine.High + y.High * sine.High);
        return Estimates.TryRound(new DoubleDouble(guess, correction), 2 * Estimates.SineError(sine), out result);
    }

    /// <summary>Subtracts multiples of pi/2 until the magnitude is below pi/4.</summary>
    /// <returns>The number of multiples, modulo 4.</returns>
    private static int Reduce(double number, out DoubleDouble rest)
    {
        double quarters = Math.Round(number / Quarter[0]);
        if (Math.Abs(quarters) > 1e9)
            return ReduceExactly(number, out rest);
        rest = number - DoubleDouble.Product(quarters, Quarter[0]);
        rest -= DoubleDouble.Product(quarters, Quarter[1]);
        rest -= DoubleDouble.Product(quarters, Quarter[2]);
        return (int)((long)quarters & 3);
    }

    [Bounded("The numbers have at most 2,400 bits.")]
    private static int ReduceExactly(double number, out DoubleDouble rest)
    {
        long bits = BitConverter.DoubleToInt64Bits(number);
        int exponent = (int)(bits >> 52 & 0x7FF) - 1075;
        BigInteger size = (bits & ((1L << 52) - 1) | 1L << 52) * BigInteger.Pow(2, exponent + QuarterBits);
        BigInteger quarter = ExactQuarter.Value;
        BigInteger quarters = BigInteger.DivRem(size + (quarter >> 1), quarter, out BigInteger left);
        rest = DoubleDouble.FromFixed(left - (quarter >> 1), QuarterBits);
        int turn = (int)(quarters & 3);
        if (number > 0)
            return turn;
        rest = -rest;
        return -turn & 3;
    }

    public static DoubleDouble Sine(DoubleDouble number) => Series(number, Terms) * number;

    public static DoubleDouble Cosine(DoubleDouble number) => Series(number, Terms - 1);

    /// <summary>The Taylor series of the cosine, or for an odd last term that of <c>sin(x) / x</c>.</summary>
    private static DoubleDouble Series(DoubleDouble number, int lastTerm)
    {
        DoubleDouble square = number * number;
        DoubleDouble sum = Inverses[lastTerm];
        for (int term = lastTerm - 2; term >= 0; term -= 2)
            sum = Inverses[term] - sum * square;
        return sum;
    }

    /// <summary>Machin's formula: <c>pi/4 = 4 * atan(1/5) - atan(1/239)</c>.</summary>
    [Bounded("It computes a constant once.")]
    private static BigInteger FindQuarter()
    {
        BigInteger one = BigInteger.One << (QuarterBits + 32);
        return (4 * InverseTangent(one, 5) - InverseTangent(one, 239)) >> 31;
    }

    [Bounded("It computes a constant once.")]
    private static BigInteger InverseTangent(BigInteger one, int inverse)
    {
        BigInteger power = one / inverse;
        BigInteger sum = power;
        for (int term = 3; !power.IsZero; term += 2)
        {
            power /= -(inverse * inverse);
            sum += power / term;
        }
        return sum;
    }
}
