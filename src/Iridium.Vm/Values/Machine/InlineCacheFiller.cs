using Iridium.Vm.Isa;

namespace Iridium.Vm.Values;

/// <summary>Fills the inline caches in <see cref="ValueMachine.Caches"/>, which the engines read directly.</summary>
internal sealed unsafe class InlineCacheFiller(ValueMachine machine)
{
    /// <summary>The number of caches beyond the first of each instruction.</summary>
    private int _successors;

    private Meter Meter => machine.Meter;

    private Heap Heap => machine.Heap;

    private ProgramCode Program => machine.Program;

    /// <summary>Returns an instruction's cache for a receiver, and creates it if necessary.</summary>
    public InlineCache CacheFor(Op* op, Value target)
    {
        if (FastPaths.ShapeOf(machine, target) is not { } shape)
            return InlineCache.Empty;
        if (FastPaths.CacheOf(machine, op->E).For(shape) is { } known)
            return known;
        string name = machine.NameOf(op);
        InlineCache cache = NewCache(op, shape);
        Resolve(cache, target, name, op->Plain == Opcode.Special);
        if (cache.Place == MemberPlace.Slot)
            cache.SlotShape = shape;
        if (cache is { Place: MemberPlace.Method, OwnName: null })
            cache.MethodShape = shape;
        return cache;
    }

    /// <summary>
    /// Gives an instruction an empty cache. A miss is free, so one that has too many shapes reuses a cache and makes no
    /// garbage.
    /// </summary>
    [Bounded("A page has a fixed length.")]
    public InlineCache NewCache(Op* op, Shape? shape)
    {
        ref InlineCache[] page = ref machine.Caches[op->E >> InlineCache.PageBits];
        if (page == InlineCache.EmptyPage)
            page = [.. page];
        ref InlineCache first = ref page[op->E & (page.Length - 1)];
        if (first == InlineCache.Empty)
            first = new InlineCache();
        else if (first.Successors + 1 < InlineCache.MaxShapes && _successors < InlineCache.MaxSuccessors)
        {
            first = new InlineCache { Next = first, Successors = (byte)(first.Successors + 1) };
            _successors++;
        }
        else
            first.Clear();
        first.Shape = shape;
        return first;
    }

    private void Resolve(InlineCache cache, Value target, string name, bool isSpecial)
    {
        ClassObject type = cache.Shape!.Class;
        MemberLookup.ClassMember found = machine.Members.Locate(type, name);
        Value member = found.Value;
        if (isSpecial)
        {
            if (member.Ref is FunctionObject or NativeFunction)
            {
                cache.Place = MemberPlace.Method;
                cache.Member = member;
            }
            return;
        }
        if (machine.Members.FindMember(type, "__getattribute__").Ref is FunctionObject or InstanceObject)
            return;
        switch (target.Ref)
        {
            case ClassObject @class:
                if (name != "__class__" && member.Ref is null or FunctionObject or NativeFunction)
                    ResolveInClass(cache, @class, machine.Members.Locate(@class, name), hasReceiver: false);
                else if (type.IsBuiltIn && member.Ref is PropertyObject)
                {
                    cache.Place = MemberPlace.Property;
                    cache.Member = member;
                }
                break;
            case ModuleObject module:
                // The module type has only special names, and the private ones of a native module can be hidden.
                if (type.IsBuiltIn && (module.IsLibrary ? name is not ['_', ..] : name is not ['_', '_', ..]))
                    ResolveInModule(cache, module, name);
                break;
            case not SuperObject:
                ResolveInObject(cache, target, name, found);
                break;
        }
    }

    private void ResolveInObject(InlineCache cache, Value target, string name, MemberLookup.ClassMember found)
    {
        Shape shape = cache.Shape!;
        Value member = found.Value;
        if (machine.Members.IsData(member))
        {
            cache.Member = member;
            if (member.Ref is TupleField field)
            {
                cache.Place = MemberPlace.TupleField;
                cache.Slot = field.Index;
            }
            else if (
                member.Ref is PropertyObject { Class.IsBuiltIn: true }
                && !machine.Members.FindMember(shape.Class, "__getattr__").IsBound
            )
                cache.Place = MemberPlace.Property;
            return;
        }
        bool hasSlots = target.Ref is InstanceObject && !shape.IsOpen;
        if (hasSlots && shape.Find(name) is >= 0 and var slot)
        {
            cache.Place = MemberPlace.Slot;
            cache.Slot = slot;
            return;
        }
        cache.Place = MemberPlace.Own;
        ResolveInClass(cache, shape.Class, found, hasReceiver: true);
        // The general lookup supplies some special names, such as __class__, that no class has as members.
        if (name == "__class__" && !member.IsBound && target.Ref is InstanceObject)
            (cache.Place, cache.Member) = (MemberPlace.Constant, shape.Class);
        bool isAbsent = !member.IsBound && target.Ref is InstanceObject && name is not ['_', '_', ..];
        if (
            isAbsent
            && OptionalAttributes.GetterOf(name) is null
            && machine.Members.FindMember(shape.Class, "__getattr__") is { Ref: FunctionObject } fallback
        )
            (cache.Place, cache.Member) = (MemberPlace.Fallback, fallback);
        // A record's items do not hide its methods from a call, and other built-in data has no attributes.
        bool isUnhidden =
            cache.Place == MemberPlace.Method
            && !shape.IsOpen
            && target.Ref is not (FunctionObject or ExceptionObject or MethodWrapper);
        if (!hasSlots && !isUnhidden)
            cache.OwnName = name;
    }

