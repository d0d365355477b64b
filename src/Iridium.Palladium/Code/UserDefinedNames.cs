using Iridium.Palladium.Names;
using Iridium.Palladium.Syntax;

namespace Iridium.Palladium.Code;

/// <summary>
/// The names that a program and its host give to things, in all modules: where one of them is used, the library need not be
/// meant. Few programs come near a gap of the library, so they are gathered when they are first asked for.
/// </summary>
/// <param name="findHost">Gives the stub that has the classes of the host, which a program need not import.</param>
internal sealed class UserDefinedNames(IReadOnlyList<SourceModule> modules, Func<PythonModule?> findHost)
{
    private readonly HashSet<string> _attributes = [], _others = [], _used = [];
    private readonly Dictionary<string, HashSet<string>> _wanted = [];
    private bool _isGathered;

    /// <summary>What the modules that were checked so far use of another. Who imports comes before what is imported.</summary>
    public HashSet<string> WantedOf(string module) => _wanted.GetValueOrDefault(module) ?? (_wanted[module] = []);

    /// <summary>The attributes that those modules name, of whatever object.</summary>
    public HashSet<string> WantedMembers { get; } = [];

    /// <summary>What those modules import, used or not: it has to be there.</summary>
    public HashSet<(string Module, string Name)> Imported { get; } = [];

    /// <summary>Whether a class has it, or it is set on an object, or the program asks whether it is there.</summary>
    public bool HasAttribute(string name) => Gathered()._attributes.Contains(name);

    public bool Has(string name) => HasAttribute(name) || _others.Contains(name);

    public bool Uses(string member) => Gathered()._used.Contains(member);

    /// <summary>Whether there may be attributes whose names are written nowhere.</summary>
    public bool AreOpen => Has("__getattr__") || Has("__getattribute__") || Uses("setattr") || Uses("__dict__");

    private UserDefinedNames Gathered()
    {
        if (_isGathered) return this;
        _isGathered = true;
        foreach (SourceModule module in modules)
        {
            if (LibrarySources.Find(module.Name) != module) Add(module.Names);
        }
        if (findHost() is { IsStub: true } host) Add(SourceModule.Read("", new Errors.SourceText(host.Text, host.File)).Names);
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
            if (found.Call is { Function: Expression.Name { Id: "setattr" }, Arguments: [_, var second, _] }
                && second.Value is Expression.Constant { Value: string name }) _attributes.Add(name);
        }
    }
}
