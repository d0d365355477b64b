namespace Iridium.Vm.Assembly;

/// <summary>A source being assembled, with a mapping from positions to lines and columns.</summary>
internal sealed class AssemblySource
{
    public const char ByteOrderMark = '\uFEFF';

    private readonly List<int> _lineStarts = [0];
    private (int Number, string Text)? _lastLine;

    public AssemblySource(string name, string text)
    {
        Name = name;
        Text = text.StartsWith(ByteOrderMark) ? text[1..] : text;
        for (int i = 0; i < Text.Length; i++)
            if (Text[i] == '\n' || (Text[i] == '\r' && !Text.AsSpan(i + 1).StartsWith('\n')))
                _lineStarts.Add(i + 1);
    }

    public string Name { get; }

    public string Text { get; }

    /// <summary>Returns the 1-based line and column of a position.</summary>
    public (int Line, int Column) Locate(int position)
    {
        int found = _lineStarts.BinarySearch(position);
        int line = found >= 0 ? found : ~found - 1;
        return (line + 1, position - _lineStarts[line] + 1);
    }

    /// <summary>Returns a line, by 1-based number, without its line ending.</summary>
    public string Line(int line)
    {
        // A long line with many errors is copied once.
        if (_lastLine is { } last && last.Number == line)
            return last.Text;
        int start = _lineStarts[line - 1];
        int end = line < _lineStarts.Count ? _lineStarts[line] : Text.Length;
        string text = Text[start..end].TrimEnd('\r', '\n');
        _lastLine = (line, text);
        return text;
    }
}

/// <summary>A range in a source file.</summary>
internal readonly record struct Span(AssemblySource File, int Start, int End)
{
    public int Line => File.Locate(Start).Line;

    public Span To(Span other) => File == other.File && other.End >= Start ? this with { End = other.End } : this;
}
