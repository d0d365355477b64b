using System.Text;

namespace Iridium.Node.Terminal;

/// <summary>An editing command.</summary>
public enum Key
{
    Character,
    Enter,
    Tab,
    Backspace,
    Delete,
    Left,
    Right,
    WordLeft,
    WordRight,
    Home,
    End,
    Up,
    Down,
    DeleteToEnd,
    DeleteToStart,
    DeleteWord,
    PutBack,
    Interrupt,
    EndOfInput,
    ClearScreen,

    /// <summary>A pasted tab, which does not trigger completion.</summary>
    PastedTab,

    /// <summary>A pasted blank line before an indented line, which does not end the block.</summary>
    PastedBlankLine,
    Suspend,
    Ignored,
}

/// <summary>A key press. The rune applies only to <see cref="Key.Character"/>.</summary>
public readonly record struct Keystroke(Key Key, Rune Rune = default)
{
    public static Keystroke Of(char character) => new(Key.Character, new Rune(character));

    public static IEnumerable<Keystroke> Typing(string text) =>
        text.EnumerateRunes().Select(rune => new Keystroke(Key.Character, rune));
}
