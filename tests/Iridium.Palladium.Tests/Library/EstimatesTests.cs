using Iridium.Palladium.Library.Arithmetic;

namespace Iridium.Palladium.Tests.Library;

/// <summary>
/// Results are correctly rounded only if each estimate is within its stated error of the full series.
/// </summary>
public sealed class EstimatesTests
{
    private const int Samples = 20_000;

    private readonly Random _random = new(26);

    [Fact]
    public void The_logarithm_is_within_its_error()
    {
        for (int sample = 0; sample < Samples; sample++)
        {
            double number =
                sample % 2 == 0
                    ? 1 + Between(-0.25, 0.5) / (1 << sample % 20)
                    : Math.ScaleB(Between(1, 2), _random.Next(-1000, 1000) >> sample % 11);
            DoubleDouble exact = Exponentials.LogExact(number);
            AssertNear(exact, Estimates.Log(number), Math.Abs(exact.High) * Estimates.Error, number);
        }
    }

    [Fact]
    public void The_exponential_is_within_its_error()
    {
        for (int sample = 0; sample < Samples; sample++)
        {
            double number = Between(-Estimates.MaxExponent, Estimates.MaxExponent) / (1 << sample % 20);
            DoubleDouble estimate = Estimates.Exp(number, out double scale);
            DoubleDouble exact = Exponentials.Small(number - Exponentials.Ln2 * Math.ILogB(scale)) + 1;
            AssertNear(exact, estimate, exact.High * Estimates.Error, number);
        }
    }

    [Fact]
    public void The_sine_is_within_its_error()
    {
        for (int sample = 0; sample < Samples; sample++)
        {
            double angle = Between(-Estimates.MaxAngle, Estimates.MaxAngle) / (1 << sample % 28);
            double turns = Math.Round(angle / (Math.PI / 2));
            DoubleDouble rest = angle - Trigonometry.Pi * (turns / 2);
            int quarter = (int)turns + sample % 3;
            DoubleDouble exact = (quarter & 1) == 0 ? Trigonometry.Sine(rest) : Trigonometry.Cosine(rest);
            DoubleDouble estimate = Estimates.Sine(angle, sample % 3);
            AssertNear((quarter & 2) == 0 ? exact : -exact, estimate, Estimates.SineError(estimate), angle);
        }
    }

    private double Between(double low, double high) => low + (high - low) * _random.NextDouble();

    /// <summary>Half of the error is left as a margin for the arguments that no sample hits.</summary>
    private static void AssertNear(DoubleDouble exact, DoubleDouble estimate, double error, double argument)
    {
        double ratio = Math.Abs((exact - estimate).High) / error;
        if (ratio > 0.5)
            Assert.Fail($"At {argument:R} the estimate is off by {ratio} times its bound.");
    }
}
