using System.Text;

namespace Iridium.Node.Terminal;

/// <summary>An editing command.</summary>
public enum Key
{
    Character = 0,
    Enter = 1,
    Tab = 2,
    Backspace = 3,
    Delete = 4,
    Left = 5,
    Right = 6,
    WordLeft = 7,
    WordRight = 8,
    Home = 9,
    End = 10,
    Up = 11,
    Down = 12,
    DeleteToEnd = 13,
    DeleteToStart = 14,
    DeleteWord = 15,
    PutBack = 16,
    Interrupt = 17,
    EndOfInput = 18,
    ClearScreen = 19,

    /// <summary>A pasted tab, which does not trigger completion.</summary>
    PastedTab = 20,

    /// <summary>A pasted blank line before an indented line, which does not end the block.</summary>
    PastedBlankLine = 21,
    Suspend = 22,
    Ignored = 23,
}

/// <summary>A key press. The rune applies only to <see cref="Key.Character"/>.</summary>
public readonly record struct Keystroke(Key Key, Rune Rune = default);
