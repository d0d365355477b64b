using System.Globalization;
using Iridium.Palladium.Library.Modules.Regex;
using Iridium.Vm.Values;

namespace Iridium.Palladium.Library.Modules.Unicode;

/// <summary>The module <c>unicodedata</c>.</summary>
internal static class UnicodeModule
{
    /// <summary>In the order of .NET's categories.</summary>
    private static readonly string[] Categories =
        "Lu Ll Lt Lm Lo Mn Mc Me Nd Nl No Zs Zl Zp Cc Cf Cs Co Pc Pd Ps Pe Pi Pf Po Sm Sc Sk So Cn".Split(' ');

    public static NativeModule Module { get; } =
        new(
            "unicodedata",
            new MemberTable
            {
                { "unidata_version", "15.1.0" },
                { "normalize", "form, unistr, /", Normalize },
                { "is_normalized", "form, unistr, /", (ref call) => Normalize(ref call).String == call.String(1) },
                { "name", "chr, default=, /", Name },
                { "lookup", "name, /", Lookup },
                { "category", "chr, /", (ref call) => Categories[(int)UnicodeVersion.CategoryOf(Read(ref call))] },
                { "combining", "chr, /", (ref call) => PropertiesOf(ref call).Combining },
                { "east_asian_width", "chr, /", (ref call) => PropertiesOf(ref call).Width },
                { "bidirectional", "chr, /", (ref call) => PropertiesOf(ref call).Direction },
                { "mirrored", "chr, /", (ref call) => PropertiesOf(ref call).IsMirrored ? 1 : 0 },
                { "decomposition", "chr, /", Decomposition },
                {
                    "decimal",
                    "chr, default=, /",
                    (ref call) => Number(ref call, CharUnicodeInfo.GetDecimalDigitValue, "not a decimal")
                },
                {
                    "digit",
                    "chr, default=, /",
                    (ref call) => Number(ref call, CharUnicodeInfo.GetDigitValue, "not a digit")
                },
                { "numeric", "chr, default=, /", Numeric },
            }
        );

    private static int Read(ref NativeCall call)
    {
        string text = PlainData.Unwrap(call[0]).String
            ?? throw ProgramErrors.Type(
                $"{call.Function!.Name}() argument 1 must be a unicode character, not {call[0].TypeName}"
            );
        return text.Length == 1 ? text[0]
            : text.Length == 2 && char.IsSurrogatePair(text, 0) ? char.ConvertToUtf32(text, 0)
            : throw ProgramErrors.Type($"{call.Function!.Name}() argument must be a unicode character, not str");
    }

    private static UnicodeData.Properties PropertiesOf(ref NativeCall call) =>
        UnicodeData.Instance.PropertiesOf(Read(ref call));

    /// <summary>Completes a call for a character that lacks the property.</summary>
    private static Value DefaultOr(ref NativeCall call, string error) => call.Has(1) ? call[1] : call.ValueError(error);

    private static Value Normalize(ref NativeCall call) =>
        call.String(0) is ("NFC" or "NFD" or "NFKC" or "NFKD") and var form
            ? Normalization.Apply(call.Heap, call.String(1), isCompatible: form[2] == 'K', isComposed: form[^1] == 'C')
            : throw ProgramErrors.Value("invalid normalization form");

    private static Value Name(ref NativeCall call) =>
        CharacterNames.Of(Read(ref call)) is { } name ? name : DefaultOr(ref call, "no such name");

    private static Value Lookup(ref NativeCall call) =>
        CharacterNames.Find(call.Name(0)) is >= 0 and var code
            ? CodePointText.ToText([code])
            : call.Raise(ErrorKind.KeyError, $"undefined character name '{call.String(0)}'");

    [Bounded("A decomposition has at most eighteen parts.")]
    private static Value Decomposition(ref NativeCall call)
    {
        if (!UnicodeData.Instance.Decompositions.TryGetValue(Read(ref call), out (string Tag, int[] Parts) found))
            return "";
        call.Work(2 * found.Parts.Length);
        IEnumerable<string> parts = found.Parts.Select(part => part.ToString("X4", CultureInfo.InvariantCulture));
        return (found.Tag.Length > 0 ? $"<{found.Tag}> " : "") + string.Join(' ', parts);
    }

    private static Value Number(ref NativeCall call, Func<string, int, int> read, string error)
    {
        int number = read(CodePointText.ToText([Read(ref call)]), 0);
        return number >= 0 ? number : DefaultOr(ref call, error);
    }

    private static Value Numeric(ref NativeCall call)
    {
        double number = CharUnicodeInfo.GetNumericValue(CodePointText.ToText([Read(ref call)]), 0);
        return number != -1 ? number : DefaultOr(ref call, "not a numeric character");
    }
}
