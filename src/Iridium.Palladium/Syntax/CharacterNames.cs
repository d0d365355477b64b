using System.Collections.Frozen;

namespace Iridium.Palladium.Syntax;

/// <summary>
/// Commonly used character names, as in <c>"\N{EURO SIGN}"</c>. This is a subset of Unicode. Use <c>\u</c> for other
/// characters.
/// </summary>
internal static class CharacterNames
{
    private const string GreekLetters =
        "ALPHA BETA GAMMA DELTA EPSILON ZETA ETA THETA IOTA KAPPA LAMDA MU NU XI OMICRON PI RHO FINAL-SIGMA SIGMA "
        + "TAU UPSILON PHI CHI PSI OMEGA";

    /// <summary>Each accent, the letters that take it, and the resulting characters.</summary>
    private static readonly (string Accent, string Letters, string Characters)[] Accents =
    [
        ("GRAVE", "AEIOUaeiou", "ÀÈÌÒÙàèìòù"),
        ("ACUTE", "AEIOUYaeiouyCcNnSsZz", "ÁÉÍÓÚÝáéíóúýĆćŃńŚśŹź"),
        ("CIRCUMFLEX", "AEIOUaeiou", "ÂÊÎÔÛâêîôû"),
        ("TILDE", "ANOano", "ÃÑÕãñõ"),
        ("DIAERESIS", "AEIOUaeiouy", "ÄËÏÖÜäëïöüÿ"),
        ("RING ABOVE", "AaUu", "ÅåŮů"),
        ("CEDILLA", "CcSs", "ÇçŞş"),
        ("CARON", "CcEeNnRrSsZz", "ČčĚěŇňŘřŠšŽž"),
        ("STROKE", "OoLl", "ØøŁł"),
        ("OGONEK", "AaEe", "ĄąĘę"),
    ];

    private static readonly (string Name, string Character)[] Signs =
    [
        ("SPACE", " "),
        ("NO-BREAK SPACE", "\u00a0"),
        ("ZERO WIDTH SPACE", "\u200b"),
        ("ZERO WIDTH JOINER", "\u200d"),
        ("ZERO WIDTH NON-JOINER", "\u200c"),
        ("BYTE ORDER MARK", "\ufeff"),
        ("ZERO WIDTH NO-BREAK SPACE", "\ufeff"),
        ("LINE FEED", "\n"),
        ("CARRIAGE RETURN", "\r"),
        ("NULL", "\0"),
        ("QUOTATION MARK", "\""),
        ("APOSTROPHE", "'"),
        ("REVERSE SOLIDUS", "\\"),
        ("AMPERSAND", "&"),
        ("COMMERCIAL AT", "@"),
        ("NUMBER SIGN", "#"),
        ("LEFT CURLY BRACKET", "{"),
        ("RIGHT CURLY BRACKET", "}"),
        ("HYPHEN-MINUS", "-"),
        ("EN DASH", "–"),
        ("EM DASH", "—"),
        ("MINUS SIGN", "−"),
        ("HYPHEN", "‐"),
        ("HORIZONTAL ELLIPSIS", "…"),
        ("BULLET", "•"),
        ("MIDDLE DOT", "·"),
        ("SECTION SIGN", "§"),
        ("PILCROW SIGN", "¶"),
        ("DAGGER", "†"),
        ("PER MILLE SIGN", "‰"),
        ("DEGREE SIGN", "°"),
        ("NUMERO SIGN", "№"),
        ("LEFT SINGLE QUOTATION MARK", "‘"),
        ("RIGHT SINGLE QUOTATION MARK", "’"),
        ("LEFT DOUBLE QUOTATION MARK", "“"),
        ("RIGHT DOUBLE QUOTATION MARK", "”"),
        ("LEFT-POINTING DOUBLE ANGLE QUOTATION MARK", "«"),
        ("RIGHT-POINTING DOUBLE ANGLE QUOTATION MARK", "»"),
        ("DOLLAR SIGN", "$"),
        ("EURO SIGN", "€"),
        ("POUND SIGN", "£"),
        ("YEN SIGN", "¥"),
        ("CENT SIGN", "¢"),
        ("INDIAN RUPEE SIGN", "₹"),
        ("BITCOIN SIGN", "₿"),
        ("COPYRIGHT SIGN", "©"),
        ("REGISTERED SIGN", "®"),
        ("TRADE MARK SIGN", "™"),
        ("MULTIPLICATION SIGN", "×"),
        ("DIVISION SIGN", "÷"),
        ("PLUS-MINUS SIGN", "±"),
        ("INFINITY", "∞"),
        ("NOT EQUAL TO", "≠"),
        ("ALMOST EQUAL TO", "≈"),
        ("LESS-THAN OR EQUAL TO", "≤"),
        ("GREATER-THAN OR EQUAL TO", "≥"),
        ("SQUARE ROOT", "√"),
        ("N-ARY SUMMATION", "∑"),
        ("INTEGRAL", "∫"),
        ("MICRO SIGN", "µ"),
        ("SUPERSCRIPT TWO", "²"),
        ("SUPERSCRIPT THREE", "³"),
        ("VULGAR FRACTION ONE HALF", "½"),
        ("VULGAR FRACTION ONE QUARTER", "¼"),
        ("VULGAR FRACTION THREE QUARTERS", "¾"),
        ("LEFTWARDS ARROW", "←"),
        ("UPWARDS ARROW", "↑"),
        ("RIGHTWARDS ARROW", "→"),
        ("DOWNWARDS ARROW", "↓"),
        ("LEFT RIGHT ARROW", "↔"),
        ("RIGHTWARDS DOUBLE ARROW", "⇒"),
        ("CHECK MARK", "✓"),
        ("HEAVY CHECK MARK", "✔"),
        ("BALLOT X", "✗"),
        ("WHITE HEAVY CHECK MARK", "✅"),
        ("CROSS MARK", "❌"),
        ("WARNING SIGN", "⚠"),
        ("BLACK STAR", "★"),
        ("WHITE STAR", "☆"),
        ("SNOWMAN", "☃"),
        ("BLACK HEART SUIT", "♥"),
        ("HEAVY BLACK HEART", "❤"),
        ("WHITE SMILING FACE", "☺"),
        ("FULL BLOCK", "█"),
        ("LIGHT SHADE", "░"),
        ("BOX DRAWINGS LIGHT HORIZONTAL", "─"),
        ("BOX DRAWINGS LIGHT VERTICAL", "│"),
        ("REPLACEMENT CHARACTER", "\ufffd"),
        ("GRINNING FACE", "😀"),
        ("FACE WITH TEARS OF JOY", "😂"),
        ("SLIGHTLY SMILING FACE", "🙂"),
        ("THUMBS UP SIGN", "👍"),
        ("PARTY POPPER", "🎉"),
        ("ROCKET", "🚀"),
        ("FIRE", "🔥"),
        ("SNAKE", "🐍"),
        ("SPARKLES", "✨"),
        ("BUG", "🐛"),
        ("LATIN SMALL LETTER SHARP S", "ß"),
        ("LATIN SMALL LETTER AE", "æ"),
        ("LATIN CAPITAL LETTER AE", "Æ"),
        ("LATIN SMALL LIGATURE OE", "œ"),
        ("LATIN CAPITAL LIGATURE OE", "Œ"),
        ("LATIN SMALL LETTER DOTLESS I", "ı"),
        ("LATIN CAPITAL LETTER I WITH DOT ABOVE", "İ"),
        ("LATIN SMALL LIGATURE FI", "ﬁ"),
        ("COMBINING GRAVE ACCENT", "\u0300"),
        ("COMBINING ACUTE ACCENT", "\u0301"),
        ("COMBINING CIRCUMFLEX ACCENT", "\u0302"),
        ("COMBINING TILDE", "\u0303"),
        ("COMBINING DIAERESIS", "\u0308"),
        ("COMBINING CEDILLA", "\u0327"),
    ];

