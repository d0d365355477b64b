using Iridium.Palladium.Errors;
using Iridium.Palladium.Library;
using Iridium.Palladium.Library.Modules.Programs;
using Iridium.Palladium.Names;
using Iridium.Palladium.Syntax;

namespace Iridium.Palladium.Code;

/// <summary>
/// Reports, at compile time, uses of modules and members that the library lacks. Harmless uses are ignored: optional
/// imports, unused imports of what CPython has, and code in functions that are never called.
/// </summary>
internal sealed class LibraryCheck
{
    /// <summary>Each suggestion compares a name with all names in a module.</summary>
    private const int MaxSuggestions = 20;

    /// <summary>The attributes that every module has.</summary>
    private static readonly HashSet<string> ModuleMembers =
    [
        "__name__",
        "__doc__",
        "__file__",
        "__dict__",
        "__all__",
        "__package__",
        "__path__",
        "__spec__",
    ];

    private readonly SourceModule _module;
    private readonly Findings _findings;
    private readonly Func<string, SourceModule?> _find;
    private readonly UserDefinedNames _own;
    private readonly bool _allowsPrograms;
    private readonly bool _usesPath;
    private readonly HashSet<string> _read = [];
    private readonly HashSet<string> _missingModules = [];
    private readonly HashSet<int> _reported = [];
    private readonly Dictionary<string, string?> _modulesOfNames = [];
    private readonly Dictionary<Scope, bool> _called = [];

    /// <summary>For each import, the number of missing modules and names before it.</summary>
    private readonly List<int> _missingBefore = [];

    private int _missing;
    private bool _hasTests;
    private IReadOnlyDictionary<string, string>? _missingGrants;

    private LibraryCheck(
        SourceModule module,
        Findings findings,
        Func<string, SourceModule?> find,
        UserDefinedNames own,
        bool allowsPrograms
    )
    {
        _module = module;
        _findings = findings;
        _find = find;
        _own = own;
        _allowsPrograms = allowsPrograms;
        _usesPath = module.Names.GlobalUses.Exists(use => use is { Name: "sys", Member: "path" });
        foreach (TopLevelStatement statement in module.Names.TopLevel)
            _read.UnionWith(statement.Reads);
    }

    /// <returns>The imports to omit because their targets are missing and unused.</returns>
    /// <param name="allowsPrograms">Whether the <c>iridium</c> module is available.</param>
    /// <param name="hasTests">Whether the module has tests, which are called without being referenced.</param>
    /// <param name="missingGrants">The host's <see cref="HostFunctions.MissingGrants"/>.</param>
    public static IReadOnlySet<object> Run(
        SourceModule module,
        Findings findings,
        Func<string, SourceModule?> find,
        UserDefinedNames own,
        bool allowsPrograms,
        bool hasTests = false,
        IReadOnlyDictionary<string, string>? missingGrants = null
    )
    {
        var unused = new HashSet<object>(ReferenceEqualityComparer.Instance);
        var check = new LibraryCheck(module, findings, find, own, allowsPrograms)
        {
            _hasTests = hasTests,
            _missingGrants = missingGrants,
        };
        check._read.UnionWith(own.NamesUsedFrom(module.Name));
        check.RecordExternalUses();
        if (findings.IsImported)
            findings.Placeholders.UnionWith(Placeholders.FindMembers(module));
        foreach (FoundImport import in module.Names.Imports)
        {
            check._missingBefore.Add(check._missing);
            check.Check(import, unused);
        }
        foreach (UnsupportedUse use in module.Names.Unsupported.Where(use => check.IsCalled(use.Scope)))
            findings.Add(SourceErrorKind.TypeError, use.Span, ErrorMessages.NotSupported(use.What), use.Instead);
        foreach (NameRead inside in module.Names.InternalsUses)
            check.Check(inside);
        foreach (GlobalUse use in module.Names.GlobalUses)
            check.Check(use);
        check.CheckStarImport();
        var calls = new HostCallCheck(module, find);
        // Check all functions, because those that the program never calls can be called by the host.
        foreach (FoundCall call in module.Names.Calls)
            calls.Check(call);
        var unsupported = new UnsupportedApiCheck(module, findings, own, check.IsPythonName, check.IsCalled);
        unsupported.Run(check._reported);
        if (missingGrants is not null)
            ProgramGrantCheck.Run(module, findings, missingGrants);
        own.UsedMembers.UnionWith(module.Names.Members);
        return unused;
    }

