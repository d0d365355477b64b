using System.Numerics;

namespace Iridium.Vm.Values;

/// <summary>
/// Searches strings and bytes in linear time, even for adversarial input. The worst case of the .NET search is the
/// product of both lengths.
/// </summary>
internal static class SubstringSearch
{
    /// <summary>Patterns up to this length use the .NET search, whose worst case is then acceptable.</summary>
    private const int Short = 64;

    /// <summary>Returns the index of the first occurrence, or -1.</summary>
    /// <remarks>
    /// Charges for the distance to the match, so that a loop of searches costs no more than one pass.
    /// </remarks>
    public static int IndexOf<T>(Meter meter, ReadOnlySpan<T> whole, ReadOnlySpan<T> part)
        where T : struct, IBinaryInteger<T>
    {
        int index =
            part.Length == 1 ? whole.IndexOf(part[0])
            : part.Length <= Short ? whole.IndexOf(part)
            : FindLong(meter, whole, part, isBackward: false);
        Charge(meter, index < 0 ? whole.Length : index, part.Length);
        return index;
    }

    /// <summary>A search for several units slows down where its first and last ones are frequent.</summary>
    private static void Charge(Meter meter, int distance, int partLength) =>
        meter.Work(partLength == 1 ? distance / 64 : distance / 16);

    /// <summary>Returns the index of the last occurrence, or -1.</summary>
    public static int LastIndexOf<T>(Meter meter, ReadOnlySpan<T> whole, ReadOnlySpan<T> part)
        where T : struct, IBinaryInteger<T>
    {
        if (part.IsEmpty)
            return whole.Length;
        int index = part.Length <= Short ? whole.LastIndexOf(part) : FindLong(meter, whole, part, isBackward: true);
        Charge(meter, index < 0 ? whole.Length : whole.Length - index - part.Length, part.Length);
        return index;
    }

    /// <summary>Counts the non-overlapping occurrences of a nonempty pattern.</summary>
    public static int Count<T>(Meter meter, ReadOnlySpan<T> whole, ReadOnlySpan<T> part)
        where T : struct, IBinaryInteger<T>
    {
        if (part.Length == 1)
        {
            Charge(meter, whole.Length, 1);
            return whole.Count(part[0]);
        }
        int count = 0;
        for (; IndexOf(meter, whole, part) is >= 0 and var index; count++)
        {
            meter.Work(1);
            whole = whole[(index + part.Length)..];
        }
        return count;
    }

    /// <summary>The Knuth-Morris-Pratt search, from either end.</summary>
    private static int FindLong<T>(Meter meter, ReadOnlySpan<T> whole, ReadOnlySpan<T> part, bool isBackward)
        where T : struct, IBinaryInteger<T>
    {
        if (whole.Length < part.Length)
            return -1;
        meter.Loop(part.Length);
        // For each prefix of the part, the length of its longest proper suffix that is also a prefix.
        int[] borders = meter.Scratch<int>(part.Length);
        for (int index = 1; index < part.Length; index++)
            borders[index] = Extend(part, borders[index - 1], At(part, index));
        for (int index = 0, matched = 0; index < whole.Length; index++)
        {
            matched = Extend(part, matched, At(whole, index));
            if (matched == part.Length)
                return isBackward ? whole.Length - 1 - index : index + 1 - matched;
        }
        return -1;

        T At(ReadOnlySpan<T> units, int index) => units[isBackward ? units.Length - 1 - index : index];

        int Extend(ReadOnlySpan<T> wanted, int matched, T unit)
        {
            while (matched > 0 && At(wanted, matched) != unit)
                matched = borders[matched - 1];
            return At(wanted, matched) == unit ? matched + 1 : 0;
        }
    }
}
