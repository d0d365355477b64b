using System.Collections.Immutable;
using System.Globalization;
using Iridium.Node.Text;

namespace Iridium.Node.Terminal;

/// <summary>The line being edited, and the input history.</summary>
/// <param name="Cursor">The cursor's index in <paramref name="Text"/>, always at a grapheme boundary.</param>
/// <param name="Recalled">The index of the history entry that is shown; the history's length if none is.</param>
/// <param name="Draft">The line that was being typed before the user browsed the history.</param>
/// <param name="Deleted">The text that <see cref="Key.PutBack"/> inserts.</param>
public sealed record LineState(
    string Text,
    int Cursor,
    ImmutableArray<string> History,
    int Recalled,
    string Draft,
    string Deleted
)
{
    public static readonly LineState Empty = new("", 0, [], 0, "", "");
}

/// <summary>The effect of a keystroke beyond editing the line.</summary>
public abstract record LineEvent
{
    private LineEvent() { }

    /// <summary>The user pressed Enter.</summary>
    public sealed record Submitted(string Line) : LineEvent;

    /// <summary>Ctrl+C: the line was discarded, and the foreground work should stop.</summary>
    public sealed record Interrupted : LineEvent;

    /// <summary>Ctrl+D on an empty line: the input has ended.</summary>
    public sealed record Ended : LineEvent;

    public sealed record ScreenCleared : LineEvent;

    /// <summary>Tab has several completions.</summary>
    public sealed record Choices(ImmutableArray<string> Words) : LineEvent;

    /// <summary>The key has no effect here.</summary>
    public sealed record Ignored : LineEvent;
}

/// <summary>Completions, which replace the text from <paramref name="Start"/> to the cursor.</summary>
/// <param name="EndsWord">Whether a space is added after a unique completion. Python names get none.</param>
public readonly record struct CompletionWords(int Start, ImmutableArray<string> Words, bool EndsWord = true);

/// <summary>Line editing, as a pure function from a line and a key to the next line.</summary>
public sealed class LineEditor(Func<string, CompletionWords> complete)
{
    /// <summary>A longer line is assumed to be an accidental paste.</summary>
    public const int LineCharacters = 4096;

    /// <summary>Bounds the history, which is copied each time a line is added.</summary>
    public const int HistoryLines = 1000;

    /// <summary>The distance between tab stops.</summary>
    private const int TabStop = 4;

    public (LineState State, LineEvent? Event) Press(LineState line, Keystroke stroke) =>
        stroke.Key switch
        {
            Key.Character => Insert(line, stroke.Rune.ToString()),
            Key.Enter or Key.PastedBlankLine => Submit(line),
            Key.Tab => Complete(line),
            Key.PastedTab => Insert(line, Indent(line)),
            Key.Backspace => Cut(line, ElementBefore(line.Text, line.Cursor), line.Cursor, keep: false),
            Key.Delete => Cut(line, line.Cursor, ElementAfter(line.Text, line.Cursor), keep: false),
            Key.Left => MoveTo(line, ElementBefore(line.Text, line.Cursor)),
            Key.Right => MoveTo(line, ElementAfter(line.Text, line.Cursor)),
            Key.WordLeft => MoveTo(line, WordBefore(line.Text, line.Cursor)),
            Key.WordRight => MoveTo(line, WordAfter(line.Text, line.Cursor)),
            Key.Home => (line with { Cursor = 0 }, null),
            Key.End => (line with { Cursor = line.Text.Length }, null),
            Key.Up => Recall(line, line.Recalled - 1),
            Key.Down => Recall(line, line.Recalled + 1),
            Key.DeleteToEnd => Cut(line, line.Cursor, line.Text.Length, keep: true),
            Key.DeleteToStart => Cut(line, 0, line.Cursor, keep: true),
            Key.DeleteWord => Cut(line, WordBefore(line.Text, line.Cursor), line.Cursor, keep: true),
            Key.PutBack => Insert(line, line.Deleted),
            Key.Interrupt => (Fresh(line), new LineEvent.Interrupted()),
            Key.EndOfInput => line.Text.Length == 0
                ? (line, new LineEvent.Ended())
                : Cut(line, line.Cursor, ElementAfter(line.Text, line.Cursor), keep: false),
            Key.ClearScreen => (line, new LineEvent.ScreenCleared()),
            _ => (line, null),
        };

    private static LineState Fresh(LineState line) =>
        line with
        {
            Text = "",
            Cursor = 0,
            Recalled = line.History.Length,
            Draft = "",
        };

