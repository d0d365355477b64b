using System.Collections.Frozen;

namespace Iridium.Vm.Values;

/// <remarks>Modules. Compiled modules keep their variables in the slots of <see cref="Globals"/>.</remarks>
public sealed unsafe partial class ValueMachine
{
    /// <summary>
    /// The library module behind <c>sys.modules</c> and <c>importlib</c>. Once it has run, its function <c>load</c>
    /// performs the program's import statements, so that they see import hooks and changes to <c>sys.modules</c>.
    /// </summary>
    internal const string ImportModule = "_imports";

    /// <summary>The folder in which a program sees its files.</summary>
    private const string FilesRoot = "/app/";

    private readonly Dictionary<string, ModuleObject> _libraryModules = [];

    /// <summary>The imported modules, excluding the library's internal ones.</summary>
    internal IEnumerable<ModuleObject> ImportedModules
    {
        get
        {
            Meter.Loop(Modules.Length);
            return Modules
                .OfType<ModuleObject>()
                .Prepend(ModuleAt(0))
                .Concat(_libraryModules.Values)
                .Where(module => !IsInternal(module.Name));
        }
    }

    internal bool IsInternal(string module) =>
        Library.IsInternalModule(module) && KindOf(module).HasFlag(ModuleKind.Library);

    /// <summary>Whether a module can be imported, or has been.</summary>
    internal bool HasModule(string name) => KindOf(name) != ModuleKind.Missing;

    internal ModuleKind KindOf(string name)
    {
        if (Program.ModulesByName.TryGetValue(name, out int number))
        {
            ModuleCode module = Program.Modules[number];
            return (module.IsPackage ? ModuleKind.Package : ModuleKind.Module)
                | (module.IsLibrary ? ModuleKind.Library : 0);
        }
        return name == "builtins" || Library.Modules.ContainsKey(name)
            ? ModuleKind.Module | ModuleKind.Library
            : KindOfSource(name);
    }

    internal ModuleObject ModuleAt(int number) =>
        Modules[number] ??= new ModuleObject(Program.Modules[number].Name, number);

    /// <summary>
    /// Reads a variable for the program or, if the meter is another one, for a host that must not change the program.
    /// </summary>
    /// <remarks>
    /// The host gets a <see cref="GrowingString"/> as it is. Many can share one long head, so copying all would be
    /// unbounded.
    /// </remarks>
    private Value Read(ref Value variable, Meter payer) =>
        payer == Meter ? GrowingString.Finish(ref variable, Meter) : variable;

    /// <summary>Replaces the growing strings in the current module's variables by plain ones.</summary>
    internal void FinishStrings()
    {
        ModuleCode module = Program.Modules[Function.Code.Module];
        Meter.Loop(module.Globals.Length);
        foreach ((_, int slot) in module.Globals)
            GrowingString.Finish(ref Globals[slot], Meter);
    }

    internal Value FindInModule(ModuleObject module, string name)
    {
        if (Program.SlotOf(module.Number, name) is >= 0 and var slot && Globals[slot].IsBound)
            return GrowingString.Finish(ref Globals[slot], Meter);
        if (module.Attributes?.Find(name) is >= 0 and var index)
            return module.Attributes.ItemAt(index);
        if (name == "__name__")
            return module.Name;
        if (IsIntrinsic(module, name))
            return default;
        if (module.IsLibrary)
            return OwnCopyOf(MembersOf(module).GetValueOrDefault(name));
        return ImplicitVariable(module.Number, name);
    }

    /// <summary>
    /// Returns the value that a module's variable has before its first statement, or an unbound value.
    /// </summary>
    [Bounded("The name of a module is short.")]
    private Value ImplicitVariable(int number, string name)
    {
        ModuleCode module = Program.Modules[number];
        return name switch
        {
            "__name__" => module.Name,
            "__doc__" or "__spec__" or "__loader__" => Value.None,
            "__package__" when number == 0 => Value.None,
            "__package__" => module.IsPackage ? module.Name : module.Name[..Math.Max(0, module.Name.LastIndexOf('.'))],
            "__file__" when module.IsLibrary => module.File,
            "__file__" when number == 0 => FilesRoot
                + module.File[(module.File.AsSpan().LastIndexOfAny('/', '\\') + 1)..],
            "__file__" => Folder() + (module.IsPackage ? "/__init__.py" : ".py"),
            "__path__" when module.IsPackage => new ListObject(Meter.Unlimited(), module.IsLibrary ? [] : [Folder()]),
            _ => default(Value),
        };

        string Folder() => FilesRoot + module.Name.Replace('.', '/');
    }

    private static bool IsIntrinsic(ModuleObject module, string name) =>
        Intrinsics.IsHidden(name) && module.Name == "builtins";

