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
    Sign,
    Number,

    /// <summary>A text or bytes without replacement fields.</summary>
    String,

    /// <summary>The prefix and opening quotes of an f-string; its parts and its end follow.</summary>
    FormatStart,
    FormatText,
    FormatEnd,

    /// <summary>
    /// Something that the lexer has reported; the parser says no more about the line. Or the place where a bracket
    /// would have to be closed: its value is where that was opened, and the parser reports it.
    /// </summary>
    Broken,
}

/// <summary>A piece of a source.</summary>
/// <param name="kind">What it is.</param>
/// <param name="text">A name, a keyword or a sign as it is written, else nothing.</param>
/// <param name="span">Where it stands.</param>
/// <param name="depth">How many brackets are open behind it.</param>
/// <param name="value">What a number or a text means.</param>
internal readonly struct Token(TokenKind kind, string text, Span span, int depth, object? value)
{
    public readonly TokenKind Kind = kind;
    public readonly string Text = text;
    public readonly Span Span = span;
    public readonly int Depth = depth;
    public readonly object? Value = value;

    public bool Is(string text) => Text == text;
}
