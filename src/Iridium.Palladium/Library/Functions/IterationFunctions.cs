using System.Numerics;
using Iridium.Vm.Values;

namespace Iridium.Palladium.Library;

/// <summary>Built-in functions that consume iterables.</summary>
internal static class IterationFunctions
{
    public static MemberTable Table { get; } =
        new()
        {
            { "len", "obj, /", Length },
            { "all", "iterable, /", (ref call) => FindByTruth(ref call, "all_items", endsWith: false) },
            { "any", "iterable, /", (ref call) => FindByTruth(ref call, "any_item", endsWith: true) },
            { "max", "*args, key=None, default=", (ref call) => Choose(ref call, "max", ">") },
            { "min", "*args, key=None, default=", (ref call) => Choose(ref call, "min", "<") },
            { "sorted", "iterable, /, *, key=None, reverse=False", Sorted },
            { "sum", "iterable, /, start=0", Sum },
            { "_first_items", "source, count, /", (ref call) => new FirstItemsIterator(call[0], call.Integer(1)) },
            { "_collect_first", "source, count, /", CollectFirst },
            {
                "_sort_by_keys",
                "items, keys, reverse, /",
                (ref call) =>
                    SortByKeys(ref call, call.Object<ListObject>(0), call.Object<ListObject>(1), call[2].Bits != 0)
            },
            {
                "_sort",
                "items, key, reverse, /",
                (ref call) => Sort(ref call, call.Object<ListObject>(0), call[1], call[2].Bits != 0)
            },
            { "_swap_items", "first, second, /", ListMembers.SwapItems },
            {
                "_keys_of",
                "key, items, /",
                (ref call) =>
                    DirectCalls.TryMap(ref call, call[0], call.Object<ListObject>(1).Items) is { } keys ? keys
                    : call.Machine.Outcome == NativeOutcome.Nothing ? Value.None
                    : default
            },
            { "_sort_part", "keys, source, target, width, start, reverse, /", StepwiseSort.SortPart },
            { "_permute", "items, places, /", StepwiseSort.Permute },
            { "_add", "total, item, /", Add },
            {
                "_total",
                "total, /",
                (ref call) => call[0].Ref is RunningTotal total ? total.ChargeResult(call.Meter) : call[0]
            },
            {
                "_new_total",
                "start, /",
                (ref call) =>
                    call[0].Object is null or BigIntegerObject && call[0].Ref is not string
                        ? new RunningTotal(call[0])
                        : CheckStart(ref call, call[0])
            },
            { "_is_among", "value, members, /", IsAmong },
        };

    private static Value Length(ref NativeCall call)
    {
        Value value = call[0];
        switch (value.Ref)
        {
            case string text:
                return call.Heap.CodePoints.Length(text);
            case HeapObject { PlainLength: >= 0 and var length } item when !item.Class.Has(ClassTraits.Length):
                return length;
            case GrowingString growing:
                return growing.Length(call.Heap);
        }
        Value method = call.Machine.Members.FindMember(value, "__len__");
        if (!method.IsBound)
            return call.TypeError($"object of type '{value.TypeName}' has no len()");
        return method.Ref is NativeFunction ? call.Call(method, value) : call.Defer("length_by_method", method, value);
    }

    /// <summary>Implements <c>any</c> and <c>all</c>: searches for an item with the given truth value.</summary>
    private static Value FindByTruth(ref NativeCall call, string prelude, bool endsWith)
    {
        if (!Iterables.TryOpen(ref call, call[0], out Value iterator))
            return call.DeferIfNeeded(prelude, call[0]);
        while (Iteration.TryNext(call.Machine, iterator, out Value item))
        {
            call.Work(1);
            if (!Conditions.TryTruth(item, out bool truth))
                return call.Defer(prelude, new TupleObject([item]), iterator);
            if (truth == endsWith)
                return endsWith;
        }
        return call.Machine.Outcome == NativeOutcome.Nothing ? !endsWith : default(Value);
    }

    private static Value Choose(ref NativeCall call, string name, string symbol)
    {
        var given = call.Object<TupleObject>(0);
        if (given.Count == 0)
            return call.TypeError($"{name} expected at least 1 argument, got 0");
        if (given.Count > 1 && call.Has(2))
            return call.TypeError($"Cannot specify a default for {name}() with multiple positional arguments");
        Value source = given.Count == 1 ? given[0] : given;
        if (call[1].Ref is FunctionObject || !Iterables.TryGet(ref call, source, out ReadOnlySpan<Value> items))
            return ChooseInPrelude(ref call, name, source);
        if (items.IsEmpty)
            return call.Has(2) ? call[2] : call.ValueError($"{name}() iterable argument is empty");
        ReadOnlySpan<Value> keys = items;
        if (!call[1].IsNone)
        {
            if (DirectCalls.TryMap(ref call, call[1], items) is not { } mapped)
                return ChooseInPrelude(ref call, name, source);
            keys = mapped.Items;
        }
        call.Work(keys.Length);
        bool isMax = symbol[0] == '>';
        int best = 0;
        for (int index = 1; index < keys.Length; index++)
        {
            Value key = keys[index];
            Value bestKey = keys[best];
            bool isBetter;
            if (key.IsInteger && bestKey.IsInteger)
                isBetter = isMax ? key.Bits > bestKey.Bits : key.Bits < bestKey.Bits;
            else if (key.IsFloat && bestKey.IsFloat)
                isBetter = isMax ? key.Float > bestKey.Float : key.Float < bestKey.Float;
            else if (!PlainData.TryOrder(call.Heap, key, bestKey, symbol, out isBetter))
                return ChooseInPrelude(ref call, name, source);
            if (isBetter)
                best = index;
        }
        return items[best];
    }

