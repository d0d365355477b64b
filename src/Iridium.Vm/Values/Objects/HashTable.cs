using System.Runtime.CompilerServices;

namespace Iridium.Vm.Values;

/// <summary>
/// The insertion-ordered hash table behind <c>dict</c> and <c>set</c>. A table with a capacity of eight is searched
/// linearly. A larger one uses chained buckets, however few keys remain, so that a restored table searches in the same
/// order.
/// </summary>
/// <remarks>
/// If a key's hash or equality is user-defined, <see cref="TryFind(Heap, Value, out int)"/> returns false and the
/// prelude performs the lookup with <see cref="FindHash"/>.
/// </remarks>
internal abstract partial class HashTable : HeapObject
{
    /// <summary>A linear search of so few entries is fast, and saves allocating the buckets.</summary>
    internal const int WithoutBuckets = 8;

    /// <summary>A search that passes more entries costs fuel, because keys can be crafted to collide.</summary>
    private const int FreeSteps = 16;

    /// <summary>Hashing a longer string costs fuel.</summary>
    private const int FreeLength = 63;

    /// <summary>
    /// Strings that one bucket may hold. They come first in its chain, so a lookup by name needs no meter, whatever
    /// other keys collide with it. Only keys crafted against the hash function reach this number.
    /// </summary>
    private const int MaxStringsInBucket = 16;

    private Entry[] _entries = [];

    /// <summary>The values of a dict, in the places of their entries. A set has none.</summary>
    private Value[] _items = [];
    private bool _hasLinkedStrings;
    private int[]? _buckets;
    private int _used;
    private int _seed;

    private protected HashTable(Heap heap, ClassObject @class)
        : this(heap.Seed, @class) => heap.Meter.Take(EmptyBytes);

    private protected HashTable(int seed, ClassObject @class)
        : base(@class) => _seed = seed;

    /// <summary>The bytes charged for an empty table.</summary>
    public const long EmptyBytes = 96;

    /// <summary>The bytes charged for each entry of a dict.</summary>
    public const long EntryBytes = KeyBytes + 16;

    /// <summary>The bytes charged for a key with its hash, link and bucket, which is all that a set needs.</summary>
    private const long KeyBytes = 32;

    /// <summary>
    /// The fuel for each key that an operation on a whole collection looks up. A lookup can miss the processor's caches
    /// many times.
    /// </summary>
    public const long LookupFuel = 3;

    public int Count { get; private set; }

    /// <summary>The seed with which this table hashes strings.</summary>
    internal int Seed => _seed;

    internal override DictObject? Attributes { get; set; }

    private long BytesPerEntry => this is DictObject ? EntryBytes : KeyBytes;

    /// <summary>The exclusive upper bound of entry indexes, among which are those of deleted entries.</summary>
    public int End => _used;

    /// <summary>The indexes of the entries. Keys added during enumeration change <see cref="Count"/>.</summary>
    public TableIndexes Indexes => new(this);

    /// <summary>The index of the first entry, so that draining a table from its front takes linear time.</summary>
    public int Start { get; private set; }

    /// <summary>
    /// Call before enumerating to <see cref="End"/>. A table with one key can have a million deleted entries.
    /// </summary>
    internal void ChargeForDeletedEntries(Meter meter) => meter.Work((_used - Count) / 16);

    /// <summary>Whether the entry at an index exists and has not been deleted.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public bool IsAt(int index) => (uint)index < (uint)_used && _entries[index].Key.IsBound;

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public Value KeyAt(int index) => _entries[index].Key;

    /// <summary>Finds a key without running user code.</summary>
    /// <param name="heap">The heap to charge for long comparisons.</param>
    /// <param name="index">The key's index, or -1 if it is absent.</param>
    /// <returns>False if user code is needed to decide.</returns>
    /// <exception cref="ProgramError">A part of the key is unhashable.</exception>
    public bool TryFind(Heap heap, Value key, out int index)
    {
        index = Probe(key, needsHash: false, out _);
        if (index != Undecided)
            return true;
        index = -1;
        if (!PlainData.TryHash(heap, key, _seed, out long hash))
            return false;
        return TryFind(heap, key, Fold(hash), out index);
    }

    /// <summary>
    /// Like <see cref="TryFind(Heap, Value, out int)"/>, for a key of another table, whose hash is known.
    /// </summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    internal bool TryFindFrom(Heap heap, HashTable other, int place, out int index)
    {
        ref Entry entry = ref other._entries[place];
        if (other._seed != _seed)
            return TryFind(heap, entry.Key, out index);
        index = FirstNearby(entry.Hash);
        return index == -1
            || index >= 0
                && entry.Key.Ref is string { Length: <= FreeLength } text
                && _entries[index].Key.Ref is string found
                && FastPaths.AreEqual(text, found)
            || TryFind(heap, entry.Key, entry.Hash, out index);
    }

