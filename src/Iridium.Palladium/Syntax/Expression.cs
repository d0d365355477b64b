using System.Collections.Immutable;
using Iridium.Palladium.Errors;

namespace Iridium.Palladium.Syntax;

/// <summary>An expression node. The tree's height is at most <see cref="Parser.MaxHeight"/>.</summary>
internal abstract record Expression(Span Span)
{
    /// <summary>The identifier that a name or a dotted name ends with; null for any other expression.</summary>
    public string? LastName => (this as Name)?.Id ?? (this as Attribute)?.Id;

    /// <summary>
    /// Returns the expressions directly inside, with null for an omitted one. An expression that opens a scope or binds
    /// a name has none, because its parts are not all plain reads.
    /// </summary>
    public IEnumerable<Expression?> Children() =>
        this switch
        {
            Format one => one
                .Parts.OfType<FormatPart.Field>()
                .SelectMany(part => new[] { part.Value, part.Specification }),
            Attribute one => [one.Value],
            Subscript one => [one.Value, one.Index],
            Slice one => [one.Lower, one.Upper, one.Step],
            Call one => [one.Function, .. one.Arguments.Select(argument => argument.Value)],
            Unary one => [one.Operand],
            Binary one => [one.Left, one.Right],
            Boolean one => one.Operands,
            Comparison one => [one.First, .. one.Steps.Select(step => step.Right)],
            Conditional one => [one.Test, one.Then, one.Else],
            Sequence one => one.Items,
            Set one => one.Items,
            Dict one => one.Items.SelectMany(item => new[] { item.Key, item.Value }),
            Starred one => [one.Value],
            Await one => [one.Value],
            Yield one => [one.Value],
            YieldFrom one => [one.Value],
            _ => [],
        };

    /// <summary>
    /// A number (<c>long</c>, <c>BigInteger</c>, <c>double</c>, <c>Complex</c>), a <c>string</c>, a <c>byte[]</c>, a
    /// <c>bool</c>, <see cref="Syntax.Ellipsis"/>, or null for None.
    /// </summary>
    public sealed record Constant(object? Value, Span Span) : Expression(Span);

    /// <summary>An f-string: alternating literal text and fields.</summary>
    public sealed record Format(ImmutableArray<FormatPart> Parts, Span Span) : Expression(Span);

    public sealed record Name(string Id, Span Span) : Expression(Span);

    public sealed record Attribute(Expression Value, string Id, Span Span) : Expression(Span);

    public sealed record Subscript(Expression Value, Expression Index, Span Span) : Expression(Span);

    /// <summary>A slice. It occurs only as an index or as an item of a tuple index.</summary>
    public sealed record Slice(Expression? Lower, Expression? Upper, Expression? Step, Span Span) : Expression(Span);

    public sealed record Call(Expression Function, ImmutableArray<Argument> Arguments, Span Span) : Expression(Span);

    /// <param name="Operator"><c>-</c>, <c>+</c>, <c>~</c> or <c>not</c>.</param>
    public sealed record Unary(string Operator, Expression Operand, Span Span) : Expression(Span);

    public sealed record Binary(Expression Left, string Operator, Expression Right, Span Span) : Expression(Span);

    /// <summary>Operands joined by <c>and</c>, or by <c>or</c>.</summary>
    public sealed record Boolean(bool IsAnd, ImmutableArray<Expression> Operands, Span Span) : Expression(Span);

    /// <summary><c>a &lt; b &lt;= c</c>. Each step compares with the previous operand.</summary>
    public sealed record Comparison(Expression First, ImmutableArray<ComparisonStep> Steps, Span Span)
        : Expression(Span);

    public sealed record Conditional(Expression Test, Expression Then, Expression Else, Span Span) : Expression(Span);

    public sealed record Lambda(ImmutableArray<Parameter> Parameters, Expression Body, Span Span) : Expression(Span);

