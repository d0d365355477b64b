using System.Numerics;
using Iridium.Vm.Values;

namespace Iridium.Palladium.Library;

/// <summary>Which places of a sequence a slice or a pair of bounds means.</summary>
/// <param name="Start">The first place.</param>
/// <param name="Step">Distance to the next one; not 0.</param>
/// <param name="Count">How many places.</param>
internal readonly record struct SliceIndexes(int Start, int Step, int Count)
{
    /// <exception cref="ProgramError">A bound is no integer, or the step is 0.</exception>
    public static SliceIndexes Of(SliceObject slice, int length)
    {
        (long start, long stop, long step) = Resolve(slice, length);
        long count = step > 0 ? (stop - start + step - 1) / step : (start - stop - step - 1) / -step;
        if (step > 0 ? stop <= start : stop >= start) count = 0;
        return new SliceIndexes((int)start, (int)Math.Clamp(step, -int.MaxValue, int.MaxValue), (int)count);
    }

    /// <summary>Start, stop and step within a length, as <c>slice.indices</c> gives them: ranges have any size.</summary>
    public static (BigInteger Start, BigInteger Stop, BigInteger Step) Exactly(Meter meter, SliceObject slice, BigInteger length)
    {
        // That also refuses what is no integer.
        bool isBackward = Resolve(slice, 0).Step < 0;
        BigInteger lowest = isBackward ? -1 : 0, highest = length + lowest;
        return (Within(slice.Start, isBackward ? highest : lowest), Within(slice.Stop, isBackward ? lowest : highest),
            slice.Step.IsNone ? 1 : PlainData.Integer(PlainData.Unwrap(slice.Step)));

        BigInteger Within(Value bound, BigInteger none)
        {
            BigInteger place = bound.IsNone ? none : PlainData.Integer(PlainData.Unwrap(bound));
            if (Math.Max(place.GetBitLength(), length.GetBitLength()) is > 64 and var bits) IntegerArithmetic.Pay(meter, bits);
            return bound.IsNone ? none : BigInteger.Clamp(place.Sign < 0 ? place + length : place, lowest, highest);
        }
    }

    /// <summary>The same for sequences in memory.</summary>
    private static (long Start, long Stop, long Step) Resolve(SliceObject slice, long length)
    {
        long step = slice.Step.IsNone ? 1 : Clamp(slice.Step);
        if (step == 0) throw ProgramErrors.Value("slice step cannot be zero");
        // From the end to the start, the place before the first one is the limit.
        long lowest = step < 0 ? -1 : 0;
        long highest = step < 0 ? length - 1 : length;
        long start = slice.Start.IsNone ? step < 0 ? highest : lowest : Place(slice.Start, length, lowest, highest);
        long stop = slice.Stop.IsNone ? step < 0 ? lowest : highest : Place(slice.Stop, length, lowest, highest);
        return (start, stop, step);
    }

    /// <summary>Bounds as <c>find</c> and <c>index</c> take them. The start may lie beyond the end.</summary>
    /// <exception cref="ProgramError">One is no integer.</exception>
    /// <param name="start">The first place.</param>
    /// <param name="end">The place behind the last.</param>
    /// <param name="length">Of the sequence.</param>
    /// <param name="takesNone">Whether None stands for the start or the end.</param>
    public static (int Start, int End) Bounds(Value start, Value end, int length, bool takesNone = true)
    {
        long first = start.IsNone && takesNone ? 0 : Math.Max(0, FromEnd(Clamp(start, takesNone), length));
        long last = end.IsNone && takesNone ? length : Math.Clamp(FromEnd(Clamp(end, takesNone), length), 0, length);
        return ((int)Math.Min(first, int.MaxValue), (int)last);
    }

    private static long Place(Value bound, long length, long lowest, long highest) =>
        Math.Clamp(FromEnd(Clamp(bound), length), lowest, highest);

    private static long FromEnd(long index, long length) => index < 0 ? index + length : index;

    /// <summary>Integers beyond all lengths become the largest ones.</summary>
    private static long Clamp(Value bound, bool takesNone = true)
    {
        Value plain = PlainData.Unwrap(bound);
        if (plain.IsIntegral) return Math.Clamp(plain.Bits, long.MinValue / 2, long.MaxValue / 2);
        return plain.Ref is BigIntegerObject big
            ? big.Number.Sign > 0 ? long.MaxValue / 2 : long.MinValue / 2
            : throw ProgramErrors.Type($"slice indices must be integers {(takesNone ? "or None " : "")}or have an __index__ method");
    }
}
