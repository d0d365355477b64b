using System.Runtime.CompilerServices;

namespace Iridium.Vm.Values;

/// <summary>
/// Keys in the order in which they came, found by hash: what <c>dict</c> and <c>set</c> share. Room for eight keys is searched
/// from end to end; more has buckets of chains, however few keys are left, so that a restored table searches in the same order.
/// </summary>
/// <remarks>
/// Keys whose hash or equality is code of the program cannot be found here alone: <see cref="TryFind(Meter, Value, out int)"/>
/// says so, and the prelude does the work with <see cref="FindHash"/>.
/// </remarks>
public abstract class HashTable : HeapObject
{
    private const int WithoutBuckets = 8;

    /// <summary>A chain that is longer costs fuel: keys may be made to collide.</summary>
    private const int FreeSteps = 16;

    /// <summary>So does the hash of a longer text.</summary>
    private const int FreeLength = 63;

    private Entry[] _entries = [];
    private int[]? _buckets;
    private int _used;
    private int _seed;

    private protected HashTable(Meter meter, ClassObject @class)
        : base(@class)
    {
        meter.Take(EmptyBytes);
        _seed = meter.Seed;
    }

    /// <summary>What an empty one takes.</summary>
    public const long EmptyBytes = 96;

    /// <summary>What each key takes, with its item.</summary>
    public const long EntryBytes = 48;

    public int Count { get; private set; }

    public override DictObject? Attributes { get; internal set; }

    /// <summary>
    /// One more than the last index that <see cref="IsAt"/> may be true for. Walk from 0 to here, and skip what was removed;
    /// keys that are added in between change <see cref="Count"/>.
    /// </summary>
    public int End => _used;

    /// <summary>Before a walk to <see cref="End"/>: a table of one key may have a million places where others were.</summary>
    internal void ChargeForDeletedEntries(Meter meter) => meter.Work((_used - Count) / 16);

    /// <summary>Whether there is a key at an index, which may have been removed.</summary>
    public bool IsAt(int index) => (uint)index < (uint)_used && _entries[index].Key.IsBound;

    public Value KeyAt(int index) => _entries[index].Key;

    /// <summary>Finds a key by plain data alone.</summary>
    /// <param name="meter">Pays for long comparisons.</param>
    /// <param name="key">What to look for.</param>
    /// <param name="index">Where it is, or -1 if it is not there.</param>
    /// <returns>False if only code of the program can tell.</returns>
    /// <exception cref="ProgramError">The key cannot be hashed.</exception>
    public bool TryFind(Meter meter, Value key, out int index)
    {
        index = -1;
        if (!PlainData.TryHash(meter, key, _seed, out long hash)) return false;
        return TryFind(meter, key, Fold(hash), out index);
    }

    public bool Contains(string key) => Find(key) >= 0;

    /// <summary>Where a text is among the keys, or -1.</summary>
    public int Find(string key)
    {
        if (FindSame(key) is >= -1 and var same) return same;
        int hash = Fold(PlainData.HashString(key, _seed));
        int index = First(hash);
        while (index >= 0 && _entries[index].Key.String != key) index = Next(index, hash);
        return index;
    }

    /// <summary>Finds what needs no more than a look: texts and integers among their like.</summary>
    /// <returns>Where it is, -1 if it is not there, -2 if <see cref="TryFind(Meter, Value, out int)"/> has to say.</returns>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    internal int FindFast(ref Value key) =>
        key.Ref == Value.IntegerTag ? Seek(key.Bits) : key.Ref is string text ? Seek(text) : -2;

    /// <summary>Among few keys, to compare texts is quicker than to hash one.</summary>
    /// <returns>As <see cref="FindFast"/>; -2 among many keys, or where one is no plain text.</returns>
    private int FindSame(string key)
    {
        if (_buckets is not null) return -2;
        ReadOnlySpan<Entry> entries = _entries.AsSpan(0, _used);
        // Mostly both are the same constant of the program.
        for (int index = 0; index < entries.Length; index++)
            if (ReferenceEquals(entries[index].Key.Ref, key)) return index;
        for (int index = 0; index < entries.Length; index++)
        {
            if (entries[index].Key.Ref is not string text) return -2;
            if (text.Length == key.Length && (text.Length == 0 || text[0] == key[0]) && text == key) return index;
        }
        return -1;
    }

