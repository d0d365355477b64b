using Iridium.Palladium.Library.Formatting;
using Iridium.Vm.Values;

namespace Iridium.Palladium.Library;

/// <summary>A union type such as <c>int | None</c>.</summary>
internal sealed class UnionType(TupleObject types) : LibraryObject(Type), ICompound
{
    private TupleObject? _types = types;

    public static ClassObject Type { get; } =
        new("UnionType", "types", Classes.Object, static () => new UnionType(TupleObject.Empty));

    public static MemberTable Table { get; } =
        new()
        {
            { "__args__", (ref call) => Self(ref call)._types! },
            { "__parameters__", (ref call) => call.Defer("type_parameters", Self(ref call)._types!) },
            { "__getitem__", "self, key, /", (ref call) => call.Defer("alias_with", call[0], call[1]) },
            { "__or__", "self, value, /", (ref call) => Unite(ref call, call[0], call[1]) },
            { "__ror__", "self, value, /", (ref call) => Unite(ref call, call[1], call[0]) },
            {
                "__instancecheck__",
                "self, instance, /",
                (ref call) => call.Call(CoreFunctions.Table.Members["isinstance"], call[1], Self(ref call)._types!)
            },
            {
                "__subclasscheck__",
                "self, cls, /",
                (ref call) => call.Call(CoreFunctions.Table.Members["issubclass"], call[1], Self(ref call)._types!)
            },
        };

    internal override TupleObject? Alternatives => _types;

    /// <summary><c>|</c> between types.</summary>
    public static Value Unite(ref NativeCall call, Value left, Value right)
    {
        if (!IsPart(left) || !IsPart(right))
            return SingletonObject.NotImplemented;
        Heap heap = call.Heap;
        Value second = right.IsNone ? Classes.None : right;
        if (left.Ref is ClassObject && second.Ref is ClassObject && second.Ref != left.Ref)
        {
            heap.Meter.Take(TupleObject.BytesFor(2));
            return new UnionType(new TupleObject(left, second));
        }
        var types = new MeteredList<Value>(heap.Meter);
        // The types of each side are distinct already.
        if (left.Ref is UnionType known)
            types.AddRange(known._types!.Items);
        else
            types.Add(left.IsNone ? Classes.None : left);
        int count = types.Count;
        foreach (Value type in right.Ref is UnionType union ? union._types!.Items : [second])
        {
            heap.Meter.Work(2 + count);
            if (!Contains(heap, types.Items[..count], type))
                types.Add(type);
        }
        return types.Count == 1 ? types[0] : heap.Meter.TakeObject(new UnionType(new TupleObject(types.ToArray())));
    }

    private static bool Contains(Heap heap, ReadOnlySpan<Value> types, Value wanted)
    {
        foreach (Value type in types)
            if (PlainData.TryEquals(heap, type, wanted, out bool equal) && equal)
                return true;
        return false;
    }

    public override void VisitFields(IFieldVisitor fields) => fields.Visit(ref _types);

    public override long? Hash(Heap heap, int seed)
    {
        // Hash like a frozenset, to match an equal typing.Union.
        var all = new CompoundHash(_types!.Count, isOrdered: false);
        heap.Meter.Work(_types.Count / 4);
        foreach (Value type in _types.Items)
        {
            if (!PlainData.TryHash(heap, type, seed, out long hash))
                return null;
            all.Add(hash);
        }
        return all.Finish();
    }

    /// <summary>The order does not matter.</summary>
    public override bool? IsEqual(Heap heap, Value other)
    {
        if (other.Ref is not UnionType union || union._types!.Count != _types!.Count)
            return false;
        bool equal = true;
        foreach (Value type in _types.Items)
        {
            heap.Meter.Work(_types.Count);
            bool found = false;
            foreach (Value candidate in union._types.Items)
            {
                if (!PlainData.TryEquals(heap, type, candidate, out bool same))
                    return null;
                found |= same;
            }
            equal &= found;
        }
        return equal;
    }

    public void AddParts(Parts parts)
    {
        parts.ChargeForItems(_types!.Count);
        for (int index = 0; index < _types.Count; index++)
        {
            if (index > 0)
                parts.Add(" | ");
            if (_types[index].Ref == Classes.None)
                parts.Add("None");
            else
                GenericAlias.AddType(parts, _types[index]);
        }
    }

    private static UnionType Self(ref NativeCall call) => call.Object<UnionType>(0);

    private static bool IsPart(Value value) =>
        value.IsNone
        || value.Ref
            is ClassObject
                or UnionType
                or GenericAlias
                or InstanceObject { Class: { Name: "TypeAliasType", Module: "typing" } };
}
