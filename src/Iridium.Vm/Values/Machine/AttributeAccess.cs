namespace Iridium.Vm.Values;

/// <summary>
/// Gets, sets and deletes attributes by Python's rules, including descriptors and <c>__getattr__</c>.
/// </summary>
internal sealed unsafe class AttributeAccess(ValueMachine machine)
{
    private Meter Meter => machine.Meter;

    private Heap Heap => machine.Heap;

    private ProgramCode Program => machine.Program;

    /// <summary>
    /// Evaluates <c>value.name</c>. If the result is unbound, see <see cref="Continuation.Outcome"/>, which is Nothing
    /// for a missing attribute.
    /// </summary>
    public Value FindAttribute(Value target, string name)
    {
        ClassObject type = Classes.Of(target);
        bool interceptsAll =
            type.Has(ClassTraits.GetAttribute)
            && machine.Members.FindMember(type, "__getattribute__") is { Ref: FunctionObject or InstanceObject };
        if (interceptsAll)
        {
            Value asked = machine.Call(machine.Members.FindSpecial(type, "__getattribute__"), target, name);
            return machine.Members.FindMember(type, "__getattr__") is { IsBound: true } last
                ? machine.TryDeferred("attribute_or_ask", last, target, name)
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
        if (
            machine.Outcome == NativeOutcome.Raised
            && !(machine.Members.FindMember(type, "__getattr__").IsBound && machine.Continuation.IsMissing())
        )
            return default;
        // A module can create attributes on first access.
        if (machine.Outcome == NativeOutcome.Nothing && target.Ref is ModuleObject module)
        {
            Value maker = machine.Modules.GetVariable(module, "__getattr__");
            if (maker.IsBound)
                return machine.Call(maker, name);
        }
        // Asking a method's __getattr__ would raise an exception for each attribute that its function lacks.
        if (
            machine.Outcome == NativeOutcome.Nothing
            && target.Ref is BoundMethod { Function.Ref: FunctionObject } method
        )
            return FindAttribute(method.Function, name);
        Value fallback = machine.Members.FindSpecial(type, "__getattr__");
        if (!fallback.IsBound)
            return found;
        // A property that raises AttributeError counts as missing.
        return machine.Outcome == NativeOutcome.Deferred
            ? machine.TryDeferred("attribute_or_ask", fallback, target, name)
            : machine.Call(fallback, target, name);
    }

    /// <summary>
    /// The fast path of <c>getattr</c> and <c>hasattr</c>, for an instance or for built-in data without attributes.
    /// </summary>
    /// <param name="ifMethod">The result for a method. If it is unbound, the method is bound to the target.</param>
    /// <returns>An unbound value if getting the attribute needs a call or the general lookup.</returns>
    public Value FindPlain(Value target, string name, Value ifMissing, Value ifMethod)
    {
        ClassObject type = Classes.Of(target);
        var instance = target.Ref as InstanceObject;
        bool isData = target.Object is null || type == Classes.Dict || type == Classes.List || type == Classes.Tuple;
        if (instance is null ? !isData : type.Has(ClassTraits.GetAttribute))
            return default;
        Value member = machine.Members.FindMember(type, name);
        if (member.IsBound && machine.Members.IsData(member))
            return default;
        if (instance?.GetAttribute(name) is { IsBound: true } own)
            return own;
        if (member.Ref is FunctionObject or NativeFunction { IsMethod: true })
            return !ifMethod.IsBound && Meter.TryTakeFreely(ValueMachine.IteratorBytes)
                ? new BoundMethod(member, target)
                : ifMethod;
        if (member.IsBound)
            return member.Object is null ? member : default;
        bool maySupply =
            name is "__class__" or "__dict__" or "__doc__" or "__weakref__"
            || OptionalAttributes.GetterOf(name) is not null
            || instance is not null && machine.Members.FindMember(type, "__getattr__").IsBound;
        return maySupply ? default : ifMissing;
    }

    /// <summary>Like <see cref="FindAttribute"/>, but raises AttributeError for a missing attribute.</summary>
    public Value GetAttribute(Value target, string name)
    {
        // The module type has only special names.
        if (target.Ref is ModuleObject { Class.IsBuiltIn: true } module && name is not ['_', ..])
        {
            Value member = machine.Modules.GetVariable(module, name);
            if (member.IsBound)
                return member;
        }
        Value found = FindAttribute(target, name);
        return found.IsBound || machine.Outcome != NativeOutcome.Nothing
            ? found
            : RaiseNoAttribute(target.Ref is BoundMethod method ? method.Function : target, name);
    }

    [Bounded("The message quotes a class and a truncated name.")]
    public Value RaiseNoAttribute(Value target, string name)
    {
        string message = DescribeMissing(target, name) + machine.Library.NoteOnAttribute(target, name);
        var exception = new ExceptionObject(Classes.Of(ErrorKind.AttributeError), message);
        Meter.Take(HashTable.EmptyBytes + 2 * HashTable.EntryBytes);
        exception.Details = new DictObject(Heap.Seed);
        exception.Details.AddKeyword("name", name, room: 2);
        exception.Details.AddKeyword("obj", target, room: 1);
        return machine.Raise(exception);
    }

    /// <remarks>Programs often catch this error, so its message is made in one piece.</remarks>
    [Bounded("It quotes a class or a module, and a truncated name.")]
    private static string DescribeMissing(Value target, string name)
    {
        string shown = ((ErrorText)$"{name}").ToString();
        return target.Ref switch
        {
            ClassObject type => $"type object '{type.FullName}' has no attribute '{shown}'",
            ModuleObject module => $"module '{module.Name}' has no attribute '{shown}'",
            SuperObject => $"'super' object has no attribute '{shown}'",
            _ => string.Concat(["'", target.TypeName, "' object has no attribute '", shown, "'"]),
        };
    }

    /// <summary>Implements <c>object.__getattribute__</c>.</summary>
    public Value FindInObject(Value target, ClassObject type, string name)
    {
        Value member = machine.Members.FindMember(type, name);
        if (member.Ref is PropertyObject { Getter.IsNone: true, Class.IsBuiltIn: true })
            return machine.Raise(
                ErrorKind.AttributeError,
                $"property '{name}' of '{type.QualifiedName}' object has no getter"
            );
        bool takesPrecedence =
            machine.Members.IsData(member)
            && (member.Ref is not InstanceObject || machine.Members.FindMember(member, "__get__").IsBound);
        if (takesPrecedence)
            return Bind(member, target, type);
        Value own = target.Ref switch
        {
            InstanceObject instance => instance.GetAttribute(name),
            ModuleObject module => machine.Modules.GetVariable(module, name),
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
            "__class__" => machine.Introspection.TypeOf(target),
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
        HasOptional(name) ? machine.Defer("optional_attribute", OptionalAttributes.GetterOf(name)!, target) : default;

    public bool HasOptional(string name) =>
        OptionalAttributes.GetterOf(name) is { } getter
        && Program.ModulesByName.TryGetValue(OptionalAttributes.Module, out int module)
        && Program.SlotOf(module, getter) >= 0;

    public Value FindInClass(ClassObject type, string name)
    {
        Value meta = machine.Members.FindMember(type.Class, name);
        bool isData = meta.IsBound && machine.Members.IsData(meta);
        if (isData && (meta.Ref is not InstanceObject || machine.Members.FindMember(meta, "__get__").IsBound))
            return Bind(meta, type, type.Class);
        // In CPython it is a data descriptor of the metaclass, so a class's own member applies only to its instances.
        if (name == "__class__" && !meta.IsBound)
            return type.Class;
        Value member = machine.Members.FindMember(type, name);
        if (member.IsBound)
            return Bind(member, default, type);
        if (meta.IsBound)
            return Bind(meta, type, type.Class);
        return name switch
        {
            "__dict__" => DictionaryOf(type),
            "__weakref__" when type.Allows(name) => Meter.TakeObject(new MemberObject(name)),
            _ => FindOptional(type, name),
        };
    }

    private Value FindInSuper(SuperObject super, string name)
    {
        Value member = machine.Members.FindInherited(super, name);
        // A class method's super() is bound to the class.
        return member.IsBound
            ? Bind(member, super.Self.Ref == super.Start ? default : super.Self, super.Start)
            : FindInObject(super, Classes.Super, name);
    }

    /// <summary>Applies the descriptor protocol to a class member, for an instance or for the class itself.</summary>
    public Value Bind(Value member, Value self, ClassObject type) =>
        member.Object is { Class.IsBuiltIn: false }
        && machine.Members.FindMember(member, "__get__") is { IsBound: true } get
            ? machine.Call(get, member, self.IsBound ? self : Value.None, type)
            : BindBuiltIn(member, self, type);

    /// <summary>
    /// Like <see cref="Bind(Value, Value, ClassObject)"/>, but bypasses a user-defined <c>__get__</c>.
    /// </summary>
    public Value BindBuiltIn(Value member, Value self, ClassObject type)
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
                    ? machine.Raise(ErrorKind.AttributeError, $"property of '{type.Name}' object has no getter")
                    : machine.Call(property.Getter, self);
            case TupleField field when self.Ref is TupleObject tuple:
                return field.Of(tuple) is { IsBound: true } found
                    ? found
                    : machine.Raise(ErrorKind.IndexError, "tuple index out of range");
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
        Meter.Take(ValueMachine.IteratorBytes);
        return new BoundMethod(function, self);
    }

    /// <summary>Performs <c>target.name = value</c>. A bound result means that the assignment is complete.</summary>
    public Value SetAttribute(Value target, string name, Value value)
    {
        ClassObject type = Classes.Of(target);
        return machine.Members.FindOverride(type, "__setattr__").IsBound
            ? machine.Call(machine.Members.FindSpecial(type, "__setattr__"), target, name, value)
            : SetInObject(target, name, value);
    }

    /// <summary>Sets a class member directly, bypassing the metaclass's descriptors.</summary>
    public Value SetOwn(ClassObject type, string name, Value value) => Put(type, type.Class, name, value);

    /// <summary>Implements <c>object.__setattr__</c>. An unbound value deletes the attribute.</summary>
    public Value SetInObject(Value target, string name, Value value)
    {
        ClassObject type = Classes.Of(target);
        if (name == "__class__" && !machine.Members.FindUserMember(type, name).IsBound)
            return ChangeClass(target, value);
        Value member = machine.Members.FindMember(type, name);
        Value descriptor = member.Object is { Class.IsBuiltIn: false }
            ? machine.Members.FindMember(member, value.IsBound ? "__set__" : "__delete__")
            : default;
        if (descriptor.IsBound)
            return value.IsBound
                ? machine.Call(descriptor, member, target, value)
                : machine.Call(descriptor, member, target);
        if (member.Ref is PropertyObject property)
        {
            bool hasBuiltInSetter = property is { Mark: HeapObject.Shared, Setter.IsNone: false };
            if (!value.IsBound && hasBuiltInSetter && target.Ref is not LibraryObject)
                return DeleteBuiltIn(target, name, property.Setter);
            Value way = value.IsBound ? property.Setter : property.Deleter;
            if (way.IsNone)
                return machine.Raise(
                    ErrorKind.AttributeError,
                    property.Mark == HeapObject.Shared
                        ? (ErrorText)$"attribute '{name}' of '{type.FullName}' objects is not writable"
                        : (ErrorText)$"property '{name}' of '{type.QualifiedName}' object has no "
                            + $"{(value.IsBound ? "setter" : "deleter")}"
                );
            return value.IsBound ? machine.Call(way, target, value) : machine.Call(way, target);
        }
        if (member.Ref is TupleField)
            return machine.Raise(
                ErrorKind.AttributeError,
                value.IsBound ? "can't set attribute" : "can't delete attribute"
            );
        if (machine.Members.IsData(member))
            return machine.Raise(ErrorKind.AttributeError, value.IsBound ? "__set__" : "__delete__");
        if (name == "__dict__" && target.Ref is HeapObject item and not ClassObject)
        {
            bool hasDictionary = type.Allows(name) || item is FunctionObject or ExceptionObject;
            if (hasDictionary)
                return ReplaceAttributes(
                    item,
                    value.IsBound ? value
                        : item is InstanceObject ? new DictObject(Heap)
                        : Value.None
                );
        }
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
                return machine.Raise(ErrorKind.TypeError, $"{name} may not be deleted");
            default:
                return machine.Call(setter, target, Value.None);
        }
    }

    private Value ReplaceAttributes(HeapObject item, Value value)
    {
        if (value.Ref is not DictObject attributes)
            return machine.Raise(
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
            return machine.Raise(
                ErrorKind.TypeError,
                value.IsBound
                    ? $"__class__ must be set to a class, not '{Classes.Of(value).Name}' object"
                    : "can't delete __class__ attribute"
            );
        if (target.Ref is not (HeapObject { Class.IsBuiltIn: false } instance and not ClassObject) || type.IsBuiltIn)
            return machine.Raise(
                ErrorKind.TypeError,
                "__class__ assignment only supported for mutable types or ModuleType subclasses"
            );
        ClassObject before = instance.Class;
        Meter.Work(WorkToCompare(type.Slots));
        bool hasOtherLayout =
            type.Layout != before.Layout
            || !(type.Slots is null ? before.Slots is null : before.Slots?.SetEquals(type.Slots) == true);
        if (hasOtherLayout)
            return machine.Raise(
                ErrorKind.TypeError,
                $"__class__ assignment: '{type.Name}' object layout differs from '{before.Name}'"
            );
        Meter.Work(2 * instance.Shape.Count);
        Shape shape = instance.Shape.IsOpen ? type.OpenShape : type.EmptyShape;
        if (!instance.Shape.IsOpen)
            foreach (string name in instance.Shape.Names)
                shape = shape.With(name, Heap);
        (bool, bool) role = RoleOf(target);
        instance.Shape = shape;
        // The target might be a class member that has become a descriptor, or has ceased to be one.
        if (RoleOf(target) != role)
            machine.CacheFiller.InvalidateMembers();
        return Value.None;

        (bool, bool) RoleOf(Value member) =>
            (machine.Members.IsData(member), machine.Members.FindMember(member, "__get__").IsBound);

        static long WorkToCompare(HashSet<string>? slots) => slots?.Sum(slot => 1L + slot.Length / 16) / 4 ?? 0;
    }

    private Value Put(Value target, ClassObject type, string name, Value value)
    {
        switch (target.Ref)
        {
            case InstanceObject instance when type.Allows(name):
                instance.SetComputedAttribute(machine, name, value);
                return Value.None;
            case ClassObject { IsBuiltIn: false } @class:
                SetMember(@class, name, value);
                return Value.None;
            case ClassObject @class:
                return machine.Raise(
                    ErrorKind.TypeError,
                    $"cannot set '{name}' attribute of immutable type '{@class.Name}'"
                );
            case ModuleObject module:
                machine.Modules.SetVariable(module, name, value);
                return Value.None;
            case DictObject record when type == Classes.Record:
                record.Set(Heap, KeyOf(record, name), value);
                return Value.None;
            case FunctionObject or ExceptionObject or MethodWrapper { Mark: not HeapObject.Shared }:
            case HeapObject when !type.IsBuiltIn && type.Allows(name):
                AttributesOf((HeapObject)target.Ref!).Set(Heap, name, value);
                return Value.None;
            default:
                return machine.Raise(
                    ErrorKind.AttributeError,
                    machine.Members.FindMember(type, name).IsBound
                        ? (ErrorText)$"'{type.Name}' object attribute '{name}' is read-only"
                        : (ErrorText)$"{DescribeMissing(target, name)} and no __dict__ for setting new attributes"
                );
        }
    }

    private Value Remove(Value target, string name)
    {
        switch (target.Ref)
        {
            case InstanceObject instance when instance.RemoveAttribute(Heap, name):
                return Value.None;
            case ClassObject { IsBuiltIn: false } type when type.Attributes!.Find(name) is >= 0 and var index:
                type.Attributes.RemoveAt(Meter, index);
                type.OnMembersChanged(Meter, name);
                machine.CacheFiller.InvalidateMembers();
                return Value.None;
            case ClassObject { IsBuiltIn: true } type:
                return machine.Raise(
                    ErrorKind.TypeError,
                    $"cannot set '{name}' attribute of immutable type '{type.Name}'"
                );
            case ModuleObject module when machine.Modules.GetVariable(module, name).IsBound:
                machine.Modules.SetVariable(module, name, default);
                return Value.None;
            case DictObject record
                when record.Class == Classes.Record && record.Find(KeyOf(record, name)) is >= 0 and var item:
                record.RemoveAt(Meter, item);
                return Value.None;
            case HeapObject { Attributes: { } attributes }
            and not ClassObject when attributes.Find(name) is >= 0 and var index:
                attributes.RemoveAt(Meter, index);
                return Value.None;
            case not (ClassObject or ModuleObject or FunctionObject or ExceptionObject or DictObject)
                when !Classes.Of(target).Allows(name):
                return machine.Raise(
                    ErrorKind.AttributeError,
                    machine.Members.FindMember(target, name).IsBound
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
        type.Attributes.Set(Heap, name, value);
        if (name == "__module__")
            type.Module = value.String ?? "";
        type.OnMembersChanged(Meter, name);
        bool affectsCaches =
            !before.IsBound
            || InlineCacheFiller.InvalidatesCaches(before)
            || InlineCacheFiller.InvalidatesCaches(value);
        if (affectsCaches)
            machine.CacheFiller.InvalidateMembers();
    }

    /// <summary>
    /// Returns <c>__dict__</c>. From then on, an instance stores its attributes in the dict that the program holds.
    /// </summary>
    private Value DictionaryOf(HeapObject item)
    {
        switch (item)
        {
            case InstanceObject { Class.IsBuiltIn: false } instance:
                Meter.Loop(instance.Class.Mro.Length);
                return instance.ToDictionaryWithoutSlots(Heap);
            case ClassObject { IsBuiltIn: false } type:
                return machine.Modules.Copy(type.Attributes!);
            case ClassObject type:
                return CopyMembers(type);
            case ModuleObject module:
                if (module.Number == ModuleObject.Dynamic)
                    return AttributesOf(module);
                FindOptional(module, "__dict__");
                return machine.Outcome == NativeOutcome.Deferred ? default(Value) : machine.Modules.GlobalsOf(module);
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
        var members = new DictObject(Heap);
        foreach (
            (string name, Value member) in machine.Library.Members.GetValueOrDefault(type)
                ?? new Dictionary<string, Value>()
        )
            members.Set(Heap, name, member);
        return members;
    }

    public DictObject AttributesOf(HeapObject item)
    {
        if (item.Attributes is { } known)
            return known;
        item.Attributes = new DictObject(Heap);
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
        // Converting a name has a flat price, so its length must be bounded.
        const int MaxConvertedLength = 64;
        Value field = record.Get(name);
        if (!field.IsBound && !isMember && machine.Library.FindRenamedField(machine, record, name) is { } key)
            return record.Get(key);
        if (field.IsBound || isMember)
            return field;
        bool isSnakeCase = name.Length <= MaxConvertedLength && name.IndexOf('_') > 0;
        if (!isSnakeCase)
            return field;
        Meter.Work(10);
        string[] words = name.Split('_', StringSplitOptions.RemoveEmptyEntries);
        IEnumerable<string> rest = words.Skip(1).Select(word => char.ToUpperInvariant(word[0]) + word[1..]);
        return record.Get(KeyOf(record, words[0] + string.Concat(rest)));
    }

    /// <summary>A record that had a field under two of its names could not be passed back to the host.</summary>
    private string KeyOf(DictObject record, string name) =>
        machine.Library.FindRenamedField(machine, record, name) ?? name;

    public Value DeleteAttribute(Value target, string name) =>
        machine.Members.FindOverride(Classes.Of(target), "__delattr__").IsBound
            ? machine.Call(machine.Members.FindMember(target, "__delattr__"), target, name)
            : SetInObject(target, name, default);
}
