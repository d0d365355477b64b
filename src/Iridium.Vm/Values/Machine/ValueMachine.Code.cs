namespace Iridium.Vm.Values;

/// <remarks>Code that is compiled while the program runs. See <see cref="CodeUnit"/>.</remarks>
public sealed unsafe partial class ValueMachine
{
    /// <summary>
    /// The parameter of compiled top-level code that holds its global namespace. Every function of the unit captures it
    /// as its first cell.
    /// </summary>
    internal const string GlobalsVariable = ".globals";

    /// <summary>The second parameter of compiled top-level code, which holds its local namespace.</summary>
    internal const string LocalsVariable = ".locals";

    /// <summary>Unused units take at most about this fraction of the memory limit.</summary>
    private const int ReleasesInLimit = 8;

    /// <summary>The size of the units that were added since unused ones were last released.</summary>
    private long _addedCodeBytes;

    /// <summary>The image by whose numbers a snapshot refers to functions, instructions and variables.</summary>
    internal ProgramCode Numbering => (Continues ?? Program).Base;

    /// <summary>The depth of the innermost frame that is not the library's, or 0.</summary>
    internal int UserDepth
    {
        get
        {
            int depth = Depth;
            while (depth > 0 && Program.Modules[FrameAt(depth).Body.Code.Module].IsLibrary)
            {
                Meter.Work(1);
                depth--;
            }
            return depth;
        }
    }

    /// <summary>Loads the result of <c>compile</c>, and returns its top-level code.</summary>
    internal FunctionBody AddCode(byte[] image)
    {
        _addedCodeBytes += CodeUnit.BytesFor(image);
        return ChargeAndLoad(image, isModule: false).Main;
    }

    /// <summary>
    /// Releases the units that nothing refers to, if enough have been added. No native function may be holding a value
    /// that the program cannot reach, so this is a step of its own and not a part of every count.
    /// </summary>
    internal void ReleaseUnusedCode()
    {
        if (_addedCodeBytes < Meter.Limit / ReleasesInLimit)
            return;
        _addedCodeBytes = 0;
        Meter.Recount!();
        Program.Loaded!.ReleaseUnmarked(_lastMark);
    }

    /// <summary>Returns the index of a module, after compiling it if the image lacks it; or -1.</summary>
    /// <exception cref="ProgramError">The source has an error, or is too large.</exception>
    internal int LoadModule(string name)
    {
        if (Program.ModulesByName.TryGetValue(name, out int number))
            return number;
        if (KindOfSource(name) == ModuleKind.Missing)
            return -1;
        CodeUnit unit = ChargeAndLoad(Library.CompileModule(this, name), isModule: true);
        // The tables of modules and variables have no spare entries, so each module copies them.
        Meter.Loop(Globals.Length / 4);
        if (!unit.Source.IsLibrary && _libraryModules.GetValueOrDefault("builtins")?.Attributes is { } replaced)
            ApplyBuiltIns(unit.Source, replaced);
        return unit.Place.Module;
    }

    /// <summary>Adds a unit without charging for it.</summary>
    /// <inheritdoc cref="LoadedCode.Add"/>
    [ChargedByCaller("The image.")]
    internal CodeUnit Load(byte[] image, bool isModule, IEnumerable<string> strings)
    {
        CodeUnit unit = OwnTables().Add(image, isModule, strings);
        FitTables();
        return unit;
    }

    /// <summary>Returns the global namespace of an active frame: its module, or what <c>exec</c> was given.</summary>
    internal Value NamespaceOf(int depth)
    {
        if (depth == 0)
            return MainModule;
        FunctionBody body = FrameAt(depth).Body;
        if (!body.Code.FindsGlobalsByName)
            return ModuleAt(body.Code.Module);
        int register = body.Code.IsTopLevel ? 0 : body.FirstCell;
        // Before its first instruction, top-level code has not put its parameter into a cell.
        return RegisterOf(depth, register) is var variable && variable.Ref is CellObject cell ? cell.Content : variable;
    }