    /// <summary>A function that only another module calls still counts as called.</summary>
    private void RecordExternalUses()
    {
        HashSet<string>? used = null;
        foreach (FoundImport import in _module.Names.Imports)
        {
            if (import.Statement is not Statement.ImportFrom from || _module.Names.IsOptional(import))
                continue;
            if (_module.Resolve(from) is not { } source || _find(source) is not { IsLibrary: false })
                continue;
            if (IsCalled(import.Scope))
                _own.Imported.UnionWith(from.Names.Select(part => (source, part.Name)));
            used ??=
            [
                .. _own.NamesUsedFrom(_module.Name),
                .. _module.Names.Reads.Where(read => IsCalled(read.Scope)).Select(read => read.Name),
            ];
            _own.NamesUsedFrom(source)
                .UnionWith(from.Names.Where(part => used.Contains(part.BoundName)).Select(part => part.Name));
        }
        foreach (GlobalUse use in _module.Names.GlobalUses)
        {
            if (use is not { Member: { } member, Part: null } || use.Scope.Find(use.Name) is not null)
                continue;
            if (IsCalled(use.Scope) && ModuleOf(use.Name) is { } source)
                _own.NamesUsedFrom(source).Add(member);
        }
    }

    /// <summary>
    /// Checks for names that CPython's module would export. With several star imports, another one might provide them.
    /// </summary>
    private void CheckStarImport()
    {
        List<FoundImport> starImports = _module.Names.Imports.FindAll(import =>
            import.Statement is Statement.ImportFrom { Names.IsEmpty: true }
        );
        if (starImports is not [{ Statement: Statement.ImportFrom { Level: 0, Module: var source } }])
            return;
        if (!IsPythonName(source))
            return;
        foreach (NameRead read in _module.Names.Reads)
        {
            if (!UnsupportedApis.Has(source, read.Name) || !IsCalled(read.Scope))
                continue;
            bool isDefined =
                read.Scope.Find(read.Name) is not null
                || ((_module.Names.Module.UseOf(read.Name) | read.Scope.UseOf(read.Name)) & NameUse.Bound) != 0
                || _module.Names.Globals.Contains(read.Name)
                || StandardLibrary.Instance.BuiltIns.ContainsKey(read.Name);
            if (!isDefined)
                _findings.Add(
                    SourceErrorKind.NameError,
                    read.Span,
                    ErrorMessages.UnsupportedApi(source, read.Name),
                    HintForMember(source, read.Name)
                );
        }
    }

    private void Check(FoundImport import, HashSet<object> unused)
    {
        if (import.Statement is Statement.Import modules)
        {
            foreach (ImportedModule imported in modules.Modules)
            {
                if (IsAvailable(imported.Module) || MayComeFromHook(imported.Module))
                    continue;
                _missingModules.Add(imported.Module);
                string bound = imported.BoundName;
                Report(
                    import,
                    imported,
                    bound,
                    imported.Span,
                    unused,
                    SourceErrorKind.ModuleNotFoundError,
                    NoModule(imported.Module),
                    HintFor(imported.Module)
                );
            }
        }
        else if (
            import.Statement is Statement.ImportFrom { Module: not "__future__", IsImplied: false } from
            && _module.Resolve(from) is { } name
        )
            Check(import, from, name, unused);
    }

    private void Check(FoundImport import, Statement.ImportFrom from, string name, HashSet<object> unused)
    {
        bool isThere = IsAvailable(name);
        if (!isThere && MayComeFromHook(name))
            return;
        if (!isThere && from.Names.IsEmpty)
            Report(
                import,
                from,
                null,
                from.Span,
                unused,
                SourceErrorKind.ModuleNotFoundError,
                NoModule(name),
                HintFor(name)
            );
        foreach (ImportedName part in from.Names)
        {
            if (isThere && HasMember(name, part.Name))
                continue;
            Report(
                import,
                part,
                part.BoundName,
                isThere ? part.Span : from.Span,
                unused,
                isThere ? SourceErrorKind.ImportError : SourceErrorKind.ModuleNotFoundError,
                isThere
                    ? ErrorMessages.NoImportedName(part.Name, name) + MissingGrant($"{name}.{part.Name}")
                    : NoModule(name),
                !isThere ? HintFor(name)
                    : MissingGrant($"{name}.{part.Name}").Length > 0 ? null
                    : HintForMember(name, part.Name)
            );
        }
    }

