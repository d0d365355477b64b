using System.Buffers.Binary;
using Google.Protobuf;

namespace Iridium.Actors.Features.Archives;

/// <summary>
/// Reads an untrusted archive. It returns only records that have their checksum and keep the
/// <see cref="ArchiveRules"/>.
/// </summary>
/// <param name="copy">Receives all bytes that are read; null for none.</param>
internal sealed class ArchiveReader(Stream source, Stream? copy = null)
{
    /// <summary>Bounds what is allocated for an untrusted file before its header has been checked.</summary>
    private const int MaxHeaderBytes = 4096;

    private static readonly MessageParser<ArchiveRecord> Parser = ArchiveRecord.Parser.WithDiscardUnknownFields(true);

    private byte[] _buffer = new byte[ArchiveFormat.BufferBytes];
    private int _start;
    private int _end;
    private long _checksum;

    public ArchiveRules Rules { get; } = new();

    public int MaxRecordBytes { get; set; } = ArchiveFormat.MaxRecordBytes;

    /// <summary>The offset of the next record.</summary>
    public long Position { get; private set; }

    /// <exception cref="InvalidArchiveException">The stream is not an archive that this release reads.</exception>
    public async Task<ArchiveHeader> ReadHeaderAsync(CancellationToken cancellationToken)
    {
        int length = ArchiveFormat.Signature.Length;
        bool isLongEnough = await TryFillAsync(length, cancellationToken).ConfigureAwait(false);
        if (!isLongEnough || !_buffer.AsSpan(0, length).SequenceEqual(ArchiveFormat.Signature))
            throw new InvalidArchiveException(
                "This is not an archive. Give a file that `iridium export` wrote; if it is compressed, unpack it first."
            );
        Consume(length);
        return (await ReadRecordAsync(MaxHeaderBytes, cancellationToken).ConfigureAwait(false)).Header;
    }

    /// <returns>Null after the last record, once the archive is known to be complete.</returns>
    /// <exception cref="InvalidArchiveException">The archive is truncated, corrupt or inconsistent.</exception>
    public async ValueTask<ArchiveRecord?> ReadAsync(CancellationToken cancellationToken)
    {
        ArchiveRecord record = await ReadRecordAsync(MaxRecordBytes, cancellationToken).ConfigureAwait(false);
        if (record.End is null)
            return record;
        bool hasMore = await TryFillAsync(1, cancellationToken).ConfigureAwait(false);
        return hasMore ? throw Invalid("it continues after its end") : null;
    }

    /// <summary>Returns the length of the next record, without reading it.</summary>
    /// <exception cref="InvalidArchiveException">The archive is truncated, or the record is too long.</exception>
    public ValueTask<int> PeekLengthAsync(CancellationToken cancellationToken) =>
        PeekLengthAsync(MaxRecordBytes, cancellationToken);

    private async ValueTask<int> PeekLengthAsync(int maxBytes, CancellationToken cancellationToken)
    {
        if (!await TryFillAsync(sizeof(int), cancellationToken).ConfigureAwait(false))
            throw Truncated();
        uint length = BinaryPrimitives.ReadUInt32LittleEndian(_buffer.AsSpan(_start));
        if (length > maxBytes)
            throw Invalid($"a record claims {length:N0} bytes, and the limit is {maxBytes:N0}");
        return (int)length;
    }

    private async ValueTask<ArchiveRecord> ReadRecordAsync(int maxBytes, CancellationToken cancellationToken)
    {
        int length = await PeekLengthAsync(maxBytes, cancellationToken).ConfigureAwait(false);
        int framedLength = sizeof(int) + length + sizeof(long);
        if (!await TryFillAsync(framedLength, cancellationToken).ConfigureAwait(false))
            throw Truncated();
        ArchiveRecord record = Decode(_buffer.AsSpan(_start + sizeof(int), length + sizeof(long)));
        Consume(framedLength);
        // The buffer of a large record must not stay while the client takes its time with the next.
        if (_buffer.Length > ArchiveFormat.BufferBytes)
            MakeRoom(_end - _start);
        return record;
    }

    private ArchiveRecord Decode(ReadOnlySpan<byte> frame)
    {
        ReadOnlySpan<byte> message = frame[..^sizeof(long)];
        _checksum = ArchiveFormat.Checksum(_checksum, message);
        if (_checksum != BinaryPrimitives.ReadInt64LittleEndian(frame[^sizeof(long)..]))
            throw Invalid("a record does not match its checksum");
        try
        {
            ArchiveRecord record = Parser.ParseFrom(message);
            if (record.HasFailure)
                throw new InvalidArchiveException($"The export failed, so the archive is incomplete. {record.Failure}");
            Rules.Check(record);
            return record;
        }
        catch (InvalidProtocolBufferException)
        {
            throw Invalid("a record cannot be decoded");
        }
        catch (InvalidDataException broken)
        {
            throw Invalid(broken.Message);
        }
    }

    /// <summary>Buffers a number of bytes. The buffer grows with what arrives, never with what is announced.</summary>
    /// <returns>False if the stream ends first.</returns>
    private async ValueTask<bool> TryFillAsync(int length, CancellationToken cancellationToken)
    {
        while (_end - _start < length)
        {
            if (_end == _buffer.Length)
                MakeRoom(length);
            int read = await source.ReadAsync(_buffer.AsMemory(_end), cancellationToken).ConfigureAwait(false);
            if (read == 0)
                return false;
            if (copy is not null)
                await copy.WriteAsync(_buffer.AsMemory(_end, read), cancellationToken).ConfigureAwait(false);
            _end += read;
        }
        return true;
    }

    private void MakeRoom(int length)
    {
        int unread = _end - _start;
        int size = (int)Math.Max(ArchiveFormat.BufferBytes, Math.Min(length, 4L * unread));
        byte[] target = size == _buffer.Length ? _buffer : new byte[size];
        _buffer.AsSpan(_start, unread).CopyTo(target);
        _buffer = target;
        _start = 0;
        _end = unread;
    }

    private void Consume(int length)
    {
        _start += length;
        Position += length;
    }

    private InvalidArchiveException Truncated() =>
        new(
            $"The archive is truncated: it ends after {Position + _end - _start:N0} bytes, without its end marker. "
                + "Copy or export it again."
        );

    private InvalidArchiveException Invalid(string problem) =>
        new($"The archive is invalid at byte {Position:N0}: {problem}. Copy or export it again.");
}
