using System.Collections.Immutable;
using Iridium.Palladium.Errors;
using Iridium.Palladium.Library;
using Iridium.Palladium.Library.Modules.Programs;
using Iridium.Palladium.Linkage;
using Iridium.Palladium.Names;
using Iridium.Vm.Image;
using Iridium.Vm.Values;

namespace Iridium.Palladium.Code;

/// <summary>Compiles a program's sources and everything that they import into an image.</summary>
/// <param name="find">Looks up the program's other modules by name, and returns null for unknown ones.</param>
/// <param name="files">The files that the image will carry.</param>
internal sealed class ProgramCompiler(Func<string, PythonModule?> find, ProgramFiles files, CompileBudget budget)
{
    public const string MainModule = "__main__";

    /// <summary>
    /// The most errors, and the most warnings, of all modules together. Hosts format and store each of them.
    /// </summary>
    private const int MaxErrors = 1000;

    /// <summary>
    /// How much of the program's files is compiled into its image. Code in an image is shared by all programs and stays
    /// out of their snapshots, but a large package must not cost more than is used. The rest is compiled on import.
    /// </summary>
    private const int MaxCharactersOfFiles = 1_500_000;

    private static readonly Lazy<ImageBuilder> Prelude = new(MakePrelude);
    private static bool _isWarmingUp;

    private readonly Dictionary<string, SourceModule?> _modules = [];

    /// <summary>The modules in discovery order, which determines their indexes in the image.</summary>
    private readonly List<SourceModule> _found = [];

    private readonly Dictionary<SourceModule, Findings> _findings = [];

    private readonly CompileBudget _budgetOfFiles = budget.ForFiles(MaxCharactersOfFiles);

    /// <summary>The modules of the program's files that are left to be compiled when they are imported.</summary>
    private readonly HashSet<string> _deferred = [];

    /// <summary>The packages that <see cref="WarnOfReplacedCopies"/> has looked for.</summary>
    private readonly HashSet<string> _replaced = [];

    private readonly List<ConnectionUse> _connections = [];
    private HostFunctions? _host;

    private HostDeclarations Declarations => field ??= new(_modules.GetValueOrDefault, FindEvents);

    private ReachableCode Reachable => field ??= new ReachableCode(Find);

    private PythonModule? FindEvents() => find("host") is { IsStub: true } stub ? stub : _host?.EventStub;