    private string NoModule(string module) => ErrorMessages.NoModule(module) + MissingGrant(module);

    /// <summary>
    /// Returns the end of the message for a module that the host has but does not grant; otherwise "".
    /// </summary>
    private string MissingGrant(string module) =>
        _missingGrants?.GetValueOrDefault(module) is { } reason ? $": {reason}" : "";

    /// <summary>
    /// Whether the main module imports a module that is not granted, which counts even if it is unused.
    /// </summary>
    private bool IsDenied(FoundImport import, object part) =>
        !_findings.IsImported && MissingGrant(ModuleNamedBy(import, part)).Length > 0;

    private static string ModuleNamedBy(FoundImport import, object part) =>
        part is ImportedModule imported ? imported.Module : ((Statement.ImportFrom)import.Statement).Module;

    private void Report(
        FoundImport import,
        object part,
        string? bound,
        Span span,
        HashSet<object> unused,
        SourceErrorKind kind,
        string message,
        string? hint
    )
    {
        _missing++;
        Guards guards = _module.Names.Guards;
        // A fallback never runs if the imports before it succeed, and always runs if they do not.
        if (
            guards.IsUnreachable(span)
            || import.Replaces is { } tried && _missingBefore[tried.Start] == _missingBefore[tried.End]
        )
            return;
        bool isOptional =
            guards.Handles(kind, span)
            || _module.Names.Members.Contains("modules") && _module.Names.Binding.Contains("sys");
        bool isUnused =
            !isOptional
            && bound is not null
            && !IsDenied(import, part)
            && !_read.Contains(bound)
            && !_own.Imported.Contains((_module.Name, bound));
        bool isTopLevelImport = bound is not null && import.Scope.Kind == ScopeKind.Module;
        bool isInImportedTopLevel = isTopLevelImport && _findings.IsImported;
        if (isUnused && (IsStandard(import, part) || MissingModules.IsPrivate(ModuleNamedBy(import, part))))
            unused.Add(part);
        else if (!guards.Handles(kind, span) && isInImportedTopLevel && IsStandard(import, part))
        {
            _findings.Placeholders.Add(part);
            _findings.AddWarning(span, message, hint);
        }
        else if (!IsCalled(import.Scope) && _find(ModuleNamedBy(import, part)) is not { IsHostProvided: true })
        {
            if (!isOptional && MayBeCalledByNode)
                _findings.AddWarning(span, message, hint);
        }
        else if (isOptional && !import.IsLastResort)
            _findings.AddWarning(span, message, hint);
        else if (!isOptional && CertainlyFails(import, kind))
            _module.Errors.Add(kind, span, message, hint);
        else if (isUnused && !Unconditional.Contains(import.Statement))
            _findings.AddWarning(span, message, hint);
        else
            _findings.AddUnguarded(kind, span, message, hint);
    }

    /// <summary>
    /// A module of the program can get names in ways that the compiler does not see, so those do not count.
    /// </summary>
    private bool CertainlyFails(FoundImport import, SourceErrorKind kind) =>
        _findings.IsAlwaysImported
        && Unconditional.Contains(import.Statement)
        && (
            kind == SourceErrorKind.ModuleNotFoundError
            || import.Statement is Statement.ImportFrom { Level: 0 } from && IsLibrary(from.Module)
        );

    /// <summary>
    /// A node calls the functions of a main module that nothing else refers to. Only a node has grants to report.
    /// </summary>
    private bool MayBeCalledByNode => _missingGrants is not null && !_findings.IsImported;

    private HashSet<object> Unconditional => field ??= new(_module.Tree.Body, ReferenceEqualityComparer.Instance);