    private static (LineState, LineEvent?) Insert(LineState line, string text)
    {
        // Pasted text can contain control characters, which the terminal would interpret.
        if (text.Length == 0 || TextSanitizer.Of(text) != text)
            return Ignore(line);
        if (line.Text.Length + text.Length > LineCharacters)
            return Ignore(line);
        string after = line.Text.Insert(line.Cursor, text);
        // A combining mark merges with its neighbor, so the cursor may have to move further than the inserted text.
        int cursor = AtElement(after, line.Cursor + text.Length);
        return (line with { Text = after, Cursor = cursor }, null);
    }

    private static (LineState, LineEvent?) Cut(LineState line, int from, int to, bool keep)
    {
        if (from == to)
            return Ignore(line);
        string after = line.Text.Remove(from, to - from);
        string deleted = keep ? line.Text[from..to] : line.Deleted;
        return (line with { Text = after, Cursor = AtElement(after, from), Deleted = deleted }, null);
    }

    private static (LineState, LineEvent?) MoveTo(LineState line, int cursor) =>
        cursor == line.Cursor ? Ignore(line) : (line with { Cursor = cursor }, null);

    private static (LineState, LineEvent?) Ignore(LineState line) => (line, new LineEvent.Ignored());

    private static (LineState, LineEvent?) Submit(LineState line)
    {
        ImmutableArray<string> history = line.History;
        bool repeats = history.Length > 0 && history[^1] == line.Text;
        if (!string.IsNullOrWhiteSpace(line.Text) && !repeats)
            history = [.. history.Length < HistoryLines ? history : history.RemoveAt(0), line.Text];
        return (Fresh(line with { History = history }), new LineEvent.Submitted(line.Text));
    }

    private static (LineState, LineEvent?) Recall(LineState line, int index)
    {
        if (index < 0 || index > line.History.Length)
            return Ignore(line);
        string draft = line.Recalled == line.History.Length ? line.Text : line.Draft;
        string text = index == line.History.Length ? draft : line.History[index];
        return (line with { Text = text, Cursor = text.Length, Recalled = index, Draft = draft }, null);
    }

    private (LineState, LineEvent?) Complete(LineState line)
    {
        CompletionWords completion = complete(line.Text[..line.Cursor]);
        if (completion.Words.IsDefaultOrEmpty)
        {
            bool isCommand = line.Text.TrimStart().StartsWith('!');
            return isCommand ? Ignore(line) : Insert(line, Indent(line));
        }
        string typed = line.Text[completion.Start..line.Cursor];
        string common = CommonStart(completion.Words);
        string addition =
            completion.Words.Length == 1 && completion.EndsWord && !common.EndsWith('/') ? common + " " : common;
        if (completion.Words.Length > 1 && common.Length <= typed.Length)
            return (line, new LineEvent.Choices(completion.Words));
        LineState cut = line with
        {
            Text = line.Text.Remove(completion.Start, typed.Length),
            Cursor = completion.Start,
        };
        (LineState after, LineEvent? error) = Insert(cut, addition);
        return error is null ? (after, null) : Ignore(line);
    }

    private static string Indent(LineState line) => new(' ', TabStop - line.Cursor % TabStop);

    private static string CommonStart(ImmutableArray<string> words)
    {
        string common = words[0];
        foreach (string word in words)
            common = common[..common.AsSpan().CommonPrefixLength(word)];
        // Do not split a surrogate pair.
        return common.Length > 0 && char.IsHighSurrogate(common[^1]) ? common[..^1] : common;
    }

    private static int ElementAfter(string text, int index) =>
        index >= text.Length ? index : index + StringInfo.GetNextTextElementLength(text, index);

    private static int ElementBefore(string text, int index)
    {
        int start = 0;
        for (int at = 0; at < index; at = ElementAfter(text, at))
            start = at;
        return start;
    }

    /// <summary>Returns the first grapheme boundary at or after an index.</summary>
    private static int AtElement(string text, int index)
    {
        int at = 0;
        while (at < index)
            at = ElementAfter(text, at);
        return at;
    }

    private static int WordBefore(string text, int index)
    {
        while (index > 0 && char.IsWhiteSpace(text[index - 1]))
            index--;
        while (index > 0 && !char.IsWhiteSpace(text[index - 1]))
            index--;
        return AtElement(text, index);
    }

    private static int WordAfter(string text, int index)
    {
        while (index < text.Length && char.IsWhiteSpace(text[index]))
            index++;
        while (index < text.Length && !char.IsWhiteSpace(text[index]))
            index++;
        return AtElement(text, index);
    }
}
