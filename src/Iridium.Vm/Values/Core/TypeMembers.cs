namespace Iridium.Vm.Values;

/// <summary>The members of <c>type</c>, including class creation.</summary>
internal static class TypeMembers
{
    public static MemberTable Table { get; } =
        new()
        {
            { "__new__", "cls, object_or_name, bases=, dict=, /, **kwargs", New },
            { "__init__", "self, *args, **kwargs", static (ref call) => Value.None },
            { "__call__", "self, *args, **kwargs", Call },
            { "__name__", static (ref call) => Self(ref call).Name, Rename },
            { "__qualname__", static (ref call) => Self(ref call).QualifiedName, Rename },
            {
                "__module__",
                static (ref call) =>
                    Self(ref call) is { IsBuiltIn: true, Module: "types" } type && Classes.ByName.ContainsKey(type.Name)
                        ? "builtins"
                        : Own(ref call, "__module__", Self(ref call).Module),
                static (ref call) => call.Machine.Attributes.SetOwn(Self(ref call), "__module__", call[1])
            },
            {
                "__doc__",
                static (ref call) =>
                    call.Machine.Attributes.Bind(Own(ref call, "__doc__", Value.None), default, Self(ref call)),
                static (ref call) => call.Machine.Attributes.SetOwn(Self(ref call), "__doc__", call[1])
            },
            {
                "__annotations__",
                Annotations,
                static (ref call) => call.Machine.Attributes.SetOwn(Self(ref call), "__annotations__", call[1])
            },
            {
                "__type_params__",
                static (ref call) => Own(ref call, "__type_params__", TupleObject.Empty),
                static (ref call) => call.Machine.Attributes.SetOwn(Self(ref call), "__type_params__", call[1])
            },
            { "__bases__", static (ref call) => Tuple(call.Meter, Self(ref call).Bases) },
            {
                "__base__",
                static (ref call) =>
                    Self(ref call).Bases is [var first, ..]
                        ? Array.Find(Self(ref call).Bases, one => one.Mro is [.., { IsBuiltIn: true }, _]) ?? first
                        : Value.None
            },
            { "__mro__", static (ref call) => Tuple(call.Meter, Self(ref call).Mro) },
            {
                "mro",
                "self, /",
                static (ref call) => new ListObject(call.Meter, Tuple(call.Meter, Self(ref call).Mro).Items)
            },
            { "__subclasses__", "self, /", Subclasses },
            {
                "__instancecheck__",
                "self, instance, /",
                static (ref call) => Classes.Of(call[1]).IsSubclassOf(Self(ref call))
            },
            {
                "__subclasscheck__",
                "self, subclass, /",
                static (ref call) => call.Object<ClassObject>(1).IsSubclassOf(Self(ref call))
            },
            { "__repr__", "self, /", Represent },
            {
                "__prepare__",
                new MethodWrapper(
                    new NativeFunction("__prepare__", "cls, name=, bases=, /, **kwargs", static (ref call) =>
                        new DictObject(call.Heap)
                    ),
                    true
                )
            },
        };

    private static ClassObject Self(ref NativeCall call) => call.Object<ClassObject>(0);

    /// <summary><c>type(x)</c>, or <c>type(name, bases, members)</c>, which creates a class.</summary>
    private static Value New(ref NativeCall call)
    {
        if (!call.Has(2))
            return Self(ref call) != Classes.Type ? call.TypeError("type.__new__() takes exactly 3 arguments (1 given)")
                : call.Object<DictObject>(4).Count > 0 ? call.TypeError("type() takes no keyword arguments")
                : call.Machine.Introspection.TypeOf(call[1]);
        if (!call.Has(3))
            return call.TypeError("type() takes 1 or 3 arguments");
        if (PlainData.Unwrap(call[1]).String is null)
            return WrongType(ref call, 1, "str");
        if (call[2].Ref is not TupleObject)
            return WrongType(ref call, 2, "tuple");
        if (call[3].Ref is not DictObject members)
            return WrongType(ref call, 3, "dict");
        // type("Name", (Abstract,), {}) delegates to the metaclass of Abstract.
        ClassObject metaclass = Self(ref call);
        call.Meter.WorkInBulk(call.Object<TupleObject>(2).Count);
        foreach (Value parent in call.Object<TupleObject>(2).Items)
            if (parent.Ref is ClassObject { Class: var own } && own != metaclass && own.IsSubclassOf(metaclass))
                metaclass = own;
        if (metaclass != Self(ref call) && Self(ref call) == Classes.Type)
            return call.Call(metaclass, call[1], call[2], call[3]);
        ClassObject made = new ClassFactory(call.Machine).Make(
            Self(ref call),
            call.String(1),
            call.Object<TupleObject>(2),
            members
        );
        // Members and base classes can have hooks for class creation.
        return ClassFactory.HasCreationHooks(call.Machine, made) || call.Object<DictObject>(4).Count > 0
            ? call.Defer("announce_class", made, call[4])
            : made;
    }

