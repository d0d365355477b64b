using System.Numerics;
using Iridium.Vm.Execution;
using Iridium.Vm.Values;

namespace Iridium.Palladium.Library.Modules.Randomness;

/// <summary>Native support for the Python module <c>random</c>.</summary>
internal static class RandomModule
{
    public static NativeModule Module { get; } =
        new("_random", new MemberTable { { "Random", RandomObject.Type } })
        {
            Types =
            {
                [RandomObject.Type] = new()
                {
                    { "__new__", "cls, /", New },
                    { "seed", "self, a=None, version=2", Seed },
                    { "ask", "self, /", (ref call) => call.RequestFromHost(HostRequestKind.Random) },
                    { "getstate", "self, /", Seeded((ref call) => Self(ref call).GetState(call.Meter)) },
                    { "setstate", "self, state", SetState },
                    { "random", "self, /", Seeded((ref call) => Self(ref call).Twister.NextFloat()) },
                    { "getrandbits", "self, k, /", Seeded(Bits) },
                    { "randbytes", "self, n", Seeded(Bytes) },
                    { "randrange", "self, start, stop=None, step=", Seeded(Range) },
                    { "randint", "self, a, b", Seeded(Between) },
                    { "uniform", "self, a, b", Seeded(Uniform) },
                    { "gauss", "self, mu=0, sigma=1", Seeded(Normal) },
                    { "choice", "self, seq", Seeded(Selections.Choice) },
                    {
                        "choices",
                        "self, population, weights=None, *, cum_weights=None, k=1",
                        Seeded(Selections.Choices)
                    },
                    { "sample", "self, population, k, *, counts=None", Seeded(Selections.Sample) },
                    { "shuffle", "self, x", Seeded(Selections.Shuffle) },
                },
            },
        };

    public static RandomObject Self(ref NativeCall call) => call.Object<RandomObject>(0);

    private static Value New(ref NativeCall call)
    {
        call.Work(20);
        return Payloads.WithClass(ref call, new RandomObject());
    }

    /// <summary>Wraps a method so that an unseeded generator first requests a seed from the host.</summary>
    private static Native Seeded(Native code) =>
        (ref call) =>
        {
            call.Machine.DrawingRandom?.Invoke(call.Machine);
            return Self(ref call).IsSeeded ? code(ref call) : RetriedCalls.After(ref call, "random_begin", 0);
        };

    private static Value Seed(ref NativeCall call)
    {
        if (call[1].IsNone)
            return call.Defer("random_seed", call[0]);
        if (call.Integer(2) != 2 && !PlainData.IsNumber(call[1]))
            return call.Raise(ErrorKind.NotImplementedError, "only version 2 supports string seeds in Iridium");
        call.Work(
            500
                + PlainData.Unwrap(call[1]).Ref switch
                {
                    string text => text.Length,
                    BigIntegerObject big => big.Number.GetBitLength() / 8,
                    _ => BytesLike.Is(call[1]) ? BytesLike.Read(call[1]).Length : 0,
                }
        );
        Self(ref call).Seed(call.Meter, call[1]);
        return Value.None;
    }

    private static Value SetState(ref NativeCall call)
    {
        call.Work(500);
        Self(ref call).SetState(call[1]);
        return Value.None;
    }

    private static Value Bits(ref NativeCall call)
    {
        long bits = call.Integer(1);
        if (bits < 0)
            return call.ValueError("number of bits must be non-negative");
        if (bits < 64)
            return (long)Self(ref call).Twister.NextBits((int)bits);
        call.Work(bits / 64);
        if (bits > IntegerArithmetic.MaxBits || !call.Memory(bits / 4))
            return call.MemoryError();
        return Value.Of(Self(ref call).Twister.NextBits(bits));
    }

