using System.Buffers;
using System.Globalization;
using System.Runtime.CompilerServices;
using Iridium.Vm.Values;

namespace Iridium.Palladium.Library;

/// <summary>Classifies code points as Python does.</summary>
internal static class Characters
{
    private const string Numerals =
        "㐅㒃㠪㭍一七万三两九二五亖京亿什仟仨伍佰俩倆億兆兩八六十千卄卅卌叁参參叄四壱壹幺廾廿弌弍弎弐拐拾捌柒洞漆玖百皕秭肆萬貮貳贰鈎钩阡陆陌陸零";

    /// <summary>The characters that count as lowercase but are in another Unicode category.</summary>
    private static readonly CodePointSet OtherLower = new(
        (0xAA, 0xAA),
        (0xBA, 0xBA),
        (0x2B0, 0x2B8),
        (0x2C0, 0x2C1),
        (0x2E0, 0x2E4),
        (0x345, 0x345),
        (0x37A, 0x37A),
        (0x10FC, 0x10FC),
        (0x1D2C, 0x1D6A),
        (0x1D78, 0x1D78),
        (0x1D9B, 0x1DBF),
        (0x2071, 0x2071),
        (0x207F, 0x207F),
        (0x2090, 0x209C),
        (0x2170, 0x217F),
        (0x24D0, 0x24E9),
        (0x2C7C, 0x2C7D),
        (0xA69C, 0xA69D),
        (0xA770, 0xA770),
        (0xA7F2, 0xA7F4),
        (0xA7F8, 0xA7F9),
        (0xAB5C, 0xAB5F),
        (0xAB69, 0xAB69),
        (0x10780, 0x10780),
        (0x10783, 0x10785),
        (0x10787, 0x107B0),
        (0x107B2, 0x107BA),
        (0x1E030, 0x1E06D)
    );

    private static readonly CodePointSet OtherUpper = new(
        (0x2160, 0x216F),
        (0x24B6, 0x24CF),
        (0x1F130, 0x1F149),
        (0x1F150, 0x1F169),
        (0x1F170, 0x1F189)
    );

    /// <summary>The characters that end a line.</summary>
    public static SearchValues<char> LineEnds { get; } = SearchValues.Create("\n\r\v\f\x1C\x1D\x1E\x85\u2028\u2029");

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public static bool IsSpace(char unit) =>
        unit switch
        {
            <= ' ' => unit is ' ' or >= '\t' and <= '\r' or >= '\x1C',
            < '\x85' => false,
            _ => IsRareSpace(unit),
        };

    private static bool IsRareSpace(char unit) =>
        unit
            is '\x85'
                or '\xA0'
                or '\u1680'
                or >= '\u2000'
                and <= '\u200A'
                or '\u2028'
                or '\u2029'
                or '\u202F'
                or '\u205F'
                or '\u3000';

    /// <summary>Unlike .NET's <c>Trim</c>, this also removes the separators <c>\x1c</c> to <c>\x1f</c>.</summary>
    public static ReadOnlySpan<char> Trim(ReadOnlySpan<char> text, bool atStart = true, bool atEnd = true)
    {
        while (atStart && !text.IsEmpty && IsSpace(text[0]))
            text = text[1..];
        while (atEnd && !text.IsEmpty && IsSpace(text[^1]))
            text = text[..^1];
        return text;
    }

    /// <summary>Returns the code point at an offset. A lone surrogate counts as one.</summary>
    public static int CodeAt(ReadOnlySpan<char> text, int offset) =>
        CodePoints.IsPair(text, offset) ? char.ConvertToUtf32(text[offset], text[offset + 1]) : text[offset];

    public static int CodeBefore(ReadOnlySpan<char> text, int offset) =>
        CodeAt(text, offset > 1 && CodePoints.IsPair(text, offset - 2) ? offset - 2 : offset - 1);

    public static bool IsLetter(int code) =>
        code < 0x80 ? char.IsAsciiLetter((char)code) : UnicodeVersion.CategoryOf(code) <= UnicodeCategory.OtherLetter;