    /// <summary>
    /// Mutable objects must not be shared, so a native module exposes a getter that creates one per program.
    /// </summary>
    private Value OwnCopyOf(Value member)
    {
        if (member.Ref is not PropertyObject { Getter.Ref: NativeFunction maker })
            return member;
        if (Singletons?.Get(maker.Name) is { IsBound: true } known)
            return known;
        var call = new NativeCall(this, [], maker);
        return AddSingleton(maker.Name, (HeapObject)maker.Code(ref call).Ref!);
    }

    private IReadOnlyDictionary<string, Value> MembersOf(ModuleObject module) =>
        module.Number == ModuleObject.Dynamic ? FrozenDictionary<string, Value>.Empty
        : module.Name == "builtins" ? Library.BuiltIns
        : Library.Modules[module.Name];

    /// <summary>An unbound value deletes the variable.</summary>
    internal void SetInModule(ModuleObject module, string name, Value value)
    {
        if (Program.SlotOf(module.Number, name) is >= 0 and var slot)
        {
            Globals[slot] = value;
            return;
        }
        if (module is { Name: "builtins", Number: not ModuleObject.Dynamic })
            ReplaceBuiltIn(name, FindInModule(module, name), value);
        module.Attributes ??= new DictObject(Meter);
        if (value.IsBound)
            module.Attributes.Set(Meter, name, value);
        else if (module.Attributes.Find(name) is >= 0 and var index)
            module.Attributes.RemoveAt(Meter, index);
    }

    /// <summary>
    /// Built-ins are shared by all programs, so set a variable in each module that uses the name instead.
    /// </summary>
    private void ReplaceBuiltIn(string name, Value before, Value value)
    {
        // Each module hashes the name.
        Meter.Loop(Modules.Length * (1L + name.Length / 16));
        for (int module = 0; module < Modules.Length; module++)
            if (
                !Program.Modules[module].IsLibrary
                && Program.SlotOf(module, name) is >= 0 and var slot
                && (!Globals[slot].IsBound || PlainData.AreSame(Meter, Globals[slot], before))
            )
                Globals[slot] = value;
    }

    /// <summary>Returns a copy of a module's variables, for <c>globals()</c> and <c>vars(module)</c>.</summary>
    /// <param name="module">The module.</param>
    /// <param name="payer">The meter to charge when the host inspects the program.</param>
    internal DictObject GlobalsOf(ModuleObject module, Meter? payer = null)
    {
        Meter meter = payer ?? Meter;
        // The dict charges for growing, but a module can mention many variables that are not bound.
        meter.Work((module.IsLibrary ? MembersOf(module).Count : Program.Modules[module.Number].Globals.Length) / 16);
        var globals = new DictObject(meter);
        globals.Set(meter, "__name__", module.Name);
        if (module.IsLibrary)
            foreach ((string name, Value member) in MembersOf(module))
                if (!IsIntrinsic(module, name))
                    globals.Set(meter, name, payer is null ? OwnCopyOf(member) : member);
        if (!module.IsLibrary)
            foreach ((string name, int slot) in Program.Modules[module.Number].Globals)
                if (Globals[slot].IsBound)
                    globals.Set(meter, name, Read(ref Globals[slot], meter));
        if (module.Attributes is { } attributes)
            CopyInto(globals, attributes, meter);
        return globals;
    }

    private DictObject Copy(DictObject from)
    {
        var copy = new DictObject(Meter);
        CopyInto(copy, from, Meter);
        return copy;
    }

    /// <summary>For dicts with string keys.</summary>
    private static void CopyInto(DictObject to, DictObject from, Meter meter)
    {
        meter.Work(from.Count);
        from.ChargeForDeletedEntries(meter);
        for (int index = 0; index < from.End; index++)
            if (from.IsAt(index))
                to.TrySet(meter, from.KeyAt(index), from.ItemAt(index));
    }

