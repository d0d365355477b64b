using System.Runtime.CompilerServices;
using Iridium.Vm.Isa;

namespace Iridium.Vm.Values;

/// <remarks>Loops and other kinds of iteration.</remarks>
public sealed unsafe partial class ValueMachine
{
    /// <summary>
    /// Returns an iterator over built-in data, or an unbound value if special methods must be called.
    /// </summary>
    internal Value TryIterate(Value source)
    {
        if (source.Object is { Class.IsBuiltIn: false } item && HasOwnIterator(item))
            return default;
        if (source.Ref is IteratorObject or GeneratorObject { IsCoroutine: false, IsAsynchronous: false })
            return source;
        if (IteratorObject.Over(source) is not { } iterator)
            return source.Ref is NativeIterator ? source : default;
        Meter.Take(IteratorBytes);
        return iterator;
    }

    private bool HasOwnIterator(HeapObject item) =>
        (item is not (TupleObject or DictObject) || item.Class.Has(ClassTraits.Iteration))
        && Members.FindMember(item.Class, "__iter__").Ref is not (null or NativeFunction);

    /// <summary>ITER and <c>iter(x)</c>.</summary>
    private bool Iterate(Op* op)
    {
        Value source = Register(op->B);
        if (op->C == 1)
            return Await(op, source);
        if (op->C == 0 && FastPaths.Iterate(this, source, isForLoop: op->E != 0) is { } plain)
            return Finish(ReturnKind.Store, plain);
        return TryIterate(source) is { IsBound: true } iterator
            ? Finish(ReturnKind.Store, iterator)
            : Complete(ReturnKind.Iterator, CallIterMethod(source));
    }

    internal Value CallIterMethod(Value source)
    {
        Value method = Members.FindMember(source, "__iter__");
        if (method.IsBound && !method.IsNone)
            return Call(method, source);
        return !method.IsNone && Members.FindMember(source, "__getitem__").IsBound
            ? Defer("iterate_items", source)
            : Raise(ErrorKind.TypeError, $"'{Classes.Of(source).FullName}' object is not iterable");
    }

    private bool Await(Op* op, Value source)
    {
        if (source.Ref is GeneratorObject { IsCoroutine: true, HasStarted: true, IsCompleted: false, IsRunning: false })
            return Throw(ErrorKind.RuntimeError, "coroutine is being awaited already");
        if (source.Ref is GeneratorObject { IsCoroutine: true })
            return Finish(ReturnKind.Store, source);
        return Members.FindMember(source, "__await__") is { IsBound: true } method
            ? Invoke(ReturnKind.Iterator, method, [source])
            : Throw(ErrorKind.TypeError, $"object {Classes.Of(source).FullName} can't be used in 'await' expression");
    }

    private bool IsIterable(Value value) =>
        value.Ref is GeneratorObject { IsCoroutine: false } or NativeIterator
        || Members.FindMember(value, "__iter__") is { IsBound: true, IsNone: false }
        || Members.FindMember(value, "__getitem__").IsBound;

    private bool IsIterator(Value value) =>
        value.Ref is IteratorObject or NativeIterator or GeneratorObject { IsCoroutine: false, IsAsynchronous: false }
        || Members.FindMember(value, "__next__").IsBound;

    /// <summary>NEXT.</summary>
    internal bool NextItem(Op* op)
    {
        Value iterator = Register(op->B);
        if (iterator.Ref is GeneratorObject generator)
            return Resume(ReturnKind.Next, generator, Value.None);
        return TryNext(iterator, out Value item) ? Complete(ReturnKind.Next, item) : EndOrComplete(op);
    }

    /// <summary>Continues a NEXT that has got no item.</summary>
    private bool EndOrComplete(Op* op) =>
        Outcome == NativeOutcome.Nothing ? JumpFrom(op) : CompleteWithOutcome(ReturnKind.Next);

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private Value NextOf(NativeIterator native, Value iterator)
    {
        var call = new NativeCall(this, new Span<Value>(ref iterator));
        using (Meter.Nest(1))
            return native.Next(ref call);
    }

    /// <summary>Gets the next item of an iterator that is not a generator.</summary>
    /// <returns>False if there is no value, either at the end or for the reason in <see cref="Outcome"/>.</returns>
    internal bool TryNext(Value iterator, out Value item)
    {
        switch (iterator.Ref)
        {
            case IteratorObject builtIn:
                return builtIn.TryNext(Meter, out item);
            case NativeIterator native:
                item = NextOf(native, iterator);
                return item.IsBound;
            default:
                Value method = Members.FindMember(iterator, "__next__");
                item = method.IsBound
                    ? Call(method, iterator)
                    : Raise(ErrorKind.TypeError, $"'{Classes.Of(iterator).FullName}' object is not an iterator");
                return false;
        }
    }

