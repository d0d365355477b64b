using System.Buffers;
using System.Buffers.Binary;
using Google.Protobuf;

namespace Iridium.Actors.Features.Archives;

/// <summary>Writes records in the framing of <see cref="ArchiveFormat"/>.</summary>
internal sealed class ArchiveWriter(Stream destination)
{
    private ArrayBufferWriter<byte> _buffer = new(2 * ArchiveFormat.BufferBytes);
    private long _checksum;

    /// <summary>Whether the destination has received anything.</summary>
    public bool HasFlushed { get; private set; }

    public ValueTask WriteAsync(ArchiveRecord record, CancellationToken cancellationToken)
    {
        Append(record);
        return _buffer.WrittenCount < ArchiveFormat.BufferBytes
            ? ValueTask.CompletedTask
            : FlushAsync(cancellationToken);
    }

    public async ValueTask FlushAsync(CancellationToken cancellationToken)
    {
        HasFlushed = true;
        await destination.WriteAsync(_buffer.WrittenMemory, cancellationToken).ConfigureAwait(false);
        await destination.FlushAsync(cancellationToken).ConfigureAwait(false);
        // One large snapshot must not keep its buffer alive for the rest of the export.
        if (_buffer.Capacity > 16 * ArchiveFormat.BufferBytes)
            _buffer = new ArrayBufferWriter<byte>(2 * ArchiveFormat.BufferBytes);
        _buffer.ResetWrittenCount();
    }

    private void Append(ArchiveRecord record)
    {
        if (!HasFlushed && _buffer.WrittenCount == 0)
            _buffer.Write(ArchiveFormat.Signature);
        int length = record.CalculateSize();
        int framedLength = sizeof(int) + length + sizeof(long);
        Span<byte> frame = _buffer.GetSpan(framedLength);
        Span<byte> message = frame.Slice(sizeof(int), length);
        BinaryPrimitives.WriteInt32LittleEndian(frame, length);
        record.WriteTo(message);
        _checksum = ArchiveFormat.Checksum(_checksum, message);
        BinaryPrimitives.WriteInt64LittleEndian(frame[(sizeof(int) + length)..], _checksum);
        _buffer.Advance(framedLength);
    }
}
