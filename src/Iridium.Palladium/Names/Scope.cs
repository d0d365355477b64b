using Iridium.Palladium.Errors;

namespace Iridium.Palladium.Names;

internal enum ScopeKind
{
    Module,

    /// <summary>A class body. Its namespace is not visible to nested functions.</summary>
    Class,

    /// <summary>A function or lambda.</summary>
    Function,

    /// <summary>A generator expression, which is a separate function.</summary>
    Generator,

    /// <summary>
    /// A list, set or dict comprehension, a generator expression that is consumed at once, or a type parameter list. It
    /// runs in the enclosing frame but has its own variables.
    /// </summary>
    Inline,
}

/// <summary>The ways that a scope uses a name.</summary>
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

    /// <summary>The loop variable of a comprehension.</summary>
    Iteration = 64,

    /// <summary>The name can become unbound, by <c>del</c> or at the end of <c>except … as</c>.</summary>
    Deleted = 128,

    /// <summary>The target of <c>name += …</c> or <c>name = name + …</c>.</summary>
    Appended = 256,

    /// <summary>The name is assigned, or extended by, something that is visibly a string.</summary>
    HoldsString = 512,

    /// <summary>The parameter <c>*name</c>.</summary>
    Star = 1024,

    /// <summary>The parameter <c>**name</c>.</summary>
    DoubleStar = 2048,
}

/// <summary>A lexical scope.</summary>
internal sealed class Scope
{
    private readonly Dictionary<string, NameUse> _uses = [];
    private readonly Dictionary<string, Variable?> _resolved = [];
    private readonly Dictionary<string, Span> _nonlocals = [];
    private readonly List<Variable> _captured = [];
    private readonly HashSet<Variable> _capturedSet = [];

    /// <summary>Bounds the memory for names, because each nested scope repeats those around it.</summary>
    private const int MaxQualifiedLength = 300;

    /// <param name="name">The name of the function or class, or Python's placeholder, as for a lambda.</param>
    /// <param name="parent">The enclosing scope, or null for a module.</param>
    /// <param name="className">The innermost enclosing class, for mangling private names; otherwise null.</param>
    public Scope(ScopeKind kind, string name, Scope? parent, string? className)
    {
        Kind = kind;
        Name = name;
        Parent = parent;
        ClassName = className;
        Height = parent is null ? 0 : parent.Height + 1;
        // Each nested function repeats the names of all around it, so only the end of a very long one is kept.
        QualifiedName = Qualify() is { Length: > MaxQualifiedLength } whole
            ? $"...{whole[^(MaxQualifiedLength - 3)..]}"
            : Qualify();
    }

    public ScopeKind Kind { get; private set; }

    public string Name { get; }

    public Scope? Parent { get; }

    public string? ClassName { get; }

    /// <summary>The scope that owns the frame: this scope, unless it is inline.</summary>
    public Scope Frame => Kind == ScopeKind.Inline ? Parent!.Frame : this;

    /// <summary>The number of enclosing scopes.</summary>
    public int Height { get; }

    /// <summary>The name including enclosing classes and functions, like <c>__qualname__</c>.</summary>
    public string QualifiedName { get; }

    public bool IsGenerator { get; set; }

    public bool IsAsync { get; set; }

    /// <summary>Under <c>@types.coroutine</c> a generator may yield from a coroutine.</summary>
    public bool ActsAsCoroutine { get; set; }

    /// <summary>
    /// Whether a <c>:=</c> anywhere in the frame can change a variable in the middle of an expression.
    /// </summary>
    public bool HasWalrus { get; set; }

    /// <summary>
    /// The class that encloses type parameters or a <c>type</c> statement. Unlike functions, they can see its names.
    /// </summary>
    public Scope? VisibleClass { get; set; }

    /// <summary>For an annotation scope, its description in errors, such as "a type alias".</summary>
    public string? TypeContext { get; set; }

    /// <summary>For a class, the attributes that its functions assign on <c>self</c>.</summary>
    public SortedSet<string> StaticAttributes => field ??= new(StringComparer.Ordinal);

