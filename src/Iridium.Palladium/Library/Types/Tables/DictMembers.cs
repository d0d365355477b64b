using Iridium.Vm.Values;

namespace Iridium.Palladium.Library;

/// <summary>
/// The methods of <c>dict</c>. Keys with user-defined hashing or equality are deferred to prelude functions of the same
/// names.
/// </summary>
internal static class DictMembers
{
    public static MemberTable Table { get; } = MakeTable();

    private static MemberTable MakeTable()
    {
        var table = new MemberTable
        {
            { "__new__", "cls, *args, **kwargs", New },
            { "__init__", "self, *args, **kwargs", (ref call) => Fill(ref call, Self(ref call), "dict", Value.None) },
            { "__len__", "self, /", (ref call) => Self(ref call).Count },
            { "__iter__", "self, /", (ref call) => new IteratorObject(IteratorKind.Keys, call[0]) },
            { "__reversed__", "self, /", (ref call) => new IteratorObject(IteratorKind.ReversedKeys, call[0]) },
            { "__getitem__", "self, key, /", GetItem },
            { "__setitem__", "self, key, value, /", SetItem },
            { "__delitem__", "self, key, /", DeleteItem },
            { "__contains__", "self, key, /", Contains },
            { "__or__", "self, value, /", (ref call) => Merge(ref call, call[0], call[1]) },
            { "__ror__", "self, value, /", (ref call) => Merge(ref call, call[1], call[0]) },
            { "__ior__", "self, value, /", (ref call) => Update(ref call, Self(ref call), call[1], call[0]) },
            { "clear", "self, /", (ref call) => Self(ref call).Clear() },
            { "copy", "self, /", (ref call) => CopyAsSeen(ref call, Self(ref call)) },
            { "get", "self, key, default=None, /", Get },
            { "items", "self, /", (ref call) => new DictViewObject(DictViewObject.Pairs, Self(ref call)) },
            { "keys", "self, /", (ref call) => new DictViewObject(DictViewObject.Keys, Self(ref call)) },
            { "pop", "self, key, default=, /", Pop },
            { "popitem", "self, /", PopItem },
            { "setdefault", "self, key, default=None, /", SetDefault },
            {
                "update",
                "self, /, *args, **kwargs",
                (ref call) => Fill(ref call, Self(ref call), "update", Value.None)
            },
            { "values", "self, /", (ref call) => new DictViewObject(DictViewObject.Values, Self(ref call)) },
        };
        Comparisons.AddTo(table, static value => value.Ref is DictObject, isOrdered: false);
        table.AddClassMethod("fromkeys", "cls, iterable, value=None, /", FromKeys);
        table.AddClassMethod("__class_getitem__", "cls, key, /", GenericAlias.Of);
        return table;
    }

    private static DictObject Self(ref NativeCall call) => call.Object<DictObject>(0);

    private static Value New(ref NativeCall call)
    {
        ClassObject type = call.Object<ClassObject>(0);
        var dict = new DictObject(call.Heap, type);
        // A subclass's arguments are for its __init__.
        return type.IsBuiltIn ? Fill(ref call, dict, "dict", dict) : dict;
    }

    /// <summary>
    /// Adds the arguments of <c>dict(…)</c> or <c>update(…)</c>: a dict or pairs, and keyword arguments.
    /// </summary>
    private static Value Fill(ref NativeCall call, DictObject dict, string function, Value result)
    {
        var sources = call.Object<TupleObject>(1);
        var named = call.Object<DictObject>(2);
        if (sources.Count > 1)
            return call.TypeError($"{function} expected at most 1 argument, got {sources.Count}");
        if (sources.Count == 1)
        {
            Value done = Update(ref call, dict, sources[0], result);
            if (!done.IsBound && named.Count > 0 && call.Machine.Outcome == NativeOutcome.Deferred)
                return call.Machine.TryDeferred("dict_fill_named", dict, named);
            if (!done.IsBound)
                return default;
        }
        return named.Count == 0 ? result : Update(ref call, dict, named, result);
    }

