namespace Iridium.Vm.Assembly;

internal enum TokenKind
{
    /// <summary>Letters, digits and underscores: a mnemonic, a name or a number.</summary>
    Word,

    /// <summary><c>name:</c></summary>
    Label,

    /// <summary><c>.name</c></summary>
    Directive,

    /// <summary>A quoted string. <see cref="Token.Text"/> has its escapes resolved.</summary>
    String,

    /// <summary>One of <c>$ # @ , ( ) + - * / % &amp; | ^ ~ &lt;&lt; &gt;&gt;</c></summary>
    Operator,

    End,
}

/// <summary>A token of assembly source.</summary>
internal readonly record struct Token(TokenKind Kind, string Text, Span Span)
{
    public bool Is(string sign) => Kind == TokenKind.Operator && Text == sign;

    public bool IsOnLineOf(Token other) => Span.File == other.Span.File && Span.Line == other.Span.Line;

    /// <summary>Whether there is no space between this token and the previous one.</summary>
    public bool Touches(Token previous) => Span.File == previous.Span.File && Span.Start == previous.Span.End;
}
