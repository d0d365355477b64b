using Iridium.Vm.Values;

namespace Iridium.Palladium.Library.Modules.Collections;

/// <summary>The methods of <c>deque</c>.</summary>
internal static class DequeMembers
{
    public static MemberTable Table { get; } = MakeTable();

    private static MemberTable MakeTable()
    {
        var table = new MemberTable
        {
            { "__new__", "cls, iterable=, maxlen=None", New },
            { "__init__", "self, iterable=, maxlen=None", Initialize },
            { "__hash__", Value.None },
            { "__len__", "self, /", (ref call) => Self(ref call).Count },
            { "__iter__", "self, /", (ref call) => new DequeIterator(Self(ref call), isReversed: false) },
            { "__reversed__", "self, /", (ref call) => new DequeIterator(Self(ref call), isReversed: true) },
            { "__getitem__", "self, key, /", (ref call) => Self(ref call)[ResolveIndex(ref call)] },
            { "__setitem__", "self, key, value, /", SetItem },
            {
                "__delitem__",
                "self, key, /",
                (ref call) => Self(ref call).RemoveAt(call.Meter, ResolveIndex(ref call))
            },
            { "__contains__", "self, value, /", Contains },
            { "__add__", "self, value, /", Add },
            { "__iadd__", "self, value, /", (ref call) => Extend(ref call, call[0]) },
            { "__mul__", "self, value, /", Multiply },
            { "__rmul__", "self, value, /", Multiply },
            { "__imul__", "self, value, /", MultiplyInPlace },
            { "maxlen", (ref call) => Self(ref call).MaxLength is >= 0 and var max ? max : Value.None },
            { "append", "self, item, /", Append },
            { "appendleft", "self, item, /", AppendLeft },
            { "pop", "self, /", Pop },
            { "popleft", "self, /", PopLeft },
            { "extend", "self, iterable, /", (ref call) => Extend(ref call, Value.None) },
            { "extendleft", "self, iterable, /", (ref call) => Extend(ref call, Value.None, atStart: true) },
            { "clear", "self, /", (ref call) => Self(ref call).Clear() },
            { "copy", "self, /", Copy },
            { "__copy__", "self, /", Copy },
            { "count", "self, value, /", Count },
            { "index", "self, value, start=0, stop=None, /", Index },
            { "insert", "self, index, value, /", Insert },
            { "remove", "self, value, /", Remove },
            { "reverse", "self, /", Reverse },
            { "rotate", "self, n=1, /", Rotate },
        };
        Comparisons.AddTo(table, static value => value.Ref is DequeObject);
        table.AddClassMethod("__class_getitem__", "cls, key, /", GenericAlias.Of);
        return table;
    }

    private static DequeObject Self(ref NativeCall call) => call.Object<DequeObject>(0);

    private static Value New(ref NativeCall call)
    {
        var deque = new DequeObject(call.Object<ClassObject>(0));
        call.Meter.Take(deque.Bytes);
        // A subclass's arguments are for its __init__.
        return deque.Class.IsBuiltIn ? Fill(ref call, deque) : deque;
    }

    private static Value Initialize(ref NativeCall call) =>
        Fill(ref call, Self(ref call)).IsBound ? Value.None : default;

    private static Value Fill(ref NativeCall call, DequeObject deque)
    {
        if (!call[2].IsNone)
        {
            deque.MaxLength = call.Integer(2);
            if (deque.MaxLength < 0)
                return call.ValueError("maxlen must be non-negative");
        }
        if (!call.Has(1))
            return deque;
        if (!Iterables.TryTake(ref call, call[1], out ReadOnlySpan<Value> items))
            return Iterables.Leave(ref call, 1);
        call.Work(items.Length / 8);
        deque.Fill(call.Meter, Last(deque.MaxLength, items));
        return deque;
    }

    /// <summary>Converts the key argument to an index.</summary>
    private static int ResolveIndex(ref NativeCall call)
    {
        Value key = PlainData.Unwrap(call[1]);
        if (!key.IsIntegral && key.Ref is not BigIntegerObject)
            throw ProgramErrors.Type($"sequence index must be integer, not '{key.TypeName}'");
        int count = Self(ref call).Count;
        long index = key.Bits < 0 ? key.Bits + count : key.Bits;
        return key.IsIntegral && (ulong)index < (ulong)count
            ? (int)index
            : throw new ProgramError(ErrorKind.IndexError, "deque index out of range");
    }

    private static Value SetItem(ref NativeCall call)
    {
        Self(ref call)[ResolveIndex(ref call)] = call[2];
        return Value.None;
    }

    /// <returns>False if the comparison needs user code.</returns>
    private static bool TryFind(ref NativeCall call, int start, int end, out int found)
    {
        DequeObject deque = Self(ref call);
        for (found = start; found < end; found++)
        {
            call.Work(1);
            if (!PlainData.TryEquals(call.Heap, deque[found], call[1], out bool equal))
                return false;
            if (equal)
                return true;
        }
        found = -1;
        return true;
    }

    private static Value Contains(ref NativeCall call) =>
        TryFind(ref call, 0, Self(ref call).Count, out int found)
            ? found >= 0
            : call.Defer("items_contain", call[0], call[1]);

    private static Value Count(ref NativeCall call) =>
        SequenceItems.Count(ref call, Self(ref call).ToArray(call.Meter));