    /// <summary>Adds the items of a dict, or pairs.</summary>
    private static Value Update(ref NativeCall call, DictObject dict, Value source, Value result)
    {
        if (source.Ref is DictObject more && IteratesAsDict(ref call, more))
        {
            if (dict.TryCopyFrom(call.Meter, more))
                return result;
            call.Work(HashTable.LookupFuel * more.Count);
            more.ChargeForDeletedEntries(call.Meter);
            foreach (int index in more.Indexes)
            {
                if (!dict.TrySet(call.Heap, more.KeyAt(index), more.ItemAt(index)))
                    return call.Defer("dict_fill", dict, source, result);
            }
            return result;
        }
        if (source.Ref is ZipIterator zip && zip.TryFill(call.Heap, dict))
            return result;
        if (
            source.Ref is HeapObject && call.Machine.Members.FindMember(source, "keys").IsBound
            || !Iterables.TryTake(ref call, source, out ReadOnlySpan<Value> pairs)
        )
            return call.DeferIfNeeded("dict_fill", dict, source, result);
        call.Work((1 + HashTable.LookupFuel) * pairs.Length);
        dict.Reserve(call.Meter, Math.Min(pairs.Length, TableKeys.MaxReserved));
        for (int index = 0; index < pairs.Length; index++)
        {
            if (
                pairs[index].Ref is TupleObject { Count: 2, Class.IsBuiltIn: true } tuple
                && dict.TrySet(call.Heap, tuple[0], tuple[1])
            )
                continue;
            if (!Iterables.IsIterable(call.Machine, pairs[index]))
                return call.TypeError($"cannot convert dictionary update sequence element #{index} to a sequence");
            if (!Iterables.TryGet(ref call, pairs[index], out ReadOnlySpan<Value> pair))
                return call.Machine.Outcome == NativeOutcome.Nothing
                    ? call.Defer("dict_fill", dict, new ListObject(call.Meter, pairs[index..]), result)
                    : default;
            if (pair.Length != 2)
                return call.ValueError(
                    $"dictionary update sequence element #{index} has length {pair.Length}; 2 is required"
                );
            if (!dict.TrySet(call.Heap, pair[0], pair[1]))
                return call.Defer("dict_fill", dict, new ListObject(call.Meter, pairs[index..]), result);
        }
        return result;
    }

    /// <summary>
    /// As in CPython, a subclass is read through <c>keys</c> and <c>__getitem__</c> only if it overrides
    /// <c>__iter__</c>.
    /// </summary>
    private static bool IteratesAsDict(ref NativeCall call, DictObject dict) =>
        dict.Class.IsBuiltIn || call.Machine.Members.FindMember(dict, "__iter__").Ref is NativeFunction;

    private static Value CopyAsSeen(ref NativeCall call, DictObject dict)
    {
        if (dict.Count == 0 || IteratesAsDict(ref call, dict))
            return DictObject.CopyOf(call.Heap, dict);
        var copy = new DictObject(call.Heap);
        return call.Defer("dict_fill", copy, dict, copy);
    }

    private static Value GetItem(ref NativeCall call)
    {
        DictObject dict = Self(ref call);
        if (!dict.TryFind(call.Heap, call[1], out int index))
            return call.Defer("dict_item", dict, call[1]);
        if (index >= 0)
            return dict.ItemAt(index);
        if (
            dict.Class.IsBuiltIn
            || call.Machine.Members.FindMember(dict, "__missing__") is not { IsBound: true } missing
        )
            return call.Raise(new ExceptionObject(Classes.Of(ErrorKind.KeyError), call[1]));
        if (call.Machine.IsLibraryFunction(missing, "Counter.__missing__"))
            return 0;
        return NewDefault(ref call, dict, missing) is { IsBound: true } item && dict.TrySet(call.Heap, call[1], item)
            ? item
            : call.Call(missing, dict, call[1]);
    }

    /// <summary>
    /// Calls the factory of a <c>defaultdict</c> if it is a built-in type. Otherwise it returns an unbound value.
    /// </summary>
    private static Value NewDefault(ref NativeCall call, DictObject dict, Value missing) =>
        call.Machine.IsLibraryFunction(missing, "defaultdict.__missing__")
        && dict.Class.Mro.Length == 3
        && dict.Attributes is { } attributes
            ? EmptyValues.Create(call.Heap, attributes.Get("default_factory"))
            : default;

