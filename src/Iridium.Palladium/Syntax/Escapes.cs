using System.Text;
using Iridium.Palladium.Errors;

namespace Iridium.Palladium.Syntax;

/// <summary>Decodes the escapes in string and bytes literals.</summary>
internal static class Escapes
{
    /// <returns>The string, or null if there is a problem.</returns>
    public static string? DecodeString(ReadOnlySpan<char> content, bool raw, out string? problem) =>
        Decode(content, raw, isBytes: false, out problem);

    /// <returns>The bytes, or null if there is a problem.</returns>
    public static byte[]? DecodeBytes(ReadOnlySpan<char> content, bool raw, out string? problem)
    {
        problem = ErrorMessages.BytesNotAscii;
        if (!Ascii.IsValid(content) || Decode(content, raw, isBytes: true, out problem) is not { } text)
            return null;
        // A three-digit octal escape can exceed a byte. Keep its low bits.
        return Array.ConvertAll(text.ToCharArray(), unit => (byte)unit);
    }

    private static string? Decode(ReadOnlySpan<char> content, bool raw, bool isBytes, out string? problem)
    {
        problem = null;
        if (raw || !content.Contains('\\'))
            return content.ToString();
        var text = new StringBuilder(content.Length);
        for (int at = 0; at < content.Length; )
        {
            if (content[at] != '\\')
            {
                text.Append(content[at++]);
                continue;
            }
            int start = at;
            if (!TakeSimple(content, ref at, text))
                problem = TakeCharacter(content, ref at, text, isBytes);
            if (problem is null)
                continue;
            int offset = OffsetOf(content[..start]);
            problem = isBytes
                ? ErrorMessages.BadBytesEscape(start)
                : ErrorMessages.BadEscape(offset, offset + at - start - 1, problem);
            return null;
        }
        return text.ToString();
    }

    /// <summary>Handles single-character escapes, octal escapes and line continuations.</summary>
    private static bool TakeSimple(ReadOnlySpan<char> content, ref int at, StringBuilder text)
    {
        char c = at + 1 < content.Length ? content[at + 1] : '\\';
        if (c is >= '0' and <= '7')
        {
            int code = 0;
            int end = Math.Min(at + 4, content.Length);
            for (at++; at < end && content[at] is >= '0' and <= '7'; at++)
                code = code * 8 + content[at] - '0';
            text.Append((char)code);
            return true;
        }
        int simple = "\\'\"abfnrtv\n".IndexOf(c);
        if (simple < 0)
            return false;
        if (c != '\n')
            text.Append("\\'\"\a\b\f\n\r\t\v"[simple]);
        at += 2;
        return true;
    }

    /// <summary>Handles escapes that give a character's number or name. Unknown escapes keep their backslash.</summary>
    private static string? TakeCharacter(ReadOnlySpan<char> content, ref int at, StringBuilder text, bool isBytes)
    {
        int start = at + 2;
        char kind = content[at + 1];
        if (kind == 'N' && !isBytes)
            return TakeNamed(content, ref at, text);
        int digits = kind switch
        {
            'x' => 2,
            'u' when !isBytes => 4,
            'U' when !isBytes => 8,
            _ => 0,
        };
        if (digits == 0)
        {
            text.Append('\\').Append(kind);
            at = start;
            return null;
        }
        if (!TakeHexadecimal(content, start, digits, out int code, out at))
            return $"truncated \\{kind}{new string('X', digits)} escape";
        if (code is < 0 or > 0x10FFFF)
            return "illegal Unicode character";
        if (code > char.MaxValue)
            text.Append(char.ConvertFromUtf32(code));
        else
            text.Append((char)code);
        return null;
    }

    private static string? TakeNamed(ReadOnlySpan<char> content, ref int at, StringBuilder text)
    {
        int start = at + 3;
        int length = start < content.Length && content[start - 1] == '{' ? content[start..].IndexOf('}') : -1;
        if (length <= 0)
        {
            at = Math.Min(start, content.Length);
            return "malformed \\N character escape";
        }
        at = start + length + 1;
        int code = Library.Modules.Unicode.CharacterNames.Find(content.Slice(start, length).ToString());
        if (code < 0)
            return "unknown Unicode character name";
        text.Append(char.ConvertFromUtf32(code));
        return null;
    }

    private static bool TakeHexadecimal(ReadOnlySpan<char> content, int start, int digits, out int code, out int end)
    {
        code = 0;
        for (end = start; end < content.Length && end < start + digits && char.IsAsciiHexDigit(content[end]); end++)
            code = code << 4 | Convert.ToInt32(content[end].ToString(), 16);
        return end == start + digits;
    }

    /// <summary>Python counts a non-ASCII character as the ten characters of its escape.</summary>
    private static int OffsetOf(ReadOnlySpan<char> before)
    {
        int offset = 0;
        foreach (Rune rune in before.EnumerateRunes())
            offset += rune.IsAscii ? 1 : 10;
        return offset;
    }
}
