using Iridium.Palladium.Syntax;

namespace Iridium.Palladium.Code;

/// <summary>How a variable gets its value from an expression.</summary>
internal enum Flow
{
    Assigned,

    /// <summary>The variable is a parameter, and the expression is an argument or its default.</summary>
    Passed,

    /// <summary><c>for variable in expression</c></summary>
    Iterated,

    /// <summary><c>with expression as variable</c></summary>
    Entered,

    /// <summary><c>variable += expression</c>, or <c>variable = variable + expression</c>.</summary>
    Updated,
}

/// <summary>A local or a module variable, with all of its uses in one module.</summary>
internal sealed class IndexedVariable(string name, bool isOfModule)
{
    public string Name => name;

    public bool IsOfModule => isOfModule;

    public List<Place> Reads { get; } = [];

    public List<Place> Writes { get; } = [];

    /// <summary>Each binding's <see cref="Names.FoundBinding.Source"/>, including imports and definitions.</summary>
    public List<object?> Bindings { get; } = [];

    /// <summary>The values that the source shows it to get.</summary>
    public List<(Flow Flow, Expression Value)> Sources { get; } = [];

    /// <summary>How many of the <see cref="Bindings"/> have all their values in <see cref="Sources"/>.</summary>
    public int TracedBindings { get; set; }

    /// <summary>Whether it can have no value other than its <see cref="Sources"/>.</summary>
    public bool IsTraced => TracedBindings == Bindings.Count;

    /// <summary>The one expression whose value it has; otherwise null.</summary>
    public Expression? OnlyValue =>
        IsTraced && Sources is [(Flow.Assigned or Flow.Passed or Flow.Entered, var value)] ? value : null;
}
