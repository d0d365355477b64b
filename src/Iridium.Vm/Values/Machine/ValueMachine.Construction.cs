namespace Iridium.Vm.Values;

/// <remarks>Instantiation of classes.</remarks>
public sealed unsafe partial class ValueMachine
{
    /// <summary>Creates an instance. The constructor is cached per instruction until a class changes.</summary>
    private bool CallClass(Op* op, ClassObject type, int window, int count)
    {
        ref InlineCache found = ref CacheToWrite(op->E);
        if (found.MethodShape != type.Shape && !FindConstructor(ref found, type))
            return Invoke(ReturnKind.Store, type, window, count, TupleObject.Empty);
        ref Value result = ref Register(op->A);
        if (found.Method is NativeFunction native)
        {
            if (native.FastPath == FastPath.NewException && count < 2 && type.Bases[0] != Classes.Of(ErrorKind.UnicodeError))
            {
                Meter.Take(ExceptionObject.Bytes);
                result = new ExceptionObject(type, Stack.AsSpan(window, count));
                return true;
            }
            if (native.FastPath == FastPath.NewString && count == 1 && StringOf(Stack[window]) is { } text)
            {
                result = text;
                return true;
            }
            PutFirst(type, window, count++);
            if (!native.Parameters.TryComplete(Stack.AsSpan(window), ref count))
                return Run(ReturnKind.Store, native, window, count, TupleObject.Empty);
            return Complete(ReturnKind.Store, RunBound(native, window, count));
        }
        Meter.Take(InstanceObject.BytesFor(type));
        var instance = new InstanceObject(type);
        if (found.Method is not FunctionObject initializer)
        {
            if (count > 0) return Throw(ErrorKind.TypeError, $"{type.Name}() takes no arguments");
            result = instance;
            return true;
        }
        PutFirst(instance, window, count);
        Register(op->A) = instance;
        return Enter(ReturnKind.Construct, initializer, window, count + 1, TupleObject.Empty);
    }

    /// <summary>Finds a simple constructor: only native code, or only <c>__init__</c>.</summary>
    private bool FindConstructor(ref InlineCache found, ClassObject type)
    {
        if (!type.Class.IsBuiltIn || type.WorkToFind("") > 0) return false;
        HeapObject? maker = FindMember(type, "__new__").Ref as NativeFunction;
        if (maker is null) return false;
        if (!type.IsBuiltIn)
        {
            if (maker != _index.Find(Classes.Object, "__new__").Ref || FindAbstract(type) is not null) return false;
            Value initializer = FindOverride(type, "__init__");
            if (initializer.Ref is not (null or FunctionObject)) return false;
            maker = initializer.Ref as FunctionObject;
        }
        (found.MethodShape, found.Method) = (type.Shape, maker);
        return true;
    }

    /// <summary>Returns an error message if the class has abstract methods; otherwise null.</summary>
    internal string? FindAbstract(ClassObject type)
    {
        // The check is free for a concrete class, because how often it runs depends on caches that a restored machine
        // lacks.
        List<string> names = [];
        Value methods = type.Attributes?.Get("__abstractmethods__") ?? default;
        // An empty table has no deleted entries.
        (methods.Ref as HashTable)?.ChargeForDeletedEntries(Meter);
        IteratorObject? items = IteratorObject.Over(methods);
        for (var free = Meter.Unlimited(); items is not null && items.TryNext(free, out Value name);)
        {
            Meter.Take(StringBytes(name.String?.Length ?? 0));
            Meter.Work(1);
            names.Add($"'{name.String}'");
        }
        string[] missing = [.. names.Order(StringComparer.Ordinal)];
        type.IsConcrete = missing.Length == 0;
        return missing.Length == 0 ? null
            : $"Can't instantiate abstract class {type.Name} without an implementation for abstract method" +
                $"{(missing.Length == 1 ? "" : "s")} {string.Join(", ", missing)}";
    }

    /// <summary>Calls a class: <c>__new__</c> creates the object and <c>__init__</c> initializes it.</summary>
    private bool Construct(ReturnKind kind, ClassObject type, int window, int count, TupleObject names)
    {
        if (!type.Class.IsBuiltIn && FindMember(type.Class, "__call__") is { Ref: FunctionObject } own)
        {
            PutFirst(type, window, count);
            return Invoke(kind, own, window, count + 1, names);
        }
        Value maker = FindMember(type, "__new__");
        if (type.IsBuiltIn)
        {
            if (!maker.IsBound) return Throw(ErrorKind.TypeError, $"cannot create '{type.Name}' instances");
            PutFirst(type, window, count);
            return Invoke(kind, maker, window, count + 1, names);
        }
        if (maker.Ref != _index.Find(Classes.Object, "__new__").Ref || kind != ReturnKind.Store
            || FindOverride(type, "__init__").Ref is not (null or FunctionObject))
        {
            // This case is rare enough to leave to the prelude. __new__ and __init__ get the same arguments.
            PutFirst(type, window, count);
            return Invoke(kind, PreludeFunction("construct"), window, count + 1, names);
        }
        // Spread arguments are above the frame, where a recount would clear them.
        _native = (window, window + count);
        if (!type.IsConcrete && FindAbstract(type) is { } missing) return Throw(ErrorKind.TypeError, missing);
        Meter.Take(InstanceObject.BytesFor(type));
        var instance = new InstanceObject(type);
        Value initializer = FindMember(type, "__init__");
        if (initializer.Ref is FunctionObject function)
        {
            PutFirst(instance, window, count);
            Register(Next->A) = instance;
            return Enter(ReturnKind.Construct, function, window, count + 1, names);
        }
        if (count > 0) return Throw(ErrorKind.TypeError, $"{type.Name}() takes no arguments");
        return Finish(kind, instance);
    }
}