    /// <summary>
    /// IMPORT. The first import of a module runs its top-level code, after that of its parent packages.
    /// </summary>
    private bool Import(Op* op)
    {
        string name = NameOf(op);
        if (name.StartsWith('.'))
            return Throw(
                new ExceptionObject(
                    Classes.Of(ErrorKind.ImportError),
                    "attempted relative import with no known parent package"
                )
            );
        if (
            IsInUserCode
            && ModuleOf(ImportModule) is { } imports
            && IsInternal(ImportModule)
            && FindInModule(imports, "load") is { IsBound: true } load
        )
            return Invoke(ReturnKind.Store, load, [name]);
        Meter.Scan<char>(name.Length);
        for (int dot = name.IndexOf('.'); ; dot = name.IndexOf('.', dot + 1))
        {
            string part = dot < 0 ? name : Meter.CopyString(name.AsSpan(0, dot));
            if (!TryImport(part, out bool runs))
                return Throw(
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
        Register(op->A) = ModuleOf(name)!;
        return true;
    }

    [Bounded("The name is that of a module of the image, and one identifier.")]
    private string DescribeMissingModule(string name) =>
        name.LastIndexOf('.') is > 0 and var dot && !KindOf(name[..dot]).HasFlag(ModuleKind.Package)
            ? $"No module named '{name}'; '{name[..dot]}' is not a package"
            : $"No module named '{name}'{Library.NoteOnModule(Program.Files, name)}";

    /// <summary>Returns a module that is already imported or is native.</summary>
    internal ModuleObject? ModuleOf(string name)
    {
        if (name == "__main__")
            return ModuleAt(0);
        if (Program.ModulesByName.TryGetValue(name, out int number))
            return Modules[number];
        if (_libraryModules.TryGetValue(name, out ModuleObject? module))
            return module;
        return name == "builtins" || Library.Modules.ContainsKey(name)
            ? _libraryModules[name] = new ModuleObject(name, -1)
            : null;
    }

    /// <param name="name">A module whose parent package is already imported.</param>
    /// <param name="runs">Whether its top-level code has started. IMPORT is executed again when it completes.</param>
    private bool TryImport(string name, out bool runs)
    {
        runs = false;
        if (ModuleOf(name) is not null)
            return true;
        int number = LoadModule(name);
        if (number < 0 || !Program.HasTopLevelCode(number))
            return false;
        runs = true;
        Invoke(ReturnKind.Module, BeginImport(number), []);
        return true;
    }

    /// <summary>Creates a module and adds it to its package.</summary>
    /// <returns>Its top-level code, which the caller runs.</returns>
    [Bounded("The image names its modules.")]
    internal FunctionObject BeginImport(int number)
    {
        ModuleObject module = ModuleAt(number);
        int dot = module.Name.LastIndexOf('.');
        if (dot >= 0 && ModuleOf(module.Name[..dot]) is { } package)
            SetInModule(package, module.Name[(dot + 1)..], module);
        NameModule(number);
        return new FunctionObject(Program.Functions[Program.Modules[number].Main], []);
    }

    /// <summary>Sets the variables that a module has before its first statement.</summary>
    [Bounded("The image names its modules.")]
    private void NameModule(int number)
    {
        foreach (
            string name in (ReadOnlySpan<string>)
                ["__name__", "__file__", "__doc__", "__spec__", "__loader__", "__package__", "__path__"]
        )
        {
            if (Program.SlotOf(number, name) is >= 0 and var slot)
                Globals[slot] = ImplicitVariable(number, name);
        }
        // As in CPython, only the script gets the module itself.
        if (Program.SlotOf(number, "__builtins__") is >= 0 and var builtIns)
            Globals[builtIns] = number == 0 ? ModuleOf("builtins")! : GlobalsOf(ModuleOf("builtins")!);
    }

    /// <summary>Re-executes the IMPORT after a module is initialized, to import whatever else it needs.</summary>
    private bool FinishImport(Op* op) => Import(op);

    /// <summary><c>from b import D</c>.</summary>
    private bool ImportFrom(Op* op)
    {
        string name = NameOf(op);
        Value from = Register(op->B);
        Value found = FindAttribute(from, name);
        if (!found.IsBound && Outcome == NativeOutcome.Deferred && HasPrelude("import_from"))
            return Complete(ReturnKind.Store, TryDeferred("import_from", from, name));
        if (found.IsBound || !IsMissing())
            return Complete(ReturnKind.Store, found);
        if (from.Ref is ModuleObject module)
        {
            if (SubmoduleOf(module, name) is { } within)
                return Finish(ReturnKind.Store, within);
            if (IsUnimportedSubmodule(module, name))
                return Invoke(ReturnKind.Store, PreludeFunction("import_submodule"), [module, name]);
            string place = module.IsLibrary ? "unknown location" : Program.Modules[module.Number].File;
            ErrorText message = $"cannot import name '{name}' from '{module.Name}' ({place})";
            return Throw(
                With(new ExceptionObject(Classes.Of(ErrorKind.ImportError), message.ToString()), "name", module.Name)
            );
        }
        return Throw(ErrorKind.ImportError, $"cannot import name '{name}'");
    }

    [Bounded("A module's name is short, and the other is an identifier.")]
    private ModuleObject? SubmoduleOf(ModuleObject package, string name) => ModuleOf($"{package.Name}.{name}");

    [Bounded("A module's name is short, and the other is an identifier.")]
    private bool IsUnimportedSubmodule(ModuleObject package, string name) =>
        HasPrelude("import_submodule") && (HasModule($"{package.Name}.{name}") || ModuleOf(ImportModule) is not null);
}
