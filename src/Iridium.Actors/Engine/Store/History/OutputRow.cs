using Iridium.Actors.Engine.Store.Sql;

namespace Iridium.Actors.Engine.Store;

/// <summary>A chunk of output as it is stored. Its checksum covers its program and its place.</summary>
internal sealed record OutputRow(
    long StartOffset,
    long EndOffset,
    DateTimeOffset WrittenAt,
    bool IsError,
    long Checksum,
    byte[] Data
)
{
    public static readonly SqlText Columns = $"start_offset, end_offset, written_at, is_error, checksum, data";

    public static OutputRow Of(long instance, OutputChunk chunk)
    {
        byte[] text = ColumnCodec.Encode(chunk.Text);
        int checksum = PackedEntry.ComputeChecksum(instance, chunk.Offset, chunk.Timestamp, chunk.End, text);
        return new OutputRow(chunk.Offset, chunk.End, chunk.Timestamp, chunk.IsError, checksum, text);
    }

    public bool IsIntact(long instance) =>
        Checksum == PackedEntry.ComputeChecksum(instance, StartOffset, WrittenAt, EndOffset, Data);
}
