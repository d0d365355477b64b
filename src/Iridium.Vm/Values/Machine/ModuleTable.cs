using System.Collections.Frozen;

namespace Iridium.Vm.Values;

/// <summary>
/// The modules of one program. Compiled modules keep their variables in the slots of
/// <see cref="ValueMachine.Globals"/>.
/// </summary>
internal sealed class ModuleTable(ValueMachine machine)
{
    /// <summary>The folder in which a program sees its files.</summary>
    private const string FilesRoot = "/app/";

    /// <summary>The native modules that have been imported, by name.</summary>
    public readonly Dictionary<string, ModuleObject> LibraryModules = [];

    private Meter Meter => machine.Meter;

    private Heap Heap => machine.Heap;

    private ProgramCode Program => machine.Program;

    /// <summary>The imported modules, in image order.</summary>
    public ModuleObject?[] All { get; set; } = [];

    /// <summary>The index in the image of the module whose functions the host calls.</summary>
    public int MainNumber { get; set; }

    public ModuleObject Main => At(MainNumber);

    /// <summary>The imported modules, excluding the library's internal ones.</summary>
    public IEnumerable<ModuleObject> Imported
    {
        get
        {
            Meter.Loop(All.Length);
            return All.OfType<ModuleObject>()
                .Prepend(At(0))
                .Concat(LibraryModules.Values)
                .Where(module => !IsInternal(module.Name));
        }
    }

    /// <summary>The native modules that have been imported.</summary>
    public IEnumerable<ModuleObject> Native => LibraryModules.Values;

    public bool IsInternal(string module) =>
        machine.Library.IsInternalModule(module) && KindOf(module).HasFlag(ModuleKind.Library);

    /// <summary>Whether a module can be imported, or has been.</summary>
    public bool Has(string name) => KindOf(name) != ModuleKind.Missing;

    public ModuleKind KindOf(string name)
    {
        if (Program.ModulesByName.TryGetValue(name, out int number))
        {
            ModuleCode module = Program.Modules[number];
            return (module.IsPackage ? ModuleKind.Package : ModuleKind.Module)
                | (module.IsLibrary ? ModuleKind.Library : 0);
        }
        return name == "builtins" || machine.Library.Modules.ContainsKey(name)
            ? ModuleKind.Module | ModuleKind.Library
            : machine.Loader.KindOfSource(name);
    }

    public ModuleObject At(int number) => All[number] ??= new ModuleObject(Program.Modules[number].Name, number);

    /// <summary>
    /// Reads a variable for the program or, if the meter is another one, for a host that must not change the program.
    /// </summary>
    /// <remarks>
    /// The host gets a <see cref="GrowingString"/> as it is. Many can share one long head, so copying all would be
    /// unbounded.
    /// </remarks>
    public Value Read(ref Value variable, Meter payer) =>
        payer == Meter ? GrowingString.Finish(ref variable, Meter) : variable;

    /// <summary>Replaces the growing strings in the current module's variables by plain ones.</summary>
    public void FinishStrings()
    {
        ModuleCode module = Program.Modules[machine.Function.Code.Module];
        Meter.Loop(module.Globals.Length);
        foreach ((_, int slot) in module.Globals)
            GrowingString.Finish(ref machine.Globals[slot], Meter);
    }