    public bool Contains(string key) => Find(key) >= 0;

    /// <summary>Returns the index of a string key, or -1.</summary>
    public int Find(string key) =>
        FindSame(key) is >= -1 and var same ? same : Find(key, PlainData.HashString(key, _seed));

    /// <summary>The same for a key that has been hashed with <see cref="Seed"/>.</summary>
    internal int Find(string key, long keyHash)
    {
        int hash = Fold(keyHash);
        if (_buckets is null)
        {
            int found = Scan(0, hash);
            while (found >= 0 && _entries[found].Key.String != key)
                found = Scan(found + 1, hash);
            return found;
        }
        for (
            int index = BucketOf(hash) - 1;
            index >= 0 && _entries[index].Key.Ref is string text;
            index = _entries[index].Next - 1
        )
            if (_entries[index].Hash == hash && text == key)
                return index;
        return -1;
    }

    /// <summary>
    /// Returns the first index after <paramref name="after"/> (initially -1) whose key has the given hash, or -1. Used
    /// for keys with user-defined equality.
    /// </summary>
    public int FindHash(Meter meter, long hash, int after)
    {
        int folded = Fold(hash);
        if (_buckets is null)
            return Scan(after + 1, folded);
        int index = (after < 0 ? _buckets[folded & (_buckets.Length - 1)] : _entries[after].Next) - 1;
        for (int steps = 0; index >= 0 && _entries[index].Hash != folded; index = _entries[index].Next - 1)
        {
            steps++;
            if (steps > FreeSteps)
                meter.Work(1);
        }
        return index;
    }

    /// <summary>Removes the entry at an index. Other indexes do not change.</summary>
    public void RemoveAt(Meter meter, int index)
    {
        OwnKeys(meter);
        ref Entry entry = ref _entries[index];
        if (_buckets is not null)
            Unlink(meter, index, entry.Hash);
        entry = default;
        SetItemIfAny(index, default);
        Count--;
        if (Count == 0)
        {
            Start = 0;
            _used = 0;
        }
        int span = _used - Start;
        while (_used > 0 && !_entries[_used - 1].Key.IsBound)
            _used--;
        SkipDeletedEntries();
        meter.Work((span - (_used - Start)) / 64);
    }

    /// <summary>Makes the entry at an index the last one.</summary>
    public void MoveToEnd(Meter meter, int index)
    {
        if (index == _used - 1)
            return;
        Entry entry = _entries[index];
        Value item = ItemOrNothing(index);
        RemoveAt(meter, index);
        AddFolded(meter, entry.Key, entry.Hash, item);
    }

    /// <summary>Makes the last entry the first one. The table must not be empty.</summary>
    public void MoveLastToFront(Meter meter)
    {
        if (Count == 1)
            return;
        if (Start == 0)
            MakeRoomInFront(meter);
        Entry entry = _entries[_used - 1];
        Value item = ItemOrNothing(_used - 1);
        RemoveAt(meter, _used - 1);
        entry.Next = 0;
        if (_buckets is not null)
        {
            // A restored table links its entries in order, which puts the first one last among the strings, or among
            // the other keys.
            ref int link = ref LinkAfterStrings(entry.Hash, out _);
            for (; entry.Key.Ref is not string && link != 0; link = ref _entries[link - 1].Next)
                meter.Work(1);
            entry.Next = link;
            link = Start;
        }
        _entries[--Start] = entry;
        SetItemIfAny(Start, item);
        Count++;
    }

    /// <summary>Centers the entries in a table that they fill at most half of.</summary>
    private void MakeRoomInFront(Meter meter)
    {
        int capacity = Math.Max(_entries.Length, (int)System.Numerics.BitOperations.RoundUpToPowerOf2(2 * (uint)Count));
        meter.Take(BytesPerEntry * (capacity - _entries.Length));
        meter.Work(capacity / 2);
        Reallocate(meter, capacity, start: (capacity - Count) / 2);
    }