    private static Value ChooseInPrelude(ref NativeCall call, string name, Value source) =>
        call.DeferIfNeeded("choose_item", name, source, call[1], call.Has(2), call[2]);

    /// <summary>For the compiler: <c>value in {…}</c>, given the strings and integers of the set as a tuple.</summary>
    private static Value IsAmong(ref NativeCall call)
    {
        Value value = call[0];
        ReadOnlySpan<Value> members = call.Object<TupleObject>(1).Items;
        if (!value.IsInteger && !value.IsNone && value.Ref is not string { Length: < 64 })
            return call.Defer("set_contains", call[1], value);
        call.Meter.Loop(members.Length);
        foreach (Value member in members)
            if (value.Ref is string text ? text == member.String : member.Ref == value.Ref && member.Bits == value.Bits)
                return true;
        return false;
    }

    /// <summary>For the VM: the items of an assignment such as <c>a, b = map(int, parts)</c>.</summary>
    private static Value CollectFirst(ref NativeCall call)
    {
        var items = new FirstItemsIterator(call.Object<NativeIterator>(0), call.Integer(1));
        return ListMembers.Collect(ref call, call.Meter.TakeObject(items));
    }

    private static Value Sorted(ref NativeCall call)
    {
        bool isReversed = call.Truth(2);
        if (Iterables.TryGet(ref call, call[0], out ReadOnlySpan<Value> items))
            return Sort(ref call, new ListObject(call.Meter, items), call[1], isReversed);
        return call.DeferIfNeeded("sorted_by_key", call[0], call[1], isReversed);
    }

    /// <summary>Completes a call with the sorted items of a new list.</summary>
    private static Value Sort(ref NativeCall call, ListObject items, Value key, bool isReversed)
    {
        if ((key.IsNone ? items : DirectCalls.TryMap(ref call, key, items.Items)) is { } keys)
            return SortByKeys(ref call, items, keys, isReversed);
        return call.DeferIfNeeded("sorted_by_calls", items, key, isReversed);
    }

    /// <summary>Completes a call with the items sorted by their keys. It may reorder the list itself.</summary>
    private static Value SortByKeys(ref NativeCall call, ListObject items, ListObject keys, bool isReversed)
    {
        if (keys.Count != items.Count)
            return call.ValueError("list modified during sort");
        if (StepwiseSort.IsNeeded(call.Meter, keys.Items))
            return call.Defer("sorted_in_steps", items, keys, isReversed);
        return Sorting.TrySort(call.Heap, keys.Items, items.Items, isReversed)
            ? items
            : call.Defer("merge_sort", items, keys, isReversed);
    }

    private static Value CheckStart(ref NativeCall call, Value start) =>
        start.Ref switch
        {
            string => call.TypeError("sum() can't sum strings [use ''.join(seq) instead]"),
            BytesObject => call.TypeError("sum() can't sum bytes [use b''.join(seq) instead]"),
            ByteArrayObject => call.TypeError("sum() can't sum bytearray [use b''.join(seq) instead]"),
            _ => start,
        };

    private static Value Sum(ref NativeCall call)
    {
        if (!CheckStart(ref call, call[1]).IsBound)
            return default;
        if (call[0].Ref is RangeObject { Count: > 0 } range && call[1].IsInteger)
            return Value.Of(call[1].Bits + range.Count * ((BigInteger)range[0] + range[range.Count - 1]) / 2);
        var total = new RunningTotal(call[1]);
        bool isPlainCollection =
            call[0].Ref is ListObject or TupleObject or DictViewObject
            && call[0].Object!.Class != DictViewObject.Pairs
            && call[0].Object!.Class.IsBuiltIn;
        if (isPlainCollection && Iterables.TryGet(ref call, call[0], out ReadOnlySpan<Value> items))
        {
            if (total.TryAddAll(call.Meter, items))
                return total.Result;
        }
        if (!Iterables.TryOpen(ref call, call[0], out Value iterator))
            return call.DeferIfNeeded("sum_portions", call[0], call[1]);
        while (Iteration.TryNext(call.Machine, iterator, out Value item))
        {
            call.Work(1);
            if (!total.TryAdd(call.Meter, item))
                return call.Defer("sum_items", total.ChargeResult(call.Meter), item, iterator);
        }
        return call.Machine.Outcome == NativeOutcome.Nothing ? total.ChargeResult(call.Meter) : default;
    }

    private static Value Add(ref NativeCall call)
    {
        var total = call.Object<RunningTotal>(0);
        if (!total.TryAdd(call.Meter, call[1]))
            return false;
        total.ChargeResult(call.Meter);
        return true;
    }
}
