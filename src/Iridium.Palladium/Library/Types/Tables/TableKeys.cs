using Iridium.Vm.Values;

namespace Iridium.Palladium.Library;

/// <summary>Operations shared by dicts, sets and dict views.</summary>
internal static class TableKeys
{
    /// <summary>The most entries to reserve for keys that might all be equal.</summary>
    public const int MaxReserved = 32;

    /// <summary>Returns the table behind a built-in set, dict or view of keys; otherwise null.</summary>
    public static HashTable? TableOf(Value keys) =>
        keys.Ref is DictViewObject view
            ? view.Class == DictViewObject.Keys
                ? view.Dict
                : null
            : keys.Table is { Class.IsBuiltIn: true } table
                ? table
                : null;

    /// <summary>Adds all keys.</summary>
    /// <returns>False if user code is needed. Some keys might already have been added.</returns>
    public static bool TryAddAll(Heap heap, SetObject set, ReadOnlySpan<Value> keys)
    {
        heap.Meter.Work(HashTable.LookupFuel * keys.Length);
        set.Reserve(heap.Meter, Math.Min(keys.Length, MaxReserved));
        foreach (Value key in keys)
            if (!set.TryAdd(heap, key))
                return false;
        return true;
    }

    /// <summary>Removes the keys that are present. The result is the same as for <see cref="TryAddAll"/>.</summary>
    public static bool TryRemoveAll(Heap heap, SetObject set, ReadOnlySpan<Value> keys)
    {
        heap.Meter.Work(HashTable.LookupFuel * keys.Length);
        foreach (Value key in keys)
        {
            if (!set.TryFind(heap, key, out int index))
                return false;
            if (index >= 0)
                set.RemoveAt(heap.Meter, index);
        }
        return true;
    }
}
