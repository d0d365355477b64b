using System.Runtime.CompilerServices;

namespace Iridium.Vm.Values;

/// <summary>
/// An instance of a user-defined class. If the class derives from an immutable built-in type, as in <c>class Color(str,
/// Enum)</c>, <see cref="Payload"/> holds the built-in value.
/// </summary>
internal sealed class InstanceObject : HeapObject
{
    /// <summary>Most instances have no more attributes than this, and so are a single .NET object.</summary>
    private const int InlineCount = 4;

    /// <summary>
    /// The size without slots. It includes part of a <see cref="Shape"/>, because no charge may depend on whether an
    /// instance shares its shape.
    /// </summary>
    private const long EmptyBytes = 56;

    /// <summary>The overhead of an array in 64-bit .NET.</summary>
    private const long ArrayBytes = 24;

    private InlineSlots _first;

    /// <summary>The slots after the first ones; null if there are none.</summary>
    private Value[]? _more;

    private StrongBox<Value>? _payload;

    [Bounded("Shape.MaxAttributes limits the number of slots.")]
    public InstanceObject(ClassObject @class, Value payload = default)
        : base(@class)
    {
        if (@class.SlotCount > InlineCount)
            _more = new Value[@class.SlotCount - InlineCount];
        if (payload.IsBound)
            _payload = new StrongBox<Value>(payload);
    }

    /// <summary>
    /// The underlying <c>str</c>, <c>int</c>, <c>float</c>, <c>bytes</c> or similar value, or an unbound value.
    /// </summary>
    public Value Payload
    {
        [MethodImpl(MethodImplOptions.AggressiveInlining)]
        get => _payload is null ? default : _payload.Value;
    }

    /// <summary>
    /// Returns the size of a new instance, which has room for as many attributes as earlier instances of its class.
    /// </summary>
    internal static long BytesFor(ClassObject type) => BytesFor(type.SlotCount);

    private static long BytesFor(int slots) =>
        slots <= InlineCount ? EmptyBytes + 16 * InlineCount : EmptyBytes + ArrayBytes + 16 * slots;

