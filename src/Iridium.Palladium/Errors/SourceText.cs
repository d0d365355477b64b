using System.Collections.Concurrent;
using Iridium.Vm.Values;

namespace Iridium.Palladium.Errors;

/// <summary>A source file's name, text and line offsets. All line endings are normalized to <c>\n</c>.</summary>
internal sealed class SourceText
{
    /// <summary>A line of this length or more is cached, so that all its errors share one copy.</summary>
    private const int LongLine = 100;

    private readonly int[] _lineStarts;

    /// <summary>Every error holds its line, and one line can be the whole source.</summary>
    private readonly ConcurrentDictionary<int, string> _longLines = new(concurrencyLevel: 1, capacity: 1);

    public SourceText(string text, string name)
    {
        if (text.StartsWith('\uFEFF'))
            text = text[1..];
        if (text.Contains('\r'))
            text = text.Replace("\r\n", "\n").Replace('\r', '\n');
        Text = text;
        Name = name;
        var starts = new List<int> { 0 };
        for (int at = text.IndexOf('\n'); at >= 0; at = text.IndexOf('\n', at + 1))
            starts.Add(at + 1);
        _lineStarts = [.. starts];
    }

    public string Name { get; }

    public string Text { get; }

    /// <summary>Null for a source whose compilation is not limited.</summary>
    public CompileBudget? Budget { get; init; }

    /// <inheritdoc cref="CompileBudget.Spend"/>
    public void Spend(long steps = 1) => Budget?.Spend(this, steps);

    /// <summary>For recursion that spends no steps on its way down.</summary>
    public void CheckStack() => Spend(0);

    /// <summary>Returns the 1-based line of a position.</summary>
    public int LineOf(int position)
    {
        int found = Array.BinarySearch(_lineStarts, position);
        return found >= 0 ? found + 1 : ~found;
    }

    /// <summary>Returns the 1-based line and column of a position.</summary>
    public (int Line, int Column) Locate(int position)
    {
        int line = LineOf(position);
        return (line, position - _lineStarts[line - 1] + 1);
    }

    /// <summary>Returns a line without its line ending.</summary>
    public string Line(int line)
    {
        int start = _lineStarts[line - 1];
        int end = line < _lineStarts.Length ? _lineStarts[line] - 1 : Text.Length;
        Spend(1 + (end - start) / 256);
        return end - start < LongLine ? Text[start..end] : _longLines.GetOrAdd(line, Slice, (Text, start, end));

        static string Slice(int line, (string Text, int Start, int End) of) => of.Text[of.Start..of.End];
    }

    public SourceError ErrorAt(SourceErrorKind kind, Span span, string message, string? hint = null)
    {
        (int line, int column) = Locate(span.Start);
        string text = Line(line);
        return new SourceError
        {
            Kind = kind,
            File = Name,
            Line = line,
            Column = column,
            Length = Math.Clamp(span.End - span.Start, 1, Math.Max(1, text.Length - column + 1)),
            LineText = text,
            Message = message,
            Hint = hint,
        };
    }

    /// <summary>
    /// Returns the known name that is closest to a misspelled one, or null, and spends the steps of the search.
    /// </summary>
    public string? Suggest(string name, IEnumerable<string> known)
    {
        string[] candidates = [.. known.Take(Suggestion.MaxCandidates)];
        Spend((candidates.Length + Suggestion.WorkFor(name, candidates.Length)) / 16);
        return Suggestion.For(name, candidates);
    }

    /// <summary>Returns a suggestion as the hint of an error, or null.</summary>
    public string? HintForTypo(string name, IEnumerable<string> known) =>
        Suggest(name, known) is { } near ? $"did you mean '{near}'?" : null;

    /// <summary>Whether a line that starts with this word continues an earlier compound statement.</summary>
    public static bool ContinuesBlock(string word) => word is "elif" or "else" or "except" or "finally";
}
