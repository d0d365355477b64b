using System.Runtime.CompilerServices;

namespace Iridium.Vm.Values;

/// <summary>A <c>list</c> or an instance of a <c>list</c> subclass.</summary>
internal sealed class ListObject : HeapObject
{
    internal Value[] Array;
    internal int Length;

    /// <summary>Creates an empty list.</summary>
    /// <param name="class">The <c>list</c> subclass, or null for a plain list.</param>
    public ListObject(Meter meter, int capacity = 0, ClassObject? @class = null)
        : base(@class ?? Classes.List)
    {
        meter.Take(BytesFor(capacity));
        Array = capacity == 0 ? [] : new Value[capacity];
    }

    public ListObject(Meter meter, ReadOnlySpan<Value> items)
        : this(meter, items.Length)
    {
        FastPaths.CopyAll(items, Array);
        Length = items.Length;
    }

    /// <summary>Creates a plain list that takes ownership of an array. The caller has charged for both.</summary>
    internal ListObject(Value[] items)
        : base(Classes.List)
    {
        Array = items;
        Length = items.Length;
    }

    /// <summary>Creates a list that takes ownership of an array that has already been charged for.</summary>
    public static ListObject FromChargedArray(Meter meter, Value[] paid) =>
        new(meter) { Array = paid, Length = paid.Length };

    public int Count => Length;

    /// <summary>The mutable items. Growing or shrinking the list invalidates earlier spans.</summary>
    public Span<Value> Items => new(Array, 0, Length);

    public Value this[int index]
    {
        get => Items[index];
        set => Items[index] = value;
    }

    internal override DictObject? Attributes { get; set; }

    /// <summary>Returns the size of a list with the given capacity.</summary>
    public static long BytesFor(long count) => 80 + 16 * count;

    /// <summary>
    /// The capacity for collecting an iterator's items. It is limited, because the loop can end early with an
    /// exception.
    /// </summary>
    public static int CapacityFor(Value iterator) => (int)Math.Clamp(iterator.Object?.KnownItems ?? 0, 0, 4096);

    /// <summary>Appends an item.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public void Add(Heap heap, Value item)
    {
        int length = Length;
        if ((uint)length >= (uint)Array.Length)
            Grow(heap, length + 1);
        FastPaths.Initialize(ref Array[length], item);
        Length = length + 1;
    }

    public void AddRange(Heap heap, ReadOnlySpan<Value> items)
    {
        int length = Length;
        if (length + items.Length > Array.Length)
            Grow(heap, length + items.Length);
        items.CopyTo(Array.AsSpan(length));
        Length = length + items.Length;
    }

    public void Insert(Heap heap, int index, Value item)
    {
        heap.Meter.Scan<long>(Length - index);
        Add(heap, item);
        Span<Value> items = Items;
        items[index..^1].CopyTo(items[(index + 1)..]);
        items[index] = item;
    }

    public void RemoveRange(Meter meter, int index, int count)
    {
        meter.Scan<long>(Length - index);
        Items[(index + count)..].CopyTo(Items[index..]);
        Items[(Length - count)..].Clear();
        Length -= count;
    }

    /// <summary>Replaces a range with any number of items, which must not alias this list.</summary>
    public void Replace(Heap heap, int index, int count, ReadOnlySpan<Value> items)
    {
        int length = Length - count + items.Length;
        heap.Meter.Scan<Value>(items.Length + (length == Length ? 0L : Length - index));
        if (length > Array.Length)
            Grow(heap, length);
        if (length != Length)
            Array.AsSpan((index + count)..Length).CopyTo(Array.AsSpan(index + items.Length));
        items.CopyTo(Array.AsSpan(index));
        if (length < Length)
            Array.AsSpan(length..Length).Clear();
        Length = length;
    }

    public void Clear()
    {
        Array = [];
        Length = 0;
    }

    private void Grow(Heap heap, int needed)
    {
        int capacity = (int)Math.Min(Math.Max(needed, Math.Max(4, 2L * Array.Length)), System.Array.MaxLength);
        heap.Meter.Take(BytesFor(capacity));
        if (capacity <= 16)
        {
            Reallocate(capacity);
            return;
        }
        Value[] larger = heap.Caches.RentArray(capacity);
        Items.CopyTo(larger);
        heap.Caches.ReturnArray(Array, Length);
        Array = larger;
    }

    /// <summary>Grows a full list as <see cref="Add"/> would, if that costs no fuel and needs no recount.</summary>
    internal bool TryGrowFreely(Meter meter)
    {
        int capacity = Math.Max(4, 2 * Math.Min(Length, 16));
        if (capacity > 16 || !meter.HasRoom(BytesFor(capacity)))
            return false;
        meter.TakeFromRoom(BytesFor(capacity));
        Reallocate(capacity);
        return true;
    }

    /// <summary>
    /// A new short array is faster than a pooled one, because stores into young objects need no card marking.
    /// </summary>
    [Bounded("The capacity is at most 16.")]
    private void Reallocate(int capacity)
    {
        var array = new Value[capacity];
        FastPaths.CopyAll(Items, array);
        Array = array;
    }

    internal override long Size => BytesFor(Array.Length);

    internal override int PlainLength => Length;

    internal override void Visit(IFieldVisitor fields)
    {
        if (fields is MemoryCounter counter)
        {
            counter.Visit(Items);
            return;
        }
        fields.Visit(ref Length);
        fields.Visit(ref Array, Length);
    }
}