    /// <summary>Checks for calls of forbidden functions and for members that a library module lacks.</summary>
    private void Check(GlobalUse use)
    {
        if (use.Scope.Find(use.Name) is not null || !(IsCalled(use.Scope) || IsOfHost(use)))
            return;
        NameUse inModule = _module.Names.Module.UseOf(use.Name);
        if (use.Member is null)
        {
            if ((inModule & NameUse.Bound) == 0 && ForbiddenFunctions.MessageFor(use.Name) is { } message)
                _findings.Add(SourceErrorKind.PermissionError, use.Span, message);
        }
        else if (ModuleOf(use.Name) is { } named && IsLibrary(named))
        {
            string module = use.Part is null ? named : $"{named}.{use.Part}";
            if (LacksMember(module, use.Member) && _reported.Add(use.Span.End))
                _findings.Add(
                    SourceErrorKind.AttributeError,
                    use.Span,
                    ErrorMessages.NoModuleMember(module, use.Member),
                    HintForMember(module, use.Member)
                );
        }
    }

    /// <summary>A host module is checked in every function, because the host can call any of them.</summary>
    private bool IsOfHost(GlobalUse use) =>
        use.Member is not null && ModuleOf(use.Name) is { } module && _find(module) is { IsHostProvided: true };

    private void Check(NameRead inside)
    {
        if (IsCalled(inside.Scope) && !_module.Names.OptionalMembers.Contains(inside.Name))
            _findings.Add(
                SourceErrorKind.AttributeError,
                inside.Span,
                ErrorMessages.InternalsUnavailable(inside.Name),
                MissingModules.Internals
            );
    }

    /// <returns>Null for a module that is not granted, because the message says what to do.</returns>
    private string? HintFor(string module) =>
        MissingGrant(module).Length > 0 ? null
        : NativeFiles.HasExtension(_findings.Files, module) ? NativeFiles.Explanation
        : _findings.IsAtPrompt ? MissingModules.HintAtPrompt(module)
        : MissingModules.HintFor(module, _usesPath);

    private string? HintForMember(string module, string member)
    {
        if (_find(module) is not { IsHostProvided: true } host)
            return MissingModules.HintForMemberOf(module, member)
                ?? (UnsupportedApis.Has(module, member) ? ErrorMessages.OnlyInPython : Misspelling(module, member));
        string[] known = [.. host.Tree.Body.OfType<Statement.Function>().Select(function => function.Name)];
        return _module.Errors.Source.Suggest(member, known) is { } near
            ? $"did you mean '{near}'?"
            : $"the host has {string.Join(", ", known)}";
    }

    private string? Misspelling(string module, string member)
    {
        IEnumerable<string> known = _find(module)?.PublicNames() ?? StandardLibrary.Instance.Modules[module].Keys;
        return _findings.Count < MaxSuggestions && _module.Errors.Source.Suggest(member, known) is { } near
            ? $"did you mean '{near}'?"
            : null;
    }

    /// <summary>Returns the module that a name always refers to, or null.</summary>
    private string? ModuleOf(string name)
    {
        if (_modulesOfNames.TryGetValue(name, out string? known))
            return known;
        // `import os` and `import os.path` bind the same name.
        var meanings = new HashSet<string?>();
        foreach (TopLevelStatement binding in _module.Names.Binding[name])
        {
            if (binding.Statement is not Statement.Import)
                meanings.Add(null);
            else
                meanings.UnionWith(
                    binding.ImportedModules[name].Select(module => module.Alias is null ? name : module.Module)
                );
        }
        return _modulesOfNames[name] = meanings.Count == 1 ? meanings.First() : null;
    }

    private bool IsPythonName(string module) => _find(module) is not { IsHostProvided: true } && IsLibrary(module);

    private bool IsLibrary(string module) =>
        _find(module) is { } found
            ? found.IsLibrary
            : module != ProgramCompiler.MainModule && !_own.Deferred.Contains(module) && IsAvailable(module);

    private bool IsAvailable(string module) => Exists(module) && !LibrarySources.IsInternal(module, _find);

