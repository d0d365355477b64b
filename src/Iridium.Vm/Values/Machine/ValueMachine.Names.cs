using Iridium.Vm.Isa;

namespace Iridium.Vm.Values;

/// <remarks>Instructions that access variables and attributes by name.</remarks>
public sealed unsafe partial class ValueMachine
{
    private bool GetGlobal(Op* op)
    {
        Value value = Globals[op->D].IsBound ? Globals[op->D] : BuiltIns[op->D];
        if (!value.IsBound)
            return ThrowUndefined(Program.Globals[op->D].Name);
        Register(op->A) = value;
        return true;
    }

    private bool ThrowUndefined([Bounded("It is an identifier.")] string name) =>
        Exceptions.Throw(
            With(new ExceptionObject(Classes.Of(ErrorKind.NameError), $"name '{name}' is not defined"), "name", name)
        );

    /// <summary>Attaches a detail field to an exception for its handler.</summary>
    internal ExceptionObject With(ExceptionObject exception, string name, Value detail)
    {
        (exception.Details ??= new DictObject(Meter)).Set(Meter, name, detail);
        return exception;
    }

    private bool ThrowUnbound(Op* op) =>
        Throw(
            ErrorKind.UnboundLocalError,
            $"cannot access local variable '{NameOf(op)}' where it is not associated with a value"
        );

    private bool UseCell(Op* op)
    {
        if (op->Plain == Opcode.Cell)
        {
            Meter.Take(IteratorBytes);
            Register(op->A) = new CellObject(Register(op->A));
            return true;
        }
        if (Register(op->Plain == Opcode.Getcell ? op->B : op->A).Ref is not CellObject cell)
            return Throw(ErrorKind.SystemError, "the register does not hold a cell");
        switch (op->Plain)
        {
            case Opcode.Setcell:
                cell.Content = Register(op->B);
                return true;
            case Opcode.Getcell when cell.Content.IsBound:
                Register(op->A) = cell.Content;
                return true;
            case Opcode.Delcell when cell.Content.IsBound:
                cell.Content = default;
                return true;
        }
        return op->Plain == Opcode.Delcell || op->C == 1
            ? ThrowUnbound(op)
            : Throw(
                ErrorKind.NameError,
                $"cannot access free variable '{NameOf(op)}' where it is not associated with a value in enclosing scope"
            );
    }

    /// <summary>GETNAME, SETNAME and DELNAME in a class body, whose namespace is in register 0.</summary>
    private bool UseNamespace(Op* op)
    {
        string name = NameOf(op);
        Value space = Register(0);
        if (space.Ref is not DictObject names)
            return Throw(ErrorKind.TypeError, $"__prepare__() must return a dict here, not {Classes.Of(space).Name}");
        switch (op->Plain)
        {
            case Opcode.Setname when names.Class.IsBuiltIn:
                if (names.End == 0)
                    names.Reserve(Meter, Function.NameAssignments);
                names.Set(Meter, name, Register(op->A));
                return true;
            case Opcode.Setname:
                // A metaclass's __prepare__ can return a dict that intercepts assignments.
                return Invoke(
                    ReturnKind.Discard,
                    Members.FindMember(space, "__setitem__"),
                    [space, name, Register(op->A)]
                );
            case Opcode.Delname:
                if (names.Find(name) is not (>= 0 and var index))
                    return ThrowUndefined(name);
                names.RemoveAt(Meter, index);
                return true;
        }
        Value value = names.Get(name);
        if (!value.IsBound && op->B != Op.NoRegister)
            value = Register(op->B).Ref is CellObject cell ? cell.Content : default;
        if (!value.IsBound)
            value = FindGlobal(name);
        if (
            Members.FindUserMember(names.Class, "__getitem__").IsBound
            || Members.FindUserMember(names.Class, "__missing__").IsBound
        )
            return Invoke(
                ReturnKind.Store,
                Prelude.Get("name_in_class"),
                value.IsBound ? [space, name, value] : [space, name]
            );
        if (!value.IsBound)
            return ThrowUndefined(name);
        Register(op->A) = value;
        return true;
    }

    /// <summary>Looks up a name that a class body does not bind.</summary>
    private Value FindGlobal(string name)
    {
        if (Function.Code.FindsGlobalsByName)
            return Namespaces.FindGlobal(this, Introspection.NamespaceOf(Depth), name);
        if (Program.SlotOf(Function.Code.Module, name) is >= 0 and var slot && Globals[slot].IsBound)
            return GrowingString.Finish(ref Globals[slot], Meter);
        if (Modules.All[Function.Code.Module]?.Attributes?.Get(name) is { IsBound: true } added)
            return added;
        return Intrinsics.IsHidden(name) ? default : Library.BuiltIns.GetValueOrDefault(name);
    }

