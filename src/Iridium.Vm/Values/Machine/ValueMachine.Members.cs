namespace Iridium.Vm.Values;

/// <remarks>Attribute lookup and descriptors.</remarks>
public sealed unsafe partial class ValueMachine
{
    /// <summary>
    /// The maximum number of cached lookups across all classes. The cache is not metered and takes at most a few
    /// megabytes.
    /// </summary>
    private const int MaxLookups = 16_384;

    /// <summary>The class of each cached lookup.</summary>
    private readonly List<ClassObject> _lookups = [];

    /// <summary>
    /// Looks up a member on a value's type, as for special methods. Returns an unbound value if there is none.
    /// </summary>
    internal Value FindMember(Value value, string name) => FindSpecial(Classes.Of(value), name);

    /// <summary>
    /// Finds a special method to call with the receiver first. A member that is not a plain method, such as a
    /// <c>partialmethod</c>, has its own binding, which the prelude performs.
    /// </summary>
    private Value FindSpecial(ClassObject type, string name)
    {
        Value member = FindMember(type, name);
        return
            type.IsBuiltIn
            || member.Object is null or FunctionObject or NativeFunction { IsMethod: true }
            || !HasPrelude("call_special")
            ? member
            : new BoundMethod(PreludeFunction("call_special"), name);
    }

