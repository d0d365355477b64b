namespace Iridium.Vm.Values;

/// <summary>A <c>dict</c> or an instance of a <c>dict</c> subclass.</summary>
internal sealed class DictObject(Meter meter, ClassObject? @class = null) : HashTable(meter, @class ?? Classes.Dict)
{
    /// <summary>Copies to a plain dict.</summary>
    internal static DictObject CopyOf(Meter meter, DictObject dict)
    {
        var copy = new DictObject(meter);
        copy.CopyFrom(meter, dict);
        return copy;
    }

    /// <summary>Returns the value of the existing entry at an index.</summary>
    public ref Value ItemAt(int index) => ref Item(index);

    /// <summary>Returns the value for a string key, or an unbound value.</summary>
    public Value Get(string key) => Find(key) is >= 0 and var index ? Item(index) : default;

    /// <summary>Adds a key or replaces its value.</summary>
    /// <returns>False, with no change, if user code is needed to find the key.</returns>
    /// <exception cref="ProgramError">A part of the key is unhashable.</exception>
    public bool TrySet(Meter meter, Value key, Value item) => TryPut(meter, key, item, replace: true);

    public void Set(Meter meter, string key, Value item) => TryPut(meter, key, item, replace: true);
}
