using System.Numerics;
using System.Runtime.CompilerServices;

namespace Iridium.Vm.Values;

/// <summary>
/// A cache of values by name, for the lookups behind every operator and special method. It hashes only a few characters
/// of a name, which makes it several times as fast as a dictionary. Names can therefore be made to collide, so a search
/// is short and <see cref="TryAdd"/> can reject a name.
/// </summary>
[Bounded("A map holds the library's names, or the 256 short ones that ClassObject.Cache admits.")]
internal sealed class NameMap(int capacity = 8)
{
    /// <summary>Bounds a lookup even if a program chooses names that collide.</summary>
    private const int MaxProbes = 12;

    private (string? Name, Value Value)[] _entries = new (string?, Value)[
        BitOperations.RoundUpToPowerOf2((uint)capacity * 2)
    ];

    public int Count { get; private set; }

    /// <summary>Whether a name has been rejected, so that a miss does not prove that it was never added.</summary>
    public bool IsIncomplete { get; private set; }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public bool TryGet(string name, out Value value)
    {
        int start = Hash(name);
        ref (string? Name, Value Value) entry = ref _entries[start & (_entries.Length - 1)];
        value = entry.Value;
        return ReferenceEquals(entry.Name, name) || entry.Name is not null && TryProbe(name, start, out value);
    }

    /// <summary>Adds a name that is absent, unless too many others have the same hash.</summary>
    public bool TryAdd(string name, Value value)
    {
        if (2 * Count >= _entries.Length)
            Grow();
        for (int place = Hash(name), end = place + MaxProbes; place < end; place++)
        {
            ref (string? Name, Value Value) entry = ref _entries[place & (_entries.Length - 1)];
            if (entry.Name is not null)
                continue;
            entry = (name, value);
            Count++;
            return true;
        }
        IsIncomplete = true;
        return false;
    }

    private bool TryProbe(string name, int start, out Value value)
    {
        (string? Name, Value Value)[] entries = _entries;
        int mask = entries.Length - 1;
        for (int place = start; place < start + MaxProbes && entries[place & mask].Name is { } known; place++)
        {
            if (!FastPaths.AreEqual(known, name))
                continue;
            value = entries[place & mask].Value;
            return true;
        }
        value = default;
        return false;
    }

    private void Grow()
    {
        (string? Name, Value Value)[] old = _entries;
        _entries = new (string?, Value)[2 * old.Length];
        Count = 0;
        foreach ((string? name, Value value) in old)
            if (name is not null)
                TryAdd(name, value);
    }

    /// <remarks>The characters that are read are not among the underscores around a special name.</remarks>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static int Hash(string name)
    {
        int length = name.Length;
        int sample =
            length > 3 ? name[2] << 16 ^ name[3] << 8 ^ name[length - 3]
            : length > 0 ? name[0] << 8 ^ name[length - 1]
            : 0;
        return (int)((uint)(sample + (length << 24)) * 0x9E37_79B1 >> 18);
    }
}