    /// <summary>The number of slots.</summary>
    internal int Capacity
    {
        [MethodImpl(MethodImplOptions.AggressiveInlining)]
        get => InlineCount + (_more?.Length ?? 0);
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    internal ref Value SlotAt(int slot) =>
        ref (uint)slot < InlineCount ? ref _first[slot] : ref _more![slot - InlineCount];

    /// <summary>
    /// The attributes as a dict. An instance switches to this representation permanently when the program accesses
    /// <c>__dict__</c> or deletes an attribute.
    /// </summary>
    internal override DictObject? Attributes
    {
        get => Shape.IsOpen ? (DictObject)_first[0].Ref! : null;
        set
        {
            Shape = Class.OpenShape;
            _first = default;
            _first[0] = value!;
            _more = null;
        }
    }

    /// <summary>Returns the attributes that have names, whichever way the instance stores them.</summary>
    public IEnumerable<(string Name, Value Value)> ListAttributes() =>
        Attributes is { } open ? DictObject.NamedIn(open) : Shape.Names.Select((name, slot) => (name, SlotAt(slot)));

    /// <summary>Returns an instance attribute, or an unbound value. Class members are not searched.</summary>
    public Value GetAttribute(string name)
    {
        if (Shape.IsOpen)
            return TableFor(Attributes!, ref name).Get(name);
        int slot = Shape.Find(name);
        return slot >= 0 ? SlotAt(slot) : default;
    }

    /// <summary>
    /// Like <see cref="SetAttribute"/>, for a name that a program may have computed. No count includes the names in a
    /// shape.
    /// </summary>
    internal void SetComputedAttribute(ValueMachine machine, string name, Value value)
    {
        if (!CodePoints.IsShared(name) && Shape.Find(name) < 0 && machine.Program.NumberOf(name) == -1)
            ToDictionary(machine.Heap);
        SetAttribute(machine.Heap, name, value);
    }

    /// <summary>
    /// Sets or adds an instance attribute, bypassing the class's descriptors. The name must be one of the image's
    /// strings.
    /// </summary>
    public void SetAttribute(Heap heap, string name, Value value)
    {
        if (Shape.IsOpen || !Shape.HasRoomFor(name))
        {
            DictObject table = TableFor(ToDictionary(heap), ref name);
            // A slot's key is a new string.
            if (table != Attributes)
                heap.Meter.Take(ValueMachine.StringBytes(name.Length));
            table.Set(heap, name, value);
            return;
        }
        int slot = Shape.Find(name);
        if (slot < 0)
        {
            slot = Shape.Count;
            if (slot == Capacity)
            {
                int capacity = slot < 16 ? slot + 1 : 2 * slot;
                heap.Meter.Take(ArrayBytes + 16 * (capacity - InlineCount));
                Class.SlotCount = Math.Max(Class.SlotCount, capacity);
                Array.Resize(ref _more, capacity - InlineCount);
            }
            Shape = Shape.With(name, heap);
        }
        SlotAt(slot) = value;
    }

    /// <returns>False if the attribute does not exist.</returns>
    internal bool RemoveAttribute(Heap heap, string name)
    {
        if (!GetAttribute(name).IsBound)
            return false;
        DictObject attributes = TableFor(ToDictionary(heap), ref name);
        attributes.RemoveAt(heap.Meter, attributes.Find(name));
        return true;
    }

    internal DictObject ToDictionary(Heap heap)
    {
        if (Attributes is { } known)
            return known;
        var attributes = new DictObject(heap);
        string[] names = Shape.Names;
        for (int slot = 0; slot < names.Length; slot++)
            attributes.Set(heap, names[slot], SlotAt(slot));
        Attributes = attributes;
        return attributes;
    }

    /// <summary>
    /// Returns <c>__dict__</c>, which excludes <c>__slots__</c> attributes. Those move to the dict's own attributes,
    /// prefixed with a dot so that they cannot hide its methods.
    /// </summary>
    internal DictObject ToDictionaryWithoutSlots(Heap heap)
    {
        DictObject attributes = ToDictionary(heap);
        if (attributes.Attributes is not null || !Class.HasSlots)
            return attributes;
        attributes.Attributes = new DictObject(heap);
        heap.Meter.Work((long)attributes.End * Class.Mro.Length);
        foreach (int index in attributes.Indexes)
        {
            if (attributes.KeyAt(index).String is not { } name || !IsSlot(name))
                continue;
            heap.Meter.Take(ValueMachine.StringBytes(name.Length + 1));
            attributes.Attributes.Set(heap, $".{name}", attributes.ItemAt(index));
            attributes.RemoveAt(heap.Meter, index);
        }
        return attributes;
    }

    [Bounded("Only a name of at most MemberObject.MaxNameLength characters is copied.")]
    private DictObject TableFor(DictObject attributes, ref string name)
    {
        if (attributes.Attributes is not { } slots || !IsSlot(name))
            return attributes;
        name = $".{name}";
        return slots;
    }

    private bool IsSlot(string name) =>
        name.Length <= MemberObject.MaxNameLength && Class.FindUserMember(name).Ref is MemberObject;

    internal override long Size => BytesFor(Capacity);

    /// <remarks>The visitor has already handled the shape.</remarks>
    internal override void Visit(IFieldVisitor fields)
    {
        int used = Shape.IsOpen ? 1 : Shape.Count;
        if (fields is MemoryCounter counter && _payload is null)
        {
            counter.Visit(_first[..Math.Min(used, InlineCount)]);
            if (used > InlineCount)
                counter.Visit(_more.AsSpan(0, used - InlineCount));
            return;
        }
        Value payload = Payload;
        fields.Visit(ref payload);
        if (payload.IsBound)
            (_payload ??= new StrongBox<Value>()).Value = payload;
        foreach (ref Value slot in _first[..Math.Min(used, InlineCount)])
            fields.Visit(ref slot);
        Value[] more = _more ?? [];
        fields.Visit(ref more, Math.Max(0, used - InlineCount));
        if (fields.IsReading && more.Length > 0)
            _more = more;
    }

    [InlineArray(InlineCount)]
    private struct InlineSlots
    {
        private Value _slot;
    }
}
