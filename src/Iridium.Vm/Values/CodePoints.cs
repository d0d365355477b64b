using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using System.Runtime.Intrinsics;

namespace Iridium.Vm.Values;

/// <summary>
/// Indexes strings by code point, as Python does. An index counts code points and an offset counts UTF-16 code units.
/// They differ only in strings that contain surrogate pairs.
/// </summary>
/// <remarks>
/// Each program has one instance, on its <see cref="Meter"/>. It caches the last few long strings so that an indexed
/// loop does not rescan them. The cache never affects results or fuel.
/// </remarks>
internal sealed class CodePoints
{
    /// <summary>Shorter strings are scanned every time, which takes a few nanoseconds.</summary>
    private const int Short = 64;

    /// <summary>The interval, in code units, at which the running code point count is recorded.</summary>
    private const int Block = 64;

    private static readonly string[] Latin = MakeLatin();

    /// <summary>Longer strings are scanned only once in their lifetime, because the scan is not charged.</summary>
    private const int Long = 1024;

    /// <summary>The same for strings with surrogates, which take longer to scan.</summary>
    private const int MaxMarkedAgain = 192;

    private static readonly ConditionalWeakTable<string, StrongBox<Known>> LongStrings = [];

    private readonly Known[] _known = new Known[8];
    private int _next;

    /// <summary>A scanner indexes the same string again and again.</summary>
    private string? _lastSimple;

    internal CodePoints()
    {
    }

    /// <summary>Whether every code point in the string is a single UTF-16 code unit.</summary>
    public bool IsSimple(string text)
    {
        if (text.Length <= 16) return !HasSurrogates(text);
        if (ReferenceEquals(text, _lastSimple)) return true;
        bool isSimple = text.Length <= Short ? !HasSurrogates(text) : Find(text).Marks is null;
        if (isSimple) _lastSimple = text;
        return isSimple;
    }

    public static bool HasSurrogates(ReadOnlySpan<char> text) => text.IndexOfAnyInRange('\uD800', '\uDFFF') >= 0;

    /// <summary>Returns the number of code points, like <c>len</c>.</summary>
    public int Length(string text)
    {
        if (IsSimple(text)) return text.Length;
        return text.Length > Short ? Find(text).Count : text.Length - CountPairs(text);
    }

    /// <summary>Converts a code point index to an offset. The index can equal the string's length.</summary>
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
            // A surrogate pair that spans two blocks counts toward the first.
            if (offset > 0 && IsPair(text, offset - 1)) offset++;
        }
        while (index-- > 0) offset += IsPair(text, offset) ? 2 : 1;
        return offset;
    }

    /// <summary>Returns the number of code points that begin before an offset.</summary>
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

    /// <summary>Returns the code point at an offset as a string.</summary>
    public static string At(string text, int offset) =>
        IsPair(text, offset) ? text.Substring(offset, 2) : Of(text[offset]);

    /// <summary>Returns a single code unit as a string.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public static string Of(char unit) => unit < Latin.Length ? Latin[unit] : unit.ToString();

    /// <summary>Whether all programs share one object for a string, so that it takes none of their memory.</summary>
    public static bool IsShared(ReadOnlySpan<char> text) => text is [] or [<= '\xFF'];

    /// <summary>Whether a surrogate pair begins at an offset.</summary>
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
        if (text.Length > Long) return Remember(text);
        foreach (Known known in _known)
            if (ReferenceEquals(known.Text, text)) return known;
        _next = (_next + 1) % _known.Length;
        // Marking takes longer than an instruction, and a program can make every lookup miss.
        return _known[_next] = !HasSurrogates(text) ? new Known(text, text.Length, null)
            : text.Length > MaxMarkedAgain ? Remember(text) : Search(text);
    }

    private static Known Remember(string text) => LongStrings.GetValue(text, static text => new(Search(text))).Value;

    private static Known Search(string text)
    {
        int[]? marks = HasSurrogates(text) ? Mark(text) : null;
        int last = marks is null ? 0 : (text.Length - 1) / Block * Block;
        int count = marks is null ? text.Length
            : marks[^1] + text.Length - last - CountPairs(text.AsSpan(last)) - (last > 0 && IsPair(text, last - 1) ? 1 : 0);
        return new Known(text, count, marks);
    }

    /// <summary>Counts the code points that begin before each block.</summary>
    private static int[] Mark(string text)
    {
        int[] marks = new int[(text.Length + Block - 1) / Block];
        for (int block = 1; block < marks.Length; block++)
        {
            int start = (block - 1) * Block;
            int pairs = CountPairs(text.AsSpan(start, Block));
            // The second half of a pair that began in the previous block is not a separate code point.
            if (start > 0 && IsPair(text, start - 1)) pairs++;
            marks[block] = marks[block - 1] + Block - pairs;
        }
        return marks;
    }

    /// <param name="Text">The cached string.</param>
    /// <param name="Count">The number of code points.</param>
    /// <param name="Marks">The code points before each block, or null if there are no surrogate pairs.</param>
    private readonly record struct Known(string Text, int Count, int[]? Marks);
}
