using System.Text;

namespace Iridium.Actors;

/// <summary>
/// The latest of what a program printed. Each character has a position, the same one in every life of the program, so a
/// subscriber knows what it has seen. What was printed after an input waits here until that input is stored.
/// </summary>
/// <param name="start">The position of the first character that is kept.</param>
internal sealed class OutputLog(long start, string text)
{
    /// <summary>What is kept for those who come later, in characters: about a thousand lines.</summary>
    public const int Kept = 32 * 1024;

    private readonly StringBuilder _text = new(text);
    private readonly Queue<Held> _held = [];
    private long _latest;

    /// <param name="Start">From here on the output waits.</param>
    /// <param name="Record">The record that it waits for.</param>
    private readonly record struct Held(long Start, long Record);

    public long Start { get; private set; } = start;

    public long End => Start + _text.Length;

    /// <summary>What is before it may be shown.</summary>
    public long Safe => _held.TryPeek(out Held held) ? held.Start : End;

    /// <param name="text">What was printed.</param>
    /// <param name="record">The latest record that it may have come from.</param>
    /// <param name="stored">The latest record that is stored.</param>
    public void Append(string text, long record, long stored)
    {
        if (text.Length == 0) return;
        if (record > stored && record > _latest) _held.Enqueue(new Held(End, _latest = record));
        _text.Append(text);
    }

    /// <summary>Lets out what waited for records up to this one.</summary>
    public void Release(long stored)
    {
        while (_held.TryPeek(out Held held) && held.Record <= stored) _held.Dequeue();
    }

    /// <summary>The next piece that may be shown, never with half a character at its end; empty if there is
    /// none.</summary>
    public string Read(long position, int longest)
    {
        position = Math.Max(position, Start);
        if (position >= Safe) return "";
        int from = (int)(position - Start);
        int length = (int)Math.Min(longest, Safe - position);
        if (length > 1 && char.IsHighSurrogate(_text[from + length - 1])) length--;
        return _text.ToString(from, length);
    }

    /// <summary>Drops what is older than what is kept, if everybody has seen it.</summary>
    public void Trim(long seen)
    {
        // Twice as much, so that it does not move for every line.
        if (_text.Length < 2 * Kept) return;
        int length = (int)(Math.Min(Math.Min(seen, Safe), End - Kept) - Start);
        if (length <= 0) return;
        if (char.IsLowSurrogate(_text[length])) length--;
        _text.Remove(0, length);
        Start += length;
    }

    public override string ToString() => _text.ToString();
}
