using System.IO.Hashing;

namespace Iridium.Actors.Features.Archives;

/// <summary>
/// The framing of an archive: a signature, and then records. A record is its length in four bytes, a message of
/// <c>archive.proto</c>, and a checksum in eight bytes. Numbers are little-endian.
/// </summary>
internal static class ArchiveFormat
{
    /// <summary>Readers reject any other format, so changing this makes existing archives unreadable.</summary>
    public const int Version = 3;

    /// <summary>Lets small records share one read or write of the stream.</summary>
    public const int BufferBytes = 64 << 10;

    /// <summary>The largest record that any archive can have.</summary>
    public const int MaxRecordBytes = int.MaxValue - 1024;

    /// <summary>Later times are rejected, so that adding a retention period to a time cannot overflow.</summary>
    public static readonly long MaxTime = TimeOf(new DateTimeOffset(9000, 1, 1, 0, 0, 0, TimeSpan.Zero));

    public static ReadOnlySpan<byte> Signature => "Iridium archive\n"u8;

    /// <summary>
    /// Each checksum covers the previous one, so a record that is dropped, repeated or moved breaks the next.
    /// </summary>
    public static long Checksum(long previous, ReadOnlySpan<byte> message) =>
        unchecked((long)XxHash3.HashToUInt64(message, previous));

    public static long TimeOf(DateTimeOffset time) => (time - DateTimeOffset.UnixEpoch).Ticks;

    public static DateTimeOffset ToTime(long ticks) => DateTimeOffset.UnixEpoch.AddTicks(ticks);
}