    private void ResolveInClass(InlineCache cache, ClassObject type, MemberLookup.ClassMember found, bool hasReceiver)
    {
        Value member = found.Value;
        if (!member.IsBound)
            return;
        if (member.Object is { Class.IsBuiltIn: false } && machine.Members.FindMember(member, "__get__").IsBound)
            return;
        switch (member.Ref)
        {
            case FunctionObject or NativeFunction { IsMethod: true } when hasReceiver:
                cache.Place = MemberPlace.Method;
                cache.Member = member;
                break;
            case MethodWrapper { BindsClass: false } wrapper:
                cache.Place = MemberPlace.Constant;
                cache.Member = wrapper.Function;
                break;
            case MethodWrapper wrapper
                when wrapper.Function.Ref is FunctionObject || wrapper.Function.Ref is NativeFunction && type.IsBuiltIn:
                cache.Place = MemberPlace.ClassMethod;
                cache.Member = wrapper.Function;
                cache.Owner = type;
                break;
            case MethodWrapper or PropertyObject or TupleField or MemberObject:
                break;
            case var _ when type.IsBuiltIn || InvalidatesCaches(member):
                cache.Place = MemberPlace.Constant;
                cache.Member = member;
                break;
            default:
                if (found.Owner is not null)
                {
                    cache.Place = MemberPlace.ClassEntry;
                    cache.Owner = found.Owner;
                    cache.Slot = found.Entry;
                }
                break;
        }
    }

    private void ResolveInModule(InlineCache cache, ModuleObject module, string name)
    {
        if (Program.SlotOf(module.Number, name) is >= 0 and var slot)
        {
            cache.Place = MemberPlace.Global;
            cache.Slot = slot;
            return;
        }
        cache.Place = MemberPlace.Own;
        cache.OwnName = name;
        if (
            module.IsLibrary
            && machine.Modules.MembersOf(module).GetValueOrDefault(name) is { Ref: not (null or PropertyObject) } member
        )
        {
            cache.Place = MemberPlace.Constant;
            cache.Member = member;
        }
    }

    /// <summary>
    /// Whether storing or replacing such a class member drops the caches. Plain data, such as a counter, does not.
    /// </summary>
    public static bool InvalidatesCaches(Value member) =>
        member.Object is { } item && !(item is ListObject or HashTable && item.Class.IsBuiltIn);

    public void InvalidateMembers()
    {
        // For the pages that have to be allocated again.
        Meter.Work(17 + (Program.Caches >> InlineCache.PageBits));
        DropInlineCaches();
    }

    public void DropInlineCaches()
    {
        Array.Fill(machine.Caches, InlineCache.EmptyPage);
        _successors = 0;
    }

    /// <summary>Lets SETATTR store into the instance's slot, if the class has no say in the assignment.</summary>
    /// <returns>The new cache, or null.</returns>
    public InlineCache? CacheAssignment(Op* op, Shape shape, string name)
    {
        ClassObject type = shape.Class;
        if (FastPaths.CacheOf(machine, op->E).For(shape) is { } known)
            return known;
        if (shape.IsOpen)
            return null;
        Value member = machine.Members.Locate(type, name).Value;
        if (machine.Members.IsInterceptedByClass(type, member))
            return null;
        bool fitsInSlot = type.Allows(name) && shape.HasRoomFor(name) && name is not ("__class__" or "__dict__");
        if (!fitsInSlot || machine.Members.FindOverride(type, "__setattr__").IsBound)
            return null;
        int slot = shape.Find(name);
        // No count includes the names in a shape, so they must not be those of a unit that can be released.
        bool mayBeOfUnit = slot < 0 && Program.Loaded is not null && !CodePoints.IsShared(name);
        if (mayBeOfUnit && Program.NumberOf(name) == -1)
            return null;
        InlineCache cache = NewCache(op, shape);
        (cache.Slot, cache.After) = slot >= 0 ? (slot, shape) : (shape.Count, shape.With(name, Heap));
        return cache;
    }
}