    /// <summary>The function's first parameter, for <c>super()</c>.</summary>
    public string? FirstParameter { get; set; }

    /// <summary>
    /// The variables of enclosing frames that this scope or a nested function uses, in order of first use.
    /// </summary>
    public IReadOnlyList<Variable> Captured => _captured;

    /// <summary>The variables that this scope binds, in order of first use.</summary>
    public Dictionary<string, Variable> Variables { get; } = [];

    /// <summary>Where names were declared <c>nonlocal</c>.</summary>
    public IReadOnlyDictionary<string, Span> Nonlocals => _nonlocals;

    public IReadOnlyDictionary<string, NameUse> Uses => _uses;

    /// <summary>Whether names bound in this scope are stored in its frame.</summary>
    public bool HasVariables => Kind is not (ScopeKind.Module or ScopeKind.Class);

    public NameUse UseOf(string name) => _uses.GetValueOrDefault(name);

    /// <summary>Whether this scope builds a string in a variable by appending to it.</summary>
    public bool Accumulates(string name) => UseOf(name).HasFlag(NameUse.Appended | NameUse.HoldsString);

    public void Use(string name, NameUse use) => _uses[name] = _uses.GetValueOrDefault(name) | use;

    public void Declare(string name, NameUse use, Span span)
    {
        Use(name, use);
        if (use == NameUse.Nonlocal)
            _nonlocals.TryAdd(name, span);
    }

    /// <summary>
    /// Returns the variable for a name, or null if it is looked up at run time in the class namespace, the globals and
    /// the built-ins.
    /// </summary>
    public Variable? Find(string name) => _resolved.GetValueOrDefault(Mangle(name));

    /// <summary>Whether a name is bound in this class's namespace.</summary>
    public bool IsClassName(string name) =>
        Kind == ScopeKind.Class && Find(name) is null && (UseOf(Mangle(name)) & NameUse.Global) == 0;

    /// <summary>Whether the visible class binds a name, and no type parameter hides it.</summary>
    public bool IsBoundInClass(string name) =>
        VisibleClass is { } type
        && (type.UseOf(Mangle(name)) & NameUse.Bound) != 0
        && type.IsClassName(name)
        && !(Find(name)?.Owner.Height > type.Height);

    /// <summary>Makes a generator expression run in the enclosing frame. See <see cref="InlineGenerators"/>.</summary>
    internal void MakeInline()
    {
        Kind = ScopeKind.Inline;
        IsGenerator = false;
    }

    internal void NoteAttributeOfSelf(string name)
    {
        if (Kind == ScopeKind.Class)
            StaticAttributes.Add(name);
        else
            Parent?.NoteAttributeOfSelf(name);
    }

    /// <returns>False if the variable was already captured.</returns>
    internal bool Capture(Variable variable)
    {
        if (!_capturedSet.Add(variable))
            return false;
        _captured.Add(variable);
        return true;
    }

    internal void CaptureFirst(Variable variable) => _captured.Insert(0, variable);

    internal void Resolve(string name, Variable? variable) => _resolved[name] = variable;

    /// <summary>Mangles a private name, <c>__name</c>, with the name of its class.</summary>
    public string Mangle(string name) => Mangle(name, ClassName);

    public static string Mangle(string name, string? className)
    {
        if (className is null || name is (not ['_', '_', ..]) or [.., '_', '_'] || name.Contains('.'))
            return name;
        string owner = className.TrimStart('_');
        return owner.Length == 0 ? name : $"_{owner}{name}";
    }

    private string Qualify()
    {
        Scope? around = Parent;
        while (around is { Kind: ScopeKind.Inline })
            around = around.Parent;
        if (around is null || around.Kind == ScopeKind.Module)
            return Name;
        bool global = (around.UseOf(around.Mangle(Name)) & NameUse.Global) != 0;
        if (global)
            return Name;
        return around.Kind == ScopeKind.Class
            ? $"{around.QualifiedName}.{Name}"
            : $"{around.QualifiedName}.<locals>.{Name}";
    }
}
