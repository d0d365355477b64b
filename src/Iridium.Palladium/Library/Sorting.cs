using System.Numerics;
using Iridium.Vm.Values;

namespace Iridium.Palladium.Library;

/// <summary>A stable sort for keys that are plain data. Sorted or reversed input takes one pass.</summary>
internal static class Sorting
{
    /// <summary>Shorter runs are extended by insertion sort.</summary>
    private const int ShortRun = 24;

    private interface IOrder<TKey>
    {
        /// <summary>Whether the first key must come before the second one.</summary>
        bool IsLess(TKey left, TKey right);
    }

    /// <summary>Sorts items by their keys.</summary>
    /// <param name="meter">The meter to charge.</param>
    /// <param name="keys">The key of each item, or the items themselves.</param>
    /// <param name="items">The items to sort.</param>
    /// <param name="isReversed">Whether to sort in descending order.</param>
    /// <param name="raises">Whether unorderable keys raise a TypeError instead of returning false.</param>
    /// <returns>False, with no change, if comparing the keys needs user code.</returns>
    public static bool TrySort(
        Meter meter, ReadOnlySpan<Value> keys, Span<Value> items, bool isReversed, bool raises = false)
    {
        if (items.Length < 2) return true;
        meter.Work((long)items.Length * BitOperations.Log2((uint)items.Length) / 2);
        if (All(keys, static key => key.IsInteger))
            Sort(meter, keys, items, static key => key.Bits, new IntegerOrder(isReversed));
        // Where a NaN ends up depends on the order of the comparisons, and the prelude has CPython's.
        else if (!raises && HasNaN(keys)) return false;
        else if (All(keys, static key => key.IsFloat))
            Sort(meter, keys, items, static key => key.Float, new FloatOrder(isReversed));
        else if (All(keys, static key => key.Ref is string { Length: <= 64 }))
            Sort(meter, keys, items, static key => (string)key.Ref!, new StringOrder(isReversed));
        else
        {
            try
            {
                Sort(meter, keys, items, static key => key, new ValueOrder(meter, isReversed));
            }
            catch (Exception other) when (other is ProgramNeededException || other is ProgramError && !raises)
            {
                // The prelude compares in CPython's order, so its error names the same two keys.
                meter.ChargeThrow();
                return false;
            }
        }
        return true;
    }

    private static bool HasNaN(ReadOnlySpan<Value> keys)
    {
        foreach (Value key in keys)
            if (key.IsFloat && double.IsNaN(key.Float)) return true;
        return false;
    }

    private static bool All(ReadOnlySpan<Value> keys, Func<Value, bool> kind)
    {
        foreach (Value key in keys)
            if (!kind(key)) return false;
        return true;
    }

    private static void Sort<TKey, TOrder>(
        Meter meter, ReadOnlySpan<Value> keys, Span<Value> items, Func<Value, TKey> read, TOrder order)
        where TOrder : struct, IOrder<TKey>
    {
        int count = items.Length;
        Entry<TKey>[] entries = meter.Scratch<Entry<TKey>>(count);
        for (int index = 0; index < count; index++) entries[index] = new Entry<TKey>(read(keys[index]), index);
        Entry<TKey>[] sorted = Merge(meter, entries, order);
        // Each cycle of the permutation is followed in place, which saves a copy of the items.
        for (int first = 0; first < count; first++)
        {
            Value displaced = items[first];
            for (int to = first; sorted[to].Place is >= 0 and var from; to = from)
            {
                items[to] = from == first ? displaced : items[from];
                sorted[to] = new Entry<TKey>(default!, -1);
            }
        }
    }

