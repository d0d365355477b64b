namespace Iridium.Vm.Values;

/// <summary>
/// Indexing of lists, tuples, strings and dicts, and the <c>in</c> operator. Slices and other types go through library
/// or user methods.
/// </summary>
internal static unsafe class Subscripts
{
    public static bool GetItem(ValueMachine machine, Op* op)
    {
        Value from = machine.Register(op->B);
        if (from.Ref is not DictObject dict || dict.Class.Has(ClassTraits.GetItem))
            return FastPaths.GetItem(machine, from.Ref, machine.Register(op->C)) is { IsBound: true } item
                ? Results.Finish(machine, ReturnKind.Store, item)
                : GetFromOther(machine, op);
        Value key = machine.Register(op->C);
        if (!dict.TryFind(machine.Heap, key, out int at))
            return machine.CallPrelude(ReturnKind.Store, "dict_item", from, key);
        if (at >= 0)
            return Results.Finish(machine, ReturnKind.Store, dict.ItemAt(at));
        return !dict.Class.IsBuiltIn && machine.Members.FindMember(from, "__missing__") is { IsBound: true } missing
            ? Calls.Invoke(machine, ReturnKind.Store, missing, [from, key])
            : machine.Exceptions.Throw(new ExceptionObject(Classes.Of(ErrorKind.KeyError), key));
    }

    private static bool GetFromOther(ValueMachine machine, Op* op)
    {
        Value from = machine.Register(op->B);
        Value key = machine.Register(op->C);
        if (
            key.Ref is SliceObject slice
            && FastPaths.Slice(machine, from, slice.Start, slice.Stop, slice.Step, 0) is { IsBound: true } part
        )
            return Results.Finish(machine, ReturnKind.Store, part);
        bool isPlain = from.Ref is string || from.Object is { Class.IsBuiltIn: true };
        if (isPlain && key.IsIntegral)
        {
            switch (from.Ref)
            {
                case ListObject list:
                    return GetAt(machine, op, list.Items, key.Bits, "list");
                case TupleObject tuple:
                    return GetAt(machine, op, tuple.Items, key.Bits, "tuple");
                case string text:
                    int count = machine.Heap.CodePoints.Length(text);
                    long index = key.Bits < 0 ? key.Bits + count : key.Bits;
                    if ((ulong)index >= (ulong)count)
                        return machine.Throw(ErrorKind.IndexError, "string index out of range");
                    machine.Register(op->A) = machine.Meter.TakeCharacter(
                        CodePoints.At(text, machine.Heap.CodePoints.OffsetOf(text, (int)index))
                    );
                    return true;
            }
        }
        Value method = machine.Members.FindMember(from, "__getitem__");
        if (method.IsBound)
            return Calls.Invoke(machine, ReturnKind.Store, method, [from, key]);
        if (
            from.Ref is ClassObject type
            && machine.Members.FindMember(type, "__class_getitem__") is { IsBound: true } generic
        )
            return Results.Complete(
                machine,
                ReturnKind.Store,
                machine.Attributes.Bind(generic, default, type) is { IsBound: true } bound
                    ? machine.Call(bound, key)
                    : default
            );
        return machine.Throw(
            ErrorKind.TypeError,
            from.Ref is ClassObject plain
                ? $"type '{plain.Name}' is not subscriptable"
                : $"'{from.TypeName}' object is not subscriptable"
        );
    }

    private static bool GetAt(ValueMachine machine, Op* op, ReadOnlySpan<Value> items, long index, string what)
    {
        if (index < 0)
            index += items.Length;
        if ((ulong)index >= (ulong)items.Length)
            return machine.Throw(ErrorKind.IndexError, $"{what} index out of range");
        machine.Register(op->A) = items[(int)index];
        return true;
    }

