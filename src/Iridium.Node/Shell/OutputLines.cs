using System.Text;

namespace Iridium.Node.Shell;

/// <summary>Splits a program's output, whose chunks can end anywhere, into lines.</summary>
internal sealed class OutputLines
{
    /// <summary>Longer lines are split, because a program may print forever without a line break.</summary>
    public const int MaxLineLength = 4096;

    private readonly StringBuilder _partial = new();

    /// <summary>Adds a chunk and returns the lines that it completes, each with its end index in the chunk.</summary>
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
            // Splitting a surrogate pair would corrupt both halves.
            if (_partial.Length >= MaxLineLength && !char.IsLowSurrogate(character))
                lines.Add((Take(), at));
            _partial.Append(character);
        }
        return lines;
    }

    /// <summary>Returns the unfinished line, if any, when the program has ended or waits for input.</summary>
    public string? Flush() => _partial.Length == 0 ? null : Take();

    private string Take()
    {
        if (_partial.Length > 0 && _partial[^1] == '\r')
            _partial.Length--;
        string line = _partial.ToString();
        _partial.Clear();
        return line;
    }
}