    /// <summary>Returns all items of built-in data, or null if user code must produce them.</summary>
    internal Value[]? TryCollect(Value source)
    {
        switch (source.Object)
        {
            case { Class.IsBuiltIn: false }:
                break;
            case HashTable table:
                return CollectKeys(table, isValues: false);
            case DictViewObject view when view.Class != DictViewObject.Pairs:
                return CollectKeys(view.Dict, isValues: view.Class == DictViewObject.Values);
            case ListObject list:
                return Meter.ScratchCopy<Value>(list.Items);
            case TupleObject tuple:
                return Meter.ScratchCopy(tuple.Items);
            case RangeObject range:
                return CollectRange(range);
        }
        if (
            source.Ref is GeneratorObject or NativeIterator { IsPlain: false }
            || TryIterate(source) is not { IsBound: true } iterator
        )
            return null;
        var items = new ListObject(Meter, ListObject.CapacityFor(iterator));
        while (TryNext(iterator, out Value item))
        {
            Meter.Work(1);
            items.Add(Meter, item);
        }
        if (Outcome == NativeOutcome.Nothing)
            return items.Count == items.Array.Length ? items.Array : Meter.ScratchCopy<Value>(items.Items);
        return null;
    }

    private Value[] CollectKeys(HashTable table, bool isValues)
    {
        Meter.Work(table.Count / 2);
        table.ChargeForDeletedEntries(Meter);
        Value[] items = Meter.Scratch<Value>(table.Count);
        for (int index = table.Start, count = 0; count < items.Length; index++)
            if (table.IsAt(index))
                items[count++] = isValues ? ((DictObject)table).ItemAt(index) : table.KeyAt(index);
        return items;
    }

    /// <summary>
    /// Reserves memory up front, so that a huge range raises MemoryError instead of aborting the program.
    /// </summary>
    [Prepaid("It charges for the array and for filling it.")]
    private Value[]? CollectRange(RangeObject range)
    {
        if (range.Count > Array.MaxLength || !Meter.TryTake(16 * range.Count))
        {
            Raise(ExceptionObject.OutOfMemory());
            return null;
        }
        Meter.Work(range.Count);
        var numbers = new Value[range.Count];
        for (int index = 0; index < numbers.Length; index++)
            numbers[index] = range[index];
        return numbers;
    }

    /// <summary>UNPACK and UNPACKX.</summary>
    private bool Unpack(Op* op, Value source)
    {
        // One extra item proves the mismatch. The rest might be infinite, or needed by another consumer.
        if (op->Plain == Opcode.Unpack && source.Ref is not (ListObject or TupleObject or string) && IsIterable(source))
            return Invoke(ReturnKind.Unpack, Prelude.Get("collect_first"), [source, op->D + 1L]);
        if (TryCollect(source) is not { } items)
        {
            if (Outcome == NativeOutcome.Raised)
                return Complete(ReturnKind.Unpack, default);
            return IsIterable(source)
                ? Invoke(ReturnKind.Unpack, Prelude.Get("collect"), [source])
                : Throw(ErrorKind.TypeError, $"cannot unpack non-iterable {Classes.Of(source).FullName} object");
        }
        int before = op->Plain == Opcode.Unpack ? op->D : op->D & 0xFFFF;
        int behind = op->Plain == Opcode.Unpack ? 0 : op->D >> 16;
        if (items.Length < before + behind)
        {
            string least = op->Plain == Opcode.Unpack ? "" : "at least ";
            return Throw(
                ErrorKind.ValueError,
                $"not enough values to unpack (expected {least}{before + behind}, got {items.Length})"
            );
        }
        if (op->Plain == Opcode.Unpack && items.Length > before)
            return Throw(ErrorKind.ValueError, $"too many values to unpack (expected {before})");
        Distribute(op, items, before, behind);
        return true;
    }

    [Bounded("The targets are registers, at most 255, and the list of the other items charges for itself.")]
    private void Distribute(Op* op, Value[] items, int before, int behind)
    {
        Span<Value> to = Registers(op->A, before + behind + (op->Plain == Opcode.Unpack ? 0 : 1));
        items.AsSpan(0, before).CopyTo(to);
        if (op->Plain == Opcode.Unpack)
            return;
        to[before] = new ListObject(Meter, items.AsSpan(before, items.Length - before - behind));
        items.AsSpan(items.Length - behind).CopyTo(to[(before + 1)..]);
    }

