namespace Iridium.Vm.Values;

/// <remarks>Instantiation of classes.</remarks>
public sealed unsafe partial class ValueMachine
{
    /// <summary>CALLV of a class, without keyword arguments.</summary>
    private bool CallClass(ClassObject type, int window, int count)
    {
        if (MakerOf(type, count) is not { } maker)
            return count < FreeArguments
                ? Construct(ReturnKind.Store, type, window, count, TupleObject.Empty)
                : Invoke(ReturnKind.Store, type, window, count, TupleObject.Empty);
        if (
            maker.FastPath != FastPath.None
            && CreateInline(maker.FastPath, type, Stack.AsSpan(window, count)) is { IsBound: true } made
        )
            return Finish(ReturnKind.Store, made);
        if (!maker.NeedsOnlyDefaults(count + 1, Margin))
        {
            PutFirst(type, window, count);
            return Run(ReturnKind.Store, maker, window, count + 1, TupleObject.Empty);
        }
        // The register before the arguments is the callee's or the unbound receiver's.
        FastPaths.Put(ref Stack[--window], type);
        count++;
        maker.Parameters.TryComplete(Stack.AsSpan(window), ref count);
        return Complete(ReturnKind.Store, RunOnStack(maker, window, count));
    }

    /// <summary>
    /// Returns the native <c>__new__</c> of a built-in type, if a call with so many arguments can go straight to it.
    /// </summary>
    private NativeFunction? MakerOf(ClassObject type, int count) =>
        type.IsBuiltIn && count < FreeArguments ? LibraryIndex.MembersOf(type).Maker : null;

    /// <summary>The most frequent calls of built-in types. Returns an unbound value for any other.</summary>
    private Value CreateInline(FastPath maker, ClassObject type, ReadOnlySpan<Value> arguments)
    {
        switch (maker)
        {
            case FastPath.NewException when arguments.Length < 2 && type.Bases[0] != Classes.Of(ErrorKind.UnicodeError):
                Meter.Take(ExceptionObject.Bytes);
                return new ExceptionObject(type, arguments);
            case FastPath.NewString when arguments is [var value] && StringOf(value) is { } text:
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
                Meter.Take(IteratorBytes);
                return new RangeObject(arguments.Length == 1 ? 0 : arguments[0].Bits, arguments[^1].Bits, 1);
            case FastPath.NewSuper
                when arguments is [{ Ref: ClassObject after }, { Ref: InstanceObject self }]
                    && self.Class.IsSubclassOf(after):
                Meter.Take(IteratorBytes);
                return new SuperObject(after, self, self.Class);
            case FastPath.TypeOf
                when type == Classes.Type
                    && arguments is [var value]
                    && value.Object is null or ListObject or TupleObject or DictObject or InstanceObject:
                return Classes.Of(value);
            default:
                return default;
        }
    }

    /// <summary>
    /// Determines whether a class can be instantiated without the prelude. A class whose lookups have a price cannot.
    /// </summary>
    private Instantiation FindInstantiation(ClassObject type)
    {
        if (type.WorkToFind("") > 0)
            return Instantiation.General;
        object? maker = Members.FindMember(type, "__new__").Ref,
            initializer = Members.FindOverride(type, "__init__").Ref;
        type.Initializer = initializer as FunctionObject;
        bool isObject =
            maker == LibraryIndex.Find(Classes.Object, "__new__").Ref && initializer is null or FunctionObject;
        type.Shortcut =
            initializer is null ? maker as CallShortcut
            : isObject && type.Initializer is { Code.TakesRest: true } ? ShortcutOf(type.Initializer)
            : null;
        if (isObject)
            return Instantiation.Object;
        if (maker == LibraryIndex.Find(Classes.Dict, "__new__").Ref && initializer is FunctionObject)
            return Instantiation.Dict;
        bool isPlainException =
            maker is NativeFunction { FastPath: FastPath.NewException }
            && !type.IsSubclassOf(Classes.Of(ErrorKind.UnicodeError))
            && (
                initializer is FunctionObject
                || initializer == LibraryIndex.Find(Classes.Of(ErrorKind.BaseException), "__init__").Ref
            );
        return isPlainException ? Instantiation.Exception : Instantiation.General;
    }

