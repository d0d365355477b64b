using Iridium.Vm.Values;

namespace Iridium.Palladium.Library.Modules.Collections;

/// <summary><c>_collections</c>: native support for the Python module <c>collections</c>.</summary>
internal static class CollectionsModule
{
    public static NativeModule Module { get; } =
        new(
            "_collections",
            new MemberTable
            {
                { "deque", DequeObject.Type },
                { "count_items", "counts, items, /", CountItems },
                { "most_common", "counts, limit, /", MostCommon },
                { "move_to_end", "table, key, /", MoveToEnd },
                { "move_last_to_front", "table, /", MoveLastToFront },
                { "copy_plain", "value, default, /", PlainCopy.Copy },
            }
        )
        {
            Types =
            {
                [DequeObject.Type] = DequeMembers.Table,
                [DequeIterator.Type] = new() { { "__iter__", "self, /", (ref call) => call[0] } },
            },
        };

    /// <summary>
    /// Returns the pairs with the highest counts, ties in insertion order; None unless all counts are small integers.
    /// </summary>
    private static Value MostCommon(ref NativeCall call)
    {
        // This sort cannot pause, so a larger counter is left to the Python code.
        const int maxEntries = 100_000;
        var counts = call.Object<DictObject>(0);
        if (counts.End > maxEntries || !call[1].IsNone && !call[1].IsInteger)
            return Value.None;
        call.Work(counts.End * (1L + System.Numerics.BitOperations.Log2((uint)counts.End)) / 4);
        long[] order = call.Meter.Scratch<long>(counts.Count);
        int used = 0;
        foreach (int index in counts.Indexes)
        {
            if (counts.ItemAt(index) is not { IsInteger: true, Bits: > int.MinValue and <= int.MaxValue } count)
                return Value.None;
            order[used++] = -count.Bits << 32 | (uint)index;
        }
        Array.Sort(order);
        int length = call[1].IsNone ? order.Length : (int)Math.Clamp(call[1].Bits, 0, order.Length);
        call.Meter.Reserve(length * TupleObject.BytesFor(2));
        var pairs = new ListObject(call.Meter, length);
        foreach (long entry in order.AsSpan(0, length))
            pairs.Add(call.Heap, new TupleObject(counts.KeyAt((int)entry), counts.ItemAt((int)entry)));
        return pairs;
    }

    /// <returns>False, with no change, if the key is missing or needs user code.</returns>
    private static Value MoveToEnd(ref NativeCall call)
    {
        var table = call.Object<DictObject>(0);
        if (!table.TryFind(call.Heap, call[1], out int index) || index < 0)
            return false;
        table.MoveToEnd(call.Meter, index);
        return true;
    }

    private static Value MoveLastToFront(ref NativeCall call)
    {
        if (call.Object<DictObject>(0) is { Count: > 0 } table)
            table.MoveLastToFront(call.Meter);
        return Value.None;
    }

    /// <summary>Increments a dict's count for each item.</summary>
    /// <returns>The remaining items, as soon as one needs user code.</returns>
    private static Value CountItems(ref NativeCall call)
    {
        var counts = call.Object<DictObject>(0);
        if (!Iterables.TryTake(ref call, call[1], out ReadOnlySpan<Value> items))
            return Iterables.Leave(ref call, 1);
        call.Work(HashTable.LookupFuel * items.Length);
        for (int index = 0; index < items.Length; index++)
        {
            Value item = items[index];
            int place = counts.FindFast(ref item);
            if (place < -1 && !counts.TryFind(call.Heap, item, out place))
                return new TupleObject(call.Meter.Copy(items[index..]));
            if (place < 0)
                counts.TrySet(call.Heap, items[index], 1);
            else if (counts.ItemAt(place) is { IsInteger: true } count && count.Bits < long.MaxValue)
                counts.ItemAt(place) = count.Bits + 1;
            else
                return new TupleObject(call.Meter.Copy(items[index..]));
        }
        return TupleObject.Empty;
    }
}
