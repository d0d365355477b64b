namespace Iridium.Vm.Values;

/// <summary>The instructions that import modules.</summary>
internal static unsafe class Imports
{
    /// <summary>
    /// The library module behind <c>sys.modules</c> and <c>importlib</c>. Once it has run, its function <c>load</c>
    /// performs the program's import statements, so that they see import hooks and changes to <c>sys.modules</c>.
    /// </summary>
    public const string ImportModule = "_imports";

    /// <summary>
    /// IMPORT. The first import of a module runs its top-level code, after that of its parent packages.
    /// </summary>
    public static bool Import(ValueMachine machine, Op* op)
    {
        string name = machine.NameOf(op);
        if (name.StartsWith('.'))
            return machine.Exceptions.Throw(
                new ExceptionObject(
                    Classes.Of(ErrorKind.ImportError),
                    "attempted relative import with no known parent package"
                )
            );
        if (
            machine.IsInUserCode
            && machine.Modules.Find(ImportModule) is { } imports
            && machine.Modules.IsInternal(ImportModule)
        )
        {
            Value load = machine.Modules.GetVariable(imports, "load");
            if (load.IsBound)
                return Calls.Invoke(machine, ReturnKind.Store, load, [name]);
        }
        machine.Meter.Scan<char>(name.Length);
        for (int dot = name.IndexOf('.'); ; dot = name.IndexOf('.', dot + 1))
        {
            string part = dot < 0 ? name : machine.Meter.CopyString(name.AsSpan(0, dot));
            if (!TryImport(machine, part, out bool runs))
                return machine.ThrowForName(ErrorKind.ModuleNotFoundError, DescribeMissingModule(machine, part), part);
            if (runs)
                return false;
            if (dot < 0)
                break;
        }
        machine.Register(op->A) = machine.Modules.Find(name)!;
        return true;
    }

    [Bounded("The name is that of a module of the image, and one identifier.")]
    private static string DescribeMissingModule(ValueMachine machine, string name) =>
        name.LastIndexOf('.') is > 0 and var dot && !machine.Modules.KindOf(name[..dot]).HasFlag(ModuleKind.Package)
            ? $"No module named '{name}'; '{name[..dot]}' is not a package"
            : $"No module named '{name}'{machine.Library.NoteOnModule(machine.Program.Files, name)}";

    /// <param name="name">A module whose parent package is already imported.</param>
    /// <param name="runs">Whether its top-level code has started. IMPORT is executed again when it completes.</param>
    private static bool TryImport(ValueMachine machine, string name, out bool runs)
    {
        runs = false;
        if (machine.Modules.Find(name) is not null)
            return true;
        int number = machine.Loader.LoadModule(name);
        if (number < 0 || !machine.Program.HasTopLevelCode(number))
            return false;
        runs = true;
        Calls.Invoke(machine, ReturnKind.Module, machine.Modules.BeginImport(number), []);
        return true;
    }

    /// <summary><c>from b import D</c>.</summary>
    public static bool ImportFrom(ValueMachine machine, Op* op)
    {
        string name = machine.NameOf(op);
        Value from = machine.Register(op->B);
        Value found = machine.Attributes.FindAttribute(from, name);
        if (!found.IsBound && machine.Outcome == NativeOutcome.Deferred && machine.Prelude.Has("import_from"))
            return Results.Complete(machine, ReturnKind.Store, machine.TryDeferred("import_from", from, name));
        if (found.IsBound || !machine.Continuation.IsMissing())
            return Results.Complete(machine, ReturnKind.Store, found);
        if (from.Ref is ModuleObject module)
        {
            if (SubmoduleOf(machine, module, name) is { } within)
                return Results.Finish(machine, ReturnKind.Store, within);
            if (IsUnimportedSubmodule(machine, module, name))
                return machine.CallPrelude(ReturnKind.Store, "import_submodule", module, name);
            string place = module.IsLibrary ? "unknown location" : machine.Program.Modules[module.Number].File;
            ErrorText message = $"cannot import name '{name}' from '{module.Name}' ({place})";
            return machine.ThrowForName(ErrorKind.ImportError, message.ToString(), module.Name);
        }
        return machine.Throw(ErrorKind.ImportError, $"cannot import name '{name}'");
    }

    [Bounded("A module's name is short, and the other is an identifier.")]
    private static ModuleObject? SubmoduleOf(ValueMachine machine, ModuleObject package, string name) =>
        machine.Modules.Find($"{package.Name}.{name}");

    [Bounded("A module's name is short, and the other is an identifier.")]
    private static bool IsUnimportedSubmodule(ValueMachine machine, ModuleObject package, string name) =>
        machine.Prelude.Has("import_submodule")
        && (machine.Modules.Has($"{package.Name}.{name}") || machine.Modules.Find(ImportModule) is not null);
}
