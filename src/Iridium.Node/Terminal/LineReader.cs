using System.Text;

namespace Iridium.Node.Terminal;

/// <summary>A line, a truncated line, or the end of input.</summary>
public readonly record struct LineRead(string Text, bool IsTooLong, bool IsEnd);

/// <summary>
/// Reads lines of bounded length, and discards the excess. A line ends with LF, CR or CRLF; Enter is CR on a terminal
/// in raw mode.
/// </summary>
/// <param name="input">A reader that returns what is available without waiting to fill the buffer.</param>
public sealed class LineReader(TextReader input)
{
    private readonly char[] _block = new char[16 * 1024];
    private readonly StringBuilder _line = new();
    private int _next;
    private int _length;
    private bool _endedWithReturn;
    private bool _isTooLong;
    private Task<int>? _filling;

    /// <summary>Whether the last line ended at the end of input instead of at a line break.</summary>
    public bool HasMetEnd => _length == 0;

    /// <param name="cancellation">Cancels the wait. A line that arrives later is returned by the next call.</param>
    /// <exception cref="OperationCanceledException">The wait was canceled.</exception>
    public LineRead Read(int maxCharacters, CancellationToken cancellation = default)
    {
        while (true)
        {
            if (_next == _length && !Fill(cancellation))
                return Take(isEnd: _line.Length == 0);
            char next = _block[_next++];
            // Skip the LF of a CRLF.
            bool isRest = next == '\n' && _endedWithReturn;
            _endedWithReturn = next == '\r';
            if (isRest)
                continue;
            if (next is '\n' or '\r')
                return Take(isEnd: false);
            if (_line.Length < maxCharacters)
                _line.Append(next);
            else
                _isTooLong = true;
        }
    }

    // A read of standard input cannot be canceled, so it runs on its own thread.
    private bool Fill(CancellationToken cancellation)
    {
        cancellation.ThrowIfCancellationRequested();
        _filling ??= Task.Factory.StartNew(() => input.Read(_block, 0, _block.Length), TaskCreationOptions.LongRunning);
        _filling.Wait(cancellation);
        _length = _filling.Result;
        _next = 0;
        _filling = null;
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
