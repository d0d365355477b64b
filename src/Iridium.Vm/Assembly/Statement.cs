using Iridium.Vm.Isa;

namespace Iridium.Vm.Assembly;

/// <summary>How an operand was written: with <c>$</c>, <c>#</c>, <c>@</c> or in quotes.</summary>
internal enum OperandSyntax
{
    Register,
    Number,
    Address,
    String,

    /// <summary>An operand whose parse error was already reported. It matches any kind.</summary>
    Broken,
}

/// <summary>An operand as written in the source.</summary>
internal sealed record Argument(OperandSyntax Syntax, Expression Value, string Text, Span Span);

/// <summary>A statement as written in the source.</summary>
internal abstract record Statement(Span Span)
{
    public sealed record Label(string Name, Span Span) : Statement(Span);

    public sealed record Directive(string Name, IReadOnlyList<Argument> Arguments, Span Span) : Statement(Span);

    /// <summary><c>.equ NAME #value</c></summary>
    public sealed record Constant(string Name, Expression? Value, Span Span) : Statement(Span);

    public sealed record Operation(Instruction Row, IReadOnlyList<Argument> Arguments, Span Span) : Statement(Span);
}
