using System.Buffers.Binary;
using System.Runtime.InteropServices;

namespace Iridium.Runtime.Wire;

/// <summary>
/// Collects the frames of one direction of a connection, so that several leave in one write. A frame is its length in
/// four bytes, followed by one message. It is not thread-safe.
/// </summary>
internal sealed class WireWriter
{
    public const int HeaderBytes = sizeof(int);

    /// <summary>A buffer that has grown beyond this size is not used again.</summary>
    private const int KeptBytes = 64 << 10;

    private readonly SharedValues _shared = new();
    private byte[] _buffer = new byte[1024];
    private byte[]? _taken;

    /// <summary>The bytes that have not been taken.</summary>
    public int Length { get; private set; }

    /// <summary>
    /// Appends a frame. If that fails, it leaves no bytes behind, but may have recorded a shared value as sent.
    /// </summary>
    /// <exception cref="InvalidDataException">The frame is larger than <paramref name="maxBytes"/>.</exception>
    public void Frame<T>(T message, long maxBytes = int.MaxValue)
        where T : notnull
    {
        int start = Length;
        try
        {
            Append(HeaderBytes);
            WireFormat.Write(this, message);
            int size = Length - start - HeaderBytes;
            if (size > maxBytes)
                throw new InvalidDataException($"The answer has {size:N0} bytes; the limit is {maxBytes:N0}.");
            BinaryPrimitives.WriteInt32LittleEndian(_buffer.AsSpan(start), size);
        }
        catch
        {
            Length = start;
            throw;
        }
    }

    /// <summary>Returns the frames so far. They stay valid until the next call.</summary>
    public ReadOnlyMemory<byte> Take()
    {
        ReadOnlyMemory<byte> frames = _buffer.AsMemory(0, Length);
        byte[] next = _taken ?? new byte[1024];
        _taken = _buffer.Length <= KeptBytes ? _buffer : null;
        _buffer = next;
        Length = 0;
        return frames;
    }

    /// <summary>Writes what <see cref="WireReader.Number"/> reads.</summary>
    public void Number(long number)
    {
        ulong bits = (ulong)(number << 1) ^ (ulong)(number >> 63);
        for (; bits >= 0x80; bits >>= 7)
            Append(1)[0] = (byte)(bits | 0x80);
        Append(1)[0] = (byte)bits;
    }

    public void Bytes(ReadOnlySpan<byte> bytes)
    {
        Number(bytes.Length);
        bytes.CopyTo(Append(bytes.Length));
    }

    public void Text(string text) => Bytes(MemoryMarshal.AsBytes(text.AsSpan()));

    /// <summary>
    /// Writes a value that many messages contain. Its bytes are sent only if the reader does not have them.
    /// </summary>
    /// <param name="key">Identifies the content.</param>
    public void Shared(string key, Func<ReadOnlyMemory<byte>> read)
    {
        Text(key);
        if (_shared.Find(key) is not null)
            return;
        ReadOnlyMemory<byte> bytes = read();
        Bytes(bytes.Span);
        _shared.Add(key, key, bytes.Length);
    }

    private Span<byte> Append(int count)
    {
        long needed = (long)Length + count;
        if (needed > _buffer.Length)
            Array.Resize(
                ref _buffer,
                checked((int)Math.Max(needed + 1024, Math.Min(2L * _buffer.Length, Array.MaxLength)))
            );
        Length += count;
        return _buffer.AsSpan(Length - count, count);
    }
}