    private bool GetAttribute(Op* op)
    {
        Value target = Register(op->B);
        InlineCache cache = CacheFiller.CacheFor(op, target);
        if (
            cache.Place == MemberPlace.Property
            && ((PropertyObject)cache.Member.Ref!).Getter is { Ref: FunctionObject or NativeFunction } getter
        )
            return Invoke(ReturnKind.Store, getter, [target]);
        Value found = target.Object is { } item ? cache.Read(this, item) : default;
        return Complete(ReturnKind.Store, found.IsBound ? found : Attributes.GetAttribute(target, NameOf(op)));
    }

    private bool SetAttribute(Op* op)
    {
        Value target = Register(op->A);
        string name = NameOf(op);
        if (target.Ref is InstanceObject instance)
        {
            InlineCache? cache = CacheFiller.CacheAssignment(op, instance.Shape, name);
            if (cache is not null && cache.Slot < instance.Capacity)
            {
                instance.SlotAt(cache.Slot) = Register(op->B);
                instance.Shape = cache.After!;
                return Complete(ReturnKind.Discard, Value.None);
            }
        }
        // For the lookups in the class, which no instruction's cache saves.
        Meter.Work(2);
        return Complete(ReturnKind.Discard, Attributes.SetAttribute(target, name, Register(op->B)));
    }

    /// <summary>
    /// METHOD and SPECIAL: loads a function and its receiver for the following call without allocating a bound method.
    /// </summary>
    private bool FindMethod(Op* op)
    {
        Value target = Register(op->B);
        Span<Value> callee = Registers(op->A, 2);
        if (CacheFiller.CacheFor(op, target).TryLoadCallee(this, target, ref callee[0]))
            return true;
        string name = NameOf(op);
        ClassObject type = Classes.Of(target);
        bool isSpecial = op->Plain == Opcode.Special;
        if (target.Ref is SuperObject super && !isSpecial && super.Self.Ref != super.Start)
        {
            Value inherited = Members.FindInherited(super, name);
            if (inherited.Ref is FunctionObject or NativeFunction { IsMethod: true })
            {
                callee[0] = inherited;
                callee[1] = super.Self;
                return true;
            }
        }
        Value member =
            !isSpecial && target.Ref is ClassObject or ModuleObject or SuperObject
                ? default
                : Members.FindMember(type, name);
        if (isSpecial && !member.IsBound)
            return ThrowMissingSpecial(type, name);
        bool isPlainMethod = isSpecial
            ? member.Ref is FunctionObject or NativeFunction
            : member.Ref is FunctionObject or NativeFunction { IsMethod: true }
                && !HasOwn(target, name)
                && !Members.IsInterceptedByClass(type, Members.FindMember(type, name));
        if (isPlainMethod)
        {
            callee[0] = member;
            callee[1] = target;
            return true;
        }
        callee[1] = default;
        return Complete(
            ReturnKind.Store,
            isSpecial ? Attributes.Bind(member, target, type) : Attributes.GetAttribute(target, name)
        );
    }

    private bool ThrowMissingSpecial(ClassObject type, [Bounded("It is an identifier.")] string name) =>
        Throw(
            ErrorKind.TypeError,
            name switch
            {
                "__exit__" =>
                    $"'{type.Name}' object does not support the context manager protocol (missed __exit__ method)",
                "__enter__" => $"'{type.Name}' object does not support the context manager protocol",
                "__aexit__" =>
                    $"'{type.Name}' object does not support the asynchronous context manager protocol (missed "
                        + $"__aexit__ method)",
                "__anext__" =>
                    $"'async for' received an object from __aiter__ that does not implement __anext__: {type.Name}",
                "__aenter__" => $"'{type.Name}' object does not support the asynchronous context manager protocol",
                "__aiter__" => $"'async for' requires an object with __aiter__ method, got {type.Name}",
                _ => $"'{type.Name}' object has no {name}",
            }
        );

    private static bool HasOwn(Value target, string name) =>
        target.Ref switch
        {
            InstanceObject instance => instance.GetAttribute(name).IsBound,
            HeapObject item => item.Attributes?.Contains(name) == true,
            _ => false,
        };

    /// <summary>PRELUDE. What a name refers to never changes.</summary>
    private bool LoadPrelude(Op* op)
    {
        string name = NameOf(op);
        Value member = Prelude.Has(name) ? Prelude.Get(name) : BuiltIn(name);
        if (FastPaths.CacheOf(this, op->E) == InlineCache.Empty)
            CacheFiller.NewCache(op, null).Member = member;
        Register(op->A) = member;
        return true;
    }
}
