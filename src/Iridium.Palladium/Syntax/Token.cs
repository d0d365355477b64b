using Iridium.Palladium.Errors;

namespace Iridium.Palladium.Syntax;

internal enum TokenKind
{
    End,
    Newline,
    Indent,
    Dedent,
    Name,
    Keyword,

    /// <summary>An operator or a bracket.</summary>
    Operator,
    Number,

    /// <summary>A string or bytes literal without replacement fields.</summary>
    String,

    /// <summary>The prefix and opening quotes of an f-string; its parts and its end follow.</summary>
    FormatStart,
    FormatText,
    FormatEnd,

    /// <summary>
    /// A lexical error that was already reported, so the parser reports nothing else for the line. It also marks where
    /// a bracket should have been closed. In that case the value is the opening position, and the parser reports the
    /// error.
    /// </summary>
    Broken,
}

/// <summary>A token of Python source.</summary>
/// <param name="text">The name, keyword or operator as written; otherwise empty.</param>
/// <param name="depth">The number of brackets open after the token.</param>
/// <param name="value">The value of a number or string literal.</param>
internal readonly struct Token(TokenKind kind, string text, Span span, int depth, object? value)
{
    public readonly TokenKind Kind = kind;
    public readonly string Text = text;
    public readonly Span Span = span;
    public readonly int Depth = depth;
    public readonly object? Value = value;

    public bool Is(string text) => Text == text;
}
