using System.Globalization;
using System.Text;

namespace Iridium.Palladium.Library.Modules.Regex;

/// <summary>What <c>\d</c>, <c>\s</c> and <c>\w</c> stand for.</summary>
internal enum CharacterClass : byte
{
    None,
    Digit,
    Space,
    Word,
}

/// <summary>
/// Python's classification of digits, spaces and letters, and its case folding for regular expressions.
/// </summary>
internal static class Characters
{
    /// <summary>A new set examines each of the first 256 characters at no charge, so that has to be quick.</summary>
    private static readonly (int Lower, int Upper, int Folded)[] Latin =
    [
        .. Enumerable.Range(0, 256).Select(code => (ToLower(code), ToUpper(code), Fold(code))),
    ];

    /// <summary>The results of <see cref="ToLower"/>, <see cref="ToUpper"/> and <see cref="Fold"/>.</summary>
    public static (int Lower, int Upper, int Folded) CasesOf(int code) =>
        code < Latin.Length ? Latin[code] : (ToLower(code), ToUpper(code), Fold(code));

    public static bool Is(CharacterClass wanted, int code, bool asciiOnly) =>
        wanted switch
        {
            CharacterClass.Digit => asciiOnly || code < 128 ? code is >= '0' and <= '9' : IsDigit(code),
            CharacterClass.Space => code is ' ' or >= '\t' and <= '\r'
                || !asciiOnly && code < 0x10000 && Library.Characters.IsSpace((char)code),
            _ => IsWord(code, asciiOnly),
        };

    public static bool IsWord(int code, bool asciiOnly)
    {
        if (code < 128)
            return code is >= 'a' and <= 'z' or >= 'A' and <= 'Z' or >= '0' and <= '9' or '_';
        return !asciiOnly
            && UnicodeVersion.CategoryOf(code)
                is <= UnicodeCategory.OtherLetter
                    or (>= UnicodeCategory.DecimalDigitNumber and <= UnicodeCategory.OtherNumber);
    }

    /// <summary>Returns the same value for all characters that differ only in case.</summary>
    public static int Fold(int code) =>
        code switch
        {
            < 128 => code is >= 'A' and <= 'Z' ? code | 0x20 : code,
            // .NET does not fold these to their ASCII equivalents, or these pairs to each other.
            0x130 or 0x131 => 'i',
            0x17F => 's',
            0x212A => 'k',
            0x1E9E => 0xDF,
            0x1FD3 => 0x390,
            0x1FE3 => 0x3B0,
            0xFB05 => 0xFB06,
            _ when code is >= 0xD800 and < 0xE000 => code,
            _ => Rune.ToLowerInvariant(Rune.ToUpperInvariant(Rune.ToLowerInvariant(new Rune(code)))).Value,
        };

    public static int ToUpper(int code) =>
        code is >= 0xD800 and < 0xE000 ? code : Rune.ToUpperInvariant(new Rune(code)).Value;

    public static int ToLower(int code) =>
        code is >= 0xD800 and < 0xE000 ? code : Rune.ToLowerInvariant(new Rune(code)).Value;

    private static bool IsDigit(int code) => UnicodeVersion.CategoryOf(code) == UnicodeCategory.DecimalDigitNumber;
}
