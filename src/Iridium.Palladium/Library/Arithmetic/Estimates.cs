using Iridium.Vm.Values;

namespace Iridium.Palladium.Library.Arithmetic;

/// <summary>
/// Table-driven estimates of elementary functions with about 65 correct bits. That decides the correctly rounded result
/// of all but one call in several hundred, in a tenth of the time that the full series in <see cref="Exponentials"/>
/// and <see cref="Trigonometry"/> take.
/// </summary>
internal static class Estimates
{
    /// <summary>
    /// A bound on the relative error of <see cref="Exp"/> and <see cref="Log"/>: 2 to the power of -65.
    /// </summary>
    public const double Error = 1.0 / (1L << 60) / 32;

    /// <summary>
    /// The largest argument of <see cref="Exp"/>, whose result is then far from overflow and underflow.
    /// </summary>
    public const double MaxExponent = 700;

    /// <summary>The largest argument of <see cref="Sine"/>.</summary>
    public const double MaxAngle = 1e6;

    /// <summary>A finer table needs a shorter polynomial. The shift by 7 in <c>Exp</c> must match it.</summary>
    private const int Steps = 128;

    /// <summary>Rounds an estimate, if every number within the error rounds to the same float.</summary>
    public static bool TryRound(DoubleDouble estimate, double error, out double result)
    {
        result = estimate.High + (estimate.Low + error);
        return result == estimate.High + (estimate.Low - error);
    }

    /// <summary>Returns a number from about 1 to 2, which times <paramref name="scale"/> is the exponential.</summary>
    public static DoubleDouble Exp(DoubleDouble number, out double scale)
    {
        double steps = Math.Round(number.High * (Steps / Exponentials.Ln2.High));
        DoubleDouble step = Exponentials.Ln2.Scale(1.0 / Steps);
        (double rest, double restLow) = DoubleDouble.Sum(
            Math.FusedMultiplyAdd(-steps, step.High, number.High),
            number.Low - steps * step.Low
        );
        double tail =
            restLow
            + rest
                * (
                    restLow
                    + rest * (1.0 / 2 + rest * (1.0 / 6 + rest * (1.0 / 24 + rest * (1.0 / 120 + rest * (1.0 / 720)))))
                );
        DoubleDouble power = Powers.OfTwo[(int)steps & (Steps - 1)];
        scale = BitConverter.Int64BitsToDouble(1023L + ((int)steps >> 7) << 52);
        DoubleDouble product = DoubleDouble.Product(power.High, rest);
        DoubleDouble sum = DoubleDouble.Sum(power.High, product.High);
        return new DoubleDouble(sum.High, sum.Low + product.Low + power.Low * (1 + rest) + power.High * tail);
    }

    /// <summary>The natural logarithm of a positive normal number.</summary>
    public static DoubleDouble Log(double number)
    {
        // The part is from 0.75 to 1.5, so that nothing cancels near 1.
        long bits = BitConverter.DoubleToInt64Bits(number);
        long power = bits - BitConverter.DoubleToInt64Bits(0.75) >> 52;
        double part = BitConverter.Int64BitsToDouble(bits - (power << 52));
        (double inverse, DoubleDouble logarithm) = Logarithms.Nearest[(int)(part * Steps + 0.5) - Logarithms.First];
        DoubleDouble product = DoubleDouble.Product(part, inverse);
        (double rest, double restLow) = DoubleDouble.Sum(product.High - 1, product.Low);
        DoubleDouble square = DoubleDouble.Product(rest, rest);
        double tail =
            1.0 / 3
            - rest
                * (
                    1.0 / 4
                    - rest
                        * (
                            1.0 / 5
                            - rest
                                * (1.0 / 6 - rest * (1.0 / 7 - rest * (1.0 / 8 - rest * (1.0 / 9 - rest * (1.0 / 10)))))
                        )
                );
        DoubleDouble series = DoubleDouble.Sum(rest, -square.High / 2);
        double low = series.Low + (restLow - rest * restLow - square.Low / 2) + square.High * rest * tail;
        DoubleDouble whole = DoubleDouble.Product(power, Exponentials.Ln2.High);
        DoubleDouble known = DoubleDouble.Sum(whole.High, logarithm.High);
        DoubleDouble sum = DoubleDouble.Sum(known.High, series.High);
        return DoubleDouble.Sum(
            sum.High,
            sum.Low + known.Low + whole.Low + power * Exponentials.Ln2.Low + logarithm.Low + low
        );
    }

    /// <summary>
    /// The sine of an angle plus a number of right angles. Its error is at most <see cref="SineError"/>.
    /// </summary>
    public static DoubleDouble Sine(double angle, int rightAngles)
    {
        double steps = Math.Round(angle * (Steps / Math.PI));
        DoubleDouble correction = DoubleDouble.Product(-steps, Trigonometry.Pi.Low / Steps);
        (double rest, double restLow) = DoubleDouble.Sum(
            Math.FusedMultiplyAdd(-steps, Math.PI / Steps, angle),
            correction.High
        );
        restLow += correction.Low;
        int index = (int)steps + rightAngles * (Steps / 2);
        DoubleDouble sine = Sines.OfSteps[index & (2 * Steps - 1)];
        DoubleDouble cosine = Sines.OfSteps[index + Steps / 2 & (2 * Steps - 1)];
        double square = rest * rest;
        double sineTail = restLow - rest * square * (1.0 / 6 - square * (1.0 / 120 - square * (1.0 / 5040)));
        double cosineTail =
            rest * restLow + square * (1.0 / 2 - square * (1.0 / 24 - square * (1.0 / 720 - square * (1.0 / 40320))));
        DoubleDouble product = DoubleDouble.Product(cosine.High, rest);
        DoubleDouble sum = DoubleDouble.Sum(sine.High, product.High);
        return DoubleDouble.Sum(
            sum.High,
            sum.Low + product.Low + sine.Low + cosine.Low * rest + cosine.High * sineTail - sine.High * cosineTail
        );
    }

    /// <summary>The second term covers the reduction of a large angle, which matters near a zero.</summary>
    public static double SineError(DoubleDouble sine) => Math.Abs(sine.High) * (8 * Error) + 1e-25;

    // Each table has a class of its own, so that it is built only when it is needed.

    private static class Powers
    {
        public static readonly DoubleDouble[] OfTwo = Table(Steps, static step =>
            Exponentials.Small(Exponentials.Ln2 * ((double)step / Steps)) + 1
        );
    }

    private static class Logarithms
    {
        public const int First = Steps * 3 / 4;

        public static readonly (double Inverse, DoubleDouble Logarithm)[] Nearest = Table(First + 1, static step =>
            ((double)Steps / (First + step), -Exponentials.LogExact((double)Steps / (First + step)))
        );
    }

    private static class Sines
    {
        public static readonly DoubleDouble[] OfSteps = Table(2 * Steps, static step =>
            step < Steps ? OfHalfTurn(step) : -OfHalfTurn(step - Steps)
        );

        private static DoubleDouble OfHalfTurn(int step)
        {
            step = Math.Min(step, Steps - step);
            return step <= Steps / 4
                ? Trigonometry.Sine(Trigonometry.Pi * ((double)step / Steps))
                : Trigonometry.Cosine(Trigonometry.Pi * (0.5 - (double)step / Steps));
        }
    }

    [Bounded("It builds static tables.")]
    private static T[] Table<T>(int count, Func<int, T> entry) => [.. Enumerable.Range(0, count).Select(entry)];
}
