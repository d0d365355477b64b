using System.Text;

namespace Iridium.Palladium.Errors;

/// <summary>A compile-time error or warning, with its location and a suggested fix.</summary>
public sealed record SourceError
{
    /// <summary>Keeps a very long source line from burying the message.</summary>
    private const int MaxWidth = 200;

    /// <summary>The kind of error.</summary>
    public required SourceErrorKind Kind { get; init; }

    /// <summary>The name of the source file.</summary>
    public required string File { get; init; }

    /// <summary>The 1-based line number.</summary>
    public required int Line { get; init; }

    /// <summary>The 1-based column number.</summary>
    public required int Column { get; init; }

    /// <summary>The number of characters to underline, at least 1.</summary>
    public required int Length { get; init; }

    /// <summary>The source line.</summary>
    public required string LineText { get; init; }

    /// <summary>The problem, in CPython's wording where it has one.</summary>
    public required string Message { get; init; }

    /// <summary>A suggested fix, or null.</summary>
    public required string? Hint { get; init; }

    /// <summary>
    /// Formats the error with its source line and a caret:
    /// <code>
    /// order.py:2:15: SyntaxError: expected ':'
    ///   2 | if total > 10
    ///     |              ^
    /// </code>
    /// </summary>
    public string ToText()
    {
        string number = Line.ToString();
        // In a very long line, show only the part near the error.
        int first = LineText.Length > MaxWidth ? Math.Max(0, Column - MaxWidth / 2) : 0;
        string shown = LineText[first..Math.Min(LineText.Length, first + MaxWidth)];
        int before = Column - 1 - first;
        var text = new StringBuilder();
        text.Append(File).Append(':').Append(Line).Append(':').Append(Column).Append(": ");
        text.Append(Kind).Append(": ").Append(Message).Append('\n');
        text.Append("  ").Append(number).Append(" | ").Append(shown).Append('\n');
        text.Append(' ', number.Length + 2).Append(" | ");
        // Keep tabs so that the caret lines up.
        for (int i = 0; i < before && i < shown.Length; i++)
            text.Append(shown[i] == '\t' ? '\t' : ' ');
        text.Append('^', Math.Clamp(Length, 1, Math.Max(1, shown.Length - before)));
        if (Hint is not null)
            text.Append(' ').Append(Hint);
        return text.ToString();
    }

    /// <inheritdoc/>
    public override string ToString() => ToText();
}
