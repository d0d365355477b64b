namespace Iridium.Vm.Values;

/// <summary>A <c>set</c>, a <c>frozenset</c>, or an instance of a subclass. It keeps insertion order.</summary>
internal sealed class SetObject(Heap heap, bool isFrozen = false, ClassObject? @class = null)
    : HashTable(heap, @class ?? (isFrozen ? Classes.FrozenSet : Classes.Set))
{
    private bool _isFrozen = isFrozen;

    /// <summary>The hash of a frozenset, or 0. It saves fuel, so snapshots include it.</summary>
    private long _hash;

    public bool IsFrozen => _isFrozen;

    /// <summary>Copies the keys of a table to a plain set or frozenset.</summary>
    internal static SetObject CopyOf(Heap heap, HashTable table, bool isFrozen = false)
    {
        var copy = new SetObject(heap, isFrozen);
        copy.CopyFrom(heap.Meter, table);
        return copy;
    }

    /// <summary>Returns the hash that <see cref="CacheHash"/> was given, or 0.</summary>
    public long CachedHash(int seed) => seed == Seed ? _hash : 0;

    /// <summary>Remembers a frozenset's hash, unless other programs share the set. A hash of 0 forgets it.</summary>
    public void CacheHash(int seed, long hash)
    {
        if (_isFrozen && Mark != Shared && seed == Seed)
            _hash = hash;
    }

    /// <summary>Adds a key if it is absent.</summary>
    /// <returns>False, with no change, if user code is needed to find the key.</returns>
    /// <exception cref="ProgramError">A part of the key is unhashable.</exception>
    public bool TryAdd(Heap heap, Value key) => TryPut(heap, key, default, replace: false);

    internal override void Visit(IFieldVisitor fields)
    {
        fields.Visit(ref _isFrozen);
        if (_isFrozen && fields.IsSnapshot)
            fields.Visit(ref _hash);
        base.Visit(fields);
    }
}
