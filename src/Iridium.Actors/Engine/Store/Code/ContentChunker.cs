namespace Iridium.Actors.Engine.Store;

/// <summary>
/// Cuts bytes at places that depend only on the bytes just before them. A long run that two inputs have in common
/// therefore gives the same pieces, wherever it is in each.
/// </summary>
/// <remarks>It is a gear hash, which takes fewer lines than the use of a package would.</remarks>
internal static class ContentChunker
{
    /// <summary>Each piece costs a row and a hash, so very small ones are not worth sharing.</summary>
    public const int MinBytes = 8 << 10;

    /// <summary>Forces a cut in data where the hash finds none, so that a piece has a bounded size.</summary>
    public const int MaxBytes = 128 << 10;

    /// <summary>After the minimum, a cut comes every 16 KiB on average.</summary>
    private const int CutBits = 14;

    /// <summary>
    /// Changing these numbers would keep new pieces from matching stored ones, but would lose nothing.
    /// </summary>
    private static readonly ulong[] Gears = [.. Enumerable.Range(1, 256).Select(Mix)];

    public static IEnumerable<ReadOnlyMemory<byte>> Split(ReadOnlyMemory<byte> bytes)
    {
        while (!bytes.IsEmpty)
        {
            int length = FindCut(bytes.Span[..Math.Min(bytes.Length, MaxBytes)]);
            yield return bytes[..length];
            bytes = bytes[length..];
        }
    }

    private static int FindCut(ReadOnlySpan<byte> bytes)
    {
        ulong hash = 0;
        for (int index = MinBytes - 64; index < bytes.Length; index++)
        {
            hash = (hash << 1) + Gears[bytes[index]];
            if (hash >> (64 - CutBits) == 0 && index >= MinBytes)
                return index;
        }
        return bytes.Length;
    }

    private static ulong Mix(int number)
    {
        ulong mixed = (ulong)number * 0x9E37_79B9_7F4A_7C15;
        mixed = (mixed ^ mixed >> 30) * 0xBF58_476D_1CE4_E5B9;
        mixed = (mixed ^ mixed >> 27) * 0x94D0_49BB_1331_11EB;
        return mixed ^ mixed >> 31;
    }
}
