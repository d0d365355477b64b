using System.Text;

namespace Iridium.Node.Terminal;

/// <summary>Makes keystrokes of what a console delivers: halves of characters are joined, and what a terminal marks as
/// pasted (<c>ESC [200~ … ESC [201~</c>) is text, whatever keys it looks like.</summary>
public sealed class KeyReader
{
    /// <summary>Asks the terminal to mark pasted text, and to stop it.</summary>
    public const string MarkPastes = "\e[?2004h";
    public const string LeavePastes = "\e[?2004l";

    private const string Begin = "[200~";
    private const string End = "[201~";

    private readonly List<ConsoleKeyInfo> _mark = [];
    private bool _isPasting;
    private char _high;

    /// <summary>The white space behind a pasted line: what follows tells whether a block goes on. Null within a line.</summary>
    private List<Keystroke>? _gap;

    public IEnumerable<Keystroke> Read(ConsoleKeyInfo info)
    {
        // The console gives a sequence that it does not know key by key, its first two as one key with Alt or as two.
        bool begins =
            info.Key == ConsoleKey.Escape || (info.KeyChar == '[' && info.Modifiers.HasFlag(ConsoleModifiers.Alt));
        if (begins || _mark.Count > 0)
        {
            if (begins) _mark.Clear();
            _mark.Add(info);
            string text = string.Concat(_mark.Where(key => key.Key != ConsoleKey.Escape).Select(key => key.KeyChar));
            if (text is Begin or End)
            {
                _isPasting = text == Begin;
                _mark.Clear();
                return TakeGap();
            }
            if (Begin.StartsWith(text, StringComparison.Ordinal) || End.StartsWith(text, StringComparison.Ordinal))
                return [];
            ConsoleKeyInfo[] keys = [.. _mark];
            _mark.Clear();
            return keys.SelectMany(key => ToKeystroke(key));
        }
        return ToKeystroke(info);
    }

    private IEnumerable<Keystroke> ToKeystroke(ConsoleKeyInfo info)
    {
        Key key = KeyTable.Of(info);
        if (_isPasting && key is not (Key.Character or Key.Enter)) key = key == Key.Tab ? Key.PastedTab : Key.Ignored;
        Rune rune = default;
        if (key == Key.Character && !TryJoin(info.KeyChar, out rune)) return [];
        var stroke = new Keystroke(key, rune);
        if (_gap is null)
        {
            if (_isPasting && key == Key.Enter) _gap = [];
            return [stroke];
        }
        if (key is Key.Enter or Key.PastedTab || rune.Value == ' ')
        {
            _gap.Add(stroke);
            return [];
        }
        bool isIndented = _gap is [.., { Key: not Key.Enter }];
        return [.. TakeGap().Select(one => isIndented && one.Key == Key.Enter ? new Keystroke(Key.PastedBlankLine) : one), stroke];
    }

    private List<Keystroke> TakeGap()
    {
        List<Keystroke> gap = _gap ?? [];
        _gap = null;
        return gap;
    }

    /// <summary>Joins the UTF-16 halves that a console delivers one by one.</summary>
    /// <returns>False while a second half is awaited; a half without its partner is dropped.</returns>
    private bool TryJoin(char character, out Rune rune)
    {
        char high = _high;
        _high = '\0';
        if (char.IsHighSurrogate(character))
        {
            _high = character;
            rune = default;
            return false;
        }
        return char.IsLowSurrogate(character)
            ? Rune.TryCreate(high, character, out rune)
            : Rune.TryCreate(character, out rune);
    }
}