    private static Value Bytes(ref NativeCall call)
    {
        long count = call.Integer(1);
        if (count < 0)
            return call.ValueError("number of bits must be non-negative");
        call.Work(count / 8);
        if (count > int.MaxValue / 8 || !call.Memory(2 * count))
            return call.MemoryError();
        byte[] bytes = call.Meter.NewArray<byte>(count);
        Self(ref call).Twister.NextBits(8 * count).TryWriteBytes(bytes, out _, isUnsigned: true);
        return new BytesObject(bytes);
    }

    private static BigInteger ChargedInteger(ref NativeCall call, int index)
    {
        if (PlainData.Unwrap(call[index]).Ref is BigIntegerObject big)
        {
            // The result can be as long as its bound.
            call.Work(big.Number.GetBitLength() / 16);
            call.Meter.TakeInteger(big.Number);
        }
        return IntegerMembers.Read(call[index]);
    }

    [Bounded("It charges for the length of each bound, and for the product of the lengths of the range and the step.")]
    private static Value Range(ref NativeCall call)
    {
        MersenneTwister twister = Self(ref call).Twister;
        if (!call.Has(3) && call[1].IsInteger)
        {
            if (call[2].IsNone && call[1].Bits > 0)
                return twister.NextBelow(call[1].Bits);
            if (call[2].IsInteger && call[2].Bits > call[1].Bits && call[2].Bits - call[1].Bits > 0)
                return call[1].Bits + twister.NextBelow(call[2].Bits - call[1].Bits);
        }
        BigInteger start = ChargedInteger(ref call, 1);
        if (call[2].IsNone)
        {
            if (call.Has(3))
                return call.TypeError("Missing a non-None stop argument");
            return start.Sign > 0 ? Below(call.Meter, twister, start) : call.ValueError("empty range for randrange()");
        }
        BigInteger stop = ChargedInteger(ref call, 2);
        BigInteger step = call.Has(3) ? ChargedInteger(ref call, 3) : 1;
        if (step.IsZero)
            return call.ValueError("zero step for randrange()");
        call.Work((stop - start).GetBitLength() / 256 * (step.GetBitLength() / 256));
        BigInteger count = (stop - start + step - step.Sign) / step;
        if (count.Sign > 0)
            return Value.Of(start + step * PlainData.Integer(Below(call.Meter, twister, count)));
        string shown = step.IsOne ? Format(call.Meter, start, stop) : Format(call.Meter, start, stop, step);
        return call.ValueError($"empty range in randrange({shown})");
    }

    private static Value Between(ref NativeCall call)
    {
        MersenneTwister twister = Self(ref call).Twister;
        Value first = call[1];
        Value last = call[2];
        bool isSmallRange =
            first.IsInteger
            && last.IsInteger
            && last.Bits >= first.Bits
            && (ulong)(last.Bits - first.Bits) < long.MaxValue;
        if (isSmallRange)
            return first.Bits + twister.NextBelow(last.Bits - first.Bits + 1);
        BigInteger start = ChargedInteger(ref call, 1);
        BigInteger end = ChargedInteger(ref call, 2) + 1;
        return end > start
            ? Value.Of(start + PlainData.Integer(Below(call.Meter, twister, end - start)))
            : call.ValueError($"empty range in randrange({Format(call.Meter, start, end)})");
    }

    [Bounded("There are at most three numbers, and NumberText.Of limits and charges for each.")]
    private static string Format(Meter meter, params BigInteger[] numbers) =>
        string.Join(", ", numbers.Select(number => Formatting.NumberText.Of(meter, number)));

    private static Value Below(Meter meter, MersenneTwister twister, BigInteger limit) =>
        limit <= long.MaxValue ? twister.NextBelow((long)limit) : Value.Of(twister.NextBelow(meter, limit));

    private static Value Uniform(ref NativeCall call)
    {
        (double from, double to) = (call.Float(1), call.Float(2));
        return from + (to - from) * Self(ref call).Twister.NextFloat();
    }

    private static Value Normal(ref NativeCall call) => Self(ref call).NextNormal(call.Float(1), call.Float(2));
}