    private static Value WrongType(ref NativeCall call, int index, string wanted) =>
        call.TypeError($"type.__new__() argument {index} must be {wanted}, not {call.TypeNameAt(index)}");

    [Bounded("It charges for copying the arguments, whose tuple has been charged as memory.")]
    private static Value Call(ref NativeCall call)
    {
        ReadOnlySpan<Value> arguments = call.Object<TupleObject>(1).Items;
        call.Meter.Scan<Value>(arguments.Length);
        return call.Machine.Continuation.CallWith(
            call.Machine.Prelude.Get("construct"),
            call.Object<DictObject>(2),
            [call[0], .. arguments]
        );
    }

    private static Value Rename(ref NativeCall call)
    {
        ClassObject type = Self(ref call);
        if (type.IsBuiltIn)
            return call.TypeError($"cannot set '__name__' attribute of immutable type '{type.Name}'");
        if (call.Function!.Name == "__name__")
            type.Name = ClassFactory.CheckName(call.String(1));
        else
            type.QualifiedName = ClassFactory.CheckName(call.String(1));
        return Value.None;
    }

    private static Value Own(ref NativeCall call, string name, Value otherwise) =>
        Self(ref call).Attributes?.Get(name) is { IsBound: true } own ? own : otherwise;

    private static Value Annotations(ref NativeCall call)
    {
        ClassObject type = Self(ref call);
        if (type.Attributes is not { } members)
            return call.Raise(
                ErrorKind.AttributeError,
                $"type object '{type.Name}' has no attribute '__annotations__'"
            );
        if (members.Get("__annotations__") is { IsBound: true } known)
            return known;
        var none = new DictObject(call.Heap);
        call.Machine.Attributes.SetOwn(type, "__annotations__", none);
        return none;
    }

    [Bounded("It charges for each subclass or, for a built-in type, for each live object.")]
    private static Value Subclasses(ref NativeCall call)
    {
        ClassObject type = Self(ref call);
        IEnumerable<ClassObject> found = type.Subclasses;
        call.Work(type.Subclasses.Count / 4);
        // A built-in type is shared by all programs and tracks no subclasses. `object` must not lead to other classes.
        if (type.IsBuiltIn && type != Classes.Object)
        {
            List<HeapObject> live = [.. Classes.ByName.Values.OrderBy(one => one.Name, StringComparer.Ordinal)];
            MemoryCounter.Search(call.Machine, live.Add);
            found = live.OfType<ClassObject>().Where(one => one.Bases.Contains(type) && one != Classes.Record);
        }
        return new ListObject(call.Meter, [.. found.Select(subclass => (Value)subclass)]);
    }

    private static Value Represent(ref NativeCall call)
    {
        ClassObject type = Self(ref call);
        string module = Own(ref call, "__module__", type.Module).String ?? "";
        return module is "builtins" or ""
            ? call.Meter.Interpolate($"<class '{type.QualifiedName}'>")
            : call.Meter.Interpolate($"<class '{module}.{type.QualifiedName}'>");
    }

    private static TupleObject Tuple(Meter meter, ClassObject[] classes)
    {
        meter.Work(classes.Length / 16);
        meter.Take(TupleObject.BytesFor(classes.Length));
        return new TupleObject([.. classes.Select(type => (Value)type)]);
    }
}
