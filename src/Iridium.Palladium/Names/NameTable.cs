using Iridium.Palladium.Errors;
using Iridium.Palladium.Syntax;

namespace Iridium.Palladium.Names;

/// <summary>The scopes of a module and the resolution of its names.</summary>
internal sealed class NameTable(Scope module, Guards guards)
{
    private readonly Dictionary<object, Scope> _scopes = new(ReferenceEqualityComparer.Instance);

    private readonly Dictionary<string, HashSet<string>> _membersOf = [];

    public Scope Module { get; } = module;

    public Guards Guards { get; } = guards;

    /// <summary>
    /// The names that are written out in calls of <c>import_module</c>, <c>find_spec</c> and <c>__import__</c>.
    /// </summary>
    public HashSet<string> ImportedByCall { get; } = [];

    /// <summary>Whether <see cref="PassNamespaces"/> has been called.</summary>
    public bool FindsGlobalsByName { get; private set; }

    public bool HasYield { get; set; }

    /// <summary>The imports in source order.</summary>
    public List<FoundImport> Imports { get; } = [];

    public IEnumerable<Statement.ImportFrom> FromImports =>
        Imports.Select(import => import.Statement).OfType<Statement.ImportFrom>();

    /// <summary>Whether the module has a star import, so that it also has another module's names.</summary>
    public bool HasStarImport { get; set; }

    public List<TopLevelStatement> TopLevel { get; } = [];

    /// <summary>Every place where a name is read.</summary>
    public List<NameRead> Reads { get; } = [];

    /// <summary>Calls of names, and of members of names.</summary>
    public List<FoundCall> Calls { get; } = [];

    public List<FoundAttribute> Attributes { get; } = [];

    public List<FoundBinding> Bindings { get; } = [];

    /// <summary>The positions where an <c>assert</c> tests a nonempty tuple.</summary>
    public List<Span> AssertedTuples { get; } = [];

    /// <summary>The names of all accessed attributes.</summary>
    public HashSet<string> Members { get; } = [];

    /// <summary>
    /// The attributes that the program sets, or probes with <c>hasattr</c> or <c>getattr</c>. They need not exist.
    /// </summary>
    public HashSet<string> OptionalMembers { get; } = [];

    /// <summary>
    /// The scope key of each type parameter bound and default. A separate key is needed because a lambda is already the
    /// key of its own scope.
    /// </summary>
    public Dictionary<Expression, object> LazyTypes { get; } = new(ReferenceEqualityComparer.Instance);

    public List<UnsupportedUse> Unsupported { get; } = [];

    /// <summary>The names declared <c>global</c>.</summary>
    public HashSet<string> Globals { get; } = [];

    /// <summary>
    /// Names that are used as values, as in <c>f(name)</c>, rather than only for their members, as in <c>name.f()</c>.
    /// </summary>
    public HashSet<string> WholeNames { get; } = [];

    /// <summary>The top-level statements that bind each module variable, including imports.</summary>
    public ILookup<string, TopLevelStatement> Binding => field ??= TopLevelBy(statement => statement.Binds);

    /// <summary>The top-level statements that bind or change each module variable.</summary>
    public ILookup<string, TopLevelStatement> Affecting => field ??= TopLevelBy(one => one.Binds.Union(one.Changes));

    /// <summary>All scopes, each after its parent.</summary>
    public IEnumerable<Scope> Scopes => _scopes.Values.Prepend(Module);

    /// <summary>The scope that a function, lambda, class or comprehension opens.</summary>
    public Scope this[object node] => _scopes[node];

    /// <summary>
    /// The last name component of everything subclassed, called or tested for, such as <c>Deque</c> in
    /// <c>typing.Deque[int]</c>.
    /// </summary>
    public HashSet<string> UsedAsClasses { get; } = [];

    /// <summary>Returns the members used on a name in this module, or null if any might be.</summary>
    public IReadOnlySet<string>? MembersOf(string name) =>
        WholeNames.Contains(name) ? null : _membersOf.GetValueOrDefault(name) ?? [];

    /// <summary>Builds the scopes of a tree and reports name errors.</summary>
    /// <param name="module">The tree.</param>
    /// <param name="errors">Receives the errors.</param>
    /// <param name="isOfLibrary">Whether the module is part of the library.</param>
    /// <param name="sharesGlobals">Whether other code binds its variables too, as in a REPL or a query.</param>
    public static NameTable Build(Module module, ErrorList errors, bool isOfLibrary = false, bool sharesGlobals = false)
    {
        var table = new NameTable(new Scope(ScopeKind.Module, "<module>", null, null), new Guards(errors.Source));
        new NameCollector(table, errors, isOfLibrary).Collect(module);
        if (!sharesGlobals && errors.Count == 0)
            InlineGenerators.Apply(table);
        foreach (Scope scope in table.Scopes)
            NameResolver.Bind(scope);
        foreach (Scope scope in table.Scopes)
            NameResolver.Resolve(scope, errors);
        return table;
    }

    /// <summary>
    /// Makes the global namespace a variable of the top-level code, and the first cell of every function.
    /// </summary>
    public void PassNamespaces()
    {
        FindsGlobalsByName = true;
        var globals = new Variable(Vm.Values.ValueMachine.GlobalsVariable, Module) { IsCell = true };
        Module.Variables.Add(globals.Name, globals);
        foreach (Scope scope in _scopes.Values.Where(scope => scope.Kind != ScopeKind.Inline))
            scope.CaptureFirst(globals);
    }

    /// <summary>Whether the module is prepared for an import to fail.</summary>
    public bool IsOptional(FoundImport import) => Guards.Handles(SourceErrorKind.ImportError, import.Statement.Span);

    private ILookup<string, TopLevelStatement> TopLevelBy(Func<TopLevelStatement, IEnumerable<string>> namesOf) =>
        TopLevel
            .SelectMany(namesOf, (statement, name) => (name, statement))
            .ToLookup(pair => pair.name, pair => pair.statement);

    internal void UseMember(string name, string member) => _membersOf.GetOrAdd(name, _ => []).Add(member);

    internal Scope Open(object node, ScopeKind kind, string name, Scope parent, string? className) =>
        _scopes[node] = new Scope(kind, name, parent, className);
}
