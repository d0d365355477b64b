namespace Iridium.Vm.Values;

/// <summary>
/// The private built-ins by which code from <c>compile</c> uses its variables. They have no slots, because the same
/// code can run in any number of namespaces. A namespace is a module, a dict, or for local variables any mapping.
/// </summary>
internal static class Namespaces
{
    public static MemberTable Functions { get; } =
        new()
        {
            { "_get_name", "name, is_local, globals=, locals=, /", Get },
            { "_set_name", "name, is_local, value, /", static (ref call) => Set(ref call, call[2]) },
            { "_delete_name", "name, is_local, /", static (ref call) => Set(ref call, default) },
            {
                "_caller_globals",
                "",
                static (ref call) => call.Machine.Introspection.NamespaceOf(call.Machine.Introspection.UserDepth)
            },
            { "_caller_locals", "", static (ref call) => LocalsOf(call.Machine, call.Machine.Introspection.UserDepth) },
            { "_top_level_function", "code, /", CodeObject.ToFunction },
            {
                "_release_code",
                "",
                static (ref call) =>
                {
                    call.Machine.Loader.ReleaseUnusedCode();
                    return Value.None;
                }
            },
        };

    /// <summary>Returns the module behind a module's <c>__dict__</c>, and any other namespace as it is.</summary>
    public static Value Unwrap(Value space) =>
        space.Ref is DictObject { Class.IsBuiltIn: false, Attributes: { } attributes }
        && attributes.Get("_viewed_module") is { Ref: ModuleObject } module
            ? module
            : space;

    /// <summary>Returns the local namespace of a frame. For a function it is a copy of its variables.</summary>
    public static Value LocalsOf(ValueMachine machine, int depth) =>
        machine.Introspection.TopLevelNamespaceOf(depth) is { IsBound: true } space
            ? space
            : machine.Introspection.LocalsOf(depth);

    /// <summary>Looks a name up in a global namespace and then in its built-ins, without running user code.</summary>
    public static Value FindGlobal(ValueMachine machine, Value globals, string name)
    {
        if (Find(machine, globals, name) is { IsBound: true } found)
            return found;
        Value builtIns = Unwrap(globals).Ref is DictObject names ? names.Get("__builtins__") : default;
        return Find(machine, builtIns.IsBound ? builtIns : machine.Modules.Find("builtins")!, name);
    }

    /// <summary>Looks a name up in plain dicts, and then in built-ins that the program has not changed.</summary>
    /// <param name="locals">Unbound outside top-level code.</param>
    /// <returns>An unbound value if only the general lookup can tell.</returns>
    public static Value FindInDicts(ValueMachine machine, string name, Value globals, Value locals)
    {
        if (locals.IsBound)
        {
            if (locals.Ref is not DictObject own || own.Shape != machine.DictShape)
                return default;
            if (own.Get(name) is { IsBound: true } local)
                return local;
        }
        if (globals.Ref is not DictObject names || names.Shape != machine.DictShape)
            return default;
        if (names.Get(name) is { IsBound: true } global)
            return global;
        bool isUnchanged =
            names.Get("__builtins__").Ref is ModuleObject { Number: -1, Name: "builtins", Attributes: null };
        return isUnchanged && name is not ['_', ..] ? machine.LibraryIndex.FindBuiltIn(name) : default;
    }

    private static Value Find(ValueMachine machine, Value space, string name) =>
        Unwrap(space).Ref switch
        {
            ModuleObject module => machine.Modules.GetVariable(module, name),
            DictObject names => names.Get(name),
            _ => default,
        };

    /// <summary>Whether a namespace can be read and changed without calling its methods.</summary>
    private static bool IsPlain(Value space) => space.Ref is ModuleObject or DictObject { Class.IsBuiltIn: true };

    private static Value NamespaceIn(ref NativeCall call) =>
        Unwrap(
            call.Truth(1)
                ? call.Machine.Introspection.TopLevelNamespaceOf(call.Machine.Stack.Depth)
                : call.Machine.Introspection.NamespaceOf(call.Machine.Stack.Depth)
        );

    private static Value Get(ref NativeCall call)
    {
        ValueMachine machine = call.Machine;
        string name = call.Name(0);
        Value space = NamespaceIn(ref call);
        if (IsPlain(space) && Find(machine, space, name) is { IsBound: true } own)
            return own;
        Value outer = FindGlobal(machine, machine.Introspection.NamespaceOf(machine.Stack.Depth), name);
        if (!IsPlain(space))
            return outer.IsBound
                ? call.Defer("name_in_class", space, name, outer)
                : call.Defer("name_in_class", space, name);
        return outer.IsBound ? outer : call.Defer("undefined_name", name);
    }

    /// <summary>An unbound value deletes the variable.</summary>
    private static Value Set(ref NativeCall call, Value value)
    {
        string name = call.Name(0);
        Value space = NamespaceIn(ref call);
        if (space.Ref is ModuleObject module && (value.IsBound || Find(call.Machine, space, name).IsBound))
            call.Machine.Modules.SetVariable(module, name, value);
        else if (!value.IsBound)
            return call.Defer("delete_name", space, name);
        else if (IsPlain(space))
            ((DictObject)space.Ref!).Set(call.Heap, name, value);
        else
            return call.Defer("store_name", space, name, value);
        return Value.None;
    }
}
