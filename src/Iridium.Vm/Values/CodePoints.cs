using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using System.Runtime.Intrinsics;

namespace Iridium.Vm.Values;

/// <summary>
/// Texts as Python counts them. .NET's are in UTF-16 units, of which an emoji takes two; here an <i>index</i> counts code
/// points, an <i>offset</i> units. In almost every text they are the same.
/// </summary>
/// <remarks>
/// Each program has one, on its <see cref="Meter"/>: it knows the last few long texts, so that a loop over the indexes of one
/// does not search it again and again. What it knows never changes an answer or the fuel that is paid.
/// </remarks>
public sealed class CodePoints
{
    /// <summary>Shorter texts are searched each time: it takes a few nanoseconds.</summary>
    private const int Short = 64;

    /// <summary>After how many units the number of code points is noted.</summary>
    private const int Block = 256;

    private static readonly string[] Latin = MakeLatin();

    /// <summary>Longer texts are searched once in their life: nobody pays for it.</summary>
    private const int Long = 4096;

    private static readonly ConditionalWeakTable<string, StrongBox<Known>> LongStrings = [];

    private readonly Known[] _known = new Known[8];
    private int _next;

    internal CodePoints()
    {
    }

    /// <summary>Whether each code point of the text is one UTF-16 unit.</summary>
    public bool IsSimple(string text) => text.Length <= Short ? !HasSurrogates(text) : Find(text).Marks is null;

    public static bool HasSurrogates(ReadOnlySpan<char> text) => text.IndexOfAnyInRange('\uD800', '\uDFFF') >= 0;

    /// <summary>What <c>len</c> gives.</summary>
    public int Length(string text)
    {
        if (text.Length > Short) return Find(text).Count;
        return HasSurrogates(text) ? text.Length - CountPairs(text) : text.Length;
    }

    /// <summary>Where the code point of an index begins; the index may be the text's length.</summary>
    public int OffsetOf(string text, int index)
    {
        if (IsSimple(text)) return index;
        int offset = 0;
        if (text.Length > Short)
        {
            int[] marks = Find(text).Marks!;
            int block = Array.BinarySearch(marks, index);
            if (block < 0) block = ~block - 1;
            offset = block * Block;
            index -= marks[block];
            // A pair may lie across the border; it counts for the block that it begins in.
            if (offset > 0 && IsPair(text, offset - 1)) offset++;
        }
        while (index-- > 0) offset += IsPair(text, offset) ? 2 : 1;
        return offset;
    }

    /// <summary>How many code points begin before an offset.</summary>
    public int IndexOf(string text, int offset)
    {
        if (IsSimple(text)) return offset;
        if (text.Length <= Short) return offset - CountPairs(text.AsSpan(0, offset));
        int block = Math.Min(offset, text.Length - 1) / Block;
        int index = Find(text).Marks![block];
        int start = block * Block;
        if (start > 0 && IsPair(text, start - 1)) start++;
        return index + Math.Max(0, offset - start) - CountPairs(text.AsSpan(start, Math.Max(0, offset - start)));
    }

    /// <summary>The code point at an offset as a text.</summary>
    public static string At(string text, int offset) =>
        IsPair(text, offset) ? text.Substring(offset, 2) : Of(text[offset]);

    /// <summary>A character that takes one unit, as a text.</summary>
    public static string Of(char unit) => unit < Latin.Length ? Latin[unit] : unit.ToString();

    /// <summary>Whether a code point at an offset takes two units.</summary>
    public static bool IsPair(ReadOnlySpan<char> text, int offset) =>
        char.IsHighSurrogate(text[offset]) && offset + 1 < text.Length && char.IsLowSurrogate(text[offset + 1]);

    private static string[] MakeLatin()
    {
        string[] texts = new string[256];
        for (int code = 0; code < texts.Length; code++) texts[code] = string.Intern(((char)code).ToString());
        return texts;
    }

    private static int CountPairs(ReadOnlySpan<char> text)
    {
        int pairs = 0;
        int offset = 0;
        ReadOnlySpan<ushort> units = MemoryMarshal.Cast<char, ushort>(text);
        for (; offset + Vector256<ushort>.Count < units.Length; offset += Vector256<ushort>.Count)
        {
            Vector256<ushort> first = Vector256.Create(units[offset..]) & Vector256.Create((ushort)0xFC00);
            Vector256<ushort> second = Vector256.Create(units[(offset + 1)..]) & Vector256.Create((ushort)0xFC00);
            Vector256<ushort> both = Vector256.Equals(first, Vector256.Create((ushort)0xD800)) &
                Vector256.Equals(second, Vector256.Create((ushort)0xDC00));
            pairs += System.Numerics.BitOperations.PopCount(both.ExtractMostSignificantBits());
        }
        for (; offset + 1 < text.Length; offset++)
            if (IsPair(text, offset)) pairs++;
        return pairs;
    }

    private Known Find(string text)
    {
        if (text.Length > Long) return LongStrings.GetValue(text, static text => new(Search(text))).Value;
        foreach (Known known in _known)
            if (ReferenceEquals(known.Text, text)) return known;
        _next = (_next + 1) % _known.Length;
        return _known[_next] = Search(text);
    }

    private static Known Search(string text)
    {
        int[]? marks = HasSurrogates(text) ? Mark(text) : null;
        int last = marks is null ? 0 : (text.Length - 1) / Block * Block;
        int count = marks is null ? text.Length
            : marks[^1] + text.Length - last - CountPairs(text.AsSpan(last)) - (last > 0 && IsPair(text, last - 1) ? 1 : 0);
        return new Known(text, count, marks);
    }

    /// <summary>How many code points begin before each block.</summary>
    private static int[] Mark(string text)
    {
        int[] marks = new int[(text.Length + Block - 1) / Block];
        for (int block = 1; block < marks.Length; block++)
        {
            int start = (block - 1) * Block;
            int pairs = CountPairs(text.AsSpan(start, Block));
            // The second half of a pair that began in the block before is no code point of its own.
            if (start > 0 && IsPair(text, start - 1)) pairs++;
            marks[block] = marks[block - 1] + Block - pairs;
        }
        return marks;
    }

    /// <param name="Text">Which text.</param>
    /// <param name="Count">Its code points.</param>
    /// <param name="Marks">How many of them begin before each block; null if each takes one unit.</param>
    private readonly record struct Known(string Text, int Count, int[]? Marks);
}
