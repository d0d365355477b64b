using System.Runtime.InteropServices;

namespace Iridium.Vm.Values;

/// <summary>A <c>tuple</c>, or an instance of a class that derives from it, such as a named tuple.</summary>
/// <remarks>Most have two items, or one: those lie in the object itself, and no array has to be made.</remarks>
public sealed class TupleObject : HeapObject
{
    private const int Within = 2;

    private Value _first;
    private Value _second;
    private Value[]? _items;
    private int _count;

    public TupleObject(params ReadOnlySpan<Value> items)
        : base(Classes.Tuple)
    {
        _count = items.Length;
        if (items.Length > Within) _items = items.ToArray();
        else
        {
            if (items.Length > 0) _first = items[0];
            if (items.Length > 1) _second = items[1];
        }
    }

    /// <param name="items">Belongs to the tuple from now on.</param>
    /// <param name="class">A class that derives from <c>tuple</c>, if it is not a plain one.</param>
    public TupleObject(Value[] items, ClassObject? @class = null)
        : base(@class ?? Classes.Tuple) => (_items, _count) = (items, items.Length);

    internal TupleObject(Value first, Value second)
        : base(Classes.Tuple) => (_first, _second, _count) = (first, second, Within);

    public static TupleObject Empty { get; } = new([]) { Mark = Shared };

    public int Count => _count;

    public ReadOnlySpan<Value> Items =>
        _items is null ? MemoryMarshal.CreateReadOnlySpan(ref _first, _count) : _items;

    public Value this[int index] => Items[index];

    public override DictObject? Attributes { get; internal set; }

    /// <summary>What one with that many items takes.</summary>
    public static long BytesFor(long count) => count <= Within ? 96 : 120 + 16 * count;

    internal override long Size => BytesFor(_count);

    internal override void Visit(IFieldVisitor fields)
    {
        // An array even where two fields would do: whoever is restored does not notice.
        Value[]? items = fields.IsReading ? null : Items.ToArray();
        fields.Visit(ref items);
        if (fields.IsReading) (_items, _count) = (items, items!.Length);
    }
}