    /// <param name="source">The main module.</param>
    /// <param name="shape">The platform's script conventions, if any.</param>
    /// <param name="tests">
    /// The test modules, if the source is only a test driver. Assertions then report their operands.
    /// </param>
    /// <param name="host">Says what the program is granted.</param>
    public Compilation Compile(SourceText source, ProgramShape? shape, string[]? tests, HostFunctions? host)
    {
        _host = host;
        WarmUp();
        // The other core is busy with the library, which the checks below wait for.
        GC.KeepAlive(Prelude.Value);
        SourceModule main = SourceModule.Read(MainModule, source, isOfLibrary: tests is not null, shape: shape);
        _found.Add(main);
        if (shape is { Prelude.Length: > 0 })
            _found.Add(_modules[ShapedModule.Prelude] = ShapedModule.ReadPrelude(shape));
        Reachable.AddAll(main);
        Reachable.AddImportsByCall();
        Reachable.AddReexportedModules();
        Reachable.AddIfUsed(Imports.ImportModule, "load");
        Reachable.AddIfUsed(Codecs.PythonModule, "convert");
        if (tests is not null)
            Reachable.AddIfUsed(WebhookRequest.PythonModule, "deliver");
        AddEventLoopIfNeeded();
        foreach (string name in tests is null ? [] : new[] { "run", "sleep", "ensure_future" })
            Reachable.AddIfUsed("asyncio", name);
        Reachable.AddClassesOfHints();
        HashSet<string> required = FindRequiredModules(main);
        DeferOptionalModulesWithErrors(required);
        CompleteIfOpen();
        var own = new UserDefinedNames(_found, FindEvents) { Deferred = _deferred };
        foreach (SourceModule module in _found.ToArray())
        {
            if (module is not { IsLibrary: false, Errors.Count: 0 })
                continue;
            bool hasTests = tests?.Contains(module.Name) == true;
            bool isImported = module != main && module.Name != ShapedModule.Prelude;
            Findings findings = _findings[module] = new Findings(module, isImported)
            {
                Files = files,
                IsAlwaysImported = hasTests || required.Contains(module.Name),
            };
            Handler[] handlers = module.Handlers.ReadAll();
            HashSet<string> started = [.. handlers.Select(handler => handler.Function)];
            new LibraryCheck(module, findings, Find, own, host, hasTests) { EntryPoints = started }.Run();
            module.Handlers.Check(findings, maySubscribe: !isImported || tests is not null, FindEvents);
            WarnOfReplacedCopies(module, findings);
            bool isDeployed = tests is null && (handlers.Length > 0 || host is { IsOfNode: true });
            FindMistakes(module, handlers, host, isDeployed, hasTests);
            if (hasTests)
                NoEffectCheck.RunOnTests(module);
        }
        if (_findings.Values.Any(findings => findings.Placeholders.Count > 0))
            Reachable.AddAll(Find(Findings.PlaceholderModule)!);
        ImmutableArray<SourceError> warnings = Warnings();
        ImmutableArray<SourceError> errors = Errors();
        if (!errors.IsEmpty)
            return new Compilation(null, errors, warnings) { Connections = [.. _connections] };
        // Tests have no host to ask, so they get all events that the stub declares.
        main.Signatures = HostSignatures.Format(
            tests is null
                ? host?.EventsOf(main.Handlers.ReadAll()) ?? []
                : HostModule.EventsOf(FindEvents()?.Text ?? "")
        );
        byte[] image = Write(explainsAsserts: tests is not null);
        if (image.Length > Vm.Isa.Limits.MaxImageBytes)
            throw new ProgramTooLargeException(
                source.Name,
                $"its image has more than {Vm.Isa.Limits.MaxImageBytes} bytes"
            );
        // Some limits are detected only during code generation.
        errors = Errors();
        return new Compilation(errors.IsEmpty ? image : null, errors, warnings) { Connections = [.. _connections] };
    }

    /// <summary>Runs the checks for code that is valid, but does not do what its author meant.</summary>
    private void FindMistakes(
        SourceModule module,
        Handler[] handlers,
        HostFunctions? host,
        bool isDeployed,
        bool hasTests
    )
    {
        // A package is usually someone else's code, which the author of the script cannot correct.
        bool checksAll = isDeployed && !module.IsPackage && !module.Name.Contains('.');
        if (!checksAll && !module.Names.Scopes.Any(scope => scope.IsAsync))
            return;
        var index = new ModuleIndex(module, _findings[module], _modules.GetValueOrDefault);
        new CoroutineCheck(index, Declarations, handlers, hasTests).Run();
        if (!checksAll)
            return;
        new DeclaredValueCheck(index, new DeclaredValues(index, Declarations, handlers), Declarations).Run();
        AssignmentCheck.Run(index, handlers);
        EnvironmentCheck.Run(index);
        new InstanceCheck(index, handlers, new HookCheck(index, Declarations, host?.WritingNames ?? [])).Run();
        _connections.AddRange(new ConnectionReader(index).Read().Take(ErrorList.MaxErrors - _connections.Count));
    }

    /// <summary>
    /// Starts to build the library and the prelude on another core, once per process, so that the first program waits
    /// less.
    /// </summary>
    /// <param name="buildsPrelude">False if the process may never compile. An image has its own prelude.</param>
    public static void WarmUp(bool buildsPrelude = true)
    {
        if (Interlocked.Exchange(ref _isWarmingUp, true))
            return;
        // A failure is reported to the thread that needs the result.
        Task.Factory.StartNew(
            () =>
            {
                GC.KeepAlive(StandardLibrary.Instance);
                if (buildsPrelude)
                    new ImageBuilder(Prelude.Value).ToBytes();
            },
            CancellationToken.None,
            TaskCreationOptions.LongRunning,
            TaskScheduler.Default
        );
    }