    public static bool SetItem(ValueMachine machine, Op* op)
    {
        Value to = machine.Register(op->A);
        Value key = machine.Register(op->B);
        Value item = machine.Register(op->C);
        if (to.Ref is DictObject dict && !dict.Class.Has(ClassTraits.SetItem))
            return dict.TrySet(machine.Heap, key, item)
                || machine.CallPrelude(ReturnKind.Discard, "dict_set_item", to, key, item);
        if (to.Ref is ListObject { Class.IsBuiltIn: true } list && key.IsIntegral)
        {
            long index = key.Bits < 0 ? key.Bits + list.Count : key.Bits;
            if ((ulong)index >= (ulong)list.Count)
                return machine.Throw(ErrorKind.IndexError, "list assignment index out of range");
            list[(int)index] = item;
            return true;
        }
        return machine.Members.FindMember(to, "__setitem__") is { IsBound: true } method
            ? Calls.Invoke(machine, ReturnKind.Discard, method, [to, key, item])
            : machine.Throw(ErrorKind.TypeError, $"'{to.TypeName}' object does not support item assignment");
    }

    public static bool DeleteItem(ValueMachine machine, Op* op)
    {
        (Value from, Value key) = (machine.Register(op->A), machine.Register(op->B));
        if (machine.Members.FindMember(from, "__delitem__") is { IsBound: true } method)
            return Calls.Invoke(machine, ReturnKind.Discard, method, [from, key]);
        // CPython words this differently for an index of what may be a sequence.
        bool isIndex =
            key.IsIntegral && (machine.Members.FindMember(from, "__len__").IsBound || !Classes.Of(from).IsBuiltIn);
        string verb = isIndex ? "doesn't" : "does not";
        return machine.Throw(ErrorKind.TypeError, $"'{from.TypeName}' object {verb} support item deletion");
    }

    /// <summary>IN and NOTIN.</summary>
    public static bool Contains(ValueMachine machine, Op* op)
    {
        if (FastPaths.Contains(ref machine.Register(op->B), machine.Register(op->C).Ref) is >= 0 and var found)
            return Conditions.Decide(machine, op, found > 0);
        (Value item, Value container) = (machine.Register(op->B), machine.Register(op->C));
        if (
            container.Ref is string
            || container.Object is { } collection && !collection.Class.Has(ClassTraits.Contains)
        )
        {
            switch (container.Ref)
            {
                case string text when item.Ref is string part:
                    return Conditions.Decide(
                        machine,
                        op,
                        SubstringSearch.IndexOf<char>(machine.Meter, text, part) >= 0
                    );
                case DictObject or SetObject when item.Ref is not SetObject { IsFrozen: false }:
                    return container.Table!.TryFind(machine.Heap, item, out int index)
                        ? Conditions.Decide(machine, op, index >= 0)
                        : machine.CallPrelude(ReturnKind.Truth, "table_contains", container, item);
                case ListObject list:
                    return Contains(machine, op, list.Items, item, container);
                case TupleObject tuple:
                    return Contains(machine, op, tuple.Items, item, container);
            }
        }
        Value method = machine.Members.FindMember(container, "__contains__");
        if (method.IsBound && !method.IsNone)
            return Calls.Invoke(machine, ReturnKind.Truth, method, [container, item]);
        return
            !method.IsNone
            && (
                machine.Members.FindMember(container, "__iter__").IsBound
                || machine.Members.FindMember(container, "__getitem__").IsBound
            )
            ? machine.CallPrelude(ReturnKind.Truth, "items_contain", container, item)
            : machine.Throw(ErrorKind.TypeError, $"argument of type '{container.TypeName}' is not iterable");
    }

    private static bool Contains(ValueMachine machine, Op* op, ReadOnlySpan<Value> items, Value item, Value container)
    {
        foreach (Value one in items)
        {
            machine.Meter.Work(1);
            if (!PlainData.TryEquals(machine.Heap, one, item, out bool equal))
                return machine.CallPrelude(ReturnKind.Truth, "items_contain", container, item);
            if (equal)
                return Conditions.Decide(machine, op, true);
        }
        return Conditions.Decide(machine, op, false);
    }
}
