using System.Globalization;
using System.Text;

namespace Iridium.Node.Text;

/// <summary>
/// Makes untrusted text safe for a terminal or a log. Control characters (C0, DEL, C1), bidirectional and invisible
/// format characters, line and paragraph separators and unpaired surrogates become visible escapes such as
/// <c>\u001B</c>. Tabs become spaces.
/// </summary>
public static class TextSanitizer
{
    private const string Tab = "    ";

    public static string Of(string text) => text.All(IsSafe) ? text : Escaped(text);

    /// <summary>Returns whether a character may reach a screen. <see cref="Of"/> checks surrogates in pairs.</summary>
    private static bool IsSafe(char character) =>
        char.GetUnicodeCategory(character) switch
        {
            UnicodeCategory.Control
            or UnicodeCategory.Format
            or UnicodeCategory.LineSeparator
            or UnicodeCategory.ParagraphSeparator
            or UnicodeCategory.Surrogate => false,
            _ => true,
        };

    private static string Escaped(string text)
    {
        var result = new StringBuilder(text.Length);
        for (int index = 0; index < text.Length; index++)
        {
            char character = text[index];
            if (character == '\t')
                result.Append(Tab);
            else if (IsSafe(character))
                result.Append(character);
            else if (IsVisiblePair(text, index))
                result.Append(character).Append(text[++index]);
            else
                result.Append($"\\u{(int)character:X4}");
        }
        return result.ToString();
    }

    // Tags (U+E0000…) are invisible format characters outside the Basic Multilingual Plane.
    private static bool IsVisiblePair(string text, int index) =>
        index + 1 < text.Length
        && char.IsSurrogatePair(text, index)
        && CharUnicodeInfo.GetUnicodeCategory(text, index) != UnicodeCategory.Format;
}
