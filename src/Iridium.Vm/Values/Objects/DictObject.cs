namespace Iridium.Vm.Values;

/// <summary>A <c>dict</c> or an instance of a <c>dict</c> subclass.</summary>
internal sealed class DictObject : HashTable
{
    public DictObject(Heap heap, ClassObject? @class = null)
        : base(heap, @class ?? Classes.Dict) { }

    /// <summary>Creates a plain dict that the caller charges for.</summary>
    internal DictObject(int seed)
        : base(seed, Classes.Dict) { }

    /// <summary>Copies to a plain dict.</summary>
    internal static DictObject CopyOf(Heap heap, DictObject dict)
    {
        var copy = new DictObject(heap);
        copy.CopyFrom(heap.Meter, dict);
        return copy;
    }

    /// <summary>Returns the entries of a dict that have string keys.</summary>
    public static IEnumerable<(string Name, Value Value)> NamedIn(DictObject? dict)
    {
        if (dict is null)
            yield break;
        foreach (int index in dict.Indexes)
            if (dict.KeyAt(index).String is { } name)
                yield return (name, dict.ItemAt(index));
    }

    /// <summary>Returns the value of the existing entry at an index.</summary>
    public ref Value ItemAt(int index) => ref Item(index);

    /// <summary>Returns the value for a string key, or an unbound value.</summary>
    public Value Get(string key) => Find(key) is >= 0 and var index ? Item(index) : default;

    /// <summary>Adds a key or replaces its value.</summary>
    /// <returns>False, with no change, if user code is needed to find the key.</returns>
    /// <exception cref="ProgramError">A part of the key is unhashable.</exception>
    public bool TrySet(Heap heap, Value key, Value item) => TryPut(heap, key, item, replace: true);

    public void Set(Heap heap, string key, Value item) => TryPut(heap, key, item, replace: true);
}
