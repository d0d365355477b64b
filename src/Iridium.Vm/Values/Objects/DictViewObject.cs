namespace Iridium.Vm.Values;

/// <summary>A live view of a dict, as returned by <c>keys()</c>, <c>values()</c> and <c>items()</c>.</summary>
internal sealed class DictViewObject : LibraryObject
{
    private DictObject? _dict;

    /// <summary>Creates a view.</summary>
    /// <param name="class"><see cref="Keys"/>, <see cref="Values"/> or <see cref="Pairs"/>.</param>
    public DictViewObject(ClassObject @class, DictObject dict)
        : base(@class) => _dict = dict;

    private DictViewObject(ClassObject @class)
        : base(@class) { }

    public static ClassObject Keys { get; } =
        new("dict_keys", "builtins", Classes.Object, () => new DictViewObject(Keys!));

    public static ClassObject Values { get; } =
        new("dict_values", "builtins", Classes.Object, () => new DictViewObject(Values!));

    public static ClassObject Pairs { get; } =
        new("dict_items", "builtins", Classes.Object, () => new DictViewObject(Pairs!));

    public DictObject Dict => _dict!;

    public override void VisitFields(IFieldVisitor fields) => fields.Visit(ref _dict);

    /// <summary>Key and item views are equal to sets with the same members.</summary>
    public override bool? IsEqual(Heap heap, Value other)
    {
        if (ReferenceEquals(this, other.Ref))
            return true;
        if (Class == Values || !IsSet(other, out int count) || count != Dict.Count)
            return false;
        if (other.Ref is DictViewObject view)
            return view.TryContainAll(heap, this, out bool equal) ? equal : null;
        // Look up in the set, as CPython does, so an unhashable pair is an error.
        for (IteratorObject members = Iterate(); members.TryNext(heap.Meter, out Value member); )
        {
            heap.Meter.Work(1 + HashTable.LookupFuel);
            if (!((SetObject)other.Ref!).TryFind(heap, member, out int index))
                return null;
            if (index < 0)
                return false;
        }
        return true;
    }

    /// <summary>Compares as sets do: a subset is less than its superset.</summary>
    public override bool TryCompare(Heap heap, Value other, out int order)
    {
        order = 2;
        if (Class == Values || !IsSet(other, out int count))
            return false;
        if (count <= Dict.Count)
        {
            if (!TryContainAll(heap, other, out bool contains))
                return false;
            if (contains)
                order = count == Dict.Count ? 0 : 1;
            return true;
        }
        if (other.Ref is DictViewObject larger)
        {
            // Avoid building a set, because the values in the pairs need not be hashable.
            if (!larger.TryContainAll(heap, this, out bool isContained))
                return false;
            if (isContained)
                order = -1;
            return true;
        }
        var members = new SetObject(heap);
        IteratorObject iterator = Iterate();
        while (iterator.TryNext(heap.Meter, out Value member))
        {
            heap.Meter.Work(1 + HashTable.LookupFuel);
            if (!members.TryAdd(heap, member))
                return false;
        }
        if (!PlainData.TryOrder(heap, members, other, "<", out bool isPart))
            return false;
        if (isPart)
            order = -1;
        return true;
    }

    private static bool IsSet(Value value, out int count)
    {
        count =
            value.Ref is SetObject set ? set.Count
            : value.Ref is DictViewObject view ? view.Dict.Count
            : -1;
        return count >= 0 && value.Ref is not DictViewObject { Class.Name: "dict_values" };
    }

    private bool TryContainAll(Heap heap, Value others, out bool contains)
    {
        contains = false;
        IteratorObject iterator = IteratorObject.Over(others)!;
        while (iterator.TryNext(heap.Meter, out Value other))
        {
            heap.Meter.Work(1 + HashTable.LookupFuel);
            Value key = other;
            if (Class == Pairs)
            {
                if (other.Ref is not TupleObject { Count: 2 } pair)
                    return true;
                key = pair[0];
            }
            if (!Dict.TryFind(heap, key, out int index))
                return false;
            if (index < 0)
                return true;
            if (Class == Keys)
                continue;
            if (!PlainData.TryEquals(heap, Dict.ItemAt(index), ((TupleObject)other.Ref!)[1], out bool equal))
                return false;
            if (!equal)
                return true;
        }
        contains = true;
        return true;
    }

    internal IteratorKind Kind =>
        Class == Keys ? IteratorKind.Keys
        : Class == Values ? IteratorKind.Items
        : IteratorKind.Pairs;

    public IteratorObject Iterate(bool reversed = false) =>
        new(reversed ? Kind - IteratorKind.Keys + IteratorKind.ReversedKeys : Kind, Dict);
}