    internal Value FindMember(ClassObject type, string name)
    {
        if (type.IsBuiltIn)
            return _index.Find(type, name);
        if (type.WorkToFind(name) is > 0 and var work)
            Meter.Debt += work;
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

    [Bounded("There are at most MaxLookups entries.")]
    private void InvalidateLookups()
    {
        foreach (ClassObject type in _lookups)
            type.InvalidateLookups();
        _lookups.Clear();
    }

    /// <summary>Returns a user-defined override of a method of <c>object</c>, or an unbound value.</summary>
    internal Value FindOverride(ClassObject type, string name) =>
        !type.IsBuiltIn && FindMember(type, name) is { Ref: not NativeFunction { Owner: "object" } } own
            ? own
            : default;

    /// <summary>
    /// Like <see cref="ClassObject.FindUserMember"/>, but charged, and cached for a class that has no such member.
    /// </summary>
    internal Value FindUserMember(ClassObject type, string name) =>
        type.IsBuiltIn || FindMember(type, name).Ref is null or NativeFunction { IsMethod: true }
            ? default
            : type.FindUserMember(name);

    /// <summary>Finds a member in the MRO, starting at the given index.</summary>
    private Value FindFromMroIndex(ClassObject type, string name, int place) => Locate(type, name, place).Value;

    /// <param name="Value">Unbound if there is no such member.</param>
    /// <param name="Owner">The user-defined class that has the member, or null.</param>
    /// <param name="Entry">The member's index in that class's dict.</param>
    private readonly record struct ClassMember(Value Value, ClassObject? Owner = null, int Entry = 0);

    /// <summary>Searches the MRO without the class's cache, which an instruction's cache makes redundant.</summary>
    [Bounded("A class has at most 128 ancestors, and callers charge WorkToFind for a deep class or a long name.")]
    private ClassMember Locate(ClassObject type, string name, int place = 0)
    {
        if (type.IsBuiltIn && place == 0)
            return new(_index.Find(type, name));
        // A program can make every cache miss, and then pays one unit of fuel for this whole search.
        long hash = PlainData.HashString(name, Meter.Seed);
        foreach (ClassObject one in type.Mro.AsSpan(place))
        {
            if (!one.IsBuiltIn && one.Attributes is { } own)
            {
                if ((own.Seed == Meter.Seed ? own.Find(name, hash) : own.Find(name)) is >= 0 and var index)
                    return new(own.ItemAt(index), one, index);
            }
            else if (
                _index.Find(one, name).IsBound
                && Library.Members.TryGetValue(one, out var members)
                && members.TryGetValue(name, out Value member)
            )
                return new(member);
        }
        return default;
    }

    /// <summary>
    /// Evaluates <c>value.name</c>. If the result is unbound, see <see cref="Outcome"/>, which is Nothing for a missing
    /// attribute.
    /// </summary>
    internal Value FindAttribute(Value target, string name)
    {
        ClassObject type = Classes.Of(target);
        if (!type.IsBuiltIn && FindMember(type, "__getattribute__") is { Ref: FunctionObject or InstanceObject })
        {
            Value asked = Call(FindSpecial(type, "__getattribute__"), target, name);
            return FindMember(type, "__getattr__") is { IsBound: true } last
                ? TryDeferred("attribute_or_ask", last, target, name)
                : asked;
        }
        Value found = target.Ref switch
        {
            ClassObject @class => FindInClass(@class, name),
            SuperObject super => FindInSuper(super, name),
            _ => FindInObject(target, type, name),
        };
        if (found.IsBound)
            return found;
        if (Outcome == NativeOutcome.Raised && !(FindMember(type, "__getattr__").IsBound && IsMissing()))
            return default;
        // A module can create attributes on first access.
        if (
            Outcome == NativeOutcome.Nothing
            && target.Ref is ModuleObject module
            && FindInModule(module, "__getattr__") is { IsBound: true } maker
        )
            return Call(maker, name);
        Value fallback = FindSpecial(type, "__getattr__");
        if (!fallback.IsBound)
            return found;
        // A property that raises AttributeError counts as missing.
        return Outcome == NativeOutcome.Deferred
            ? TryDeferred("attribute_or_ask", fallback, target, name)
            : Call(fallback, target, name);
    }

    /// <summary>Like <see cref="FindAttribute"/>, but raises AttributeError for a missing attribute.</summary>
    internal Value GetAttribute(Value target, string name)
    {
        // The module type has only special names.
        if (
            target.Ref is ModuleObject { Class.IsBuiltIn: true } module
            && name is not ['_', ..]
            && FindInModule(module, name) is { IsBound: true } member
        )
            return member;
        Value found = FindAttribute(target, name);
        return found.IsBound || Outcome != NativeOutcome.Nothing ? found : RaiseNoAttribute(target, name);
    }

    internal Value RaiseNoAttribute(Value target, string name)
    {
        ErrorText message = $"{DescribeMissing(target, name)}{Library.NoteOnAttribute(target, name)}";
        var exception = new ExceptionObject(Classes.Of(ErrorKind.AttributeError), message.ToString());
        return Raise(With(With(exception, "name", name), "obj", target));
    }

    private static ErrorText DescribeMissing(Value target, string name) =>
        target.Ref switch
        {
            ClassObject type => (ErrorText)$"type object '{type.FullName}' has no attribute '{name}'",
            ModuleObject module => (ErrorText)$"module '{module.Name}' has no attribute '{name}'",
            SuperObject => (ErrorText)$"'super' object has no attribute '{name}'",
            _ => (ErrorText)$"'{Classes.Of(target).FullName}' object has no attribute '{name}'",
        };

    /// <summary>Implements <c>object.__getattribute__</c>.</summary>
    internal Value FindInObject(Value target, ClassObject type, string name)
    {
        Value member = FindMember(type, name);
        if (member.Ref is PropertyObject { Getter.IsNone: true, Class.IsBuiltIn: true })
            return Raise(ErrorKind.AttributeError, $"property '{name}' of '{type.QualifiedName}' object has no getter");
        if (IsData(member) && (member.Ref is not InstanceObject || FindMember(member, "__get__").IsBound))
            return Bind(member, target, type);
        Value own = target.Ref switch
        {
            InstanceObject instance => instance.GetAttribute(name),
            ModuleObject module => FindInModule(module, name),
            DictObject record when type == Classes.Record => FindField(record, name, member.IsBound),
            HeapObject item => item.Attributes?.Get(name) ?? default,
            _ => default,
        };
        if (own.IsBound)
            return own;
        if (member.IsBound)
            return Bind(member, target, type);
        return name switch
        {
            "__class__" => TypeOf(target),
            "__dict__" => target.Object is { Class.Slots: null } item ? DictionaryOf(item) : default,
            "__doc__" when target.Ref is not (BoundMethod or MethodWrapper) => Value.None,
            "__weakref__" when type.Allows(name) => Value.None,
            _ => FindOptional(target, name),
        };
    }

    /// <summary>
    /// Finds an attribute implemented in Python, if the image includes it. See <see cref="OptionalAttributes"/>.
    /// </summary>
    private Value FindOptional(Value target, string name) =>
        HasOptional(name) ? Defer("optional_attribute", OptionalAttributes.GetterOf(name)!, target) : default;

    private bool HasOptional(string name) =>
        OptionalAttributes.GetterOf(name) is { } getter
        && Program.ModulesByName.TryGetValue(OptionalAttributes.Module, out int module)
        && Program.SlotOf(module, getter) >= 0;

    internal Value FindInClass(ClassObject type, string name)
    {
        Value meta = FindMember(type.Class, name);
        if (meta.IsBound && IsData(meta) && (meta.Ref is not InstanceObject || FindMember(meta, "__get__").IsBound))
            return Bind(meta, type, type.Class);
        Value member = FindMember(type, name);
        if (member.IsBound)
            return Bind(member, default, type);
        if (meta.IsBound)
            return Bind(meta, type, type.Class);
        return name switch
        {
            "__dict__" => DictionaryOf(type),
            "__class__" => type.Class,
            "__weakref__" when type.Allows(name) => Meter.TakeObject(new MemberObject(name)),
            _ => FindOptional(type, name),
        };
    }

    private Value FindInSuper(SuperObject super, string name)
    {
        Value member = FindInherited(super, name);
        // A class method's super() is bound to the class.
        return member.IsBound
            ? Bind(member, super.Self.Ref == super.Start ? default : super.Self, super.Start)
            : FindInObject(super, Classes.Super, name);
    }

    private Value FindInherited(SuperObject super, string name)
    {
        Meter.Work(super.Start.WorkToFind(name));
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
    private bool IsData(Value member) =>
        member.Ref switch
        {
            PropertyObject or TupleField => true,
            InstanceObject item => FindMember(item.Class, "__set__").IsBound
                || FindMember(item.Class, "__delete__").IsBound,
            _ => false,
        };

    /// <summary>Applies the descriptor protocol to a class member, for an instance or for the class itself.</summary>
    internal Value Bind(Value member, Value self, ClassObject type) =>
        member.Object is { Class.IsBuiltIn: false } && FindMember(member, "__get__") is { IsBound: true } get
            ? Call(get, member, self.IsBound ? self : Value.None, type)
            : BindBuiltIn(member, self, type);

    /// <summary>
    /// Like <see cref="Bind(Value, Value, ClassObject)"/>, but bypasses a user-defined <c>__get__</c>.
    /// </summary>
    internal Value BindBuiltIn(Value member, Value self, ClassObject type)
    {
        switch (member.Ref)
        {
            case NativeFunction { IsMethod: false }:
                return member;
            case FunctionObject or NativeFunction:
                return self.IsBound ? NewMethod(member, self) : member;
            case PropertyObject property:
                if (!self.IsBound)
                    return member;
                return property.Getter.IsNone
                    ? Raise(ErrorKind.AttributeError, $"property of '{type.Name}' object has no getter")
                    : Call(property.Getter, self);
            case TupleField field when self.Ref is TupleObject tuple:
                return field.Of(tuple) is { IsBound: true } found
                    ? found
                    : Raise(ErrorKind.IndexError, "tuple index out of range");
            // A slot can hold a special method, which is looked up in the class.
            case MemberObject slot
                when self.Ref is InstanceObject instance && instance.GetAttribute(slot.Name) is { IsBound: true } held:
                return held;
            case MemberObject slot when self.IsBound:
                return slot.Name == "__weakref__" ? Value.None : RaiseNoAttribute(self, slot.Name);
            case MethodWrapper wrapper:
                return wrapper.BindsClass ? NewMethod(wrapper.Function, type) : wrapper.Function;
            default:
                return member;
        }
    }

    private BoundMethod NewMethod(Value function, Value self)
    {
        Meter.Take(IteratorBytes);
        return new BoundMethod(function, self);
    }

    /// <summary>Performs <c>target.name = value</c>. A bound result means that the assignment is complete.</summary>
    internal Value SetAttribute(Value target, string name, Value value)
    {
        ClassObject type = Classes.Of(target);
        return FindOverride(type, "__setattr__").IsBound
            ? Call(FindSpecial(type, "__setattr__"), target, name, value)
            : SetInObject(target, name, value);
    }

    /// <summary>Sets a class member directly, bypassing the metaclass's descriptors.</summary>
    internal Value SetOwn(ClassObject type, string name, Value value) => Put(type, type.Class, name, value);

    /// <summary>Implements <c>object.__setattr__</c>. An unbound value deletes the attribute.</summary>
    internal Value SetInObject(Value target, string name, Value value)
    {
        ClassObject type = Classes.Of(target);
        if (name == "__class__" && !FindUserMember(type, name).IsBound)
            return ChangeClass(target, value);
        Value member = FindMember(type, name);
        if (
            member.Object is { Class.IsBuiltIn: false }
            && FindMember(member, value.IsBound ? "__set__" : "__delete__") is { IsBound: true } descriptor
        )
            return value.IsBound ? Call(descriptor, member, target, value) : Call(descriptor, member, target);
        if (member.Ref is PropertyObject property)
        {
            if (
                !value.IsBound
                && property is { Mark: HeapObject.Shared, Setter.IsNone: false }
                && target.Ref is not LibraryObject
            )
                return DeleteBuiltIn(target, name, property.Setter);
            Value way = value.IsBound ? property.Setter : property.Deleter;
            if (way.IsNone)
                return Raise(
                    ErrorKind.AttributeError,
                    property.Mark == HeapObject.Shared
                        ? (ErrorText)$"attribute '{name}' of '{type.FullName}' objects is not writable"
                        : (ErrorText)$"property '{name}' of '{type.QualifiedName}' object has no "
                            + $"{(value.IsBound ? "setter" : "deleter")}"
                );
            return value.IsBound ? Call(way, target, value) : Call(way, target);
        }
        if (member.Ref is TupleField)
            return Raise(ErrorKind.AttributeError, value.IsBound ? "can't set attribute" : "can't delete attribute");
        if (IsData(member))
            return Raise(ErrorKind.AttributeError, value.IsBound ? "__set__" : "__delete__");
        if (
            name == "__dict__"
            && target.Ref is HeapObject item and not ClassObject
            && (type.Allows(name) || item is FunctionObject or ExceptionObject)
        )
            return ReplaceAttributes(
                item,
                value.IsBound ? value
                    : item is InstanceObject ? new DictObject(Meter)
                    : Value.None
            );
        return value.IsBound ? Put(target, type, name, value) : Remove(target, name);
    }

    /// <summary>Deleting a permanent attribute of a built-in object sets it to None, where that is allowed.</summary>
    private Value DeleteBuiltIn(Value target, string name, Value setter)
    {
        switch (target.Ref, name)
        {
            case (CellObject cell, _):
                cell.Content = default;
                return Value.None;
            case (ClassObject, "__annotations__"):
                return Remove(target, name);
            case (ClassObject, _) or (_, "__type_params__") or (ExceptionObject, "args" or ['_', ..]):
                return Raise(ErrorKind.TypeError, $"{name} may not be deleted");
            default:
                return Call(setter, target, Value.None);
        }
    }

    private Value ReplaceAttributes(HeapObject item, Value value)
    {
        if (value.Ref is not DictObject attributes)
            return Raise(
                ErrorKind.TypeError,
                $"__dict__ must be set to a dictionary, not a '{Classes.Of(value).Name}'"
            );
        item.Attributes = attributes;
        if (!item.Class.IsBuiltIn)
            item.Shape = item.Class.OpenShape;
        return Value.None;
    }

    private Value ChangeClass(Value target, Value value)
    {
        if (value.Ref is not ClassObject type)
            return Raise(
                ErrorKind.TypeError,
                value.IsBound
                    ? $"__class__ must be set to a class, not '{Classes.Of(value).Name}' object"
                    : "can't delete __class__ attribute"
            );
        if (
            target.Ref is not HeapObject { Class.IsBuiltIn: false } instance
            || instance is ClassObject
            || type.IsBuiltIn
        )
            return Raise(
                ErrorKind.TypeError,
                "__class__ assignment only supported for mutable types or ModuleType subclasses"
            );
        ClassObject before = instance.Class;
        Meter.Work(WorkToCompare(type.Slots));
        if (
            type.Layout != before.Layout
            || !(type.Slots is null ? before.Slots is null : before.Slots?.SetEquals(type.Slots) == true)
        )
            return Raise(
                ErrorKind.TypeError,
                $"__class__ assignment: '{type.Name}' object layout differs from '{before.Name}'"
            );
        Meter.Work(2 * instance.Shape.Count);
        Shape shape = instance.Shape.IsOpen ? type.OpenShape : type.EmptyShape;
        if (!instance.Shape.IsOpen)
            foreach (string name in instance.Shape.Names)
                shape = shape.With(name, Meter);
        (bool, bool) role = RoleOf(target);
        instance.Shape = shape;
        // The target might be a class member that has become a descriptor, or has ceased to be one.
        if (RoleOf(target) != role || before.WorkToFind("") != type.WorkToFind(""))
            InvalidateMembers();
        return Value.None;

        (bool, bool) RoleOf(Value member) => (IsData(member), FindMember(member, "__get__").IsBound);

        [Amortized("The charge that it computes covers it.")]
        static long WorkToCompare(HashSet<string>? slots) => slots?.Sum(slot => 1L + slot.Length / 16) / 4 ?? 0;
    }

    private Value Put(Value target, ClassObject type, string name, Value value)
    {
        switch (target.Ref)
        {
            case InstanceObject instance when type.Allows(name):
                instance.SetComputedAttribute(this, name, value);
                return Value.None;
            case ClassObject { IsBuiltIn: false } @class:
                SetMember(@class, name, value);
                return Value.None;
            case ClassObject @class:
                return Raise(ErrorKind.TypeError, $"cannot set '{name}' attribute of immutable type '{@class.Name}'");
            case ModuleObject module:
                SetInModule(module, name, value);
                return Value.None;
            case DictObject record when type == Classes.Record:
                record.Set(Meter, name, value);
                return Value.None;
            case FunctionObject or ExceptionObject or MethodWrapper { Mark: not HeapObject.Shared }:
            case HeapObject when !type.IsBuiltIn && type.Allows(name):
                AttributesOf((HeapObject)target.Ref!).Set(Meter, name, value);
                return Value.None;
            default:
                return Raise(
                    ErrorKind.AttributeError,
                    FindMember(type, name).IsBound
                        ? (ErrorText)$"'{type.Name}' object attribute '{name}' is read-only"
                        : (ErrorText)$"{DescribeMissing(target, name)} and no __dict__ for setting new attributes"
                );
        }
    }

    private Value Remove(Value target, string name)
    {
        switch (target.Ref)
        {
            case InstanceObject instance when instance.RemoveAttribute(Meter, name):
                return Value.None;
            case ClassObject { IsBuiltIn: false } type when type.Attributes!.Find(name) is >= 0 and var index:
                type.Attributes.RemoveAt(Meter, index);
                type.OnMembersChanged(Meter, name, isResized: true);
                InvalidateMembers();
                return Value.None;
            case ClassObject { IsBuiltIn: true } type:
                return Raise(ErrorKind.TypeError, $"cannot set '{name}' attribute of immutable type '{type.Name}'");
            case ModuleObject module when FindInModule(module, name).IsBound:
                SetInModule(module, name, default);
                return Value.None;
            case DictObject record when record.Class == Classes.Record && record.Find(name) is >= 0 and var item:
                record.RemoveAt(Meter, item);
                return Value.None;
            case HeapObject { Attributes: { } attributes }
            and not ClassObject when attributes.Find(name) is >= 0 and var index:
                attributes.RemoveAt(Meter, index);
                return Value.None;
            case not (ClassObject or ModuleObject or FunctionObject or ExceptionObject or DictObject)
                when !Classes.Of(target).Allows(name):
                return Raise(
                    ErrorKind.AttributeError,
                    FindMember(target, name).IsBound
                        ? (ErrorText)$"'{Classes.Of(target).Name}' object attribute '{name}' is read-only"
                        : (ErrorText)$"{DescribeMissing(target, name)} and no __dict__ for setting new attributes"
                );
            default:
                return RaiseNoAttribute(target, name);
        }
    }

    private void SetMember(ClassObject type, string name, Value value)
    {
        Value before = type.Attributes!.Get(name);
        type.Attributes.Set(Meter, name, value);
        if (name == "__module__")
            type.Module = value.String ?? "";
        type.OnMembersChanged(Meter, name, isResized: !before.IsBound);
        if (!before.IsBound || InvalidatesCaches(before) || InvalidatesCaches(value))
            InvalidateMembers();
    }

    /// <summary>
    /// Returns <c>__dict__</c>. From then on, an instance stores its attributes in the dict that the program holds.
    /// </summary>
    private Value DictionaryOf(HeapObject item)
    {
        switch (item)
        {
            case InstanceObject { Class.IsBuiltIn: false } instance:
                return instance.ToDictionaryWithoutSlots(Meter);
            case ClassObject { IsBuiltIn: false } type:
                return Copy(type.Attributes!);
            case ClassObject type:
                return CopyMembers(type);
            case ModuleObject module:
                if (module.Number == ModuleObject.Dynamic)
                    return AttributesOf(module);
                FindOptional(module, "__dict__");
                return Outcome == NativeOutcome.Deferred ? default(Value) : GlobalsOf(module);
            case FunctionObject or ExceptionObject:
            case { Class.IsBuiltIn: false }:
                return AttributesOf(item);
            default:
                return default;
        }
    }

    [Bounded("The library declares the members of a built-in type, and the dict charges for itself.")]
    private DictObject CopyMembers(ClassObject type)
    {
        var members = new DictObject(Meter);
        foreach (
            (string name, Value member) in Library.Members.GetValueOrDefault(type) ?? new Dictionary<string, Value>()
        )
            members.Set(Meter, name, member);
        return members;
    }

    internal DictObject AttributesOf(HeapObject item)
    {
        if (item.Attributes is { } known)
            return known;
        item.Attributes = new DictObject(Meter);
        // Instance attributes can hide methods from now on.
        if (!item.Class.IsBuiltIn)
            item.Shape = item.Class.OpenShape;
        return item.Attributes;
    }

    /// <summary>
    /// Finds a field of a host's record. JSON's <c>postalCode</c> is also the attribute <c>postal_code</c>.
    /// </summary>
    [Bounded("Only a short name is converted.")]
    private Value FindField(DictObject record, string name, bool isMember)
    {
        const int MaxConvertedLength = 64;
        Value field = record.Get(name);
        if (field.IsBound || isMember || name.Length > MaxConvertedLength || name.IndexOf('_') <= 0)
            return field;
        Meter.Work(10);
        string[] words = name.Split('_', StringSplitOptions.RemoveEmptyEntries);
        return record.Get(
            words[0] + string.Concat(words.Skip(1).Select(word => char.ToUpperInvariant(word[0]) + word[1..]))
        );
    }
}
