using System.Buffers.Binary;
using System.IO.Compression;
using System.IO.Hashing;
using Google.Protobuf;
using Iridium.Actors.Engine.Store;

namespace Iridium.Actors.Features.Events;

/// <summary>The journal and the output of an event's own instance, as one value.</summary>
internal sealed partial class PackedInstance
{
    /// <summary>Backtests and exports read them by the page. A larger instance stays in the catalog.</summary>
    public const int MaxBytes = 16 << 10;

    public DateTimeOffset Created => TimeOf(0);

    public StoredHistory History =>
        new([], [.. Entries.Select((entry, index) => new StoredEntry(index + 1, TimeOf(entry.Age), entry.Data.Memory))])
        {
            LastSequence = Entries.Count,
            OutputEnd = ReadOutput().LastOrDefault()?.End ?? 0,
        };

    public static PackedInstance Of(ProgramRecord program)
    {
        PackedInstance packed = Of(program.Origin.Template, program.Origin.CreatedAt);
        (packed.Instance, packed.PreviousDeletion) = (program.Instance, program.PreviousDeletion);
        return packed;
    }

    public static PackedInstance Of(BlobHash template, DateTimeOffset createdAt) =>
        new() { Template = StartOf(template), CreatedAt = MicrosecondsOf(createdAt) };

    /// <summary>Reads what <see cref="ToStored"/> has returned.</summary>
    /// <returns>Null if it is missing or damaged.</returns>
    public static PackedInstance? FromStored(byte[]? stored)
    {
        if (stored is not { Length: >= sizeof(uint) })
            return null;
        ReadOnlySpan<byte> compressed = stored.AsSpan(sizeof(uint));
        if (BinaryPrimitives.ReadUInt32BigEndian(stored) != XxHash32.HashToUInt32(compressed))
            return null;
        Span<byte> data = stackalloc byte[2 * MaxBytes];
        return BrotliDecoder.TryDecompress(compressed, data, out int length) ? Parser.ParseFrom(data[..length]) : null;
    }

    /// <summary>Returns it compressed, after a checksum.</summary>
    public byte[] ToStored()
    {
        byte[] data = this.ToByteArray();
        Span<byte> buffer = new byte[BrotliEncoder.GetMaxCompressedLength(data.Length)];
        if (!BrotliEncoder.TryCompress(data, buffer, out int length, quality: 2, window: 14))
            throw new InsufficientMemoryException("There is not enough memory to compress a run's history.");
        return [.. XxHash32.Hash(buffer[..length]), .. buffer[..length]];
    }

    public bool HasRunOn(BlobHash template) => Template == StartOf(template);

    public void Add(StoredEntry entry) => Entries.Add(PartOf(entry.Timestamp, entry.Data.Span, isError: false));

    public void Add(OutputChunk chunk) =>
        Output.Add(PartOf(chunk.Timestamp, ColumnCodec.Encode(chunk.Text), chunk.IsError));

    public IEnumerable<OutputChunk> ReadOutput()
    {
        long offset = 0;
        foreach (PackedPart part in Output)
        {
            var chunk = new OutputChunk(
                offset,
                TimeOf(part.Age),
                ColumnCodec.DecodeText(part.Data.ToByteArray()),
                part.IsError
            );
            offset = chunk.End;
            yield return chunk;
        }
    }

    private static uint StartOf(BlobHash hash) => Convert.ToUInt32(hash.Hex[..8], 16);

    private static long MicrosecondsOf(DateTimeOffset time) =>
        (time - DateTimeOffset.UnixEpoch).Ticks / TimeSpan.TicksPerMicrosecond;

    private PackedPart PartOf(DateTimeOffset time, ReadOnlySpan<byte> data, bool isError) =>
        new()
        {
            Age = MicrosecondsOf(time) - CreatedAt,
            Data = ByteString.CopyFrom(data),
            IsError = isError,
        };

    /// <remarks>An archive can have any number.</remarks>
    private DateTimeOffset TimeOf(long age) =>
        DateTimeOffset.UnixEpoch.AddTicks(
            Math.Clamp(CreatedAt + age, 0, StoredEvent.MaxTime) * TimeSpan.TicksPerMicrosecond
        );
}
