using System.Runtime.CompilerServices;

namespace Iridium.Vm.Values;

/// <summary>Where an <see cref="InlineCache"/> finds its member.</summary>
internal enum MemberPlace : byte
{
    /// <summary>Only the general lookup can tell.</summary>
    Unknown,

    /// <summary>In the instance's slot.</summary>
    Slot,

    /// <summary>Among the object's own attributes, if at all.</summary>
    Own,

    /// <summary>
    /// In an entry of a class's dict. The value is read each time, because replacing plain data invalidates nothing.
    /// </summary>
    ClassEntry,

    /// <summary>In the cache itself.</summary>
    Constant,

    /// <summary>In the cache itself, as a function that binds to the receiver.</summary>
    Method,

    /// <summary>In the cache itself, as a function that binds to the class.</summary>
    ClassMethod,

    /// <summary>Behind a property's getter.</summary>
    Property,

    /// <summary>In the tuple, as a field of a named tuple.</summary>
    TupleField,

    /// <summary>Among the object's own attributes, or else behind the <c>__getattr__</c> that the cache has.</summary>
    Fallback,

    /// <summary>In a module variable.</summary>
    Global,
}

/// <summary>
/// The result of an instruction's member lookup for receivers of one shape. An instruction has a chain of these, one
/// for each shape that it has seen. Changing a class's members drops the caches of all instructions.
/// </summary>
/// <remarks>
/// An instruction that misses creates the cache and then uses it like any other, and creating one is free. That is why
/// fuel and memory do not depend on which caches exist.
/// </remarks>
internal sealed class InlineCache
{
    /// <summary>Caches are allocated in pages, so that code that never runs takes little memory.</summary>
    public const int PageBits = 6;

    /// <summary>The number of shapes that one instruction remembers.</summary>
    public const int MaxShapes = 8;

    /// <summary>
    /// The number of caches, beyond the first of each instruction, that a machine keeps. Caches are not metered.
    /// </summary>
    public const int MaxSuccessors = 32_768;

    /// <summary>The cache that matches no shape.</summary>
    public static readonly InlineCache Empty = new();

    /// <summary>The shared placeholder for pages that have not been written yet.</summary>
    public static readonly InlineCache[] EmptyPage = [.. Enumerable.Repeat(Empty, 1 << PageBits)];

    public Shape? Shape;

    /// <summary>
    /// Equals <see cref="Shape"/> if the member is in a slot, so that the most common case takes one comparison.
    /// </summary>
    public Shape? SlotShape;

    /// <summary>Equals <see cref="Shape"/> if the member is a method that no attribute can hide.</summary>
    public Shape? MethodShape;

    /// <summary>For an assignment, the instance's shape afterwards.</summary>
    public Shape? After;

    public Value Member;

    /// <summary>The class whose dict holds the entry, or to which a class method binds.</summary>
    public ClassObject? Owner;

    /// <summary>
    /// The member's name if the shape does not tell whether the object has such an attribute itself; otherwise null.
    /// </summary>
    public string? OwnName;

    /// <summary>For a DICT, the keys of its first execution.</summary>
    public HashTable.Layout? Layout;

    public InlineCache? Next;

    /// <summary>The index of the slot, tuple item, dict entry or module variable.</summary>
    public int Slot;

    public MemberPlace Place;

    /// <summary>The number of caches that follow in the chain.</summary>
    public byte Successors;

    /// <summary>Removes the result of the lookup, and keeps the cache in its chain.</summary>
    public void Clear()
    {
        SlotShape = null;
        MethodShape = null;
        After = null;
        Member = default;
        Owner = null;
        OwnName = null;
        Slot = 0;
        Place = MemberPlace.Unknown;
    }

    /// <summary>The Python function behind a property, or null.</summary>
    public FunctionObject? Getter =>
        Place == MemberPlace.Property ? ((PropertyObject)Member.Ref!).Getter.Ref as FunctionObject : null;

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public InlineCache? For(Shape shape)
    {
        InlineCache? cache = this;
        while (cache is not null && cache.Shape != shape)
            cache = cache.Next;
        return cache;
    }

    /// <summary>
    /// Returns the attribute, or an unbound value if getting it needs a call, an allocation or the general lookup.
    /// </summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public Value Read(ValueMachine machine, HeapObject target)
    {
        if (OwnName is not null && OwnAttribute(machine, target) is { IsBound: true } own)
            return own;
        switch (Place)
        {
            case MemberPlace.Slot:
                return ((InstanceObject)target).SlotAt(Slot);
            case MemberPlace.ClassEntry:
                return Owner!.Attributes!.ItemAt(Slot);
            case MemberPlace.Constant:
                return Member;
            case MemberPlace.TupleField:
                return target is TupleObject tuple && (uint)Slot < (uint)tuple.Count ? tuple.Items[Slot] : default;
            case MemberPlace.Global:
                return machine.Globals[Slot].Ref is GrowingString ? default : machine.Globals[Slot];
            default:
                return default;
        }
    }

    /// <summary>
    /// Does what METHOD does, or returns false with no change if <see cref="Read"/> would not succeed.
    /// </summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public bool TryLoadCallee(ValueMachine machine, Value target, ref Value callee)
    {
        HeapObject? item = target.Object;
        bool isMethod = Place is MemberPlace.Method or MemberPlace.ClassMethod;
        if (isMethod && !IsHiddenByAttribute(machine, item))
        {
            FastPaths.Put(ref Unsafe.Add(ref callee, 1), Place == MemberPlace.Method ? target : Owner!);
            FastPaths.Put(ref callee, Member);
            return true;
        }
        if (item is null || Read(machine, item) is not { IsBound: true } found)
            return false;
        Unsafe.Add(ref callee, 1) = default;
        FastPaths.Put(ref callee, found);
        return true;
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private bool IsHiddenByAttribute(ValueMachine machine, HeapObject? item) =>
        OwnName is not null && item is not null && OwnAttribute(machine, item).IsBound;

    private Value OwnAttribute(ValueMachine machine, HeapObject target) =>
        target is InstanceObject instance
            ? instance.GetAttribute(OwnName!)
            : (target.Shape == machine.RecordShape ? target as DictObject : target.Attributes)?.Get(OwnName!)
                ?? default;
}
