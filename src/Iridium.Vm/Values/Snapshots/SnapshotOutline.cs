using Iridium.Vm.Image;

namespace Iridium.Vm.Values;

/// <summary>What a snapshot numbers in the order of its first occurrence. Stored bases use these values.</summary>
internal enum Numbered : byte
{
    Object,
    String,
    LibraryObject,
    Shape,
    Keys,
    Unit,
}

/// <summary>A place where a snapshot gives something its number, or refers to it by that number.</summary>
/// <param name="At">The offset in the snapshot.</param>
/// <param name="Defined">The number that is given, which takes no bytes; -1 for a reference, which is a varint.</param>
internal readonly record struct NumberUse(int At, Numbered Kind, int Defined);

/// <summary>
/// A snapshot as symbols: its bytes, with a placeholder for each <see cref="NumberUse"/>. One more object changes the
/// numbers of all later ones, so two similar states have few bytes in common, but have nearly the same outline.
/// </summary>
[Bounded("Only the host makes one, of a snapshot whose length BaseSnapshot limits.")]
internal sealed class SnapshotOutline
{
    public const int Kinds = (int)Numbered.Unit + 1;

    /// <summary>The index in <see cref="Symbols"/> of each use, and then the length.</summary>
    private readonly int[] _places;

    /// <exception cref="ImageException">The uses do not fit the bytes.</exception>
    public SnapshotOutline(byte[] bytes, IReadOnlyList<NumberUse> uses)
    {
        Bytes = bytes;
        Uses = [.. uses];
        Numbers = new long[uses.Count];
        _places = new int[uses.Count + 1];
        char[] symbols = new char[bytes.Length + uses.Count];
        var from = new ByteReader(bytes);
        int length = 0;
        for (int index = 0; index < Uses.Length; index++)
        {
            (int at, Numbered kind, int defined) = Uses[index];
            CopyUpTo(at);
            _places[index] = length;
            symbols[length++] = (char)(256 + (int)kind + (defined < 0 ? 0 : Kinds));
            Numbers[index] = defined < 0 ? from.Number() : defined;
        }
        CopyUpTo(bytes.Length);
        _places[^1] = length;
        Symbols = symbols.AsMemory(0, length);

        void CopyUpTo(int end)
        {
            foreach (byte plain in from.Take(end - from.Position))
                symbols[length++] = (char)plain;
        }
    }

    public byte[] Bytes { get; }

    public ReadOnlyMemory<char> Symbols { get; }

    public NumberUse[] Uses { get; }

    /// <summary>The number of each of the <see cref="Uses"/>.</summary>
    public long[] Numbers { get; }

    /// <summary>Returns the index of the first use that is not before a symbol.</summary>
    public int FirstUseFrom(int symbol) =>
        Array.BinarySearch(_places, symbol) is var found && found < 0 ? ~found : found;

    public int PlaceOf(int use) => _places[use];

    /// <summary>Returns the bytes of a range of symbols.</summary>
    public ReadOnlySpan<byte> BytesOf(int start, int end) =>
        Bytes.AsSpan(OffsetOf(start, FirstUseFrom(start))..OffsetOf(end, FirstUseFrom(end)));

    /// <param name="nextUse">The result of <see cref="FirstUseFrom"/>.</param>
    public int OffsetOf(int symbol, int nextUse) =>
        (nextUse < Uses.Length ? Uses[nextUse].At : Bytes.Length) - (_places[nextUse] - symbol);
}
