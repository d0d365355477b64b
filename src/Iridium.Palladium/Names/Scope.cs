using Iridium.Palladium.Errors;

namespace Iridium.Palladium.Names;

internal enum ScopeKind
{
    Module,

    /// <summary>Its names are in a namespace that functions within it do not see.</summary>
    Class,

    /// <summary>A function or lambda.</summary>
    Function,

    /// <summary>A generator expression: a function of its own.</summary>
    Generator,

    /// <summary>
    /// A comprehension for a list, set or dict, or the type parameters of a function or class. It runs in the frame
    /// around it, with variables of its own.
    /// </summary>
    InlineCache,
}

/// <summary>What a scope does with a name.</summary>
[Flags]
internal enum NameUse
{
    None = 0,
    Read = 1,
    Bound = 2,
    Parameter = 4,
    Global = 8,
    Nonlocal = 16,
    Annotated = 32,

    /// <summary>The variable of a loop in a comprehension.</summary>
    Iteration = 64,

    /// <summary>It may lose its value: by <c>del</c>, or at the end of an <c>except … as</c>.</summary>
    Deleted = 128,
}

/// <summary>A stretch of source with names of its own.</summary>
internal sealed class Scope
{
    private readonly Dictionary<string, NameUse> _uses = [];
    private readonly Dictionary<string, Variable?> _resolved = [];
    private readonly Dictionary<string, Span> _nonlocals = [];
    private readonly List<Variable> _captured = [];
    private readonly HashSet<Variable> _capturedSet = [];

    /// <param name="kind">What it is.</param>
    /// <param name="name">Of the function or class, or what Python shows in its place, such as a lambda's.</param>
    /// <param name="parent">The scope around it, null for a module.</param>
    /// <param name="className">Of the innermost class around its names, for private ones; else null.</param>
    public Scope(ScopeKind kind, string name, Scope? parent, string? className)
    {
        Kind = kind;
        Name = name;
        Parent = parent;
        ClassName = className;
        Frame = kind == ScopeKind.InlineCache ? parent!.Frame : this;
        Height = parent is null ? 0 : parent.Height + 1;
        QualifiedName = Qualify();
    }

    public ScopeKind Kind { get; }

    public string Name { get; }

    public Scope? Parent { get; }

    public string? ClassName { get; }

    /// <summary>The scope whose frame it runs in: itself, unless it is inline.</summary>
    public Scope Frame { get; }

    /// <summary>How many scopes are around it.</summary>
    public int Height { get; }

    /// <summary>With the classes and functions around it, as Python shows it.</summary>
    public string QualifiedName { get; }

    public bool IsGenerator { get; set; }

    public bool IsAsync { get; set; }

    /// <summary>Under <c>@types.coroutine</c> a generator may yield from a coroutine.</summary>
    public bool ActsAsCoroutine { get; set; }

    /// <summary>Whether a <c>:=</c> anywhere in the frame may change its variables within an expression.</summary>
    public bool HasNamed { get; set; }

    /// <summary>The class around type parameters or a <c>type</c> statement: unlike functions, they see its names.</summary>
    public Scope? VisibleClass { get; set; }

    /// <summary>What errors call it, if it holds types only: "a type alias".</summary>
    public string? TypeContext { get; set; }

    /// <summary>Of a class, what its functions assign to <c>self</c>.</summary>
    public SortedSet<string> StaticAttributes => field ??= new(StringComparer.Ordinal);

    /// <summary>The first parameter of a function, as <c>super()</c> wants it.</summary>
    public string? FirstParameter { get; set; }

    /// <summary>Variables of the frames around this one that it, or a function in it, uses. In the order met.</summary>
    public IReadOnlyList<Variable> Captured => _captured;

    /// <summary>What the scope binds for itself, in the order met.</summary>
    public Dictionary<string, Variable> Variables { get; } = [];

    /// <summary>Where names were declared <c>nonlocal</c>.</summary>
    public IReadOnlyDictionary<string, Span> Nonlocals => _nonlocals;

    public IReadOnlyDictionary<string, NameUse> Uses => _uses;

    /// <summary>Whether names bound in it live in its frame.</summary>
    public bool HasVariables => Kind is not (ScopeKind.Module or ScopeKind.Class);

    public NameUse UseOf(string name) => _uses.GetValueOrDefault(name);

    public void Use(string name, NameUse use) => _uses[name] = _uses.GetValueOrDefault(name) | use;

    public void Declare(string name, NameUse use, Span span)
    {
        Use(name, use);
        if (use == NameUse.Nonlocal) _nonlocals.TryAdd(name, span);
    }

    /// <summary>
    /// Where a name of this scope lives: a variable, or null for what is looked up by name, in the namespace of a
    /// class and then among globals and built-ins.
    /// </summary>
    public Variable? Find(string name) => _resolved.GetValueOrDefault(Mangle(name));

    /// <summary>Whether a name is bound in this class's namespace.</summary>
    public bool IsClassName(string name) =>
        Kind == ScopeKind.Class && Find(name) is null && (UseOf(Mangle(name)) & NameUse.Global) == 0;

    /// <summary>Whether the visible class binds a name, and no type parameter hides it.</summary>
    public bool IsBoundInClass(string name) => VisibleClass is { } type && (type.UseOf(Mangle(name)) & NameUse.Bound) != 0
        && type.IsClassName(name) && !(Find(name)?.Owner.Height > type.Height);

    internal void NoteAttributeOfSelf(string name)
    {
        if (Kind == ScopeKind.Class) StaticAttributes.Add(name);
        else Parent?.NoteAttributeOfSelf(name);
    }

    /// <returns>False if it had been captured before.</returns>
    internal bool Capture(Variable variable)
    {
        if (!_capturedSet.Add(variable)) return false;
        _captured.Add(variable);
        return true;
    }

    internal void Resolve(string name, Variable? variable) => _resolved[name] = variable;

    /// <summary>A private name, <c>__name</c>, carries the name of its class.</summary>
    public string Mangle(string name)
    {
        if (ClassName is null || !name.StartsWith("__") || name.EndsWith("__") || name.Contains('.')) return name;
        string owner = ClassName.TrimStart('_');
        return owner.Length == 0 ? name : $"_{owner}{name}";
    }

    private string Qualify()
    {
        Scope? around = Parent;
        while (around is { Kind: ScopeKind.InlineCache }) around = around.Parent;
        if (around is null || around.Kind == ScopeKind.Module) return Name;
        bool global = (around.UseOf(around.Mangle(Name)) & NameUse.Global) != 0;
        if (global) return Name;
        return around.Kind == ScopeKind.Class
            ? $"{around.QualifiedName}.{Name}"
            : $"{around.QualifiedName}.<locals>.{Name}";
    }
}
