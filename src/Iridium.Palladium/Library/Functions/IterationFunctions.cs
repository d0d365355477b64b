using System.Numerics;
using Iridium.Vm.Values;

namespace Iridium.Palladium.Library;

/// <summary>Built-in functions that consume iterables.</summary>
internal static class IterationFunctions
{
    public static MemberTable Table { get; } = new()
    {
        { "len", "obj, /", Length },
        { "all", "iterable, /", static (ref call) => FindByTruth(ref call, "all_items", endsWith: false) },
        { "any", "iterable, /", static (ref call) => FindByTruth(ref call, "any_item", endsWith: true) },
        { "max", "*args, key=None, default=", static (ref call) => Choose(ref call, "max", ">") },
        { "min", "*args, key=None, default=", static (ref call) => Choose(ref call, "min", "<") },
        { "sorted", "iterable, /, *, key=None, reverse=False", Sorted },
        { "sum", "iterable, /, start=0", Sum },
        { "_first_items", "source, count, /", static (ref call) => new FirstItemsIterator(call[0], call.Integer(1)) },
        { "_sort_by_keys", "items, keys, reverse, /", SortByKeys },
        { "_keys_of", "key, items, /", KeysOf },
        { "_sort_part", "keys, source, target, width, start, reverse, /", StepwiseSort.SortPart },
        { "_permute", "items, places, /", StepwiseSort.Permute },
        { "_add_all", "total, items, /", AddAll },
        { "_add", "total, item, /", Add },
        { "_total", "total, /", static (ref call) => call[0].Ref is RunningTotal total ? total.ChargeResult(call.Meter) : call[0] },
        { "_new_total", "start, /", static (ref call) => new RunningTotal(call[0]) },
    };

    private static Value Length(ref NativeCall call)
    {
        Value value = call[0];
        switch (value.Ref)
        {
            case string text:
                return call.Meter.CodePoints.Length(text);
            case HeapObject { PlainLength: >= 0 and var length } item when !item.Class.Has(ClassTraits.Length):
                return length;
            case GrowingString growing:
                return growing.Length(call.Meter);
        }
        Value method = call.Machine.FindMember(value, "__len__");
        if (!method.IsBound) return call.Raise(ErrorKind.TypeError, $"object of type '{Classes.Of(value).FullName}' has no len()");
        return method.Ref is NativeFunction ? call.Call(method, value) : call.Defer("length_by_method", method, value);
    }

    /// <summary>Implements <c>any</c> and <c>all</c>: searches for an item with the given truth value.</summary>
    private static Value FindByTruth(ref NativeCall call, string prelude, bool endsWith)
    {
        if (!Iterables.TryOpen(ref call, call[0], out Value iterator))
            return call.Machine.Outcome == NativeOutcome.Nothing ? call.Defer(prelude, call[0]) : default;
        while (call.Machine.TryNext(iterator, out Value item))
        {
            call.Work(1);
            if (!ValueMachine.TryTruth(item, out bool truth)) return call.Defer(prelude, new TupleObject([item]), iterator);
            if (truth == endsWith) return endsWith;
        }
        return call.Machine.Outcome == NativeOutcome.Nothing ? !endsWith : default(Value);
    }

    private static Value Choose(ref NativeCall call, string name, string symbol)
    {
        var given = call.Object<TupleObject>(0);
        if (given.Count == 0) return call.Raise(ErrorKind.TypeError, $"{name} expected at least 1 argument, got 0");
        if (given.Count > 1 && call.Has(2))
            return call.Raise(ErrorKind.TypeError, $"Cannot specify a default for {name}() with multiple positional arguments");
        Value source = given.Count == 1 ? given[0] : given;
        if (!call[1].IsNone || !Iterables.TryGet(ref call, source, out ReadOnlySpan<Value> items))
            return call.Machine.Outcome == NativeOutcome.Nothing
                ? call.Defer("choose_item", name, source, call[1], call.Has(2), call[2]) : default;
        if (items.IsEmpty) return call.Has(2) ? call[2] : call.Raise(ErrorKind.ValueError, $"{name}() iterable argument is empty");
        call.Work(items.Length);
        Value best = items[0];
        foreach (Value item in items[1..])
        {
            if (!PlainData.TryOrder(call.Meter, item, best, symbol, out bool isBetter))
                return call.Defer("choose_item", name, source, Value.None, false, Value.None);
            if (isBetter) best = item;
        }
        return best;
    }

