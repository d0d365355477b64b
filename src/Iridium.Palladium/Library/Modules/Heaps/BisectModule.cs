using Iridium.Vm.Values;

namespace Iridium.Palladium.Library.Modules.Heaps;

/// <summary>
/// <c>_bisect</c>: binary search in lists and tuples of plain data. The prelude searches everything else.
/// </summary>
internal static class BisectModule
{
    private const string Parameters = "a, x, lo=0, hi=None, *, key=None";

    public static NativeModule Module { get; } =
        new(
            "_bisect",
            new MemberTable
            {
                { "bisect_left", Parameters, (ref call) => Search(ref call, isRight: false, inserts: false) },
                { "bisect_right", Parameters, (ref call) => Search(ref call, isRight: true, inserts: false) },
                { "insort_left", Parameters, (ref call) => Search(ref call, isRight: false, inserts: true) },
                { "insort_right", Parameters, (ref call) => Search(ref call, isRight: true, inserts: true) },
            }
        );

    private static Value Search(ref NativeCall call, bool isRight, bool inserts)
    {
        long low = call.Integer(2);
        if (low < 0)
            return call.ValueError("lo must be non-negative");
        Value high = call[3].IsNone ? Value.None : call.Integer(3);
        Value wanted = inserts ? KeyOf(ref call, call[1]) : call[1];
        long place = wanted.IsBound ? TrySearch(ref call, call[0], wanted, low, high, isRight) : -1;
        if (place < 0 || inserts && call[0].Ref is not ListObject)
            return call.DeferIfNeeded("bisect_items", call[0], call[1], low, high, call[4], isRight, inserts);
        if (!inserts)
            return place;
        var list = (ListObject)call[0].Ref!;
        list.Insert(call.Heap, (int)Math.Min(place, list.Count), call[1]);
        return Value.None;
    }

    /// <returns>An unbound value if the key function needs the machine, or has raised an exception.</returns>
    private static Value KeyOf(ref NativeCall call, Value item) =>
        call[4].IsNone ? item : DirectCalls.TryApply(ref call, call[4], item);

    /// <returns>The index, or -1 if user code is needed or the range exceeds the sequence.</returns>
    private static long TrySearch(ref NativeCall call, Value sequence, Value item, long low, Value end, bool isRight)
    {
        if (sequence.Ref is not (ListObject { Class.IsBuiltIn: true } or TupleObject { Class.IsBuiltIn: true }))
            return -1;
        ReadOnlySpan<Value> items = sequence.Ref is ListObject list ? list.Items : ((TupleObject)sequence.Ref!).Items;
        long high = end.IsNone ? items.Length : end.Bits;
        if (high > items.Length)
            return -1;
        while (low < high)
        {
            call.Work(1);
            int middle = (int)((low + high) / 2);
            if (KeyOf(ref call, items[middle]) is not { IsBound: true } key)
                return -1;
            (Value left, Value right) = isRight ? (item, key) : (key, item);
            bool isLess = left.Bits < right.Bits;
            if (!(left.IsInteger && right.IsInteger) && !PlainData.TryLess(call.Heap, left, right, out isLess))
                return -1;
            if (isLess == isRight)
                high = middle;
            else
                low = middle + 1;
        }
        return low;
    }
}
