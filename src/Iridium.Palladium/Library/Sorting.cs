using System.Numerics;
using System.Runtime.CompilerServices;
using Iridium.Vm.Values;

namespace Iridium.Palladium.Library;

/// <summary>A stable sort for keys that are plain data. Sorted or reversed input takes one pass.</summary>
internal static class Sorting
{
    /// <summary>Shorter runs are extended by insertion sort.</summary>
    private const int ShortRun = 24;

    /// <summary>Sorts items by their keys.</summary>
    /// <param name="keys">The key of each item, or the items themselves.</param>
    /// <param name="raises">Whether unorderable keys raise a TypeError instead of returning false.</param>
    /// <returns>False, with no change, if comparing the keys needs user code.</returns>
    public static bool TrySort(
        Heap heap,
        ReadOnlySpan<Value> keys,
        Span<Value> items,
        bool isReversed,
        bool raises = false
    )
    {
        if (items.Length < 2)
            return true;
        heap.Meter.Work((long)items.Length * BitOperations.Log2((uint)items.Length) / 2);
        // Where a NaN ends up depends on the order of the comparisons, and the prelude has CPython's.
        if (!raises && HasNaN(keys))
            return false;
        if (keys[0].Object is { Class: { HasUserOrdering: true, GeneratedMethods.Less: null } })
            return false;
        Span<Entry> entries =
            items.Length <= ShortRun ? stackalloc Entry[ShortRun] : heap.Meter.Scratch<Entry>(items.Length);
        entries = entries[..items.Length];
        SortRank.Kind kind = SortRank.KindOf(keys, out bool isExact);
        for (int index = 0; index < entries.Length; index++)
        {
            long rank = SortRank.Of(keys[index], kind);
            entries[index] = new Entry(isReversed ? ~rank : rank, index);
        }
        bool hasFailed = false;
        try
        {
            var order = new Order(heap, isExact ? default : keys, isReversed, raises, ref hasFailed);
            if (entries.Length <= ShortRun)
                ExtendRun(entries, 0, order);
            else
                Merge(heap.Meter, entries, order);
        }
        catch (ProgramError) when (!raises)
        {
            heap.Meter.ChargeThrow();
            return false;
        }
        // The prelude compares in CPython's order, so its error names the same two keys.
        if (hasFailed)
            return false;
        Permute(items, entries);
        return true;
    }

    private static bool HasNaN(ReadOnlySpan<Value> keys)
    {
        foreach (Value key in keys)
            if (key.IsFloat && double.IsNaN(key.Float))
                return true;
        return false;
    }

    private static void Permute(Span<Value> items, Span<Entry> sorted)
    {
        // Each cycle of the permutation is followed in place, which saves a copy of the items.
        for (int first = 0; first < items.Length; first++)
        {
            Value displaced = items[first];
            for (int to = first; sorted[to].Place is >= 0 and var from; to = from)
            {
                items[to] = from == first ? displaced : items[from];
                sorted[to] = new Entry(0, -1);
            }
        }
    }

    /// <summary>Merges adjacent sorted runs until one remains.</summary>
    private static void Merge(Meter meter, Span<Entry> entries, in Order order)
    {
        var ends = new MeteredList<int>(meter);
        for (int start = 0; start < entries.Length; )
        {
            start = ExtendRun(entries, start, order);
            ends.Add(start);
        }
        Span<Entry> from = entries;
        Span<Entry> to = ends.Count > 1 ? meter.Scratch<Entry>(entries.Length) : entries;
        while (ends.Count > 1)
        {
            int start = 0;
            int kept = 0;
            for (int run = 0; run < ends.Count; run += 2)
            {
                int middle = ends[run];
                int end = run + 1 < ends.Count ? ends[run + 1] : middle;
                Merge(from[start..middle], from[middle..end], to[start..], order);
                start = end;
                ends[kept++] = start;
            }
            ends.Truncate(kept);
            Span<Entry> merged = to;
            to = from;
            from = merged;
        }
        if (from != entries)
            from.CopyTo(entries);
    }

    /// <returns>The end of the sorted run that starts at an index. A short run is extended.</returns>
    private static int ExtendRun(Span<Entry> entries, int start, in Order order)
    {
        int end = start + 1;
        if (end == entries.Length)
            return end;
        if (order.IsLess(entries[end], entries[start]))
        {
            do end++;
            while (end < entries.Length && order.IsLess(entries[end], entries[end - 1]));
            entries[start..end].Reverse();
        }
        else
        {
            do end++;
            while (end < entries.Length && !order.IsLess(entries[end], entries[end - 1]));
        }
        for (int last = Math.Min(start + ShortRun, entries.Length); end < last; end++)
        {
            Entry entry = entries[end];
            int place = end;
            // Ranks are compared so quickly that a linear search beats a binary one, whose branches cannot be
            // predicted.
            for (; place > start && entry.Rank < entries[place - 1].Rank; place--)
                entries[place] = entries[place - 1];
            if (place > start && entry.Rank == entries[place - 1].Rank && !order.IsByRank)
                for (int low = FindAmongEqualRanks(entries[..place], start, entry, order); place > low; place--)
                    entries[place] = entries[place - 1];
            entries[place] = entry;
        }
        return end;
    }

    private static int FindAmongEqualRanks(ReadOnlySpan<Entry> sorted, int low, Entry entry, in Order order)
    {
        for (int high = sorted.Length; low < high; )
        {
            int middle = (low + high) / 2;
            if (order.IsLess(entry, sorted[middle]))
                high = middle;
            else
                low = middle + 1;
        }
        return low;
    }

    private static void Merge(ReadOnlySpan<Entry> left, ReadOnlySpan<Entry> right, Span<Entry> to, in Order order)
    {
        if (!right.IsEmpty && order.IsLess(right[0], left[^1]))
        {
            int place = 0;
            while (!left.IsEmpty && !right.IsEmpty)
            {
                if (order.IsLess(right[0], left[0]))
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

    /// <remarks>It holds no reference, so moving it needs no write barrier.</remarks>
    private readonly record struct Entry(long Rank, int Place);

    /// <summary>
    /// Compares ranks, and the keys themselves only if their ranks are equal. There are no keys if ranks decide alone.
    /// Once a comparison has failed, no key is less than another, so the sort ends soon.
    /// </summary>
    private readonly ref struct Order(
        Heap heap,
        ReadOnlySpan<Value> keys,
        bool isReversed,
        bool raises,
        ref bool hasFailed
    )
    {
        private readonly ref bool _hasFailed = ref hasFailed;
        private readonly ReadOnlySpan<Value> _keys = keys;

        public bool IsByRank => _keys.IsEmpty;

        /// <summary>Whether the first entry must come before the second one.</summary>
        [MethodImpl(MethodImplOptions.AggressiveInlining)]
        public bool IsLess(Entry left, Entry right) =>
            left.Rank != right.Rank || _keys.IsEmpty ? left.Rank < right.Rank : IsKeyLess(left.Place, right.Place);

        private bool IsKeyLess(int left, int right)
        {
            if (_hasFailed)
                return false;
            Value first = _keys[isReversed ? right : left];
            Value second = _keys[isReversed ? left : right];
            heap.Meter.Work(1);
            if (PlainData.TryLess(heap, first, second, out bool less))
                return less;
            if (raises && !Classes.Of(first).HasUserOrdering && !Classes.Of(second).HasUserOrdering)
                throw ProgramErrors.Type(PlainData.DescribeUnordered(first, second, "<"));
            _hasFailed = true;
            return false;
        }
    }
}