    /// <summary>Moves the entries that are in use to new arrays, without gaps.</summary>
    [ChargedByCaller("The capacity.")]
    private void Reallocate(Meter meter, int capacity, int start)
    {
        StopSharing(meter);
        var entries = new Entry[capacity];
        Value[] items = this is DictObject ? new Value[capacity] : [];
        int used = start;
        if (Count == _used && _used > 0)
        {
            _entries.AsSpan(0, _used).CopyTo(entries.AsSpan(start));
            if (items.Length > 0)
                _items.AsSpan(0, _used).CopyTo(items.AsSpan(start));
            used += _used;
        }
        for (int index = used - start; index < _used; index++)
        {
            if (!_entries[index].Key.IsBound)
                continue;
            if (items.Length > 0)
                items[used] = _items[index];
            entries[used++] = _entries[index];
        }
        _entries = entries;
        _items = items;
        _buckets = null;
        Start = start;
        _used = used;
        if (capacity > WithoutBuckets)
            Index();
    }

    public void Clear()
    {
        StopSharing(meter: null);
        _entries = [];
        _items = [];
        _buckets = null;
        Start = 0;
        _used = 0;
        Count = 0;
    }

    /// <summary>Takes over the contents of another table, which must not be used afterwards.</summary>
    internal void TakeFrom(HashTable other)
    {
        _entries = other._entries;
        _buckets = other._buckets;
        _used = other._used;
        Count = other.Count;
        Start = other.Start;
        _hasLinkedStrings = other._hasLinkedStrings;
        _items = other._items;
        _sharesKeys = other._sharesKeys;
        _hasUncountedKeys = other._hasUncountedKeys;
    }

    /// <summary>
    /// Replaces the stored hashes. Entries keep their positions, even if their keys have become equal.
    /// </summary>
    /// <param name="hashOf">Returns the hash of the key at an index, or null to keep the stored one.</param>
    /// <returns>Whether any hash has changed.</returns>
    [ChargedByCaller("The number of entries.")]
    internal bool Rehash(Func<int, long?> hashOf)
    {
        bool hasChanged = false;
        for (int index = 0; index < _used; index++)
        {
            if (!IsAt(index) || hashOf(index) is not { } hash)
                continue;
            // Hashing can run user code, which can remove the entry.
            if (!IsAt(index) || _entries[index].Hash == Fold(hash))
                continue;
            OwnKeys(meter: null);
            _entries[index].Hash = Fold(hash);
            hasChanged = true;
        }
        if (hasChanged && _buckets is not null)
            Index();
        return hasChanged;
    }

    /// <summary>Returns the hash that is stored with the entry at an index, in its folded form.</summary>
    internal int StoredHashAt(int index) => _entries[index].Hash;

    internal override long Size => EmptyBytes + BytesPerEntry * _entries.Length;

    internal override int PlainLength => Count;

    /// <remarks>Deleted entries are preserved because iterator positions count them.</remarks>
    internal override void Visit(IFieldVisitor fields)
    {
        if (fields is MemoryCounter counter)
        {
            VisitToCount(counter);
            return;
        }
        fields.Visit(ref _seed);
        // A snapshot has a negative number in place of the capacity if an earlier dict has the keys.
        int? known = (fields as SnapshotWriter)?.FindKeys(this);
        int capacity = ~known ?? _entries?.Length ?? 0;
        int count = _hasUncountedKeys && fields.IsSnapshot ? ~Count : Count;
        fields.Visit(ref capacity);
        if (capacity >= 0)
            fields.Visit(ref _used);
        fields.Visit(ref count);
        if (fields.IsReading)
            PrepareToRead(fields, capacity, count);
        for (int index = 0; index < _used; index++)
        {
            ref Entry entry = ref _entries![index];
            if (capacity >= 0)
                fields.Visit(ref entry.Key);
            if (!entry.Key.IsBound)
                continue;
            if (capacity >= 0)
                fields.Visit(ref entry.Hash);
            if (this is DictObject)
                fields.Visit(ref _items[index]);
        }
        if (!fields.IsReading || capacity < 0)
            return;
        SkipDeletedEntries();
        if (capacity > WithoutBuckets)
            Index();
        (fields as SnapshotReader)?.NoteKeys(this);
    }

    private void PrepareToRead(IFieldVisitor fields, int capacity, int count)
    {
        _hasUncountedKeys = count < 0;
        Count = count < 0 ? ~count : count;
        if (capacity >= 0)
            _entries = new Entry[fields.ValidateLength(capacity, _used)];
        else
        {
            HashTable first = ((SnapshotReader)fields).KeysAt(~capacity);
            TakeKeysOf(first);
            _used = first._used;
            if (Count != _used || this is not DictObject)
                throw new InvalidCastException("A table does not fit the keys that it shares.");
        }
        _items = this is DictObject && _entries.Length > 0 ? new Value[_entries.Length] : [];
    }

