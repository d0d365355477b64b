using System.Globalization;
using System.Numerics;
using Iridium.Vm.Values;

namespace Iridium.Palladium.Library;

/// <summary>
/// Arbitrary-precision integer arithmetic. Each operation is charged in advance for the size of its result and for its
/// work, which grows faster than the size.
/// </summary>
internal static class IntegerArithmetic
{
    /// <summary>
    /// Larger integers are rejected regardless of the memory limit, because one multiplication takes a tenth of a
    /// second.
    /// </summary>
    public const long MaxBits = 1L << 25;

    public static BigInteger Add(Meter meter, BigInteger left, BigInteger right)
    {
        Charge(meter, Math.Max(left.GetBitLength(), right.GetBitLength()) + 1);
        return left + right;
    }

    public static BigInteger Multiply(Meter meter, BigInteger left, BigInteger right)
    {
        Charge(meter, left.GetBitLength() + right.GetBitLength(), Cost(left.GetBitLength(), right.GetBitLength()));
        return left * right;
    }

    /// <summary>Floor division, with a remainder that has the sign of the divisor.</summary>
    /// <exception cref="ProgramError">ZeroDivisionError.</exception>
    public static (BigInteger Quotient, BigInteger Remainder) Divide(Meter meter, BigInteger left, BigInteger right)
    {
        if (right.IsZero)
            throw new ProgramError(ErrorKind.ZeroDivisionError, "integer division or modulo by zero");
        long bits = left.GetBitLength();
        Charge(meter, bits, Cost(Math.Max(0, bits - right.GetBitLength()), right.GetBitLength()) * 2);
        (BigInteger quotient, BigInteger rest) = BigInteger.DivRem(left, right);
        if (rest.Sign * right.Sign >= 0)
            return (quotient, rest);
        // The remainder is now as long as the divisor, however short the dividend was.
        meter.TakeInteger(right);
        return (quotient - 1, rest + right);
    }

    /// <summary>Divides and rounds half to even.</summary>
    [ChargedByCaller("The division.")]
    public static BigInteger DivideRounded(BigInteger left, BigInteger right)
    {
        if (right.Sign < 0)
        {
            left = -left;
            right = -right;
        }
        BigInteger quotient = BigInteger.DivRem(left, right, out BigInteger rest);
        int order = (2 * BigInteger.Abs(rest)).CompareTo(right);
        return order > 0 || order == 0 && !quotient.IsEven ? quotient + left.Sign : quotient;
    }

    /// <summary>The float nearest to the true quotient, also where the operands are too large for floats.</summary>
    public static double TrueDivide(Meter meter, BigInteger left, BigInteger right)
    {
        if (right.IsZero)
            throw new ProgramError(ErrorKind.ZeroDivisionError, "division by zero");
        // A double holds every smaller integer exactly, so one division rounds correctly.
        const long exact = 1L << 53;
        bool areExactFloats = left > -exact && left < exact && right > -exact && right < exact;
        if (areExactFloats)
            return (double)(long)left / (long)right;
        if (left.IsZero)
            return right.Sign < 0 ? -0.0 : 0;
        // Compute at least 64 quotient bits, the last of which is a sticky bit.
        (BigInteger above, BigInteger below) = (BigInteger.Abs(left), BigInteger.Abs(right));
        long shift = 66 - above.GetBitLength() + below.GetBitLength();
        meter.WorkInBulk(Math.Abs(shift) / 1024);
        if (shift < -1100)
            throw ProgramErrors.Overflow("integer division result too large for a float");
        if (shift > 1200)
            return left.Sign * right.Sign < 0 ? -0.0 : 0;
        Charge(meter, above.GetBitLength() + Math.Max(0, shift), Cost(64, below.GetBitLength() + Math.Max(0, -shift)));
        if (shift > 0)
            above <<= (int)shift;
        else
            below <<= (int)-shift;
        (BigInteger quotient, BigInteger rest) = BigInteger.DivRem(above, below);
        double result = Math.ScaleB(PlainData.ToFloat(rest.IsZero ? quotient : quotient | 1), (int)-shift);
        if (double.IsInfinity(result))
            throw ProgramErrors.Overflow("integer division result too large for a float");
        return left.Sign * right.Sign < 0 ? -result : result;
    }

    public static BigInteger Power(Meter meter, BigInteger value, BigInteger exponent)
    {
        if (exponent.IsZero || value.IsOne)
            return BigInteger.One;
        if (value.IsZero)
            return value;
        if (value == BigInteger.MinusOne)
            return exponent.IsEven ? BigInteger.One : value;
        if (exponent > MaxBits)
            throw ProgramErrors.Memory();
        // The length of a negative number is that of its two's complement, in which -2 has a single bit.
        long length = BigInteger.Abs(value).GetBitLength();
        meter.Work(length / 2048);
        // .NET would multiply all the zeros.
        if (BigInteger.Abs(value).IsPowerOfTwo)
            return ShiftLeft(meter, exponent.IsEven ? 1 : value.Sign, (length - 1) * (long)exponent);
        long bits = length * (long)exponent;
        Charge(meter, bits, 2 * Cost(bits / 2, bits / 2));
        return BigInteger.Pow(value, (int)exponent);
    }

    /// <summary><c>pow(value, exponent, modulus)</c>.</summary>
    public static BigInteger Power(Meter meter, BigInteger value, BigInteger exponent, BigInteger modulus)
    {
        if (modulus.IsZero)
            throw ProgramErrors.Value("pow() 3rd argument cannot be 0");
        long bits = modulus.GetBitLength();
        long perBit = (bits < 64 ? 1 : 2) + 3 * Cost(bits, bits);
        Charge(meter, bits, (2 + exponent.GetBitLength()) * perBit + Cost(value.GetBitLength(), bits));
        if (exponent.Sign < 0)
        {
            value = Invert(meter, value, BigInteger.Abs(modulus));
            exponent = -exponent;
        }
        BigInteger result =
            bits < 64 ? PowerOfWord(value, exponent, modulus) : BigInteger.ModPow(value, exponent, modulus);
        return result.Sign * modulus.Sign < 0 ? result + modulus : result;
    }

