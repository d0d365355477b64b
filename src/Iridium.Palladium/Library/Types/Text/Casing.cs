using System.Collections.Frozen;
using System.Text;
using Iridium.Palladium.Library.Formatting;
using Iridium.Vm.Values;

namespace Iridium.Palladium.Library;

/// <summary>Upper, lower, title and folded case. One character may become up to three.</summary>
internal static partial class Casing
{
    private const int FinalSigma = 'ς';
    private const int Sigma = 'Σ';

    private static readonly FrozenDictionary<int, string> UpperOf = Read(Uppers);
    private static readonly FrozenDictionary<int, string> TitleOf = Read(Titles);
    private static readonly FrozenDictionary<int, string> FoldOf = Read(Folds);

    public static void AppendUpper(ref TextBuffer buffer, int code)
    {
        if (code < 0x80)
            buffer.Append((char)(code is >= 'a' and <= 'z' ? code - 32 : code));
        else if (UpperOf.TryGetValue(code, out string? text))
            buffer.Append(text);
        else
            buffer.AppendCode(ToUpper(code));
    }

    public static void AppendTitle(ref TextBuffer buffer, int code)
    {
        if (code >= 0x80 && TitleOf.TryGetValue(code, out string? text))
            buffer.Append(text);
        // Georgian letters have uppercase forms, but title case does not use them.
        else if (code is >= 0x10D0 and <= 0x10FF)
            buffer.AppendCode(code);
        else
            AppendUpper(ref buffer, code);
    }

    /// <param name="text">The whole string, because a final sigma has its own form.</param>
    public static void AppendLower(ref TextBuffer buffer, ReadOnlySpan<char> text, int offset)
    {
        int code = Characters.CodeAt(text, offset);
        if (code < 0x80)
            buffer.Append((char)(code is >= 'A' and <= 'Z' ? code + 32 : code));
        else if (code == 'İ')
            buffer.Append("i\u0307");
        else if (code == Sigma)
            buffer.AppendCode(EndsWord(text, offset) ? FinalSigma : 'σ');
        else
            buffer.AppendCode(ToLower(code));
    }

    public static void AppendFolded(ref TextBuffer buffer, int code)
    {
        if (FoldOf.TryGetValue(code, out string? text))
            buffer.Append(text);
        // Cherokee is the one script that folds to upper case.
        else if (code is >= 0x13A0 and <= 0x13F5)
            buffer.AppendCode(code);
        else if (code is >= 0xAB70 and <= 0xABBF)
            buffer.AppendCode(code - 0xAB70 + 0x13A0);
        else if (code == 'İ')
            buffer.Append("i\u0307");
        else
            buffer.AppendCode(ToLower(code));
    }

    private static int ToUpper(int code) =>
        Rune.IsValid(code) ? Known(code, Rune.ToUpperInvariant(new Rune(code))) : code;

    private static int ToLower(int code) =>
        Rune.IsValid(code) ? Known(code, Rune.ToLowerInvariant(new Rune(code))) : code;

    private static int Known(int code, Rune changed) =>
        changed.Value == code || UnicodeVersion.IsTooNew(code) || UnicodeVersion.IsTooNew(changed.Value)
            ? code
            : changed.Value;

    /// <summary>Whether a sigma is preceded by a letter and not followed by one, ignoring marks.</summary>
    private static bool EndsWord(ReadOnlySpan<char> text, int offset)
    {
        int before = offset - 1;
        while (before >= 0 && Characters.IsCaseIgnorable(text[before]))
            before--;
        if (before < 0 || !Characters.IsCased(Characters.CodeBefore(text, before + 1)))
            return false;
        int behind = offset + 1;
        while (behind < text.Length && Characters.IsCaseIgnorable(text[behind]))
            behind++;
        return behind == text.Length || !Characters.IsCased(Characters.CodeAt(text, behind));
    }

    [Bounded("It builds a static table.")]
    private static FrozenDictionary<int, string> Read(string table) =>
        table.Split(' ').ToFrozenDictionary(word => (int)word[0], word => word[1..]);
}
