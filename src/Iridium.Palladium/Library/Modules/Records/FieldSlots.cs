using Iridium.Vm.Values;

namespace Iridium.Palladium.Library.Modules.Records;

/// <summary>Direct access to some fields of a dataclass's instances, where no user code intercepts them.</summary>
/// <remarks>
/// The class caches these objects until its members change. Nothing that a program can observe, including fuel, depends
/// on that cache.
/// </remarks>
[Bounded("It has at most MaxFields names of MaxNameLength characters, and a class keeps MaxCached of them.")]
internal sealed class FieldSlots
{
    /// <summary>
    /// Classes with more fields, or longer names, take the general path. This bounds the cache, which is not metered.
    /// </summary>
    public const int MaxFields = 32;

    /// <summary>Bounds the work of filling the cache, for which no fuel may be charged.</summary>
    private const int MaxNameLength = 48;

    /// <summary>A dataclass has up to four lists of fields: for initializing, comparing, hashing and showing.</summary>
    private const int MaxCached = 4;

    private readonly TupleObject _names;
    private readonly bool _isPlain;
    private readonly bool _isAllowed = true;
    private readonly bool _hasSetter;

    /// <summary>
    /// Defaults such as enum members. They become descriptors if their own class changes, so they are checked each
    /// time.
    /// </summary>
    private readonly InstanceObject[] _objectDefaults;

    /// <summary>
    /// The last two slots in which each field was found. A comparison alternates between two instances, whose shapes
    /// can differ. With one slot, each of its reads would search a shape.
    /// </summary>
    private readonly (int Latest, int Previous)[] _slots;

    private Shape? _newShape;
    private FieldSlots? _next;

    private FieldSlots(ClassObject type, TupleObject names)
    {
        _names = names;
        _slots = new (int, int)[names.Count];
        List<InstanceObject> objectDefaults = [];
        _isPlain = !type.FindUserMember("__getattribute__").IsBound;
        _hasSetter = type.FindUserMember("__setattr__").IsBound;
        foreach (Value name in names.Items)
        {
            object? member = type.FindUserMember(name.String!).Ref;
            _isPlain &= member is not (PropertyObject or TupleField);
            _isAllowed &= type.Allows(name.String!);
            if (member is InstanceObject instance)
                objectDefaults.Add(instance);
        }
        _objectDefaults = [.. objectDefaults];
    }

    /// <summary>Returns null if the fields need the general path. Charges for one pass over them.</summary>
    public static FieldSlots? Of(Meter meter, InstanceObject instance, TupleObject names)
    {
        ClassObject type = instance.Class;
        if (type.IsBuiltIn || names.Count > MaxFields || instance.Payload.IsBound)
            return null;
        meter.Work(1 + names.Count);
        var found = type.LibraryCache as FieldSlots;
        while (found is not null && found._names != names)
            found = found._next;
        found ??= Create(type, names);
        if (found is not { _isPlain: true })
            return null;
        foreach (InstanceObject member in found._objectDefaults)
            if (member.Class.Has(ClassTraits.DataDescriptor))
                return null;
        return found;
    }

    /// <summary>Reads all fields into a buffer that has room for them.</summary>
    /// <returns>False if the instance lacks one.</returns>
    public bool TryGetAll(InstanceObject instance, Span<Value> values)
    {
        for (int index = 0; index < _slots.Length; index++)
        {
            Value value = Get(instance, index);
            values[index] = value;
            if (!value.IsBound)
                return false;
        }
        return true;
    }

    /// <summary>
    /// Returns a field of an instance of the class, or an unbound value if the instance does not have it.
    /// </summary>
    public Value Get(InstanceObject instance, int field)
    {
        string name = _names[field].String!;
        if (instance.Shape.IsOpen)
            return instance.GetAttribute(name);
        (int latest, int previous) = _slots[field];
        if (instance.Shape.HasAt(latest, name))
            return instance.SlotAt(latest);
        int slot = instance.Shape.HasAt(previous, name) ? previous : instance.Shape.Find(name);
        _slots[field] = (slot, latest);
        return slot >= 0 ? instance.SlotAt(slot) : default;
    }

    /// <param name="isRaw">Whether to bypass the class's <c>__setattr__</c>, as a frozen class does.</param>
    public bool CanSet(bool isRaw) => _isAllowed && (isRaw || !_hasSetter);

    /// <summary>Sets all fields. Check <see cref="CanSet"/> first.</summary>
    public void Set(ValueMachine machine, InstanceObject instance, ReadOnlySpan<Value> values)
    {
        bool isNew = instance.Shape == instance.Class.EmptyShape;
        if (isNew && _newShape is not null && instance.Capacity >= values.Length)
        {
            for (int index = 0; index < values.Length; index++)
                FastPaths.Initialize(ref instance.SlotAt(index), values[index]);
            instance.Shape = _newShape;
            return;
        }
        for (int index = 0; index < values.Length; index++)
            instance.SetComputedAttribute(machine, _names[index].String!, values[index]);
        if (isNew && instance.Shape.Count == values.Length)
            _newShape = instance.Shape;
    }

    private static FieldSlots? Create(ClassObject type, TupleObject names)
    {
        foreach (Value name in names.Items)
            if (name.String is not { Length: <= MaxNameLength })
                return null;
        var created = new FieldSlots(type, names) { _next = type.LibraryCache as FieldSlots };
        FieldSlots? last = created;
        for (int count = 1; count < MaxCached; count++)
            last = last?._next;
        last?._next = null;
        type.LibraryCache = created;
        return created;
    }
}
