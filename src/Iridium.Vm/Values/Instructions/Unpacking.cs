using Iridium.Vm.Isa;

namespace Iridium.Vm.Values;

/// <summary>
/// Distributes the items of an iterable or a mapping: to the targets of an assignment, or after <c>*</c> and <c>**</c>
/// to a collection.
/// </summary>
internal static unsafe class Unpacking
{
    /// <summary>UNPACK and UNPACKX.</summary>
    public static bool Unpack(ValueMachine machine, Op* op, Value source)
    {
        // One extra item proves the mismatch. The rest might be infinite, or needed by another consumer.
        bool mayBeEndless =
            op->Plain == Opcode.Unpack
            && source.Ref is not (ListObject or TupleObject or string)
            && Iteration.IsIterable(machine, source);
        if (mayBeEndless)
        {
            Value collect = source.Ref is NativeIterator { RarelyDefers: true, Class.IsBuiltIn: true }
                ? machine.BuiltIn("_collect_first")
                : machine.Prelude.Get("collect_first");
            return Calls.Invoke(machine, ReturnKind.Unpack, collect, [source, op->D + 1L]);
        }
        if (Iteration.TryCollect(machine, source) is not { } items)
        {
            if (machine.Outcome == NativeOutcome.Raised)
                return Results.Complete(machine, ReturnKind.Unpack, default);
            return Iteration.IsIterable(machine, source)
                ? machine.CallPrelude(ReturnKind.Unpack, "collect", source)
                : machine.Throw(ErrorKind.TypeError, $"cannot unpack non-iterable {source.TypeName} object");
        }
        int before = op->Plain == Opcode.Unpack ? op->D : op->D & 0xFFFF;
        int behind = op->Plain == Opcode.Unpack ? 0 : op->D >> 16;
        if (items.Length < before + behind)
        {
            string least = op->Plain == Opcode.Unpack ? "" : "at least ";
            return machine.Throw(
                ErrorKind.ValueError,
                $"not enough values to unpack (expected {least}{before + behind}, got {items.Length})"
            );
        }
        if (op->Plain == Opcode.Unpack && items.Length > before)
            return machine.Throw(ErrorKind.ValueError, $"too many values to unpack (expected {before})");
        Distribute(machine, op, items, before, behind);
        return true;
    }

    private static void Distribute(ValueMachine machine, Op* op, Value[] items, int before, int behind)
    {
        Span<Value> to = machine.Registers(op->A, before + behind + (op->Plain == Opcode.Unpack ? 0 : 1));
        items.AsSpan(0, before).CopyTo(to);
        if (op->Plain == Opcode.Unpack)
            return;
        to[before] = new ListObject(machine.Meter, items.AsSpan(before, items.Length - before - behind));
        items.AsSpan(items.Length - behind).CopyTo(to[(before + 1)..]);
    }

    /// <summary>EXTEND and MERGE, given the items or pairs to add.</summary>
    public static bool Extend(ValueMachine machine, Op* op, Value source)
    {
        HeapObject? target = machine.Register(op->A).Ref as HeapObject;
        if (op->Plain == Opcode.Merge)
            return Merge(machine, op, (DictObject)target!, source);
        if (target is ListObject arguments && source.Ref is TupleObject { Class.IsBuiltIn: true, Count: <= 16 } few)
        {
            AddFew(machine, arguments, few.Items);
            return true;
        }
        if (Iteration.TryCollect(machine, source) is not { } items)
            return machine.Outcome == NativeOutcome.Raised ? Results.Complete(machine, ReturnKind.Extend, default)
                : target is ListObject && !Iteration.IsIterable(machine, source)
                    ? machine.Throw(
                        ErrorKind.TypeError,
                        $"{NameOfSpread(machine, op)} after * must be an iterable, not {source.TypeName}"
                    )
                : machine.CallPrelude(ReturnKind.Extend, "collect", source);
        machine.Meter.Work((target is ListObject ? 1 : HashTable.LookupFuel) * items.Length);
        if (target is ListObject list)
            list.AddRange(machine.Heap, items);
        else
        {
            foreach (Value item in items)
                if (!((SetObject)target!).TryAdd(machine.Heap, item))
                    return machine.CallPrelude(
                        ReturnKind.Discard,
                        "set_update",
                        target,
                        machine.Meter.TakeObject(new TupleObject(items))
                    );
        }
        return true;
    }

