namespace Iridium.Vm.Values;

/// <remarks>The instructions that import modules.</remarks>
public sealed unsafe partial class ValueMachine
{
    /// <summary>
    /// The library module behind <c>sys.modules</c> and <c>importlib</c>. Once it has run, its function <c>load</c>
    /// performs the program's import statements, so that they see import hooks and changes to <c>sys.modules</c>.
    /// </summary>
    internal const string ImportModule = "_imports";

    /// <summary>
    /// IMPORT. The first import of a module runs its top-level code, after that of its parent packages.
    /// </summary>
    private bool Import(Op* op)
    {
        string name = NameOf(op);
        if (name.StartsWith('.'))
            return Exceptions.Throw(
                new ExceptionObject(
                    Classes.Of(ErrorKind.ImportError),
                    "attempted relative import with no known parent package"
                )
            );
        if (IsInUserCode && Modules.Find(ImportModule) is { } imports && Modules.IsInternal(ImportModule))
        {
            Value load = Modules.GetVariable(imports, "load");
            if (load.IsBound)
                return Invoke(ReturnKind.Store, load, [name]);
        }
        Meter.Scan<char>(name.Length);
        for (int dot = name.IndexOf('.'); ; dot = name.IndexOf('.', dot + 1))
        {
            string part = dot < 0 ? name : Meter.CopyString(name.AsSpan(0, dot));
            if (!TryImport(part, out bool runs))
                return Exceptions.Throw(
                    With(
                        new ExceptionObject(Classes.Of(ErrorKind.ModuleNotFoundError), DescribeMissingModule(part)),
                        "name",
                        part
                    )
                );
            if (runs)
                return false;
            if (dot < 0)
                break;
        }
        Register(op->A) = Modules.Find(name)!;
        return true;
    }

    [Bounded("The name is that of a module of the image, and one identifier.")]
    private string DescribeMissingModule(string name) =>
        name.LastIndexOf('.') is > 0 and var dot && !Modules.KindOf(name[..dot]).HasFlag(ModuleKind.Package)
            ? $"No module named '{name}'; '{name[..dot]}' is not a package"
            : $"No module named '{name}'{Library.NoteOnModule(Program.Files, name)}";

    /// <param name="name">A module whose parent package is already imported.</param>
    /// <param name="runs">Whether its top-level code has started. IMPORT is executed again when it completes.</param>
    private bool TryImport(string name, out bool runs)
    {
        runs = false;
        if (Modules.Find(name) is not null)
            return true;
        int number = Loader.LoadModule(name);
        if (number < 0 || !Program.HasTopLevelCode(number))
            return false;
        runs = true;
        Invoke(ReturnKind.Module, Modules.BeginImport(number), []);
        return true;
    }

    /// <summary>Re-executes the IMPORT after a module is initialized, to import whatever else it needs.</summary>
    private bool FinishImport(Op* op) => Import(op);

    /// <summary><c>from b import D</c>.</summary>
    private bool ImportFrom(Op* op)
    {
        string name = NameOf(op);
        Value from = Register(op->B);
        Value found = Attributes.FindAttribute(from, name);
        if (!found.IsBound && Outcome == NativeOutcome.Deferred && Prelude.Has("import_from"))
            return Complete(ReturnKind.Store, TryDeferred("import_from", from, name));
        if (found.IsBound || !IsMissing())
            return Complete(ReturnKind.Store, found);
        if (from.Ref is ModuleObject module)
        {
            if (SubmoduleOf(module, name) is { } within)
                return Finish(ReturnKind.Store, within);
            if (IsUnimportedSubmodule(module, name))
                return Invoke(ReturnKind.Store, Prelude.Get("import_submodule"), [module, name]);
            string place = module.IsLibrary ? "unknown location" : Program.Modules[module.Number].File;
            ErrorText message = $"cannot import name '{name}' from '{module.Name}' ({place})";
            return Exceptions.Throw(
                With(new ExceptionObject(Classes.Of(ErrorKind.ImportError), message.ToString()), "name", module.Name)
            );
        }
        return Throw(ErrorKind.ImportError, $"cannot import name '{name}'");
    }

    [Bounded("A module's name is short, and the other is an identifier.")]
    private ModuleObject? SubmoduleOf(ModuleObject package, string name) => Modules.Find($"{package.Name}.{name}");

    [Bounded("A module's name is short, and the other is an identifier.")]
    private bool IsUnimportedSubmodule(ModuleObject package, string name) =>
        Prelude.Has("import_submodule")
        && (Modules.Has($"{package.Name}.{name}") || Modules.Find(ImportModule) is not null);
}
