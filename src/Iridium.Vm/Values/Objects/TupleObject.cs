using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;

namespace Iridium.Vm.Values;

/// <summary>A <c>tuple</c> or an instance of a subclass, such as a named tuple.</summary>
/// <remarks>Most tuples have at most three items, which are stored inline to avoid allocating an array.</remarks>
internal sealed class TupleObject : HeapObject
{
    /// <summary>Most tuples have at most this many items, which are stored inline to save an array.</summary>
    private const int Within = 3;

    /// <summary>The items; or, if the tuple is not inline, the array of the items and then the attributes.</summary>
    private Value _first,
        _second,
        _third;
    private int _count;
    private bool _isInline;

    [ChargedByCaller("The items.")]
    internal TupleObject(params ReadOnlySpan<Value> items)
        : this(Classes.Tuple, items) { }

    /// <summary>Creates an instance of a <c>tuple</c> subclass with a copy of the items.</summary>
    [ChargedByCaller("The items.")]
    internal TupleObject(ClassObject @class, ReadOnlySpan<Value> items)
        : base(@class)
    {
        if (items.Length > Within)
        {
            SetArray(FastPaths.ToArray(items));
            return;
        }
        _count = items.Length;
        _isInline = true;
        if (items.Length > 0)
            FastPaths.Initialize(ref _first, items[0]);
        if (items.Length > 1)
            FastPaths.Initialize(ref _second, items[1]);
        if (items.Length > 2)
            FastPaths.Initialize(ref _third, items[2]);
    }

    /// <summary>Creates a tuple.</summary>
    /// <param name="items">The items. The tuple takes ownership of the array.</param>
    /// <param name="class">The <c>tuple</c> subclass, or null for a plain tuple.</param>
    internal TupleObject(Value[] items, ClassObject? @class = null)
        : base(@class ?? Classes.Tuple) => SetArray(items);

    internal TupleObject(Value first, Value second)
        : base(Classes.Tuple)
    {
        _count = 2;
        _isInline = true;
        FastPaths.Initialize(ref _first, first);
        FastPaths.Initialize(ref _second, second);
    }

    internal static TupleObject Empty { get; } = new([]) { Mark = Shared };

    /// <summary>The number of items.</summary>
    public int Count => _count;

    internal ReadOnlySpan<Value> Items
    {
        [MethodImpl(MethodImplOptions.AggressiveInlining)]
        get =>
            MemoryMarshal.CreateReadOnlySpan(
                ref _isInline ? ref _first : ref MemoryMarshal.GetArrayDataReference(Unsafe.As<Value[]>(_first.Ref!)),
                _count
            );
    }

    /// <summary>Gets the item at a zero-based index.</summary>
    public Value this[int index] => Items[index];

    internal override DictObject? Attributes
    {
        get => _isInline ? null : (DictObject?)_second.Ref;
        [Bounded("Only inline items are copied.")]
        set
        {
            if (value is null && _isInline)
                return;
            if (_isInline)
                SetArray(Items.ToArray());
            _second = new Value(value, 0);
        }
    }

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
        Value[]? items =
            fields.IsReading ? null
            : _isInline ? Items.ToArray()
            : (Value[])_first.Ref!;
        fields.Visit(ref items);
        if (fields.IsReading)
            SetArray(items!);
    }

    private void SetArray(Value[] items)
    {
        if (_isInline)
        {
            _second = default;
            _third = default;
        }
        _first = new Value(items, 0);
        _count = items.Length;
        _isInline = false;
    }
}