    private void VisitToCount(MemoryCounter counter)
    {
        bool areKeysCounted = CanShareKeys && counter.TryShareKeys(this);
        foreach (ref Entry entry in _entries.AsSpan(0, areKeysCounted ? 0 : _used))
            counter.Visit(ref entry.Key);
        counter.Visit(_items.AsSpan(0, Math.Min(_used, _items.Length)));
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private protected ref Value Item(int index) => ref _items[index];

    private Value ItemOrNothing(int index) => (uint)index < (uint)_items.Length ? _items[index] : default;

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private void SetItemIfAny(int index, Value item)
    {
        Value[] items = _items;
        if ((uint)index < (uint)items.Length)
            FastPaths.Initialize(ref items[index], item);
    }

    /// <summary>Adds a key that is known to be absent.</summary>
    internal void Add(Meter meter, Value key, long hash, Value item) => AddFolded(meter, key, Fold(hash), item);

    /// <summary>Adds an absent name to a new dict of keyword arguments, whose entries have been charged for.</summary>
    /// <param name="room">The most names that are left to add, including this one.</param>
    [ChargedByCaller("The room.")]
    internal void AddKeyword(string name, Value item, int room)
    {
        if (_entries.Length == 0)
        {
            _entries = new Entry[room];
            _items = new Value[room];
            if (room > WithoutBuckets)
                Index();
        }
        Append(name, Fold(PlainData.HashString(name, _seed)), item);
    }

    /// <summary>Adds a key from another table without rehashing it. The key must be absent.</summary>
    internal void AddFrom(Meter meter, HashTable other, int index, Value item = default) =>
        AddFolded(meter, other._entries[index].Key, other._entries[index].Hash, item);

    private protected bool TryPut(Heap heap, Value key, Value item, bool replace)
    {
        int index = Probe(key, needsHash: true, out int hash);
        if (index == Undecided)
        {
            if (!PlainData.TryHash(heap, key, _seed, out long full))
                return false;
            hash = Fold(full);
            if (!TryFind(heap, key, hash, out index))
                return false;
        }
        if (index < 0)
            AddFolded(heap.Meter, key, hash, item);
        else if (replace)
            FastPaths.Put(ref _items[index], item);
        return true;
    }

    /// <summary>Gives an empty table room for a number of keys, so that it does not grow step by step.</summary>
    internal void Reserve(Meter meter, int capacity)
    {
        if (_used > 0 || capacity <= _entries.Length)
            return;
        meter.Take(BytesPerEntry * (capacity - _entries.Length));
        Reallocate(meter, capacity, start: 0);
    }

    /// <summary>Fills a new table with the entries of another, without hashing their keys again.</summary>
    /// <param name="other">A dict if this is one. A set takes only the keys.</param>
    internal void CopyFrom(Meter meter, HashTable other)
    {
        if (TryCopyFrom(meter, other))
            return;
        meter.Work(other.Count);
        other.ChargeForDeletedEntries(meter);
        Reserve(meter, other.Count);
        foreach (int index in other.Indexes)
            AddFrom(meter, other, index, this is DictObject ? other.Item(index) : default);
    }

    /// <summary>
    /// Fills a new table with the entries of another, which is much faster than adding them one by one.
    /// </summary>
    /// <param name="room">The number of keys that will be added next.</param>
    /// <returns>False, with no change, if this table is not new or the other is mostly empty.</returns>
    internal bool TryCopyFrom(Meter meter, HashTable other, int room = 0)
    {
        bool isOtherDense = other._used == other.Count && other.Count * 2 >= other._entries.Length;
        bool isSameKind = _seed == other._seed && GetType() == other.GetType();
        if (_entries.Length > 0 || !isOtherDense || !isSameKind)
            return false;
        int capacity = Math.Max(other._entries.Length, other.Count + room);
        meter.Take(BytesPerEntry * capacity);
        _used = other._used;
        Count = other.Count;
        _hasLinkedStrings = other._hasLinkedStrings;
        if (this is DictObject && capacity > 0)
        {
            _items = new Value[capacity];
            other._items.AsSpan(0, _used).CopyTo(_items);
        }
        if (capacity == other._entries.Length && other._sharesKeys)
        {
            TakeKeysOf(other);
            return true;
        }
        _entries = new Entry[capacity];
        other._entries.AsSpan(0, other._used).CopyTo(_entries);
        if (capacity <= other._buckets?.Length)
            _buckets = [.. other._buckets];
        else if (capacity > WithoutBuckets)
            Index();
        return true;
    }

    private bool TryFind(Heap heap, Value key, int hash, out int index)
    {
        Entry[] entries = _entries;
        int[]? buckets = _buckets;
        int at = buckets is null ? Scan(0, hash) : buckets[hash & (buckets.Length - 1)] - 1;
        for (int steps = 1; at >= 0; steps++, at = buckets is null ? Scan(at + 1, hash) : entries[at].Next - 1)
        {
            if (steps > FreeSteps)
                heap.Meter.Work(1);
            if (entries[at].Hash != hash)
                continue;
            index = at;
            if (!PlainData.TryEquals(heap, entries[at].Key, key, out bool equal))
                return false;
            if (equal)
                return true;
            // Only crafted keys often have equal hashes, and comparing short ones is otherwise free.
            if (_used > FreeSteps || key.Ref is not string)
                heap.Meter.Work(2);
        }
        index = -1;
        return true;
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private ref int BucketOf(int hash) => ref _buckets![hash & (_buckets.Length - 1)];

    private void SkipDeletedEntries()
    {
        while (Start < _used && !_entries[Start].Key.IsBound)
            Start++;
    }

    private int Scan(int index, int hash)
    {
        for (; index < _used; index++)
            if (_entries[index].Hash == hash && _entries[index].Key.IsBound)
                return index;
        return -1;
    }

    private void AddFolded(Meter meter, Value key, int hash, Value item)
    {
        if (_used == _entries.Length)
            MakeRoom(meter);
        OwnKeys(meter);
        Append(key, hash, item);
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private void Append(Value key, int hash, Value item)
    {
        if (_buckets is not null && key.Ref is string)
        {
            LinkAfterStrings(hash, out int strings);
            if (strings >= MaxStringsInBucket)
                throw new WorkLimitException();
        }
        int index = _used++;
        ref Entry entry = ref _entries[index];
        FastPaths.Initialize(ref entry.Key, key);
        SetItemIfAny(index, item);
        entry.Hash = hash;
        Count++;
        if (_buckets is not null)
            Link(index);
    }

    /// <summary>Compacts the table if many entries are deleted; otherwise enlarges it.</summary>
    private void MakeRoom(Meter meter)
    {
        // Many records have a few more than eight keys, and programs keep many records. A presized table joins the same
        // steps.
        int larger = _used is >= WithoutBuckets and < 12
            ? 12
            : (int)System.Numerics.BitOperations.RoundUpToPowerOf2((uint)_used + 1);
        int capacity = Math.Max(4, Count <= _used / 2 ? _used : larger);
        meter.Take(BytesPerEntry * (capacity - _entries.Length));
        meter.Work(_used / 16 * 8);
        Reallocate(meter, capacity, start: 0);
    }

    [ChargedByCaller("The capacity.")]
    private void Index()
    {
        _buckets = new int[(int)System.Numerics.BitOperations.RoundUpToPowerOf2((uint)_entries.Length)];
        for (int index = 0; index < _used; index++)
            if (_entries[index].Key.IsBound)
                Link(index);
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private void Link(int index)
    {
        ref Entry entry = ref _entries[index];
        bool isString = entry.Key.Ref is string;
        ref int link = ref isString || !_hasLinkedStrings
            ? ref BucketOf(entry.Hash)
            : ref LinkAfterStrings(entry.Hash, out _);
        _hasLinkedStrings |= isString;
        entry.Next = link;
        link = index + 1;
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private ref int LinkAfterStrings(int hash, out int strings)
    {
        ref int link = ref BucketOf(hash);
        for (strings = 0; link != 0 && _entries[link - 1].Key.Ref is string; strings++)
            link = ref _entries[link - 1].Next;
        return ref link;
    }

    private void Unlink(Meter meter, int index, int hash)
    {
        ref int link = ref BucketOf(hash);
        for (int steps = 0; link - 1 != index; link = ref _entries[link - 1].Next)
        {
            steps++;
            if (steps > FreeSteps)
                meter.Work(1);
        }
        link = _entries[index].Next;
    }

    /// <summary>
    /// Mixes consecutive values and multiples across all bits, because buckets use only the low bits.
    /// </summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static int Fold(long hash) => (int)((ulong)hash * 0x9E37_79B9_7F4A_7C15 >> 32);

    private struct Entry
    {
        public Value Key;
        public int Hash;

        /// <summary>The index of the next entry in the chain, plus one.</summary>
        public int Next;
    }
}
