using System.Numerics;
using Iridium.Vm.Values;

namespace Iridium.Palladium.Library.Modules.Mathematics;

/// <summary>The functions of <c>math</c> over integers of any size.</summary>
internal static class IntegerFunctions
{
    public static Value Factorial(ref NativeCall call)
    {
        BigInteger number = IntegerMembers.Read(call[0]);
        if (number.Sign < 0)
            return call.ValueError("factorial() not defined for negative values");
        if (number > long.MaxValue)
            return call.Raise(ErrorKind.OverflowError, $"factorial() argument should not exceed {long.MaxValue}");
        return Value.Of(Product(call.Meter, 1, (long)number));
    }

    public static Value Combinations(ref NativeCall call)
    {
        (BigInteger all, BigInteger taken) = ReadCounts(ref call);
        if (taken > all)
            return 0;
        taken = BigInteger.Min(taken, all - taken);
        if (taken.IsZero)
            return 1;
        if (taken > int.MaxValue)
            return call.Raise(ErrorKind.OverflowError, $"min(n - k, k) must not exceed {long.MaxValue}");
        BigInteger above = Falling(call.Meter, all, (long)taken);
        return Value.Of(IntegerArithmetic.Divide(call.Meter, above, Product(call.Meter, 1, (long)taken)).Quotient);
    }

    public static Value Permutations(ref NativeCall call)
    {
        if (call[1].IsNone)
            return Factorial(ref call);
        (BigInteger all, BigInteger taken) = ReadCounts(ref call);
        if (taken > all)
            return 0;
        return taken > int.MaxValue
            ? call.Raise(ErrorKind.OverflowError, $"k must not exceed {long.MaxValue}")
            : Value.Of(Falling(call.Meter, all, (long)taken));
    }

    private static (BigInteger All, BigInteger Taken) ReadCounts(ref NativeCall call)
    {
        (BigInteger all, BigInteger taken) = (IntegerMembers.Read(call[0]), IntegerMembers.Read(call[1]));
        if (all.Sign < 0 || taken.Sign < 0)
            throw ProgramErrors.Value($"{(all.Sign < 0 ? "n" : "k")} must be a non-negative integer");
        call.Meter.Scan<byte>(all.GetBitLength() / 4);
        return (all, taken);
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
            result = IntegerArithmetic.GreatestCommonDivisor(call.Meter, result, IntegerMembers.Read(number));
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
            BigInteger other = BigInteger.Abs(IntegerMembers.Read(number));
            BigInteger divisor = IntegerArithmetic.GreatestCommonDivisor(call.Meter, result, other);
            result = divisor.IsZero ? 0 : IntegerArithmetic.Multiply(call.Meter, result, other / divisor);
        }
        return Value.Of(result);
    }

    public static Value Root(ref NativeCall call)
    {
        // A float's root is exact enough in this range.
        if (call[0] is { IsInteger: true, Bits: >= 0 and < 1L << 50 })
            return (long)Math.Sqrt(call[0].Bits);
        BigInteger number = IntegerMembers.Read(call[0]);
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

    /// <summary>Multiplies that many consecutive integers, from the largest down.</summary>
    private static BigInteger Falling(Meter meter, BigInteger from, long count)
    {
        if (from < long.MaxValue)
            return Product(meter, (long)from - count + 1, (long)from);
        BigInteger result = 1;
        for (long index = 0; index < count; index++)
        {
            meter.Scan<byte>(from.GetBitLength() / 8);
            result = IntegerArithmetic.Multiply(meter, result, from - index);
        }
        return result;
    }

    /// <summary>Multiplies a range of integers by binary splitting, so that the factors have similar lengths.</summary>
    private static BigInteger Product(Meter meter, long first, long last)
    {
        if (last == long.MaxValue || last - first > 1L << 24)
            throw ProgramErrors.Memory();
        return Multiply(meter, Math.Max(first, 1), last);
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