    private static Value Sorted(ref NativeCall call)
    {
        bool isReversed = call.Truth(2);
        if (call[1].IsNone && Iterables.TryGet(ref call, call[0], out ReadOnlySpan<Value> items))
        {
            var sorted = new ListObject(call.Meter, items);
            if (StepwiseSort.IsNeeded(call.Meter, items)) return call.Defer("sorted_in_steps", sorted, sorted, isReversed);
            if (Sorting.TrySort(call.Meter, items, sorted.Items, isReversed)) return sorted;
        }
        return call.Machine.Outcome == NativeOutcome.Nothing ? call.Defer("sorted_by_key", call[0], call[1], isReversed) : default;
    }

    /// <summary>For the prelude: applies a getter to each item. Returns None if the key is another function or needs user code.</summary>
    private static Value KeysOf(ref NativeCall call)
    {
        // Python code takes over for long lists, because it can be interrupted.
        const int maxItems = 200_000;
        var items = call.Object<ListObject>(1);
        if (call[0].Ref is not Modules.Operators.IPlainGetter getter || !Classes.Of(call[0]).IsBuiltIn || items.Count > maxItems) return Value.None;
        var keys = new ListObject(call.Meter, items.Items);
        foreach (ref Value item in keys.Items)
        {
            call.Work(1);
            if (!(item = getter.TryGet(call.Machine, item)).IsBound) return Value.None;
        }
        return keys;
    }

    /// <summary>For the prelude: returns the items sorted by precomputed keys.</summary>
    private static Value SortByKeys(ref NativeCall call)
    {
        var items = call.Object<ListObject>(0);
        if (call.Object<ListObject>(1).Count != items.Count) return call.Raise(ErrorKind.ValueError, "list modified during sort");
        if (StepwiseSort.IsNeeded(call.Meter, call.Object<ListObject>(1).Items)) return call.Defer("sorted_in_steps", items, call[1], call[2]);
        var sorted = new ListObject(call.Meter, items.Items);
        return Sorting.TrySort(call.Meter, call.Object<ListObject>(1).Items, sorted.Items, call[2].Bits != 0)
            ? sorted : call.Defer("merge_sort", items, call[1], call[2]);
    }

    private static Value Sum(ref NativeCall call)
    {
        if (call[1].Ref is string) return call.Raise(ErrorKind.TypeError, "sum() can't sum strings [use ''.join(seq) instead]");
        if (call[1].Ref is BytesObject) return call.Raise(ErrorKind.TypeError, "sum() can't sum bytes [use b''.join(seq) instead]");
        if (call[1].Ref is ByteArrayObject) return call.Raise(ErrorKind.TypeError, "sum() can't sum bytearray [use b''.join(seq) instead]");
        if (call[0].Ref is RangeObject { Count: > 0 } range && call[1].IsInteger)
            return Value.Of(call[1].Bits + range.Count * ((BigInteger)range[0] + range[range.Count - 1]) / 2);
        if (!Iterables.TryOpen(ref call, call[0], out Value iterator))
            return call.Machine.Outcome == NativeOutcome.Nothing ? call.Defer("sum_portions", call[0], call[1]) : default;
        var total = new RunningTotal(call[1]);
        while (call.Machine.TryNext(iterator, out Value item))
        {
            call.Work(1);
            if (!total.TryAdd(call.Meter, item)) return call.Defer("sum_items", total.ChargeResult(call.Meter), item, iterator);
        }
        return call.Machine.Outcome == NativeOutcome.Nothing ? total.ChargeResult(call.Meter) : default;
    }

    private static Value Add(ref NativeCall call)
    {
        var total = call.Object<RunningTotal>(0);
        if (!total.TryAdd(call.Meter, call[1])) return false;
        total.ChargeResult(call.Meter);
        return true;
    }

    /// <summary>For the prelude of stored images: adds a list of items and returns how many were numbers.</summary>
    private static Value AddAll(ref NativeCall call)
    {
        var total = call.Object<RunningTotal>(0);
        ReadOnlySpan<Value> items = call.Object<ListObject>(1).Items;
        call.Work(items.Length);
        for (int index = 0; index < items.Length; index++)
            if (!total.TryAdd(call.Meter, items[index])) return index;
        return items.Length;
    }
}
