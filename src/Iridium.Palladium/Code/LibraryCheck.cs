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
/// <param name="host">Says which modules are granted.</param>
/// <param name="hasTests">Whether the module has tests, which are called without being referenced.</param>
internal sealed class LibraryCheck(
    SourceModule importer,
    Findings findings,
    Func<string, SourceModule?> find,
    UserDefinedNames own,
    HostFunctions? host = null,
    bool hasTests = false
)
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

    /// <summary>The attributes that exist only on CPython's frames, code objects and classes.</summary>
    private static readonly HashSet<string> Internals =
    [
        "f_lasti",
        "tb_lasti",
        "co_code",
        "co_consts",
        "co_names",
        "__sizeof__",
        "__basicsize__",
        "__itemsize__",
        "__flags__",
        "__dictoffset__",
        "__weakrefoffset__",
        "__getformat__",
        "co_lines",
        "co_positions",
        "co_stacksize",
        "co_lnotab",
        "co_linetable",
        "cr_origin",
    ];

    private readonly bool _usesPath = importer.Names.Attributes.Exists(use =>
        use.Attribute is (Expression.Name { Id: "sys" }, "path", _)
    );
    private readonly HashSet<string> _read = [.. importer.Names.TopLevel.SelectMany(statement => statement.Reads)];

    private readonly HashSet<string> _missingModules = [];
    private readonly HashSet<int> _reported = [];
    private readonly Dictionary<string, string?> _modulesOfNames = [];
    private readonly Dictionary<Scope, bool> _called = [];

    /// <summary>For each import, the number of missing modules and names before it.</summary>
    private readonly List<int> _missingBefore = [];

    private int _missing;

    /// <summary>The functions that events start.</summary>
    public HashSet<string> EntryPoints { get; init; } = [];

    public void Run()
    {
        _read.UnionWith(own.NamesUsedFrom(importer.Name));
        RecordExternalUses();
        if (findings.IsImported)
            findings.Placeholders.UnionWith(Placeholders.FindMembers(importer));
        foreach (FoundImport import in importer.Names.Imports)
        {
            _missingBefore.Add(_missing);
            Check(import);
        }
        foreach (UnsupportedUse use in importer.Names.Unsupported.Where(use => IsCalled(use.Scope)))
            findings.Add(SourceErrorKind.TypeError, use.Span, ErrorMessages.NotSupported(use.What), use.Instead);
        foreach (FoundCall call in importer.Names.Calls)
            CheckForbidden(call);
        foreach (FoundAttribute use in importer.Names.Attributes)
            CheckInternal(use);
        foreach (FoundAttribute use in importer.Names.Attributes)
            CheckMember(use);
        // A module can have any name, as after `from os import path`, or be imported in a function.
        var origins = new Origins(importer, IsPythonName);
        foreach ((Expression.Attribute attribute, Scope scope) in importer.Names.Attributes)
        {
            string? owner = IsCalled(scope) ? origins.Of(attribute.Value, scope) : null;
            if (owner is not null && LibrarySources.Has(owner) && !UnsupportedApis.Has(owner, attribute.Id))
                CheckMember(owner, attribute.Id, attribute.Span);
        }
        CheckStarImport();
        var calls = new HostCallCheck(importer, find);
        // Check all functions, because those that the program never calls can be called by the host.
        foreach (FoundCall call in importer.Names.Calls)
            calls.Check(call);
        new UnsupportedApiCheck(importer, findings, own, origins, IsCalled).Run(_reported);
        if (host?.MissingGrants is { } missingGrants)
            ProgramGrantCheck.Run(importer, findings, missingGrants);
        own.UsedMembers.UnionWith(importer.Names.Members);
    }

    /// <summary>A function that only another module calls still counts as called.</summary>
    private void RecordExternalUses()
    {
        HashSet<string>? used = null;
        foreach (FoundImport import in importer.Names.Imports)
        {
            if (import.Statement is not Statement.ImportFrom from || importer.Names.IsOptional(import))
                continue;
            if (importer.Resolve(from) is not { } source || find(source) is not { IsLibrary: false })
                continue;
            if (IsCalled(import.Scope))
                own.Imported.UnionWith(from.Names.Select(part => (source, part.Name)));
            used ??=
            [
                .. own.NamesUsedFrom(importer.Name),
                .. importer.Names.Reads.Where(read => IsCalled(read.Scope)).Select(read => read.Name),
            ];
            own.NamesUsedFrom(source)
                .UnionWith(from.Names.Where(part => used.Contains(part.BoundName)).Select(part => part.Name));
        }
        foreach ((Expression.Attribute attribute, Scope scope) in importer.Names.Attributes)
        {
            if (ModuleOf(attribute.Value, scope) is { } source && IsCalled(scope))
                own.NamesUsedFrom(source).Add(attribute.Id);
        }
    }

    /// <summary>
    /// Checks for names that CPython's module would export. With several star imports, another one might provide them.
    /// </summary>
    private void CheckStarImport()
    {
        Statement.ImportFrom[] starImports = [.. importer.Names.FromImports.Where(import => import.Names.IsEmpty)];
        if (starImports is not [{ Level: 0, Module: var source }] || !IsPythonName(source))
            return;
        foreach (NameRead read in importer.Names.Reads)
        {
            if (!UnsupportedApis.Has(source, read.Name) || !IsCalled(read.Scope))
                continue;
            bool isDefined =
                read.Scope.Find(read.Name) is not null
                || ((importer.Names.Module.UseOf(read.Name) | read.Scope.UseOf(read.Name)) & NameUse.Bound) != 0
                || importer.Names.Globals.Contains(read.Name)
                || StandardLibrary.Instance.BuiltIns.ContainsKey(read.Name);
            string message = ErrorMessages.UnsupportedApi(source, read.Name);
            if (!isDefined)
                findings.Add(SourceErrorKind.NameError, read.Span, message, HintForMember(source, read.Name));
        }
    }

    private void Check(FoundImport import)
    {
        if (import.Statement is Statement.Import modules)
        {
            foreach (ImportedModule imported in modules.Modules)
            {
                if (IsAvailable(imported.Module) || MayComeFromHook(imported.Module))
                    continue;
                _missingModules.Add(imported.Module);
                ReportModule(import, imported, imported.Span, imported.Module);
            }
        }
        else if (
            import.Statement is Statement.ImportFrom { Module: not "__future__", IsImplied: false } from
            && importer.Resolve(from) is { } name
        )
            Check(import, from, name);
    }

    private void Check(FoundImport import, Statement.ImportFrom from, string name)
    {
        bool isThere = IsAvailable(name);
        if (!isThere && MayComeFromHook(name))
            return;
        if (!isThere && from.Names.IsEmpty)
            ReportModule(import, from, from.Span, name);
        foreach (ImportedName part in from.Names)
        {
            if (!isThere)
                ReportModule(import, part, from.Span, name);
            else if (!HasMember(name, part.Name))
            {
                string grant = MissingGrant($"{name}.{part.Name}");
                string message = ErrorMessages.NoImportedName(part.Name, name) + grant;
                string? hint = grant.Length > 0 ? null : HintForMember(name, part.Name);
                Report(import, part, part.Span, SourceErrorKind.ImportError, message, hint);
            }
        }
    }

    private void ReportModule(FoundImport import, object part, Span span, string module)
    {
        string message = ErrorMessages.NoModule(module) + MissingGrant(module);
        Report(import, part, span, SourceErrorKind.ModuleNotFoundError, message, HintFor(module));
    }

    /// <summary>
    /// Returns the end of the message for a module that the host has but does not grant; otherwise "".
    /// </summary>
    private string MissingGrant(string module) =>
        host?.MissingGrants?.GetValueOrDefault(module) is { } reason ? $": {reason}" : "";

    /// <summary>
    /// Whether the main module imports a module that is not granted, which counts even if it is unused.
    /// </summary>
    private bool IsDenied(FoundImport import, object part) =>
        !findings.IsImported && MissingGrant(ModuleNamedBy(import, part)).Length > 0;

    private static string ModuleNamedBy(FoundImport import, object part) =>
        part is ImportedModule imported ? imported.Module : ((Statement.ImportFrom)import.Statement).Module;

    private void Report(FoundImport import, object part, Span span, SourceErrorKind kind, string message, string? hint)
    {
        _missing++;
        string? bound = (part as ImportedModule)?.BoundName ?? (part as ImportedName)?.BoundName;
        Guards guards = importer.Names.Guards;
        // A fallback never runs if the imports before it succeed, and always runs if they do not.
        if (
            guards.IsUnreachable(span)
            || import.Replaces is { } tried && _missingBefore[tried.Start] == _missingBefore[tried.End]
        )
            return;
        bool isOptional =
            guards.Handles(kind, span)
            || importer.Names.Members.Contains("modules") && importer.Names.Binding.Contains("sys");
        bool isUnused =
            !isOptional
            && bound is not null
            && !IsDenied(import, part)
            && !_read.Contains(bound)
            && !own.Imported.Contains((importer.Name, bound));
        bool isTopLevelImport = bound is not null && import.Scope.Kind == ScopeKind.Module;
        bool isInImportedTopLevel = isTopLevelImport && findings.IsImported;
        if (isUnused && (IsStandard(import, part) || MissingModules.IsPrivate(ModuleNamedBy(import, part))))
            findings.UnusedImports.Add(part);
        else if (!guards.Handles(kind, span) && isInImportedTopLevel && IsStandard(import, part))
        {
            findings.Placeholders.Add(part);
            findings.AddWarning(span, message, hint);
        }
        else if (!IsCalled(import.Scope) && find(ModuleNamedBy(import, part)) is not { IsHostProvided: true })
        {
            if (!isOptional && MayBeCalledByNode)
                findings.AddWarning(span, message, hint);
        }
        else if (isOptional && !import.IsLastResort)
            findings.AddWarning(span, message, hint);
        else if (!isOptional && CertainlyFails(import, kind))
            importer.Errors.Add(kind, span, message, hint);
        else if (isUnused && !Unconditional.Contains(import.Statement))
            findings.AddWarning(span, message, hint);
        else
            findings.AddUnguarded(kind, span, message, hint);
    }

    /// <summary>
    /// A module of the program can get names in ways that the compiler does not see, so those do not count.
    /// </summary>
    private bool CertainlyFails(FoundImport import, SourceErrorKind kind) =>
        findings.IsAlwaysImported
        && Unconditional.Contains(import.Statement)
        && (
            kind == SourceErrorKind.ModuleNotFoundError
            || import.Statement is Statement.ImportFrom { Level: 0 } from && IsLibrary(from.Module)
        );

    /// <summary>A node calls the functions of a main module that nothing else refers to.</summary>
    private bool MayBeCalledByNode => host is { IsOfNode: true } && !findings.IsImported;

    private HashSet<object> Unconditional => field ??= new(importer.Tree.Body, ReferenceEqualityComparer.Instance);

    private void CheckForbidden(FoundCall use)
    {
        if (use.Call.Function is not Expression.Name(var name, _) || use.Scope.Find(name) is not null)
            return;
        bool isBuiltIn = (importer.Names.Module.UseOf(name) & NameUse.Bound) == 0;
        if (IsCalled(use.Scope) && isBuiltIn && ForbiddenFunctions.MessageFor(name) is { } message)
            findings.Add(SourceErrorKind.PermissionError, use.Call.Span, message);
    }

    /// <summary>Checks a member of a module, or of a part of one, as in <c>os.path.join</c>.</summary>
    private void CheckMember(FoundAttribute use)
    {
        (Expression owner, string member, Span span) = use.Attribute;
        var part = owner as Expression.Attribute;
        if (ModuleOf(part?.Value ?? owner, use.Scope) is not { } module)
            return;
        // A host module is checked in every function, because the host can call any of them.
        if ((IsCalled(use.Scope) || find(module) is { IsHostProvided: true }) && IsLibrary(module))
            CheckMember(part is null ? module : $"{module}.{part.Id}", member, span);
    }

    private void CheckMember(string module, string member, Span span)
    {
        if (!LacksMember(module, member) || !_reported.Add(span.End))
            return;
        string message = ErrorMessages.NoModuleMember(module, member);
        findings.Add(SourceErrorKind.AttributeError, span, message, HintForMember(module, member));
    }

    private void CheckInternal(FoundAttribute use)
    {
        (_, string name, Span span) = use.Attribute;
        if (Internals.Contains(name) && IsCalled(use.Scope) && !importer.Names.OptionalMembers.Contains(name))
            findings.Add(
                SourceErrorKind.AttributeError,
                span,
                ErrorMessages.InternalsUnavailable(name),
                MissingModules.Internals
            );
    }

    /// <returns>Null for a module that is not granted, because the message says what to do.</returns>
    private string? HintFor(string module) =>
        MissingGrant(module).Length > 0 ? null
        : NativeFiles.HasExtension(findings.Files, module) ? NativeFiles.Explanation
        : findings.IsAtPrompt ? MissingModules.HintAtPrompt(module)
        : MissingModules.HintFor(module, _usesPath);

    private string? HintForMember(string module, string member)
    {
        if (find(module) is not { IsHostProvided: true } stub)
            return MissingModules.HintForMemberOf(module, member)
                ?? (UnsupportedApis.Has(module, member) ? ErrorMessages.OnlyInPython : Misspelling(module, member));
        string[] known = [.. stub.Tree.Body.OfType<Statement.Function>().Select(function => function.Name)];
        return importer.Errors.Source.HintForTypo(member, known) ?? $"the host has {string.Join(", ", known)}";
    }

    private string? Misspelling(string module, string member)
    {
        IEnumerable<string> known = find(module)?.PublicNames() ?? StandardLibrary.Instance.Modules[module].Keys;
        return findings.Count < MaxSuggestions ? importer.Errors.Source.HintForTypo(member, known) : null;
    }

    /// <summary>Returns the module that an expression always refers to, or null.</summary>
    private string? ModuleOf(Expression owner, Scope scope) =>
        owner is Expression.Name(var name, _) && scope.Find(name) is null
            ? _modulesOfNames.GetOrAdd(name, FindModuleOf)
            : null;

    private string? FindModuleOf(string name)
    {
        // `import os` and `import os.path` bind the same name.
        var meanings = new HashSet<string?>();
        foreach (TopLevelStatement binding in importer.Names.Binding[name])
        {
            if (binding.Statement is not Statement.Import)
                meanings.Add(null);
            meanings.UnionWith(binding.ImportedModules[name].Select(module => module.BoundModule));
        }
        return meanings.Count == 1 ? meanings.First() : null;
    }

    private bool IsPythonName(string module) => find(module) is not { IsHostProvided: true } && IsLibrary(module);

    private bool IsLibrary(string module) =>
        find(module) is { } found
            ? found.IsLibrary
            : module != ProgramCompiler.MainModule && !own.Deferred.Contains(module) && IsAvailable(module);

    private bool IsAvailable(string module) => Exists(module) && !LibrarySources.IsInternal(module, find);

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
        own.InstallsImportHook(module.Split('.')[0])
        || ReachableCode
            .PackagesAround(module)
            .Any(package =>
                find(package) is { IsLibrary: false } parent
                    ? parent.Names.Members.Overlaps(["meta_path", "modules"])
                    : own.Deferred.Contains(package)
            );

    private bool Exists(string module) =>
        find(module) is not null
        || own.Deferred.Contains(module)
        || module is "builtins" or ProgramCompiler.MainModule
        || (StandardLibrary.Instance.Modules.ContainsKey(module) && !IsWithheld(module));

    private bool IsWithheld(string module) => module == ProgramsModule.Module.Name && host is { AllowsPrograms: false };

    private bool HasMember(string module, string name)
    {
        if (name == "__all__" && IsLibrary(module))
            return find(module)?.Names.Binding.Contains(name) ?? false;
        bool hasUnknownMembers = module is "builtins" or ProgramCompiler.MainModule || own.Deferred.Contains(module);
        if (hasUnknownMembers || ModuleMembers.Contains(name) || IsAvailable($"{module}.{name}"))
            return true;
        if (find(module) is not { } source)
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
    private bool MayComeFromStarImport(SourceModule exporter, string name)
    {
        importer.Errors.Source.Spend(exporter.StarSources.Length);
        return exporter.StarSources.Any(source =>
            find(source) is not { Names.HasStarImport: false } other
            || other.IsLibrary != exporter.IsLibrary
            || HasMember(source, name)
        );
    }

    /// <summary>Whether a scope's code can run, because its enclosing functions are referenced somewhere.</summary>
    private bool IsCalled(Scope? scope)
    {
        if (scope is null || hasTests)
            return true;
        if (_called.TryGetValue(scope, out bool known))
            return known;
        bool implicitly = scope.Kind != ScopeKind.Function || scope.Name is ['<', ..] or ['_', '_', ..];
        bool byOthers =
            scope.Parent is { Kind: ScopeKind.Class } owner
            && _read.Contains(owner.Name)
            && own.UsedMembers.Contains(scope.Name);
        return _called[scope] =
            (
                implicitly
                || byOthers
                || IsEntryPoint(scope)
                || _read.Contains(scope.Name)
                || importer.Names.Members.Contains(scope.Name)
            ) && IsCalled(scope.Parent);
    }

    private bool IsEntryPoint(Scope function) =>
        function.Parent?.Frame.Kind == ScopeKind.Module
        && (EntryPoints.Contains(function.Name) || MayBeCalledByNode && Handler.IsFunction(function.Name));

    /// <summary>Whether a library module lacks a member that the program neither tests for nor imports.</summary>
    private bool LacksMember(string module, string member) =>
        IsLibrary(module)
        && !HasMember(module, member)
        && !importer.Names.OptionalMembers.Contains(member)
        && !_missingModules.Contains($"{module}.{member}");
}
