namespace Iridium.Actors.Runtime;

/// <summary>The lines that a script has accepted and not read yet.</summary>
internal sealed class ScriptInput
{
    private const int MaxBytes = 16 << 20;

    private readonly Queue<string> _lines = [];

    public ScriptInput(ProgramSnapshot snapshot, bool isClosed)
    {
        foreach (string line in snapshot.Lines)
            Add(line);
        IsClosed = isClosed || snapshot.IsInputClosed;
    }

    public bool IsClosed { get; private set; }

    public int Count => _lines.Count;

    /// <summary>How often <see cref="Read"/> was called.</summary>
    public long Reads { get; private set; }

    public long Bytes { get; private set; }

    public bool CanRead => IsClosed || _lines.Count > 0;

    public bool IsFull(int maxLines) => _lines.Count >= maxLines || Bytes >= MaxBytes;

    /// <param name="line">Null closes the input.</param>
    public void Add(string? line)
    {
        if (line is null)
        {
            IsClosed = true;
            return;
        }
        _lines.Enqueue(line);
        Bytes += 2 * line.Length;
    }

    /// <returns>Null at the end of the input.</returns>
    public string? Read()
    {
        Reads++;
        if (_lines.TryDequeue(out string? line))
            Bytes -= 2 * line.Length;
        return line;
    }

    /// <summary>Starts afresh, for the next evaluation of an interactive session.</summary>
    public void Reset()
    {
        _lines.Clear();
        (Bytes, IsClosed) = (0, false);
    }

    public void Save(ProgramSnapshot snapshot)
    {
        snapshot.Lines.AddRange(_lines);
        snapshot.IsInputClosed = IsClosed;
    }
}
