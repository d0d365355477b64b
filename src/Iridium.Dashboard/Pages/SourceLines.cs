namespace Iridium.Dashboard.Pages;

/// <summary>The lines of a source, which can have a million. A line is copied only if it is shown.</summary>
internal sealed class SourceLines
{
    private readonly ReadOnlyMemory<char> _text;
    private readonly int[] _starts;

    /// <param name="source">Null for a file that does not exist, which has no lines.</param>
    public SourceLines(string? source)
    {
        _text = source.AsMemory().TrimEnd("\r\n");
        ReadOnlySpan<char> text = _text.Span;
        _starts = new int[source is null ? 0 : 1 + text.Count('\n') + text.Count('\r') - text.Count("\r\n")];
        for (int line = 1; line < _starts.Length; line++)
        {
            int end = _starts[line - 1] + text[_starts[line - 1]..].IndexOfAny('\r', '\n');
            _starts[line] = end + (text[end..].StartsWith("\r\n") ? 2 : 1);
        }
    }

    public int Count => _starts.Length;

    /// <summary>Returns a line without its line break; empty if there is no such line.</summary>
    /// <param name="index">From 0.</param>
    public ReadOnlyMemory<char> this[int index] =>
        (uint)index >= Count ? default
        : index == Count - 1 ? _text[_starts[index]..]
        : _text[_starts[index].._starts[index + 1]].TrimEnd("\r\n");

    /// <summary>Returns a line together with all that follow it.</summary>
    public ReadOnlyMemory<char> From(int index) => index < Count ? _text[_starts[index]..] : default;

    /// <summary>Returns the indexes of those of some consecutive lines that exist.</summary>
    public IEnumerable<int> Range(int first, int count) =>
        Enumerable.Range(0, Count).Skip(first).Take(count + Math.Min(first, 0));
}
