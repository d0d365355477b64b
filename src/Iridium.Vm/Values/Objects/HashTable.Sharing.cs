namespace Iridium.Vm.Values;

/// <remarks>
/// Records have the same keys, so small dicts share their entries and buckets, and copy them before a key changes.
/// <para>
/// No charge may depend on whether two dicts happen to share, because caches decide that. A dict is charged for its own
/// keys when it is made. A recount then makes all dicts with equal keys share them, counts those keys once, and
/// marks the dicts, so that each is charged again when it needs keys of its own.
/// </para>
/// </remarks>
internal abstract partial class HashTable
{
    /// <summary>Bounds the work of copying shared keys when one of them changes.</summary>
    private const int MaxSharedKeys = 64;

    /// <summary>Whether another table can refer to the entries and buckets. The program cannot observe it.</summary>
    private bool _sharesKeys;

    /// <summary>Whether the last recount may have left out the keys. It is part of the program's state.</summary>
    private bool _hasUncountedKeys;

    /// <summary>The part of <see cref="Size"/> that a dict can share.</summary>
    internal long BytesOfKeys => KeyBytes * _entries.Length;

    /// <summary>Whether this is a small dict of short strings, without deleted entries.</summary>
    internal bool CanShareKeys
    {
        get
        {
            if (!IsSmallDict)
                return false;
            foreach (ref Entry entry in _entries.AsSpan(0, _used))
                if (entry.Key.Ref is not string { Length: <= FreeLength })
                    return false;
            return true;
        }
    }

    private bool IsSmallDict => _items.Length is > 0 and <= MaxSharedKeys && _used == Count && _used > 0;

    /// <summary>A hash of the keys that reads only the first and the last. The table must not be empty.</summary>
    internal int SampleOfKeys => _entries[0].Hash * 31 + _entries[_used - 1].Hash + _used;

    /// <summary>A hash of the keys that no program can predict. They must be strings.</summary>
    internal int HashOfKeys()
    {
        var hash = new HashCode();
        hash.Add(_entries.Length);
        foreach (ref Entry entry in _entries.AsSpan(0, _used))
        {
            hash.Add(entry.Key.String);
            hash.Add(entry.Hash);
        }
        return hash.ToHashCode();
    }

    /// <summary>Whether two tables that <see cref="CanShareKeys"/> have equal keys in the same places.</summary>
    internal bool HasKeysOf(HashTable other)
    {
        if (_entries == other._entries)
            return true;
        if (_used != other._used || _entries.Length != other._entries.Length)
            return false;
        for (int index = 0; index < _used; index++)
        {
            ref Entry entry = ref other._entries[index];
            if (_entries[index].Hash != entry.Hash || _entries[index].Key.String != entry.Key.String)
                return false;
        }
        return true;
    }

    /// <summary>Whether two tables are known to have the very same strings as keys.</summary>
    internal bool SharesKeysWith(HashTable other) => _entries == other._entries;

    /// <summary>Notes that a recount has counted the keys only once, for all tables that have them.</summary>
    /// <param name="first">The table whose keys were counted, which can be this one.</param>
    internal void CountKeysWith(HashTable first)
    {
        if (first == this)
            return;
        TakeKeysOf(first);
        _hasUncountedKeys = true;
        first._hasUncountedKeys = true;
    }

    /// <summary>
    /// Drops the keys of a new dict if a recent one has the very same strings. That saves real memory before the next
    /// recount, and changes nothing else.
    /// </summary>
    internal void ShareRecentKeys(Heap heap)
    {
        // Must be a power of two, because a hash is masked to index the cache.
        const int RecentLayouts = 16;
        if (!IsSmallDict)
            return;
        heap.Caches.RecentLayouts ??= new Layout?[RecentLayouts];
        ref Layout? recent = ref heap.Caches.RecentLayouts[SampleOfKeys & (RecentLayouts - 1)];
        if (recent?.TryShareWith(this) != true && CanShareKeys)
            recent = new Layout(this);
    }

