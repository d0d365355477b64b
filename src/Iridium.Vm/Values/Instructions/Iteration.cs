using System.Runtime.CompilerServices;

namespace Iridium.Vm.Values;

/// <summary>Gets iterators and their items, for loops and for native code.</summary>
internal static unsafe class Iteration
{
    /// <summary>
    /// Returns an iterator over built-in data, or an unbound value if special methods must be called.
    /// </summary>
    public static Value TryIterate(ValueMachine machine, Value source)
    {
        if (source.Object is { Class.IsBuiltIn: false } item && HasOwnIterator(machine, item))
            return default;
        if (source.Ref is IteratorObject or GeneratorObject { IsCoroutine: false, IsAsynchronous: false })
            return source;
        if (IteratorObject.Over(source) is not { } iterator)
            return source.Ref is NativeIterator ? source : default;
        machine.Meter.Take(ValueMachine.IteratorBytes);
        return iterator;
    }

    public static bool HasOwnIterator(ValueMachine machine, HeapObject item) =>
        (item is not (TupleObject or DictObject) || item.Class.Has(ClassTraits.Iteration))
        && machine.Members.FindMember(item.Class, "__iter__").Ref is not (null or NativeFunction);

    /// <summary>ITER and <c>iter(x)</c>.</summary>
    public static bool Iterate(ValueMachine machine, Op* op)
    {
        Value source = machine.Register(op->B);
        if (op->C == 1)
            return Await(machine, op, source);
        if (op->C == 0 && FastPaths.Iterate(machine, source, isForLoop: op->E != 0) is { } plain)
            return Results.Finish(machine, ReturnKind.Store, plain);
        return TryIterate(machine, source) is { IsBound: true } iterator
            ? Results.Finish(machine, ReturnKind.Store, iterator)
            : Results.Complete(machine, ReturnKind.Iterator, CallIterMethod(machine, source));
    }

    public static Value CallIterMethod(ValueMachine machine, Value source)
    {
        Value method = machine.Members.FindMember(source, "__iter__");
        if (method.IsBound && !method.IsNone)
            return machine.Call(method, source);
        return !method.IsNone && machine.Members.FindMember(source, "__getitem__").IsBound
            ? machine.Defer("iterate_items", source)
            : machine.Raise(ErrorKind.TypeError, $"'{source.TypeName}' object is not iterable");
    }

    private static bool Await(ValueMachine machine, Op* op, Value source)
    {
        if (source.Ref is GeneratorObject { IsCoroutine: true, HasStarted: true, IsCompleted: false, IsRunning: false })
            return machine.Throw(ErrorKind.RuntimeError, "coroutine is being awaited already");
        if (source.Ref is GeneratorObject { IsCoroutine: true })
            return Results.Finish(machine, ReturnKind.Store, source);
        return machine.Members.FindMember(source, "__await__") is { IsBound: true } method
            ? Calls.Invoke(machine, ReturnKind.Iterator, method, [source])
            : machine.Throw(ErrorKind.TypeError, $"object {source.TypeName} can't be used in 'await' expression");
    }

    public static bool IsIterable(ValueMachine machine, Value value) =>
        value.Ref is GeneratorObject { IsCoroutine: false } or NativeIterator
        || machine.Members.FindMember(value, "__iter__") is { IsBound: true, IsNone: false }
        || machine.Members.FindMember(value, "__getitem__").IsBound;

    public static bool IsIterator(ValueMachine machine, Value value) =>
        value.Ref is IteratorObject or NativeIterator or GeneratorObject { IsCoroutine: false, IsAsynchronous: false }
        || machine.Members.FindMember(value, "__next__").IsBound;

    /// <summary>NEXT.</summary>
    public static bool NextItem(ValueMachine machine, Op* op)
    {
        Value iterator = machine.Register(op->B);
        if (iterator.Ref is GeneratorObject generator)
            return Generators.Resume(machine, ReturnKind.Next, generator, Value.None);
        return TryNext(machine, iterator, out Value item)
            ? Results.Complete(machine, ReturnKind.Next, item)
            : EndOrComplete(machine, op);
    }