    private static Value Index(ref NativeCall call)
    {
        DequeObject deque = Self(ref call);
        (int start, int end) = SliceIndexes.Bounds(call[2], call[3], deque.Count);
        if (!TryFind(ref call, start, end, out int found))
            return call.Defer("deque_index", deque, call[1], start, end);
        return found >= 0 ? found : call.Defer("deque_missing", call[1]);
    }

    private static Value Remove(ref NativeCall call)
    {
        DequeObject deque = Self(ref call);
        if (!TryFind(ref call, 0, deque.Count, out int found))
            return call.Defer("deque_remove", deque, call[1]);
        if (found < 0)
            return call.Defer("deque_missing", call[1]);
        deque.RemoveAt(call.Meter, found);
        return Value.None;
    }

    private static Value Append(ref NativeCall call)
    {
        Self(ref call).AddLast(call.Meter, call[1]);
        return Value.None;
    }

    private static Value AppendLeft(ref NativeCall call)
    {
        Self(ref call).AddFirst(call.Meter, call[1]);
        return Value.None;
    }

    private static Value Pop(ref NativeCall call) =>
        Self(ref call) is { Count: > 0 } deque
            ? deque.RemoveLast()
            : call.Raise(ErrorKind.IndexError, "pop from an empty deque");

    private static Value PopLeft(ref NativeCall call) =>
        Self(ref call) is { Count: > 0 } deque
            ? deque.RemoveFirst()
            : call.Raise(ErrorKind.IndexError, "pop from an empty deque");

    private static Value Extend(ref NativeCall call, Value result, bool atStart = false)
    {
        DequeObject deque = Self(ref call);
        if (!Iterables.TryTake(ref call, call[1], out ReadOnlySpan<Value> items))
            return Iterables.Leave(ref call, 1);
        call.Work(items.Length / 4);
        foreach (Value item in items)
            if (atStart)
                deque.AddFirst(call.Meter, item);
            else
                deque.AddLast(call.Meter, item);
        return result;
    }

    private static Value Add(ref NativeCall call)
    {
        if (call[1].Ref is not DequeObject other)
            return call.TypeError($"can only concatenate deque (not \"{call[1].TypeName}\") to deque");
        Value[] items = call.Meter.Concat<Value>(Self(ref call).ToArray(call.Meter), other.ToArray(call.Meter));
        return CreateLike(ref call, items);
    }

    private static Value Copy(ref NativeCall call)
    {
        DequeObject deque = Self(ref call);
        return deque.Class.IsBuiltIn
            ? CreateLike(ref call, deque.ToArray(call.Meter))
            : CreateSubclass(ref call, deque);
    }

    private static Value CreateSubclass(ref NativeCall call, DequeObject items) =>
        items.MaxLength < 0
            ? call.Call(Self(ref call).Class, items)
            : call.Call(Self(ref call).Class, items, items.MaxLength);

    private static Value Multiply(ref NativeCall call) =>
        Repetition.TryCount(call[1], out long count)
            ? CreateLike(ref call, SequenceItems.Repeat(ref call, Self(ref call).ToArray(call.Meter), count))
            : SingletonObject.NotImplemented;

    private static Value MultiplyInPlace(ref NativeCall call)
    {
        if (!Repetition.TryCount(call[1], out long count))
            return SingletonObject.NotImplemented;
        DequeObject deque = Self(ref call);
        deque.Fill(call.Meter, Last(deque.MaxLength, SequenceItems.Repeat(ref call, deque.ToArray(call.Meter), count)));
        return deque;
    }

    /// <summary>Creates a deque with the same class and maximum length.</summary>
    private static Value CreateLike(ref NativeCall call, ReadOnlySpan<Value> items)
    {
        var made = new DequeObject(DequeObject.Type) { MaxLength = Self(ref call).MaxLength };
        call.Work(items.Length / 8);
        made.Fill(call.Meter, Last(made.MaxLength, items));
        return Self(ref call).Class.IsBuiltIn ? made : CreateSubclass(ref call, made);
    }

    private static ReadOnlySpan<Value> Last(long max, ReadOnlySpan<Value> items) =>
        max >= 0 && items.Length > max ? items[^(int)max..] : items;

    private static Value Insert(ref NativeCall call)
    {
        DequeObject deque = Self(ref call);
        if (deque.Count == deque.MaxLength)
            return call.Raise(ErrorKind.IndexError, "deque already at its maximum size");
        deque.Insert(call.Meter, SliceIndexes.Insertion(call.Integer(1), deque.Count), call[2]);
        return Value.None;
    }

    private static Value Reverse(ref NativeCall call)
    {
        DequeObject deque = Self(ref call);
        Value[] items = deque.ToArray(call.Meter);
        call.Work(items.Length / 8);
        Array.Reverse(items);
        deque.Fill(call.Meter, items);
        return Value.None;
    }

    private static Value Rotate(ref NativeCall call)
    {
        DequeObject deque = Self(ref call);
        long steps = call.Integer(1);
        if (deque.Count < 2)
            return Value.None;
        steps %= deque.Count;
        if (steps > deque.Count / 2)
            steps -= deque.Count;
        if (steps < -deque.Count / 2)
            steps += deque.Count;
        call.Work(Math.Abs(steps) / 4);
        for (; steps > 0; steps--)
            deque.AddFirst(call.Meter, deque.RemoveLast());
        for (; steps < 0; steps++)
            deque.AddLast(call.Meter, deque.RemoveFirst());
        return Value.None;
    }
}