    /// <summary>Module 1 of every image. It has no top-level code.</summary>
    private static ModuleCode PreludeModule(int main) => new("<prelude>", "<prelude>", main, null) { IsLibrary = true };

    /// <summary>
    /// The host runs async functions and background tasks through these modules, so their use cannot be traced.
    /// </summary>
    private void AddEventLoopIfNeeded()
    {
        bool needsNoLoop =
            !Reachable.Has(TasksModule.LoopModule)
            && !_found.Exists(module => !module.IsLibrary && module.Names.Scopes.Any(scope => scope.IsAsync));
        if (needsNoLoop)
            return;
        Reachable.AddAll(Find(TasksModule.StepsModule)!);
        Reachable.AddAll(Find(TasksModule.LoopModule)!);
    }

    /// <summary>Returns the modules that a chain of unconditional, top-level import statements leads to.</summary>
    private HashSet<string> FindRequiredModules(SourceModule main)
    {
        var required = new HashSet<string>();
        var waiting = new Stack<SourceModule>([main]);
        while (waiting.TryPop(out SourceModule? module))
        {
            foreach (string name in module.Tree.Body.SelectMany(module.ModulesImportedBy))
            {
                module.Errors.Source.Spend();
                if (required.Add(name) && _modules.GetValueOrDefault(name) is { IsLibrary: false } imported)
                    waiting.Push(imported);
            }
        }
        return required;
    }

    /// <summary>
    /// A package can have modules for other versions of Python, which it never imports here. Such a module raises its
    /// error if it is imported after all.
    /// </summary>
    private void DeferOptionalModulesWithErrors(HashSet<string> required)
    {
        HashSet<string> named =
        [
            .. _found[0].Names.Imports.SelectMany(import => _found[0].ModulesImportedBy(import.Statement)),
        ];
        foreach (SourceModule module in _found.FindAll(module => module.Errors.Count > 0 && module.Name.Contains('.')))
        {
            bool isAskedFor = required.Contains(module.Name) || named.Contains(module.Name);
            if (isAskedFor || ModuleFiles.PathOf(files, module.Name) is null)
                continue;
            _found.Remove(module);
            _modules[module.Name] = null;
            _deferred.Add(module.Name);
        }
    }

    /// <summary>
    /// A program that can load code at run time gets whole modules, because that code can use any part of them. What
    /// the image lacks altogether is compiled when it is imported.
    /// </summary>
    private void CompleteIfOpen()
    {
        if (_deferred.Count == 0 && !Reachable.CanLoadCode())
            return;
        Reachable.AddAll(Find(Imports.ImportModule)!);
        Reachable.AddAll(Find(OptionalAttributes.Module)!);
        Reachable.Complete(_found);
        AddEventLoopIfNeeded();
        Reachable.Complete(_found);
    }

    /// <summary>Warns once for each package that the library replaces, at its first import.</summary>
    private void WarnOfReplacedCopies(SourceModule module, Findings findings)
    {
        foreach (FoundImport import in module.Names.Imports)
        {
            foreach (string name in module.ModulesImportedBy(import.Statement).Where(ModuleFiles.IsReplaced))
            {
                string package = name.Split('.')[0];
                if (_replaced.Add(package) && find(package) is { IsStub: false })
                    findings.AddWarning(
                        import.Statement.Span,
                        $"the program's own copy of '{package}' is ignored, and Iridium's is used",
                        "remove the copy; if it is another module of that name, rename it"
                    );
            }
        }
    }

    private ImmutableArray<SourceError> Warnings() =>
        [
            .. _found
                .Where(module => !module.IsLibrary)
                .SelectMany(module =>
                    NameCheck
                        .Run(module.AsWritten)
                        .Concat(NoEffectCheck.Run(module.AsWritten))
                        .Concat(_findings.GetValueOrDefault(module)?.Warnings.Sorted() ?? [])
                        .OrderBy(warning => warning.Line)
                )
                .Take(MaxErrors),
        ];

    private ImmutableArray<SourceError> Errors() =>
        [.. _found.Where(module => !module.IsLibrary).SelectMany(module => module.Errors.Sorted()).Take(MaxErrors)];

