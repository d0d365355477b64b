using System.Runtime.CompilerServices;

namespace Iridium.Vm.Values;

/// <remarks>
/// Searches that cost no fuel, for the usual keys: integers, short strings, small tuples of those, and objects that
/// equal only themselves. Every search begins here, so the engines' fast paths have the same price as the general code.
/// </remarks>
internal abstract partial class HashTable
{
    /// <summary>The result of a search that has a price or needs user code.</summary>
    public const int Undecided = -2;

    /// <summary>The largest tuple, and the longest string in it, that is hashed and compared for free.</summary>
    private const int FreeItems = 3,
        FreeItemLength = 24;

    /// <returns>The index, -1 if the key is absent, or <see cref="Undecided"/>.</returns>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    internal int FindFast(ref Value key) => Probe(key, needsHash: false, out _);

    /// <summary>
    /// Like <see cref="FindFast"/>, but first looks where the key was in the previous table, since records have the
    /// same keys in the same order. No search in so small a table costs fuel, so the hint changes no price.
    /// </summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    internal int FindWithHint(string key, ref int hint)
    {
        int index = hint;
        bool isSmall = _used <= FreeSteps && key.Length <= FreeLength;
        if (isSmall && (uint)index < (uint)_used)
        {
            if (_entries[index].Key.Ref is string text && FastPaths.AreEqual(text, key))
                return index;
        }
        index = ProbeString(key, needsHash: false, out _);
        if (index >= 0 && isSmall)
            hint = index;
        return index;
    }

    /// <summary>
    /// Adds a key or replaces its value, if the search and any growth are free. Otherwise returns false with no change.
    /// </summary>
    internal bool TryPutFast(Meter meter, ref Value key, Value item)
    {
        int index = Probe(key, needsHash: true, out int hash);
        if ((uint)index < (uint)_items.Length)
            FastPaths.Put(ref _items[index], item);
        if (index != -1)
            return index >= 0;
        if (_used == _entries.Length)
        {
            bool growsForFree = _used < FreeSteps && Count == _used && meter.HasRoom(EntryBytes * WithoutBuckets);
            if (!growsForFree)
                return false;
        }
        meter.BeginStep();
        AddFolded(meter, key, hash, item);
        return true;
    }

    /// <summary>Whether a free search finds no key with the hash. If so, it can add the key.</summary>
    /// <returns>False, with no change, if there can be such a key or adding needs room.</returns>
    internal bool TryMiss(Meter meter, Value key, long hash, bool adds)
    {
        if (FirstNearby(Fold(hash)) != -1 || adds && (_used == _entries.Length || Mark == Shared))
            return false;
        if (adds)
            AddFolded(meter, key, Fold(hash), Value.None);
        return true;
    }

    /// <param name="needsHash">Whether the caller will add an absent key.</param>
    /// <param name="hash">The folded hash, if the key is absent and the caller needs it.</param>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private int Probe(Value key, bool needsHash, out int hash)
    {
        if (!key.IsInteger)
            return key.Ref is string text ? ProbeString(text, needsHash, out hash) : ProbeObject(key.Ref, out hash);
        int index = FirstNearby(hash = Fold(PlainData.HashInteger(key.Bits)));
        return index < 0 || _entries[index].Key.IsInteger && _entries[index].Key.Bits == key.Bits ? index : Undecided;
    }

    private int ProbeString(string key, bool needsHash, out int hash)
    {
        hash = 0;
        if (key.Length > FreeLength)
            return Undecided;
        int index = FindSame(key);
        if (index >= 0 || index == -1 && !needsHash)
            return index;
        hash = Fold(PlainData.HashString(key, _seed));
        if (index == -1)
            return index;
        index = FirstNearby(hash);
        return index < 0 || _entries[index].Key.Ref is string text && FastPaths.AreEqual(text, key) ? index : Undecided;
    }

    /// <summary>Finds a string by direct comparison, which is faster than hashing in a small table.</summary>
    /// <returns><see cref="Undecided"/> if the table is large or a key is not a plain string.</returns>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private int FindSame(string key)
    {
        if (_buckets is not null)
            return Undecided;
        ReadOnlySpan<Entry> entries = _entries.AsSpan(0, _used);
        for (int index = 0; index < entries.Length; index++)
        {
            if (entries[index].Key.Ref is not string text)
                return Undecided;
            if (FastPaths.AreEqual(text, key))
                return index;
        }
        return -1;
    }

    private int ProbeObject(object? key, out int hash)
    {
        hash = 0;
        if (key is TupleObject tuple)
            return ProbeTuple(tuple, out hash);
        if (key is not InstanceObject instance)
            return Undecided;
        if (instance.Class.Has(ClassTraits.HashByName))
            return FindMember(instance);
        bool hasOwnIdentity = instance.Identity != 0 && instance.Mark != Shared;
        if (
            !hasOwnIdentity
            || instance.Payload.IsBound
            || instance.Class.Has(ClassTraits.Hash | ClassTraits.Unhashable)
        )
            return Undecided;
        int index = FirstNearby(hash = Fold(instance.Identity));
        return index < 0 || _entries[index].Key.Ref == instance ? index : Undecided;
    }

    /// <summary>Finds a member of an enum by its identity, which saves looking up and hashing its name.</summary>
    private int FindMember(InstanceObject member)
    {
        for (int index = 0; _used <= FreeSteps && index < _used; index++)
            if (_entries[index].Key.Ref == member)
                return index;
        return Undecided;
    }

    private int ProbeTuple(TupleObject key, out int hash)
    {
        hash = 0;
        ReadOnlySpan<Value> items = key.Items;
        if (items.Length > FreeItems || key.Class.Has(ClassTraits.Hash | ClassTraits.Unhashable | ClassTraits.Equality))
            return Undecided;
        var all = new CompoundHash(items.Length, isOrdered: true);
        foreach (Value item in items)
        {
            if (item.IsInteger)
                all.Add(PlainData.HashInteger(item.Bits));
            else if (item.Ref is string { Length: <= FreeItemLength } text)
                all.Add(PlainData.HashString(text, _seed));
            else
                return Undecided;
        }
        int index = FirstNearby(hash = Fold(all.Finish()));
        if (index < 0)
            return index;
        if (_entries[index].Key.Ref is not TupleObject found || found.Count != items.Length || found.Shape != key.Shape)
            return Undecided;
        ReadOnlySpan<Value> others = found.Items;
        for (int place = 0; place < items.Length; place++)
        {
            bool isEqual = items[place].Ref is string text
                ? others[place].Ref is string other && FastPaths.AreEqual(text, other)
                : others[place].IsInteger && others[place].Bits == items[place].Bits;
            if (!isEqual)
                return Undecided;
        }
        return index;
    }

    /// <summary>
    /// Returns the first entry with a hash, -1 if there is none, or <see cref="Undecided"/> if the chain is long enough
    /// to cost fuel.
    /// </summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private int FirstNearby(int hash)
    {
        if (_buckets is not { } buckets)
            return Scan(0, hash);
        Entry[] entries = _entries;
        int index = buckets[hash & (buckets.Length - 1)] - 1;
        for (int steps = 0; index >= 0 && entries[index].Hash != hash; index = entries[index].Next - 1)
        {
            steps++;
            if (steps == FreeSteps)
                return Undecided;
        }
        return index;
    }
}
