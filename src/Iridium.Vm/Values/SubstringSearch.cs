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

    /// <summary>The prime modulus of the rolling hash.</summary>
    private const ulong Modulus = (1UL << 61) - 1;

    /// <summary>Returns the index of the first occurrence, or -1.</summary>
    /// <remarks>
    /// Charges for the distance to the match, so that a loop of searches costs no more than one pass.
    /// </remarks>
    [Amortized("Charged afterwards: one linear search, whose price is the distance to the match.")]
    public static int IndexOf<T>(Meter meter, ReadOnlySpan<T> whole, ReadOnlySpan<T> part)
        where T : struct, IBinaryInteger<T>
    {
        int index =
            part.Length == 1 ? whole.IndexOf(part[0])
            : part.Length <= Short ? whole.IndexOf(part)
            : FindLong(meter, whole, part);
        Charge(meter, index < 0 ? whole.Length : index, part.Length);
        return index;
    }

    /// <summary>A search for several units slows down where its first and last ones are frequent.</summary>
    private static void Charge(Meter meter, int distance, int partLength) =>
        meter.Work(partLength == 1 ? distance / 64 : distance / 16);

    [ChargedByCaller("The distance to the match.")]
    private static int FindLong<T>(Meter meter, ReadOnlySpan<T> whole, ReadOnlySpan<T> part)
        where T : struct, IBinaryInteger<T>
    {
        // The first few elements almost always decide. If they match too often, switch to the rolling hash.
        long budget = 4L * whole.Length;
        int start = 0;
        while (budget >= 0)
        {
            if (whole.Length - start < part.Length)
                return -1;
            int next = whole[start..].IndexOf(part[..Short]);
            if (next < 0)
                return -1;
            start += next;
            int common = whole[start..].CommonPrefixLength(part);
            meter.Work(1 + common / 32);
            if (common == part.Length)
                return start;
            budget -= common;
            start++;
        }
        int found = FindHash(meter, whole[start..], part, takesLast: false);
        return found < 0 ? -1 : start + found;
    }

    /// <summary>Returns the index of the last occurrence, or -1.</summary>
    [Amortized("Charged afterwards: one linear search, whose price is the distance to the match.")]
    public static int LastIndexOf<T>(Meter meter, ReadOnlySpan<T> whole, ReadOnlySpan<T> part)
        where T : struct, IBinaryInteger<T>
    {
        if (part.IsEmpty)
            return whole.Length;
        int index = part.Length <= Short ? whole.LastIndexOf(part) : FindLastLong(meter, whole, part);
        Charge(meter, index < 0 ? whole.Length : whole.Length - index - part.Length, part.Length);
        return index;
    }

    [ChargedByCaller("The distance to the match.")]
    private static int FindLastLong<T>(Meter meter, ReadOnlySpan<T> whole, ReadOnlySpan<T> part)
        where T : struct, IBinaryInteger<T>
    {
        long budget = 4L * whole.Length;
        while (budget >= 0)
        {
            int start = whole.LastIndexOf(part[^Short..]) + Short - part.Length;
            if (start < 0)
                return -1;
            meter.Work(1 + part.Length / 32);
            if (whole.Slice(start, part.Length).SequenceEqual(part))
                return start;
            budget -= part.Length;
            whole = whole[..(start + part.Length - 1)];
        }
        return FindHash(meter, whole, part, takesLast: true);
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

    /// <summary>
    /// Searches by comparing rolling hashes only. The base depends on the pattern, so an attacker cannot craft a
    /// collision.
    /// </summary>
    private static int FindHash<T>(Meter meter, ReadOnlySpan<T> whole, ReadOnlySpan<T> part, bool takesLast)
        where T : struct, IBinaryInteger<T>
    {
        if (whole.Length < part.Length)
            return -1;
        meter.Work(part.Length);
        ulong factor = 0x9E37_79B9;
        foreach (T unit in part)
            factor = Multiply(factor, factor) + ulong.CreateTruncating(unit) + 1;
        factor %= Modulus;
        ulong wanted = 0;
        ulong hash = 0;
        ulong highest = 1;
        for (int index = 0; index < part.Length; index++)
        {
            wanted = Next(wanted, factor, part[index]);
            hash = Next(hash, factor, whole[index]);
            if (index > 0)
                highest = Multiply(highest, factor);
        }
        int found = -1;
        for (int start = 0; ; start++)
        {
            if ((start & 63) == 63)
                meter.Work(32);
            if (hash == wanted)
            {
                found = start;
                if (!takesLast)
                    return found;
            }
            if (start + part.Length == whole.Length)
                return found;
            ulong first = Multiply(ulong.CreateTruncating(whole[start]), highest);
            hash = Next((hash + Modulus - first) % Modulus, factor, whole[start + part.Length]);
        }
    }

    private static ulong Next<T>(ulong hash, ulong factor, T unit)
        where T : struct, IBinaryInteger<T> => (Multiply(hash, factor) + ulong.CreateTruncating(unit)) % Modulus;

    private static ulong Multiply(ulong left, ulong right)
    {
        ulong high = Math.BigMul(left, right, out ulong low);
        ulong sum = (low & Modulus) + (high << 3 | low >> 61);
        return sum >= Modulus ? sum - Modulus : sum;
    }
}