    /// <summary>Merges adjacent sorted runs until one remains.</summary>
    private static Entry<TKey>[] Merge<TKey, TOrder>(Meter meter, Entry<TKey>[] entries, TOrder order)
        where TOrder : struct, IOrder<TKey>
    {
        var ends = new MeteredList<int>(meter);
        for (int start = 0; start < entries.Length;)
        {
            start = ExtendRun<TKey, TOrder>(entries, start, order);
            ends.Add(start);
        }
        Entry<TKey>[] from = entries;
        Entry<TKey>[] to = ends.Count > 1 ? meter.Scratch<Entry<TKey>>(entries.Length) : entries;
        while (ends.Count > 1)
        {
            int start = 0;
            int kept = 0;
            for (int run = 0; run < ends.Count; run += 2)
            {
                int middle = ends[run];
                int end = run + 1 < ends.Count ? ends[run + 1] : middle;
                Merge(from.AsSpan(start, middle - start), from.AsSpan(middle, end - middle), to.AsSpan(start), order);
                ends[kept++] = start = end;
            }
            ends.Truncate(kept);
            (from, to) = (to, from);
        }
        return from;
    }

    /// <returns>The end of the sorted run that starts at an index. A short run is extended.</returns>
    private static int ExtendRun<TKey, TOrder>(Entry<TKey>[] entries, int start, TOrder order)
        where TOrder : struct, IOrder<TKey>
    {
        int end = start + 1;
        if (end == entries.Length) return end;
        if (order.IsLess(entries[end].Key, entries[start].Key))
        {
            do end++;
            while (end < entries.Length && order.IsLess(entries[end].Key, entries[end - 1].Key));
            Array.Reverse(entries, start, end - start);
        }
        else
        {
            do end++;
            while (end < entries.Length && !order.IsLess(entries[end].Key, entries[end - 1].Key));
        }
        for (int last = Math.Min(start + ShortRun, entries.Length); end < last; end++)
        {
            Entry<TKey> entry = entries[end];
            int low = start;
            for (int high = end; low < high;)
            {
                int middle = (low + high) / 2;
                if (order.IsLess(entry.Key, entries[middle].Key)) high = middle;
                else low = middle + 1;
            }
            Array.Copy(entries, low, entries, low + 1, end - low);
            entries[low] = entry;
        }
        return end;
    }

    private static void Merge<TKey, TOrder>(
        ReadOnlySpan<Entry<TKey>> left, ReadOnlySpan<Entry<TKey>> right, Span<Entry<TKey>> to, TOrder order)
        where TOrder : struct, IOrder<TKey>
    {
        if (!right.IsEmpty && order.IsLess(right[0].Key, left[^1].Key))
        {
            int place = 0;
            while (!left.IsEmpty && !right.IsEmpty)
            {
                if (order.IsLess(right[0].Key, left[0].Key))
                {
                    to[place++] = right[0];
                    right = right[1..];
                }
                else
                {
                    to[place++] = left[0];
                    left = left[1..];
                }
            }
            to = to[place..];
        }
        left.CopyTo(to);
        right.CopyTo(to[left.Length..]);
    }

    private readonly record struct Entry<TKey>(TKey Key, int Place);

    private readonly struct IntegerOrder(bool isReversed) : IOrder<long>
    {
        public bool IsLess(long left, long right) => isReversed ? left > right : left < right;
    }

    private readonly struct FloatOrder(bool isReversed) : IOrder<double>
    {
        public bool IsLess(double left, double right) => isReversed ? left > right : left < right;
    }

    private readonly struct StringOrder(bool isReversed) : IOrder<string>
    {
        public bool IsLess(string left, string right) =>
            isReversed ? PlainData.CompareStrings(right, left) < 0 : PlainData.CompareStrings(left, right) < 0;
    }

    private readonly struct ValueOrder(Meter meter, bool isReversed) : IOrder<Value>
    {
        public bool IsLess(Value left, Value right)
        {
            if (isReversed) (left, right) = (right, left);
            meter.Work(1);
            return PlainData.TryLess(meter, left, right, out bool less) ? less : throw new ProgramNeededException();
        }
    }

    internal sealed class ProgramNeededException : Exception;
}
