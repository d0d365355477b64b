using Iridium.Vm.Isa;

namespace Iridium.Vm.Values;

/// <summary>Instructions that access variables and attributes by name.</summary>
internal static unsafe class NameAccess
{
    public static bool GetGlobal(ValueMachine machine, Op* op)
    {
        Value value = machine.Globals[op->D].IsBound ? machine.Globals[op->D] : machine.BuiltIns[op->D];
        if (!value.IsBound)
            return ThrowUndefined(machine, machine.Program.Globals[op->D].Name);
        machine.Register(op->A) = value;
        return true;
    }

    public static bool ThrowUndefined(ValueMachine machine, [Bounded("It is an identifier.")] string name) =>
        machine.ThrowForName(ErrorKind.NameError, $"name '{name}' is not defined", name);

    public static bool ThrowUnbound(ValueMachine machine, Op* op) =>
        machine.Throw(
            ErrorKind.UnboundLocalError,
            $"cannot access local variable '{machine.NameOf(op)}' where it is not associated with a value"
        );

    public static bool UseCell(ValueMachine machine, Op* op)
    {
        if (op->Plain == Opcode.Cell)
        {
            machine.Meter.Take(ValueMachine.IteratorBytes);
            machine.Register(op->A) = new CellObject(machine.Register(op->A));
            return true;
        }
        if (machine.Register(op->Plain == Opcode.Getcell ? op->B : op->A).Ref is not CellObject cell)
            return machine.Throw(ErrorKind.SystemError, "the register does not hold a cell");
        switch (op->Plain)
        {
            case Opcode.Setcell:
                cell.Content = machine.Register(op->B);
                return true;
            case Opcode.Getcell when cell.Content.IsBound:
                machine.Register(op->A) = cell.Content;
                return true;
            case Opcode.Delcell when cell.Content.IsBound:
                cell.Content = default;
                return true;
        }
        return op->Plain == Opcode.Delcell || op->C == 1
            ? ThrowUnbound(machine, op)
            : machine.Throw(
                ErrorKind.NameError,
                $"cannot access free variable '{machine.NameOf(op)}' where it is not associated with a value "
                    + $"in enclosing scope"
            );
    }

    /// <summary>GETNAME, SETNAME and DELNAME in a class body, whose namespace is in register 0.</summary>
    public static bool UseNamespace(ValueMachine machine, Op* op)
    {
        string name = machine.NameOf(op);
        Value space = machine.Register(0);
        if (space.Ref is not DictObject names)
            return machine.Throw(
                ErrorKind.TypeError,
                $"__prepare__() must return a dict here, not {Classes.Of(space).Name}"
            );
        switch (op->Plain)
        {
            case Opcode.Setname when names.Class.IsBuiltIn:
                if (names.End == 0)
                    names.Reserve(machine.Meter, machine.Function.NameAssignments);
                names.Set(machine.Heap, name, machine.Register(op->A));
                return true;
            case Opcode.Setname:
                // A metaclass's __prepare__ can return a dict that intercepts assignments.
                return Calls.Invoke(
                    machine,
                    ReturnKind.Discard,
                    machine.Members.FindMember(space, "__setitem__"),
                    [space, name, machine.Register(op->A)]
                );
            case Opcode.Delname:
                if (names.Find(name) is not (>= 0 and var index))
                    return ThrowUndefined(machine, name);
                names.RemoveAt(machine.Meter, index);
                return true;
        }
        Value value = names.Get(name);
        if (!value.IsBound && op->B != Op.NoRegister)
            value = machine.Register(op->B).Ref is CellObject cell ? cell.Content : default;
        if (!value.IsBound)
            value = FindGlobal(machine, name);
        bool interceptsLookups =
            machine.Members.FindUserMember(names.Class, "__getitem__").IsBound
            || machine.Members.FindUserMember(names.Class, "__missing__").IsBound;
        if (interceptsLookups)
            return machine.CallPrelude(
                ReturnKind.Store,
                "name_in_class",
                value.IsBound ? [space, name, value] : [space, name]
            );
        if (!value.IsBound)
            return ThrowUndefined(machine, name);
        machine.Register(op->A) = value;
        return true;
    }

    /// <summary>Looks up a name that a class body does not bind.</summary>
    private static Value FindGlobal(ValueMachine machine, string name)
    {
        if (machine.Function.Code.FindsGlobalsByName)
            return Namespaces.FindGlobal(machine, machine.Introspection.NamespaceOf(machine.Stack.Depth), name);
        if (
            machine.Program.SlotOf(machine.Function.Code.Module, name) is >= 0 and var slot
            && machine.Globals[slot].IsBound
        )
            return GrowingString.Finish(ref machine.Globals[slot], machine.Meter);
        if (machine.Modules.All[machine.Function.Code.Module]?.Attributes?.Get(name) is { IsBound: true } added)
            return added;
        return Intrinsics.IsHidden(name) ? default : machine.Library.BuiltIns.GetValueOrDefault(name);
    }

