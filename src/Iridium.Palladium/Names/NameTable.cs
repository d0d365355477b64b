using Iridium.Palladium.Errors;
using Iridium.Palladium.Syntax;

namespace Iridium.Palladium.Names;

/// <summary>The scopes of a module: which name means what, where.</summary>
internal sealed class NameTable
{
    private readonly Dictionary<object, Scope> _scopes = new(ReferenceEqualityComparer.Instance);

    private readonly Dictionary<string, HashSet<string>> _membersOf = [];
    private ILookup<string, TopLevelStatement>? _binding;

    private NameTable(Scope module) => Module = module;

    public Scope Module { get; }

    public bool HasYield { get; set; }

    /// <summary>In their order.</summary>
    public List<FoundImport> Imports { get; } = [];

    public List<TopLevelStatement> TopLevel { get; } = [];

    /// <summary>Calls of names, and members taken from names.</summary>
    public List<GlobalUse> GlobalUses { get; } = [];

    /// <summary>Every place where a name is read.</summary>
    public List<NameRead> Reads { get; } = [];

    /// <summary>Calls of names, and of members of names.</summary>
    public List<FoundCall> Calls { get; } = [];

    /// <summary>All but those that the program is prepared to miss.</summary>
    public List<FoundAttribute> Attributes { get; } = [];

    public List<FoundBinding> Bindings { get; } = [];

    /// <summary>Calls that are whole statements.</summary>
    public List<FoundCall> DroppedCalls { get; } = [];

    /// <summary>Where an <c>assert</c> tests a tuple that has items.</summary>
    public List<Span> AssertedTuples { get; } = [];

    /// <summary>All names of members that are used anywhere.</summary>
    public HashSet<string> Members { get; } = [];

    /// <summary>Members that the program sets, or asks for by <c>hasattr</c> or <c>getattr</c>: they need not be there.</summary>
    public HashSet<string> OptionalMembers { get; } = [];

    /// <summary>Where attributes are used that only CPython's frames, code and classes have.</summary>
    public List<NameRead> InternalsUses { get; } = [];

    /// <summary>For each bound and default of a type parameter, the key of its scope: a lambda is the key of its own.</summary>
    public Dictionary<Expression, object> LazyTypes { get; } = new(ReferenceEqualityComparer.Instance);

    public List<UnsupportedUse> Unsupported { get; } = [];

    /// <summary>What <c>global</c> statements name.</summary>
    public HashSet<string> Globals { get; } = [];

    /// <summary>Names that are more than a way to their members, <c>f(name)</c> and not <c>name.f()</c>.</summary>
    public HashSet<string> WholeNames { get; } = [];

    /// <summary>The statements that bind a variable of the module, imports and others.</summary>
    public ILookup<string, TopLevelStatement> Binding => _binding ??= (
        from statement in TopLevel
        from name in statement.Binds
        select (name, statement)).ToLookup(pair => pair.name, pair => pair.statement);

    /// <summary>All scopes, each after the one around it.</summary>
    public IEnumerable<Scope> Scopes => _scopes.Values.Prepend(Module);

    /// <summary>The scope that a function, lambda, class or comprehension opens.</summary>
    public Scope this[object node] => _scopes[node];

    /// <summary>The last names of what is derived from, called or tested for: <c>Deque</c> of <c>typing.Deque[int]</c>.</summary>
    public HashSet<string> UsedAsClasses { get; } = [];

    /// <summary>What is used of something that has a name in this module; null for all.</summary>
    public IReadOnlySet<string>? MembersOf(string name) =>
        WholeNames.Contains(name) ? null : _membersOf.GetValueOrDefault(name) ?? [];

    /// <summary>Finds the scopes of a tree and reports what its names do wrong.</summary>
    public static NameTable Build(Module module, ErrorList errors, bool isOfLibrary = false)
    {
        var table = new NameTable(new Scope(ScopeKind.Module, "<module>", null, null));
        new NameCollector(table, errors, isOfLibrary).Collect(module);
        foreach (Scope scope in table.Scopes) NameResolver.Bind(scope);
        foreach (Scope scope in table.Scopes) NameResolver.Resolve(scope, errors);
        return table;
    }

    internal void UseMember(string name, string member)
    {
        if (!_membersOf.TryGetValue(name, out HashSet<string>? members)) _membersOf[name] = members = [];
        members.Add(member);
    }

    internal Scope Open(object node, ScopeKind kind, string name, Scope parent, string? className)
    {
        var scope = new Scope(kind, name, parent, className);
        _scopes.Add(node, scope);
        return scope;
    }
}
