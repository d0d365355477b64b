using Iridium.Vm.Values;

namespace Iridium.Palladium.Library;

/// <summary>The methods of <c>tuple</c>.</summary>
internal static class TupleMembers
{
    public static MemberTable Table { get; } = MakeTable();

    private static MemberTable MakeTable()
    {
        var table = new MemberTable
        {
            { "__new__", "cls, iterable=, /", New },
            { "__len__", "self, /", (ref call) => Self(ref call).Count },
            { "__iter__", "self, /", (ref call) => new IteratorObject(IteratorKind.Tuple, call[0]) },
            { "__reversed__", "self, /", (ref call) => new IteratorObject(IteratorKind.ReversedTuple, call[0]) },
            { "__getitem__", "self, key, /", RetriedCalls.WithIndex(GetItem) },
            { "__contains__", "self, key, /", (ref call) => SequenceItems.Contains(ref call, Self(ref call).Items) },
            { "__add__", "self, value, /", Add },
            { "__mul__", "self, value, /", Multiply },
            { "__rmul__", "self, value, /", Multiply },
            { "__hash__", "self, /", Hash },
            { "count", "self, value, /", (ref call) => SequenceItems.Count(ref call, Self(ref call).Items) },
            {
                "__getnewargs__",
                "self, /",
                (ref call) =>
                    new TupleObject([call.Meter.TakeObject(new TupleObject(call.Meter.Copy(Self(ref call).Items)))])
            },
            { "index", "self, value, start=0, stop=9223372036854775807, /", Index },
        };
        Comparisons.AddTo(table, static value => value.Ref is TupleObject);
        table.AddClassMethod("__class_getitem__", "cls, key, /", GenericAlias.Of);
        return table;
    }

    private static TupleObject Self(ref NativeCall call) => call.Object<TupleObject>(0);

    private static Value New(ref NativeCall call)
    {
        ClassObject type = call.Object<ClassObject>(0);
        if (!call.Has(1))
            return type.IsBuiltIn ? TupleObject.Empty : new TupleObject([], type);
        if (type.IsBuiltIn && Classes.Of(call[1]) == Classes.Tuple)
            return call[1];
        if (!Iterables.TryTake(ref call, call[1], out ReadOnlySpan<Value> items))
            return Iterables.Leave(ref call, 1);
        if (items.IsEmpty && type.IsBuiltIn)
            return TupleObject.Empty;
        return new TupleObject(call.Meter.Copy(items), type);
    }

    private static Value GetItem(ref NativeCall call)
    {
        TupleObject tuple = Self(ref call);
        bool isWhole =
            call[1].Ref is SliceObject { Start.IsNone: true, Stop.IsNone: true, Step.IsNone: true }
            && tuple.Class == Classes.Tuple;
        if (isWhole)
            return tuple;
        if (call[1].Ref is SliceObject slice)
            return new TupleObject(SliceIndexes.Of(slice, tuple.Count).Take(call.Meter, tuple.Items));
        return SequenceItems.TryResolveIndex(ref call, tuple.Count, "tuple", "tuple index out of range", out int index)
            ? tuple[index]
            : default;
    }

    private static Value Add(ref NativeCall call)
    {
        if (call[1].Ref is not TupleObject other)
            return SingletonObject.NotImplemented;
        return new TupleObject(call.Meter.Concat(Self(ref call).Items, other.Items));
    }

    private static Value Multiply(ref NativeCall call) =>
        Repetition.TryCount(call[1], out long count)
            ? count == 1 && Self(ref call).Class == Classes.Tuple
                ? call[0]
                : new TupleObject(SequenceItems.Repeat(ref call, Self(ref call).Items, count))
            : SingletonObject.NotImplemented;

    private static Value Hash(ref NativeCall call)
    {
        // Use a plain tuple, or a subclass that builds on this method would recurse.
        var plain = new TupleObject(call.Meter.ScratchCopy(Self(ref call).Items));
        return PlainData.TryHash(call.Heap, plain, call.Heap.Seed, out long hash)
            ? hash
            : call.Defer("hash_items", call.Meter.TakeObject(plain));
    }

    private static Value Index(ref NativeCall call)
    {
        TupleObject tuple = Self(ref call);
        (int start, int end) = SliceIndexes.Bounds(call[2], call[3], tuple.Count, takesNone: false);
        if (!SequenceItems.TryFind(ref call, tuple.Items, start, end, out int found))
            return call.Defer("tuple_index", tuple, call[1], start, end);
        return found >= 0 ? found : call.ValueError("tuple.index(x): x not in tuple");
    }
}