    private int Seek(string key)
    {
        if (key.Length > FreeLength) return -2;
        if (FindSame(key) is >= -1 and var same) return same;
        int index = FirstNearby(Fold(PlainData.HashString(key, _seed)));
        return index < 0 || _entries[index].Key.String == key ? index : -2;
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private int Seek(long key)
    {
        int index = FirstNearby(Fold(PlainData.HashInteger(key)));
        return index < 0 || _entries[index].Key.IsInteger && _entries[index].Key.Bits == key ? index : -2;
    }

    /// <summary>As <see cref="First"/>, but -2 if the way is so long that it costs fuel.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private int FirstNearby(int hash)
    {
        if (_buckets is not { } buckets) return Scan(0, hash);
        int index = buckets[hash & (buckets.Length - 1)] - 1;
        for (int steps = 0; index >= 0 && _entries[index].Hash != hash; index = _entries[index].Next - 1)
            if (++steps == FreeSteps) return -2;
        return index;
    }

    /// <summary>
    /// For keys that only code of the program can compare: the first index after <paramref name="after"/> (begin with -1)
    /// whose key has that hash, or -1.
    /// </summary>
    public int FindHash(Meter meter, long hash, int after)
    {
        int folded = Fold(hash);
        if (_buckets is null) return Scan(after + 1, folded);
        int index = (after < 0 ? _buckets[folded & (_buckets.Length - 1)] : _entries[after].Next) - 1;
        for (int steps = 0; index >= 0 && _entries[index].Hash != folded; index = _entries[index].Next - 1)
            if (++steps > FreeSteps) meter.Work(1);
        return index;
    }

    /// <summary>Removes the key at an index. Indexes of others stay.</summary>
    public void RemoveAt(int index)
    {
        ref Entry entry = ref _entries[index];
        if (_buckets is not null) Unlink(index, entry.Hash);
        entry = default;
        Count--;
        while (_used > 0 && !_entries[_used - 1].Key.IsBound) _used--;
    }

    public void Clear()
    {
        _entries = [];
        _buckets = null;
        _used = 0;
        Count = 0;
    }

    /// <summary>Takes over all that another table has, which is not used any more.</summary>
    internal void TakeFrom(HashTable other)
    {
        (_entries, _buckets, _used, Count) = (other._entries, other._buckets, other._used, other.Count);
    }

    internal override long Size => EmptyBytes + EntryBytes * _entries.Length;

    /// <remarks>Gaps of removed keys are kept as well: iterators count them.</remarks>
    internal override void Visit(IFieldVisitor fields)
    {
        int capacity = _entries?.Length ?? 0;
        int count = Count;
        fields.Visit(ref _seed);
        fields.Visit(ref capacity);
        fields.Visit(ref _used);
        fields.Visit(ref count);
        Count = count;
        if (fields.IsReading) _entries = new Entry[fields.ValidateLength(capacity, _used)];
        foreach (ref Entry entry in _entries.AsSpan(0, _used))
        {
            fields.Visit(ref entry.Key);
            if (!entry.Key.IsBound) continue;
            fields.Visit(ref entry.Hash);
            if (this is DictObject) fields.Visit(ref entry.Item);
        }
        if (fields.IsReading && capacity > WithoutBuckets) Index();
    }

    private protected ref Value Item(int index) => ref _entries[index].Item;

    /// <summary>Adds a key that is not there.</summary>
    internal void Add(Meter meter, Value key, long hash, Value item) => AddFolded(meter, key, Fold(hash), item);

    /// <summary>Adds the key that another table has at an index, and that is not here; it need not be hashed again.</summary>
    internal void AddFrom(Meter meter, HashTable other, int index, Value item = default) =>
        AddFolded(meter, other._entries[index].Key, other._entries[index].Hash, item);

    private protected bool TryPut(Meter meter, Value key, Value item, bool replace)
    {
        int known = FindFast(ref key);
        if (known >= 0)
        {
            if (replace) _entries[known].Item = item;
            return true;
        }
        if (!PlainData.TryHash(meter, key, _seed, out long hash)) return false;
        int folded = Fold(hash);
        int index = known;
        if (known != -1 && !TryFind(meter, key, folded, out index)) return false;
        if (index < 0) AddFolded(meter, key, folded, item);
        else if (replace) _entries[index].Item = item;
        return true;
    }

    private bool TryFind(Meter meter, Value key, int hash, out int index)
    {
        int steps = 0;
        for (index = _buckets is null ? 0 : _buckets[hash & (_buckets.Length - 1)] - 1; index >= 0 && index < _used;
            index = _buckets is null ? index + 1 : _entries[index].Next - 1)
        {
            if (++steps > FreeSteps) meter.Work(1);
            if (_entries[index].Hash != hash || !_entries[index].Key.IsBound) continue;
            if (!PlainData.TryEquals(meter, _entries[index].Key, key, out bool equal)) return false;
            if (equal) return true;
        }
        index = -1;
        return true;
    }

    /// <summary>The first entry with that hash, or -1.</summary>
    private int First(int hash) =>
        _buckets is null ? Scan(0, hash) : Follow(_buckets[hash & (_buckets.Length - 1)] - 1, hash);

    private int Next(int index, int hash) =>
        _buckets is null ? Scan(index + 1, hash) : Follow(_entries[index].Next - 1, hash);

    private int Scan(int index, int hash)
    {
        for (; index < _used; index++)
            if (_entries[index].Hash == hash && _entries[index].Key.IsBound) return index;
        return -1;
    }

    private int Follow(int index, int hash)
    {
        while (index >= 0 && _entries[index].Hash != hash) index = _entries[index].Next - 1;
        return index;
    }

    private void AddFolded(Meter meter, Value key, int hash, Value item)
    {
        if (_used == _entries.Length) MakeRoom(meter);
        int index = _used++;
        _entries[index] = new Entry { Key = key, Item = item, Hash = hash };
        Count++;
        if (_buckets is not null) Link(index);
    }

    /// <summary>Closes the gaps of removed keys if they are many, else doubles.</summary>
    private void MakeRoom(Meter meter)
    {
        int capacity = Count > _used / 2 ? Math.Max(4, 2 * _used) : Math.Max(4, _used);
        meter.Take(EntryBytes * (capacity - _entries.Length));
        var entries = new Entry[capacity];
        int used = 0;
        for (int index = 0; index < _used; index++)
            if (_entries[index].Key.IsBound) entries[used++] = _entries[index];
        _entries = entries;
        _used = used;
        if (capacity > WithoutBuckets) Index();
    }

    private void Index()
    {
        _buckets = new int[(int)System.Numerics.BitOperations.RoundUpToPowerOf2((uint)_entries.Length)];
        for (int index = 0; index < _used; index++)
            if (_entries[index].Key.IsBound) Link(index);
    }

    private void Link(int index)
    {
        ref int bucket = ref _buckets![_entries[index].Hash & (_buckets.Length - 1)];
        _entries[index].Next = bucket;
        bucket = index + 1;
    }

    private void Unlink(int index, int hash)
    {
        ref int link = ref _buckets![hash & (_buckets.Length - 1)];
        while (link - 1 != index) link = ref _entries[link - 1].Next;
        link = _entries[index].Next;
    }

    /// <summary>Spreads neighbours and multiples over all bits, of which the buckets use the lower ones.</summary>
    private static int Fold(long hash) => (int)((ulong)hash * 0x9E37_79B9_7F4A_7C15 >> 32);

    private struct Entry
    {
        public Value Key;
        public Value Item;
        public int Hash;

        /// <summary>One more than the index of the next in the chain.</summary>
        public int Next;
    }
}
