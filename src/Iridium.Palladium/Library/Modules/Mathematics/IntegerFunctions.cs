using System.Numerics;
using Iridium.Vm.Values;

namespace Iridium.Palladium.Library.Modules.Mathematics;

/// <summary>The functions of <c>math</c> over integers of any size.</summary>
internal static class IntegerFunctions
{
    public static Value Factorial(ref NativeCall call)
    {
        BigInteger number = Read(call[0]);
        if (number.Sign < 0)
            return call.ValueError("factorial() not defined for negative values");
        if (number > long.MaxValue)
            return call.Raise(ErrorKind.OverflowError, $"factorial() argument should not exceed {long.MaxValue}");
        return Product(call.Meter, 1, (long)number);
    }

    public static Value Combinations(ref NativeCall call)
    {
        (BigInteger all, BigInteger taken) = (Read(call[0]), Read(call[1]));
        if (all.Sign < 0)
            return call.ValueError("n must be a non-negative integer");
        if (taken.Sign < 0)
            return call.ValueError("k must be a non-negative integer");
        call.Meter.Scan<byte>(all.GetBitLength() / 4);
        if (taken > all)
            return 0;
        taken = BigInteger.Min(taken, all - taken);
        if (taken.IsZero)
            return 1;
        if (taken > int.MaxValue)
            return call.Raise(ErrorKind.OverflowError, $"min(n - k, k) must not exceed {long.MaxValue}");
        BigInteger above = ToInteger(Falling(call.Meter, all, (long)taken));
        return Value.Of(
            IntegerArithmetic.Divide(call.Meter, above, ToInteger(Product(call.Meter, 1, (long)taken))).Quotient
        );
    }

    public static Value Permutations(ref NativeCall call)
    {
        if (call[1].IsNone)
            return Factorial(ref call);
        (BigInteger all, BigInteger taken) = (Read(call[0]), Read(call[1]));
        if (all.Sign < 0)
            return call.ValueError("n must be a non-negative integer");
        if (taken.Sign < 0)
            return call.ValueError("k must be a non-negative integer");
        call.Meter.Scan<byte>(all.GetBitLength() / 4);
        if (taken > all)
            return 0;
        return taken > int.MaxValue
            ? call.Raise(ErrorKind.OverflowError, $"k must not exceed {long.MaxValue}")
            : Falling(call.Meter, all, (long)taken);
    }

    public static Value Gcd(ref NativeCall call)
    {
        if (
            call.Object<TupleObject>(0).Items
            is [{ IsInteger: true, Bits: > long.MinValue } first, { IsInteger: true, Bits: > long.MinValue } second]
        )
        {
            call.Work(2);
            return Gcd(Math.Abs(first.Bits), Math.Abs(second.Bits));
        }
        BigInteger result = 0;
        foreach (Value number in call.Object<TupleObject>(0).Items)
        {
            BigInteger other = Read(number);
            result = IntegerArithmetic.GreatestCommonDivisor(call.Meter, result, other);
        }
        return call.NewInteger(result);
    }

    /// <summary>Stein's algorithm, which needs no division.</summary>
    private static long Gcd(long left, long right)
    {
        if (left == 0 || right == 0)
            return left | right;
        int twos = BitOperations.TrailingZeroCount(left | right);
        for (left >>= BitOperations.TrailingZeroCount(left); right != 0; )
        {
            right >>= BitOperations.TrailingZeroCount(right);
            (left, right) = (Math.Min(left, right), Math.Abs(right - left));
        }
        return left << twos;
    }

    [Bounded("The price of a greatest common divisor also covers the division by it.")]
    public static Value Lcm(ref NativeCall call)
    {
        BigInteger result = 1;
        call.Meter.Loop(call.Object<TupleObject>(0).Count);
        foreach (Value number in call.Object<TupleObject>(0).Items)
        {
            BigInteger other = BigInteger.Abs(Read(number));
            if (result.IsZero || other.IsZero)
            {
                result = 0;
                continue;
            }
            result = IntegerArithmetic.Multiply(
                call.Meter,
                result,
                other / IntegerArithmetic.GreatestCommonDivisor(call.Meter, result, other)
            );
        }
        return Value.Of(result);
    }

    public static Value Root(ref NativeCall call)
    {
        // A float's root is exact enough in this range.
        if (call[0] is { IsInteger: true, Bits: >= 0 and < 1L << 50 })
            return (long)Math.Sqrt(call[0].Bits);
        BigInteger number = Read(call[0]);
        if (number.Sign < 0)
            return call.ValueError("isqrt() argument must be nonnegative");
        if (number.IsZero)
            return 0;
        call.Work(8 + 2 * IntegerArithmetic.GcdCost(number.GetBitLength(), number.GetBitLength()));
        return call.NewInteger(Root(number));
    }

    /// <summary>The largest integer whose square is not larger.</summary>
    [ChargedByCaller("One division of the number for each doubling of its length beyond 104 bits.")]
    public static BigInteger Root(BigInteger number)
    {
        int shift = (int)Math.Max(0, number.GetBitLength() - 104) & ~1;
        // Add one for the fraction and one for the bits that the float lacks.
        BigInteger root = (BigInteger)Math.Sqrt((double)(number >> shift)) + 2 << shift / 2;
        // Newton's method converges from above and stops decreasing at the root.
        while (true)
        {
            BigInteger next = root + number / root >> 1;
            if (next >= root)
                return root;
            root = next;
        }
    }

    /// <exception cref="ProgramError">The value is not an integer.</exception>
    private static BigInteger Read(Value value)
    {
        value = PlainData.Unwrap(value);
        return value.IsIntegral || value.Ref is BigIntegerObject
            ? ToInteger(value)
            : throw ProgramErrors.NotAnInteger(value);
    }

    private static BigInteger ToInteger(Value value) => value.Ref is BigIntegerObject big ? big.Number : value.Bits;

    private static Value Falling(Meter meter, BigInteger from, long count) =>
        from < long.MaxValue ? Product(meter, (long)from - count + 1, (long)from) : Product(meter, from, count);

    private static Value Product(Meter meter, BigInteger from, long count)
    {
        BigInteger result = 1;
        for (long index = 0; index < count; index++)
        {
            meter.Scan<byte>(from.GetBitLength() / 8);
            result = IntegerArithmetic.Multiply(meter, result, from - index);
        }
        return Value.Of(result);
    }

    /// <summary>Multiplies a range of integers by binary splitting, so that the factors have similar lengths.</summary>
    private static Value Product(Meter meter, long first, long last)
    {
        if (last == long.MaxValue || last - first > 1L << 24)
            throw ProgramErrors.Memory();
        return Value.Of(Multiply(meter, Math.Max(first, 1), last));
    }

    [Bounded("It multiplies at most eight words by itself.")]
    private static BigInteger Multiply(Meter meter, long first, long last)
    {
        if (last - first < 8)
        {
            meter.Work(4);
            BigInteger result = 1;
            for (long factor = first; factor <= last; factor++)
                result *= factor;
            return result;
        }
        long middle = first + (last - first) / 2;
        return IntegerArithmetic.Multiply(meter, Multiply(meter, first, middle), Multiply(meter, middle + 1, last));
    }
}