    private SourceModule? Find(string name)
    {
        _found[0].Errors.Source.Spend(1 + name.Length / 16);
        if (_modules.TryGetValue(name, out SourceModule? known))
            return known;
        SourceModule? module = (ModuleFiles.IsReserved(name) ? null : find(name)) switch
        {
            { IsStub: true } stub => SourceModule.ReadStub(name, stub),
            { } own when !ModuleFiles.IsReplaced(name) => ReadOwn(name, own),
            _ => LibrarySources.Find(name) ?? ReadFolder(name),
        };
        _modules[name] = module;
        if (module is null)
            return null;
        _found.Add(module);
        AddPackagesAround(name);
        return module;
    }

    /// <returns>Null if the module is deferred.</returns>
    private SourceModule? ReadOwn(string name, PythonModule own)
    {
        bool isInFiles = ModuleFiles.PathOf(files, name) is not null;
        if (isInFiles && !_budgetOfFiles.HasRoomFor(own.Text))
        {
            _deferred.Add(name);
            return null;
        }
        SourceText source = (isInFiles ? _budgetOfFiles : budget).Admit(own.Text, own.File);
        return SourceModule.Read(name, source, own.IsPackage).AsImported();
    }

    private SourceModule? ReadFolder(string name) =>
        !LibrarySources.Has(name) && ModuleFiles.KindOf(files, name) == ModuleKind.Package
            ? SourceModule.Read(name, new SourceText("", name), isPackage: true)
            : null;

    /// <summary>A folder needs no <c>__init__.py</c>. It is a package because it contains a module.</summary>
    private void AddPackagesAround(string module)
    {
        foreach (string name in ReachableCode.PackagesAround(module))
        {
            if (Find(name) is null && !LibrarySources.Has(name) && !_deferred.Contains(name))
                _found.Add(_modules[name] = SourceModule.Read(name, budget.Admit("", name), isPackage: true));
        }
    }

    private byte[] Write(bool explainsAsserts)
    {
        var image = new ImageBuilder(Prelude.Value);
        for (int i = 0; i < _found.Count; i++)
        {
            SourceModule module = _found[i];
            var context = new ModuleContext(image, i == 0 ? 0 : i + 1, module, StarNames)
            {
                AccumulatesGlobals = true,
                UnusedImports = _findings.GetValueOrDefault(module)?.UnusedImports ?? [],
                Settings = module.SettingSites,
                Placeholders = _findings.GetValueOrDefault(module)?.Placeholders ?? [],
                IsSubmodule = IsSubmodule,
                IsInternal = name => LibrarySources.IsInternal(name, _modules.GetValueOrDefault),
                ExplainsAsserts = explainsAsserts && !module.IsLibrary,
            };
            int main = FunctionCompiler.WriteModule(context, Reachable.StatementsOf(module));
            image.AddModule(module.ToCode(main, includesSource: !module.IsLibrary));
            if (i == 0)
                image.AddModule(PreludeModule(main));
        }
        return image.ToBytes();
    }

    /// <summary>
    /// Builds the prelude, which is identical in every image. Its module follows the main module and has no top-level
    /// code.
    /// </summary>
    private static ImageBuilder MakePrelude()
    {
        var image = new ImageBuilder();
        foreach (SourceModule part in LibrarySources.Prelude)
            FunctionCompiler.WritePrelude(new ModuleContext(image, 1, part, _ => []) { IsPrelude = true });
        return image;
    }

    /// <summary>Whether a name in a package refers only to a submodule.</summary>
    private bool IsSubmodule(string package, string name)
    {
        if (_modules.GetValueOrDefault($"{package}.{name}") is null)
            return false;
        if (_modules.GetValueOrDefault(package) is not { } around)
            return package == LibrarySources.NativePackage;
        IEnumerable<TopLevelStatement> binding = around.Names.Binding[name];
        around.Errors.Source.Spend(binding.Count() / 64);
        return binding.All(statement => statement.Imports.Count > 0);
    }

    private ImmutableArray<string> StarNames(string module) =>
        _modules.GetValueOrDefault(module)?.PublicNames() ?? LibrarySources.PublicNames(module);
}
