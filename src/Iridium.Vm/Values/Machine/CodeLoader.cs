namespace Iridium.Vm.Values;

/// <summary>
/// Adds code that was compiled while the program runs, and releases it again. See <see cref="CodeUnit"/>.
/// </summary>
internal sealed unsafe class CodeLoader(ValueMachine machine)
{
    /// <summary>Unused units take at most about this fraction of the memory limit.</summary>
    private const int ReleasesInLimit = 8;

    /// <summary>The size of the units that were added since unused ones were last released.</summary>
    private long _addedCodeBytes;

    private Meter Meter => machine.Meter;

    private ProgramCode Program => machine.Program;

    /// <summary>Loads the result of <c>compile</c>, and returns its top-level code.</summary>
    public FunctionBody AddCode(byte[] image)
    {
        _addedCodeBytes += CodeUnit.BytesFor(image);
        return ChargeAndLoad(image, isModule: false).Main;
    }

    /// <summary>
    /// Releases the units that nothing refers to, if enough have been added. No native function may be holding a value
    /// that the program cannot reach, so this is a step of its own and not a part of every count.
    /// </summary>
    public void ReleaseUnusedCode()
    {
        if (_addedCodeBytes < Meter.Limit / ReleasesInLimit)
            return;
        _addedCodeBytes = 0;
        machine.CountLiveBytes();
        Program.Loaded!.ReleaseUnmarked(machine.Marks.Last);
    }

    /// <summary>Returns the index of a module, after compiling it if the image lacks it; or -1.</summary>
    /// <exception cref="ProgramError">The source has an error, or is too large.</exception>
    public int LoadModule(string name)
    {
        if (Program.ModulesByName.TryGetValue(name, out int number))
            return number;
        if (KindOfSource(name) == ModuleKind.Missing)
            return -1;
        CodeUnit unit = ChargeAndLoad(machine.Library.CompileModule(machine, name), isModule: true);
        // The tables of modules and variables have no spare entries, so each module copies them.
        Meter.Loop(machine.Globals.Length / 4);
        if (
            !unit.Source.IsLibrary
            && machine.Modules.LibraryModules.GetValueOrDefault("builtins")?.Attributes is { } replaced
        )
            ApplyBuiltIns(unit.Source, replaced);
        return unit.Place.Module;
    }

    /// <summary>Adds a unit without charging for it.</summary>
    /// <inheritdoc cref="LoadedCode.Add"/>
    public CodeUnit Load(byte[] image, bool isModule, IEnumerable<string> strings)
    {
        CodeUnit unit = OwnTables().Add(image, isModule, strings);
        FitTables();
        return unit;
    }

    /// <summary>Tells whether a module can be compiled. A native module takes precedence over a file.</summary>
    public ModuleKind KindOfSource(string name)
    {
        Meter.Loop(8 + name.Length / 4);
        return name is "__main__" or "builtins" || machine.Library.Modules.ContainsKey(name)
            ? ModuleKind.Missing
            : machine.Library.FindSource(Program.Files, name);
    }

    private CodeUnit ChargeAndLoad(byte[] image, bool isModule)
    {
        Meter.Take(CodeUnit.BytesFor(image));
        Meter.Work(500 + 2L * image.Length);
        return Load(image, isModule, []);
    }

    /// <summary>
    /// Gives a new module the built-ins that the program has replaced; see <see cref="ModuleTable.ReplaceBuiltIn"/>.
    /// </summary>
    private void ApplyBuiltIns(ModuleCode module, DictObject replaced)
    {
        foreach ((string name, int slot) in module.Globals)
            machine.Globals[slot] = replaced.Get(name);
    }

    /// <summary>Replaces the tables that all machines of the image share by a copy that can grow.</summary>
    public LoadedCode OwnTables()
    {
        if (Program.Loaded is null)
        {
            machine.Program = Program.CopyForLoading();
            FitTables();
        }
        return Program.Loaded!;
    }

    [Bounded("The tables of constants and caches double, and LoadModule charges for the others.")]
    private void FitTables()
    {
        machine.Constants = Program.Constants;
        machine.BuiltIns = Program.BuiltIns;
        Array.Resize(ref machine.Globals, Program.Globals.Length);
        ModuleObject?[] modules = machine.Modules.All;
        Array.Resize(ref modules, Program.Modules.Length);
        machine.Modules.All = modules;
        int pages = machine.Caches.Length;
        if (Program.Loaded!.Caches >> InlineCache.PageBits < pages)
            return;
        Array.Resize(ref machine.Caches, 2 * (Program.Loaded.Caches >> InlineCache.PageBits));
        machine.Caches.AsSpan(pages).Fill(InlineCache.EmptyPage);
    }

    /// <summary>Visits the loaded modules. Other units are visited with the first reference to their code.</summary>
    public void VisitLoadedCode(ObjectVisitor fields)
    {
        int count = fields.Visit(Program.Loaded?.Modules.Count ?? -1);
        if (count < 0)
            return;
        LoadedCode loaded = OwnTables();
        fields.Visit(ref _addedCodeBytes);
        for (int index = 0; index < count; index++)
        {
            CodeUnit? unit = fields.IsReading ? null : loaded.Modules[index];
            fields.Visit(ref unit, isModule: true);
            if (unit is not { IsModule: true })
                throw MachineFields.Corrupt("A unit of code is not a module.");
        }
    }

    public void VisitLoadedModules(ObjectVisitor fields)
    {
        foreach (CodeUnit unit in Program.Loaded?.Modules ?? [])
        {
            for (int slot = unit.Place.Globals.Start; slot < unit.Place.Globals.End; slot++)
                fields.Visit(ref machine.Globals[slot]);
            fields.Visit(ref machine.Modules.All[unit.Place.Module]);
        }
    }
}
