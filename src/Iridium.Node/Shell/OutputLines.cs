using System.Text;

namespace Iridium.Node.Shell;

/// <summary>Makes whole lines of a program's output, which comes in chunks that break anywhere.</summary>
internal sealed class OutputLines
{
    /// <summary>A line longer than this is broken: a program may print for ever without a line break.</summary>
    public const int LongestLine = 4096;

    private readonly StringBuilder _partial = new();

    /// <summary>Takes a chunk in and gives the lines that are whole now, each with its end in the chunk.</summary>
    public List<(string Text, int End)> Add(string chunk)
    {
        var lines = new List<(string Text, int End)>();
        foreach ((int at, char character) in chunk.Index())
        {
            if (character == '\n')
            {
                lines.Add((Take(), at + 1));
                continue;
            }
            // Not between the halves of a pair, or both would be unreadable.
            if (_partial.Length >= LongestLine && !char.IsLowSurrogate(character)) lines.Add((Take(), at));
            _partial.Append(character);
        }
        return lines;
    }

    /// <summary>The rest, if there is any: the program has ended, or waits.</summary>
    public string? Flush() => _partial.Length == 0 ? null : Take();

    private string Take()
    {
        if (_partial.Length > 0 && _partial[^1] == '\r') _partial.Length--;
        string line = _partial.ToString();
        _partial.Clear();
        return line;
    }
}
