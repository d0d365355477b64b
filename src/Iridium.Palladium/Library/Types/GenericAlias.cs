using Iridium.Palladium.Library.Formatting;
using Iridium.Vm.Values;

namespace Iridium.Palladium.Library;

/// <summary>A generic alias such as <c>list[int]</c>: a type and its type arguments.</summary>
internal sealed class GenericAlias(ClassObject @class, Value origin, TupleObject arguments)
    : LibraryObject(@class),
        ICompound
{
    private Value _origin = origin;
    private TupleObject? _arguments = arguments;

    public static ClassObject Type { get; } =
        new("GenericAlias", "types", Classes.Object, static () =>
            new GenericAlias(Type!, Value.None, TupleObject.Empty)
        );

    /// <summary>
    /// The type of <c>*tuple[int]</c>. It is a type rather than a field because stored aliases would lack the field.
    /// </summary>
    public static ClassObject Starred { get; } =
        new("GenericAlias", "types", Type, static () => new GenericAlias(Starred!, Value.None, TupleObject.Empty));

    public static MemberTable Table { get; } =
        new()
        {
            {
                "__new__",
                "cls, origin, args, /",
                (ref call) => new GenericAlias(call.Object<ClassObject>(0), call[1], AsTuple(call.Meter, call[2]))
            },
            { "__origin__", (ref call) => Self(ref call)._origin },
            { "__getattr__", "self, name, /", Attribute },
            { "__unpacked__", (ref call) => Self(ref call).Class == Starred },
            { "__iter__", "self, /", Unpack },
            { "__args__", (ref call) => Self(ref call)._arguments! },
            { "__parameters__", (ref call) => call.Defer("type_parameters", Self(ref call)._arguments!) },
            { "__call__", "self, /, *args, **kwargs", Call },
            {
                "__getitem__",
                "self, key, /",
                (ref call) => call.Defer("alias_with", call[0], AsTuple(call.Meter, call[1]))
            },
            { "__or__", "self, value, /", (ref call) => UnionType.Unite(ref call, call[0], call[1]) },
            { "__ror__", "self, value, /", (ref call) => UnionType.Unite(ref call, call[1], call[0]) },
            { "__mro_entries__", "self, bases, /", (ref call) => new TupleObject([Self(ref call)._origin]) },
            {
                "__instancecheck__",
                "self, instance, /",
                (ref call) => call.TypeError("isinstance() argument 2 cannot be a parameterized generic")
            },
            {
                "__subclasscheck__",
                "self, cls, /",
                (ref call) => call.TypeError("issubclass() argument 2 cannot be a parameterized generic")
            },
        };

    /// <summary>The members for other subscriptable types.</summary>
    public static MemberTable Subscriptable { get; } =
        new()
        {
            {
                "__class_getitem__",
                new MethodWrapper(new NativeFunction("__class_getitem__", "cls, key, /", Of), true)
            },
        };

    /// <summary><c>__class_getitem__</c> of the built-in collections.</summary>
    public static Value Of(ref NativeCall call) => new GenericAlias(Type, call[0], AsTuple(call.Meter, call[1]));

    public override void VisitFields(IFieldVisitor fields)
    {
        fields.Visit(ref _origin);
        fields.Visit(ref _arguments);
    }

    public override long? Hash(Heap heap, int seed)
    {
        // If hashing the arguments needs user code, hash only the origin.
        if (!PlainData.TryHash(heap, _arguments!, seed, out long hash))
            hash = 0;
        return hash * 31 + (_origin.Ref is HeapObject origin ? PlainData.HashIdentity(heap, origin) : 0);
    }

    public override bool? IsEqual(Heap heap, Value other) =>
        other.Ref is not GenericAlias alias
        || !ReferenceEquals(alias._origin.Ref, _origin.Ref)
        || alias.Class == Starred != (Class == Starred)
            ? false
        : PlainData.TryEquals(heap, alias._arguments!, _arguments!, out bool equal) ? equal
        : null;

    public void AddParts(Parts parts)
    {
        if (Class == Starred)
            parts.Add("*");
        AddType(parts, _origin);
        parts.Add("[");
        parts.ChargeForItems(_arguments!.Count);
        for (int index = 0; index < _arguments.Count; index++)
        {
            if (index > 0)
                parts.Add(", ");
            if (_arguments[index].Ref is ListObject parameters)
                AddTypes(parts, parameters);
            else
                AddType(parts, _arguments[index]);
        }
        parts.Add(_arguments.Count == 0 ? "()]" : "]");
    }

    private static void AddTypes(Parts parts, ListObject types)
    {
        parts.Add("[");
        parts.ChargeForItems(types.Count);
        for (int index = 0; index < types.Count; index++)
            AddType(index > 0 ? parts.Add(", ") : parts, types[index]);
        parts.Add("]");
    }

    private static GenericAlias Self(ref NativeCall call) => call.Object<GenericAlias>(0);

    private static Value Attribute(ref NativeCall call) =>
        call.String(1)
            is "__name__"
                or "__qualname__"
                or "__module__"
                or "__mro__"
                or "__value__"
                or "__type_params__"
                or not ['_', '_', ..]
            ? call.Call(StandardLibrary.Instance.BuiltIns["getattr"], Self(ref call)._origin, call[1])
            : call.Machine.Attributes.RaiseNoAttribute(call[0], call.String(1));

    private static Value Unpack(ref NativeCall call)
    {
        var starred = call.Meter.TakeObject(
            new GenericAlias(Starred, Self(ref call)._origin, Self(ref call)._arguments!)
        );
        return new IteratorObject(IteratorKind.Tuple, call.Meter.TakeObject(new TupleObject(starred)));
    }

    private static Value Call(ref NativeCall call)
    {
        ReadOnlySpan<Value> arguments = call.Object<TupleObject>(1).Items;
        return call.Machine.Continuation.CallWith(Self(ref call)._origin, call.Object<DictObject>(2), arguments);
    }

    private static TupleObject AsTuple(Meter meter, Value value) =>
        value.Ref as TupleObject ?? meter.TakeObject(new TupleObject([value]));

    /// <summary>Adds a type argument, writing a class as just its name.</summary>
    public static void AddType(Parts parts, Value type)
    {
        if (type.Ref is ClassObject { Module: "builtins" or "types" } plain)
            parts.Add(plain.QualifiedName);
        else if (type.Ref is ClassObject known)
            parts.Add(known.Module).Add(".").Add(known.QualifiedName);
        else if (type.Ref == SingletonObject.Ellipsis)
            parts.Add("...");
        else
            parts.Add(type);
    }
}
