using Iridium.Node.Terminal;

namespace Iridium.Node.Tests.Terminal;

internal static class Keyboard
{
    public static IEnumerable<Keystroke> Typing(string text) =>
        text.EnumerateRunes().Select(rune => new Keystroke(Key.Character, rune));
}
