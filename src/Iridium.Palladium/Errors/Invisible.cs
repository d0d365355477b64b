using System.Buffers;
using System.Globalization;
using System.Text;

namespace Iridium.Palladium.Errors;

/// <summary>
/// Shows a person the characters that they would not see, or that reorder the text around them. With U+202E, a script
/// could have an approver read one account number and pay another.
/// </summary>
internal static class Invisible
{
    /// <summary>Replaces them with escapes such as <c>\u202E</c>. JSON text keeps its value.</summary>
    /// <param name="kept">The control characters that lay the text out.</param>
    public static string Escape(string text, string kept = "\n\t")
    {
        var shown = new StringBuilder(text.Length);
        for (ReadOnlySpan<char> rest = text; !rest.IsEmpty; )
        {
            bool isWhole = Rune.DecodeFromUtf16(rest, out Rune character, out int length) == OperationStatus.Done;
            bool isKept = isWhole && (IsVisible(character.Value) || kept.Contains(rest[0]));
            foreach (char unit in rest[..length])
            {
                if (isKept)
                    shown.Append(unit);
                else
                    shown.Append(CultureInfo.InvariantCulture, $"\\u{(int)unit:X4}");
            }
            rest = rest[length..];
        }
        return shown.ToString();
    }

    /// <summary>Whether a code point is neither a separator nor in one of Unicode's categories of "Other".</summary>
    public static bool IsGraphic(int code) =>
        CharUnicodeInfo.GetUnicodeCategory(code)
            is not (
                >= UnicodeCategory.SpaceSeparator
                and <= UnicodeCategory.PrivateUse
                or UnicodeCategory.OtherNotAssigned
            );

    private static bool IsVisible(int code) => code == ' ' || IsGraphic(code) && !IsBlank(code);

    /// <summary>The other default ignorable code points, such as variation selectors, and blank Braille.</summary>
    private static bool IsBlank(int code) =>
        code
            is 0x34F
                or 0x115F
                or 0x1160
                or 0x17B4
                or 0x17B5
                or (>= 0x180B and <= 0x180F)
                or 0x2800
                or 0x3164
                or (>= 0xFE00 and <= 0xFE0F)
                or 0xFFA0
                or (>= 0xE0100 and <= 0xE01EF);
}
