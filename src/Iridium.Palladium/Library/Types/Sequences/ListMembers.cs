using Iridium.Vm.Values;

namespace Iridium.Palladium.Library;

/// <summary>The methods of <c>list</c>.</summary>
internal static class ListMembers
{
    public static MemberTable Table { get; } = MakeTable();

    private static MemberTable MakeTable()
    {
        var table = new MemberTable
        {
            { "__new__", "cls, iterable=, /", New },
            { "__init__", "self, iterable=, /", Initialize },
            { "__len__", "self, /", (ref call) => Self(ref call).Count },
            { "__iter__", "self, /", (ref call) => new IteratorObject(IteratorKind.List, call[0]) },
            { "__reversed__", "self, /", (ref call) => new IteratorObject(IteratorKind.ReversedList, call[0]) },
            { "__getitem__", "self, key, /", RetriedCalls.WithIndex(GetItem) },
            { "__setitem__", "self, key, value, /", RetriedCalls.WithIndex(SetItem) },
            { "__delitem__", "self, key, /", RetriedCalls.WithIndex(DeleteItem) },
            { "__contains__", "self, key, /", (ref call) => SequenceItems.Contains(ref call, Self(ref call).Items) },
            { "__add__", "self, value, /", Add },
            { "__iadd__", "self, value, /", (ref call) => Extend(ref call, call[0]) },
            { "__mul__", "self, value, /", Multiply },
            { "__rmul__", "self, value, /", Multiply },
            { "__imul__", "self, value, /", RetriedCalls.WithIndex(MultiplyInPlace) },
            { "append", "self, object, /", Append },
            { "clear", "self, /", (ref call) => Self(ref call).Clear() },
            { "copy", "self, /", (ref call) => new ListObject(call.Meter, Self(ref call).Items) },
            { "count", "self, value, /", (ref call) => SequenceItems.Count(ref call, Self(ref call).Items) },
            { "extend", "self, iterable, /", (ref call) => Extend(ref call, Value.None) },
            { "index", "self, value, start=0, stop=9223372036854775807, /", Index },
            { "insert", "self, index, object, /", Insert },
            { "pop", "self, index=-1, /", Pop },
            { "remove", "self, value, /", Remove },
            { "reverse", "self, /", Reverse },
            { "sort", "self, /, *, key=None, reverse=False", Sort },
        };
        Comparisons.AddTo(table, static value => value.Ref is ListObject);
        table.AddClassMethod("__class_getitem__", "cls, key, /", GenericAlias.Of);
        return table;
    }

    private static ListObject Self(ref NativeCall call) => call.Object<ListObject>(0);

    private static Value New(ref NativeCall call)
    {
        ClassObject type = call.Object<ClassObject>(0);
        // A subclass's arguments are for its __init__.
        if (!type.IsBuiltIn)
            return new ListObject(call.Meter, 0, type);
        if (!call.Has(1))
            return new ListObject(call.Meter);
        if (call[1].Ref is NativeIterator { RarelyDefers: true, Class.IsBuiltIn: true } source)
            return Collect(ref call, source);
        if (Iterables.TryMakeList(ref call, call[1]) is { } list)
            return list;
        return call.DeferIfNeeded("collect", call[1]);
    }

    /// <summary>Takes items natively for as long as that is possible, and leaves the rest to the prelude.</summary>
    public static Value Collect(ref NativeCall call, NativeIterator source)
    {
        // The prelude takes more items than this, because it can be interrupted.
        const int MaxItems = 4096;
        var list = new ListObject(call.Meter, ListObject.CapacityFor(source) is > 0 and var known ? known : 8);
        while (Iteration.TryNext(call.Machine, source, out Value item))
        {
            call.Work(1);
            list.Add(call.Heap, item);
            if (list.Count == MaxItems)
                return call.Defer("list_extend", list, source, list);
        }
        return call.Machine.Outcome switch
        {
            NativeOutcome.Nothing => list,
            NativeOutcome.Deferred => call.Machine.TryDeferred("collect_after", list, source),
            _ => default(Value),
        };
    }

    private static Value Initialize(ref NativeCall call)
    {
        ListObject list = Self(ref call);
        list.Clear();
        if (!call.Has(1))
            return Value.None;
        if (!Iterables.TryTake(ref call, call[1], out ReadOnlySpan<Value> items))
            return Iterables.Leave(ref call, 1);
        list.AddRange(call.Heap, items);
        return Value.None;
    }

    private static Value GetItem(ref NativeCall call)
    {
        ListObject list = Self(ref call);
        if (call[1].Ref is SliceObject slice)
        {
            SliceIndexes range = SliceIndexes.Of(slice, list.Count);
            return ListObject.FromChargedArray(call.Meter, range.Take<Value>(call.Meter, list.Items));
        }
        return SequenceItems.TryResolveIndex(ref call, list.Count, "list", "list index out of range", out int index)
            ? list[index]
            : default;
    }

    private static Value SetItem(ref NativeCall call)
    {
        ListObject list = Self(ref call);
        if (call[1].Ref is not SliceObject slice)
        {
            if (!TryResolveAssignedIndex(ref call, list, out int place))
                return default;
            list[place] = call[2];
            return Value.None;
        }
        if (!Iterables.TryTake(ref call, call[2], out ReadOnlySpan<Value> items))
            return Iterables.Leave(ref call, 2, "must assign iterable to extended slice");
        call.Work(items.Length / 8);
        if (ReferenceEquals(call[2].Ref, list))
            items = call.Meter.ScratchCopy(items);
        SliceIndexes range = SliceIndexes.Of(slice, list.Count);
        if (range.Step == 1)
            list.Replace(call.Heap, range.Start, range.Count, items);
        else if (items.Length != range.Count)
            return call.ValueError(
                $"attempt to assign sequence of size {items.Length} to extended slice of size {range.Count}"
            );
        else
            range.Assign(call.Meter, list.Items, items);
        return Value.None;
    }

