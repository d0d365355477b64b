using System.Text;

namespace Iridium.Node.Terminal;

/// <summary>
/// Converts console keys to keystrokes. It joins surrogate pairs, and treats bracketed paste
/// (<c>ESC [200~ … ESC [201~</c>) as text.
/// </summary>
public sealed class KeyReader
{
    /// <summary>The sequences that enable and disable bracketed paste.</summary>
    public const string EnableBracketedPaste = "\e[?2004h";
    public const string DisableBracketedPaste = "\e[?2004l";

    private const string Begin = "[200~";
    private const string End = "[201~";

    private readonly List<ConsoleKeyInfo> _mark = [];
    private bool _isPasting;
    private char _high;

    /// <summary>
    /// The white space after a pasted line, held until the next character shows whether the block continues.
    /// </summary>
    private List<Keystroke>? _gap;

    public IEnumerable<Keystroke> Read(ConsoleKeyInfo info)
    {
        // The console delivers an unknown escape sequence key by key. ESC and '[' may arrive together as Alt+[.
        bool begins =
            info.Key == ConsoleKey.Escape || (info.KeyChar == '[' && info.Modifiers.HasFlag(ConsoleModifiers.Alt));
        if (begins || _mark.Count > 0)
        {
            if (begins)
                _mark.Clear();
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
        if (_isPasting && key is not (Key.Character or Key.Enter))
            key = key == Key.Tab ? Key.PastedTab : Key.Ignored;
        Rune rune = default;
        if (key == Key.Character && !TryJoin(info.KeyChar, out rune))
            return [];
        var stroke = new Keystroke(key, rune);
        if (_gap is null)
        {
            if (_isPasting && key == Key.Enter)
                _gap = [];
            return [stroke];
        }
        if (key is Key.Enter or Key.PastedTab || rune.Value == ' ')
        {
            _gap.Add(stroke);
            return [];
        }
        bool isIndented = _gap is [.., { Key: not Key.Enter }];
        return
        [
            .. TakeGap().Select(one => isIndented && one.Key == Key.Enter ? new Keystroke(Key.PastedBlankLine) : one),
            stroke,
        ];
    }

    private List<Keystroke> TakeGap()
    {
        List<Keystroke> gap = _gap ?? [];
        _gap = null;
        return gap;
    }

    /// <summary>Joins the halves of a surrogate pair, which the console delivers separately.</summary>
    /// <returns>Whether a character is complete. An unpaired surrogate is dropped.</returns>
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