    public static bool IsLower(int code) =>
        code < 0x80
            ? code is >= 'a' and <= 'z'
            : UnicodeVersion.CategoryOf(code) == UnicodeCategory.LowercaseLetter || OtherLower.Contains(code);

    public static bool IsUpper(int code) =>
        code < 0x80
            ? code is >= 'A' and <= 'Z'
            : UnicodeVersion.CategoryOf(code) == UnicodeCategory.UppercaseLetter || OtherUpper.Contains(code);

    public static bool IsTitle(int code) => UnicodeVersion.CategoryOf(code) == UnicodeCategory.TitlecaseLetter;

    public static bool IsCased(int code) =>
        code < 0x80 ? char.IsAsciiLetter((char)code) : IsLower(code) || IsUpper(code) || IsTitle(code);

    public static bool IsCaseIgnorable(char unit) =>
        unit is '\'' or '.' or ':' or '·' or '’' or '\xAD' or '^' or '`'
        || UnicodeVersion.CategoryOf(unit)
            is UnicodeCategory.NonSpacingMark
                or UnicodeCategory.EnclosingMark
                or UnicodeCategory.Format
                or UnicodeCategory.ModifierLetter
                or UnicodeCategory.ModifierSymbol;

    /// <summary>Returns the value of a decimal digit in any script, or -1.</summary>
    public static int DecimalOf(int code) =>
        code < 0x80
            ? code is >= '0' and <= '9'
                ? code - '0'
                : -1
            : Look(code, CharUnicodeInfo.GetDecimalDigitValue);

    /// <summary>Returns the value of a digit, including superscript and enclosed ones such as ² and ①, or -1.</summary>
    public static int DigitOf(int code) => code < 0x80 ? DecimalOf(code) : Look(code, CharUnicodeInfo.GetDigitValue);

    public static bool IsNumeric(int code) =>
        code < 0x80
            ? char.IsAsciiDigit((char)code)
            : Look(code, static (text, index) => CharUnicodeInfo.GetNumericValue(text, index) == -1 ? -1 : 1) >= 0
                || code < 0x10000 && Numerals.Contains((char)code)
                || code
                    is 0x20001
                        or 0x20064
                        or 0x200E2
                        or 0x20121
                        or 0x2092A
                        or 0x20983
                        or 0x2098C
                        or 0x2099C
                        or 0x20AEA
                        or 0x20AFD
                        or 0x20B19
                        or 0x22390
                        or 0x22998
                        or 0x23B1B
                        or 0x2626D;

    public static bool StartsIdentifier(int code) =>
        code == '_'
        || code is 0x1885 or 0x1886 or 0x2118 or 0x212E
        || (IsLetter(code) || UnicodeVersion.CategoryOf(code) == UnicodeCategory.LetterNumber)
            && code
                is not (
                    0x37A
                    or 0xE33
                    or 0xEB3
                    or 0x2E2F
                    or 0xFF9E
                    or 0xFF9F
                    or >= 0xFC5E
                    and <= 0xFC63
                    or 0xFDFA
                    or 0xFDFB
                )
            && !(code is >= 0xFE70 and <= 0xFE7E && code % 2 == 0);

    public static bool ContinuesIdentifier(int code) =>
        code < 0x80
            ? char.IsAsciiLetterOrDigit((char)code) || code == '_'
            : code
                is 0xB7
                    or 0x387
                    or 0x30FB
                    or 0x200C
                    or 0x200D
                    or 0xE33
                    or 0xEB3
                    or >= 0x1369
                    and <= 0x1371
                    or 0x19DA
                    or 0xFF65
                    or 0xFF9E
                    or 0xFF9F
                || StartsIdentifier(code)
                || UnicodeVersion.CategoryOf(code)
                    is UnicodeCategory.NonSpacingMark
                        or UnicodeCategory.SpacingCombiningMark
                        or UnicodeCategory.DecimalDigitNumber
                        or UnicodeCategory.ConnectorPunctuation;

    private static int Look(int code, Func<string, int, int> property) =>
        code is >= 0xD800 and < 0xE000 || UnicodeVersion.IsTooNew(code) ? -1 : property(char.ConvertFromUtf32(code), 0);
}