    public Value GetVariable(ModuleObject module, string name)
    {
        if (Program.SlotOf(module.Number, name) is >= 0 and var slot && machine.Globals[slot].IsBound)
            return GrowingString.Finish(ref machine.Globals[slot], Meter);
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

    public static bool IsIntrinsic(ModuleObject module, string name) =>
        Intrinsics.IsHidden(name) && module.Name == "builtins";

    /// <summary>
    /// Mutable objects must not be shared, so a native module exposes a getter that creates one per program.
    /// </summary>
    private Value OwnCopyOf(Value member)
    {
        if (member.Ref is not PropertyObject { Getter.Ref: NativeFunction maker })
            return member;
        if (machine.Singletons?.Get(maker.Name) is { IsBound: true } known)
            return known;
        var call = new NativeCall(machine, [], maker);
        return machine.AddSingleton(maker.Name, (HeapObject)maker.Code(ref call).Ref!);
    }

    public IReadOnlyDictionary<string, Value> MembersOf(ModuleObject module) =>
        module.Number == ModuleObject.Dynamic ? FrozenDictionary<string, Value>.Empty
        : module.Name == "builtins" ? machine.Library.BuiltIns
        : machine.Library.Modules[module.Name];

    /// <summary>An unbound value deletes the variable.</summary>
    public void SetVariable(ModuleObject module, string name, Value value)
    {
        if (Program.SlotOf(module.Number, name) is >= 0 and var slot)
        {
            machine.Globals[slot] = value;
            return;
        }
        if (module is { Name: "builtins", Number: not ModuleObject.Dynamic })
            ReplaceBuiltIn(name, GetVariable(module, name), value);
        module.Attributes ??= new DictObject(Heap);
        if (value.IsBound)
            module.Attributes.Set(Heap, name, value);
        else if (module.Attributes.Find(name) is >= 0 and var index)
            module.Attributes.RemoveAt(Meter, index);
    }

    /// <summary>
    /// Built-ins are shared by all programs, so set a variable in each module that uses the name instead.
    /// </summary>
    private void ReplaceBuiltIn(string name, Value before, Value value)
    {
        // Each module hashes the name.
        Meter.Loop(All.Length * (1L + name.Length / 16));
        for (int module = 0; module < All.Length; module++)
        {
            int slot = Program.Modules[module].IsLibrary ? -1 : Program.SlotOf(module, name);
            if (slot < 0)
                continue;
            if (!machine.Globals[slot].IsBound || PlainData.AreSame(Meter, machine.Globals[slot], before))
                machine.Globals[slot] = value;
        }
    }

    /// <summary>Returns a copy of a module's variables, for <c>globals()</c> and <c>vars(module)</c>.</summary>
    /// <param name="payer">The heap to charge when the host inspects the program.</param>
    public DictObject GlobalsOf(ModuleObject module, Heap? payer = null)
    {
        Heap heap = payer ?? Heap;
        // The dict charges for growing, but a module can mention many variables that are not bound.
        heap.Meter.Work(
            (module.IsLibrary ? MembersOf(module).Count : Program.Modules[module.Number].Globals.Length) / 16
        );
        var globals = new DictObject(heap);
        globals.Set(heap, "__name__", module.Name);
        if (module.IsLibrary)
            foreach ((string name, Value member) in MembersOf(module))
                if (!IsIntrinsic(module, name))
                    globals.Set(heap, name, payer is null ? OwnCopyOf(member) : member);
        if (!module.IsLibrary)
            foreach ((string name, int slot) in Program.Modules[module.Number].Globals)
                if (machine.Globals[slot].IsBound)
                    globals.Set(heap, name, Read(ref machine.Globals[slot], heap.Meter));
        if (module.Attributes is { } attributes)
            CopyInto(globals, attributes, heap);
        return globals;
    }

    public DictObject Copy(DictObject from)
    {
        var copy = new DictObject(Heap);
        CopyInto(copy, from, Heap);
        return copy;
    }

    /// <summary>For dicts with string keys.</summary>
    public static void CopyInto(DictObject to, DictObject from, Heap heap)
    {
        heap.Meter.Work(from.Count);
        from.ChargeForDeletedEntries(heap.Meter);
        foreach (int index in from.Indexes)
            to.TrySet(heap, from.KeyAt(index), from.ItemAt(index));
    }

    /// <summary>Returns a module that is already imported or is native.</summary>
    public ModuleObject? Find(string name)
    {
        if (name == "__main__")
            return At(0);
        if (Program.ModulesByName.TryGetValue(name, out int number))
            return All[number];
        if (LibraryModules.TryGetValue(name, out ModuleObject? module))
            return module;
        return name == "builtins" || machine.Library.Modules.ContainsKey(name)
            ? LibraryModules[name] = new ModuleObject(name, -1)
            : null;
    }

    /// <summary>Creates a module and adds it to its package.</summary>
    /// <returns>Its top-level code, which the caller runs.</returns>
    public FunctionObject BeginImport(int number)
    {
        ModuleObject module = At(number);
        int dot = module.Name.LastIndexOf('.');
        if (dot >= 0 && Find(module.Name[..dot]) is { } package)
            SetVariable(package, module.Name[(dot + 1)..], module);
        NameModule(number);
        return new FunctionObject(Program.Functions[Program.Modules[number].Main], []);
    }

    /// <summary>Sets the variables that a module has before its first statement.</summary>
    public void NameModule(int number)
    {
        foreach (
            string name in (ReadOnlySpan<string>)
                ["__name__", "__file__", "__doc__", "__spec__", "__loader__", "__package__", "__path__"]
        )
        {
            if (Program.SlotOf(number, name) is >= 0 and var slot)
                machine.Globals[slot] = ImplicitVariable(number, name);
        }
        // As in CPython, only the script gets the module itself.
        if (Program.SlotOf(number, "__builtins__") is >= 0 and var builtIns)
            machine.Globals[builtIns] = number == 0 ? Find("builtins")! : GlobalsOf(Find("builtins")!);
    }

    public void VisitLibraryModules(ObjectVisitor fields)
    {
        int count = fields.Visit(LibraryModules.Count);
        if (fields.IsReading)
        {
            for (int left = count; left > 0; left--)
            {
                string? name = null;
                ModuleObject? module = null;
                fields.Visit(ref name);
                fields.Visit(ref module);
                LibraryModules[name!] = module!;
            }
            return;
        }
        foreach ((string known, ModuleObject its) in LibraryModules)
        {
            string? name = known;
            ModuleObject? module = its;
            fields.Visit(ref name);
            fields.Visit(ref module);
        }
    }

    /// <summary>
    /// Gives this machine each module that the other has imported and the image has, and records which object replaces
    /// which.
    /// </summary>
    /// <param name="numbers">For each module of the other machine, its number in this image, or -1.</param>
    public void TakeFrom(ValueMachine other, int[] numbers, Dictionary<HeapObject, HeapObject> replacements)
    {
        foreach (
            ModuleObject module in other.Modules.All.OfType<ModuleObject>().Concat(other.Modules.LibraryModules.Values)
        )
        {
            if (!module.IsLibrary && numbers[module.Number] < 0)
                continue;
            if ((module.IsLibrary ? Find(module.Name) : At(numbers[module.Number])) is not { } own)
                continue;
            own.Identity = module.Identity;
            foreach ((string name, Value value) in DictObject.NamedIn(module.Attributes))
                if (Program.SlotOf(own.Number, name) < 0)
                    (own.Attributes ??= new DictObject(Heap)).Set(Heap, name, value);
            replacements[module] = own;
        }
    }
}
