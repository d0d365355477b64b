using Iridium.Palladium.Library.Modules.Dates;
using Iridium.Palladium.Library.Modules.Decimals;
using Iridium.Vm.Values;

namespace Iridium.Palladium.Library.Modules.Collections;

/// <summary><c>copy.deepcopy</c> for nested lists and dicts of immutable values, such as parsed JSON.</summary>
[Bounded("Admit limits a copy to MaxItems items, and charges for them.")]
internal sealed class PlainCopy(Heap heap)
{
    /// <summary>Deeper structures are left to Python code, which needs no native stack.</summary>
    private const int MaxDepth = 50;

    /// <summary>Larger structures are left to Python code, which can be interrupted.</summary>
    private const int MaxItems = 20_000;

    private readonly Dictionary<HeapObject, HeapObject> _copies = new(ReferenceEqualityComparer.Instance);
    private long _items;

    /// <summary>
    /// <c>copy_plain(value, default)</c>: returns the copy, or the default if the value contains anything else.
    /// </summary>
    public static Value Copy(ref NativeCall call) =>
        IsImmutable(call[0]) ? call[0]
        : new PlainCopy(call.Heap).Copy(call[0], 0) is { IsBound: true } copy ? copy
        : call[1];

    private static bool IsImmutable(Value value) =>
        value.Ref is not HeapObject item
        || item.Class.IsBuiltIn
            && item is BigIntegerObject or BytesObject or DecimalObject or DateObject or TimeDeltaObject;

    /// <returns>An unbound value if Python code must make the copy.</returns>
    private Value Copy(Value value, int depth)
    {
        if (IsImmutable(value))
            return value;
        var item = (HeapObject)value.Ref!;
        if (_copies.TryGetValue(item, out HeapObject? known))
            return known;
        if (depth == MaxDepth)
            return default;
        return item switch
        {
            ListObject list when list.Class == Classes.List && Admit(list.Count) => CopyList(list, depth + 1),
            DictObject dict when dict.Class == Classes.Dict && Admit(dict.End) => CopyDict(dict, depth + 1),
            TupleObject tuple when tuple.Class == Classes.Tuple && Admit(tuple.Count) && AreImmutable(tuple.Items) =>
                tuple,
            _ => default,
        };
    }

    private static bool AreImmutable(ReadOnlySpan<Value> items)
    {
        foreach (Value item in items)
            if (!IsImmutable(item))
                return false;
        return true;
    }

    private bool Admit(int count)
    {
        _items += 4 + count;
        if (_items > MaxItems)
            return false;
        heap.Meter.Work(4 + count);
        return true;
    }

    private Value CopyList(ListObject list, int depth)
    {
        var copy = new ListObject(heap.Meter, list.Items);
        _copies[list] = copy;
        foreach (ref Value item in copy.Items)
        {
            item = Copy(item, depth);
            if (!item.IsBound)
                return default;
        }
        return copy;
    }

    private Value CopyDict(DictObject dict, int depth)
    {
        var copy = new DictObject(heap);
        _copies[dict] = copy;
        foreach (int index in dict.Indexes)
        {
            if (!IsImmutable(dict.KeyAt(index)) || Copy(dict.ItemAt(index), depth) is not { IsBound: true } item)
                return default;
            copy.AddFrom(heap.Meter, dict, index, item);
        }
        return copy;
    }
}