    /// <summary>Whether CPython would find a missing module or name.</summary>
    private bool IsStandard(FoundImport import, object part) =>
        (import.Statement, part) switch
        {
            (_, ImportedModule imported) => MissingModules.IsStandard(imported.Module),
            (Statement.ImportFrom { Level: 0, Module: var module }, ImportedName { Name: var name }) => (
                !IsAvailable(module) || IsLibrary(module)
            ) && MissingModules.IsStandard(module, name),
            _ => false,
        };

    /// <summary>
    /// Whether its package can provide a module that has no source, through an import hook or <c>sys.modules</c>.
    /// </summary>
    private bool MayComeFromHook(string module) =>
        _own.InstallsImportHook(module.Split('.')[0])
        || ReachableCode
            .PackagesAround(module)
            .Any(package =>
                _find(package) is { IsLibrary: false } parent
                    ? parent.Names.Members.Overlaps(["meta_path", "modules"])
                    : _own.Deferred.Contains(package)
            );

    private bool Exists(string module) =>
        _find(module) is not null
        || _own.Deferred.Contains(module)
        || module is "builtins" or ProgramCompiler.MainModule
        || (
            StandardLibrary.Instance.Modules.ContainsKey(module)
            && (_allowsPrograms || module != ProgramsModule.Module.Name)
        );

    private bool HasMember(string module, string name)
    {
        if (name == "__all__" && IsLibrary(module))
            return _find(module)?.Names.Binding.Contains(name) ?? false;
        bool hasUnknownMembers = module is "builtins" or ProgramCompiler.MainModule || _own.Deferred.Contains(module);
        if (hasUnknownMembers || ModuleMembers.Contains(name) || IsAvailable($"{module}.{name}"))
            return true;
        if (module == ProgramsModule.Module.Name && name == ProgramsModule.RetiredFunction)
            return false;
        if (_find(module) is not { } source)
            return StandardLibrary.Instance.Modules[module].ContainsKey(name);
        // The module's __getattr__ provides only this one name.
        if (source is { IsLibrary: true, Name: "sys" })
            return name == "argv" || source.Names.Binding.Contains(name);
        // A module with errors already reports enough, and one with __getattr__ can have any attribute.
        if (source.Errors.Count > 0 || source.Names.Module.UseOf("__getattr__") != NameUse.None)
            return true;
        return (source.Names.Module.UseOf(name) & NameUse.Bound) != 0
            || source.Names.HasStarImport && MayComeFromStarImport(source, name)
            || !source.IsLibrary
                && (
                    source.Names.WholeNames.Overlaps(["globals", "exec", "vars", "locals"])
                    || source.Names.Members.Contains("modules")
                    || source.Names.Globals.Contains(name)
                );
    }

    /// <summary>Only one level is followed, because star imports can form a cycle.</summary>
    private bool MayComeFromStarImport(SourceModule importer, string name)
    {
        _module.Errors.Source.Spend(importer.StarSources.Length);
        return importer.IsLibrary
            || importer.StarSources.Any(source =>
                _find(source) is not { IsLibrary: false, Names.HasStarImport: false } || HasMember(source, name)
            );
    }

    /// <summary>Whether a scope's code can run, because its enclosing functions are referenced somewhere.</summary>
    private bool IsCalled(Scope? scope)
    {
        if (scope is null || _hasTests)
            return true;
        if (_called.TryGetValue(scope, out bool known))
            return known;
        bool implicitly = scope.Kind != ScopeKind.Function || scope.Name is ['<', ..] or ['_', '_', ..];
        bool byOthers =
            scope.Parent is { Kind: ScopeKind.Class } owner
            && _read.Contains(owner.Name)
            && _own.UsedMembers.Contains(scope.Name);
        return _called[scope] =
            (implicitly || byOthers || _read.Contains(scope.Name) || _module.Names.Members.Contains(scope.Name))
            && IsCalled(scope.Parent);
    }

    /// <summary>Whether a library module lacks a member that the program neither tests for nor imports.</summary>
    private bool LacksMember(string module, string member) =>
        IsLibrary(module)
        && !HasMember(module, member)
        && !_module.Names.OptionalMembers.Contains(member)
        && !_missingModules.Contains($"{module}.{member}");
}
