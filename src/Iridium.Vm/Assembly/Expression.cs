namespace Iridium.Vm.Assembly;

/// <summary>An operand expression before names are resolved.</summary>
internal abstract record Expression(Span Span)
{
    public sealed record Literal(Span Span, Number Value) : Expression(Span);

    /// <summary>A constant defined by <c>.equ</c>.</summary>
    public sealed record Name(Span Span, string Text) : Expression(Span);

    /// <summary>The value of a label.</summary>
    public sealed record Label(Span Span, string Text) : Expression(Span);

    public sealed record Unary(Span Span, string Sign, Expression Inner) : Expression(Span);

    public sealed record Binary(Span Span, string Sign, Expression Left, Expression Right) : Expression(Span);

    /// <summary>Returns the labels that the expression refers to.</summary>
    public IEnumerable<Label> Labels() =>
        this switch
        {
            Label label => [label],
            Unary unary => unary.Inner.Labels(),
            Binary binary => binary.Left.Labels().Concat(binary.Right.Labels()),
            _ => [],
        };
}