    /// <summary>Continues a NEXT that has got no item.</summary>
    public static bool EndOrComplete(ValueMachine machine, Op* op) =>
        machine.Outcome == NativeOutcome.Nothing
            ? machine.JumpFrom(op)
            : machine.Continuation.Complete(machine, ReturnKind.Next);

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public static Value NextOf(ValueMachine machine, NativeIterator native, Value iterator)
    {
        var call = new NativeCall(machine, new Span<Value>(ref iterator));
        using (machine.Meter.Nest(1))
            return native.Next(ref call);
    }

    /// <summary>Gets the next item of an iterator that is not a generator.</summary>
    /// <returns>False if there is no value, at the end or because of a <see cref="NativeOutcome"/>.</returns>
    public static bool TryNext(ValueMachine machine, Value iterator, out Value item)
    {
        switch (iterator.Ref)
        {
            case IteratorObject builtIn:
                return builtIn.TryNext(machine.Meter, out item);
            case NativeIterator native:
                item = NextOf(machine, native, iterator);
                return item.IsBound;
            default:
                Value method = machine.Members.FindMember(iterator, "__next__");
                item = method.IsBound
                    ? machine.Call(method, iterator)
                    : machine.Raise(ErrorKind.TypeError, $"'{iterator.TypeName}' object is not an iterator");
                return false;
        }
    }

    /// <summary>Returns all items of built-in data, or null if user code must produce them.</summary>
    public static Value[]? TryCollect(ValueMachine machine, Value source)
    {
        switch (source.Object)
        {
            case { Class.IsBuiltIn: false }:
                break;
            case HashTable table:
                return CollectKeys(machine, table, isValues: false);
            case DictViewObject view when view.Class != DictViewObject.Pairs:
                return CollectKeys(machine, view.Dict, isValues: view.Class == DictViewObject.Values);
            case ListObject list:
                return machine.Meter.ScratchCopy<Value>(list.Items);
            case TupleObject tuple:
                return machine.Meter.ScratchCopy(tuple.Items);
            case RangeObject range:
                return CollectRange(machine, range);
        }
        if (
            source.Ref is GeneratorObject or NativeIterator { IsPlain: false }
            || TryIterate(machine, source) is not { IsBound: true } iterator
        )
            return null;
        var items = new ListObject(machine.Meter, ListObject.CapacityFor(iterator));
        while (TryNext(machine, iterator, out Value item))
        {
            machine.Meter.Work(1);
            items.Add(machine.Heap, item);
        }
        if (machine.Outcome == NativeOutcome.Nothing)
            return items.Count == items.Array.Length ? items.Array : machine.Meter.ScratchCopy<Value>(items.Items);
        return null;
    }

    private static Value[] CollectKeys(ValueMachine machine, HashTable table, bool isValues)
    {
        machine.Meter.Work(table.Count / 2);
        table.ChargeForDeletedEntries(machine.Meter);
        Value[] items = machine.Meter.Scratch<Value>(table.Count);
        for (int index = table.Start, count = 0; count < items.Length; index++)
            if (table.IsAt(index))
                items[count++] = isValues ? ((DictObject)table).ItemAt(index) : table.KeyAt(index);
        return items;
    }

    /// <summary>
    /// Reserves memory up front, so that a huge range raises MemoryError instead of aborting the program.
    /// </summary>
    private static Value[]? CollectRange(ValueMachine machine, RangeObject range)
    {
        if (range.Count > Array.MaxLength || !machine.Meter.TryTake(16 * range.Count))
        {
            machine.Raise(ExceptionObject.OutOfMemory());
            return null;
        }
        machine.Meter.Work(range.Count);
        var numbers = new Value[range.Count];
        for (int index = 0; index < numbers.Length; index++)
            numbers[index] = range[index];
        return numbers;
    }
}
