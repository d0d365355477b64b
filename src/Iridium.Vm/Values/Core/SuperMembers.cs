namespace Iridium.Vm.Values;

/// <summary><c>super(type, object)</c>. The compiler supplies the arguments of the zero-argument form.</summary>
internal static class SuperMembers
{
    public static MemberTable Table { get; } =
        new()
        {
            { "__new__", "cls, type=, object=, /", New },
            { "__thisclass__", static (ref call) => call.Object<SuperObject>(0).After },
            { "__self_class__", static (ref call) => call.Object<SuperObject>(0).Start },
            { "__self__", static (ref call) => call.Object<SuperObject>(0).Self },
        };

    /// <returns>Null if the object is neither an instance nor a subclass of the type.</returns>
    public static SuperObject? Of(ClassObject after, Value self) =>
        self.Ref is ClassObject type && type.IsSubclassOf(after) ? new SuperObject(after, self, type)
        : Classes.Of(self).IsSubclassOf(after) ? new SuperObject(after, self, Classes.Of(self))
        : null;

    private static Value New(ref NativeCall call)
    {
        if (!call.Has(1))
            return call.Raise(ErrorKind.RuntimeError, "super(): no arguments");
        if (!call.Has(2))
            return call.TypeError("super expected 2 arguments, got 1");
        if (call[1].Ref is not ClassObject after)
            return call.TypeError($"super() argument 1 must be a type, not {call[1].TypeName}");
        Value self = call[2];
        return Of(after, self) is { } super
            ? super
            : call.TypeError(
                $"super(type, obj): obj ({Describe(self)}) " + $"is not an instance or subtype of type ({after.Name})."
            );
    }

    private static string Describe(Value self) =>
        self.Ref is ClassObject type ? $"type {type.Name}" : $"instance of {Classes.Of(self).Name}";
}