    /// <summary>EXTEND and MERGE, given the items or pairs to add.</summary>
    private bool Extend(Op* op, Value source)
    {
        HeapObject? target = Register(op->A).Ref as HeapObject;
        if (op->Plain == Opcode.Merge)
            return Merge(op, (DictObject)target!, source);
        if (target is ListObject arguments && source.Ref is TupleObject { Class.IsBuiltIn: true, Count: <= 16 } few)
        {
            AddFew(arguments, few.Items);
            return true;
        }
        if (TryCollect(source) is not { } items)
            return Outcome == NativeOutcome.Raised ? Complete(ReturnKind.Extend, default)
                : target is ListObject && !IsIterable(source)
                    ? Throw(
                        ErrorKind.TypeError,
                        $"{NameOfSpread(op)} after * must be an iterable, not {Classes.Of(source).FullName}"
                    )
                : Invoke(ReturnKind.Extend, Prelude.Get("collect"), [source]);
        Meter.Work((target is ListObject ? 1 : HashTable.LookupFuel) * items.Length);
        if (target is ListObject list)
            list.AddRange(Meter, items);
        else
        {
            foreach (Value item in items)
                if (!((SetObject)target!).TryAdd(Meter, item))
                    return Invoke(
                        ReturnKind.Discard,
                        Prelude.Get("set_update"),
                        [target, Meter.TakeObject(new TupleObject(items))]
                    );
        }
        return true;
    }

    [Bounded("Extend passes at most 16 items.")]
    private void AddFew(ListObject list, ReadOnlySpan<Value> items)
    {
        foreach (Value item in items)
            list.Add(Meter, item);
    }

    /// <summary>CPython names the callee if there are no other positional arguments.</summary>
    private ErrorText NameOfSpread(Op* op) =>
        op[1].Plain == Opcode.Callx && op[1].A == op->A - Op.Bytes && Register(op->A).Ref is ListObject { Count: 0 }
            ? (ErrorText)$"{NameOfCallee(op[1].A)} argument"
            : "Value";

    /// <summary>
    /// For error messages. When MERGE builds keyword arguments, the callee is two registers before the dict.
    /// </summary>
    private ErrorText NameOfCallee(Op* op) => NameOfCallee(op->A - 2 * Op.Bytes);

    private ErrorText NameOfCallee(int register) =>
        (register >= 0 ? Register((ushort)register).Ref : null) switch
        {
            FunctionObject function => (ErrorText)
                $"{Program.Modules[function.Code.Module].Name}.{function.QualifiedName}()",
            BoundMethod { Function.Ref: FunctionObject function } => (ErrorText)
                $"{Program.Modules[function.Code.Module].Name}.{function.QualifiedName}()",
            NativeFunction native => (ErrorText)$"{native.Name}()",
            ClassObject type => type.IsBuiltIn
                ? (ErrorText)$"{type.FullName}()"
                : (ErrorText)$"{type.Module}.{type.QualifiedName}()",
            _ => "function",
        };

    private bool Merge(Op* op, DictObject target, Value source)
    {
        if (source.Ref is not DictObject more || !more.Class.IsBuiltIn && HasOwnIterator(more))
            return Members.FindMember(source, "keys").IsBound
                ? Invoke(ReturnKind.Extend, Prelude.Get("collect_pairs"), [source])
                : Throw(
                    ErrorKind.TypeError,
                    op->C == 1
                        ? (ErrorText)
                            $"{NameOfCallee(op)} argument after ** must be a mapping, not {Classes.Of(source).FullName}"
                        : (ErrorText)$"'{Classes.Of(source).FullName}' object is not a mapping"
                );
        if (more.Count == 0 || target.TryCopyFrom(Meter, more))
            return true;
        Meter.Work(HashTable.LookupFuel * more.Count);
        more.ChargeForDeletedEntries(Meter);
        for (int index = 0; index < more.End; index++)
        {
            if (!more.IsAt(index))
                continue;
            Value key = more.KeyAt(index);
            bool isKeyword = op->C == 1 && key.String is not null;
            if (isKeyword && target.TryFind(Meter, key, out int known) && known >= 0)
                return Throw(
                    ErrorKind.TypeError,
                    $"{NameOfCallee(op)} got multiple values for keyword argument '{key.String}'"
                );
            if (!target.TrySet(Meter, key, more.ItemAt(index)))
                return Invoke(ReturnKind.Discard, Prelude.Get("dict_update"), [target, source]);
        }
        return true;
    }
}