    private void TakeKeysOf(HashTable other)
    {
        _entries = other._entries;
        _buckets = other._buckets;
        _hasLinkedStrings = other._hasLinkedStrings;
        _sharesKeys = true;
        other._sharesKeys = true;
    }

    /// <summary>Call it before the entries or the buckets change in place.</summary>
    /// <param name="meter">Null if the program does not pay.</param>
    [System.Runtime.CompilerServices.MethodImpl(System.Runtime.CompilerServices.MethodImplOptions.AggressiveInlining)]
    private void OwnKeys(Meter? meter)
    {
        if (_sharesKeys | _hasUncountedKeys)
            CopyKeys(meter);
    }

    [Bounded("Only tables with at most MaxSharedKeys entries share them.")]
    private void CopyKeys(Meter? meter)
    {
        if (_sharesKeys)
        {
            _entries = [.. _entries];
            _buckets = _buckets is null ? null : [.. _buckets];
        }
        StopSharing(meter);
    }

    /// <summary>The charge costs no fuel and causes no recount, so the fast paths can make it too.</summary>
    private void StopSharing(Meter? meter)
    {
        if (_hasUncountedKeys)
            meter?.Receive(BytesOfKeys);
        _sharesKeys = false;
        _hasUncountedKeys = false;
    }

    /// <summary>
    /// The keys of a dict with their hashes and chains, for the next dict that has the very same strings.
    /// </summary>
    internal sealed class Layout
    {
        private readonly Entry[] _entries;
        private readonly int[]? _buckets;
        private readonly int _count;
        private readonly int _seed;

        /// <param name="table">A table that <see cref="CanShareKeys"/>.</param>
        public Layout(HashTable table)
        {
            _entries = table._entries;
            _buckets = table._buckets;
            _count = table.Count;
            _seed = table._seed;
            table._sharesKeys = true;
        }

        /// <summary>
        /// Returns the layout of a dict display, or null. Adding so few short strings costs no fuel, so no price
        /// depends on whether there is one.
        /// </summary>
        public static Layout? OfDisplay(HashTable table) =>
            table.Count <= FreeSteps && table.Count == table._entries.Length && table.CanShareKeys
                ? new Layout(table)
                : null;

        /// <summary>Fills a new dict, for the same charge as <see cref="Reserve"/>.</summary>
        /// <param name="pairs">Keys and values in turn, as many as the display of this layout has.</param>
        /// <returns>False, with no change, if the keys are other objects.</returns>
        public bool TryFill(Meter meter, DictObject dict, ReadOnlySpan<Value> pairs)
        {
            Entry[] entries = _entries;
            if (dict._seed != _seed)
                return false;
            for (int index = 0; index < entries.Length; index++)
                if (!ReferenceEquals(pairs[2 * index].Ref, entries[index].Key.Ref))
                    return false;
            meter.Take(EntryBytes * entries.Length);
            var items = new Value[entries.Length];
            for (int index = 0; index < items.Length; index++)
                FastPaths.Initialize(ref items[index], pairs[2 * index + 1]);
            dict._items = items;
            dict._used = _count;
            dict.Count = _count;
            GiveTo(dict);
            return true;
        }

        public bool TryShareWith(HashTable table)
        {
            if (table._used != _count || table._entries.Length != _entries.Length)
                return false;
            for (int index = 0; index < _count; index++)
            {
                ref Entry entry = ref table._entries[index];
                if (!ReferenceEquals(entry.Key.Ref, _entries[index].Key.Ref) || entry.Hash != _entries[index].Hash)
                    return false;
            }
            GiveTo(table);
            return true;
        }

        private void GiveTo(HashTable table)
        {
            table._entries = _entries;
            table._buckets = _buckets;
            table._hasLinkedStrings = _buckets is not null;
            table._sharesKeys = true;
        }
    }
}
