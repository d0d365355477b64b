using Iridium.Palladium.Names;
using Iridium.Palladium.Syntax;

namespace Iridium.Palladium.Code;

/// <summary>
/// The names that a program and its host define, across all modules. A use of one of them does not necessarily refer to
/// the library. Few programs come near an unsupported API, so the names are collected lazily.
/// </summary>
/// <param name="findHost">Returns the stub with the host's classes, which a program need not import.</param>
internal sealed class UserDefinedNames(IReadOnlyList<SourceModule> modules, Func<PythonModule?> findHost)
{
    private readonly HashSet<string> _attributes = [],
        _others = [],
        _used = [];
    private readonly Dictionary<string, HashSet<string>> _wanted = [];
    private HashSet<string>? _packagesWithHooks;
    private bool _isGathered;

    /// <summary>
    /// Returns the names that the modules checked so far use from a module. Importers are checked before their imports.
    /// </summary>
    public HashSet<string> NamesUsedFrom(string module) => _wanted.GetOrAdd(module, _ => []);

    /// <summary>The attributes that the checked modules access on any object.</summary>
    public HashSet<string> UsedMembers { get; } = [];

    /// <summary>The names that the checked modules import. They must exist even if they are unused.</summary>
    public HashSet<(string Module, string Name)> Imported { get; } = [];

    /// <summary>Whether a class defines the attribute, or the program sets it or tests for it.</summary>
    public bool HasAttribute(string name) => Gathered()._attributes.Contains(name);

    public bool Has(string name) => HasAttribute(name) || _others.Contains(name);

    public bool Uses(string member) => Gathered()._used.Contains(member);

    /// <summary>Whether the program can create attributes with computed names.</summary>
    public bool HasDynamicAttributes =>
        Has("__getattr__") || Has("__getattribute__") || Uses("setattr") || Uses("__dict__");

    /// <summary>Whether any module of a top-level package uses <c>sys.meta_path</c>.</summary>
    public bool InstallsImportHook(string package)
    {
        _packagesWithHooks ??=
        [
            .. from module in modules
            where !module.IsLibrary && module.Names.Members.Contains("meta_path")
            select module.Name.Split('.')[0],
        ];
        return _packagesWithHooks.Contains(package);
    }

    private UserDefinedNames Gathered()
    {
        if (_isGathered)
            return this;
        _isGathered = true;
        foreach (SourceModule module in modules)
        {
            if (LibrarySources.Find(module.Name) != module)
                Add(module.Names);
        }
        if (findHost() is { IsStub: true } host)
            Add(SourceModule.Read("", new Errors.SourceText(host.Text, host.File)).Names);
        return this;
    }

    private void Add(NameTable names)
    {
        _attributes.UnionWith(names.OptionalMembers);
        _used.UnionWith(names.Members);
        _used.UnionWith(names.WholeNames);
        foreach (FoundBinding binding in names.Bindings)
            (binding.Scope.Kind == ScopeKind.Class ? _attributes : _others).Add(binding.Name);
        foreach (FoundCall found in names.Calls)
        {
            // As in SimpleNamespace(name=…).
            _others.UnionWith(found.Call.Arguments.Select(argument => argument.Name).OfType<string>());
            if (
                found.Call is { Function: Expression.Name { Id: "setattr" }, Arguments: [_, var second, _] }
                && second.Value is Expression.Constant { Value: string name }
            )
                _attributes.Add(name);
        }
    }

    /// <summary>
    /// The modules that exist but are not compiled before they are imported, so that their names are unknown.
    /// </summary>
    public IReadOnlySet<string> Deferred { get; init; } = new HashSet<string>();
}