    /// <summary>A list or a tuple. As a target, either unpacks a value.</summary>
    public abstract record Sequence(ImmutableArray<Expression> Items, Span Span) : Expression(Span);

    public sealed record List(ImmutableArray<Expression> Items, Span Span) : Sequence(Items, Span);

    public sealed record Tuple(ImmutableArray<Expression> Items, Span Span) : Sequence(Items, Span);

    public sealed record Set(ImmutableArray<Expression> Items, Span Span) : Expression(Span);

    public sealed record Dict(ImmutableArray<DictItem> Items, Span Span) : Expression(Span);

    /// <param name="Element">The item, or the key of a dict.</param>
    /// <param name="Value">The value of a dict, else null.</param>
    public sealed record Comprehension(
        ComprehensionKind Kind,
        Expression Element,
        Expression? Value,
        ImmutableArray<ComprehensionClause> Clauses,
        Span Span
    ) : Expression(Span);

    /// <summary><c>*value</c>, in a display, an index, a target or among arguments.</summary>
    public sealed record Starred(Expression Value, Span Span) : Expression(Span);

    /// <summary><c>target := value</c>.</summary>
    public sealed record Named(Name Target, Expression Value, Span Span) : Expression(Span);

    public sealed record Await(Expression Value, Span Span) : Expression(Span);

    public sealed record Yield(Expression? Value, Span Span) : Expression(Span);

    public sealed record YieldFrom(Expression Value, Span Span) : Expression(Span);
}

/// <summary>The value of <c>...</c>.</summary>
internal sealed class Ellipsis
{
    public static readonly Ellipsis Value = new();

    private Ellipsis() { }
}

/// <summary>A part of an f-string: literal text or a field.</summary>
internal abstract record FormatPart(Span Span)
{
    public sealed record Text(string Value, Span Span) : FormatPart(Span);

    /// <param name="Value">The expression to format.</param>
    /// <param name="Conversion"><c>r</c>, <c>s</c>, <c>a</c>, or NUL for none.</param>
    /// <param name="Specification">The format specification after the colon, or null.</param>
    public sealed record Field(Expression Value, char Conversion, Expression.Format? Specification, Span Span)
        : FormatPart(Span);
}

/// <param name="Operator"><c>&lt;</c>, <c>in</c>, <c>not in</c>, <c>is not</c> …</param>
internal sealed record ComparisonStep(string Operator, Expression Right);

/// <param name="Key">Null for <c>**value</c>.</param>
internal sealed record DictItem(Expression? Key, Expression Value);

internal enum ComprehensionKind
{
    List,
    Set,
    Dict,
    Generator,
}

/// <summary><c>for target in iterable if condition …</c></summary>
internal sealed record ComprehensionClause(
    Expression Target,
    Expression Iterable,
    ImmutableArray<Expression> Conditions,
    bool IsAsync
);

internal enum ArgumentKind
{
    Positional,

    /// <summary><c>*value</c></summary>
    Star,
    Keyword,

    /// <summary><c>**value</c></summary>
    DoubleStar,
}

/// <param name="Name">The keyword, or null.</param>
internal sealed record Argument(ArgumentKind Kind, string? Name, Expression Value, Span Span)
{
    public bool IsUnpacked => Kind is ArgumentKind.Star or ArgumentKind.DoubleStar;

    public bool IsNamed => Kind is ArgumentKind.Keyword or ArgumentKind.DoubleStar;

    public static Argument Positional(Expression value) => new(ArgumentKind.Positional, null, value, value.Span);
}

internal enum ParameterKind
{
    PositionalOnly,
    Positional,

    /// <summary><c>*name</c></summary>
    Star,
    KeywordOnly,

    /// <summary><c>**name</c></summary>
    DoubleStar,
}

internal sealed record Parameter(
    ParameterKind Kind,
    string Name,
    Expression? Annotation,
    Expression? Default,
    Span Span
);
