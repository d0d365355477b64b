using System.IO.Hashing;

namespace Iridium.Runtime.Execution;

/// <summary>The lines that a one-shot program has accepted and not read yet.</summary>
internal sealed class InputLines
{
    /// <summary>Unread lines are in every snapshot, and are bounded like the queue of calls.</summary>
    private const int MaxBytes = 16 << 20;

    private readonly Queue<(string Text, long Id)> _lines = [];

    public InputLines(ProgramSnapshot snapshot, bool isClosed)
    {
        foreach ((string text, long id) in snapshot.Lines.Zip(snapshot.LineIds))
            Enqueue(text, id);
        IsClosed = isClosed || snapshot.IsInputClosed;
    }

    public bool IsClosed { get; private set; }

    public int Count => _lines.Count;

    /// <summary>How often <see cref="Read"/> was called.</summary>
    public long Reads { get; private set; }

    public long Bytes { get; private set; }

    public bool CanRead => IsClosed || _lines.Count > 0;

    public bool IsFull(int maxLines) => _lines.Count >= maxLines || Bytes >= MaxBytes;

    /// <summary>Adds a line, or closes the input if the line has no text.</summary>
    public void Add(Line line)
    {
        if (line.HasText)
            Enqueue(line.Text, (long)XxHash3.HashToUInt64(BitConverter.GetBytes(line.Number), seed: line.Sender));
        else
            IsClosed = true;
    }

    /// <returns>The line, and a hash of its sender and number; null at the end of the input.</returns>
    public (string Text, long Id)? Read()
    {
        Reads++;
        if (!_lines.TryDequeue(out (string Text, long Id) line))
            return null;
        Bytes -= 2 * line.Text.Length;
        return line;
    }

    /// <summary>Starts afresh, for the next evaluation of an interactive session.</summary>
    public void Reset()
    {
        _lines.Clear();
        Bytes = 0;
        IsClosed = false;
    }

    public void Save(ProgramSnapshot snapshot)
    {
        snapshot.Lines.AddRange(_lines.Select(line => line.Text));
        snapshot.LineIds.AddRange(_lines.Select(line => line.Id));
        snapshot.IsInputClosed = IsClosed;
    }

    private void Enqueue(string text, long id)
    {
        _lines.Enqueue((text, id));
        Bytes += 2 * text.Length;
    }
}
