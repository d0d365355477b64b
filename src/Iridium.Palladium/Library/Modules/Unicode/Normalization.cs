using System.Text;
using Iridium.Palladium.Library.Modules.Regex;
using Iridium.Vm.Values;

namespace Iridium.Palladium.Library.Modules.Unicode;

/// <summary>
/// Unicode normalization, which converts <c>é</c> between one character and a letter with a combining accent.
/// </summary>
internal static class Normalization
{
    // The constants of Hangul composition, from section 3.12 of the Unicode Standard.
    private const int FirstSyllable = 0xAC00;
    private const int Syllables = 11_172;
    private const int FirstLead = 0x1100;
    private const int FirstVowel = 0x1161;
    private const int FirstTail = 0x11A7;
    private const int Vowels = 21;
    private const int Tails = 28;

    /// <param name="isCompatible">Whether to apply compatibility mappings, such as <c>ﬁ</c> to <c>fi</c>.</param>
    /// <param name="isComposed">Whether to recompose the result.</param>
    public static string Apply(Heap heap, string text, bool isCompatible, bool isComposed)
    {
        heap.Meter.Work(text.Length / 128);
        if (Ascii.IsValid(text))
            return text;
        heap.Meter.Work(2L * text.Length);
        var codes = new MeteredList<int>(heap.Meter);
        foreach (int code in CodePointText.ToCodes(heap, text))
            Decompose(codes, code, isCompatible);
        // One character may have become eighteen.
        heap.Meter.Work(2L * codes.Count);
        Order(heap.Meter, codes.Items);
        if (isComposed)
            Compose(codes);
        var result = new Formatting.TextBuffer(heap);
        foreach (int code in codes)
            result.AppendCode(code);
        return result.Finish();
    }

    private static void Decompose(MeteredList<int> codes, int code, bool isCompatible)
    {
        if (code is >= FirstSyllable and < FirstSyllable + Syllables)
        {
            int syllable = code - FirstSyllable;
            codes.Add(FirstLead + syllable / (Vowels * Tails));
            codes.Add(FirstVowel + syllable / Tails % Vowels);
            if (syllable % Tails > 0)
                codes.Add(FirstTail + syllable % Tails);
        }
        else if (DecompositionOf(code) is { } found && (isCompatible || found.Tag.Length == 0))
        {
            foreach (int part in found.Parts)
                Decompose(codes, part, isCompatible);
        }
        else
            codes.Add(code);
    }

    private static (string Tag, int[] Parts)? DecompositionOf(int code) =>
        code >= 0xA0 && UnicodeData.Instance.Decompositions.TryGetValue(code, out (string Tag, int[] Parts) found)
            ? found
            : null;

    private static int Combining(int code) => code < 0x300 ? 0 : UnicodeData.Instance.PropertiesOf(code).Combining;

    /// <summary>Sorts combining marks into canonical order.</summary>
    private static void Order(Meter meter, Span<int> codes)
    {
        for (int start = 0; start < codes.Length; start++)
        {
            if (Combining(codes[start]) == 0)
                continue;
            int end = start;
            while (end < codes.Length && Combining(codes[end]) != 0)
                end++;
            if (end - start > 1)
            {
                // The place in the key makes the sort stable.
                meter.Work(2L * (end - start));
                long[] keys = meter.Scratch<long>(end - start);
                for (int index = 0; index < keys.Length; index++)
                    keys[index] = (long)Combining(codes[start + index]) << 32 | (uint)index;
                keys.AsSpan().Sort(codes[start..end]);
            }
            start = end;
        }
    }

    private static void Compose(MeteredList<int> codes)
    {
        int starter = -1;
        int last = 0;
        int kept = 0;
        for (int index = 0; index < codes.Count; index++)
        {
            int code = codes[index];
            int combining = Combining(code);
            // An intervening mark of the same class blocks composition.
            bool reachesStarter = starter >= 0 && (last < combining || last == 0 && kept == starter + 1);
            if (reachesStarter && TryCompose(codes[starter], code, out int composed))
            {
                codes[starter] = composed;
                continue;
            }
            if (combining == 0)
                starter = kept;
            last = combining;
            codes[kept++] = code;
        }
        codes.Truncate(kept);
    }

    private static bool TryCompose(int first, int second, out int composed)
    {
        if (first is >= FirstLead and < FirstLead + 19 && second is >= FirstVowel and < FirstVowel + Vowels)
        {
            composed = FirstSyllable + ((first - FirstLead) * Vowels + second - FirstVowel) * Tails;
            return true;
        }
        bool isSyllableWithoutTail =
            first is >= FirstSyllable and < FirstSyllable + Syllables && (first - FirstSyllable) % Tails == 0;
        if (isSyllableWithoutTail && second is > FirstTail and < FirstTail + Tails)
        {
            composed = first + second - FirstTail;
            return true;
        }
        return UnicodeData.Instance.Compositions.TryGetValue((first, second), out composed);
    }
}
