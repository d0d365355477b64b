namespace Iridium.Vm.Values;

/// <summary>The members of <c>property</c>. The VM calls the accessors directly.</summary>
internal static class PropertyMembers
{
    public static MemberTable Table { get; } =
        new()
        {
            {
                "__new__",
                "cls, fget=None, fset=None, fdel=None, doc=None",
                static (ref call) => new PropertyObject(call[1], call[2], call[3], call[4], call.Object<ClassObject>(0))
            },
            { "__init__", "self, fget=None, fset=None, fdel=None, doc=None", Initialize },
            {
                "__name__",
                static (ref call) => call.Machine.Attributes.GetAttribute(Self(ref call).Getter, "__name__")
            },
            { "fget", static (ref call) => Self(ref call).Getter },
            { "fset", static (ref call) => Self(ref call).Setter },
            { "fdel", static (ref call) => Self(ref call).Deleter },
            { "__doc__", Documentation, SetDocumentation },
            {
                "__isabstractmethod__",
                static (ref call) =>
                    IsAbstract(Self(ref call).Getter)
                    || IsAbstract(Self(ref call).Setter)
                    || IsAbstract(Self(ref call).Deleter)
            },
            { "getter", "self, function, /", static (ref call) => With(ref call, call[1], Value.None, Value.None) },
            { "setter", "self, function, /", static (ref call) => With(ref call, Value.None, call[1], Value.None) },
            { "deleter", "self, function, /", static (ref call) => With(ref call, Value.None, Value.None, call[1]) },
            {
                "__get__",
                "self, instance, owner=None, /",
                static (ref call) =>
                    call[1].IsNone
                        ? call[0]
                        : call.Machine.Attributes.BindBuiltIn(call[0], call[1], Classes.Of(call[1]))
            },
            {
                "__set__",
                "self, instance, value, /",
                static (ref call) =>
                    Self(ref call).Setter is { IsNone: false } set
                        ? call.Call(set, call[1], call[2])
                        : MissingAccessor(ref call, "setter")
            },
            {
                "__delete__",
                "self, instance, /",
                static (ref call) =>
                    Self(ref call).Deleter is { IsNone: false } delete
                        ? call.Call(delete, call[1])
                        : MissingAccessor(ref call, "deleter")
            },
        };

    private static PropertyObject Self(ref NativeCall call) => call.Object<PropertyObject>(0);

    private static bool IsAbstract(Value function) =>
        (function.Ref as HeapObject)?.Attributes?.Get("__isabstractmethod__") is { IsBound: true } mark
        && (!Conditions.TryTruth(mark, out bool truth) || truth);

    private static Value Documentation(ref NativeCall call)
    {
        PropertyObject property = Self(ref call);
        return !property.Documentation.IsNone || property.Getter.IsNone
            ? property.Documentation
            : call.Machine.Attributes.GetAttribute(property.Getter, "__doc__");
    }

    private static Value SetDocumentation(ref NativeCall call)
    {
        PropertyObject property = Self(ref call);
        if (property.Mark == HeapObject.Shared)
            return call.Raise(ErrorKind.AttributeError, "readonly attribute");
        property.Fill(property.Getter, property.Setter, property.Deleter, call[1]);
        return Value.None;
    }

    private static Value Initialize(ref NativeCall call)
    {
        if (Self(ref call).Mark != HeapObject.Shared)
            Self(ref call).Fill(call[1], call[2], call[3], call[4]);
        return Value.None;
    }

    /// <summary>Copies the property. None keeps an accessor as it is.</summary>
    private static Value With(ref NativeCall call, Value getter, Value setter, Value deleter) =>
        call.Call(
            Self(ref call).Class,
            getter.IsNone ? Self(ref call).Getter : getter,
            setter.IsNone ? Self(ref call).Setter : setter,
            deleter.IsNone ? Self(ref call).Deleter : deleter,
            Self(ref call).Documentation
        );

    private static Value MissingAccessor(ref NativeCall call, string what)
    {
        ErrorText name = Self(ref call).Getter.Ref is FunctionObject getter
            ? (ErrorText)$"'{getter.Name}' "
            : (ErrorText)"";
        return call.Raise(
            ErrorKind.AttributeError,
            $"property {name}of '{Classes.Of(call[1]).QualifiedName}' object has no {what}"
        );
    }
}
