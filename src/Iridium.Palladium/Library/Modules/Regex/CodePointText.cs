using System.Text;

namespace Iridium.Palladium.Library.Modules.Regex;

/// <summary>Converts between strings and sequences of code points.</summary>
internal static class CodePointText
{
    public static bool HasSurrogates(string text) => text.AsSpan().IndexOfAnyInRange('\uD800', '\uDFFF') >= 0;

    public static int[] ToCodes(string text)
    {
        var codes = new int[text.Length];
        int count = 0;
        for (int index = 0; index < text.Length; index++)
        {
            char character = text[index];
            codes[count++] = char.IsHighSurrogate(character) && index + 1 < text.Length
                && char.IsLowSurrogate(text[index + 1])
                ? char.ConvertToUtf32(character, text[++index])
                : character;
        }
        return count == codes.Length ? codes : codes[..count];
    }

    public static string ToText(ReadOnlySpan<int> codes)
    {
        var text = new StringBuilder(codes.Length + 2);
        foreach (int code in codes) Append(text, code);
        return text.ToString();
    }

    public static void Append(StringBuilder text, int code)
    {
        if (code < 0x10000) text.Append((char)code);
        else text.Append(char.ConvertFromUtf32(code));
    }
}
