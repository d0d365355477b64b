using System.Runtime.InteropServices;

namespace Iridium.Runtime.Wire;

/// <summary>
/// Reads the values of one frame, which may be hostile. What it returns takes memory in proportion to the frame's size,
/// and every fault is an <see cref="InvalidDataException"/>.
/// </summary>
/// <param name="shared">Null in the node, which accepts no shared values from a worker.</param>
internal sealed class WireReader(ReadOnlyMemory<byte> frame, SharedValues? shared = null)
{
    /// <summary>Records are read by recursion, and a hostile frame must not overflow the stack.</summary>
    private const int MaxDepth = 100;

    /// <summary>One byte can stand for a record or an item, which takes dozens of bytes in memory.</summary>
    private const int MaxObjects = 2_000_000;

    private int _position;
    private int _depth;
    private long _objects;

    public bool IsAtEnd => _position == frame.Length;

    public static InvalidDataException Invalid(string what) => new($"A frame is malformed: it has {what}.");

    /// <summary>Reads a zigzag-encoded integer of seven bits to a byte.</summary>
    public long Number(long min = long.MinValue, long max = long.MaxValue)
    {
        ReadOnlySpan<byte> bytes = frame.Span;
        ulong bits = 0;
        for (int shift = 0; shift < 64 && _position < bytes.Length; shift += 7)
        {
            byte next = bytes[_position++];
            bits |= (ulong)(next & 0x7F) << shift;
            if (next >= 0x80)
                continue;
            long number = (long)(bits >> 1) ^ -(long)(bits & 1);
            return number >= min && number <= max ? number : throw Invalid("a number that is out of range");
        }
        throw Invalid("an incomplete number");
    }

    /// <summary>Reads the length of a list. Every item takes at least one byte.</summary>
    public int Count()
    {
        int count = Length();
        CountObjects(count);
        return count;
    }

    public ReadOnlySpan<byte> Bytes()
    {
        int length = Length();
        _position += length;
        return frame.Span.Slice(_position - length, length);
    }

    /// <remarks>Text is UTF-16, because a program's strings can contain unpaired surrogates.</remarks>
    public string Text()
    {
        ReadOnlySpan<byte> bytes = Bytes();
        return bytes.Length % 2 == 0
            ? new string(MemoryMarshal.Cast<byte, char>(bytes))
            : throw Invalid("half a character");
    }

    /// <summary>Reads what <see cref="WireWriter.Shared"/> has written.</summary>
    public object Shared(Func<string, byte[], object> create)
    {
        if (shared is null)
            throw Invalid("a shared value");
        string key = Text();
        if (shared.Find(key) is { } known)
            return known;
        byte[] bytes = Bytes().ToArray();
        object value = create(key, bytes);
        shared.Add(key, value, bytes.Length);
        return value;
    }

    /// <summary>Begins a record.</summary>
    public void Enter()
    {
        CountObjects(1);
        _depth++;
        if (_depth > MaxDepth)
            throw Invalid("records that are nested too deeply");
    }

    public void Leave() => _depth--;

    private int Length()
    {
        long length = Number(0);
        return length <= frame.Length - _position ? (int)length : throw Invalid("a length beyond its end");
    }

    private void CountObjects(int count)
    {
        _objects += count;
        if (_objects > MaxObjects)
            throw Invalid("too many values");
    }
}
