using System.Text;

namespace Iridium.Palladium.Errors;

/// <summary>One error of a source, with everything a person needs to find and mend it.</summary>
/// <param name="Kind">What sort of error.</param>
/// <param name="File">The source's name.</param>
/// <param name="Line">From 1.</param>
/// <param name="Column">From 1.</param>
/// <param name="Length">How many characters of the line are marked, at least 1.</param>
/// <param name="LineText">The line itself.</param>
/// <param name="Message">What is wrong, in Python's own words where it has some.</param>
/// <param name="Hint">What to write instead, if it can be said.</param>
public sealed record SourceError(
    SourceErrorKind Kind, string File, int Line, int Column, int Length, string LineText, string Message, string? Hint)
{
    private const int MaxWidth = 200;

    /// <summary>
    /// <code>
    /// order.py:2:15: SyntaxError: expected ':'
    ///   2 | if total > 10
    ///     |              ^
    /// </code>
    /// </summary>
    public string ToText()
    {
        string number = Line.ToString();
        // Of a very long line only what is near the error helps.
        int first = LineText.Length > MaxWidth ? Math.Max(0, Column - MaxWidth / 2) : 0;
        string shown = LineText[first..Math.Min(LineText.Length, first + MaxWidth)];
        int before = Column - 1 - first;
        var text = new StringBuilder();
        text.Append(File).Append(':').Append(Line).Append(':').Append(Column).Append(": ");
        text.Append(Kind).Append(": ").Append(Message).Append('\n');
        text.Append("  ").Append(number).Append(" | ").Append(shown).Append('\n');
        text.Append(' ', number.Length + 2).Append(" | ");
        // Tabs stay tabs, so that the caret stands below what it marks.
        for (int i = 0; i < before && i < shown.Length; i++) text.Append(shown[i] == '\t' ? '\t' : ' ');
        text.Append('^', Math.Clamp(Length, 1, Math.Max(1, shown.Length - before)));
        if (Hint is not null) text.Append(' ').Append(Hint);
        return text.ToString();
    }

    public override string ToString() => ToText();
}
