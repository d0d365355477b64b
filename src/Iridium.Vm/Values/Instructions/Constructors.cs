namespace Iridium.Vm.Values;

/// <summary>Calls of classes, which create instances.</summary>
internal static unsafe class Constructors
{
    /// <summary>CALLV of a class, without keyword arguments.</summary>
    public static bool CallClass(ValueMachine machine, ClassObject type, int window, int count)
    {
        if (MakerOf(machine, type) is not { } maker)
            return Construct(machine, ReturnKind.Store, type, window, count, []);
        if (
            maker.FastPath != FastPath.None
            && CreateInline(machine, maker.FastPath, type, machine.Stack.Values.AsSpan(window, count))
                is { IsBound: true } made
        )
            return Results.Finish(machine, ReturnKind.Store, made);
        if (!maker.NeedsOnlyDefaults(count + 1, CallStack.Margin))
        {
            machine.Stack.PutFirst(type, window, count);
            return NativeCalls.Run(machine, ReturnKind.Store, maker, window, count + 1, []);
        }
        // The register before the arguments is the callee's or the unbound receiver's.
        FastPaths.Put(ref machine.Stack.Values[--window], type);
        count++;
        maker.Parameters.TryComplete(machine.Stack.Values.AsSpan(window), ref count);
        return Results.Complete(machine, ReturnKind.Store, NativeCalls.RunOnStack(machine, maker, window, count));
    }

    /// <summary>Returns the native <c>__new__</c> of a built-in type, or null.</summary>
    public static NativeFunction? MakerOf(ValueMachine machine, ClassObject type) =>
        type.IsBuiltIn ? machine.LibraryIndex.MembersOf(type).Maker : null;

    /// <summary>The most frequent calls of built-in types. Returns an unbound value for any other.</summary>
    public static Value CreateInline(
        ValueMachine machine,
        FastPath maker,
        ClassObject type,
        ReadOnlySpan<Value> arguments
    )
    {
        switch (maker)
        {
            case FastPath.NewException when arguments.Length < 2 && type.Bases[0] != Classes.Of(ErrorKind.UnicodeError):
                machine.Meter.Take(ExceptionObject.Bytes);
                return new ExceptionObject(type, arguments);
            case FastPath.NewString when arguments is [var value] && Strings.StringOf(machine, value) is { } text:
                return text;
            case FastPath.NewInteger when type == Classes.Int && arguments is [var value]:
                return value.IsIntegral ? (Value)value.Bits
                    : value.IsFloat && Math.Abs(value.Float) < 1e18 ? (Value)(long)value.Float
                    : default;
            case FastPath.NewRange
                when type == Classes.Range
                    && arguments
                        is [{ IsInteger: true, Bits: < long.MaxValue }]
                            or [{ IsInteger: true, Bits: > 0 }, { IsInteger: true }]:
                machine.Meter.Take(ValueMachine.IteratorBytes);
                return new RangeObject(arguments.Length == 1 ? 0 : arguments[0].Bits, arguments[^1].Bits, 1);
            case FastPath.NewSuper
                when arguments is [{ Ref: ClassObject after }, var self] && SuperMembers.Of(after, self) is { } super:
                return machine.Meter.TakeObject(super);
            case FastPath.TypeOf
                when type == Classes.Type
                    && arguments is [var value]
                    && value.Object is null or ListObject or TupleObject or DictObject or InstanceObject:
                return Classes.Of(value);
            default:
                return default;
        }
    }

    /// <summary>Determines whether a class can be instantiated without the prelude.</summary>
    public static Instantiation FindInstantiation(ValueMachine machine, ClassObject type)
    {
        object? maker = machine.Members.FindMember(type, "__new__").Ref,
            initializer = machine.Members.FindOverride(type, "__init__").Ref;
        type.Initializer = initializer as FunctionObject;
        bool isObject =
            maker == machine.LibraryIndex.Find(Classes.Object, "__new__").Ref && initializer is null or FunctionObject;
        type.Shortcut =
            initializer is null ? maker as CallShortcut
            : isObject && type.Initializer is { Code.TakesRest: true }
                ? CallShortcuts.ShortcutOf(machine, type.Initializer)
            : null;
        if (isObject)
            return Instantiation.Object;
        if (maker == machine.LibraryIndex.Find(Classes.Dict, "__new__").Ref && initializer is FunctionObject)
            return Instantiation.Dict;
        bool isPlainException =
            maker is NativeFunction { FastPath: FastPath.NewException }
            && !type.IsSubclassOf(Classes.Of(ErrorKind.UnicodeError))
            && (
                initializer is FunctionObject
                || initializer == machine.LibraryIndex.Find(Classes.Of(ErrorKind.BaseException), "__init__").Ref
            );
        return isPlainException ? Instantiation.Exception : Instantiation.General;
    }