    /// <summary>Returns the local namespace of top-level code, or an unbound value for any other frame.</summary>
    internal Value TopLevelNamespaceOf(int depth) =>
        depth == 0 ? MainModule
        : FrameAt(depth).Body.Code is not { IsTopLevel: true } code ? default
        : code.FindsGlobalsByName ? RegisterOf(depth, 1)
        : ModuleAt(code.Module);

    /// <summary>Returns the <c>__name__</c> in a global namespace.</summary>
    internal Value ModuleNameIn(Value space) =>
        Namespaces.Unwrap(space).Ref switch
        {
            ModuleObject module => module.Name,
            DictObject names when names.Get("__name__") is { IsBound: true } name => name,
            _ => "builtins",
        };

    /// <summary>Tells whether a module can be compiled. A native module takes precedence over a file.</summary>
    private ModuleKind KindOfSource(string name)
    {
        Meter.Loop(8 + name.Length / 4);
        return name is "__main__" or "builtins" || Library.Modules.ContainsKey(name)
            ? ModuleKind.Missing
            : Library.FindSource(Program.Files, name);
    }

    [Prepaid("It takes the size of the unit, and charges for reading it.")]
    private CodeUnit ChargeAndLoad(byte[] image, bool isModule)
    {
        Meter.Take(CodeUnit.BytesFor(image));
        Meter.Work(500 + 2L * image.Length);
        return Load(image, isModule, []);
    }

    /// <summary>
    /// Gives a new module the built-ins that the program has replaced; see <see cref="ReplaceBuiltIn"/>.
    /// </summary>
    [Amortized("Loading the module has charged for each of its names.")]
    private void ApplyBuiltIns(ModuleCode module, DictObject replaced)
    {
        foreach ((string name, int slot) in module.Globals)
            Globals[slot] = replaced.Get(name);
    }

    /// <summary>Replaces the tables that all machines of the image share by a copy that can grow.</summary>
    [Bounded("It runs once, and the image decides the lengths of the tables.")]
    private LoadedCode OwnTables()
    {
        if (Program.Loaded is null)
        {
            Program = Program.CopyForLoading();
            FitTables();
        }
        return Program.Loaded!;
    }

    [Amortized("The tables of constants and caches double, and LoadModule charges for the others.")]
    private void FitTables()
    {
        Constants = Program.Constants;
        BuiltIns = Program.BuiltIns;
        Array.Resize(ref Globals, Program.Globals.Length);
        ModuleObject?[] modules = Modules;
        Array.Resize(ref modules, Program.Modules.Length);
        Modules = modules;
        int pages = Caches.Length;
        if (Program.Loaded!.Caches >> InlineCache.PageBits < pages)
            return;
        Array.Resize(ref Caches, 2 * (Program.Loaded.Caches >> InlineCache.PageBits));
        Caches.AsSpan(pages).Fill(InlineCache.EmptyPage);
    }

    /// <summary>Visits the loaded modules. Other units are visited with the first reference to their code.</summary>
    [Amortized("A recount or a search charges for it, and the memory limit bounds a snapshot.")]
    private void VisitLoadedCode(ObjectVisitor fields)
    {
        int count = Program.Loaded?.Modules.Count ?? -1;
        if (fields.SnapshotFormat is 0 or >= 8)
            fields.Visit(ref count);
        if (count < 0)
            return;
        LoadedCode loaded = OwnTables();
        fields.Visit(ref _addedCodeBytes);
        for (int index = 0; index < count; index++)
        {
            CodeUnit? unit = fields.IsReading ? null : loaded.Modules[index];
            fields.Visit(ref unit, isModule: true);
            if (unit is not { IsModule: true })
                throw Corrupt("A unit of code is not a module.");
        }
    }

    [Amortized("A recount or a search charges for it, and the memory limit bounds a snapshot.")]
    private void VisitLoadedModules(ObjectVisitor fields)
    {
        foreach (CodeUnit unit in Program.Loaded?.Modules ?? [])
        {
            for (int slot = unit.Place.Globals.Start; slot < unit.Place.Globals.End; slot++)
                fields.Visit(ref Globals[slot]);
            fields.Visit(ref Modules[unit.Place.Module]);
        }
    }
}
