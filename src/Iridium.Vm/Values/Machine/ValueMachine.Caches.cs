using Iridium.Vm.Isa;

namespace Iridium.Vm.Values;

/// <remarks>Fills the inline caches. A lookup that has a price is never cached.</remarks>
public sealed unsafe partial class ValueMachine
{
    /// <summary>The number of caches beyond the first of each instruction.</summary>
    private int _successors;

    /// <summary>Returns an instruction's cache for a receiver, and creates it if necessary.</summary>
    private InlineCache CacheFor(Op* op, Value target)
    {
        if (FastPaths.ShapeOf(this, target) is not { } shape)
            return InlineCache.Empty;
        if (FastPaths.CacheOf(this, op->E).For(shape) is { } known)
            return known;
        string name = NameOf(op);
        InlineCache cache = NewCache(op, shape);
        if (name.Length < 64 && shape.Class.WorkToFind(name) == 0)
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
    private InlineCache NewCache(Op* op, Shape? shape)
    {
        ref InlineCache[] page = ref Caches[op->E >> InlineCache.PageBits];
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
        ClassMember found = Locate(type, name);
        Value member = found.Value;
        if (isSpecial)
        {
            if (member.Ref is FunctionObject or NativeFunction)
                (cache.Place, cache.Member) = (MemberPlace.Method, member);
            return;
        }
        if (!IsCheapToBind(member) || FindMember(type, "__getattribute__").Ref is FunctionObject or InstanceObject)
            return;
        switch (target.Ref)
        {
            case ClassObject @class:
                if (@class.WorkToFind(name) == 0 && member.Ref is null or FunctionObject or NativeFunction)
                    ResolveInClass(cache, @class, Locate(@class, name), hasReceiver: false);
                else if (type.IsBuiltIn && member.Ref is PropertyObject)
                    (cache.Place, cache.Member) = (MemberPlace.Property, member);
                break;
            case ModuleObject module:
                if (type.IsBuiltIn && name is not ['_', ..])
                    ResolveInModule(cache, module, name);
                break;
            case not SuperObject:
                ResolveInObject(cache, target, name, found);
                break;
        }
    }

    private void ResolveInObject(InlineCache cache, Value target, string name, ClassMember found)
    {
        (Shape shape, Value member) = (cache.Shape!, found.Value);
        if (IsData(member))
        {
            cache.Member = member;
            if (member.Ref is TupleField field)
                (cache.Place, cache.Slot) = (MemberPlace.TupleField, field.Index);
            else if (
                member.Ref is PropertyObject { Class.IsBuiltIn: true }
                && !FindMember(shape.Class, "__getattr__").IsBound
            )
                cache.Place = MemberPlace.Property;
            return;
        }
        bool hasSlots = target.Ref is InstanceObject && !shape.IsOpen;
        if (hasSlots && shape.Find(name) is >= 0 and var slot)
        {
            (cache.Place, cache.Slot) = (MemberPlace.Slot, slot);
            return;
        }
        cache.Place = MemberPlace.Own;
        ResolveInClass(cache, shape.Class, found, hasReceiver: true);
        // A record's items do not hide its methods from a call, and other built-in data has no attributes.
        bool isUnhidden =
            cache.Place == MemberPlace.Method
            && !shape.IsOpen
            && target.Ref is not (FunctionObject or ExceptionObject or MethodWrapper);
        if (!hasSlots && !isUnhidden)
            cache.OwnName = name;
    }

    private void ResolveInClass(InlineCache cache, ClassObject type, ClassMember found, bool hasReceiver)
    {
        Value member = found.Value;
        if (!member.IsBound || !IsCheapToBind(member))
            return;
        if (member.Object is { Class.IsBuiltIn: false } && FindMember(member, "__get__").IsBound)
            return;
        switch (member.Ref)
        {
            case FunctionObject or NativeFunction { IsMethod: true } when hasReceiver:
                (cache.Place, cache.Member) = (MemberPlace.Method, member);
                break;
            case MethodWrapper { BindsClass: false } wrapper:
                (cache.Place, cache.Member) = (MemberPlace.Constant, wrapper.Function);
                break;
            case MethodWrapper wrapper
                when wrapper.Function.Ref is FunctionObject || wrapper.Function.Ref is NativeFunction && type.IsBuiltIn:
                (cache.Place, cache.Member, cache.Owner) = (MemberPlace.ClassMethod, wrapper.Function, type);
                break;
            case MethodWrapper or PropertyObject or TupleField or MemberObject:
                break;
            case var _ when type.IsBuiltIn || InvalidatesCaches(member):
                (cache.Place, cache.Member) = (MemberPlace.Constant, member);
                break;
            default:
                if (found.Owner is not null)
                    (cache.Place, cache.Owner, cache.Slot) = (MemberPlace.ClassEntry, found.Owner, found.Entry);
                break;
        }
    }

    private void ResolveInModule(InlineCache cache, ModuleObject module, string name)
    {
        if (Program.SlotOf(module.Number, name) is >= 0 and var slot)
        {
            (cache.Place, cache.Slot) = (MemberPlace.Global, slot);
            return;
        }
        (cache.Place, cache.OwnName) = (MemberPlace.Own, name);
        if (
            module.IsLibrary
            && MembersOf(module).GetValueOrDefault(name) is { Ref: not (null or PropertyObject) } member
        )
            (cache.Place, cache.Member) = (MemberPlace.Constant, member);
    }

    /// <summary>Whether finding out if a class member is a descriptor is free.</summary>
    private static bool IsCheapToBind(Value member) => member.Object is not { } item || item.Class.WorkToFind("") == 0;

    /// <summary>
    /// Whether storing or replacing such a class member drops the caches. Plain data, such as a counter, does not.
    /// </summary>
    private static bool InvalidatesCaches(Value member) =>
        member.Object is { } item && !(item is ListObject or HashTable && item.Class.IsBuiltIn);

    private void InvalidateMembers()
    {
        // For the pages that have to be allocated again.
        Meter.Work(17 + (Program.Caches >> InlineCache.PageBits));
        DropInlineCaches();
    }

    [Bounded("There is one page for every 64 caches of the image and of the code that the memory limit allows.")]
    private void DropInlineCaches()
    {
        Array.Fill(Caches, InlineCache.EmptyPage);
        _successors = 0;
    }

    /// <summary>Lets SETATTR store into the instance's slot, if the class has no say in the assignment.</summary>
    /// <returns>The new cache, or null.</returns>
    private InlineCache? CacheAssignment(Op* op, Shape shape, string name)
    {
        ClassObject type = shape.Class;
        if (FastPaths.CacheOf(this, op->E).For(shape) is { } known)
            return known;
        if (shape.IsOpen || type.WorkToFind(name) > 0)
            return null;
        Value member = Locate(type, name).Value;
        if (
            !IsCheapToBind(member)
            || IsData(member)
            || FindMember(type, "__getattribute__").Ref is FunctionObject or InstanceObject
            || !type.Allows(name)
            || !shape.HasRoomFor(name)
            || name is "__class__" or "__dict__"
            || FindOverride(type, "__setattr__").IsBound
        )
            return null;
        int slot = shape.Find(name);
        // No count includes the names in a shape, so they must not be those of a unit that can be released.
        if (slot < 0 && Program.Loaded is not null && !CodePoints.IsShared(name) && Program.NumberOf(name) == -1)
            return null;
        InlineCache cache = NewCache(op, shape);
        (cache.Slot, cache.After) = slot >= 0 ? (slot, shape) : (shape.Count, shape.With(name, Meter));
        return cache;
    }

    /// <summary>PRELUDE. What a name refers to never changes.</summary>
    private bool LoadPrelude(Op* op)
    {
        string name = NameOf(op);
        Value member = HasPrelude(name) ? PreludeFunction(name) : BuiltIn(name);
        if (FastPaths.CacheOf(this, op->E) == InlineCache.Empty)
            NewCache(op, null).Member = member;
        Register(op->A) = member;
        return true;
    }
}