    private static void AddFew(ValueMachine machine, ListObject list, ReadOnlySpan<Value> items)
    {
        foreach (Value item in items)
            list.Add(machine.Heap, item);
    }

    /// <summary>CPython names the callee if there are no other positional arguments.</summary>
    private static ErrorText NameOfSpread(ValueMachine machine, Op* op) =>
        op[1].Plain == Opcode.Callx
        && op[1].A == op->A - Op.Bytes
        && machine.Register(op->A).Ref is ListObject { Count: 0 }
            ? (ErrorText)$"{NameOfCallee(machine, op[1].A)} argument"
            : "Value";

    /// <summary>
    /// For error messages. When MERGE builds keyword arguments, the callee is two registers before the dict.
    /// </summary>
    private static ErrorText NameOfCallee(ValueMachine machine, Op* op) => NameOfCallee(machine, op->A - 2 * Op.Bytes);

    private static ErrorText NameOfCallee(ValueMachine machine, int register) =>
        (register >= 0 ? machine.Register((ushort)register).Ref : null) switch
        {
            FunctionObject function => (ErrorText)
                $"{machine.Program.Modules[function.Code.Module].Name}.{function.QualifiedName}()",
            BoundMethod { Function.Ref: FunctionObject function } => (ErrorText)
                $"{machine.Program.Modules[function.Code.Module].Name}.{function.QualifiedName}()",
            NativeFunction native => (ErrorText)$"{native.Name}()",
            ClassObject type => type.IsBuiltIn
                ? (ErrorText)$"{type.FullName}()"
                : (ErrorText)$"{type.Module}.{type.QualifiedName}()",
            _ => "function",
        };

    private static bool Merge(ValueMachine machine, Op* op, DictObject target, Value source)
    {
        if (source.Ref is not DictObject more || !more.Class.IsBuiltIn && Iteration.HasOwnIterator(machine, more))
            return MergeOther(machine, op, source);
        if (more.Count == 0 || target.TryCopyFrom(machine.Meter, more))
            return true;
        machine.Meter.Work(HashTable.LookupFuel * more.Count);
        more.ChargeForDeletedEntries(machine.Meter);
        foreach (int index in more.Indexes)
        {
            Value key = more.KeyAt(index);
            bool isKeyword = op->C == 1 && key.String is not null;
            if (isKeyword && target.TryFind(machine.Heap, key, out int known) && known >= 0)
                return machine.Throw(
                    ErrorKind.TypeError,
                    $"{NameOfCallee(machine, op)} got multiple values for keyword argument '{key.String}'"
                );
            if (!target.TrySet(machine.Heap, key, more.ItemAt(index)))
                return machine.CallPrelude(ReturnKind.Discard, "dict_update", target, source);
        }
        return true;
    }

    /// <summary>MERGE of a value that is not a plain dict.</summary>
    private static bool MergeOther(ValueMachine machine, Op* op, Value source)
    {
        if (machine.Members.FindMember(source, "keys").IsBound)
            return machine.CallPrelude(ReturnKind.Extend, "collect_pairs", source);
        ClassObject type = Classes.Of(source);
        return op->C == 1
            ? machine.Throw(
                ErrorKind.TypeError,
                $"{NameOfCallee(machine, op)} argument after ** must be a mapping, not {type.FullName}"
            )
            : machine.Throw(ErrorKind.TypeError, $"'{type.FullName}' object is not a mapping");
    }
}