    private static Value SetItem(ref NativeCall call) =>
        Self(ref call).TrySet(call.Heap, call[1], call[2])
            ? Value.None
            : call.Defer("dict_set_item", call[0], call[1], call[2]);

    private static Value DeleteItem(ref NativeCall call)
    {
        DictObject dict = Self(ref call);
        if (!dict.TryFind(call.Heap, call[1], out int index))
            return call.Defer("dict_pop", dict, call[1], false, Value.None);
        if (index < 0)
            return call.Raise(new ExceptionObject(Classes.Of(ErrorKind.KeyError), call[1]));
        dict.RemoveAt(call.Meter, index);
        return Value.None;
    }

    private static Value Contains(ref NativeCall call) =>
        Self(ref call).TryFind(call.Heap, call[1], out int index)
            ? index >= 0
            : call.Defer("table_contains", call[0], call[1]);

    private static Value Get(ref NativeCall call)
    {
        DictObject dict = Self(ref call);
        if (!dict.TryFind(call.Heap, call[1], out int index))
            return call.Defer("dict_get", dict, call[1], call[2]);
        return index >= 0 ? dict.ItemAt(index) : call[2];
    }

    private static Value SetDefault(ref NativeCall call)
    {
        DictObject dict = Self(ref call);
        if (!dict.TryFind(call.Heap, call[1], out int index))
            return call.Defer("dict_setdefault", dict, call[1], call[2]);
        if (index >= 0)
            return dict.ItemAt(index);
        dict.TrySet(call.Heap, call[1], call[2]);
        return call[2];
    }

    private static Value Pop(ref NativeCall call)
    {
        DictObject dict = Self(ref call);
        int index = -1;
        if (dict.Count > 0 && !dict.TryFind(call.Heap, call[1], out index))
            return call.Defer("dict_pop", dict, call[1], call.Has(2), call[2]);
        if (index < 0)
            return call.Has(2) ? call[2] : call.Raise(new ExceptionObject(Classes.Of(ErrorKind.KeyError), call[1]));
        Value item = dict.ItemAt(index);
        dict.RemoveAt(call.Meter, index);
        return item;
    }

    private static Value PopItem(ref NativeCall call)
    {
        DictObject dict = Self(ref call);
        if (dict.Count == 0)
            return call.Raise(ErrorKind.KeyError, "popitem(): dictionary is empty");
        int last = dict.End - 1;
        for (; !dict.IsAt(last); last--)
            call.Work(1);
        call.Meter.Take(TupleObject.BytesFor(2));
        var pair = new TupleObject([dict.KeyAt(last), dict.ItemAt(last)]);
        dict.RemoveAt(call.Meter, last);
        return pair;
    }

    private static Value Merge(ref NativeCall call, Value left, Value right)
    {
        if (left.Ref is not DictObject first || right.Ref is not DictObject)
            return SingletonObject.NotImplemented;
        if (first.Count > 0 && !IteratesAsDict(ref call, first))
        {
            var copy = new DictObject(call.Heap);
            call.Defer("dict_fill", copy, first, copy);
            return call.Machine.TryDeferred("dict_fill_named", copy, right);
        }
        DictObject merged = DictObject.CopyOf(call.Heap, first);
        return Update(ref call, merged, right, merged);
    }

    private static Value FromKeys(ref NativeCall call)
    {
        ClassObject type = call.Object<ClassObject>(0);
        if (!type.IsBuiltIn || !Iterables.TryGet(ref call, call[1], out ReadOnlySpan<Value> keys))
            return call.DeferIfNeeded("dict_from_keys", type, call[1], call[2]);
        var dict = new DictObject(call.Heap, type);
        call.Work(HashTable.LookupFuel * keys.Length);
        dict.Reserve(call.Meter, Math.Min(keys.Length, TableKeys.MaxReserved));
        foreach (Value key in keys)
            if (!dict.TrySet(call.Heap, key, call[2]))
                return call.Defer("dict_from_keys", type, call[1], call[2]);
        return dict;
    }
}