    [Bounded("GcdCost is quadratic, like Lehmer's algorithm, which works in a copy of the operands.")]
    public static BigInteger GreatestCommonDivisor(Meter meter, BigInteger left, BigInteger right)
    {
        meter.Work(GcdCost(left.GetBitLength(), right.GetBitLength()));
        return BigInteger.GreatestCommonDivisor(left, right);
    }

    public static long GcdCost(long left, long right) =>
        1 + (left / 64 + 1) * (right / 64 + 1) / 2 + (left + right) / 64 + Math.Min(left, right) / 12;

    /// <summary>The decimal digits, however many there are.</summary>
    public static string ToDecimal(Meter meter, BigInteger number)
    {
        long bits = number.GetBitLength();
        meter.Work(2 + bits / 16 + 8 * Cost(bits, bits));
        meter.TakeScratch(bits);
        return number.ToString(CultureInfo.InvariantCulture);
    }

    /// <param name="digits">ASCII digits only.</param>
    public static BigInteger FromDecimal(Meter meter, ReadOnlySpan<char> digits)
    {
        long bits = 4L * digits.Length;
        Charge(meter, bits, 2 + bits / 16 + 2 * Cost(bits, bits));
        return BigInteger.Parse(digits, CultureInfo.InvariantCulture);
    }

    public static BigInteger ShiftLeft(Meter meter, BigInteger value, BigInteger count)
    {
        if (count.Sign < 0)
            throw ProgramErrors.Value("negative shift count");
        if (value.IsZero)
            return value;
        if (count > MaxBits)
            throw ProgramErrors.Memory();
        Charge(meter, value.GetBitLength() + (long)count);
        return value << (int)count;
    }

    public static BigInteger ShiftRight(Meter meter, BigInteger value, BigInteger count)
    {
        if (count.Sign < 0)
            throw ProgramErrors.Value("negative shift count");
        long bits = BigInteger.Abs(value).GetBitLength();
        if (count > bits)
            return value.Sign < 0 ? BigInteger.MinusOne : BigInteger.Zero;
        Charge(meter, bits);
        return value >> (int)count;
    }

    /// <summary>Charges for an operation before it runs.</summary>
    /// <param name="bits">The maximum size of the result.</param>
    /// <param name="work">The cost, if it is more than linear in the size.</param>
    public static void Charge(Meter meter, long bits, long work = 0)
    {
        if (bits < 256)
        {
            meter.Take(104);
            meter.Work(work + (bits > 64 ? 1 : 0));
            return;
        }
        if (bits > MaxBits || !meter.TryTake(40 + bits / 8))
        {
            // To measure a negative operand, the caller may have read all its digits.
            meter.Work(Math.Min(bits, MaxBits) / 1024);
            throw ProgramErrors.Memory();
        }
        meter.Work(bits / 1024 + work);
    }

    /// <summary>
    /// Estimates the cost of a multiplication: schoolbook for short operands and Karatsuba for long ones.
    /// </summary>
    private static long Cost(long left, long right)
    {
        long more = Math.Max(left, right) / 32 + 1;
        long fewer = Math.Min(left, right) / 32 + 1;
        return more / fewer * Square(fewer) / 8;
    }

    private static long Square(long words) => words <= 32 ? words * words : 3 * Square((words + 1) / 2) + 8 * words;

    /// <summary>
    /// A nonnegative power for a modulus of one word. .NET's takes several times as long as its price for one of more
    /// than 32 bits.
    /// </summary>
    [ChargedByCaller("A division of the value, and each bit of the exponent.")]
    private static BigInteger PowerOfWord(BigInteger value, BigInteger exponent, BigInteger modulus)
    {
        var divisor = (ulong)BigInteger.Abs(modulus);
        BigInteger rest = value % divisor;
        ulong factor = (ulong)(rest.Sign < 0 ? rest + divisor : rest);
        ulong result = 1 % divisor;
        foreach (byte part in exponent.ToByteArray(isUnsigned: true, isBigEndian: true))
        {
            for (int bit = result == 1 ? BitOperations.Log2(part) : 7; bit >= 0; bit--)
            {
                result = (ulong)(Math.BigMul(result, result) % divisor);
                if ((part >> bit & 1) != 0)
                    result = (ulong)(Math.BigMul(result, factor) % divisor);
            }
        }
        return result;
    }

    /// <summary>Computes a modular inverse with the extended Euclidean algorithm.</summary>
    [Bounded(
        "Euclid's algorithm takes fewer than two linear steps for each bit, and Power charges for reducing the value."
    )]
    private static BigInteger Invert(Meter meter, BigInteger value, BigInteger modulus)
    {
        meter.Work(modulus.GetBitLength() * (modulus.GetBitLength() / 256 + 4));
        BigInteger a = ((value % modulus) + modulus) % modulus;
        BigInteger b = modulus;
        BigInteger x = BigInteger.One;
        BigInteger y = BigInteger.Zero;
        while (!b.IsZero)
        {
            (BigInteger quotient, BigInteger rest) = BigInteger.DivRem(a, b);
            a = b;
            b = rest;
            (x, y) = (y, x - quotient * y);
        }
        if (!a.IsOne && !modulus.IsOne)
            throw ProgramErrors.Value("base is not invertible for the given modulus");
        return ((x % modulus) + modulus) % modulus;
    }
}
