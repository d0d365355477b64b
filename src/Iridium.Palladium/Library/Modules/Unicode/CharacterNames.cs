using System.Globalization;
using Iridium.Vm.Values;

namespace Iridium.Palladium.Library.Modules.Unicode;

/// <summary>Characters by name, and their names.</summary>
internal static class CharacterNames
{
    /// <summary>No character has a longer name.</summary>
    public const int MaxLength = 100;

    private const string Ideograph = "CJK UNIFIED IDEOGRAPH-";
    private const string Syllable = "HANGUL SYLLABLE ";

    private static readonly string[] Leads = "G GG N D DD R M B BB S SS - J JJ C K T P H".Replace("-", "").Split(' ');
    private static readonly string[] Vowels = "A AE YA YAE EO E YEO YE O WA WAE OE YO U WEO WE WI YU EU YI I".Split(
        ' '
    );

    private static readonly string[] Tails =
        " G GG GS N NJ NH D L LG LM LB LS LT LP LH M B BS S SS NG J C K T P H".Split(' ');

    /// <summary>Common aliases. Control characters have no other names.</summary>
    private static readonly Dictionary<string, int> Aliases = new()
    {
        ["NULL"] = 0,
        ["BACKSPACE"] = 8,
        ["CHARACTER TABULATION"] = 9,
        ["HORIZONTAL TABULATION"] = 9,
        ["TAB"] = 9,
        ["LINE FEED"] = 10,
        ["LF"] = 10,
        ["FORM FEED"] = 12,
        ["CARRIAGE RETURN"] = 13,
        ["CR"] = 13,
        ["ESCAPE"] = 0x1B,
        ["ESC"] = 0x1B,
        ["DELETE"] = 0x7F,
        ["NEXT LINE"] = 0x85,
        ["NBSP"] = 0xA0,
        ["ZWSP"] = 0x200B,
        ["ZWNJ"] = 0x200C,
        ["ZWJ"] = 0x200D,
        ["VS15"] = 0xFE0E,
        ["VS16"] = 0xFE0F,
        ["BYTE ORDER MARK"] = 0xFEFF,
        ["BOM"] = 0xFEFF,
    };

    private static readonly Lazy<Dictionary<string, int>> Syllables = new(() =>
        Enumerable.Range(0xAC00, 0xD7A4 - 0xAC00).ToDictionary(code => Of(code)!)
    );

    /// <summary>The code of a character, or -1 if there is none of that name.</summary>
    [Bounded("It rejects names of more than MaxLength characters.")]
    public static int Find(string name)
    {
        if (name.Length > MaxLength)
            return -1;
        name = name.ToUpperInvariant();
        if (Aliases.TryGetValue(name, out int code) || UnicodeData.Instance.Codes.TryGetValue(name, out code))
            return code;
        if (name.StartsWith(Ideograph, StringComparison.Ordinal))
        {
            ReadOnlySpan<char> digits = name.AsSpan(Ideograph.Length);
            if (int.TryParse(digits, NumberStyles.HexNumber, CultureInfo.InvariantCulture, out code))
                return Of(code) == name ? code : -1;
        }
        return name.StartsWith(Syllable, StringComparison.Ordinal) ? Syllables.Value.GetValueOrDefault(name, -1) : -1;
    }

    /// <summary>The name of a character, or null if it has none.</summary>
    public static string? Of(int code)
    {
        if (code is >= 0xAC00 and < 0xD7A4)
        {
            int syllable = code - 0xAC00;
            return Syllable + Leads[syllable / 588] + Vowels[syllable / 28 % 21] + Tails[syllable % 28];
        }
        if (UnicodeData.Instance.Names.TryGetValue(code, out string? name))
            return name;
        bool isIdeograph = code is >= 0x3400 and < 0x4DC0 or >= 0x4E00 and < 0xA000 or >= 0x20000 and < 0x323B0;
        return isIdeograph && UnicodeVersion.CategoryOf(code) == UnicodeCategory.OtherLetter
            ? Ideograph + code.ToString("X", CultureInfo.InvariantCulture)
            : null;
    }
}
