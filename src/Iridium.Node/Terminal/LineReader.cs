using System.Text;

namespace Iridium.Node.Terminal;

/// <summary>What was read: a line, one that was cut because it was too long, or the end.</summary>
public readonly record struct LineRead(string Text, bool IsTooLong, bool IsEnd);

/// <summary>
/// Reads lines without trusting their length: what is over the limit is read and thrown away. A line ends with LF, CR
/// or both: Enter is a CR where the console has taken the terminal over.
/// </summary>
/// <param name="input">Gives what it has, and does not wait to fill a block.</param>
public sealed class LineReader(TextReader input)
{
    private readonly char[] _block = new char[16 * 1024];
    private readonly StringBuilder _line = new();
    private int _next;
    private int _length;
    private bool _endedWithReturn;
    private bool _isTooLong;
    private Task<int>? _filling;

    /// <summary>Whether the last line that was read came up against the end of the input.</summary>
    public bool HasMetEnd => _length == 0;

    /// <param name="cancellation">Whoever waits may stop waiting. A line that comes later is the next one's.</param>
    /// <exception cref="OperationCanceledException">Nothing came before that.</exception>
    public LineRead Read(int mostCharacters, CancellationToken cancellation = default)
    {
        while (true)
        {
            if (_next == _length && !Fill(cancellation)) return Take(isEnd: _line.Length == 0);
            char next = _block[_next++];
            // The second half of the line end before this line.
            bool isRest = next == '\n' && _endedWithReturn;
            _endedWithReturn = next == '\r';
            if (isRest) continue;
            if (next is '\n' or '\r') return Take(isEnd: false);
            if (_line.Length < mostCharacters) _line.Append(next);
            else _isTooLong = true;
        }
    }

    // Nothing interrupts a read of standard input, so another thread makes it.
    private bool Fill(CancellationToken cancellation)
    {
        cancellation.ThrowIfCancellationRequested();
        _filling ??= Task.Factory.StartNew(() => input.Read(_block, 0, _block.Length), TaskCreationOptions.LongRunning);
        _filling.Wait(cancellation);
        (_next, _length, _filling) = (0, _filling.Result, null);
        return _length > 0;
    }

    private LineRead Take(bool isEnd)
    {
        var line = new LineRead(_line.ToString(), _isTooLong, isEnd);
        _line.Clear();
        _isTooLong = false;
        return line;
    }
}
