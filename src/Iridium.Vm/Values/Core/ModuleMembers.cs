namespace Iridium.Vm.Values;

/// <summary>The members of the module type.</summary>
internal static class ModuleMembers
{
    /// <summary>Error messages quote a module's name before anything is charged for them.</summary>
    private const int MaxNameLength = 1000;

    public static MemberTable Table { get; } =
        new()
        {
            { "__new__", "cls, name=, doc=None, *args, **kwargs", New },
            { "__init__", "self, name, doc=None", Initialize },
            { "__repr__", "self, /", static (ref call) => call.NewString(call[0].ToString()) },
        };

    /// <summary>A subclass may take other arguments, and names the module by calling <c>__init__</c>.</summary>
    private static Value New(ref NativeCall call)
    {
        ClassObject type = call.Object<ClassObject>(0);
        if (type.IsBuiltIn && !call.Has(1))
            return call.TypeError("module() missing required argument 'name' (pos 1)");
        if (type.IsBuiltIn && call.Object<TupleObject>(3).Count + call.Object<DictObject>(4).Count > 0)
            return call.TypeError("module() takes at most 2 arguments: name and doc");
        var module = new ModuleObject("?", ModuleObject.Dynamic)
        {
            Shape = new Shape(type),
            Attributes = new DictObject(call.Heap),
        };
        if (type.IsBuiltIn)
            Describe(ref call, module);
        return module;
    }

    private static Value Initialize(ref NativeCall call)
    {
        if (call.Object<ModuleObject>(0) is { Number: ModuleObject.Dynamic } module)
            Describe(ref call, module);
        return Value.None;
    }

    private static void Describe(ref NativeCall call, ModuleObject module)
    {
        module.Name = call.String(1) is { Length: <= MaxNameLength } name
            ? name
            : throw ProgramErrors.Value($"the name of a module has at most {MaxNameLength} characters");
        DictObject attributes = call.Machine.Attributes.AttributesOf(module);
        attributes.Set(call.Heap, "__name__", module.Name);
        attributes.Set(call.Heap, "__doc__", call[2]);
        foreach (string unset in (ReadOnlySpan<string>)["__package__", "__loader__", "__spec__"])
            attributes.Set(call.Heap, unset, Value.None);
    }
}
