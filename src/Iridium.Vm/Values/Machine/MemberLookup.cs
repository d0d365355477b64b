namespace Iridium.Vm.Values;

/// <summary>
/// Finds the members of classes along their method resolution order, and owns the cache of these lookups.
/// </summary>
internal sealed unsafe class MemberLookup(ValueMachine machine)
{
    /// <summary>
    /// The maximum number of cached lookups across all classes. The cache is not metered and takes at most a few
    /// megabytes.
    /// </summary>
    private const int MaxLookups = 16_384;

    /// <summary>The class of each cached lookup.</summary>
    private readonly List<ClassObject> _lookups = [];

    private Heap Heap => machine.Heap;

    /// <summary>
    /// Looks up a member on a value's type, as for special methods. Returns an unbound value if there is none.
    /// </summary>
    public Value FindMember(Value value, string name) => FindSpecial(Classes.Of(value), name);

    /// <summary>
    /// Finds a special method to call with the receiver first. A member that is not a plain method, such as a
    /// <c>partialmethod</c>, has its own binding, which the prelude performs.
    /// </summary>
    public Value FindSpecial(ClassObject type, string name)
    {
        Value member = FindMember(type, name);
        return
            type.IsBuiltIn
            || member.Object is null or FunctionObject or NativeFunction { IsMethod: true }
            || !machine.Prelude.Has("call_special")
            ? member
            : new BoundMethod(machine.Prelude.Get("call_special"), name);
    }

    public Value FindMember(ClassObject type, string name)
    {
        if (type.IsBuiltIn)
            return machine.LibraryIndex.Find(type, name);
        // A computed name can have any length, and is hashed for each ancestor.
        machine.Meter.Debt += (long)type.Mro.Length * (name.Length / 64);
        return type.TryGetCached(name, out Value known) ? known : FindAndCache(type, name);
    }

    [Bounded("There are at most MaxLookups entries.")]
    private Value FindAndCache(ClassObject type, string name)
    {
        if (_lookups.Count == MaxLookups)
            InvalidateLookups();
        _lookups.Add(type);
        return type.Cache(name, FindFromMroIndex(type, name, 0));
    }

    public void InvalidateLookups()
    {
        foreach (ClassObject type in _lookups)
            type.InvalidateLookups();
        _lookups.Clear();
    }

    /// <summary>Returns a user-defined override of a method of <c>object</c>, or an unbound value.</summary>
    public Value FindOverride(ClassObject type, string name) =>
        !type.IsBuiltIn && FindMember(type, name) is { Ref: not NativeFunction { Owner: "object" } } own
            ? own
            : default;

    /// <summary>
    /// Like <see cref="ClassObject.FindUserMember"/>, but cached for a class that has no such member.
    /// </summary>
    public Value FindUserMember(ClassObject type, string name) =>
        type.IsBuiltIn || FindMember(type, name).Ref is null or NativeFunction { IsMethod: true }
            ? default
            : type.FindUserMember(name);

    /// <summary>Finds a member in the MRO, starting at the given index.</summary>
    private Value FindFromMroIndex(ClassObject type, string name, int place) => Locate(type, name, place).Value;

    /// <param name="Value">Unbound if there is no such member.</param>
    /// <param name="Owner">The user-defined class that has the member, or null.</param>
    /// <param name="Entry">The member's index in that class's dict.</param>
    public readonly record struct ClassMember(Value Value, ClassObject? Owner = null, int Entry = 0);

    /// <summary>Searches the MRO without the class's cache, which an instruction's cache makes redundant.</summary>
    public ClassMember Locate(ClassObject type, string name, int place = 0)
    {
        if (type.IsBuiltIn && place == 0)
            return new(machine.LibraryIndex.Find(type, name));
        // A program can make every cache miss, and then pays one unit of fuel for this whole search.
        long hash = PlainData.HashString(name, Heap.Seed);
        foreach (ClassObject one in type.Mro.AsSpan(place))
        {
            if (!one.IsBuiltIn && one.Attributes is { } own)
            {
                if ((own.Seed == Heap.Seed ? own.Find(name, hash) : own.Find(name)) is >= 0 and var index)
                    return new(own.ItemAt(index), one, index);
            }
            else if (machine.LibraryIndex.Find(one, name).IsBound)
            {
                if (
                    machine.Library.Members.TryGetValue(one, out var members)
                    && members.TryGetValue(name, out Value member)
                )
                    return new(member);
            }
        }
        return default;
    }

    public Value FindInherited(SuperObject super, string name)
    {
        ClassObject[] order = super.Start.Mro;
        int place = order.Length;
        while (place > 0 && order[place - 1] != super.After)
            place--;
        // With single inheritance, the rest of the order is that of the next class, whose lookups are cached.
        return place < order.Length && order.Length - place == order[place].Mro.Length
            ? FindMember(order[place], name)
            : FindFromMroIndex(super.Start, name, place);
    }

    /// <summary>
    /// Whether a class member is a data descriptor, which takes precedence over an instance attribute.
    /// </summary>
    public bool IsData(Value member) =>
        member.Ref switch
        {
            PropertyObject or TupleField => true,
            InstanceObject item => FindMember(item.Class, "__set__").IsBound
                || FindMember(item.Class, "__delete__").IsBound,
            _ => false,
        };

    /// <summary>Whether a class member takes precedence over an instance attribute.</summary>
    public bool IsInterceptedByClass(ClassObject type, Value member) =>
        IsData(member) || FindMember(type, "__getattribute__").Ref is FunctionObject or InstanceObject;
}