    /// <summary>Returns an error message if the class has abstract methods; otherwise null.</summary>
    public static string? FindAbstract(ValueMachine machine, ClassObject type)
    {
        Value methods = type.Attributes?.Get("__abstractmethods__") ?? default;
        // A restored machine repeats the check, so only a result that is free and cannot change is remembered.
        type.IsConcrete = methods.Ref is null or TupleObject { Count: 0 } or SetObject { IsFrozen: true, Count: 0 };
        if (type.IsConcrete || IteratorObject.Over(methods) is not { } items)
            return null;
        var names = new MeteredList<string>(machine.Meter);
        while (items.TryNext(machine.Meter, out Value name))
        {
            // For sorting.
            machine.Meter.Work(16 + (name.String?.Length ?? 0) / 8);
            names.Add(name.String ?? "");
        }
        if (names.Count == 0)
            return null;
        names.Items.Sort(StringComparer.Ordinal);
        ErrorText message =
            $"Can't instantiate abstract class {type.Name} without an implementation for abstract method"
            + $"{(names.Count == 1 ? "" : "s")} {ParameterList.Quote(names.Items)}";
        return message.ToString();
    }

    /// <summary>Calls a class: <c>__new__</c> creates the object and <c>__init__</c> initializes it.</summary>
    public static bool Construct(
        ValueMachine machine,
        ReturnKind kind,
        ClassObject type,
        int window,
        int count,
        ReadOnlySpan<Value> names
    )
    {
        machine.DeadRegisters.HoldArguments(machine, window, count + 1);
        if (!type.Class.IsBuiltIn && machine.Members.FindMember(type.Class, "__call__") is { Ref: FunctionObject } own)
        {
            machine.Stack.PutFirst(type, window, count);
            return Calls.Invoke(machine, kind, own, window, count + 1, names);
        }
        if (type.IsBuiltIn)
        {
            if (machine.Members.FindMember(type, "__new__") is not { IsBound: true } maker)
                return ThrowAbout(machine, "cannot create '", type, "' instances");
            machine.Stack.PutFirst(type, window, count);
            return Calls.Invoke(machine, kind, maker, window, count + 1, names);
        }
        if (type.Instantiation == Instantiation.Unknown)
            type.Instantiation = FindInstantiation(machine, type);
        FunctionObject? initializer = type.Initializer;
        HeapObject instance;
        // The instance is stored before __init__ runs. Only a call's target is a temporary, which may hold it if that
        // fails.
        bool isDirect =
            kind == ReturnKind.Store
            && (initializer is null || machine.Next->Plain is Isa.Opcode.Callv or Isa.Opcode.Callx);
        switch (isDirect ? type.Instantiation : Instantiation.General)
        {
            case Instantiation.Object:
                if (!type.IsConcrete && FindAbstract(machine, type) is { } missing)
                    return machine.Throw(ErrorKind.TypeError, missing);
                if (initializer is null && count > 0)
                    return ThrowAbout(machine, "", type, "() takes no arguments");
                machine.Meter.Take(InstanceObject.BytesFor(type));
                instance = new InstanceObject(type);
                break;
            case Instantiation.Dict:
                instance = new DictObject(machine.Heap, type);
                break;
            case Instantiation.Exception when initializer is not null || count < 2 && names.Length == 0:
                machine.Meter.Take(ExceptionObject.Bytes + 16L * count);
                instance = new ExceptionObject(type, machine.Stack.Values.AsSpan(window, count - names.Length));
                break;
            default:
                // __new__ and __init__ get the same arguments.
                machine.Stack.PutFirst(type, window, count);
                if (
                    type is { Instantiation: Instantiation.General, Shortcut: { } shortcut }
                    && CallShortcuts.TryShortcut(machine, shortcut, kind, window, count + 1, names) is { } isDone
                )
                    return isDone;
                return Calls.Invoke(machine, kind, machine.Prelude.Get("construct"), window, count + 1, names);
        }
        if (initializer is null)
            return Results.Finish(machine, kind, instance);
        machine.Stack.PutFirst(instance, window, count);
        machine.Register(machine.Next->A) = instance;
        return Calls.Enter(machine, ReturnKind.Construct, initializer, window, count + 1, names);
    }

    private static bool ThrowAbout(ValueMachine machine, string before, ClassObject type, string after) =>
        machine.Throw(ErrorKind.TypeError, $"{before}{type.Name}{after}");
}