    public static bool GetAttribute(ValueMachine machine, Op* op)
    {
        Value target = machine.Register(op->B);
        InlineCache cache = machine.CacheFiller.CacheFor(op, target);
        if (
            cache.Place == MemberPlace.Property
            && ((PropertyObject)cache.Member.Ref!).Getter is { Ref: FunctionObject or NativeFunction } getter
        )
            return Calls.Invoke(machine, ReturnKind.Store, getter, [target]);
        Value found = target.Object is { } item ? cache.Read(machine, item) : default;
        if (!found.IsBound && cache.Place == MemberPlace.Fallback)
            return Calls.Invoke(machine, ReturnKind.Store, cache.Member, [target, machine.NameOf(op)]);
        return Results.Complete(
            machine,
            ReturnKind.Store,
            found.IsBound ? found : machine.Attributes.GetAttribute(target, machine.NameOf(op))
        );
    }

    public static bool SetAttribute(ValueMachine machine, Op* op)
    {
        Value target = machine.Register(op->A);
        string name = machine.NameOf(op);
        if (target.Ref is InstanceObject instance)
        {
            InlineCache? cache = machine.CacheFiller.CacheAssignment(op, instance.Shape, name);
            if (cache is not null && cache.Slot < instance.Capacity)
            {
                instance.SlotAt(cache.Slot) = machine.Register(op->B);
                instance.Shape = cache.After!;
                return Results.Complete(machine, ReturnKind.Discard, Value.None);
            }
        }
        // For the lookups in the class, which no instruction's cache saves.
        machine.Meter.Work(2);
        return Results.Complete(
            machine,
            ReturnKind.Discard,
            machine.Attributes.SetAttribute(target, name, machine.Register(op->B))
        );
    }

    /// <summary>
    /// METHOD and SPECIAL: loads a function and its receiver for the following call without allocating a bound method.
    /// </summary>
    public static bool FindMethod(ValueMachine machine, Op* op)
    {
        Value target = machine.Register(op->B);
        Span<Value> callee = machine.Registers(op->A, 2);
        if (machine.CacheFiller.CacheFor(op, target).TryLoadCallee(machine, target, ref callee[0]))
            return true;
        string name = machine.NameOf(op);
        ClassObject type = Classes.Of(target);
        bool isSpecial = op->Plain == Opcode.Special;
        if (target.Ref is SuperObject super && !isSpecial)
        {
            Value inherited = machine.Members.FindInherited(super, name);
            if (inherited.Ref is FunctionObject or NativeFunction)
            {
                // Neither __new__ nor the function of a class method's super() gets a receiver.
                bool binds = super.Self.Ref != super.Start && inherited.Ref is not NativeFunction { IsMethod: false };
                callee[0] = inherited;
                callee[1] = binds ? super.Self : default;
                return true;
            }
        }
        Value member =
            !isSpecial && target.Ref is ClassObject or ModuleObject or SuperObject
                ? default
                : machine.Members.FindMember(type, name);
        if (isSpecial && !member.IsBound)
            return ThrowMissingSpecial(machine, type, name);
        bool isPlainMethod = isSpecial
            ? member.Ref is FunctionObject or NativeFunction
            : member.Ref is FunctionObject or NativeFunction { IsMethod: true }
                && !HasOwn(target, name)
                && !machine.Members.IsInterceptedByClass(type, machine.Members.FindMember(type, name));
        if (isPlainMethod)
        {
            callee[0] = member;
            callee[1] = target;
            return true;
        }
        callee[1] = default;
        return Results.Complete(
            machine,
            ReturnKind.Store,
            isSpecial ? machine.Attributes.Bind(member, target, type) : machine.Attributes.GetAttribute(target, name)
        );
    }

    private static bool ThrowMissingSpecial(
        ValueMachine machine,
        ClassObject type,
        [Bounded("It is an identifier.")] string name
    ) =>
        machine.Throw(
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
    public static bool LoadPrelude(ValueMachine machine, Op* op)
    {
        string name = machine.NameOf(op);
        Value member = machine.Prelude.Has(name) ? machine.Prelude.Get(name) : machine.BuiltIn(name);
        if (FastPaths.CacheOf(machine, op->E) == InlineCache.Empty)
            machine.CacheFiller.NewCache(op, null).Member = member;
        machine.Register(op->A) = member;
        return true;
    }
}
