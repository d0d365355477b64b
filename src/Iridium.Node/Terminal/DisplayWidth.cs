using System.Text;
using Wcwidth;

namespace Iridium.Node.Terminal;

/// <summary>
/// Measures text in terminal columns: 2 for wide East Asian characters and emoji, and 0 for combining marks.
/// </summary>
public static class DisplayWidth
{
    /// <summary>Returns the width of one grapheme, which may have several code points.</summary>
    public static int OfElement(ReadOnlySpan<char> element)
    {
        int width = 0;
        foreach (Rune rune in element.EnumerateRunes())
        {
            // Variation selector 16 selects the wide emoji form of the preceding character.
            width = rune.Value == 0xFE0F ? 2 : Math.Max(width, UnicodeCalculator.GetWidth(rune.Value));
        }
        return width;
    }
}
