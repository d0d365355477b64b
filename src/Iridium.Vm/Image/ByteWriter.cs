using System.Buffers.Binary;
using System.Text;

namespace Iridium.Vm.Image;

/// <summary>
/// Writes images and snapshots. Numbers are LEB128 varints. A string is its length followed by UTF-8, or by UTF-16 if
/// it contains lone surrogates.
/// </summary>
/// <param name="capacity">The initial size of the buffer.</param>
/// <param name="maxBuffered">Beyond this length the writer drops its bytes and only measures them.</param>
internal class ByteWriter(int capacity = 256, int maxBuffered = int.MaxValue)
{
    private byte[] _bytes = new byte[capacity];
    private long _dropped;

    /// <summary>All bytes so far, including dropped ones.</summary>
    public long TotalLength => _dropped + Length;

    public bool HasDropped => _dropped > 0;

    public int Length { get; private set; }

    public ReadOnlySpan<byte> Written => _bytes.AsSpan(0, Length);

    public ReadOnlyMemory<byte> Buffered => _bytes.AsMemory(0, Length);

    /// <summary>The bytes. Write nothing more afterwards: a full buffer is not copied.</summary>
    public byte[] ToBytes() => Length == _bytes.Length ? _bytes : _bytes[..Length];

    public void Byte(byte value)
    {
        if (Length < _bytes.Length)
            _bytes[Length++] = value;
        else
            Take(1)[0] = value;
    }

    /// <summary>Writes bytes without a length prefix.</summary>
    public void Raw(ReadOnlySpan<byte> bytes) => bytes.CopyTo(Take(bytes.Length));

    public void Number(long number)
    {
        ulong rest = (ulong)number;
        for (; rest >= 0x80; rest >>= 7)
            Byte((byte)(rest | 0x80));
        Byte((byte)rest);
    }

    /// <summary>Writes a signed number so that small magnitudes take few bytes.</summary>
    public void Signed(long number) => Number((number << 1) ^ (number >> 63));

    public void Float(double number) => BinaryPrimitives.WriteDoubleLittleEndian(Take(sizeof(double)), number);

    public void Bytes(ReadOnlySpan<byte> bytes)
    {
        Number(bytes.Length);
        if (!Drops(bytes.Length))
            bytes.CopyTo(Take(bytes.Length));
    }

    public void Text(string text)
    {
        if (Ascii.IsValid(text))
        {
            Number((long)text.Length << 1);
            if (!Drops(text.Length))
                Ascii.FromUtf16(text, Take(text.Length), out _);
            return;
        }
        if (IsWellFormed(text))
        {
            int length = Encoding.UTF8.GetByteCount(text);
            Number((long)length << 1);
            if (!Drops(length))
                Encoding.UTF8.GetBytes(text, Take(length));
            return;
        }
        Number(((long)text.Length << 2) | 1);
        if (Drops(2L * text.Length))
            return;
        Span<byte> to = Take(2 * text.Length);
        for (int index = 0; index < text.Length; index++)
            BinaryPrimitives.WriteUInt16LittleEndian(to[(2 * index)..], text[index]);
    }

    private bool Drops(long count)
    {
        if (count <= maxBuffered)
            return false;
        _dropped += count;
        return true;
    }

    private Span<byte> Take(int count)
    {
        if (Length + (long)count > maxBuffered)
        {
            _dropped = TotalLength;
            Length = 0;
        }
        if (Length + count > _bytes.Length)
            Array.Resize(ref _bytes, Math.Max(2 * _bytes.Length, Length + count));
        Length += count;
        return _bytes.AsSpan(Length - count, count);
    }

    private static bool IsWellFormed(string text)
    {
        for (int index = text.AsSpan().IndexOfAnyInRange('\uD800', '\uDFFF'); (uint)index < (uint)text.Length; index++)
        {
            if (!char.IsSurrogate(text[index]))
                continue;
            if (!char.IsSurrogatePair(text, index))
                return false;
            index++;
        }
        return true;
    }
}
