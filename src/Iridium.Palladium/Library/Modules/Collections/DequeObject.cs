using System.Runtime.CompilerServices;
using Iridium.Palladium.Library.Formatting;
using Iridium.Vm.Values;

namespace Iridium.Palladium.Library.Modules.Collections;

/// <summary>A <c>deque</c>, implemented as a ring buffer.</summary>
internal sealed class DequeObject(ClassObject @class) : LibraryObject(@class), ICompound
{
    private Value[] _ring = [];
    private int _first;

    public static ClassObject Type { get; } =
        new("deque", "collections", Classes.Object, static () => new DequeObject(Type!));

    public int Count { get; private set; }

    internal override int PlainLength => Count;

    /// <summary>The maximum length, or -1 if unbounded.</summary>
    public long MaxLength = -1;

    /// <summary>Counts insertions and removals, so that iterators can detect them.</summary>
    public int Changes { get; private set; }

    public override long Bytes => 112 + 16L * _ring.Length;

    public ref Value this[int index]
    {
        [MethodImpl(MethodImplOptions.AggressiveInlining)]
        get => ref _ring[(_first + index) & (_ring.Length - 1)];
    }

    public override void VisitFields(IFieldVisitor fields)
    {
        if (fields.CountsOnly)
        {
            fields.Visit(ref _ring, _ring.Length);
            return;
        }
        var unmetered = Meter.Unlimited();
        Value[]? items = ToArray(unmetered);
        fields.Visit(ref items);
        fields.Visit(ref MaxLength);
        int capacity = _ring.Length;
        if (fields.IsSnapshot)
            fields.Visit(ref capacity);
        if (!fields.IsReading)
            return;
        Fill(unmetered, items);
        if (int.IsPow2(capacity) && capacity > _ring.Length)
            unmetered.Grow(ref _ring, fields.ValidateLength(capacity, Count));
        // An iterator that was restored earlier counts from zero.
        Changes = 0;
    }

    public override long? Hash(Heap heap, int seed) => throw ProgramErrors.Type("unhashable type: 'collections.deque'");

    public override bool? IsEqual(Heap heap, Value other) =>
        other.Ref is not DequeObject deque || deque.Count != Count ? false
        : CommonLength(heap, deque) is { } common ? common == Count
        : null;

    internal override bool IsOrderedByItems => true;

    public override bool TryCompare(Heap heap, Value other, out int order)
    {
        order = 0;
        if (other.Ref is not DequeObject deque || CommonLength(heap, deque) is not { } common)
            return false;
        if (common == Math.Min(Count, deque.Count))
            order = Count.CompareTo(deque.Count);
        else if (PlainData.TryLess(heap, this[common], deque[common], out bool less))
            order = less ? -1 : 1;
        else
            return false;
        return true;
    }

    /// <returns>The number of equal items at the start, or null if comparing them needs user code.</returns>
    private int? CommonLength(Heap heap, DequeObject other)
    {
        int length = Math.Min(Count, other.Count);
        for (int index = 0; index < length; index++)
        {
            heap.Meter.Work(1);
            if (!PlainData.TryEquals(heap, this[index], other[index], out bool same))
                return null;
            if (!same)
                return index;
        }
        return length;
    }

    public void AddParts(Parts parts)
    {
        parts.Add($"{Class.Name}([");
        for (int index = 0; index < Count; index++)
        {
            if (index > 0)
                parts.Add(", ");
            parts.Add(this[index]);
        }
        parts.Add(MaxLength < 0 ? "])" : $"], maxlen={MaxLength})");
    }

    public string RecursiveRepr => "[...]";

    /// <summary>Appends an item, and drops the first one if the deque is full.</summary>
    public void AddLast(Meter meter, Value item)
    {
        if (Count == MaxLength)
        {
            if (Count == 0)
                return;
            RemoveFirst();
        }
        if (Count == _ring.Length)
            Grow(meter);
        this[Count++] = item;
        Changes++;
    }

    public void AddFirst(Meter meter, Value item)
    {
        if (Count == MaxLength)
        {
            if (Count == 0)
                return;
            RemoveLast();
        }
        if (Count == _ring.Length)
            Grow(meter);
        _first = (_first - 1) & (_ring.Length - 1);
        Count++;
        this[0] = item;
        Changes++;
    }

    public Value RemoveFirst()
    {
        ref Value place = ref this[0];
        Value item = place;
        place = default;
        _first = (_first + 1) & (_ring.Length - 1);
        Count--;
        Changes++;
        return item;
    }

    public Value RemoveLast()
    {
        ref Value place = ref this[Count - 1];
        Value item = place;
        place = default;
        Count--;
        Changes++;
        return item;
    }

    /// <summary>Moves the items on the shorter side. The deque must not be full.</summary>
    public void Insert(Meter meter, int index, Value item)
    {
        meter.Loop(Math.Min(index, Count - index));
        if (index < Count / 2)
        {
            AddFirst(meter, item);
            for (int next = 0; next < index; next++)
                this[next] = this[next + 1];
        }
        else
        {
            AddLast(meter, item);
            for (int next = Count - 1; next > index; next--)
                this[next] = this[next - 1];
        }
        this[index] = item;
    }

    /// <summary>Moves the items on the shorter side.</summary>
    public void RemoveAt(Meter meter, int index)
    {
        meter.Loop(Math.Min(index, Count - index));
        if (index < Count / 2)
        {
            for (; index > 0; index--)
                this[index] = this[index - 1];
            RemoveFirst();
            return;
        }
        for (; index < Count - 1; index++)
            this[index] = this[index + 1];
        RemoveLast();
    }

    public void Clear()
    {
        _ring = [];
        _first = 0;
        Count = 0;
        Changes++;
    }

    /// <summary>A temporary copy of the items.</summary>
    public Value[] ToArray(Meter meter) => CopyTo(meter.Scratch<Value>(Count));

    internal override ReadOnlySpan<Value> CopiedItems(Meter meter) => ToArray(meter);

    private Value[] CopyTo(Value[] items)
    {
        int behind = Math.Min(Count, _ring.Length - _first);
        _ring.AsSpan(_first, behind).CopyTo(items);
        _ring.AsSpan(0, Count - behind).CopyTo(items.AsSpan(behind));
        return items;
    }

    /// <summary>Replaces all items.</summary>
    public void Fill(Meter meter, ReadOnlySpan<Value> items)
    {
        _ring = meter.NewArray<Value>(System.Numerics.BitOperations.RoundUpToPowerOf2((uint)items.Length));
        items.CopyTo(_ring);
        _first = 0;
        Count = items.Length;
        Changes++;
    }

    private void Grow(Meter meter)
    {
        int length = Math.Max(8, 2 * _ring.Length);
        meter.Take(16L * (length - _ring.Length));
        _ring = CopyTo(meter.Scratch<Value>(length));
        _first = 0;
    }
}
