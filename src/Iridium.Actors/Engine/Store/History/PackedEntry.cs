using System.IO.Compression;
using System.IO.Hashing;
using Iridium.Actors.Engine.Store.Sql;

namespace Iridium.Actors.Engine.Store;

/// <summary>A journal entry or snapshot as it is stored: with a checksum, and possibly compressed.</summary>
/// <param name="Size">The length of the data before compression.</param>
internal sealed record PackedEntry(
    long SequenceNr,
    DateTimeOffset Timestamp,
    long Checksum,
    long Size,
    ReadOnlyMemory<byte> Data
)
{
    /// <summary>Smaller data has few bytes to save, so it is spared the CPU time of compression.</summary>
    public const int MinCompressedBytes = 2048;

    /// <summary>Of a snapshot that pins history: the previous one. Only exports and imports use it.</summary>
    public long? PinnedAfter { get; init; }

    public static PackedEntry Pack(long instance, StoredEntry entry, bool compress)
    {
        ReadOnlyMemory<byte> data =
            compress && entry.Data.Length >= MinCompressedBytes ? Compress(entry.Data) : entry.Data;
        long checksum = ComputeChecksum(instance, entry.SequenceNr, entry.Timestamp, entry.Data.Length, data.Span);
        return new PackedEntry(entry.SequenceNr, entry.Timestamp, checksum, entry.Data.Length, data);
    }

    public bool IsIntact(long instance) =>
        Checksum == ComputeChecksum(instance, SequenceNr, Timestamp, Size, Data.Span);

    /// <summary>Decompresses an entry that <see cref="IsIntact"/>.</summary>
    public StoredEntry Unpack()
    {
        if (Size == Data.Length)
            return new StoredEntry(SequenceNr, Timestamp, Data);
        byte[] data = GC.AllocateUninitializedArray<byte>((int)Size);

        // The checksum matched, so the decoder can only have failed to allocate its window.
        return BrotliDecoder.TryDecompress(Data.Span, data, out int length) && length == Size
            ? new StoredEntry(SequenceNr, Timestamp, data)
            : throw new InsufficientMemoryException("There is not enough memory to decompress a snapshot.");
    }

    // It covers the key too, so a row that was copied to another place is corrupt.
    public static int ComputeChecksum(
        long instance,
        long sequenceNr,
        DateTimeOffset timestamp,
        long size,
        ReadOnlySpan<byte> data
    )
    {
        // The 64-bit FNV prime. Stored checksums depend on it, so it cannot change.
        const long Prime = 1_099_511_628_211;
        long ticks = StoredTime.TicksOf(timestamp);
        long seed = unchecked((((((instance * Prime) + sequenceNr) * Prime) + ticks) * Prime) + size);
        return unchecked((int)XxHash3.HashToUInt64(data, seed));
    }

    /// <summary>Returns the data itself unless compression saves a quarter.</summary>
    private static ReadOnlyMemory<byte> Compress(ReadOnlyMemory<byte> data)
    {
        try
        {
            byte[] buffer = GC.AllocateUninitializedArray<byte>(data.Length / 4 * 3);
            return BrotliEncoder.TryCompress(data.Span, buffer, out int length, quality: 1, window: 20)
                ? buffer.AsMemory(0, length)
                : data;
        }
        catch (OutOfMemoryException)
        {
            // A snapshot is how a node that is short of memory frees some, so it must not depend on more.
            return data;
        }
    }
}
