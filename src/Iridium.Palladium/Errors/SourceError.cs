using System.Text;

namespace Iridium.Palladium.Errors;

/// <summary>A compile-time error or warning, with its location and a suggested fix.</summary>
/// <param name="Kind">The kind of error.</param>
/// <param name="File">The name of the source file.</param>
/// <param name="Line">The 1-based line number.</param>
/// <param name="Column">The 1-based column number.</param>
/// <param name="Length">The number of characters to underline, at least 1.</param>
/// <param name="LineText">The source line.</param>
/// <param name="Message">The problem, in CPython's wording where it has one.</param>
/// <param name="Hint">A suggested fix, or null.</param>
public sealed record SourceError(
    SourceErrorKind Kind,
    string File,
    int Line,
    int Column,
    int Length,
    string LineText,
    string Message,
    string? Hint
)
{
    private const int MaxWidth = 200;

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
