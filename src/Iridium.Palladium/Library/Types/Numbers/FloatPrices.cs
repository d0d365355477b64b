using System.Numerics;

namespace Iridium.Palladium.Library;

/// <summary>
/// The fuel for floating-point operations that are computed in software, or whose time depends on their operands.
/// </summary>
internal static class FloatPrices
{
    /// <summary>An exponential, a logarithm or an inverse trigonometric function.</summary>
    public const int Elementary = 4;

    /// <summary>The gamma and error functions.</summary>
    public const int Special = 40;

    /// <summary>A huge angle is reduced with big integers.</summary>
    private const int HugeAngle = 200;

    public static int OfAngle(double angle) => Math.Abs(angle) > 1e9 ? HugeAngle : Elementary;

    public static int OfPower(double value, double exponent) =>
        value < 0 && exponent != Math.Floor(exponent) ? OfPower(exponent) : Elementary;

    public static int OfPower(Complex exponent) =>
        6 * Elementary + (Math.Max(Math.Abs(exponent.Real), Math.Abs(exponent.Imaginary)) > 1e6 ? 2 * HugeAngle : 0);
}