    private static readonly FrozenDictionary<string, string> ByName = All()
        .ToFrozenDictionary(pair => pair.Name, pair => pair.Character, StringComparer.OrdinalIgnoreCase);

    /// <summary>Returns the character for a name, ignoring case, or null.</summary>
    public static string? Find(string name) => ByName.GetValueOrDefault(name);

    private static IEnumerable<(string Name, string Character)> All()
    {
        foreach ((string, string) sign in Signs)
            yield return sign;
        for (char c = 'A'; c <= 'Z'; c++)
        {
            yield return ($"LATIN CAPITAL LETTER {c}", $"{c}");
            yield return ($"LATIN SMALL LETTER {c}", $"{(char)(c | 0x20)}");
        }
        string[] digits = ["ZERO", "ONE", "TWO", "THREE", "FOUR", "FIVE", "SIX", "SEVEN", "EIGHT", "NINE"];
        for (int digit = 0; digit < 10; digit++)
            yield return ($"DIGIT {digits[digit]}", $"{digit}");
        string[] greek = GreekLetters.Split(' ');
        for (int letter = 0; letter < greek.Length; letter++)
        {
            string name = greek[letter].Replace('-', ' ');
            yield return ($"GREEK SMALL LETTER {name}", $"{(char)('α' + letter)}");
            if (name != "FINAL SIGMA")
                yield return ($"GREEK CAPITAL LETTER {name}", $"{(char)('Α' + letter)}");
        }
        foreach ((string accent, string letters, string characters) in Accents)
        {
            for (int letter = 0; letter < letters.Length; letter++)
            {
                string size = char.IsAsciiLetterUpper(letters[letter]) ? "CAPITAL" : "SMALL";
                string name = $"LATIN {size} LETTER {char.ToUpperInvariant(letters[letter])} WITH {accent}";
                yield return (name, $"{characters[letter]}");
            }
        }
    }
}
