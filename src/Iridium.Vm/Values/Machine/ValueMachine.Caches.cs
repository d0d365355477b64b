using Iridium.Vm.Isa;

namespace Iridium.Vm.Values;

/// <remarks>Fills the inline caches. A lookup that has a price is never cached.</remarks>
public sealed unsafe partial class ValueMachine
{
    /// <summary>Returns an instruction's cache for a receiver, and creates it if necessary.</summary>
    private InlineCache CacheFor(Op* op, Value target)
    {
        if (FastPaths.ShapeOf(this, target) is not { } shape) return InlineCache.Empty;
        if (FastPaths.CacheOf(this, op->E).For(shape) is { } known) return known;
        string name = NameOf(op);
        var cache = new InlineCache { Shape = shape };
        if (name.Length < 64 && shape.Class.WorkToFind(name) == 0) Resolve(cache, target, name, op->Plain == Opcode.Special);
        if (cache.Place == MemberPlace.Slot) cache.SlotShape = shape;
        if (cache is { Place: MemberPlace.Method, OwnName: null }) cache.MethodShape = shape;
        return Remember(op, cache);
    }

    private InlineCache Remember(Op* op, InlineCache cache)
    {
        ref InlineCache[] page = ref Caches[op->E >> InlineCache.PageBits];
        if (page == InlineCache.EmptyPage) page = [.. page];
        ref InlineCache first = ref page[op->E & (page.Length - 1)];
        if (first != InlineCache.Empty && first.Successors + 1 < InlineCache.MaxShapes)
            (cache.Next, cache.Successors) = (first, (byte)(first.Successors + 1));
        return first = cache;
    }

    private void Resolve(InlineCache cache, Value target, string name, bool isSpecial)
    {
        ClassObject type = cache.Shape!.Class;
        Value member = FindMember(type, name);
        if (isSpecial)
        {
            if (member.Ref is FunctionObject or NativeFunction) (cache.Place, cache.Member) = (MemberPlace.Method, member);
            return;
        }
        if (!IsCheapToBind(member) || FindMember(type, "__getattribute__").Ref is FunctionObject or InstanceObject) return;
        switch (target.Ref)
        {
            case ClassObject @class:
                if (@class.WorkToFind(name) == 0 && member.Ref is null or FunctionObject or NativeFunction)
                    ResolveInClass(cache, @class, name, hasReceiver: false);
                else if (type.IsBuiltIn && member.Ref is PropertyObject) (cache.Place, cache.Member) = (MemberPlace.Property, member);
                break;
            case ModuleObject module:
                if (type.IsBuiltIn && name is not ['_', ..]) ResolveInModule(cache, module, name);
                break;
            case not SuperObject:
                ResolveInObject(cache, target, name, member);
                break;
        }
    }

    private void ResolveInObject(InlineCache cache, Value target, string name, Value member)
    {
        Shape shape = cache.Shape!;
        if (IsData(member))
        {
            cache.Member = member;
            if (member.Ref is TupleField field) (cache.Place, cache.Slot) = (MemberPlace.TupleField, field.Index);
            else if (member.Ref is PropertyObject { Class.IsBuiltIn: true } && !FindMember(shape.Class, "__getattr__").IsBound)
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
        ResolveInClass(cache, shape.Class, name, hasReceiver: true);
        // A record's items do not hide its methods from a call, and other built-in data has no attributes.
        bool isUnhidden = cache.Place == MemberPlace.Method && !shape.IsOpen && target.Ref is not (FunctionObject or ExceptionObject or MethodWrapper);
        if (!hasSlots && !isUnhidden) cache.OwnName = name;
    }

    private void ResolveInClass(InlineCache cache, ClassObject type, string name, bool hasReceiver)
    {
        Value member = FindMember(type, name);
        if (!member.IsBound || !IsCheapToBind(member)) return;
        if (member.Object is { Class.IsBuiltIn: false } && FindMember(member, "__get__").IsBound) return;
        switch (member.Ref)
        {
            case FunctionObject or NativeFunction { IsMethod: true } when hasReceiver:
                (cache.Place, cache.Member) = (MemberPlace.Method, member);
                break;
            case MethodWrapper { BindsClass: false } wrapper:
                (cache.Place, cache.Member) = (MemberPlace.Constant, wrapper.Function);
                break;
            case MethodWrapper wrapper when wrapper.Function.Ref is FunctionObject || wrapper.Function.Ref is NativeFunction && type.IsBuiltIn:
                (cache.Place, cache.Member, cache.Owner) = (MemberPlace.ClassMethod, wrapper.Function, type);
                break;
            case MethodWrapper or PropertyObject or TupleField or MemberObject:
                break;
            case var _ when type.IsBuiltIn || InvalidatesCaches(member):
                (cache.Place, cache.Member) = (MemberPlace.Constant, member);
                break;
            default:
                ClassObject owner = Array.Find(type.Mro, one => one.IsBuiltIn ? _index.Find(one, name).IsBound : one.Attributes!.Contains(name))!;
                if (!owner.IsBuiltIn) (cache.Place, cache.Owner, cache.Slot) = (MemberPlace.ClassEntry, owner, owner.Attributes!.Find(name));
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
        if (module.IsLibrary && MembersOf(module).GetValueOrDefault(name) is { Ref: not (null or PropertyObject) } member)
            (cache.Place, cache.Member) = (MemberPlace.Constant, member);
    }

    /// <summary>Whether finding out if a class member is a descriptor is free.</summary>
    private static bool IsCheapToBind(Value member) => member.Object is not { } item || item.Class.WorkToFind("") == 0;

    /// <summary>Whether storing or replacing such a class member drops the caches. Plain data, such as a counter, does not.</summary>
    private static bool InvalidatesCaches(Value member) =>
        member.Object is { } item && !(item is ListObject or HashTable && item.Class.IsBuiltIn);

    private void InvalidateMembers()
    {
        // For the pages that have to be allocated again.
        Meter.Work(16 + Caches.Length);
        Array.Fill(Caches, InlineCache.EmptyPage);
    }

    /// <summary>Lets SETATTR store into the instance's slot, if the class has no say in the assignment.</summary>
    /// <returns>The new cache, or null.</returns>
    private InlineCache? CacheAssignment(Op* op, Shape shape, string name)
    {
        ClassObject type = shape.Class;
        if (shape.IsOpen || type.WorkToFind(name) > 0 || FastPaths.CacheOf(this, op->E).For(shape) is not null) return null;
        if (!IsCheapToBind(FindMember(type, name)) || IsInterceptedByClass(type, name) || !type.Allows(name) || !shape.HasRoomFor(name)
            || name is "__class__" or "__dict__" || FindOverride(type, "__setattr__").IsBound)
            return null;
        int slot = shape.Find(name);
        return Remember(op, new InlineCache { Shape = shape, Slot = slot >= 0 ? slot : shape.Count, After = slot >= 0 ? shape : shape.With(name, Meter) });
    }

    /// <summary>PRELUDE. What a name refers to never changes.</summary>
    private bool LoadPrelude(Op* op)
    {
        string name = NameOf(op);
        Value member = HasPrelude(name) ? PreludeFunction(name) : BuiltIn(name);
        if (FastPaths.CacheOf(this, op->E) == InlineCache.Empty) Remember(op, new InlineCache { Member = member });
        Register(op->A) = member;
        return true;
    }
}
