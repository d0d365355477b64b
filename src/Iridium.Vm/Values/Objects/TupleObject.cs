using System.Runtime.InteropServices;

namespace Iridium.Vm.Values;

/// <summary>A <c>tuple</c> or an instance of a subclass, such as a named tuple.</summary>
/// <remarks>Most tuples have one or two items, which are stored inline to avoid allocating an array.</remarks>
public sealed class TupleObject : HeapObject
{
    private const int Within = 2;

    private Value _first;
    private Value _second;
    private Value[]? _items;
    private int _count;

    internal TupleObject(params ReadOnlySpan<Value> items)
        : base(Classes.Tuple)
    {
        _count = items.Length;
        if (items.Length > Within) _items = FastPaths.ToArray(items);
        else
        {
            if (items.Length > 0) _first = items[0];
            if (items.Length > 1) _second = items[1];
        }
    }

    /// <summary>Creates a tuple.</summary>
    /// <param name="items">The items. The tuple takes ownership of the array.</param>
    /// <param name="class">The <c>tuple</c> subclass, or null for a plain tuple.</param>
    internal TupleObject(Value[] items, ClassObject? @class = null)
        : base(@class ?? Classes.Tuple) => (_items, _count) = (items, items.Length);

    internal TupleObject(Value first, Value second)
        : base(Classes.Tuple) => (_first, _second, _count) = (first, second, Within);

    internal static TupleObject Empty { get; } = new([]) { Mark = Shared };

    /// <summary>The number of items.</summary>
    public int Count => _count;

    internal ReadOnlySpan<Value> Items =>
        _items is null ? MemoryMarshal.CreateReadOnlySpan(ref _first, _count) : _items;

    /// <summary>Gets the item at a zero-based index.</summary>
    public Value this[int index] => Items[index];

    internal override DictObject? Attributes { get; set; }

    /// <summary>Returns the size of a tuple with the given number of items.</summary>
    internal static long BytesFor(long count) => count <= Within ? 96 : 120 + 16 * count;

    /// <summary>All such tuples count as one object, as in CPython.</summary>
    internal bool IsPlainEmpty => Count == 0 && Class == Classes.Tuple;

    internal override long Size => BytesFor(_count);

    internal override int PlainLength => _count;

    internal override void Visit(IFieldVisitor fields)
    {
        if (fields is MemoryCounter counter)
        {
            counter.Visit(Items);
            return;
        }
        // Always use an array, even for inline items. A restored program cannot observe the difference.
        Value[]? items = fields.IsReading ? null : _items ?? Items.ToArray();
        fields.Visit(ref items);
        if (fields.IsReading) (_items, _count) = (items, items!.Length);
    }
}
