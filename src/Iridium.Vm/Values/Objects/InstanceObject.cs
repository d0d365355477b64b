using System.Runtime.CompilerServices;

namespace Iridium.Vm.Values;

/// <summary>
/// An instance of a class of the program. If the class derives from an immutable built-in type, such as
/// <c>class Color(str, Enum)</c>, the built-in value is its <see cref="Payload"/>.
/// </summary>
public sealed class InstanceObject : HeapObject
{
    internal Value[] Slots;

    private StrongBox<Value>? _payload;

    public InstanceObject(ClassObject @class, Value payload = default)
        : base(@class)
    {
        Slots = @class.SlotCount == 0 ? [] : new Value[@class.SlotCount];
        if (payload.IsBound) _payload = new StrongBox<Value>(payload);
    }

    /// <summary>The <c>str</c>, <c>int</c>, <c>float</c>, <c>bytes</c> … that it is as well, or an unbound value.</summary>
    public Value Payload => _payload is null ? default : _payload.Value;

    /// <summary>What a new one takes: there is room for as many attributes as others of its class have.</summary>
    internal static long BytesFor(ClassObject type) => 56 + 16 * type.SlotCount;

    /// <summary>
    /// The attributes as a dict, once a program has asked for <c>__dict__</c> or deleted one: the dict is where they are from then on.
    /// </summary>
    public override DictObject? Attributes
    {
        get => Shape.IsOpen ? (DictObject)Slots[0].Ref! : null;
        internal set
        {
            Shape = Class.OpenShape;
            Slots = [value!];
        }
    }

    /// <summary>The instance's own attribute, or an unbound value. Members of its class are not looked at.</summary>
    public Value GetAttribute(string name)
    {
        if (Shape.IsOpen) return TableFor(Attributes!, ref name).Get(name);
        int slot = Shape.Find(name);
        return slot >= 0 ? Slots[slot] : default;
    }

    /// <summary>Sets or adds the instance's own attribute, whatever its class says about it.</summary>
    public void SetAttribute(Meter meter, string name, Value value)
    {
        if (Shape.IsOpen || !Shape.HasRoomFor(name))
        {
            TableFor(ToDictionary(meter), ref name).Set(meter, name, value);
            return;
        }
        int slot = Shape.Find(name);
        if (slot < 0)
        {
            slot = Shape.Count;
            if (slot == Slots.Length)
            {
                int capacity = slot < 4 ? slot + 1 : 2 * slot;
                meter.Take(16 * capacity);
                Class.SlotCount = Math.Max(Class.SlotCount, capacity);
                Array.Resize(ref Slots, capacity);
            }
            Shape = Shape.With(name, meter);
        }
        Slots[slot] = value;
    }

    /// <returns>False if there is none of that name.</returns>
    internal bool RemoveAttribute(Meter meter, string name)
    {
        if (!GetAttribute(name).IsBound) return false;
        DictObject attributes = TableFor(ToDictionary(meter), ref name);
        attributes.RemoveAt(attributes.Find(name));
        return true;
    }

    internal DictObject ToDictionary(Meter meter)
    {
        if (Attributes is { } known) return known;
        var attributes = new DictObject(meter);
        string[] names = Shape.Names;
        for (int slot = 0; slot < names.Length; slot++) attributes.Set(meter, names[slot], Slots[slot]);
        Attributes = attributes;
        return attributes;
    }

    /// <summary>
    /// <c>__dict__</c>. What a class names in <c>__slots__</c> is no part of it: that moves to the attributes of the dict itself,
    /// behind a dot, so that it hides none of its methods.
    /// </summary>
    internal DictObject ToDictionaryWithoutSlots(Meter meter)
    {
        DictObject attributes = ToDictionary(meter);
        if (attributes.Attributes is not null || !Class.HasSlots) return attributes;
        attributes.Attributes = new DictObject(meter);
        meter.Work((long)attributes.End * Class.Mro.Length);
        for (int index = 0; index < attributes.End; index++)
        {
            if (!attributes.IsAt(index) || attributes.KeyAt(index).String is not { } name || !IsSlot(name)) continue;
            attributes.Attributes.Set(meter, $".{name}", attributes.ItemAt(index));
            attributes.RemoveAt(index);
        }
        return attributes;
    }

    private DictObject TableFor(DictObject attributes, ref string name)
    {
        if (attributes.Attributes is not { } slots || !IsSlot(name)) return attributes;
        name = $".{name}";
        return slots;
    }

    private bool IsSlot(string name) => Class.FindProgramMember(name).Ref is MemberObject;

    internal override long Size => 64 + 16 * Slots.Length;

    internal override void Visit(IFieldVisitor fields)
    {
        Value payload = Payload;
        fields.Visit(ref payload);
        if (payload.IsBound) _payload = new StrongBox<Value>(payload);
        // The visitor knows the shape before it comes here.
        fields.Visit(ref Slots, Shape.IsOpen ? 1 : Shape.Count);
    }
}
