namespace Iridium.Vm.Values;

/// <remarks>
/// Indexing of lists, tuples, strings and dicts. Slices and other types go through library or user methods.
/// </remarks>
public sealed unsafe partial class ValueMachine
{
    private bool GetItem(Op* op)
    {
        Value from = Register(op->B);
        if (from.Ref is not DictObject dict || dict.Class.Has(ClassTraits.GetItem))
            return FastPaths.GetItem(this, from.Ref, Register(op->C)) is { IsBound: true } item
                ? Finish(ReturnKind.Store, item)
                : GetFromOther(op);
        Value key = Register(op->C);
        if (!dict.TryFind(Meter, key, out int at))
            return Invoke(ReturnKind.Store, Prelude.Get("dict_item"), [from, key]);
        if (at >= 0)
            return Finish(ReturnKind.Store, dict.ItemAt(at));
        return !dict.Class.IsBuiltIn && Members.FindMember(from, "__missing__") is { IsBound: true } missing
            ? Invoke(ReturnKind.Store, missing, [from, key])
            : Exceptions.Throw(new ExceptionObject(Classes.Of(ErrorKind.KeyError), key));
    }

    private bool GetFromOther(Op* op)
    {
        Value from = Register(op->B);
        Value key = Register(op->C);
        if (
            key.Ref is SliceObject slice
            && FastPaths.Slice(this, from, slice.Start, slice.Stop, slice.Step, 0) is { IsBound: true } part
        )
            return Finish(ReturnKind.Store, part);
        bool isPlain = from.Ref is string || from.Object is { Class.IsBuiltIn: true };
        if (isPlain && key.IsIntegral)
        {
            switch (from.Ref)
            {
                case ListObject list:
                    return GetAt(op, list.Items, key.Bits, "list");
                case TupleObject tuple:
                    return GetAt(op, tuple.Items, key.Bits, "tuple");
                case string text:
                    int count = Meter.CodePoints.Length(text);
                    long index = key.Bits < 0 ? key.Bits + count : key.Bits;
                    if ((ulong)index >= (ulong)count)
                        return Throw(ErrorKind.IndexError, "string index out of range");
                    Register(op->A) = Meter.TakeCharacter(
                        CodePoints.At(text, Meter.CodePoints.OffsetOf(text, (int)index))
                    );
                    return true;
            }
        }
        Value method = Members.FindMember(from, "__getitem__");
        if (method.IsBound)
            return Invoke(ReturnKind.Store, method, [from, key]);
        if (from.Ref is ClassObject type && Members.FindMember(type, "__class_getitem__") is { IsBound: true } generic)
            return Complete(
                ReturnKind.Store,
                Attributes.Bind(generic, default, type) is { IsBound: true } bound ? Call(bound, key) : default
            );
        return Throw(
            ErrorKind.TypeError,
            from.Ref is ClassObject plain
                ? $"type '{plain.Name}' is not subscriptable"
                : $"'{Classes.Of(from).FullName}' object is not subscriptable"
        );
    }

    private bool GetAt(Op* op, ReadOnlySpan<Value> items, long index, string what)
    {
        if (index < 0)
            index += items.Length;
        if ((ulong)index >= (ulong)items.Length)
            return Throw(ErrorKind.IndexError, $"{what} index out of range");
        Register(op->A) = items[(int)index];
        return true;
    }

    private bool SetItem(Op* op)
    {
        Value to = Register(op->A);
        Value key = Register(op->B);
        Value item = Register(op->C);
        if (to.Ref is DictObject dict && !dict.Class.Has(ClassTraits.SetItem))
            return dict.TrySet(Meter, key, item)
                || Invoke(ReturnKind.Discard, Prelude.Get("dict_set_item"), [to, key, item]);
        if (to.Ref is ListObject { Class.IsBuiltIn: true } list && key.IsIntegral)
        {
            long index = key.Bits < 0 ? key.Bits + list.Count : key.Bits;
            if ((ulong)index >= (ulong)list.Count)
                return Throw(ErrorKind.IndexError, "list assignment index out of range");
            list[(int)index] = item;
            return true;
        }
        return Members.FindMember(to, "__setitem__") is { IsBound: true } method
            ? Invoke(ReturnKind.Discard, method, [to, key, item])
            : Throw(ErrorKind.TypeError, $"'{Classes.Of(to).FullName}' object does not support item assignment");
    }

    private bool DeleteItem(Op* op)
    {
        (Value from, Value key) = (Register(op->A), Register(op->B));
        if (Members.FindMember(from, "__delitem__") is { IsBound: true } method)
            return Invoke(ReturnKind.Discard, method, [from, key]);
        // CPython words this differently for an index of what may be a sequence.
        bool isIndex = key.IsIntegral && (Members.FindMember(from, "__len__").IsBound || !Classes.Of(from).IsBuiltIn);
        string verb = isIndex ? "doesn't" : "does not";
        return Throw(ErrorKind.TypeError, $"'{Classes.Of(from).FullName}' object {verb} support item deletion");
    }

    /// <summary>IN and NOTIN.</summary>
    private bool Contains(Op* op)
    {
        if (FastPaths.Contains(ref Register(op->B), Register(op->C).Ref) is >= 0 and var found)
            return Decide(op, found > 0);
        (Value item, Value container) = (Register(op->B), Register(op->C));
        if (
            container.Ref is string
            || container.Object is { } collection && !collection.Class.Has(ClassTraits.Contains)
        )
        {
            switch (container.Ref)
            {
                case string text when item.Ref is string part:
                    return Decide(op, SubstringSearch.IndexOf<char>(Meter, text, part) >= 0);
                case DictObject or SetObject when item.Ref is not SetObject { IsFrozen: false }:
                    return container.Table!.TryFind(Meter, item, out int index)
                        ? Decide(op, index >= 0)
                        : Invoke(ReturnKind.Truth, Prelude.Get("table_contains"), [container, item]);
                case ListObject list:
                    return Contains(op, list.Items, item, container);
                case TupleObject tuple:
                    return Contains(op, tuple.Items, item, container);
            }
        }
        Value method = Members.FindMember(container, "__contains__");
        if (method.IsBound && !method.IsNone)
            return Invoke(ReturnKind.Truth, method, [container, item]);
        return
            !method.IsNone
            && (
                Members.FindMember(container, "__iter__").IsBound
                || Members.FindMember(container, "__getitem__").IsBound
            )
            ? Invoke(ReturnKind.Truth, Prelude.Get("items_contain"), [container, item])
            : Throw(ErrorKind.TypeError, $"argument of type '{Classes.Of(container).FullName}' is not iterable");
    }

    private bool Contains(Op* op, ReadOnlySpan<Value> items, Value item, Value container)
    {
        foreach (Value one in items)
        {
            Meter.Work(1);
            if (!PlainData.TryEquals(Meter, one, item, out bool equal))
                return Invoke(ReturnKind.Truth, Prelude.Get("items_contain"), [container, item]);
            if (equal)
                return Decide(op, true);
        }
        return Decide(op, false);
    }
}
