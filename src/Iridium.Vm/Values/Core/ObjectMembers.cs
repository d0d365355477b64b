namespace Iridium.Vm.Values;

/// <summary>The members of <c>object</c>, including default attribute access. The library formats objects.</summary>
internal static class ObjectMembers
{
    public static MemberTable Table { get; } =
        new()
        {
            { "__new__", "cls, *args, **kwargs", New },
            { "__init__", "self, *args, **kwargs", Initialize },
            { "__getattribute__", "self, name, /", GetAttribute },
            { "__setattr__", "self, name, value, /", SetAttribute },
            { "__delattr__", "self, name, /", DeleteAttribute },
            { "__eq__", "self, other, /", AreEqual },
            { "__ne__", "self, other, /", AreUnequal },
            { "__lt__", "self, other, /", static (ref call) => Order(ref call, "<") },
            { "__le__", "self, other, /", static (ref call) => Order(ref call, "<=") },
            { "__gt__", "self, other, /", static (ref call) => Order(ref call, ">") },
            { "__ge__", "self, other, /", static (ref call) => Order(ref call, ">=") },
            { "__hash__", "self, /", Hash },
            { "__dir__", "self, /", static (ref call) => call.Machine.Introspection.ListNames(call[0]) },
            {
                "__init_subclass__",
                new MethodWrapper(new NativeFunction("__init_subclass__", "cls, **kwargs", Subclass), true)
            },
            {
                "__subclasshook__",
                new MethodWrapper(
                    new NativeFunction("__subclasshook__", "cls, other, /", static (ref call) =>
                        SingletonObject.NotImplemented
                    ),
                    true
                )
            },
        };

    private static Value New(ref NativeCall call)
    {
        if (call[0].Ref is not ClassObject type)
            return call.TypeError($"object.__new__(X): X is not a type object ({call[0].TypeName})");
        bool hasArguments = call.Object<TupleObject>(1).Count + call.Object<DictObject>(2).Count > 0;
        bool isSingleton = type == Classes.None || type == Classes.Ellipsis || type == Classes.NotImplemented;
        if (hasArguments && isSingleton)
            return call.TypeError($"{type.Name} takes no arguments");
        if (type == Classes.None)
            return Value.None;
        if (type == Classes.Ellipsis)
            return SingletonObject.Ellipsis;
        if (type == Classes.NotImplemented)
            return SingletonObject.NotImplemented;
        bool hasOwnMaker =
            type.Layout != Classes.Object
            && call.Machine.Members.FindMember(type.Layout, "__new__").Ref != call.Function;
        if (hasOwnMaker)
            return call.TypeError($"object.__new__({type.Name}) is not safe, use {type.Name}.__new__()");
        if (type.IsBuiltIn && type != Classes.Object)
            return call.TypeError($"cannot create '{type.FullName}' instances");
        if (!type.IsConcrete && Constructors.FindAbstract(call.Machine, type) is { } missing)
            return call.TypeError(missing);
        if (hasArguments && call.Machine.Members.FindOverride(type, "__new__").IsBound)
            return call.TypeError("object.__new__() takes exactly one argument (the type to instantiate)");
        if (hasArguments && call.Machine.Members.FindMember(type, "__init__").Ref is NativeFunction)
            return call.TypeError($"{type.Name}() takes no arguments");
        call.Meter.Take(InstanceObject.BytesFor(type));
        return new InstanceObject(type);
    }

    private static Value Initialize(ref NativeCall call)
    {
        bool hasArguments = call.Object<TupleObject>(1).Count + call.Object<DictObject>(2).Count > 0;
        ClassObject type = Classes.Of(call[0]);
        return
            hasArguments
            && (
                call.Machine.Members.FindMember(type, "__new__").Ref is NativeFunction { Owner: "object" }
                || call[0].Ref is InstanceObject or TupleObject
                    && call.Machine.Members.FindOverride(type, "__init__").IsBound
            )
            ? call.TypeError("object.__init__() takes exactly one argument (the instance to initialize)")
            : Value.None;
    }

    private static Value GetAttribute(ref NativeCall call)
    {
        string name = CoreFunctions.NameAt(ref call);
        Value found = call[0].Ref is ClassObject type
            ? call.Machine.Attributes.FindInClass(type, name)
            : call.Machine.Attributes.FindInObject(call[0], Classes.Of(call[0]), name);
        return found.IsBound || call.Machine.Outcome != NativeOutcome.Nothing
            ? found
            : call.Machine.Attributes.RaiseNoAttribute(call[0], name);
    }

    private static Value SetAttribute(ref NativeCall call) =>
        call.Machine.Attributes.SetInObject(call[0], CoreFunctions.NameAt(ref call), call[2]);

    private static Value DeleteAttribute(ref NativeCall call) =>
        call.Machine.Attributes.SetInObject(call[0], CoreFunctions.NameAt(ref call), default);

    private static Value AreEqual(ref NativeCall call)
    {
        PlainData.ChargeForComparison(call.Meter, call[0], call[1]);
        if (PlainData.AreSame(call[0], call[1]))
            return true;
        // Library objects of one type, and numbers, can be definitely unequal.
        return
            call[0].Ref is LibraryObject item
            && item.IsEqual(call.Heap, call[1]) is { } equal
            && (
                equal
                || item.GetType() == call[1].Ref?.GetType()
                || PlainData.IsNumber(call[1]) && call.Machine.Members.FindMember(item, "__float__").IsBound
            )
            ? equal
            : SingletonObject.NotImplemented;
    }

    /// <summary>A plain function needs no binding, which takes longer than most of these methods.</summary>
    private static Value NegateOwnEquality(ref NativeCall call) =>
        call.Machine.Members.FindMember(Classes.Of(call[0]), "__eq__") is { Ref: FunctionObject } function
        && call.Machine.Prelude.Has("unequal_by_function")
            ? call.Defer("unequal_by_function", function, call[0], call[1])
            : call.Defer("unequal_by_method", call[0], call[1]);

    private static Value AreUnequal(ref NativeCall call) =>
        Classes.Of(call[0]).HasUserEquality ? NegateOwnEquality(ref call)
        : AreEqual(ref call) is { IsBoolean: true } equal ? equal.Bits == 0
        : SingletonObject.NotImplemented;

    /// <summary>Library objects define their own ordering. Other objects have none.</summary>
    private static Value Order(ref NativeCall call, string symbol) =>
        call[0].Ref is LibraryObject item && item.TryCompare(call.Heap, PlainData.Unwrap(call[1]), out int order)
            ? PlainData.Holds(order, symbol)
            : SingletonObject.NotImplemented;

    private static Value Hash(ref NativeCall call)
    {
        if (
            call[0].Object is { Class.Hashing: not (Hashing.UserDefined or Hashing.ByName) } item
            && item is not InstanceObject
        )
            return PlainData.TryHash(call.Heap, call[0], call.Heap.Seed, out long hash)
                ? hash
                : call.TypeError(PlainData.DescribeUnhashable(item));
        if (call[0].Ref is LibraryObject own && own.Hash(call.Heap, call.Heap.Seed) is { } content)
            return content;
        return call[0].Ref is HeapObject one ? PlainData.HashIdentity(call.Heap, one) : 0;
    }

    private static Value Subclass(ref NativeCall call) =>
        call.Object<DictObject>(1).Count == 0
            ? Value.None
            : call.TypeError($"{call.Object<ClassObject>(0).Name}.__init_subclass__() takes no keyword arguments");
}