    /// <summary>Returns an error message if the class has abstract methods; otherwise null.</summary>
    internal string? FindAbstract(ClassObject type)
    {
        Value methods = type.Attributes?.Get("__abstractmethods__") ?? default;
        // A restored machine repeats the check, so only a result that is free and cannot change is remembered.
        type.IsConcrete = methods.Ref is null or TupleObject { Count: 0 } or SetObject { IsFrozen: true, Count: 0 };
        if (type.IsConcrete || IteratorObject.Over(methods) is not { } items)
            return null;
        var names = new MeteredList<string>(Meter);
        while (items.TryNext(Meter, out Value name))
        {
            // For sorting.
            Meter.Work(16 + (name.String?.Length ?? 0) / 8);
            names.Add(name.String ?? "");
        }
        if (names.Count == 0)
            return null;
        names.Items.Sort(StringComparer.Ordinal);
        ErrorText message =
            $"Can't instantiate abstract class {type.Name} without an implementation for abstract method"
            + $"{(names.Count == 1 ? "" : "s")} {FunctionBinder.Quote(names.Items)}";
        return message.ToString();
    }

    /// <summary>Calls a class: <c>__new__</c> creates the object and <c>__init__</c> initializes it.</summary>
    private bool Construct(ReturnKind kind, ClassObject type, int window, int count, TupleObject names)
    {
        HoldArguments(window, count + 1);
        if (!type.Class.IsBuiltIn && Members.FindMember(type.Class, "__call__") is { Ref: FunctionObject } own)
        {
            PutFirst(type, window, count);
            return Invoke(kind, own, window, count + 1, names);
        }
        if (type.IsBuiltIn)
        {
            if (Members.FindMember(type, "__new__") is not { IsBound: true } maker)
                return ThrowAbout("cannot create '", type, "' instances");
            PutFirst(type, window, count);
            return Invoke(kind, maker, window, count + 1, names);
        }
        if (type.Instantiation == Instantiation.Unknown)
            type.Instantiation = FindInstantiation(type);
        FunctionObject? initializer = type.Initializer;
        HeapObject instance;
        // The instance is stored before __init__ runs. Only a call's target is a temporary, which may hold it if that
        // fails.
        bool isDirect =
            kind == ReturnKind.Store && (initializer is null || Next->Plain is Isa.Opcode.Callv or Isa.Opcode.Callx);
        switch (isDirect ? type.Instantiation : Instantiation.General)
        {
            case Instantiation.Object:
                if (!type.IsConcrete && FindAbstract(type) is { } missing)
                    return Throw(ErrorKind.TypeError, missing);
                if (initializer is null && count > 0)
                    return ThrowAbout("", type, "() takes no arguments");
                Meter.Take(InstanceObject.BytesFor(type));
                instance = new InstanceObject(type);
                break;
            case Instantiation.Dict:
                instance = new DictObject(Meter, type);
                break;
            case Instantiation.Exception when initializer is not null || count < 2 && names.Count == 0:
                Meter.Take(ExceptionObject.Bytes + 16L * count);
                instance = new ExceptionObject(type, Stack.AsSpan(window, count - names.Count));
                break;
            default:
                // __new__ and __init__ get the same arguments.
                PutFirst(type, window, count);
                if (
                    ShortcutOfNew(type) is { } shortcut
                    && TryShortcut(shortcut, kind, window, count + 1, names) is { } isDone
                )
                    return isDone;
                return Invoke(kind, Prelude.Get("construct"), window, count + 1, names);
        }
        if (initializer is null)
            return Finish(kind, instance);
        PutFirst(instance, window, count);
        Register(Next->A) = instance;
        return Enter(ReturnKind.Construct, initializer, window, count + 1, names);
    }

    /// <summary>Returns a class's shortcut for <c>__new__</c>, unless <c>__init__</c> must run too.</summary>
    private CallShortcut? ShortcutOfNew(ClassObject type) =>
        Members.FindMember(type, "__new__").Ref is CallShortcut shortcut
        && !Members.FindOverride(type, "__init__").IsBound
            ? shortcut
            : null;

    private bool ThrowAbout(string before, ClassObject type, string after) =>
        Throw(ErrorKind.TypeError, $"{before}{type.Name}{after}");
}
