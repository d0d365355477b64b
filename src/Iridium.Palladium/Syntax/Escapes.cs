using System.Text;
using Iridium.Palladium.Errors;
using Iridium.Palladium.Library;

namespace Iridium.Palladium.Syntax;

/// <summary>Decodes the escapes in string and bytes literals.</summary>
internal static class Escapes
{
    private static readonly EscapeCodec Reader = new(isRaw: false);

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
        // The codec reads bytes, and only ASCII has a meaning in an escape. NUL would pass for the end of a number.
        byte[] ascii = Array.ConvertAll(content.ToArray(), unit => (byte)(unit is > '\0' and < '\x80' ? unit : '?'));
        var text = new StringBuilder(content.Length);
        for (int at = 0, length; at < content.Length; at += length)
        {
            length = 1;
            bool isEscape = content[at..] is ['\\', var kind, ..] && !(isBytes && kind is 'N' or 'u' or 'U');
            int code = isEscape ? Reader.Decode(ascii.AsSpan(at), out length, out problem) : content[at];
            if (problem is not null)
            {
                problem = isBytes ? ErrorMessages.BadBytesEscape(at) : Explain(content, at, length, problem);
                return null;
            }
            if (code > char.MaxValue)
                text.Append(char.ConvertFromUtf32(code));
            else if (code != Codec.Nothing)
                text.Append((char)code);
        }
        return text.ToString();
    }

    private static string Explain(ReadOnlySpan<char> content, int start, int length, string problem)
    {
        // A name that has no braces has no end, so only the place of the opening brace counts.
        if (problem.StartsWith("malformed", StringComparison.Ordinal))
            length = Math.Min(3, content.Length - start);
        // Python counts a non-ASCII character as the ten characters of its escape.
        int offset = 0;
        foreach (Rune rune in content[..start].EnumerateRunes())
            offset += rune.IsAscii ? 1 : 10;
        return ErrorMessages.BadEscape(offset, offset + length - 1, problem);
    }
}
