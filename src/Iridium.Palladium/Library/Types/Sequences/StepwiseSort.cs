using System.Runtime.InteropServices;
using Iridium.Vm.Values;

namespace Iridium.Palladium.Library;

/// <summary>
/// The steps of the prelude's <c>sort_in_steps</c>, a merge sort that can pause. Its only state is the order of the
/// indexes, in two bytearrays.
/// </summary>
internal static class StepwiseSort
{
    /// <summary>The number of indexes that one step produces.</summary>
    public const int PartLength = 4096;

    /// <summary>Numbers compare faster than other keys, so more of them are sorted without a pause.</summary>
    private const int MaxNumbersAtOnce = 32 * PartLength;

    /// <summary>Whether sorting in one piece would hold the thread too long.</summary>
    public static bool IsNeeded(Meter meter, ReadOnlySpan<Value> keys)
    {
        if (keys.Length <= 2 * PartLength)
            return false;
        if (keys.Length > MaxNumbersAtOnce)
            return true;
        meter.Scan<Value>(keys.Length);
        foreach (Value key in keys)
            if (keys[0].IsInteger ? !key.IsInteger : !key.IsFloat)
                return true;
        return false;
    }

    /// <summary>
    /// Fills one part of the target: by sorting if the width is 0, or else by merging two runs of the source.
    /// </summary>
    /// <returns>False if comparing the keys needs user code.</returns>
    public static Value SortPart(ref NativeCall call)
    {
        ReadOnlySpan<Value> keys = call.Object<ListObject>(0).Items;
        Span<int> source = Indexes(ref call, 1, keys.Length),
            target = Indexes(ref call, 2, keys.Length);
        long width = call.Integer(3);
        long start = call.Integer(4);
        bool isReversed = call.Truth(5);
        if ((ulong)start >= (ulong)keys.Length || (ulong)width > (ulong)keys.Length)
            throw ProgramErrors.Value("list modified during sort");
        target = target.Slice((int)start, Math.Min(PartLength, keys.Length - (int)start));
        call.Work(target.Length);
        if (width == 0)
        {
            Span<Value> places = call.Meter.Scratch<Value>(target.Length);
            for (int index = 0; index < places.Length; index++)
                places[index] = start + index;
            if (!Sorting.TrySort(call.Heap, keys.Slice((int)start, places.Length), places, isReversed))
                return false;
            for (int index = 0; index < places.Length; index++)
                target[index] = (int)places[index].Bits;
            return true;
        }
        int first = (int)(start - start % (2 * width)),
            middle = (int)Math.Min(first + width, keys.Length);
        var order = new Order(call.Heap, keys, isReversed);
        try
        {
            int end = (int)Math.Min(middle + width, keys.Length);
            Merge(order, source[first..middle], source[middle..end], (int)start - first, target);
            return true;
        }
        catch (Exception other) when (other is ProgramNeededException or ProgramError)
        {
            call.Meter.ChargeThrow();
            return false;
        }
    }

    /// <summary>Puts the items in the order of the indexes.</summary>
    public static Value Permute(ref NativeCall call)
    {
        Span<Value> items = call.Object<ListObject>(0).Items;
        ReadOnlySpan<int> places = Indexes(ref call, 1, items.Length);
        call.Work(items.Length / 2);
        Span<Value> before = call.Meter.Scratch<Value>(items.Length);
        items.CopyTo(before);
        for (int index = 0; index < items.Length; index++)
            items[index] = before[places[index]];
        return Value.None;
    }

    private static Span<int> Indexes(scoped ref NativeCall call, int argument, int count) =>
        call.Object<ByteArrayObject>(argument) is var array && array.Count == count * sizeof(int)
            ? MemoryMarshal.Cast<byte, int>(array.Bytes)
            : throw ProgramErrors.Value("list modified during sort");

    /// <summary>
    /// Writes the part of two runs' stable merge that follows its first <paramref name="skipped"/> indexes.
    /// </summary>
    private static void Merge(
        Order order,
        ReadOnlySpan<int> left,
        ReadOnlySpan<int> right,
        int skipped,
        Span<int> target
    )
    {
        // A binary search finds how many of the skipped indexes come from the left run.
        int inLeft = Math.Max(0, skipped - right.Length);
        for (int high = Math.Min(skipped, left.Length); inLeft < high; )
        {
            int middle = (inLeft + high) / 2;
            if (order.IsLess(right[skipped - middle - 1], left[middle]))
                high = middle;
            else
                inLeft = middle + 1;
        }
        int inRight = skipped - inLeft;
        foreach (ref int place in target)
            place =
                inLeft == left.Length || inRight < right.Length && order.IsLess(right[inRight], left[inLeft])
                    ? right[inRight++]
                    : left[inLeft++];
    }

    private readonly ref struct Order(Heap heap, ReadOnlySpan<Value> keys, bool isReversed)
    {
        private readonly ReadOnlySpan<Value> _keys = keys;

        public bool IsLess(int first, int second)
        {
            (Value left, Value right) = isReversed ? (_keys[second], _keys[first]) : (_keys[first], _keys[second]);
            if (left.IsInteger && right.IsInteger)
                return left.Bits < right.Bits;
            if (left.IsFloat && right.IsFloat)
                return left.Float < right.Float;
            heap.Meter.Work(1);
            return PlainData.TryLess(heap, left, right, out bool less) ? less : throw new ProgramNeededException();
        }
    }

    /// <summary>Ends a native comparison that needs the program's own code.</summary>
    private sealed class ProgramNeededException : Exception;
}
