namespace Iridium.Vm.Values;

/// <summary>A <c>set</c>, a <c>frozenset</c>, or an instance of a subclass. It keeps insertion order.</summary>
internal sealed class SetObject(Meter meter, bool isFrozen = false, ClassObject? @class = null)
    : HashTable(meter, @class ?? (isFrozen ? Classes.FrozenSet : Classes.Set))
{
    private bool _isFrozen = isFrozen;

    public bool IsFrozen => _isFrozen;

    /// <summary>Adds a key if it is absent.</summary>
    /// <returns>False, with no change, if user code is needed to find the key.</returns>
    /// <exception cref="ProgramError">The key is unhashable.</exception>
    public bool TryAdd(Meter meter, Value key) => TryPut(meter, key, default, replace: false);

    internal override void Visit(IFieldVisitor fields)
    {
        fields.Visit(ref _isFrozen);
        base.Visit(fields);
    }
}
