using System.Runtime.CompilerServices;

namespace Iridium.Vm.Values;

/// <summary>
/// A set of string objects with open addressing. A <see cref="HashSet{T}"/> of all strings of a program would take more
/// of the host's memory than the strings themselves.
/// </summary>
/// <param name="expected">The strings to make room for. Growing reads the header of every string again.</param>
internal sealed class StringIdentitySet(int expected = 0)
{
    private string?[] _slots = new string?[
        System.Numerics.BitOperations.RoundUpToPowerOf2(64 + (uint)expected / 4 * 5)
    ];

    public int Count { get; private set; }

    /// <returns>False if this very object is in the set already.</returns>
    public bool Add(string text)
    {
        ref string? slot = ref SlotOf(text);
        if (slot is not null)
            return false;
        slot = text;
        Count++;
        if (Count > _slots.Length / 8 * 7)
            Grow();
        return true;
    }

    private ref string? SlotOf(string text)
    {
        int mask = _slots.Length - 1;
        int index = RuntimeHelpers.GetHashCode(text) & mask;
        for (int step = 1; _slots[index] is { } known && !ReferenceEquals(known, text); step++)
            index = (index + step) & mask;
        return ref _slots[index];
    }

    private void Grow()
    {
        string?[] old = _slots;
        _slots = new string?[2 * old.Length];
        foreach (string? text in old)
            if (text is not null)
                SlotOf(text) = text;
    }
}
