using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using System.Runtime.Intrinsics;

namespace Iridium.Vm.Values;

/// <summary>
/// Indexes strings by code point, as Python does. An index counts code points and an offset counts UTF-16 code units.
/// They differ only in strings that contain surrogate pairs.
/// </summary>
/// <remarks>
/// Each program has one instance, in its <see cref="Heap"/>. A short string is scanned for each request, and a long
/// one only once. Every result about a string with surrogates costs fuel, whether or not that string is cached.
/// </remarks>
internal sealed class CodePoints(Meter meter)
{
    /// <summary>The interval, in code units, at which the running code point count is recorded.</summary>
    private const int Block = 64;

    /// <summary>
    /// Longer strings are scanned once in their lifetime. Recording one takes microseconds, which creating it must have
    /// paid for.
    /// </summary>
    private const int Long = 1024;

    /// <summary>Pays for scanning a short string, which is repeated for each request.</summary>
    private const int UnitsPerFuel = 256;

    private static readonly string[] Latin = MakeLatin();

    private static readonly ConditionalWeakTable<string, Known> LongStrings = [];

    /// <summary>
    /// A scanner indexes the same string again and again, and a comparison of two alternates between them.
    /// </summary>
    private string? _lastSimple,
        _earlierSimple;

    /// <summary>Whether every code point in the string is a single UTF-16 code unit. It costs no fuel.</summary>
    public bool IsSimple(string text)
    {
        if (text.Length <= 16)
            return !HasSurrogates(text);
        if (ReferenceEquals(text, _lastSimple) || ReferenceEquals(text, _earlierSimple))
            return true;
        bool isSimple = text.Length <= Long ? !HasSurrogates(text) : Find(text).Marks is null;
        if (isSimple)
        {
            _earlierSimple = _lastSimple;
            _lastSimple = text;
        }
        return isSimple;
    }

    public static bool HasSurrogates(ReadOnlySpan<char> text) => text.IndexOfAnyInRange('\uD800', '\uDFFF') >= 0;

    /// <summary>Returns the number of code points, like <c>len</c>.</summary>
    public int Length(string text) =>
        IsSimple(text) ? text.Length : Charge(text)?.Count ?? text.Length - CountPairs(text);

    /// <summary>Converts a code point index to an offset. The index can equal the string's length.</summary>
    public int OffsetOf(string text, int index)
    {
        if (IsSimple(text))
            return index;
        int offset = 0;
        if (Charge(text) is { Marks: { } marks })
        {
            int block = Array.BinarySearch(marks, index);
            if (block < 0)
                block = ~block - 1;
            offset = StartAtOrAfter(text, block * Block);
            index -= marks[block];
        }
        // So many code units hold at most so many code points, and at least half as many.
        while (index > 0)
        {
            int end = StartAtOrAfter(text, offset + index);
            index -= end - offset - CountPairs(text.AsSpan(offset..end));
            offset = end;
        }
        return offset;
    }

    /// <summary>Returns the number of code points that begin before an offset.</summary>
    public int IndexOf(string text, int offset)
    {
        if (IsSimple(text))
            return offset;
        if (Charge(text) is not { Marks: { } marks })
            return offset - CountPairs(text.AsSpan(0, offset));
        int block = Math.Min(offset, text.Length - 1) / Block,
            start = StartAtOrAfter(text, block * Block);
        return marks[block] + Math.Max(0, offset - start) - CountPairs(text.AsSpan(start, Math.Max(0, offset - start)));
    }

    /// <summary>Returns the code point at an offset as a string.</summary>
    [Bounded("The result is one code point.")]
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

    [Bounded("It builds a static table.")]
    private static string[] MakeLatin()
    {
        string[] strings = new string[256];
        for (int code = 0; code < strings.Length; code++)
            strings[code] = LibraryStrings.Intern(((char)code).ToString());
        return strings;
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
            Vector256<ushort> both =
                Vector256.Equals(first, Vector256.Create((ushort)0xD800))
                & Vector256.Equals(second, Vector256.Create((ushort)0xDC00));
            pairs += System.Numerics.BitOperations.PopCount(both.ExtractMostSignificantBits());
        }
        for (; offset + 1 < text.Length; offset++)
            if (IsPair(text, offset))
                pairs++;
        return pairs;
    }

    /// <summary>Skips the second half of a surrogate pair, which counts toward the block in which it begins.</summary>
    private static int StartAtOrAfter(string text, int offset) =>
        offset > 0 && IsPair(text, offset - 1) ? offset + 1 : offset;

    /// <summary>Charges for one request about a string that has surrogates.</summary>
    /// <returns>What is recorded about a long string; null for a short one.</returns>
    private Known? Charge(string text)
    {
        meter.Work(text.Length <= Long ? 1 + text.Length / UnitsPerFuel : 2);
        return text.Length <= Long ? null : Find(text);
    }

    private static Known Find(string text) => LongStrings.GetValue(text, Search);

    [ChargedByCaller("The length of the string, once in its lifetime.")]
    private static Known Search(string text)
    {
        int[]? marks = HasSurrogates(text) ? Mark(text) : null;
        int last = marks is null ? 0 : (text.Length - 1) / Block * Block;
        int count = marks is null
            ? text.Length
            : marks[^1]
                + text.Length
                - last
                - CountPairs(text.AsSpan(last))
                - (last > 0 && IsPair(text, last - 1) ? 1 : 0);
        return new Known(count, marks);
    }

    /// <summary>Counts the code points that begin before each block.</summary>
    [ChargedByCaller("The length of the string.")]
    private static int[] Mark(string text)
    {
        int[] marks = new int[(text.Length + Block - 1) / Block];
        for (int block = 1; block < marks.Length; block++)
        {
            int start = (block - 1) * Block;
            int pairs = CountPairs(text.AsSpan(start, Block));
            // The second half of a pair that began in the previous block is not a separate code point.
            if (start > 0 && IsPair(text, start - 1))
                pairs++;
            marks[block] = marks[block - 1] + Block - pairs;
        }
        return marks;
    }

    /// <param name="Count">The number of code points.</param>
    /// <param name="Marks">The code points before each block, or null if there are no surrogate pairs.</param>
    private sealed record Known(int Count, int[]? Marks);
}