    private static bool TryResolveAssignedIndex(ref NativeCall call, ListObject list, out int place) =>
        SequenceItems.TryResolveIndex(ref call, list.Count, "list", "list assignment index out of range", out place);

    private static Value DeleteItem(ref NativeCall call)
    {
        ListObject list = Self(ref call);
        if (call[1].Ref is not SliceObject slice)
        {
            if (!TryResolveAssignedIndex(ref call, list, out int place))
                return default;
            list.RemoveRange(call.Meter, place, 1);
            return Value.None;
        }
        SliceIndexes range = SliceIndexes.Of(slice, list.Count);
        if (range.Count == 0)
            return Value.None;
        if (range.Step == 1)
            list.RemoveRange(call.Meter, range.Start, range.Count);
        else
            list.RemoveRange(call.Meter, range.Remove(call.Meter, list.Items), range.Count);
        return Value.None;
    }

    private static Value Add(ref NativeCall call)
    {
        if (call[1].Ref is not ListObject other)
            return SingletonObject.NotImplemented;
        return ListObject.FromChargedArray(call.Meter, call.Meter.Concat<Value>(Self(ref call).Items, other.Items));
    }

    private static Value Extend(ref NativeCall call, Value result)
    {
        ListObject list = Self(ref call);
        if (!Iterables.TryTake(ref call, call[1], out ReadOnlySpan<Value> items))
            return call.DeferIfNeeded("list_extend", list, call[1], result);
        if (ReferenceEquals(call[1].Ref, list))
            items = call.Meter.ScratchCopy(items);
        call.Work(items.Length / 8);
        list.AddRange(call.Heap, items);
        return result;
    }

    private static Value Multiply(ref NativeCall call) =>
        Repetition.TryCount(call[1], out long count)
            ? ListObject.FromChargedArray(call.Meter, SequenceItems.Repeat(ref call, Self(ref call).Items, count))
            : SingletonObject.NotImplemented;

    private static Value MultiplyInPlace(ref NativeCall call)
    {
        if (!Repetition.TryCount(call[1], out long count))
            return SingletonObject.NotImplemented;
        ListObject list = Self(ref call);
        Value[] items = SequenceItems.Repeat(ref call, list.Items, count);
        list.Replace(call.Heap, 0, list.Count, items);
        return list;
    }

    private static Value Append(ref NativeCall call)
    {
        Self(ref call).Add(call.Heap, call[1]);
        return Value.None;
    }

    private static Value Index(ref NativeCall call)
    {
        ListObject list = Self(ref call);
        (int start, int end) = SliceIndexes.Bounds(call[2], call[3], list.Count, takesNone: false);
        if (!SequenceItems.TryFind(ref call, list.Items, start, end, out int found))
            return call.Defer("list_index", list, call[1], start, end);
        if (found >= 0)
            return found;
        var text = new Formatting.TextBuffer(call.Heap);
        return Formatting.Representation.TryAppend(ref text, call.Machine, call[1])
            ? call.ValueError($"{text.Finish()} is not in list")
            : call.Defer("list_index", list, call[1], start, end);
    }

    private static Value Insert(ref NativeCall call)
    {
        ListObject list = Self(ref call);
        list.Insert(call.Heap, SliceIndexes.Insertion(call.Integer(1), list.Count), call[2]);
        return Value.None;
    }

    private static Value Pop(ref NativeCall call)
    {
        ListObject list = Self(ref call);
        long index = call.Integer(1);
        if (list.Count == 0)
            return call.Raise(ErrorKind.IndexError, "pop from empty list");
        if (index < 0)
            index += list.Count;
        if ((ulong)index >= (ulong)list.Count)
            return call.Raise(ErrorKind.IndexError, "pop index out of range");
        Value item = list[(int)index];
        list.RemoveRange(call.Meter, (int)index, 1);
        return item;
    }

    private static Value Remove(ref NativeCall call)
    {
        ListObject list = Self(ref call);
        if (!SequenceItems.TryFind(ref call, list.Items, 0, list.Count, out int found))
            return call.Defer("list_remove", list, call[1]);
        if (found < 0)
            return call.ValueError("list.remove(x): x not in list");
        list.RemoveRange(call.Meter, found, 1);
        return Value.None;
    }

    private static Value Reverse(ref NativeCall call)
    {
        call.Work(Self(ref call).Count / 16);
        Self(ref call).Items.Reverse();
        return Value.None;
    }

    private static Value Sort(ref NativeCall call)
    {
        ListObject list = Self(ref call);
        bool isReversed = call.Truth(2);
        if (call[1].IsNone && StepwiseSort.IsNeeded(call.Meter, list.Items))
            return call.Defer("list_sort_in_steps", list, isReversed);
        ListObject? keys = call[1].IsNone ? list : DirectCalls.TryMap(ref call, call[1], list.Items);
        bool isSorted =
            keys is not null
            && !StepwiseSort.IsNeeded(call.Meter, keys.Items)
            && Sorting.TrySort(call.Heap, keys.Items, list.Items, isReversed);
        if (isSorted)
            return Value.None;
        return call.DeferIfNeeded("list_sort", list, call[1], isReversed);
    }

    /// <summary>For the prelude: exchanges the contents of two lists, and returns the second.</summary>
    public static Value SwapItems(ref NativeCall call)
    {
        ListObject first = Self(ref call);
        ListObject second = call.Object<ListObject>(1);
        (first.Array, second.Array) = (second.Array, first.Array);
        (first.Length, second.Length) = (second.Length, first.Length);
        return second;
    }
}
