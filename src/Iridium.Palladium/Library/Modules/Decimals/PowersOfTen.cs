using System.Numerics;
using Iridium.Vm.Values;

namespace Iridium.Palladium.Library.Modules.Decimals;

/// <summary>Powers of ten and digit counting.</summary>
internal static class PowersOfTen
{
    /// <summary>Longer numbers are rejected, because a single multiplication would take too long.</summary>
    public const long MaxDigits = 2_000_000;

    private static readonly BigInteger[] Known = MakeKnown();

    [ChargedByCaller("That many digits, unless a charged operand has as many.")]
    public static BigInteger Of(long power)
    {
        if (power < Known.Length)
            return Known[power];
        return power <= MaxDigits ? BigInteger.Pow(10, (int)power) : throw ProgramErrors.Memory();
    }

    /// <summary>
    /// Like <see cref="Of(long)"/>, but charges for a power that is not bounded by the digits of an already charged
    /// operand.
    /// </summary>
    public static BigInteger Of(Meter meter, long power)
    {
        Charge(meter, power);
        return Of(power);
    }

    /// <summary>
    /// Charges for an operation on a number with this many digits. Even counting the digits needs a power of ten.
    /// </summary>
    public static void Charge(Meter meter, long digits)
    {
        if (digits > 2 * MaxDigits)
            throw ProgramErrors.Memory();
        if (digits > 40)
            meter.Work(digits / 4 + digits * (long)Math.Sqrt(digits) / 16);
    }

    /// <summary>At least 1, also for zero.</summary>
    [ChargedByCaller("The digits.")]
    public static int CountDigits(BigInteger number)
    {
        if (number.IsZero)
            return 1;
        // The number of bits times log10(2) is the count, or one too few.
        int count = (int)((number.GetBitLength() - 1) * 1233L / 4096);
        if (number.GetBitLength() > 3000)
            count = (int)((number.GetBitLength() - 1) * 0.30102999566398114);
        while (number >= Of(count))
            count++;
        return count;
    }

    [Bounded("It builds a static table.")]
    private static BigInteger[] MakeKnown()
    {
        var known = new BigInteger[400];
        known[0] = 1;
        for (int power = 1; power < known.Length; power++)
            known[power] = known[power - 1] * 10;
        return known;
    }
}
