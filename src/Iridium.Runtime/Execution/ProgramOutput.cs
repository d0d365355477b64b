using System.Text;
using Iridium.Vm.Execution;

namespace Iridium.Runtime.Execution;

/// <summary>
/// Gives what a program prints its offsets, and keeps it until it is stored. A replay prints the same text at the same
/// offsets.
/// </summary>
/// <param name="end">The offset at the snapshot.</param>
/// <param name="storedEnd">Output before this offset is already in the store, and is not emitted again.</param>
internal sealed class ProgramOutput(OutputGate gate, bool isDurable, long end, long storedEnd)
{
    /// <summary>A chunk is never split again, so several must fit into one response to a subscriber.</summary>
    public const int MaxChunk = 8192;

    private List<OutputChunk> _untaken = [];

    /// <summary>The list that the engine appends to.</summary>
    public List<VmEffect> Printed { get; } = [];

    /// <summary>The trace of the code that printed: empty if it is not traced, and null if it was replayed.</summary>
    public string? LiveTraceParent { get; set; }

    public long End { get; private set; } = end;

    /// <summary>What <see cref="End"/> is after the next <see cref="Flush"/>.</summary>
    public long PrintedEnd =>
        Printed.Count == 0 ? End : End + Printed.OfType<VmEffect.Print>().Sum(print => (long)print.Text.Length);

    /// <summary>
    /// The characters of output that have not been taken by a commit. They do not hold back any effect.
    /// </summary>
    public long UntakenCharacters { get; private set; }

    /// <summary>Turns <see cref="Printed"/> into chunks.</summary>
    public void Flush(DateTimeOffset now)
    {
        if (Printed.Count == 0)
            return;
        var text = new StringBuilder();
        bool isError = false;
        foreach (VmEffect effect in Printed)
        {
            // A record follows its own text, so one at or before the stored offset was reported by an earlier
            // activation.
            if (effect is VmEffect.Log record && End + text.Length > storedEnd && LiveTraceParent is { } trace)
                gate.Emit(new ProgramEffect.Log(record.Level, record.Logger, record.Message, trace));
            if (effect is not VmEffect.Print print)
                continue;
            if (print.IsError != isError)
                Emit(text, isError, now);
            isError = print.IsError;
            text.Append(print.Text);
        }
        Emit(text, isError, now);
        Printed.Clear();
    }

    /// <summary>
    /// Continues after the stored output, because the code that had printed the rest of it is not run again.
    /// </summary>
    public void SkipStored() => End = Math.Max(End, storedEnd);

    public IReadOnlyList<OutputChunk> Take()
    {
        if (_untaken.Count == 0)
            return [];
        List<OutputChunk> chunks = _untaken;
        _untaken = [];
        UntakenCharacters = 0;
        return chunks;
    }

    private void Emit(StringBuilder builder, bool isError, DateTimeOffset now)
    {
        string text = builder.ToString().AsStored();
        builder.Clear();
        for (int start = (int)Math.Clamp(storedEnd - End, 0, text.Length), length; start < text.Length; start += length)
        {
            length = Math.Min(MaxChunk, text.Length - start);
            if (length > 1 && char.IsHighSurrogate(text[start + length - 1]))
                length--;
            var chunk = new OutputChunk(End + start, now, text.Substring(start, length), isError);
            gate.Emit(new ProgramEffect.Print(chunk));
            if (!isDurable)
                continue;
            _untaken.Add(chunk);
            // Each chunk is a row, and each change between stdout and stderr begins one.
            UntakenCharacters += Math.Max(length, 256);
        }
        End += text.Length;
    }
}
