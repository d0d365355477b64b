using System.Globalization;
using System.Text;

namespace Iridium.Palladium.Library;

/// <summary><c>unicode_escape</c>: ASCII with the escapes of a string literal.</summary>
/// <param name="isRaw">Selects <c>raw_unicode_escape</c>: Latin-1, with escapes only for higher code points.</param>
internal sealed class EscapeCodec(bool isRaw) : Codec(isRaw ? "rawunicodeescape" : "unicodeescape")
{
    /// <summary>After the first character, pairs of an escape letter and its meaning.</summary>
    private const string Letters = " n\nr\rt\t\\\\''\"\"a\ab\bf\fv\v";

    public override string CannotEncode => "";

    public override int Encode(int code, Span<byte> room) =>
        Encoding.Latin1.GetBytes(
            code switch
            {
                < 0x100 when isRaw => ((char)code).ToString(),
                '\n' => "\\n",
                '\r' => "\\r",
                '\t' => "\\t",
                '\\' => "\\\\",
                >= ' ' and < 0x7F => ((char)code).ToString(),
                _ => Literals.EscapeOf(code),
            },
            room
        );

    public override int Decode(ReadOnlySpan<byte> bytes, out int length, out string? error)
    {
        length = 1;
        error = null;
        if (bytes[0] != '\\')
            return bytes[0];
        if (isRaw && bytes is not [_, (byte)'u' or (byte)'U', ..])
        {
            if (bytes is not [_, (byte)'\\', ..])
                return '\\';
            length = 2;
            return Verbatim;
        }
        length = Math.Min(2, bytes.Length);
        if (length == 1)
        {
            error = "\\ at end of string";
            return 0;
        }
        if (bytes[1] == '\n')
            return Nothing;
        if (bytes[1] == 'N')
            return DecodeName(bytes, out length, out error);
        for (int place = 1; place < Letters.Length; place += 2)
            if (Letters[place] == bytes[1])
                return Letters[place + 1];
        if (bytes[1] is >= (byte)'0' and <= (byte)'7')
        {
            int octal = bytes[1] - '0';
            while (length < Math.Min(4, bytes.Length) && bytes[length] is >= (byte)'0' and <= (byte)'7')
                octal = 8 * octal + bytes[length++] - '0';
            return octal;
        }
        int digits = bytes[1] switch
        {
            (byte)'x' => 2,
            (byte)'u' => 4,
            (byte)'U' => 8,
            _ => 0,
        };
        if (digits == 0)
        {
            // An unknown escape is kept literally.
            length = 1;
            return '\\';
        }
        while (length < Math.Min(2 + digits, bytes.Length) && char.IsAsciiHexDigit((char)bytes[length]))
            length++;
        long code =
            length < 2 + digits ? -1 : long.Parse(bytes[2..length], NumberStyles.AllowHexSpecifier, provider: null);
        if (code is >= 0 and <= 0x10FFFF)
            return (int)code;
        error =
            code < 0 ? $"truncated \\{(char)bytes[1]}{"XXXXXXXX"[..digits]} escape"
            : isRaw ? "\\Uxxxxxxxx out of range"
            : "illegal Unicode character";
        return 0;
    }

    private static int DecodeName(ReadOnlySpan<byte> bytes, out int length, out string? error)
    {
        error = "malformed \\N character escape";
        length = bytes is [_, _, (byte)'{', ..] ? bytes.IndexOf((byte)'}') : 2;
        if (length < 0)
            length = bytes.Length;
        if (length <= 3 || length == bytes.Length)
            return 0;
        ReadOnlySpan<byte> name = bytes[3..length++];
        Span<char> letters = stackalloc char[Modules.Unicode.CharacterNames.MaxLength];
        int code = Encoding.Latin1.TryGetChars(name, letters, out int count)
            ? Modules.Unicode.CharacterNames.Find(letters[..count].ToString())
            : -1;
        error = code < 0 ? "unknown Unicode character name" : null;
        return code;
    }
}
