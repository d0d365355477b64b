using System.Numerics;
using Iridium.Vm.Values;

namespace Iridium.Palladium.Library;

/// <summary>The indexes that a slice or a pair of bounds selects from a sequence.</summary>
/// <param name="Step">The step, which is not 0.</param>
/// <param name="Count">The number of indexes.</param>
internal readonly record struct SliceIndexes(int Start, int Step, int Count)
{
    /// <exception cref="ProgramError">A bound is not an integer, or the step is 0.</exception>
    public static SliceIndexes Of(SliceObject slice, int length)
    {
        (long start, long stop, long step) = Resolve(slice, length);
        long count = step > 0 ? (stop - start + step - 1) / step : (start - stop - step - 1) / -step;
        if (step > 0 ? stop <= start : stop >= start)
            count = 0;
        return new SliceIndexes((int)start, (int)Math.Clamp(step, -int.MaxValue, int.MaxValue), (int)count);
    }

    /// <summary>Copies the selected items.</summary>
    public T[] Take<T>(Meter meter, ReadOnlySpan<T> items)
    {
        if (Step == 1)
            return meter.Copy(items.Slice(Start, Count));
        meter.Loop(Count);
        T[] taken = meter.NewArray<T>(Count);
        for (int index = 0; index < taken.Length; index++)
            taken[index] = items[Start + index * Step];
        return taken;
    }

    /// <summary>Replaces the selected items with as many others, which may be among the items themselves.</summary>
    public void Assign<T>(Meter meter, Span<T> items, ReadOnlySpan<T> replacements)
    {
        meter.Loop(Count);
        if (replacements.Overlaps(items))
            replacements = meter.ScratchCopy(replacements);
        for (int index = 0; index < replacements.Length; index++)
            items[Start + index * Step] = replacements[index];
    }

    /// <summary>Moves the items that are not selected to the start, and returns their number.</summary>
    public int Remove<T>(Meter meter, Span<T> items)
    {
        if (Count == 0)
            return items.Length;
        int first = Step > 0 ? Start : Start + (Count - 1) * Step;
        meter.Loop(items.Length - first);
        int kept = first;
        for (int index = first, removed = 0; index < items.Length; index++)
        {
            if (removed < Count && index == first + (long)removed * Math.Abs(Step))
                removed++;
            else
                items[kept++] = items[index];
        }
        return kept;
    }

    /// <summary>Implements <c>slice.indices</c> with arbitrary precision, because ranges can have any size.</summary>
    public static (BigInteger Start, BigInteger Stop, BigInteger Step) Exactly(
        Meter meter,
        SliceObject slice,
        BigInteger length
    )
    {
        // This also rejects non-integers.
        bool isBackward = Resolve(slice, 0).Step < 0;
        if (length.GetBitLength() > 64)
            IntegerArithmetic.Charge(meter, length.GetBitLength());
        BigInteger lowest = isBackward ? -1 : 0,
            highest = length + lowest;
        return (
            Within(slice.Start, isBackward ? highest : lowest),
            Within(slice.Stop, isBackward ? lowest : highest),
            slice.Step.IsNone ? 1 : PlainData.Integer(PlainData.Unwrap(slice.Step))
        );

        BigInteger Within(Value bound, BigInteger none)
        {
            BigInteger place = bound.IsNone ? none : PlainData.Integer(PlainData.Unwrap(bound));
            if (Math.Max(place.GetBitLength(), length.GetBitLength()) is > 64 and var bits)
                IntegerArithmetic.Charge(meter, bits);
            return bound.IsNone ? none : BigInteger.Clamp(place.Sign < 0 ? place + length : place, lowest, highest);
        }
    }

    /// <summary>Resolves a slice for a sequence that fits in memory.</summary>
    private static (long Start, long Stop, long Step) Resolve(SliceObject slice, long length)
    {
        long step = slice.Step.IsNone ? 1 : Clamp(slice.Step);
        if (step == 0)
            throw ProgramErrors.Value("slice step cannot be zero");
        // With a negative step, the lower limit is the position before the first item.
        long lowest = step < 0 ? -1 : 0;
        long highest = step < 0 ? length - 1 : length;
        (long first, long last) = step < 0 ? (highest, lowest) : (lowest, highest);
        long start = slice.Start.IsNone ? first : ResolveIndex(slice.Start, length, lowest, highest);
        long stop = slice.Stop.IsNone ? last : ResolveIndex(slice.Stop, length, lowest, highest);
        return (start, stop, step);
    }

    /// <summary>Resolves bounds as <c>find</c> and <c>index</c> do. The start can be beyond the end.</summary>
    /// <param name="end">The exclusive end.</param>
    /// <param name="takesNone">Whether None is allowed for either bound.</param>
    /// <exception cref="ProgramError">A bound is not an integer.</exception>
    public static (int Start, int End) Bounds(Value start, Value end, int length, bool takesNone = true)
    {
        long first = start.IsNone && takesNone ? 0 : Math.Max(0, FromEnd(Clamp(start, takesNone), length));
        long last = end.IsNone && takesNone ? length : Math.Clamp(FromEnd(Clamp(end, takesNone), length), 0, length);
        return ((int)Math.Min(first, int.MaxValue), (int)last);
    }

    /// <summary>Resolves the index of <c>insert</c>, which is never out of range.</summary>
    public static int Insertion(long index, int length) => (int)Math.Clamp(FromEnd(index, length), 0, length);

    private static long ResolveIndex(Value bound, long length, long lowest, long highest) =>
        Math.Clamp(FromEnd(Clamp(bound), length), lowest, highest);

    private static long FromEnd(long index, long length) => index < 0 ? index + length : index;

    /// <summary>Clamps integers that exceed every possible length.</summary>
    private static long Clamp(Value bound, bool takesNone = true)
    {
        Value plain = PlainData.Unwrap(bound);
        if (plain.IsIntegral)
            return Math.Clamp(plain.Bits, long.MinValue / 2, long.MaxValue / 2);
        if (plain.Ref is BigIntegerObject big)
            return big.Number.Sign > 0 ? long.MaxValue / 2 : long.MinValue / 2;
        throw ProgramErrors.NotAnInteger(
            plain,
            $"slice indices must be integers {(takesNone ? "or None " : "")}or have an __index__ method"
        );
    }
}
