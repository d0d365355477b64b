using System.Collections.Immutable;
using System.Globalization;
using Iridium.Node.Text;

namespace Iridium.Node.Terminal;

/// <summary>Completions, which replace the text from <paramref name="Start"/> to the cursor.</summary>
/// <param name="EndsWord">Whether a space is added after a unique completion. Python names get none.</param>
public readonly record struct CompletionWords(int Start, ImmutableArray<string> Words, bool EndsWord = true);

/// <summary>The line being edited, and the input history.</summary>
/// <param name="showChoices">Receives the words when Tab has several completions.</param>
public sealed class LineEditor(Func<string, CompletionWords> complete, Action<ImmutableArray<string>> showChoices)
{
    /// <summary>A longer line is assumed to be an accidental paste.</summary>
    public const int LineCharacters = 4096;

    /// <summary>Bounds the memory of a long session.</summary>
    public const int HistoryLines = 1000;

    /// <summary>The distance between tab stops.</summary>
    private const int TabStop = 4;

    private readonly List<string> _history = [];

    /// <summary>The index of the history entry that is shown; the history's length if none is.</summary>
    private int _recalled;

    /// <summary>The line that was being typed before the user browsed the history.</summary>
    private string _draft = "";

    /// <summary>The text that <see cref="Key.PutBack"/> inserts.</summary>
    private string _deleted = "";

    public string Text { get; private set; } = "";

    /// <summary>The cursor's index in <see cref="Text"/>, always at a grapheme boundary.</summary>
    public int Cursor { get; private set; }

    /// <returns>False if the key is not possible here, which the terminal signals with its bell.</returns>
    public bool Edit(Keystroke stroke) =>
        stroke.Key switch
        {
            Key.Character => Insert(stroke.Rune.ToString()),
            Key.Tab => Complete(),
            Key.PastedTab => Indent(),
            Key.Backspace => Cut(ElementBefore(), Cursor, keep: false),
            Key.Delete or Key.EndOfInput => Cut(Cursor, ElementAfter(Cursor), keep: false),
            Key.Left => MoveTo(ElementBefore()),
            Key.Right => MoveTo(ElementAfter(Cursor)),
            Key.WordLeft => MoveTo(WordBefore()),
            Key.WordRight => MoveTo(WordAfter()),
            Key.Home => Cursor == 0 || MoveTo(0),
            Key.End => Cursor == Text.Length || MoveTo(Text.Length),
            Key.Up => Recall(_recalled - 1),
            Key.Down => Recall(_recalled + 1),
            Key.DeleteToEnd => Cut(Cursor, Text.Length, keep: true),
            Key.DeleteToStart => Cut(0, Cursor, keep: true),
            Key.DeleteWord => Cut(WordBefore(), Cursor, keep: true),
            Key.PutBack => Insert(_deleted),
            _ => true,
        };

    /// <summary>Returns the line, adds it to the history, and begins a new one.</summary>
    public string Submit()
    {
        string line = Text;
        if (!string.IsNullOrWhiteSpace(line) && line != _history.LastOrDefault())
            _history.Add(line);
        if (_history.Count > HistoryLines)
            _history.RemoveAt(0);
        Clear();
        return line;
    }

    public void Clear() => (Text, Cursor, _recalled) = ("", 0, _history.Count);

    /// <param name="replaced">The number of characters before the cursor that the text replaces.</param>
    private bool Insert(string text, int replaced = 0)
    {
        // Pasted text can contain control characters, which the terminal would interpret.
        if (text.Length == 0 || TextSanitizer.Of(text) != text)
            return false;
        if (Text.Length - replaced + text.Length > LineCharacters)
            return false;
        Text = Text[..(Cursor - replaced)] + text + Text[Cursor..];
        // A combining mark merges with its neighbor, so the cursor may have to move further than the inserted text.
        Cursor = AtElement(Cursor - replaced + text.Length);
        return true;
    }

    private bool Cut(int from, int to, bool keep)
    {
        if (from == to)
            return false;
        if (keep)
            _deleted = Text[from..to];
        Text = Text.Remove(from, to - from);
        Cursor = AtElement(from);
        return true;
    }

    private bool MoveTo(int cursor)
    {
        bool moves = cursor != Cursor;
        Cursor = cursor;
        return moves;
    }

    private bool Recall(int index)
    {
        if (index < 0 || index > _history.Count)
            return false;
        if (_recalled == _history.Count)
            _draft = Text;
        Text = index == _history.Count ? _draft : _history[index];
        (Cursor, _recalled) = (Text.Length, index);
        return true;
    }

    private bool Complete()
    {
        (int start, ImmutableArray<string> words, bool endsWord) = complete(Text[..Cursor]);
        if (words.IsDefaultOrEmpty)
            return !Text.TrimStart().StartsWith('!') && Indent();
        int typed = Cursor - start;
        string common = CommonStart(words);
        if (words.Length == 1)
            return Insert(endsWord && !common.EndsWith('/') ? common + " " : common, typed);
        if (common.Length > typed)
            return Insert(common, typed);
        showChoices(words);
        return true;
    }

    private bool Indent() => Insert(new string(' ', TabStop - Cursor % TabStop));

    private static string CommonStart(ImmutableArray<string> words)
    {
        string common = words[0];
        foreach (string word in words)
            common = common[..common.AsSpan().CommonPrefixLength(word)];
        // Do not split a surrogate pair.
        return common.Length > 0 && char.IsHighSurrogate(common[^1]) ? common[..^1] : common;
    }

    private int ElementAfter(int index) => index + StringInfo.GetNextTextElementLength(Text, index);

    private int ElementBefore() => StringInfo.ParseCombiningCharacters(Text).LastOrDefault(start => start < Cursor);

    /// <summary>Returns the first grapheme boundary at or after an index.</summary>
    private int AtElement(int index)
    {
        int at = 0;
        while (at < index)
            at = ElementAfter(at);
        return at;
    }

    private int WordBefore()
    {
        int index = Text[..Cursor].TrimEnd().Length;
        while (index > 0 && !char.IsWhiteSpace(Text[index - 1]))
            index--;
        return AtElement(index);
    }

    private int WordAfter()
    {
        int index = Text.Length - Text[Cursor..].TrimStart().Length;
        while (index < Text.Length && !char.IsWhiteSpace(Text[index]))
            index++;
        return AtElement(index);
    }
}
